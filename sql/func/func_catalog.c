/* What programs ask of the catalog by numbers: pg_get_indexdef and its like. The session knows the answers (func_catalog in func.h). */
#include <math.h>

#include "sql/func/func_effects.h"
#include "sql/func/func_int.h"
#include "sql/func/func_poly.h"
#include "sql/func/func_rows.h"
#include "sql/parse/ast_trigger.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/charset.h"
#include "sql/types/type_name.h"
#include "sql/types/type_spelling.h"

static enum status tell(const struct func_env *env, const struct func_question *q,
                        struct arena *mem, struct datum *out)
{
    struct bytes text;

    *out = datum_null(TYPE_TEXT);
    if (env->catalog != NULL && env->catalog->tell(env->catalog->arg, q, mem, &text) == ST_OK)
        return func_put_text(text, out);
    return ST_OK;
}

/* (oid [, pretty]) */
#define DEFINITION(fname, what)                                                               \
    static enum status fname(FUNC_ARGS)                                                       \
    {                                                                                         \
        struct func_question q = {what, args[0].i, 0, {0}, n > 1 && args[1].b};               \
        enum status st = tell(env, &q, mem, out);                                             \
                                                                                              \
        return st == ST_OK ? limit_time(env, err) : st; /* else the text may be unfinished */ \
    }
DEFINITION(constraint_definition, FACT_CONSTRAINT)
DEFINITION(view_definition, FACT_VIEW)
DEFINITION(trigger_definition, FACT_TRIGGER)
DEFINITION(partition_key, FACT_PARTITION_KEY)
DEFINITION(partition_constraint, FACT_PARTITION_CONSTRAINT)
DEFINITION(function_arguments, FACT_ARGUMENTS)
DEFINITION(function_result, FACT_RESULT)
DEFINITION(function_identity, FACT_IDENTITY)
DEFINITION(function_definition, FACT_FUNCTION)
DEFINITION(function_body, FACT_BODY)

static enum status view_by_name(FUNC_ARGS)
{
    struct datum view[2] = {{.type = TYPE_OID}, args[n - 1]};
    enum status st = ST_OK;

    if (env->catalog == NULL) {
        *out = datum_null(TYPE_TEXT);
        return ST_OK;
    }
    TRY(env->catalog->oid_of(env->catalog->arg, TYPE_REGCLASS, args[0].s, &view[0].i, err));
    TRY(view_definition(env, view, n, mem, out, err));
out:
    return st;
}

static enum status index_definition(FUNC_ARGS)
{
    struct func_question q = {
        FACT_INDEX, args[0].i, n > 1 ? args[1].i : 0, {0}, n > 2 && args[2].b};

    (void)err;
    return tell(env, &q, mem, out);
}

static const struct func_partition *next_partition(struct rows_state *s, bool below)
{
    const struct func_catalog *c = s->env->catalog;

    if (s->n_rows == 0)
        s->partitions = c == NULL ? (struct func_partitions){0}
                                  : c->partitions(c->arg, s->args[0].i, below, s->keep);
    return s->n_rows < s->partitions.n ? &s->partitions.items[s->n_rows] : NULL;
}

static enum status partition_ancestors(ROWS_ARGS)
{
    const struct func_partition *p = next_partition(s, false);

    (void)mem;
    (void)err;
    return p == NULL ? ST_NOTFOUND : func_put_int(TYPE_REGCLASS, p->oid, out);
}

static enum status partition_tree(ROWS_ARGS)
{
    const struct func_partition *p = next_partition(s, true);

    if (p == NULL)
        return ST_NOTFOUND;
    return func_put_row(
        s->func->columns,
        (struct datum[]){{.type = TYPE_REGCLASS, .i = p->oid},
                         {.type = TYPE_REGCLASS, .null = p->parent == 0, .i = p->parent},
                         datum_bool(p->is_leaf),
                         {.type = TYPE_INT4, .i = p->level}},
        s->env, mem, out, err);
}

static const struct func_columns relid = {1, {"relid"}, {0}};
static const struct func_columns tree_node = {4,
                                              {"relid", "parentrelid", "isleaf", "level"},
                                              {TYPE_REGCLASS, TYPE_REGCLASS, TYPE_BOOL, TYPE_INT4}};

static enum status partition_root(FUNC_ARGS)
{
    struct func_partitions above = {0};

    FUNC_UNUSED;
    if (env->catalog != NULL)
        above = env->catalog->partitions(env->catalog->arg, args[0].i, false, mem);
    *out = datum_null(TYPE_REGCLASS);
    return above.n == 0 ? ST_OK : func_put_int(TYPE_REGCLASS, above.items[above.n - 1].oid, out);
}

static enum status comment_of(FUNC_ARGS)
{
    struct func_question q = {FACT_COMMENT, args[0].i, 0, n > 1 ? args[1].s : bytes_str(""), false};

    (void)err;
    return tell(env, &q, mem, out);
}

static enum status comment_of_column(FUNC_ARGS)
{
    struct func_question q = {FACT_COMMENT, args[0].i, args[1].i, bytes_str("pg_class"), false};

    FUNC_UNUSED;
    if (q.part != 0)
        return tell(env, &q, mem, out);
    *out = datum_null(TYPE_TEXT);
    return ST_OK;
}

static enum status tell_truth(const struct func_env *env, const struct func_question *q,
                              struct arena *mem, struct datum *out)
{
    struct datum said;
    enum status st = tell(env, q, mem, &said);

    *out = said.null ? datum_null(TYPE_BOOL) : datum_bool(said.s.ptr[0] == 't');
    return st;
}

#define VISIBLE(fname, what)                                                                       \
    static enum status fname(FUNC_ARGS)                                                            \
    {                                                                                              \
        FUNC_UNUSED;                                                                               \
        return tell_truth(env, &(struct func_question){.fact = what, .oid = args[0].i}, mem, out); \
    }
VISIBLE(is_visible, FACT_VISIBLE)
VISIBLE(function_is_visible, FACT_FUNCTION_VISIBLE)
VISIBLE(type_is_visible, FACT_TYPE_VISIBLE)
VISIBLE(collation_is_visible, FACT_COLLATION_VISIBLE)

static enum status collation_version(FUNC_ARGS)
{
    FUNC_UNUSED;
    return tell(env, &(struct func_question){.fact = FACT_COLLATION_VERSION, .oid = args[0].i}, mem,
                out);
}

/* (index, [column,] property) */
static enum status index_has(FUNC_ARGS)
{
    struct func_question q = {FACT_INDEX_HAS, args[0].i, n > 2 ? args[1].i : 0, args[n - 1].s,
                              false};

    (void)err;
    *out = datum_null(TYPE_BOOL);
    return n > 2 && q.part < 1 ? ST_OK : tell_truth(env, &q, mem, out);
}

/* PostgreSQL's mask of the commands that a relation allows. */
enum { CAN_UPDATE = 4, CAN_INSERT = 8, CAN_DELETE = 16 };

static int commands_by_trigger(const struct func_env *env, int64_t oid, struct arena *mem)
{
    static const int commands[][2] = {
        {TRIGGER_UPDATE, CAN_UPDATE}, {TRIGGER_INSERT, CAN_INSERT}, {TRIGGER_DELETE, CAN_DELETE}};
    int mask = 0;

    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        struct func_question q = {.fact = FACT_INSTEAD, .oid = oid, .part = commands[i][0]};
        struct datum has = datum_bool(false);

        if (tell_truth(env, &q, mem, &has) == ST_OK && !has.null && has.b)
            mask |= commands[i][1];
    }
    return mask;
}

/* (relation, include_triggers) */
static enum status relation_is_updatable(FUNC_ARGS)
{
    struct datum answer;
    int commands = 0;
    enum status st = ST_OK;

    (void)n, (void)err;
    TRY(tell(env, &(struct func_question){.fact = FACT_UPDATABLE, .oid = args[0].i}, mem, &answer));
    if (!answer.null && answer.s.ptr[0] != 'f')
        commands = answer.s.ptr[0] == 't' ? CAN_UPDATE | CAN_INSERT | CAN_DELETE : CAN_DELETE;
    if (args[1].b)
        commands |= commands_by_trigger(env, args[0].i, mem);
    st = func_put_int(TYPE_INT4, commands, out);
out:
    return st;
}

/* (relation, column, include_triggers) */
static enum status column_is_updatable(FUNC_ARGS)
{
    struct func_question q = {.fact = FACT_UPDATABLE, .oid = args[0].i, .part = args[1].i};

    (void)n, (void)err;
    *out = datum_bool(q.part > 0 && args[2].b &&
                      (commands_by_trigger(env, q.oid, mem) & ~CAN_INSERT) ==
                          (CAN_UPDATE | CAN_DELETE));
    return q.part < 1 || out->b ? ST_OK : tell_truth(env, &q, mem, out);
}

static enum status method_has(FUNC_ARGS)
{
    enum { BTREE_OID = 403, GIN_OID = 2742 };
    static const char *const has[] = {"can_order", "can_unique", "can_multi_col", "can_include"};

    FUNC_UNUSED;
    *out = datum_null(TYPE_BOOL);
    if (args[0].i != BTREE_OID && args[0].i != GIN_OID)
        return ST_OK;
    if (bytes_eq(args[1].s, bytes_str("can_exclude")))
        *out = datum_bool(false);
    for (size_t i = 0; i < sizeof has / sizeof has[0]; i++)
        if (bytes_eq(args[1].s, bytes_str(has[i])))
            *out = datum_bool(args[0].i == BTREE_OID || strcmp(has[i], "can_multi_col") == 0);
    return ST_OK;
}

static enum status current_query(FUNC_ARGS)
{
    FUNC_UNUSED;
    return tell(env, &(struct func_question){.fact = FACT_QUERY}, mem, out);
}

/* Of PostgreSQL's flags one means something here. */
static enum status setting_flags(FUNC_ARGS)
{
    struct datum reset;
    enum status st = ST_OK;

    (void)n;
    TRY(tell_truth(env, &(struct func_question){.fact = FACT_RESET, .about = args[0].s}, mem,
                   &reset));
    *out = datum_null(TYPE_ARRAY_OF(TEXT));
    if (!reset.null)
        TRY(func_put_texts((struct func_names){(const char *[]){"NO_RESET_ALL"}, !reset.b}, env,
                           mem, out, err));
out:
    return st;
}

static enum status tablespace_databases(ROWS_ARGS)
{
    struct func_question q = {.fact = FACT_DATABASES, .oid = s->args[0].i};
    struct datum text, oids;
    enum status st = ST_OK;

    if (s->n_rows == 0) {
        TRY(tell(s->env, &q, s->keep, &text));
        if (text.null)
            return ST_NOTFOUND;
        TRY(datum_from_text(TYPE_ARRAY_OF(OID), text.s, s->keep, &oids, err));
        array_open(&oids, &s->array);
    }
    st = rows_next_item(s, mem, out, err);
out:
    return st;
}

/* (view, width): it is written as with `pretty`, one target a line. */
static enum status view_wrapped(FUNC_ARGS)
{
    (void)n;
    return view_definition(env, (struct datum[]){args[0], datum_bool(true)}, 2, mem, out, err);
}

static enum status always(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_bool(true);
    return ST_OK;
}

/* What is not here, or not known. */
static enum status nothing(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_null(TYPE_TEXT);
    return ST_OK;
}

/* Returns the name that an identifier stands for. */
static struct bytes unquoted(struct bytes identifier, struct arena *mem)
{
    uint8_t *name;
    size_t len = 0;

    if (identifier.len < 2 || identifier.ptr[0] != '"')
        return identifier;
    name = arena_zalloc(mem, identifier.len);
    for (size_t i = 1; i + 1 < identifier.len; i += identifier.ptr[i] == '"' ? 2 : 1)
        name[len++] = identifier.ptr[i];
    return bytes_of(name, len);
}

static enum status user_by_id(FUNC_ARGS)
{
    struct bytes name;

    FUNC_UNUSED;
    if (env->catalog == NULL ||
        env->catalog->name_of(env->catalog->arg, TYPE_REGROLE, args[0].i, mem, &name) != ST_OK)
        name = bytes_str(arena_printf(mem, "unknown (OID=%lld)", (long long)args[0].i));
    *out = (struct datum){.type = TYPE_NAME, .s = unquoted(name, mem)};
    return ST_OK;
}

/* (text, relation [, pretty]): the text is in the long form already. */
static enum status get_expr(FUNC_ARGS)
{
    struct func_question q = {FACT_EXPR, args[1].i, 0, args[0].s, true};

    (void)err;
    if (n > 2 && args[2].b)
        return tell(env, &q, mem, out);
    *out = args[0];
    return ST_OK;
}

/* NULL if no object has the oid. */
static enum status size_of(enum func_size what, const struct datum *object,
                           const struct func_env *env, struct datum *out, struct err *err)
{
    struct func_named of = {0};
    int64_t bytes = 0;
    enum status st = ST_NOTFOUND;

    if (object->type == TYPE_NAME)
        of.name = object->s.len > 0 ? object->s : bytes_str("");
    else
        of.oid = object->i;
    if (env->catalog != NULL)
        st = env->catalog->size(env->catalog->arg, what, &of, &bytes, err);
    *out = (struct datum){.type = TYPE_INT8, .null = st != ST_OK, .i = bytes};
    return st == ST_NOTFOUND ? ST_OK : st;
}

#define SIZE_FUNCTION(fname, what)                     \
    static enum status fname(FUNC_ARGS)                \
    {                                                  \
        FUNC_UNUSED;                                   \
        return size_of(what, &args[0], env, out, err); \
    }
SIZE_FUNCTION(relation_size, SIZE_OF_RELATION)
SIZE_FUNCTION(indexes_size, SIZE_OF_INDEXES)
SIZE_FUNCTION(total_size, SIZE_OF_ALL)
SIZE_FUNCTION(database_size, SIZE_OF_DATABASE)

/* Of PostgreSQL's forks of a relation, only the main one takes space here. */
static enum status fork_size(FUNC_ARGS)
{
    struct bytes fork = args[1].s;
    enum status st;

    FUNC_UNUSED;
    if (bytes_eq(fork, bytes_str("main")))
        return size_of(SIZE_OF_RELATION, &args[0], env, out, err);
    if (!bytes_eq(fork, bytes_str("fsm")) && !bytes_eq(fork, bytes_str("vm")) &&
        !bytes_eq(fork, bytes_str("init")))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid fork name");
    st = size_of(SIZE_OF_RELATION, &args[0], env, out, err); /* NULL if there is no relation */
    out->i = 0;
    return st;
}

/* to_regclass and its like: NULL where a cast finds nothing. */
static enum status to_reg(enum sql_type type, FUNC_ARGS)
{
    struct err why;

    FUNC_UNUSED;
    if (datum_input(type, args[0].s, env, mem, out, &why) == ST_OK)
        return ST_OK;
    if (strcmp(why.sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0)
        return err_set(err, ST_REJECT, why.sqlstate, "%s", why.msg);
    if (type == TYPE_REGTYPE && strcmp(why.sqlstate, SQLSTATE_WRONG_OBJECT_TYPE) == 0) {
        if (err != NULL)
            *err = why;
        return ST_REJECT;
    }
    *out = datum_null(type);
    return ST_OK;
}
#define TO_REG(fname, type)                               \
    static enum status fname(FUNC_ARGS)                   \
    {                                                     \
        return to_reg(type, env, args, n, mem, out, err); \
    }
TO_REG(to_regclass, TYPE_REGCLASS)
TO_REG(to_regtype, TYPE_REGTYPE)
TO_REG(to_regproc, TYPE_REGPROC)
TO_REG(to_regprocedure, TYPE_REGPROCEDURE)
TO_REG(to_regoper, TYPE_REGOPER)
TO_REG(to_regoperator, TYPE_REGOPERATOR)
TO_REG(to_regnamespace, TYPE_REGNAMESPACE)
TO_REG(to_regcollation, TYPE_REGCOLLATION)
TO_REG(to_regrole, TYPE_REGROLE)

/* In the largest unit of which there are at least 10, rounded half away from 0. */
static enum status size_pretty(FUNC_ARGS)
{
    static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB", "PB"};
    int64_t v = args[0].i;
    size_t unit = 0;

    FUNC_UNUSED;
    if (args[0].type == TYPE_FLOAT8) {
        if (!(fabs(args[0].d) < 0x1p63))
            return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                           "bigint out of range");
        v = llround(args[0].d);
    }
    /* One bit more is kept, to round by. */
    for (int64_t limit = 10 * 1024; unit < 5 && (v >= limit || v <= -limit); unit++) {
        v /= unit == 0 ? 512 : 1024;
        limit = 20 * 1024 - 1;
    }
    if (unit > 0)
        v = (v + (v > 0) - (v < 0)) / 2;
    return func_put_text(bytes_str(arena_printf(mem, "%lld %s", (long long)v, units[unit])), out);
}

static enum status format_type(FUNC_ARGS)
{
    enum sql_type t = args[0].null ? TYPE_UNKNOWN : type_by_oid((uint32_t)args[0].i);
    int32_t typmod = args[1].null ? -1 : (int32_t)args[1].i;
    struct bytes name;

    FUNC_UNUSED;
    if (type_user_id(t) != 0 && env->catalog != NULL &&
        env->catalog->name_of(env->catalog->arg, TYPE_REGTYPE, args[0].i, mem, &name) != ST_OK)
        t = TYPE_UNKNOWN; /* it is dropped, or in another database */
    if (args[0].null)
        *out = datum_null(TYPE_TEXT);
    else if (func_result_only_name(args[0].i) != NULL)
        (void)func_put_text(bytes_str(func_result_only_name(args[0].i)), out);
    else if (func_polymorphic_name(args[0].i) != NULL)
        (void)func_put_text(bytes_str(func_polymorphic_name(args[0].i)), out);
    else if (t == TYPE_UNKNOWN && env->catalog != NULL &&
             env->catalog->name_of(env->catalog->arg, TYPE_REGTYPE, args[0].i, mem, &name) == ST_OK)
        (void)func_put_text(name, out);
    else
        (void)func_put_text(
            bytes_str(t == TYPE_UNKNOWN
                          ? "???"
                          : func_show_type(
                                env,
                                (args[1].null ? type_name_format : type_spelling)(t, typmod, mem),
                                mem)),
            out);
    return ST_OK;
}

static enum status oidvectortypes(FUNC_ARGS)
{
    struct datum one[2] = {[1] = datum_null(TYPE_INT4)}, name = {.type = TYPE_TEXT};
    struct datum oids = {.type = type_array_behind(TYPE_OIDVECTOR), .s = args[0].s};
    struct buf list = {0};
    struct array_iter it;
    enum status st = ST_OK;

    FUNC_UNUSED;
    array_open(&oids, &it);
    while (array_next(&it, mem, &one[0])) {
        TRY(format_type(env, one, 2, mem, &name, err));
        buf_printf(&list, "%s%.*s", list.len > 0 ? ", " : "", (int)name.s.len,
                   (const char *)name.s.ptr);
    }
    st = func_put_text(list.len > 0 ? arena_copy(mem, buf_bytes(&list)) : bytes_str(""), out);
out:
    buf_fini(&list);
    return st;
}

static enum status encoding_name(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_text(bytes_str(args[0].i == 6   ? "UTF8"
                                   : args[0].i == 0 ? "SQL_ASCII"
                                                    : ""),
                         out);
}

static enum status encoding_number(FUNC_ARGS)
{
    const struct encoding *e = encoding_find(args[0].s);

    FUNC_UNUSED;
    return func_put_int(TYPE_INT4,
                        e == encoding_utf8()        ? 6
                        : e == encoding_sql_ascii() ? 0
                                                    : -1,
                        out);
}

static enum status database_encoding(FUNC_ARGS)
{
    bool bytes = env->style != NULL && charset_passes_bytes(env->style->charset);

    FUNC_UNUSED;
    *out = (struct datum){.type = TYPE_NAME, .s = bytes_str(bytes ? "SQL_ASCII" : "UTF8")};
    return ST_OK;
}

/* pg_dump skips the rows of unlogged tables in recovery, since PostgreSQL has none then. */
static bool is_pg_dump(const struct func_env *env)
{
    const char *name = env->catalog->setting(env->catalog->arg, "application_name");

    return name != NULL && strcmp(name, "pg_dump") == 0;
}

static enum status in_recovery(FUNC_ARGS)
{
    const char *value =
        env->catalog == NULL ? NULL : env->catalog->setting(env->catalog->arg, "in_hot_standby");

    FUNC_UNUSED;
    *out = datum_bool(value != NULL && strcmp(value, "on") == 0 && !is_pg_dump(env));
    return ST_OK;
}

static enum status current_setting(FUNC_ARGS)
{
    bool missing_ok = n > 1 && args[1].b;
    const char *value =
        env->catalog == NULL
            ? NULL
            : env->catalog->setting(env->catalog->arg,
                                    arena_strndup(mem, (const char *)args[0].s.ptr, args[0].s.len));

    if (value != NULL)
        return func_put_text(bytes_str(arena_strdup(mem, value)), out);
    *out = datum_null(TYPE_TEXT);
    return missing_ok ? ST_OK
                      : err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                                "unrecognized configuration parameter \"%.*s\"", (int)args[0].s.len,
                                (const char *)args[0].s.ptr);
}

/* A NULL value resets the setting. */
static enum status set_config(FUNC_ARGS)
{
    const char *name, *value = NULL, *shown;
    enum status st;

    (void)n;
    if (args[0].null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "SET requires parameter name");
    if (env->catalog == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "settings cannot be accessed here");
    name = arena_strndup(mem, (const char *)args[0].s.ptr, args[0].s.len);
    if (!args[1].null)
        value = arena_strndup(mem, (const char *)args[1].s.ptr, args[1].s.len);
    TRY(func_effects_check("change a setting", err));
    TRY(env->catalog->set(env->catalog->arg, name, value, !args[2].null && args[2].b, err));
    shown = env->catalog->setting(env->catalog->arg, name);
    st = func_put_text(bytes_str(arena_strdup(mem, shown != NULL ? shown : "")), out);
out:
    return st;
}

#define F(fname, r, fn, ...)                                                                     \
    {                                                                                            \
        .name = fname, .n_args = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), \
        .args = {__VA_ARGS__}, .result = TYPE_##r, .volatility = FUNC_STABLE, .call = fn         \
    }

/* About an object, by its oid. */
#define ASK(fname, r, fn)     F(fname, r, fn, TYPE_OID)
#define ASK_PRETTY(fname, fn) ASK(fname, TEXT, fn), F(fname, TEXT, fn, TYPE_OID, TYPE_BOOL)

static const struct func table[] = {
    ASK("pg_get_indexdef", TEXT, index_definition),
    F("pg_get_indexdef", TEXT, index_definition, TYPE_OID, TYPE_INT4, TYPE_BOOL),
    ASK_PRETTY("pg_get_constraintdef", constraint_definition),
    ASK_PRETTY("pg_get_viewdef", view_definition),
    F("pg_get_viewdef", TEXT, view_by_name, TYPE_TEXT),
    F("pg_get_viewdef", TEXT, view_by_name, TYPE_TEXT, TYPE_BOOL),
    F("pg_get_viewdef", TEXT, view_wrapped, TYPE_OID, TYPE_INT4),
    F("pg_index_has_property", BOOL, index_has, TYPE_REGCLASS, TYPE_TEXT),
    F("pg_index_column_has_property", BOOL, index_has, TYPE_REGCLASS, TYPE_INT4, TYPE_TEXT),
    F("pg_indexam_has_property", BOOL, method_has, TYPE_OID, TYPE_TEXT),
    F("pg_relation_is_updatable", INT4, relation_is_updatable, TYPE_REGCLASS, TYPE_BOOL),
    F("pg_column_is_updatable", BOOL, column_is_updatable, TYPE_REGCLASS, TYPE_INT2, TYPE_BOOL),
    {.name = "current_query",
     .result = TYPE_TEXT,
     .volatility = FUNC_VOLATILE,
     .call = current_query},
    ASK_PRETTY("pg_get_triggerdef", trigger_definition),
    ASK_PRETTY("pg_get_ruledef", nothing),
    ASK("pg_get_statisticsobjdef_columns", TEXT, nothing),
    ASK("pg_get_statisticsobjdef", TEXT, nothing),
    ASK("pg_get_partkeydef", TEXT, partition_key),
    ASK("pg_get_partition_constraintdef", TEXT, partition_constraint),
    F("pg_partition_root", REGCLASS, partition_root, TYPE_REGCLASS),
    ASK("pg_get_function_arguments", TEXT, function_arguments),
    ASK("pg_get_function_identity_arguments", TEXT, function_identity),
    ASK("pg_get_function_result", TEXT, function_result),
    ASK("pg_get_functiondef", TEXT, function_definition),
    ASK("pg_get_function_sqlbody", TEXT, function_body),
    ASK("pg_tablespace_location", TEXT, nothing),
    ASK("obj_description", TEXT, comment_of),
    F("obj_description", TEXT, comment_of, TYPE_OID, TYPE_NAME),
    F("shobj_description", TEXT, nothing, TYPE_OID, TYPE_NAME),
    F("col_description", TEXT, comment_of_column, TYPE_OID, TYPE_INT4),
    ASK("pg_table_is_visible", BOOL, is_visible),
    ASK("pg_type_is_visible", BOOL, type_is_visible),
    ASK("pg_function_is_visible", BOOL, function_is_visible),
    ASK("pg_operator_is_visible", BOOL, always),
    ASK("pg_opclass_is_visible", BOOL, always),
    ASK("pg_opfamily_is_visible", BOOL, always),
    ASK("pg_collation_is_visible", BOOL, collation_is_visible),
    ASK("pg_collation_actual_version", TEXT, collation_version),
    ASK("pg_conversion_is_visible", BOOL, always),
    ASK("pg_statistics_obj_is_visible", BOOL, always),
    ASK("pg_get_userbyid", NAME, user_by_id),
    F("pg_get_expr", TEXT, get_expr, TYPE_TEXT, TYPE_OID),
    F("pg_get_expr", TEXT, get_expr, TYPE_TEXT, TYPE_OID, TYPE_BOOL),
    F("to_regclass", REGCLASS, to_regclass, TYPE_TEXT),
    F("to_regtype", REGTYPE, to_regtype, TYPE_TEXT),
    F("to_regproc", REGPROC, to_regproc, TYPE_TEXT),
    F("to_regprocedure", REGPROCEDURE, to_regprocedure, TYPE_TEXT),
    F("to_regoper", REGOPER, to_regoper, TYPE_TEXT),
    F("to_regoperator", REGOPERATOR, to_regoperator, TYPE_TEXT),
    F("to_regnamespace", REGNAMESPACE, to_regnamespace, TYPE_TEXT),
    F("to_regcollation", REGCOLLATION, to_regcollation, TYPE_TEXT),
    F("to_regrole", REGROLE, to_regrole, TYPE_TEXT),
    F("pg_size_pretty", TEXT, size_pretty, TYPE_INT8),
    /* For numeric, such as a difference of LSNs. That type itself would make integers ambiguous. */
    F("pg_size_pretty", TEXT, size_pretty, TYPE_FLOAT8),
    F("pg_table_size", INT8, relation_size, TYPE_REGCLASS),
    F("pg_relation_size", INT8, relation_size, TYPE_REGCLASS),
    F("pg_relation_size", INT8, fork_size, TYPE_REGCLASS, TYPE_TEXT),
    F("pg_indexes_size", INT8, indexes_size, TYPE_REGCLASS),
    F("pg_total_relation_size", INT8, total_size, TYPE_REGCLASS),
    F("pg_database_size", INT8, database_size, TYPE_OID),
    F("pg_database_size", INT8, database_size, TYPE_NAME),
    F("pg_encoding_to_char", TEXT, encoding_name, TYPE_INT4),
    F("pg_char_to_encoding", INT4, encoding_number, TYPE_NAME),
    {.name = "pg_is_in_recovery",
     .result = TYPE_BOOL,
     .volatility = FUNC_STABLE,
     .call = in_recovery},
    {.name = "getdatabaseencoding", .result = TYPE_NAME, .call = database_encoding},
    F("current_setting", TEXT, current_setting, TYPE_TEXT),
    F("current_setting", TEXT, current_setting, TYPE_TEXT, TYPE_BOOL),
    F("pg_settings_get_flags", ARRAY_OF(TEXT), setting_flags, TYPE_TEXT),
    {.name = "pg_partition_ancestors",
     .n_args = 1,
     .args = {TYPE_REGCLASS},
     .result = TYPE_REGCLASS,
     .columns = &relid,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = partition_ancestors},
    {.name = "pg_partition_tree",
     .n_args = 1,
     .args = {TYPE_REGCLASS},
     .result = TYPE_RECORD,
     .columns = &tree_node,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = partition_tree},
    {.name = "pg_tablespace_databases",
     .n_args = 1,
     .args = {TYPE_OID},
     .result = TYPE_OID,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = tablespace_databases},
    {.name = "set_config",
     .n_args = 3,
     .args = {TYPE_TEXT, TYPE_TEXT, TYPE_BOOL},
     .result = TYPE_TEXT,
     .lax = true,
     .volatility = FUNC_VOLATILE,
     .call = set_config},
    {.name = "format_type",
     .n_args = 2,
     .args = {TYPE_OID, TYPE_INT4},
     .result = TYPE_TEXT,
     .lax = true,
     .volatility = FUNC_STABLE,
     .call = format_type},
    F("oidvectortypes", TEXT, oidvectortypes, TYPE_OIDVECTOR),
};

const struct func_table func_catalog_table = {table, sizeof table / sizeof table[0]};
