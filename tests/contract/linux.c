/* twinlog-contract CLAUSE SEARCH: run one clause on this machine, which must be
 * a machine of test_contract.py.  Without arguments, list the clauses.
 */
#include "contract.h"

static const struct clause clauses[] = {CLAUSES (CLAUSE_ROW, RESET_ROW){0}};
static struct options options = {.name = "contract", .volume = "slog0"};
static bool failed;

void
contract_open (int64_t timeout)
{
  char error[1024];

  options.timeout = timeout;
  machine_open (&options);
  EXPECT (machine_configure (error));
}

void
contract_fail (const char *file, int line, const char *text)
{
  fprintf (stderr, "%s:%d: expected %s\n", file, line, text);
  failed = true;
}

int
main (int argc, char **argv)
{
  for (const struct clause *c = clauses; c->name; c++)
    if (argc == 1) {
      printf ("%s %s\n", c->machine, c->name);
    } else if (argc == 3 && c->run && same (argv[1], c->name)) {
      options.search = argv[2];
      contract_open (LIMIT);
      c->run ();
      _Exit (failed); /* without a sanitizer's search for leaks */
    }
  return argc == 1 ? TL_DONE : TL_USAGE;
}
