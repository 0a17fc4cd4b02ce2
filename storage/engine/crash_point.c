#include "storage/engine/crash_point.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "storage/engine/engine_int.h"

void engine_crash_point(struct engine *e, const char *point)
{
    if (!FAULT(e->faults, point))
        return;
    (void)fprintf(stderr, "killed at the fault point %s\n", point); /* it ends in any case */
    (void)kill(getpid(), SIGKILL);                                  /* it does not return */
}
