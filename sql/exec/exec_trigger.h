/*
 * exec_trigger.h - fires triggers for the rows that a run changes.
 *
 * BEFORE and INSTEAD OF triggers fire at once. AFTER triggers are queued in the run, and deferred
 * ones in the transaction. The session runs their functions. See docs/internals/triggers.md.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_TRIGGER_H
#define MRD_SQL_EXEC_TRIGGER_H

#include "sql/bind/triggers.h"
#include "sql/exec/exec.h"

/* One call of a trigger's function. */
struct trigger_call {
    const struct catalog *catalog;
    const struct object *trigger, *relation;
    enum trigger_event event;
    struct datum old, fresh;                /* records; NULL where the event has no such row */
    struct row_buffer *old_rows, *new_rows; /* the transition tables, of records; or NULL */
    struct run *caller;                     /* NULL for TRUNCATE and deferred triggers */
    uint32_t role;                          /* to run as; 0: the current one */
    struct row_buffer *result;              /* receives the returned record */
    const struct trigger_call *outer;       /* set by trigger_invoke() */
};
enum status trigger_invoke(struct run_pool *pool, struct trigger_call *call,
                           struct err *err) MRD_CHECKED;
bool trigger_is_enabled(const struct trigger *t, enum trigger_mode mode);
/* Copies the transition table that a call of func_transition_rows means. */
enum status trigger_transition_rows(const struct run_pool *pool, const struct datum *args,
                                    struct row_buffer *out, struct err *err) MRD_CHECKED;

/* What a statement, or a referential action, does to a relation with triggers. */
struct trigger_target {
    struct run *run;
    const struct bound_triggers *triggers;
    const struct table_rules *rules; /* for the domains of new rows; NULL: they have been checked */
    const uint16_t *places;          /* of the triggers' columns in `rules`; NULL: the same */
    const bool *assigned;            /* by column: an UPDATE assigns it */
    struct arena *mem;               /* of the current row */
    /* Checks a new row that a trigger inherited by a partition has changed; may be NULL. */
    enum status (*check_changed)(void *arg, const struct datum *row, struct err *err);
    void *arg;
    const struct copied *copied; /* the columns of a COPY, or NULL */
};
/* Fires the BEFORE STATEMENT triggers, once in a run for each event. */
enum status triggers_begin_statement(const struct trigger_target *t, unsigned events,
                                     struct err *err) MRD_CHECKED;
/* Fires the BEFORE ROW or INSTEAD OF triggers, which may change `fresh`. old is NULL for an insert,
 * and fresh for a delete. *out_proceed is false if a trigger has returned NULL. */
enum status triggers_before_row(const struct trigger_target *t, const struct datum *old,
                                struct datum *fresh, bool *out_proceed,
                                struct err *err) MRD_CHECKED;
/* Queues the AFTER ROW triggers for a row that has been written. */
enum status triggers_after_row(const struct trigger_target *t, const struct datum *old,
                               const struct datum *fresh, struct err *err) MRD_CHECKED;
/* Queues the AFTER STATEMENT triggers, in place of those that the run has queued before. */
enum status triggers_end_statement(const struct trigger_target *t, unsigned events,
                                   struct err *err) MRD_CHECKED;
/* Call it once the foreign key events of a row of this table are noted, if r->triggers is set. */
enum status triggers_end_row(struct run *r, uint32_t table, struct err *err) MRD_CHECKED;
bool triggers_are_queued(const struct run *r);
/* Fires or defers what the run has queued, and settles its foreign keys in between (G3). */
enum status triggers_finish(struct run *r, struct err *err) MRD_CHECKED;
/* Returns whether the run has written its rows, and waits for one of its AFTER triggers. */
bool triggers_are_firing(const struct run *r);
/* Returns whether such a run has foreign key events whose turn comes after that trigger. */
bool triggers_precede_events(const struct run *r);
/* Then calls fn for the tables whose rows have caused those events. They must not change. */
enum status triggers_each_pending_table(const struct run *r,
                                        void (*fn)(void *arg, const struct object *table),
                                        void *arg, struct err *err) MRD_CHECKED;
/* Makes such a run go on under the schema that the trigger has left. `now` must outlive it. */
void triggers_follow_schema(struct run *r, const struct catalog *now);
void triggers_close(struct run *r);

/* exec_trigger_tsvector.c: runs a built-in trigger function on the new row. */
enum status trigger_update_tsvector(const struct trigger_target *t, const struct trigger *trigger,
                                    bool inserts, struct datum *fresh, struct err *err) MRD_CHECKED;

struct write_env;
/* G2: 27000 if the row has been written since the view was opened. */
enum status triggers_check_unchanged(struct write_env *w, uint64_t view, const struct datum *old,
                                     bool deletes, struct err *err) MRD_CHECKED;

/* exec_trigger_deferred.c: the constraint triggers that wait for the end of the transaction. */
struct trigger_mark {
    size_t n_events, n_fired;
};
enum status deferred_trigger_add(struct run *r, const struct trigger_call *call,
                                 struct err *err) MRD_CHECKED;
/* Returns whether SET CONSTRAINTS or its definition defers the trigger. */
bool deferred_trigger_waits(const struct deferred_checks *d, const struct object *trigger);
/* Fires all events, or those that are no longer deferred. Triggers may replace *catalog. */
enum status deferred_triggers_fire(struct deferred_checks *d, struct catalog *const *catalog,
                                   bool all, struct err *err) MRD_CHECKED;
bool deferred_triggers_pending(const struct deferred_checks *d, uint32_t table);
/* For savepoints: going back discards later events, and revives those that have fired since. */
struct trigger_mark deferred_triggers_mark(const struct deferred_checks *d);
void deferred_triggers_go_back(struct deferred_checks *d, struct trigger_mark mark);
void deferred_triggers_free(struct deferred_checks *d);

#endif
