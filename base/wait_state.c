#include "base/wait_state.h"

_Thread_local struct wait_state *thread_wait;

enum wait_kind wait_state_get(const struct wait_state *state)
{
    enum wait_kind kind = atomic_load_explicit(&state->kind, memory_order_relaxed);

    if (kind == WAIT_IDLE && atomic_load_explicit(&state->commits, memory_order_relaxed))
        return WAIT_COMMIT;
    return kind;
}

const char *wait_kind_name(enum wait_kind kind)
{
    static const char *const names[] = {
        [WAIT_RUNNING] = "running", [WAIT_ADMISSION] = "admission", [WAIT_LOCK] = "lock",
        [WAIT_REMOTE] = "remote",   [WAIT_LEADER] = "leader",       [WAIT_COMMIT] = "commit",
        [WAIT_IDLE] = "idle"};

    return names[kind];
}
