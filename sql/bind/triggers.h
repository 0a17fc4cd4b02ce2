/*
 * triggers.h - the triggers of a relation, bound for the statements that change its rows.
 *
 * Results live in the arena of the options, and refer to their catalog. Pure functions.
 */
#ifndef MRD_SQL_BIND_TRIGGERS_H
#define MRD_SQL_BIND_TRIGGERS_H

#include "sql/bind/bind.h"
#include "sql/catalog/trigger.h"

struct bound_trigger {
    const struct object *object;
    struct bx *when; /* over a frame with the old row, followed by the new one; or NULL */
};

struct bound_triggers {
    const struct object *relation;
    const struct table *table;   /* for a view, a stand-in that has only its columns */
    struct bound_trigger *items; /* in firing order, without the disabled ones */
    size_t n;
    /* Each of these is a set of enum trigger_event. */
    unsigned before_row;         /* with BEFORE ROW triggers */
    unsigned before_row_queries; /* with such triggers whose functions may read or write tables */
    unsigned old_tables, new_tables; /* whose rows are collected in transition tables */
};

/* A call of this function scans a transition table. Its arguments are the id of the trigger, and
 * whether the new rows are meant. The executor implements it. */
extern const struct func func_transition_rows;

/* Returns the set of enum trigger_event that the statement may cause. */
unsigned dml_events(const struct dml *d);
/* Sets *out to NULL unless the relation has an enabled trigger for one of the events. */
enum status bind_triggers(const struct bind_options *opts, const struct object *relation,
                          unsigned events, const struct bound_triggers **out,
                          struct err *err) MRD_CHECKED;
/* Binds the stored condition of a trigger, which must have one. */
enum status bind_trigger_when(const struct bind_options *opts, const struct object *relation,
                              const struct trigger *t, struct bx **out,
                              struct err *err) MRD_CHECKED;
/* Returns the stored condition with today's names of its columns, in mem. */
const char *trigger_when_as_written(const struct bind_options *opts, const struct object *relation,
                                    const struct trigger *t);
/* Checks the condition of a new trigger, and sets io->when_sql and io->when_columns. */
enum status bind_new_trigger_when(const struct bind_options *opts, const struct object *relation,
                                  const struct expr *when, struct trigger *io,
                                  struct err *err) MRD_CHECKED;
/* Copies a trigger of `from` for one of the partitions below it. */
enum status trigger_for_partition(const struct trigger *t, const struct table *from,
                                  const struct table *to, struct arena *mem, struct trigger *out,
                                  struct err *err) MRD_CHECKED;
/* Adds the generated columns that count as assigned for UPDATE OF. `io` has a flag per column. */
void triggers_add_generated(const struct bound_triggers *triggers, const struct table_rules *rules,
                            bool *io);

#endif
