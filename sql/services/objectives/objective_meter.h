/*
 * objective_meter.h - counts a session's statements for the objectives of its role and database.
 * Thread: the session's.
 */
#ifndef MRD_SQL_OBJECTIVE_METER_H
#define MRD_SQL_OBJECTIVE_METER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct objective;
struct objectives;

struct objective_meter {
    const _Atomic uint64_t *generation; /* changes when the node gains or loses an objective */
    uint64_t off_at;                    /* the generation in which the session has no objective */
    uint64_t held_at;                   /* the generation that `held` belongs to */
    struct objectives *all;
    uint32_t role, database;
    struct objective *held[4]; /* references: two for each tenant at most */
    size_t n_held;
};

/* A role or database of 0 has no objectives. */
void objective_meter_open(struct objective_meter *m, struct objectives *all, uint32_t role,
                          uint32_t database);
void objective_meter_close(struct objective_meter *m);

/* Returns false if objective_meter_count() would do nothing. */
static inline bool objective_meter_is_on(const struct objective_meter *m)
{
    return atomic_load_explicit(m->generation, memory_order_relaxed) != m->off_at;
}

enum statement_outcome {
    OUTCOME_SUCCESS,
    OUTCOME_SERVER_FAULT,
    OUTCOME_INTERRUPTED /* it counts only if it was slow already */
};

/* duration_ns is negative for a statement that latency objectives do not cover. */
void objective_meter_count(struct objective_meter *m, enum statement_outcome outcome,
                           int64_t duration_ns);

#endif
