#include "sql/services/expiry_head_start.h"

#include "base/clock.h"

enum { PROGRESS_CPU_PERCENT = 1 };

static const int64_t length_max_ns = HEAD_START_MAX_S * (int64_t)NS_PER_S;

void head_start_begin(struct head_start *h, int64_t now_ns)
{
    if (h->is_running || now_ns < h->next_allowed_ns)
        return;
    h->is_running = true;
    h->began_ns = h->progress_ns = now_ns;
}

void head_start_note_cpu(struct head_start *h, int64_t now_ns, int64_t cpu_ns)
{
    if ((cpu_ns - h->progress_cpu_ns) * 100 < (now_ns - h->progress_ns) * PROGRESS_CPU_PERCENT)
        return;
    h->progress_ns = now_ns;
    h->progress_cpu_ns = cpu_ns;
}

bool head_start_continues(struct head_start *h, int64_t now_ns)
{
    if (now_ns - h->began_ns >= length_max_ns ||
        now_ns - h->progress_ns >= HEAD_START_STALL_S * (int64_t)NS_PER_S)
        head_start_end(h, now_ns);
    return h->is_running;
}

void head_start_end(struct head_start *h, int64_t now_ns)
{
    int64_t length_ns = now_ns - h->began_ns;

    if (!h->is_running)
        return;
    h->is_running = false;
    h->next_allowed_ns =
        now_ns + HEAD_START_REST_FACTOR * (length_ns < length_max_ns ? length_ns : length_max_ns);
}
