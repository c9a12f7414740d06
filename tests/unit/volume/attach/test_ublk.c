/* Which kernels get a ublk device, by what uname -r prints. */
#include "attach/ublk.h"

#include "unit.h"

START_TEST (releases)
{
  static const struct {
    const char *release;
    bool safe;
  } cases[] = {
      {"5.15.0-130-generic", false},
      {"6.1.0-57-amd64", false},
      {"6.8.12-9-pve", false},
      {"6.12.0-55.el10.x86_64", false},
      {"6.12.95+deb12-amd64", false},
      {"6.12.113", false},
      {"6.12.114", true},
      {"6.12.122+deb12-amd64", true},
      {"6.13.12", false},
      {"6.14.0-37-generic", false},
      {"6.17.0-1015-azure", false},
      {"6.18.4-arch1-1", false},
      {"6.18.5+deb13-amd64", false},
      {"6.18.6", true},
      {"6.18.12+deb13-amd64", true},
      {"7.0.1", true},
  };

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
    ck_assert_msg (ublk_is_safe_on (cases[i].release) == cases[i].safe, "%s",
                   cases[i].release);
}
END_TEST

UNIT_MAIN ("attach_ublk", releases)
