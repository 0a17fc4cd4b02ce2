/*
 * interpreter.h - one running call of a routine, and what the files that execute it share.
 *
 * Memory (L5): values of variables are appended to `values_mem`, which is compacted between
 * statements. Everything else that a statement computes goes to `scratch`, which the next statement
 * resets. So no pointer into either may be kept across a nested statement list.
 */
#ifndef MRD_SQL_PLPGSQL_INTERPRETER_H
#define MRD_SQL_PLPGSQL_INTERPRETER_H

#include "sql/exec/exec_trigger.h"
#include "sql/plpgsql/host.h"
#include "sql/plpgsql/plpgsql.h"
#include "sql/plpgsql/program.h"
#include "sql/types/item_offsets.h"

/* The type of a variable in one call. */
struct pl_slot {
    struct pl_type type;
    /* Differs whenever plans that read the variable must differ: by its type, and for a record
     * without a row type by the fields of its value. */
    uint64_t signature;
};

enum pl_flow { FLOW_NEXT, FLOW_EXIT, FLOW_CONTINUE, FLOW_RETURN };

struct pl_frame {
    const struct pl_host *host;
    struct pl_cache *cache;
    struct pl_program *program;
    const struct pl_call *call;      /* NULL for DO */
    const struct object *object;     /* the routine as it was declared; NULL for DO */
    struct pl_frame *caller;         /* or NULL */
    const struct pl_stmt *statement; /* the one that runs; NULL before and after the body */

    struct datum *values; /* by slot */
    struct pl_slot *slots;
    struct arena *mem; /* lives as long as the call */
    struct arena *values_mem, *scratch;
    size_t compact_at;           /* the size of values_mem at which it is compacted */
    struct item_offsets offsets; /* into the large values of values_mem */

    enum pl_flow flow;
    const struct pl_stmt *flow_target; /* of EXIT and CONTINUE */
    uint64_t row_count;
    const struct err *handling; /* the error whose handler runs; or NULL */
    bool located;               /* the current error's context already names this call */
};

/* cache.c */
struct pl_cached {
    struct pl_cached *next;
    struct arena mem;
    struct pl_program *program;
    int n_running;
    uint32_t id;             /* of the routine; 0 for DO, and once it has been replaced */
    uint32_t trigger;        /* the id of the trigger that it is compiled for; or 0 */
    tstamp catalog_from;     /* the last catalog in which it had this definition */
    struct bytes definition; /* its encoded descriptor */
};
struct pl_cache {
    struct pl_host host;
    struct pl_cached *programs; /* the most recently used first */
    struct pl_frame *frame;     /* the innermost running call */
    unsigned steps;             /* of all calls, so that short ones reach the clock too */
};
/* Returns the compiled routine, which stays valid until cache_release(). call is NULL for DO. */
enum status cache_acquire(struct pl_cache *cache, const struct object *o,
                          const struct pl_call *call, struct pl_cached **out,
                          struct err *err) MRD_CHECKED;
void cache_release(struct pl_cache *cache, struct pl_cached *entry);

/* values.c */
/* Gives a variable its type, and the value NULL. */
void frame_set_type(struct pl_frame *f, unsigned slot, struct pl_type type);
/* Returns the columns of a row type with their domains. NULL, without *out_n, if it is gone. */
const struct column *frame_columns(struct pl_frame *f, uint32_t relation, size_t *out_n);
/* A value that has its domain already is not checked again, as in PostgreSQL. It may be older than
 * a NOT VALID check, or the NULL of an outer join. */
bool field_gains_domain(const struct record_field *from, const struct record_field *to);
/* Checks the domains that `to` has gained, at any depth, by its conversion from `from`. rows_of is
 * the row type of an anonymous record, or 0. It may run statements, so a sink must not call it. */
enum status frame_check(struct pl_frame *f, const struct record_field *from,
                        const struct record_field *to, uint32_t rows_of,
                        struct err *err) MRD_CHECKED;
/* Calls frame_check() for n fields, by position. */
enum status frame_check_fields(struct pl_frame *f, const struct record_field *from, size_t n_from,
                               const struct record_field *to, size_t n,
                               struct err *err) MRD_CHECKED;
/* Resolves the declared type, and sets the variable to its initial value. */
enum status frame_declare(struct pl_frame *f, unsigned slot, struct err *err) MRD_CHECKED;
/* Converts by an assignment cast, or else through text. It checks no domain. */
enum status frame_convert(struct pl_frame *f, const struct named_type *to, struct datum *io,
                          struct err *err) MRD_CHECKED;
/* Makes a record with these fields from n values, by position. Missing values become NULL. */
enum status frame_make_row(struct pl_frame *f, struct record_field *fields, size_t n_fields,
                           const struct datum *values, size_t n, struct datum *out,
                           struct err *err) MRD_CHECKED;
/* Returns the values of a record's fields, in scratch. */
struct datum *frame_row_values(struct pl_frame *f, const struct datum *record, size_t *out_n);
/* Stores a value that has the variable's type already. */
enum status frame_store(struct pl_frame *f, unsigned slot, const struct datum *value,
                        struct err *err) MRD_CHECKED;
/* `decl` names the domain that the value has already. */
enum status frame_assign(struct pl_frame *f, struct pl_target target, struct datum value,
                         struct type_decl decl, struct err *err) MRD_CHECKED;
enum status frame_assign_expr(struct pl_frame *f, struct pl_target target, struct pl_sql *sql,
                              struct err *err) MRD_CHECKED;
/* Assigns a row to one record or to a list of targets. values NULL: all are NULL. */
enum status frame_assign_row(struct pl_frame *f, const struct pl_targets *into,
                             const struct record_field *columns, const struct datum *values,
                             size_t n, struct err *err) MRD_CHECKED;
static inline void frame_set_found(struct pl_frame *f, bool found)
{
    f->values[f->program->found] = datum_bool(found);
}
void frame_compact(struct pl_frame *f);

/* query.c */
/* Keeps the first row of a result in scratch. */
struct first_row {
    struct pl_sink sink;
    struct pl_frame *frame;
    struct record_field *columns; /* NULL: the statement returns no rows */
    size_t n_columns;
    struct datum *values; /* NULL: there was no row */
};
struct first_row first_row_of(struct pl_frame *f, uint64_t limit);
/* The value is valid until the next evaluation or assignment. */
enum status frame_eval(struct pl_frame *f, struct pl_sql *sql, struct datum *out,
                       struct err *err) MRD_CHECKED;
/* Converts the value to a type, unless that is TYPE_UNKNOWN, and copies it to scratch. */
enum status frame_eval_as(struct pl_frame *f, struct pl_sql *sql, enum sql_type type,
                          struct datum *out, struct err *err) MRD_CHECKED;
/* NULL counts as false. */
enum status frame_test(struct pl_frame *f, struct pl_sql *sql, bool *out,
                       struct err *err) MRD_CHECKED;
/* Returns the value's text in scratch, or NULL for NULL. */
enum status frame_eval_text(struct pl_frame *f, struct pl_sql *sql, const char **out,
                            struct err *err) MRD_CHECKED;
/* Callbacks of the sink that are NULL do nothing. */
enum status frame_run_query(struct pl_frame *f, const struct pl_query *q, struct pl_sink *sink,
                            struct err *err) MRD_CHECKED;
/* Checks the value by a query that casts it to its domain. */
enum status frame_cast_to_domain(struct pl_frame *f, const struct record_field *v,
                                 struct err *err) MRD_CHECKED;
/* The cursor's column descriptions go to mem. */
enum status frame_open_query(struct pl_frame *f, const struct pl_query *q,
                             const struct pl_cursor_options *options, struct arena *mem,
                             struct pl_cursor *out, struct err *err) MRD_CHECKED;

/* statements.c */
enum status exec_assign(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_sql(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_perform(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;

/* control.c */
/* Runs between statements and iterations: frees memory, and checks the statement's limits. */
enum status frame_step(struct pl_frame *f, struct err *err) MRD_CHECKED;
enum status exec_list(struct pl_frame *f, const struct pl_list *list, struct err *err) MRD_CHECKED;

/* loops.c */
enum status exec_loop(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_for_range(struct pl_frame *f, const struct pl_stmt *s,
                           struct err *err) MRD_CHECKED;
/* FOR over a query or a bound cursor. */
enum status exec_for_rows(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_foreach(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;

/* cursors.c */
/* Opens the cursor variable s->slot, for its bound query or for s->query. */
enum status frame_open_cursor(struct pl_frame *f, const struct pl_stmt *s, struct arena *mem,
                              struct pl_cursor *out, struct err *err) MRD_CHECKED;
enum status exec_open(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_fetch(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_close(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
/* Returns the name that a cursor variable holds, in scratch. 22004 if it is NULL. */
enum status frame_cursor_name(struct pl_frame *f, unsigned slot, const char **out,
                              struct err *err) MRD_CHECKED;

/* errors.c */
/* Appends a line to the error's context, if there is room for all of it. */
void context_append(struct err *err, const char *line);
/* Appends the routine and the line to the context, once for each error. `declared` is the
 * variable that was being initialized, or NULL. */
void frame_locate(struct pl_frame *f, const struct pl_variable *declared, struct err *err);
enum status exec_raise(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_assert(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
enum status exec_diagnostics(struct pl_frame *f, const struct pl_stmt *s,
                             struct err *err) MRD_CHECKED;

/* results.c */
/* RETURN and RETURN NEXT. */
enum status exec_return(struct pl_frame *f, const struct pl_stmt *s, struct err *err) MRD_CHECKED;
/* RETURN QUERY, and the last statement of an SQL-language body. */
enum status exec_return_query(struct pl_frame *f, const struct pl_stmt *s,
                              struct err *err) MRD_CHECKED;
/* Returns the result of a call whose body has ended without giving one. */
enum status frame_finish(struct pl_frame *f, struct err *err) MRD_CHECKED;

#endif
