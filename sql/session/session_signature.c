/* regtype, regprocedure, regoper and regoperator: types, and functions and operators with what they take, as people write them. */
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/func/func_poly.h"
#include "sql/parse/parse.h"
#include "sql/session/session_int.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"

/* Says so, or else the name would seem to be unused, or mean a permanent type that it hides. */
static enum status check_not_temporary(const struct session *s, const struct type_name *name,
                                       struct err *err)
{
    const struct object *o = names_find(
        s->catalog, s->env.path, &(struct qual_name){.schema = name->schema, .name = name->name});
    enum sql_type builtin;

    if (o == NULL || !catalog_is_temp(o->id) || o->sequence != NULL ||
        type_by_name(name->name, &builtin))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                  "the row type of temporary relation \"%s\" has no OID", o->name);
    return err != NULL ? err_hint(err, "Use regclass or to_regclass() to find the relation.")
                       : ST_REJECT;
}

/* The type as it stands behind :: in an expression. */
/* Returns the oid of a pseudo-type or of a system view's row type, or 0. */
static int64_t oid_without_values(const struct type_name *t)
{
    bool is_built_in = t->schema == NULL || strcmp(t->schema, "pg_catalog") == 0;

    if (t->array_dims > 0)
        return 0;
    if (is_built_in && func_result_only_oid(t->name) != 0)
        return func_result_only_oid(t->name);
    if (is_built_in && function_polymorphic_type(t->name) != TYPE_UNKNOWN)
        return func_declared(function_polymorphic_type(t->name)).oid;
    return virtual_pg_row_type(t->schema, t->name);
}

enum status session_type_named(const struct session *s, struct bytes text, struct arena *mem,
                               int64_t *out, struct err *err)
{
    const char *sql = arena_printf(mem, "NULL::%.*s", (int)text.len, (const char *)text.ptr);
    struct expr *e;
    struct named_type type;
    enum status st = ST_OK;

    TRY(sql_parse_expr(bytes_str(sql), mem, &e, err));
    if (e->kind != EXPR_CAST || e->cast.arg->kind != EXPR_CONST)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "invalid type name \"%.*s\"",
                       (int)text.len, (const char *)text.ptr);
    if (oid_without_values(&e->cast.type) != 0) {
        *out = oid_without_values(&e->cast.type);
        return ST_OK;
    }
    if (s->local != NULL && s->catalog != NULL)
        TRY(check_not_temporary(s, &e->cast.type, err));
    TRY(names_type(s->catalog, s->env.path, &e->cast.type, &type, err));
    *out = type_oid(named_type_declared(&type));
out:
    return st;
}

static enum status bad_text(const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION, "%s", what);
}

/* How far it is to one of `stops` outside of quotes and brackets; the whole length if there is none. */
static size_t until(struct bytes text, const char *stops)
{
    bool quoted = false;
    int depth = 0;

    for (size_t i = 0; i < text.len; i++) {
        char c = (char)text.ptr[i];

        if (c == '"')
            quoted = !quoted;
        if (quoted)
            continue;
        if (depth == 0 && strchr(stops, c) != NULL)
            return i;
        depth += (c == '(' || c == '[') - (c == ')' || c == ']');
    }
    return text.len;
}

static struct bytes part(struct bytes text, size_t from, size_t to)
{
    return text_trim(bytes_of(text.ptr + from, to - from));
}

static struct bytes unquoted(struct bytes s)
{
    return s.len >= 2 && s.ptr[0] == '"' ? bytes_of(s.ptr + 1, s.len - 2) : s;
}

/* "integer, text" up to the last parenthesis. What is no type may be one that functions are declared with; *why says so if not. */
static enum status take_args(const struct session *s, struct bytes text, struct arena *mem,
                             struct pg_signature *out, struct err *why, struct err *err)
{
    for (size_t at = 0, end; text.len > 0 && at <= text.len; at = end + 1) {
        struct pg_arg *a = &out->args[out->n++];
        int64_t oid = 0;

        end = at + until(bytes_of(text.ptr + at, text.len - at), ",");
        a->name = part(text, at, end);
        if (a->name.len == 0)
            return bad_text("expected a type name", err);
        if (out->oper && a->name.len == 4 && strncasecmp((const char *)a->name.ptr, "none", 4) == 0)
            *a = (struct pg_arg){0, {NULL, 0}};
        else if (session_type_named(s, a->name, mem, &oid, why) == ST_OK)
            a->oid = (uint32_t)oid;
        a->name = unquoted(a->name);
        if (out->n == FUNC_USER_ARGS_MAX && end < text.len)
            return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ARGUMENTS, "too many arguments");
    }
    return ST_OK;
}

/* An operator's own characters cannot be quoted; a schema before them can only be that of all operators. */
static struct bytes oper_name(struct bytes name)
{
    static const struct bytes schema = {(const uint8_t *)"pg_catalog.", 11};

    return name.len > schema.len && memcmp(name.ptr, schema.ptr, schema.len) == 0
               ? bytes_of(name.ptr + schema.len, name.len - schema.len)
               : name;
}

static enum status no_such(bool oper, struct bytes text, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                   oper ? "operator does not exist: %.*s" : "function \"%.*s\" does not exist",
                   (int)text.len, (const char *)text.ptr);
}

static enum status only_oper(struct bytes text, int64_t *out, struct err *err)
{
    size_t n;

    *out = pg_oper_named(oper_name(text), &n);
    if (n == 0)
        return no_such(true, text, err);
    return n == 1 ? ST_OK
                  : err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_FUNCTION,
                            "more than one operator named %.*s", (int)text.len,
                            (const char *)text.ptr);
}

enum status session_signature(const struct session *s, enum sql_type reg, struct bytes text,
                              struct arena *mem, int64_t *out, struct err *err)
{
    struct pg_signature sig = {.oper = reg == TYPE_REGOPERATOR};
    size_t open = until(text, "(");
    struct qual_name name;
    struct err why;
    enum status st = ST_OK;

    err_clear(&why);
    if (reg == TYPE_REGOPER)
        return only_oper(text, out, err);
    if (open == text.len)
        return bad_text("expected a left parenthesis", err);
    if (text.ptr[text.len - 1] != ')')
        return bad_text("expected a right parenthesis", err);
    TRY(take_args(s, part(text, open + 1, text.len - 1), mem, &sig, &why, err));
    if (sig.oper && sig.n == 1) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_PARAMETER, "missing argument");
        return err_hint(err, "Use NONE to denote the missing argument of a unary operator.");
    }
    sig.name = part(text, 0, open);
    if (sig.oper) {
        sig.name = oper_name(sig.name);
    } else {
        TRY(session_split_name(s, sig.name, mem, &name, err));
        sig.name = bytes_str(name.name);
    }
    *out = pg_signature_oid(&sig);
    if (*out == 0 && !sig.oper)
        *out = pg_function_named(s->catalog, s->env.path, &name, &sig);
    if (*out != 0)
        return ST_OK;
    if (why.st != ST_OK && err != NULL)
        *err = why;
    st = why.st != ST_OK ? why.st : no_such(sig.oper, text, err);
out:
    return st;
}
