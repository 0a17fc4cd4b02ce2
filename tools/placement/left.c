#include "tools/placement/left.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"

enum {
    STEP_WORK = 1 << 20 /* a step costs as much as so many bytes, besides those that it copies */,
    GUESS_BYTES_PER_S = 64 << 20,
    GUESS_STEP_MS = 300
};

static double all_of(const struct work *w)
{
    return (double)w->bytes + (double)w->steps * STEP_WORK;
}

int64_t left_time(int64_t took_ns, const struct work *done, const struct work *rest)
{
    return done->steps == 0 ? -1 : (int64_t)((double)took_ns * all_of(rest) / all_of(done));
}

int64_t left_guess(const struct work *rest)
{
    return rest->steps * GUESS_STEP_MS * NS_PER_MS +
           (int64_t)((double)rest->bytes / GUESS_BYTES_PER_S * NS_PER_S);
}

void left_print(int64_t ns)
{
    int64_t s = ns / NS_PER_S;

    if (s >= 3600)
        (void)printf("%" PRId64 " h %" PRId64 " min", s / 3600, s % 3600 / 60);
    else if (s >= 60)
        (void)printf("%" PRId64 " min %" PRId64 " s", s / 60, s % 60);
    else
        (void)printf("%" PRId64 " s", s);
}
