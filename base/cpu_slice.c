#include "base/cpu_slice.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The first version of the kernel's struct sched_attr, which glibc declares only since 2.41. */
struct scheduling {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns, deadline_ns, period_ns;
};

void cpu_slice_set(int64_t slice_ns)
{
    struct scheduling s = {0};

    if (syscall(SYS_sched_getattr, 0, &s, sizeof s, 0) != 0 || s.policy != SCHED_OTHER)
        return;
    s.runtime_ns = (uint64_t)slice_ns;
    (void)syscall(SYS_sched_setattr, 0, &s, 0); /* without it the thread keeps its slices */
}
