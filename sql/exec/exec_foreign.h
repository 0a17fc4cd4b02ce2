/*
 * exec_foreign.h - foreign keys: what the rows that a statement has written owe to other tables; and deferrable keys, which are
 * checked at the same time.
 *
 * Whoever writes a row notes it; when the statement has written its last one, all is settled in that order, as PostgreSQL does
 * it: a parent is looked for under a lock that keeps it, and children of a parent that has gone are looked for once its key
 * is locked, which keeps new ones out; then the constraint's action follows, whose rows are noted in turn. So whatever others write at the same
 * time, one of them waits for the other, and meets what it did.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_FOREIGN_H
#define MRD_SQL_EXEC_FOREIGN_H

#include "sql/exec/exec_write.h"

struct foreign;

/* Checks that wait for the end of the transaction. Zeroed: there are none. */
struct deferred_checks {
    struct reference *set; /* each SET CONSTRAINTS, {0}: ALL; on the heap; the last one counts */
    bool *set_wait;
    size_t n_set;     /* ROLLBACK TO takes the later ones back */
    size_t n_opening; /* those that a block began with, and keeps if it starts again */
    struct foreign *foreign;
    struct deferred_triggers *triggers; /* exec_trigger.h; NULL: there are none */
    bool all_wait; /* even those that are not deferrable: RESTORE ... WITH (replace) */
};
/* SET CONSTRAINTS; NULL: ALL. What must not wait any longer is for deferred_settle(). */
void deferred_set(struct deferred_checks *d, const struct reference *one, bool wait);
/* Runs all checks, or those that must not wait any longer, under the catalog `now`. It must live as
 * long as the checks, like the catalogs of their statements. keep: a mark is in use. 23503. */
enum status deferred_settle(struct deferred_checks *d, const struct catalog *now, bool all,
                            bool keep, struct err *err) MRD_CHECKED;

struct deferred_mark {
    size_t n_set, position, n_settled;
};
struct deferred_mark deferred_mark(const struct deferred_checks *d);
/* ROLLBACK TO: discards the checks queued since the mark, and revives those that have run (G4). */
void deferred_go_back(struct deferred_checks *d, struct deferred_mark mark);
void deferred_forget(struct deferred_checks *d);    /* the transaction is over, but not its block */
void deferred_end_block(struct deferred_checks *d); /* after that */
/* As deferred_has_events(), but the checks of its deferrable keys count too. */
bool deferred_looks_at(const struct deferred_checks *d, uint32_t table);
/* Tells whether a foreign key's check or a trigger waits because of a write to this table. */
bool deferred_has_events(const struct deferred_checks *d, uint32_t table);

struct foreign_env {
    const struct catalog *catalog;
    const struct table
        *altered; /* a parent as a schema change has made it, instead of the catalog's; or NULL */
    /* Finds all parents instead, after a schema change has put its tables; or NULL. */
    const struct table *(*find_table)(const void *finder, uint32_t id);
    const void *finder;
    struct txn *txn;
    const struct func_env *env;
    struct run_pool *pool;
    enum txn_lock
        lock; /* of a look at a parent: SHARED; NONE in a snapshot, where nothing is written */
    struct arena *mem;
    struct arena *note_mem;    /* of what is noted: reset when it is settled */
    struct arena *row_mem;     /* reset again and again */
    struct spill_space *spill; /* for what is noted, if it is much; NULL: it has to fit in memory */
    /* A child without its parent; NULL: 23503. */
    enum status (*orphan)(void *arg, const struct constraint *k, struct bytes row_key,
                          struct err *err);
    void *arg;
    bool no_actions;                  /* every foreign key counts as NO ACTION */
    bool replica;                     /* session_replication_role: only interleaving is enforced */
    bool restores;                    /* disabled keys are enforced too */
    bool only_foreign;                /* keys are not looked at */
    struct deferred_checks *deferred; /* NULL: nothing may wait */
    struct run *run;                  /* whose actions fire triggers; or NULL */
    struct freed_keys *freed;         /* as in write_env */
    struct moved_rows *moved;         /* as write_env has it */
};

struct foreign *foreign_new(const struct foreign_env *e);
/* old NULL: inserted; fresh NULL: deleted. */
enum status foreign_note(struct foreign *f, const struct table *t, const struct datum *old,
                         const struct datum *fresh, struct err *err) MRD_CHECKED;
/* For a row that an UPDATE has moved to another partition. To a foreign key that does not cover both
 * partitions, it was deleted. fresh NULL: a trigger has discarded the row. */
enum status foreign_note_move(struct foreign *f, const struct table *from, const struct datum *old,
                              const struct table *to, const struct datum *fresh,
                              struct err *err) MRD_CHECKED;
/* 23503. The transaction's newest writes must be in sight: no view is in use. */
enum status foreign_settle(struct foreign *f, struct err *err) MRD_CHECKED;
/* For a run with AFTER triggers, which fire between the events. Returns the position after the last
 * event that was noted. */
size_t foreign_position(const struct foreign *f);
/* Settles the events before a position. SIZE_MAX: all, but it stops once a trigger is queued. */
enum status foreign_settle_before(struct foreign *f, size_t end, struct err *err) MRD_CHECKED;
void foreign_free(struct foreign *f); /* NULL is fine */

/* Can a column of type `child` refer to one of type `parent`? */
bool foreign_types_match(enum sql_type child, enum sql_type parent);

#endif
