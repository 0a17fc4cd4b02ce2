/* Runs the SQL in a routine: resolves its variables, and keeps or replaces its cached plan. */
#include "sql/bind/declared.h"
#include "sql/limits.h"
#include "sql/parse/parse.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/plpgsql/interpreter.h"

enum { CONTEXT_TEXT_MAX = 100 };

/* A statement on its way to the host. */
struct statement {
    struct pl_request request;
    struct bind_variables variables;
    struct pl_frame *frame;
    struct pl_sql *sql; /* NULL for a statement from EXECUTE */
    struct stmt_list list;
};

/* Variables */

static int find_variable(void *arg, const char *const *names, int n, struct bind_variable *out)
{
    const struct statement *s = arg;
    const struct pl_frame *f = s->frame;
    const struct pl_name *name = pl_find(s->sql->scope, names[0]), *labelled = NULL;
    const struct pl_type *type;

    if (n > 1 && (name == NULL || !type_is_row(f->values[name->slot].type)))
        name = labelled = pl_find_labelled(s->sql->scope, names[0], names[1]);
    if (name == NULL)
        return 0;
    type = &f->slots[name->slot].type;
    *out = (struct bind_variable){name->slot,    type->base.type,        type->base.typmod,
                                  type->rows_of, &f->values[name->slot], decl_of_type(&type->base)};
    return labelled != NULL ? 2 : 1;
}

static bool is_used(void *arg, unsigned slot)
{
    const struct statement *s = arg;

    for (size_t i = 0; s->sql != NULL && i < s->sql->uses.n; i++) {
        if (s->sql->uses.items[i].slot == slot)
            return true;
    }
    return s->sql == NULL;
}

static void use_variable(void *arg, unsigned slot)
{
    const struct statement *s = arg;

    if (!is_used(arg, slot))
        *ARRAY_PUSH(&s->sql->uses) = (struct pl_use){slot, s->frame->slots[slot].signature};
}

/* A statement from EXECUTE sees only $1, $2 ..., which are the values after USING. */
static int find_argument(void *arg, const char *const *names, int n, struct bind_variable *out)
{
    const struct statement *s = arg;
    unsigned long number = names[0][0] == '$' ? strtoul(names[0] + 1, NULL, 10) : 0;
    const struct datum *value;

    if (n != 1 || number == 0 || number > s->request.n_values)
        return 0;
    value = &s->request.values[number - 1];
    *out = (struct bind_variable){(unsigned)number - 1, value->type, -1, .value = value};
    return 1;
}

static bool fits_variables(const struct pl_frame *f, const struct pl_sql *sql)
{
    for (const struct pl_use *u = sql->uses.items; u < sql->uses.items + sql->uses.n; u++) {
        if (f->slots[u->slot].signature != u->signature)
            return false;
    }
    return true;
}

/* Statements */

/* WHERE CURRENT OF names a variable, which holds the name of the cursor. */
static enum status resolve_cursor(struct statement *s, struct err *err)
{
    const struct stmt *stmt = s->request.stmt;
    const char *cursor = stmt_cursor(stmt);
    const struct pl_name *name = cursor == NULL ? NULL : pl_find(s->sql->scope, cursor);
    struct {
        struct stmt stmt;
        struct update_stmt update;
        struct delete_stmt delete;
    } * copy;

    if (name == NULL)
        return ST_OK;
    copy = arena_alloc(s->frame->scratch, sizeof *copy);
    copy->stmt = *stmt;
    s->request.stmt = &copy->stmt;
    s->request.plan = NULL;
    if (stmt->kind == STMT_UPDATE) {
        copy->update = *stmt->update;
        copy->stmt.update = &copy->update;
        return frame_cursor_name(s->frame, name->slot, &copy->update.cursor, err);
    }
    copy->delete = *stmt->delete;
    copy->stmt.delete = &copy->delete;
    return frame_cursor_name(s->frame, name->slot, &copy->delete.cursor, err);
}

static enum status prepare_static(struct statement *s, struct pl_sql *sql, struct err *err)
{
    struct pl_frame *f = s->frame;

    s->sql = sql;
    s->request.text = sql->text;
    if (sql->unsupported != NULL) {
        *err = *sql->unsupported;
        return ST_REJECT;
    }
    if (!fits_variables(f, sql)) {
        f->host->release(sql->plan);
        sql->plan = NULL;
        sql->uses.n = 0;
    }
    s->variables.find = find_variable;
    s->request.stmt = sql->stmt;
    s->request.values = f->values;
    s->request.n_values = f->program->n_variables;
    s->request.plan = &sql->plan;
    s->request.pins_literals = f->program->language != LANGUAGE_SQL;
    return resolve_cursor(s, err);
}

static enum status prepare_dynamic(struct statement *s, const struct pl_query *q, struct err *err)
{
    struct pl_frame *f = s->frame;
    struct datum *values = arena_alloc(f->scratch, (q->using.n + 1) * sizeof *values);
    const char *text;
    enum status st = ST_OK;

    TRY(frame_eval_text(f, q->sql, &text, err));
    if (text == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "query string argument of EXECUTE is null");
    for (size_t i = 0; i < q->using.n; i++)
        TRY(frame_eval_as(f, q->using.items[i], TYPE_UNKNOWN, &values[i], err));
    s->variables.find = find_argument;
    s->request.text = text;
    s->request.values = values;
    s->request.n_values = q->using.n;
    s->request.dynamic = true;
    TRY(sql_parse(bytes_str(text), f->scratch, &s->list, err));
out:
    return st;
}

static void statement_init(struct pl_frame *f, struct statement *out)
{
    *out = (struct statement){.frame = f};
    out->variables = (struct bind_variables){
        .use = use_variable, .arg = out, .on_conflict = f->program->on_conflict};
    if (f->call != NULL && f->call->trigger != NULL)
        out->variables.trigger = f->call->trigger->trigger;
    out->request =
        (struct pl_request){.variables = &out->variables, .is_used = is_used, .mem = f->scratch};
}

static enum status prepare(struct pl_frame *f, const struct pl_query *q, struct statement *out,
                           struct err *err)
{
    statement_init(f, out);
    return q->dynamic ? prepare_dynamic(out, q, err) : prepare_static(out, q->sql, err);
}

/* The text of EXECUTE is computed from values, and is kept out of errors like them. */
static enum status blame(struct pl_frame *f, const struct pl_sql *sql, enum status st,
                         struct err *err)
{
    if (st == ST_OK)
        return st;
    (void)err_position(err, 0);
    if (sql != NULL && f->program->language == LANGUAGE_PLPGSQL &&
        strlen(sql->shown) <= CONTEXT_TEXT_MAX)
        context_append(err, arena_printf(f->scratch, "%s \"%s\"", sql->what, sql->shown));
    return st;
}

static enum status ignore_columns(struct pl_sink *sink, struct record_field *columns, size_t n,
                                  struct err *err)
{
    (void)sink, (void)columns, (void)n, (void)err;
    return ST_OK;
}

static enum status ignore_row(struct pl_sink *sink, const struct datum *values, struct err *err)
{
    (void)sink, (void)values, (void)err;
    return ST_OK;
}

enum status frame_run_query(struct pl_frame *f, const struct pl_query *q, struct pl_sink *sink,
                            struct err *err)
{
    struct pl_sink discard = {.columns = ignore_columns, .row = ignore_row};
    struct statement s;
    enum status st = ST_OK;

    sink->columns = sink->columns != NULL ? sink->columns : ignore_columns;
    sink->row = sink->row != NULL ? sink->row : ignore_row;
    TRY(prepare(f, q, &s, err));
    if (!q->dynamic)
        TRY(f->host->execute(f->host->arg, &s.request, sink, err));
    for (size_t i = 0; i < s.list.n; i++) { /* the last statement gives the result */
        s.request.stmt = s.list.items[i];
        TRY(f->host->execute(f->host->arg, &s.request, i + 1 == s.list.n ? sink : &discard, err));
    }
out:
    return blame(f, s.sql, st, err);
}

enum status frame_cast_to_domain(struct pl_frame *f, const struct record_field *v, struct err *err)
{
    struct pl_sink discard = {.columns = ignore_columns, .row = ignore_row};
    struct statement s;
    enum status st;

    statement_init(f, &s);
    s.variables.find = find_argument;
    s.request.text = arena_printf(f->scratch, "SELECT $1::" TYPE_BY_ID "\"%u\"%s", v->decl.domain,
                                  v->decl.domain_items ? "[]" : "");
    s.request.values = &v->value;
    s.request.n_values = 1;
    TRY(sql_parse_kept(s.request.text, f->scratch, &s.list, err));
    s.request.stmt = s.list.items[0];
    TRY(f->host->execute(f->host->arg, &s.request, &discard, err));
out:
    return blame(f, NULL, st, err);
}

enum status frame_open_query(struct pl_frame *f, const struct pl_query *q,
                             const struct pl_cursor_options *options, struct arena *mem,
                             struct pl_cursor *out, struct err *err)
{
    struct statement s;
    enum status st = ST_OK;

    TRY(prepare(f, q, &s, err));
    if (q->dynamic && s.list.n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_DEFINITION,
                       "cannot open %s query as cursor",
                       s.list.n == 0 ? "empty" : "multi-statement");
    if (q->dynamic)
        s.request.stmt = s.list.items[0];
    s.request.mem = mem;
    TRY(f->host->open(f->host->arg, &s.request, options, out, err));
out:
    return blame(f, s.sql, st, err);
}

/* The first row */

static enum status keep_columns(struct pl_sink *sink, struct record_field *columns, size_t n,
                                struct err *err)
{
    struct first_row *first = (struct first_row *)sink;

    (void)err;
    first->columns = columns;
    first->n_columns = n;
    return ST_OK;
}

static enum status keep_row(struct pl_sink *sink, const struct datum *values, struct err *err)
{
    struct first_row *first = (struct first_row *)sink;
    struct arena *mem = first->frame->scratch;
    enum status st = ST_OK;

    if (first->values != NULL)
        return ST_OK;
    first->values = arena_alloc(mem, (first->n_columns + 1) * sizeof *first->values);
    for (size_t i = 0; st == ST_OK && i < first->n_columns; i++) {
        first->values[i] = values[i].null ? first->columns[i].value : datum_copy(&values[i], mem);
        st = limit_memory(mem, err);
    }
    return st;
}

struct first_row first_row_of(struct pl_frame *f, uint64_t limit)
{
    return (struct first_row){.sink = {.columns = keep_columns, .row = keep_row, .limit = limit},
                              .frame = f};
}

/* Expressions */

static enum status eval_as_query(struct pl_frame *f, struct pl_sql *sql, struct datum *out,
                                 struct err *err)
{
    struct first_row first = first_row_of(f, 2);
    enum status st = frame_run_query(f, &(struct pl_query){.sql = sql}, &first.sink, err);

    if (st != ST_OK)
        return st;
    if (first.n_columns != 1)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "query returned %zu columns",
                       first.n_columns);
    if (first.sink.count > 1)
        return err_set(err, ST_REJECT, SQLSTATE_CARDINALITY_VIOLATION,
                       "query returned more than one row");
    *out = first.values != NULL ? first.values[0] : first.columns[0].value;
    if (!sql->sets_item)
        sql->decl = first.columns[0].decl;
    return ST_OK;
}

enum status frame_eval(struct pl_frame *f, struct pl_sql *sql, struct datum *out, struct err *err)
{
    struct eval ev = {.params = f->values, .env = f->host->env, .mem = f->scratch};
    const struct bx *e;
    enum status st;

    if (sql->plan == NULL || !fits_variables(f, sql))
        return eval_as_query(f, sql, out, err);
    e = f->host->expression(f->host->arg, sql->plan);
    if (e != NULL)
        return blame(f, sql, bx_eval_typed(e, &ev, out, err), err);
    st = f->host->evaluate(f->host->arg, sql->plan, f->values, f->scratch, out, err);
    return st == ST_NOTFOUND ? eval_as_query(f, sql, out, err) : blame(f, sql, st, err);
}

enum status frame_eval_as(struct pl_frame *f, struct pl_sql *sql, enum sql_type type,
                          struct datum *out, struct err *err)
{
    enum status st = ST_OK;

    TRY(frame_eval(f, sql, out, err));
    if (type != TYPE_UNKNOWN && type != out->type)
        TRY(frame_convert(f, &(struct named_type){.type = type, .typmod = -1}, out, err));
    *out = datum_copy(out, f->scratch);
    TRY(limit_memory(f->scratch, err));
out:
    return st;
}

enum status frame_test(struct pl_frame *f, struct pl_sql *sql, bool *out, struct err *err)
{
    struct datum value;
    enum status st = ST_OK;

    TRY(frame_eval(f, sql, &value, err));
    if (value.type != TYPE_BOOL)
        TRY(frame_convert(f, &(struct named_type){.type = TYPE_BOOL, .typmod = -1}, &value, err));
    *out = datum_is_true(&value);
out:
    return st;
}

enum status frame_eval_text(struct pl_frame *f, struct pl_sql *sql, const char **out,
                            struct err *err)
{
    struct datum value;
    struct bytes text;
    enum status st = ST_OK;

    *out = NULL;
    TRY(frame_eval(f, sql, &value, err));
    if (value.null)
        return ST_OK;
    text = datum_display(&value, f->host->env, f->scratch);
    TRY(limit_room(f->scratch, text.len, err));
    *out = arena_strndup(f->scratch, (const char *)text.ptr, text.len);
out:
    return st;
}
