/* Calls that are not what they seem: a type as a function, arguments by name. */
#include "sql/bind/bind_int.h"
#include "sql/reject.h"

static bool is_ours(const char *schema)
{
    return schema == NULL || strcmp(schema, "pg_catalog") == 0;
}

/* date(x) is x::date where there is no such function. */
bool call_is_cast(const struct expr_func *f, const struct bx *arg, enum sql_type *out)
{
    const struct func *meant;

    return f->args.n == 1 && is_ours(f->schema) && type_by_name(f->name, out) &&
           func_resolve(NULL, f->name, &arg->type, 1, 0, &meant, NULL) != ST_OK &&
           cast_find(arg->type, *out, CAST_EXPLICIT) != NULL;
}

/* days => 5 */
static bool is_named(const struct expr *e)
{
    return e->kind == EXPR_OP && strcmp(e->op.name, "=>") == 0 && e->op.schema == NULL &&
           e->op.left != NULL && e->op.left->kind == EXPR_COLUMN && e->op.left->column.n_names == 1;
}

const char *call_arg_name(const struct expr *arg)
{
    return is_named(arg) ? arg->op.left->column.names[0] : NULL;
}

bool call_has_names(const struct expr_func *f)
{
    for (size_t i = 0; i < f->args.n; i++)
        if (is_named(f->args.items[i]))
            return true;
    return false;
}

static enum status bad_names(const struct expr *e, const char *sqlstate, const char *why,
                             struct err *err)
{
    return reject_at(err, e->pos, sqlstate, "%s: %s", e->func.name, why);
}

/* Where the argument belongs; n if there is no such name. */
static size_t place_of(const struct expr *arg, size_t i, const char *const *names, size_t n)
{
    if (!is_named(arg))
        return i;
    for (i = 0; i < n && strcmp(names[i], arg->op.left->column.names[0]) != 0;)
        i++;
    return i;
}

/* Functions whose arguments may be named, and left out where there is a default. */
struct named_call {
    const char *name;
    const char *args[FUNC_ARGS_MAX + 1];
    const char *defaults[FUNC_ARGS_MAX]; /* as literals; NULL: it must be given */
};

#define PATH_CALL(fname)                             \
    {                                                \
        fname, {"target", "path", "vars", "silent"}, \
        {                                            \
            NULL, NULL, "{}", "false"                \
        }                                            \
    }
#define PATH_CALLS(fname) PATH_CALL(fname), PATH_CALL(fname "_tz")

static const struct named_call named_calls[] = {
    {"make_interval",
     {"years", "months", "weeks", "days", "hours", "mins", "secs"},
     {"0", "0", "0", "0", "0", "0", "0"}},
    {"jsonb_set",
     {"jsonb_in", "path", "replacement", "create_if_missing"},
     {NULL, NULL, NULL, "true"}},
    {"jsonb_insert",
     {"jsonb_in", "path", "replacement", "insert_after"},
     {NULL, NULL, NULL, "false"}},
    PATH_CALLS("jsonb_path_exists"),
    PATH_CALLS("jsonb_path_match"),
    PATH_CALLS("jsonb_path_query"),
    PATH_CALLS("jsonb_path_query_array"),
    PATH_CALLS("jsonb_path_query_first"),
};

static const struct named_call changes_call = {"changes",
                                               {"tables", "after", "prefix", "wait", "max_rows"},
                                               {NULL, "now", "[]", "0", "10000"}};

static const struct named_call *find_call(const struct expr_func *f)
{
    if (f->schema != NULL && strcmp(f->schema, "meridian") == 0)
        return strcmp(f->name, changes_call.name) == 0 ? &changes_call : NULL;
    for (size_t i = 0; i < sizeof named_calls / sizeof named_calls[0] && is_ours(f->schema); i++)
        if (strcmp(named_calls[i].name, f->name) == 0)
            return &named_calls[i];
    return NULL;
}

static struct expr *literal(struct binder *b, const char *text, int pos)
{
    struct expr *e = arena_zalloc(b->mem, sizeof *e);

    *e = (struct expr){.kind = EXPR_CONST, .pos = pos};
    e->konst.value = (struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(text)};
    return e;
}

enum status call_order_args(struct binder *b, const struct expr *e, struct expr *out,
                            struct err *err)
{
    const struct named_call *call = find_call(&e->func);
    const struct expr_list *args = &e->func.args;
    struct expr **items = arena_zalloc(b->mem, FUNC_ARGS_MAX * sizeof *items);
    size_t n = 0;

    while (call != NULL && call->args[n] != NULL)
        n++;
    if (args->n > n)
        return bad_names(e, SQLSTATE_UNDEFINED_FUNCTION,
                         "the function has no arguments with these names", err);
    for (size_t i = 0; i < args->n; i++) {
        size_t at = place_of(args->items[i], i, call->args, n);

        if (at == n)
            return bad_names(e, SQLSTATE_UNDEFINED_FUNCTION,
                             "the function has no arguments with these names", err);
        if (items[at] != NULL ||
            (i > 0 && is_named(args->items[i - 1]) && !is_named(args->items[i])))
            return bad_names(
                e, SQLSTATE_SYNTAX_ERROR,
                "an argument is specified twice, or a positional argument follows a named one",
                err);
        items[at] = is_named(args->items[i]) ? args->items[i]->op.right : args->items[i];
    }
    for (size_t i = 0; i < n; i++) {
        if (items[i] == NULL && call->defaults[i] == NULL)
            return bad_names(e, SQLSTATE_UNDEFINED_FUNCTION, "an argument is missing", err);
        if (items[i] == NULL)
            items[i] = literal(b, call->defaults[i], e->pos);
    }
    *out = *e;
    out->func.args = (struct expr_list){items, n};
    return ST_OK;
}
