/*
 * exec_foreign_int.h - what the files of foreign keys share.
 */
#ifndef MRD_SQL_EXEC_FOREIGN_INT_H
#define MRD_SQL_EXEC_FOREIGN_INT_H

#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_rules.h"

/* A constraint between two tables of this catalog, or a deferrable key, whose table is both. */
struct link {
    uint32_t id; /* of the constraint within its table, the child */
    bool deferrable, deferred;
    bool no_actions;                     /* see foreign_env */
    const struct constraint *constraint; /* NULL: a key */
    const struct foreign_key *foreign;
    const struct table *child, *parent;
    /* Where a partitioned table is referred to, each partition is the parent in a link of its own.
     * This is the link to the table that the constraint names; it may be this one. */
    struct link *named;
    const struct index *key; /* of the parent: what is referred to; or the deferrable one */
    uint16_t *columns, *parent_columns;
    size_t n;                             /* columns */
    const struct link_triggers *triggers; /* NULL until an action needs them */
    bool noted;                           /* there are checks of children to make */
    bool is_skipped;                      /* its deferred events are settled, or not due */
    const struct catalog *outdated; /* its own, if its events must look it up again; or NULL */
    struct link *next;
};

enum event_kind {
    EVENT_CHILD,  /* a row has a parent to look for */
    EVENT_PARENT, /* a key has gone */
    EVENT_KEY,    /* a row has a key that no other may have */
    EVENT_VOID    /* its constraint was dropped, or its link is skipped */
};

struct event {
    const struct link *link;
    enum event_kind kind;
    struct datum
        *values; /* CHILD: what it refers with; PARENT: the key that has gone; KEY: the key */
    struct datum *fresh; /* PARENT: the key that took its place; NULL: the row was deleted */
    struct bytes parent_key, row_key; /* CHILD */
    bool mixed; /* CHILD: some of its columns are NULL, which MATCH FULL does not allow */
    /* PARENT, if the schema has changed since it was noted: */
    const struct link *was;
    bool is_detached; /* the child has left the partitioned table that the action is for */
};

/* What is needed to write rows of a child. */
struct child_rules {
    const struct table *table;
    struct table_rules rules;
    struct child_rules *next;
};

struct sides {
    const struct table *table;
    const struct link **children, **parents; /* where it is the parent; where it is the child */
    const struct link **keys;                /* deferrable ones */
    size_t n_children, n_parents, n_keys;
    struct sides *next;
};

struct foreign {
    struct foreign_env e;
    struct sides *sides;
    struct link *links;
    struct child_rules *rules;
    struct row_buffer events;  /* in the order in which they are settled; in note_mem */
    size_t at;                 /* where the next one begins */
    size_t end;                /* those from here on wait for a trigger; or SIZE_MAX */
    struct event_batch *batch; /* exec_foreign_batch.h; NULL: none has started */
    struct arena batch_mem;
    bool fired;             /* triggers may have changed the children that a batch has listed */
    bool has_wide_parents;  /* a large batch of them took too much memory */
    bool torn;              /* one could not be added */
    struct arena event_mem; /* of those that are being settled */
    struct arena found_mem; /* of the children of one key */
    struct buf key;         /* scratch */
    /* exec_foreign_follow.c */
    bool has_followed;
    struct sides *outdated_sides; /* the rest of `sides` */
    struct pending_table *pending;
    size_t n_surveyed; /* the events before this position are in `pending` */
    /* exec_foreign_deferred.c; both lists have the latest first */
    struct deferred_link *waiting, *settled;
    size_t n_settled;
};

/* Are keys of the two types the same bytes? */
bool same_key_code(enum sql_type a, enum sql_type b);
void shown_key(char *out, size_t size, const struct func_env *env, const struct table *t,
               const uint16_t *columns, const struct datum *values, size_t n);

/* Queues the check that the child row `fresh` has a parent. */
enum status note_child(struct foreign *f, const struct link *l, const struct datum *fresh,
                       struct err *err) MRD_CHECKED;
bool columns_differ(const struct datum *a, const struct datum *b, const uint16_t *columns,
                    size_t n);

/* Locks the primary keys of the parents that up to TXN_GETS_MAX child events refer to by another
 * unique key. */
enum status keep_parents(struct foreign *f, struct event *const *events, size_t n,
                         struct err *err) MRD_CHECKED;
bool link_is_deferred(const struct deferred_checks *d, const struct link *l);
/* Returns whether the event is deferred to the end of the transaction. */
bool event_may_wait(const struct foreign *f, const struct event *e);
enum status set_parent_key(struct foreign *f, const struct datum *child, struct event *io,
                           struct err *err) MRD_CHECKED;

/* exec_foreign_deferred.c */
enum status defer_event(struct foreign *f, const struct event *e, struct err *err) MRD_CHECKED;

/* exec_foreign_link.c */
/* Returns the link of the constraint to `parent`, which is the table that it names or a partition
 * below that. NULL stands for the former. Each link is made once. */
const struct link *link_of(struct foreign *f, const struct table *child, const struct constraint *k,
                           const struct table *parent);
/* The table on which the constraint was declared: the child, or a partitioned table above it. */
const struct table *declaring_table(const struct catalog *c, const struct link *l);
const struct constraint *declaring_constraint(const struct catalog *c, const struct link *l);
/* Returns the link to the partition that holds this key, which has the parent's types. If none can
 * hold it, the link is to a partitioned table, which has no rows. */
const struct link *link_for_key(struct foreign *f, const struct link *l, const struct datum *key);

/* exec_foreign_event.c */
enum fk_action event_action(const struct event *e); /* of an EVENT_PARENT */
/* 55000 if an event could not be added. */
enum status events_check_whole(const struct foreign *f, struct err *err) MRD_CHECKED;
enum status event_add(struct foreign *f, const struct event *e,
                      struct err *err) MRD_CHECKED; /* copies it */
/* The one that begins at *io_at, which moves on to the next. It is good until mem is reset. */
enum status event_read(struct foreign *f, size_t *io_at, struct arena *mem, struct event *out,
                       struct err *err) MRD_CHECKED;

/* As event_read(), but even an outdated link stays as it was noted. */
enum status event_read_as_noted(struct foreign *f, size_t *io_at, struct arena *mem,
                                struct event *out, struct err *err) MRD_CHECKED;

/* exec_foreign_follow.c: schema changes while events wait (G3). */
/* Calls fn for each table whose changed rows have events that are not settled yet. */
enum status foreign_each_pending(struct foreign *f, void (*fn)(void *arg, const struct object *o),
                                 void *arg, struct err *err) MRD_CHECKED;
/* The remaining events are settled under this catalog, in which those tables are the same. */
void foreign_follow(struct foreign *f, const struct catalog *now);
/* Gives an event with an outdated link the current one. Its new key is in mem. */
enum status event_renew(struct foreign *f, struct arena *mem, struct event *io,
                        struct err *err) MRD_CHECKED;
/* Settles a renewed parent event for the partitions of its child that have been added since. */
enum status settle_new_partitions(struct foreign *f, const struct event *e,
                                  struct err *err) MRD_CHECKED;

/* exec_late_key.c: deferrable keys. */
const struct link *link_of_key(struct foreign *f, const struct table *t, const struct index *ix);
/* Queues the reads of settle_key() for prefetching. */
void key_prefetch(struct foreign *f, const struct event *e);
/* 23505 */
enum status settle_key(struct foreign *f, const struct event *e, struct err *err) MRD_CHECKED;

/* exec_foreign_act.c: children of a key that has gone. */
enum status gone_key(struct foreign *f, const struct event *e, struct bytes *out,
                     struct err *err) MRD_CHECKED; /* lives in row_mem */
/* Returns whether the event's action is a cascading update of a unique key of the children. */
bool cascade_changes_keys(const struct event *e);
/* Queues the keys that such an action gives to a child for prefetching. Uses row_mem. */
void cascade_prefetch(struct foreign *f, const struct event *e, const struct datum *old);
enum status settle_parent(struct foreign *f, const struct event *e, struct err *err) MRD_CHECKED;

#endif
