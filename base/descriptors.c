#include "base/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/resource.h>
#include <unistd.h>

/* Reserves are counted in steps of a sixteenth of the limit, but of at most STEP_MAX. */
enum { STEPS_IN_LIMIT = 16, STEP_MAX = 32 };

static const int reserved_steps[] = {
    [DESCRIPTOR_PEER] = 1, [DESCRIPTOR_CONNECTION] = 3, [DESCRIPTOR_SESSION] = 4};

int64_t descriptors_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > (rlim_t)INT64_MAX)
        return INT64_MAX;
    return (int64_t)limit.rlim_cur;
}

void descriptors_raise_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* if that is refused, the limit stays */
    }
}

bool descriptor_is_reserved(int fd, enum descriptor_use use)
{
    int64_t limit = descriptors_limit();
    int64_t step = limit / STEPS_IN_LIMIT < STEP_MAX ? limit / STEPS_IN_LIMIT : STEP_MAX;

    return fd >= limit - reserved_steps[use] * step;
}

int descriptors_next(void)
{
    int next = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);

    if (next < 0)
        return errno == EMFILE ? INT_MAX : 0;
    (void)close(next); /* only its number was wanted */
    return next;
}

bool descriptors_are_short(enum descriptor_use use)
{
    return descriptor_is_reserved(descriptors_next(), use);
}
