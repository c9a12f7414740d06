/* For a build without etcd: the arbiter never knows an answer. */
#include "../arbiter.h"

int
main (void)
{
  arbiter_fail ("twinlog was built without etcd; use another arbiter, or build "
                "with -Detcd=enabled");
}
