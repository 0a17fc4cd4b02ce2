/* Executes assignments, PERFORM, and SQL statements with their INTO and OUT targets. */
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/func/func_record.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/plpgsql/interpreter.h"

enum status exec_assign(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    return frame_assign_expr(f, s->into.items[0], s->expr, err);
}

enum status exec_perform(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct pl_sink sink = {0};
    enum status st = frame_run_query(f, &s->query, &sink, err);

    if (st == ST_OK) {
        f->row_count = sink.count;
        frame_set_found(f, sink.count > 0);
    }
    return st;
}

/* CALL */

struct call_outputs {
    struct first_row first;
    struct pl_targets targets;
};

static const struct bx *without_casts(const struct bx *e)
{
    while ((e->kind == BX_CAST && e->cast.context != CAST_EXPLICIT) || e->kind == BX_TYPMOD)
        e = e->kind == BX_CAST ? e->cast.arg : e->typmodded.arg;
    return e;
}

/* Returns whether the argument is a variable or a field of one. */
static bool target_of(struct pl_frame *f, const struct bx *arg, struct pl_target *out)
{
    arg = without_casts(arg);
    out->field = NULL;
    if (arg->kind == BX_FUNC && arg->func.func == &func_field) {
        struct bytes name = arg->func.args[2]->konst.s;

        out->field = arena_strndup(f->scratch, (const char *)name.ptr, name.len);
        arg = arg->func.args[0];
    }
    out->slot = arg->kind == BX_PARAM ? arg->param : 0;
    return arg->kind == BX_PARAM;
}

static enum status find_outputs(struct pl_sink *sink, const struct bx *call, struct err *err)
{
    struct call_outputs *outputs = (struct call_outputs *)sink;
    struct pl_frame *f = outputs->first.frame;
    const struct function_def *def = call->func.func->routine->object->function;
    struct pl_targets *all = &outputs->targets;

    all->items = arena_alloc(f->scratch, (def->n_args + 1) * sizeof *all->items);
    for (size_t i = 0; i < def->n_args; i++) {
        struct pl_target *target = &all->items[all->n];
        const char *name = def->args[i].name;

        if (!function_arg_goes_out(&def->args[i]))
            continue;
        if (!target_of(f, call->func.args[i], target))
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "procedure parameter %s is an output parameter but corresponding "
                           "argument is not writable",
                           name != NULL ? arena_printf(f->scratch, "\"%s\"", name)
                                        : arena_printf(f->scratch, "%zu", i + 1));
        if (f->program->variables[target->slot]->constant)
            return err_set(err, ST_REJECT, SQLSTATE_ERROR_IN_ASSIGNMENT,
                           "variable \"%s\" is declared CONSTANT",
                           f->program->variables[target->slot]->name);
        all->n++;
    }
    return ST_OK;
}

static enum status exec_call(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct call_outputs outputs = {.first = first_row_of(f, 0)};
    enum status st;

    outputs.first.sink.procedure = find_outputs;
    st = frame_run_query(f, &s->query, &outputs.first.sink, err);
    for (size_t i = 0; st == ST_OK && outputs.first.values != NULL && i < outputs.targets.n; i++)
        st = frame_assign(f, outputs.targets.items[i], outputs.first.values[i],
                          (struct type_decl){0}, err);
    return st;
}

/* Other statements */

static enum status refuse_rows(struct pl_sink *sink, struct record_field *columns, size_t n,
                               struct err *err)
{
    (void)sink, (void)columns, (void)n;
    (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                  "query has no destination for result data");
    return err_hint(err, "Add INTO, or use PERFORM to discard the result of a SELECT.");
}

static bool is_dml(const struct stmt *stmt)
{
    return stmt != NULL && stmt_has(stmt, STMT_CHANGES_ROWS);
}

static bool takes_one_row(const struct pl_frame *f, const struct pl_stmt *s)
{
    return s->into.strict ||
           (!s->query.dynamic && pl_extra_error_is_on(f->host->env, "too_many_rows"));
}

static enum status take_into(struct pl_frame *f, const struct pl_stmt *s,
                             const struct first_row *first, struct err *err)
{
    if (first->columns == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "INTO used with a command that cannot return data");
    if (first->values == NULL && s->into.strict)
        return err_set(err, ST_REJECT, SQLSTATE_NO_DATA_FOUND, "query returned no rows");
    if (first->sink.count > 1 &&
        (takes_one_row(f, s) || (!s->query.dynamic && is_dml(s->query.sql->stmt)))) {
        (void)err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ROWS, "query returned more than one row");
        return err_hint(err, "Make the query return a single row, or add LIMIT 1.");
    }
    return frame_assign_row(f, &s->into, first->columns, first->values, first->n_columns, err);
}

enum status exec_sql(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    const struct stmt *stmt = s->query.dynamic ? NULL : s->query.sql->stmt;
    /* EXECUTE always runs its statement to the end. A second row is read only to refuse it. */
    struct first_row first = first_row_of(f, stmt == NULL || s->into.n == 0 ? 0
                                             : takes_one_row(f, s)          ? 2
                                                                            : 1);
    enum status st = ST_OK;

    if (stmt != NULL && stmt->kind == STMT_CALL && s->into.n == 0)
        return exec_call(f, s, err);
    if (s->into.n == 0)
        first.sink = (struct pl_sink){.columns = stmt != NULL ? refuse_rows : NULL};
    TRY(frame_run_query(f, &s->query, &first.sink, err));
    f->row_count = first.sink.count;
    if (stmt != NULL && (stmt->kind == STMT_SELECT || is_dml(stmt)))
        frame_set_found(f, first.sink.count > 0);
    if (s->into.n > 0)
        TRY(take_into(f, s, &first, err));
out:
    return st;
}
