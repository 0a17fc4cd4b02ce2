/*
 * exec_rules.h - what a table asks of each of its rows.
 *
 * Thread: any, each with its own arena.
 */
#ifndef MRD_SQL_EXEC_RULES_H
#define MRD_SQL_EXEC_RULES_H

#include "sql/bind/bind.h"
#include "sql/bind/partition_key.h"
#include "sql/exec/exec_guest.h"

/* Where the expressions of rules are evaluated. */
struct rules_env {
    const struct table *table;
    const struct table_rules *rules;
    const struct func_env *env;
    struct arena *mem; /* of the row */
};

/* A condition over the row alone. */
enum status rule_holds(const struct rules_env *e, const struct bx *cond, const struct datum *row,
                       bool *out, struct err *err) MRD_CHECKED;
/* Stores the value of a computed or generated column in `row`, which `ev` reads; NULL if no partial
 * index that guards it takes the row. A computed column uses the default styles and its own
 * time zone: all writers must find the same entries of an index. */
enum status rules_value(const struct table *t, const struct row_value *v, const struct eval *ev,
                        struct datum *row, struct err *err) MRD_CHECKED;
/* What indexes are over that is no column. */
enum status rules_compute(const struct rules_env *e, struct datum *row,
                          struct err *err) MRD_CHECKED;
/* The generated columns alone. */
enum status rules_generate(const struct rules_env *e, struct datum *row,
                           struct err *err) MRD_CHECKED;
/* Fills in what is generated from the other columns, and what indexes want. */
enum status rules_complete(const struct rules_env *e, struct datum *row,
                           struct err *err) MRD_CHECKED;
/* rules_complete() for an updated row. As in PostgreSQL, a generated column keeps its value
 * unless one of its inputs is assigned. */
enum status rules_complete_update(const struct rules_env *e,
                                  bool (*is_assigned)(const void *arg, uint16_t column),
                                  const void *arg, struct datum *row, struct err *err) MRD_CHECKED;
/* An is_assigned whose argument is the values of a SET list, by column. */
bool rules_is_set(const void *values, uint16_t column);
/* rules_complete() for a stored row whose text rules have changed. It must fit its partition still. */
enum status rules_redo(const struct rules_env *e, struct datum *row, struct err *err) MRD_CHECKED;
/* Calls one of the above outside any statement. SQL functions with statements of their own then run
 * them in `source`, read-only. The rules must have been bound with func_env.executor. */
enum status rules_apply_alone(enum status (*apply)(const struct rules_env *, struct datum *,
                                                   struct err *),
                              const struct rules_env *e, struct rules_source source,
                              struct datum *row, struct err *err) MRD_CHECKED;
/* rules_complete() for a row that ON CONFLICT may discard. An index expression that fails yields
 * NULL and sets *io_incomplete: the caller must then call rules_compute() before inserting the row.
 * arbiters: bit i is index i; 0 means all. */
enum status rules_complete_proposed(const struct rules_env *e, uint64_t arbiters, struct datum *row,
                                    bool *io_incomplete, struct err *err) MRD_CHECKED;
/* As rules_check, but of the domains only those of the columns that the statement assigns. Without
 * `update`, as after a trigger, those are the columns that differ from `old`, which may be NULL. */
enum status rules_check_update(const struct rules_env *e, const struct dml *update,
                               const struct datum *old, const struct datum *row,
                               struct err *err) MRD_CHECKED;
/* The two halves of rules_check_update(): the domains, and all else. */
enum status rules_check_assigned(const struct rules_env *e, const struct dml *update,
                                 const struct datum *old, const struct datum *row,
                                 struct err *err) MRD_CHECKED;
enum status rules_check_table(const struct rules_env *e, const struct datum *row,
                              struct err *err) MRD_CHECKED;
/* Columns of domains alone. */
enum status rules_check_domains(const struct rules_env *e, const struct datum *row,
                                struct err *err) MRD_CHECKED;
/* 23502 and 23514, with the row in the detail. */
enum status rules_check(const struct rules_env *e, const struct datum *row,
                        struct err *err) MRD_CHECKED;

/* The partition constraint alone. */
enum status rules_check_partition(const struct rules_env *e, const struct datum *row,
                                  struct err *err) MRD_CHECKED;
/* Raises the violation of that constraint. */
enum status rules_outside_partition(const struct rules_env *e, const struct datum *row,
                                    struct err *err) MRD_CHECKED;
/* Computes the row's key, and finds the partition that takes it; *out is NULL if none does. */
enum status rules_route(const struct rules_env *e, const struct partition_key *key,
                        const struct datum *row, struct datum *out_key,
                        const struct partition **out, struct err *err) MRD_CHECKED;
/* Tells whether the row meets e->rules->partition. */
enum status rules_fit_partition(const struct rules_env *e, const struct datum *row, bool *out,
                                struct err *err) MRD_CHECKED;

/* "Failing row contains (1, a, null)." as the error's detail, for who may see it. Returns ST_REJECT. */
enum status rules_failing_row(const struct rules_env *e, const struct datum *row, struct err *err);

/* Bytes of a key or row in an error's detail. A function with such a buffer is not inlined, so that
 * it does not enlarge the stack of the statements that succeed. */
enum { SHOWN_KEY_MAX = 4096 };
/* For messages: appended to what stands in out, as far as there is room. */
void shown_text(char *out, size_t size, const char *text);
/* At most `max` bytes of a value's text, and "..." where it is longer. */
void shown_datum(char *out, size_t size, const struct func_env *env, const struct datum *v,
                 size_t max);

#endif
