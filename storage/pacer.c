#include "storage/pacer.h"

#include "base/check.h"
#include "base/clock.h"

/* For each group beyond the first, and each thread that waits for a CPU. */
enum { PAUSE_US = 500 };

void pacer_begin_round(struct pacer *p, int64_t mono_ns)
{
    p->n_groups = 0;
    p->has_resumed = pacer_is_pausing(p) && mono_ns >= atomic_load(&p->resume_mono);
    if (p->has_resumed)
        atomic_store(&p->resume_mono, 0);
}

void pacer_end_round(struct pacer *p, int64_t mono_ns, double cpu_load)
{
    double pause_us = PAUSE_US * ((double)p->n_groups - 1) * (cpu_load - 1);

    p->is_overloaded = cpu_load > 1;
    if (p->n_groups < 2 || cpu_load <= 1)
        return;
    ASSERT(!pacer_is_pausing(p)); /* nobody proposes during a pause */
    if (pause_us > PACER_PAUSE_MAX_US)
        pause_us = PACER_PAUSE_MAX_US;
    atomic_store(&p->resume_mono, mono_ns + (int64_t)(pause_us * NS_PER_US));
}
