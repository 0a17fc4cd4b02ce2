/* Functions that are written in SQL: CREATE, ALTER, DROP, and what is said of them. */
#include <strings.h>

#include "base/text.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/kept.h"
#include "sql/bind/routine.h"
#include "sql/bind/routine_qualifiers.h"
#include "sql/catalog/function.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/temp_guard.h"
#include "sql/ddl/ddl_aggregate.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/ddl/ddl_function_replace.h"
#include "sql/ddl/ddl_int.h"
#include "sql/func/func_poly.h"
#include "sql/parse/find_word.h"
#include "sql/parse/parse.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/plpgsql/plpgsql.h"
#include "sql/reject.h"
#include "sql/settings/setting_text.h"
#include "sql/settings/settings.h"
#include "sql/sysviews/virtual_pg.h"
#include "txn/admin/version.h"

static enum status invalid(const char *why, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION, "%s", why);
}

/* Types */

static bool is_plain_name(const struct type_name *t)
{
    return t->name != NULL && t->array_dims == 0 &&
           (t->schema == NULL || strcmp(t->schema, "pg_catalog") == 0);
}

static enum status type_of_column(struct change *c, const struct ident_list *like,
                                  struct function_type *out, struct err *err)
{
    struct qual_name name = {.name = like->items[like->n - 2].name,
                             .schema = like->n > 2 ? like->items[like->n - 3].name : NULL};
    const char *column = like->items[like->n - 1].name;
    const struct object *o = names_find(c->catalog, temp_guard_lift(c->env->env->path), &name);
    int at = o != NULL && o->table != NULL ? table_column(o->table, column) : -1;

    if (names_check_usage(c->catalog, c->env->env->path, name.schema, err) != ST_OK)
        return ST_REJECT;
    if (o == NULL)
        return names_missing(&name, err);
    if (at < 0)
        return reject_no_column_of(column, name.name, 0, err);
    *out = (struct function_type){o->table->columns[at].type, o->table->columns[at].domain,
                                  o->table->columns[at].domain_items, 0};
    return ST_OK;
}

/* Modifiers do not count: varchar(3) is varchar. */
static struct function_type function_type_of(const struct change *c, const struct named_type *t)
{
    uint32_t id = type_is_composite(t->type) ? type_user_id(t->type) : 0;
    bool of_table = id != 0 && catalog_object_by_id(c->catalog, id)->composite == NULL;

    return (struct function_type){t->type, t->domain, t->domain_items, of_table ? id : 0};
}

/* Replaces the error about an unknown type if the name is that of a system view. */
static enum status explain_missing_type(const struct type_name *name, struct err *err)
{
    if (virtual_table_find(name->schema != NULL ? name->schema : "pg_catalog", name->name) == NULL)
        return ST_REJECT;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "functions cannot take or return the row type of system view \"%s\"", name->name);
    return err_hint(err, "Create a view over it, and use the row type of that view.");
}

static enum status resolve_type(struct change *c, const struct function_param *p,
                                struct function_type *out, struct err *err)
{
    const struct object *relation;
    struct named_type t;

    *out = (struct function_type){0};
    if (p->like.n > 0)
        return type_of_column(c, &p->like, out, err);
    if (p->type.setof)
        return invalid("functions cannot accept set arguments", err);
    if (is_plain_name(&p->type))
        out->type = function_polymorphic_type(p->type.name);
    if (out->type != TYPE_UNKNOWN)
        return ST_OK;
    if (names_type(c->named, c->env->env->path, &p->type, &t, err) == ST_OK) {
        *out = function_type_of(c, &t);
        return ST_OK;
    }
    relation = names_row_type(c->catalog, c->env->env->path, &p->type);
    if (relation == NULL)
        return explain_missing_type(&p->type, err);
    if (catalog_is_temp(relation->id) && c->env->temp_id == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "functions that use the row type of a temporary table are not supported");
    *out = (struct function_type){.type = TYPE_RECORD, .rows_of = relation->id};
    return ST_OK;
}

static enum status resolve_args(struct change *c, const struct function_name *name,
                                struct function_def *out, struct err *err)
{
    struct function_arg *args = arena_zalloc(c->mem, (name->n_params + 1) * sizeof *args);
    enum status st = ST_OK;

    out->args = args;
    out->n_args = name->n_params;
    for (size_t i = 0; i < name->n_params; i++) {
        args[i].name = name->params[i].name;
        args[i].mode = name->params[i].mode;
        TRY(resolve_type(c, &name->params[i], &args[i].type, err));
    }
    if (function_count(out, function_arg_comes_in) > FUNC_USER_ARGS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ARGUMENTS,
                       "functions cannot have more than %d arguments", FUNC_USER_ARGS_MAX);
out:
    return st;
}

/* Finding one */

static const char *kind_named(const struct function_stmt *s)
{
    return s->procedure ? "procedure" : s->aggregate ? "aggregate" : "function";
}

static bool is_of_kind(const struct function_stmt *s, const struct object *o)
{
    bool aggregate = o->function->aggregate != NULL;

    if (s->aggregate)
        return aggregate;
    if (aggregate && s->act == FUNCTION_DROP)
        return s->routine;
    return s->routine || s->procedure == o->function->procedure;
}

static enum status find_by_name(struct change *c, const struct function_stmt *s,
                                const struct qual_name *name, const struct object **out,
                                struct err *err)
{
    uint32_t schema;

    for (size_t i = 0;
         (schema = function_schema_at(c->named, c->env->env->path, name->schema, i)) != 0; i++) {
        size_t n;
        const struct object *const *all = catalog_functions(c->catalog, schema, name->name, &n);

        for (size_t k = 0; k < n; k++) {
            if (!is_of_kind(s, all[k]))
                continue;
            if (*out != NULL && !function_same_inputs((*out)->function, all[k]->function)) {
                (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_FUNCTION,
                              "%s name \"%s\" is not unique", kind_named(s), name->name);
                return err_hint(err,
                                "Specify the argument list to select the function unambiguously.");
            }
            *out = *out != NULL ? *out : all[k];
        }
    }
    return *out != NULL ? ST_OK
                        : err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                                  "could not find a %s named \"%s\"", kind_named(s), name->name);
}

/* A procedure can also be named by the types of all its parameters, without their modes. */
static const struct object *find_procedure(const struct catalog *c, uint32_t schema,
                                           const char *name, const struct function_def *wanted)
{
    size_t n;
    const struct object *const *all = catalog_functions(c, schema, name, &n);

    for (size_t k = 0; k < n; k++) {
        const struct function_def *f = all[k]->function;
        bool same = f->procedure && f->n_args == wanted->n_args;

        for (size_t i = 0; same && i < f->n_args; i++)
            same = wanted->args[i].mode == MODE_IN &&
                   function_types_equal(&f->args[i].type, &wanted->args[i].type);
        if (same)
            return all[k];
    }
    return NULL;
}

static enum status find(struct change *c, const struct function_stmt *s,
                        const struct function_name *f, const struct object **out, struct err *err)
{
    const struct search_path *path = c->env->env->path;
    struct function_def wanted = {0};
    uint32_t schema;
    enum status st = ST_OK;

    *out = NULL;
    TRY(ddl_check_schema(c->catalog, &f->name, err));
    TRY(names_check_usage(c->catalog, path, f->name.schema, err));
    if (!f->has_params)
        return find_by_name(c, s, &f->name, out, err);
    TRY(resolve_args(c, f, &wanted, err));
    for (size_t i = 0;
         *out == NULL && (schema = function_schema_at(c->named, path, f->name.schema, i)) != 0;
         i++) {
        *out = function_find(c->catalog, schema, f->name.name, &wanted);
        if (*out == NULL && (s->procedure || s->routine))
            *out = find_procedure(c->catalog, schema, f->name.name, &wanted);
    }
    if (*out == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION, "%s %s(%s) does not exist",
                       kind_named(s), f->name.name,
                       function_types_text(c->catalog, path, &wanted, ", ", c->mem));
    if (!is_of_kind(s, *out))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s(%s) is not %s %s",
                       f->name.name, function_types_text(c->catalog, path, &wanted, ", ", c->mem),
                       s->aggregate ? "an" : "a", kind_named(s));
out:
    return st;
}

static enum status check_owner(const struct change *c, const struct object *o, struct err *err)
{
    return ddl_is_free(c) ? ST_OK : ddl_check_owner(c, o, err);
}

/* c->schema becomes the one that the name says, in which the role must be allowed to create. */
static enum status enter_schema(struct change *c, const struct qual_name *name, struct err *err)
{
    enum status st = ST_OK;

    if ((name->schema != NULL && strcmp(name->schema, CATALOG_TEMP_SCHEMA) == 0) !=
        (c->env->temp_id != NULL))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cannot move objects into or out of temporary schemas");
    TRY(ddl_check_schema(c->catalog, name, err));
    c->schema = function_schema_at(c->named, c->env->env->path, name->schema, 0);
    if (c->schema == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                       "no schema has been selected to create in");
    TRY(ddl_check_create_in(c, c->owner, c->schema, err));
out:
    return st;
}

static enum status put(struct change *c, struct object *o, struct err *err)
{
    const struct txn_patience how = {c->env->deadline_mono_ns, c->env->cancel};

    if (function_is_extended(o->function) && !catalog_is_temp(o->id)) {
        enum status st = cluster_require(c->env->space, FEATURE_PROCEDURAL_ROUTINES, &how, err);

        if (st != ST_OK)
            return st;
    }
    if (ddl_check_aggregate_name(c, o, err) != ST_OK)
        return ST_REJECT;
    c->changed = true;
    o->version++;
    return ddl_put_object(c, o, err);
}

/* CREATE */

/* A polymorphic result needs an argument of its family, and a range needs a range. */
static enum status check_deducible(const struct function_def *f, enum sql_type result,
                                   struct err *err)
{
    const struct function_arg *a;

    for (size_t i = 0; (a = function_input(f, i)) != NULL; i++) {
        if (function_type_is_polymorphic(a->type.type) &&
            func_type_is_compatible(a->type.type) == func_type_is_compatible(result) &&
            (func_type_is_any_range(a->type.type) || !func_type_is_any_range(result)))
            return ST_OK;
    }
    return function_type_is_polymorphic(result) ? invalid("cannot determine result data type", err)
                                                : ST_OK;
}

static bool has_default(const struct function_arg *a)
{
    return a->default_sql != NULL;
}

/* Parameter i, beside those before it. */
static enum status check_arg(const struct function_def *f, size_t i, struct err *err)
{
    const struct function_arg *a = &f->args[i];
    enum sql_type type = a->type.type;
    bool in = function_arg_comes_in(a), out = function_arg_goes_out(a);

    for (const struct function_arg *before = f->args; before < a; before++) {
        if (a->name != NULL && before->name != NULL && strcmp(a->name, before->name) == 0 &&
            ((in && function_arg_comes_in(before)) || (out && function_arg_goes_out(before))))
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                           "parameter name \"%s\" used more than once", a->name);
        if (in && before->mode == MODE_VARIADIC)
            return invalid("VARIADIC parameter must be the last input parameter", err);
        if (in && before->default_sql != NULL && a->default_sql == NULL)
            return invalid(
                "input parameters after one with a default value must also have defaults", err);
        if (a->mode == MODE_TABLE && before->mode != MODE_TABLE && function_arg_goes_out(before))
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "OUT and INOUT arguments aren't allowed in TABLE functions");
    }
    if (a->mode == MODE_VARIADIC && !type_is_array(type) && type != FUNC_ARRAY &&
        type != FUNC_COMPATIBLE_ARRAY)
        return invalid("VARIADIC parameter must be an array", err);
    if (!in && a->default_sql != NULL)
        return invalid("only input parameters can have default values", err);
    if (f->procedure && !in && i > 0 &&
        function_count(&(struct function_def){.args = f->args, .n_args = i}, has_default) > 0)
        return invalid("procedure OUT parameters cannot appear after one with a default value",
                       err);
    if (in && type_is_record(type) && type_user_id(type) == 0 && a->type.rows_of == 0 &&
        f->language == LANGUAGE_SQL)
        return invalid("SQL functions cannot have arguments of type record", err);
    return out ? check_deducible(f, type, err) : ST_OK;
}

/* A default of NULL is printed with a cast. Once loaded, that would keep a row type from getting
 * columns, which the default as it was written did not. */
static const struct expr *without_needless_cast(struct change *c, const struct expr *e,
                                                enum sql_type type)
{
    struct named_type to;
    struct err why;

    if (e->kind != EXPR_CAST || e->cast.arg->kind != EXPR_CONST || !e->cast.arg->konst.value.null ||
        !type_is_record(type_is_array(type) ? type_item_of(type) : type) ||
        names_type(c->named, c->env->env->path, &e->cast.type, &to, &why) != ST_OK)
        return e;
    const struct function_type cast = function_type_of(c, &to);

    return cast.type == type && cast.domain == 0 ? e->cast.arg : e;
}

static enum status make_args(struct change *c, const struct function_name *name,
                             struct function_def *out, struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->named);
    enum status st = ST_OK;

    TRY(resolve_args(c, name, out, err));
    for (size_t i = 0; i < out->n_args; i++) {
        struct function_arg *a = (struct function_arg *)(uintptr_t)&out->args[i]; /* our own */
        enum sql_type type =
            function_type_is_polymorphic(a->type.type) ? TYPE_UNKNOWN : a->type.type;

        if (name->params[i].fallback != NULL)
            TRY(kept_value(&opts, without_needless_cast(c, name->params[i].fallback, type), type,
                           -1, &a->default_sql, err));
        TRY(check_arg(out, i, err));
    }
out:
    return st;
}

static enum status make_result(struct change *c, const struct function_stmt *s,
                               struct function_def *io, struct err *err)
{
    size_t n_out = function_count(io, function_arg_goes_out);
    struct function_type of_args = {.type = TYPE_RECORD};
    enum status st = ST_OK;

    for (size_t i = 0; n_out == 1 && i < io->n_args; i++) {
        if (function_arg_goes_out(&io->args[i]))
            of_args = io->args[i].type;
    }
    io->result = of_args;
    if (s->procedure) {
        io->returns_void = n_out == 0;
        io->result = (struct function_type){.type = n_out == 0 ? TYPE_TEXT : TYPE_RECORD};
        return io->n_args <= FUNC_USER_ARGS_MAX
                   ? ST_OK
                   : err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ARGUMENTS,
                             "procedures cannot have more than %d arguments", FUNC_USER_ARGS_MAX);
    }
    if (s->result == NULL)
        return n_out > 0 ? ST_OK : invalid("function result type must be specified", err);
    io->returns_trigger =
        is_plain_name(&s->result->type) && strcmp(s->result->type.name, "trigger") == 0;
    if (io->returns_trigger && s->language == LANGUAGE_SQL)
        return invalid("SQL functions cannot return type trigger", err);
    if (io->returns_trigger && io->n_args > 0)
        return invalid("trigger functions cannot have declared arguments", err);
    if (io->returns_trigger)
        return ST_OK;
    io->returns_void = is_plain_name(&s->result->type) && strcmp(s->result->type.name, "void") == 0;
    if (io->returns_void)
        io->result = (struct function_type){.type = TYPE_TEXT}; /* always NULL */
    else
        TRY(resolve_type(c, s->result, &io->result, err));
    if (n_out > 0 && (io->returns_void || !function_types_equal(&io->result, &of_args)))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                       "function result type must be %s because of OUT parameters",
                       function_type_text(c->catalog, c->env->env->path, &of_args, c->mem));
    TRY(check_deducible(io, io->result.type, err));
out:
    return st;
}

/* Checks a SET clause, and returns it with the setting's own spelling and its value. */
static enum status resolve_setting(const struct change *c, struct function_setting *io,
                                   struct err *err)
{
    const struct func_catalog *session = c->env->env->catalog;
    struct settings *trial = settings_new(NULL, NULL);
    const char *spelling = io->name;
    enum status st = ST_OK;

    if (io->from_current && session != NULL && session->setting(session->arg, io->name) != NULL)
        io->value = arena_strdup(c->mem, session->setting(session->arg, io->name));
    if (settings_outlasts_reset(io->name)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "a function cannot set parameter \"%s\"", io->name);
        TRY(err_hint(err, "Declare the function SECURITY DEFINER instead."));
    }
    if (settings_is_restricted(io->name) && !ddl_is_free(c))
        TRY(settings_deny(io->name, err));
    TRY(settings_set(trial, io->name, io->value, false, false, err));
    (void)settings_get(trial, io->name, &spelling);
    io->name = arena_strdup(c->mem, spelling);
    if (io->from_current && io->value != NULL && strcmp(io->name, "search_path") == 0)
        io->value = setting_canonical_path(io->value, c->mem);
out:
    settings_free(trial);
    return st;
}

static enum status set_settings(const struct change *c, const struct function_stmt *s,
                                struct function_def *io, struct err *err)
{
    struct function_setting *all =
        arena_alloc(c->mem, (io->n_settings + s->n_settings + 1) * sizeof *all);
    size_t n = io->n_settings;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        all[i] = io->settings[i];
    for (size_t i = 0; i < s->n_settings; i++) {
        struct function_setting clause = s->settings[i];
        size_t at = 0;

        if (clause.name == NULL) {
            n = 0;
            continue;
        }
        TRY(resolve_setting(c, &clause, err));
        while (at < n && strcasecmp(all[at].name, clause.name) != 0)
            at++;
        if (clause.value != NULL) {
            n += at == n;
            all[at] = clause;
        } else if (at < n) {
            memmove(&all[at], &all[at + 1], (--n - at) * sizeof *all);
        }
        if (n > FUNCTION_SETTINGS_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "a function can have at most %d SET clauses", FUNCTION_SETTINGS_MAX);
    }
    io->settings = all;
    io->n_settings = n;
out:
    return st;
}

static enum status check_form(const struct change *c, const struct function_def *f, struct err *err)
{
    if (f->form == BODY_STRING || (!function_is_interpreted(f) && c->env->temp_id == NULL))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "RETURN and BEGIN ATOMIC are not supported in procedures, in temporary "
                  "functions, or with SECURITY DEFINER or SET");
    return err_hint(err, "Write the body as a string: AS $$ ... $$.");
}

static enum status set_options(const struct change *c, const struct function_stmt *s,
                               struct function_def *io, struct err *err)
{
    const struct function_options *said = &s->options;
    struct function_options *o = &io->options;

    if (io->procedure && (said->volatility != 0 || said->parallel != 0 || said->strict != 0 ||
                          said->leakproof != 0 || said->cost != 0 || said->rows != 0))
        return invalid("invalid attribute in procedure definition", err);
    if (said->rows != 0 && !io->gives_rows)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "ROWS is not applicable when function does not return a set");
    if (said->leakproof == 't' && !ddl_is_free(c))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "only superuser can define a leakproof function");
    o->volatility = said->volatility != 0 ? said->volatility : o->volatility;
    o->parallel = said->parallel != 0 ? said->parallel : o->parallel;
    o->strict = said->strict != 0 ? said->strict : o->strict;
    o->leakproof = said->leakproof != 0 ? said->leakproof : o->leakproof;
    o->cost = said->cost != 0 ? said->cost : o->cost;
    o->rows = said->rows != 0 ? said->rows : o->rows;
    o->definer = said->definer != 0 ? said->definer : o->definer;
    return set_settings(c, s, io, err) == ST_OK ? check_form(c, io, err) : ST_REJECT;
}

bool ddl_checks_bodies(const struct change *c)
{
    return routine_bodies_are_checked(c->env->env);
}

struct bind_options ddl_storing_options(const struct change *c, const struct catalog *catalog)
{
    return (struct bind_options){
        .catalog = catalog, .env = c->env->env, .mem = c->mem, .loading = !ddl_checks_bodies(c)};
}

static enum status taken(const struct object *o, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_FUNCTION,
                   "function \"%s\" already exists with same argument types", o->name);
}

static bool gives_result(const struct stmt *s)
{
    return s->kind == STMT_SELECT || (s->kind == STMT_INSERT && s->insert->returning.n > 0) ||
           (s->kind == STMT_UPDATE && s->update->returning.n > 0) ||
           (s->kind == STMT_DELETE && s->delete->returning.n > 0);
}

/* A statement without a plan may change what the later ones mean, so such a body is left to the
 * interpreter. At an older cluster version, it stays as release 0.2.0 stores it where that would
 * have accepted it. */
static enum status note_utility(const struct change *c, struct function_def *io, struct err *err)
{
    struct stmt_list list;

    if (io->language != LANGUAGE_SQL || io->form != BODY_STRING || io->aggregate != NULL ||
        sql_parse(bytes_str(io->body.sql), c->mem, &list, NULL) != ST_OK ||
        (!version_allows(txn_cluster_version(c->env->space), FEATURE_UTILITY_FUNCTIONS) &&
         (io->procedure || io->n_settings > 0 || !ddl_checks_bodies(c))))
        return ST_OK;
    for (size_t i = 0; i < list.n; i++)
        io->has_utility |= !stmt_is_planned(list.items[i]) || stmt_cursor(list.items[i]) != NULL;
    if (!io->has_utility || io->returns_void || io->procedure || !ddl_checks_bodies(c) ||
        gives_result(list.items[list.n - 1]))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                  "return type mismatch in function declared to return %s",
                  function_type_text(c->catalog, c->env->env->path, &io->result, c->mem));
    return err_detail(
        err, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.");
}

/* A SET clause can change what the names in a body mean, so such a body is only parsed. */
static enum status check_body(const struct bind_options *opts, const struct object *o,
                              struct err *err)
{
    const struct function_def *f = o->function;

    if (f->language == LANGUAGE_SQL && !f->procedure && f->n_settings == 0 && !f->has_utility)
        return routine_check(opts, o, err);
    return pl_check(opts->catalog, opts->env, o, opts->mem, err);
}

static enum status make_aggregate(struct change *c, const struct function_stmt *s,
                                  struct function_def *io, struct err *err)
{
    struct function_type state;
    enum status st = ST_OK;

    TRY(resolve_type(c, &s->definition.state, &state, err));
    TRY(check_deducible(io, state.type, err));
    for (size_t i = 0; i < io->n_args; i++) {
        if (func_type_is_any_range(io->args[i].type.type) || io->args[i].type.type == FUNC_NONARRAY)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "aggregates over type %s are not supported",
                           func_declared(io->args[i].type.type).name);
    }
    TRY(ddl_define_aggregate(c, &s->definition, &state, io, err));
out:
    return st;
}

static enum status check_type_usage(const struct change *c, const struct function_type *t,
                                    struct err *err)
{
    return ddl_check_type_usage(c, t->domain != 0 ? type_user(TYPE_ENUM, t->domain) : t->type, err);
}

static enum status check_types_usable(const struct change *c, const struct function_def *f,
                                      struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < f->n_args; i++)
        TRY(check_type_usage(c, &f->args[i].type, err));
    if (f->aggregate != NULL)
        TRY(check_type_usage(c, &f->aggregate->state, err));
    TRY(check_type_usage(c, &f->result, err));
out:
    return st;
}

static enum status create(struct change *c, const struct function_stmt *s, struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->named);
    struct func_env unguarded = *c->env->env;
    struct function_def f = {
        .gives_rows = s->gives_rows,
        .procedure = s->procedure,
        .language = s->language,
        .options = {'v', 'u', 'f', 'f', 'f', FUNCTION_COST, s->gives_rows ? FUNCTION_ROWS : 0},
        .form = s->form,
        .body.sql = s->text};
    struct object o = {
        .kind = OBJECT_FUNCTION, .owner = c->owner, .name = s->names[0].name.name, .function = &f};
    const struct object *old;
    enum status st = ST_OK;

    TRY(enter_schema(c, &s->names[0].name, err));
    o.schema = c->schema;
    TRY(make_args(c, &s->names[0], &f, err));
    TRY(s->aggregate ? make_aggregate(c, s, &f, err) : make_result(c, s, &f, err));
    TRY(check_types_usable(c, &f, err));
    TRY(set_options(c, s, &f, err));
    if (f.form != BODY_STRING)
        TRY(routine_keep(&opts, &o, &f.body, err));
    TRY(note_utility(c, &f, err));
    old = function_find(c->catalog, o.schema, o.name, &f);
    if (old != NULL) {
        TRY(s->replace ? check_owner(c, old, err) : taken(old, err));
        TRY(ddl_check_replacement(c, old, &f, err));
        o = *old;
        o.function = &f;
    } else {
        TRY(ddl_check_hidden_function(c, &o, err));
        TRY(ddl_take_id(c, &o.id, err));
        o.acl = ddl_new_acl(c, OBJECT_FUNCTION, o.schema);
        c->changed = true;
    }
    /* A new function, or one with more defaults, may take the place of another. */
    if (old == NULL || !function_keeps_defaults(&f, old->function))
        TRY(ddl_check_not_stored(c, &o, REACH_BY_NAME, err));
    unguarded.path = temp_guard_lift(unguarded.path); /* a string may name temporary tables */
    opts.env = &unguarded;
    opts.catalog = c->catalog;
    if (ddl_checks_bodies(c) && !s->aggregate)
        TRY(check_body(&opts, &o, err));
    TRY(put(c, &o, err));
    if (old != NULL)
        TRY(ddl_check_binding_cycle(c, &o, err));
out:
    return st;
}

/* The others */

static bool says_missing(const struct err *e)
{
    static const char *const states[] = {SQLSTATE_UNDEFINED_FUNCTION, SQLSTATE_UNDEFINED_OBJECT,
                                         SQLSTATE_INVALID_SCHEMA_NAME};

    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        if (strcmp(e->sqlstate, states[i]) == 0)
            return true;
    }
    return false;
}

static enum status drop(struct change *c, const struct function_stmt *s, struct err *err)
{
    const struct object **all = arena_alloc(c->mem, s->n_names * sizeof *all);
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_names; i++) {
        struct object schema;
        struct err why;

        if (s->if_exists && find(c, s, &s->names[i], &all[n], &why) != ST_OK &&
            says_missing(&why)) {
            ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "%s, skipping", why.msg);
            continue;
        }
        TRY(find(c, s, &s->names[i], &all[n], err));
        schema = rights_schema(c->catalog, all[n]->schema);
        if (check_owner(c, &schema, NULL) != ST_OK)
            TRY(check_owner(c, all[n], err));
        n++;
    }
    if (n > 0)
        TRY(ddl_drop_objects(c, all, n, s->cascade, err));
out:
    return st;
}

static enum status grant(struct change *c, const struct function_stmt *s, struct err *err)
{
    const struct object *o;
    unsigned rights;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_names; i++) {
        TRY(find(c, s, &s->names[i], &o, err));
        TRY(ddl_read_rights(s->grant, o, &rights, err));
        TRY(ddl_change_rights(c, s->grant, o, rights, err));
    }
out:
    return st;
}

static enum status rename_in_body(const struct change *c, const struct object *old,
                                  const char *name, struct function_def *io, struct err *err)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    const char *was = io->body.sql;

    if (io->form == BODY_STRING || io->aggregate != NULL)
        return ST_OK;
    io->body.sql = routine_body_renamed(&opts, old, name);
    if (strcmp(was, io->body.sql) == 0 || !sql_text_has_word(was, name, NULL))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_ALIAS,
                  "the body of function \"%s\" already uses the name \"%s\"", old->name, name);
    return err_hint(err, "It qualifies a parameter by the function's name. Write $1 there first.");
}

static enum status alter(struct change *c, const struct function_stmt *s, const struct object *old,
                         struct err *err)
{
    struct function_def f = *old->function;
    struct object o = *old;
    enum status st = ST_OK;

    if (f.aggregate != NULL && s->act == FUNCTION_ALTER)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "\"%s\" is an aggregate function", o.name);
    o.function = &f;
    TRY(set_options(c, s, &f, err));
    if (!function_computes_the_same(&f, old->function))
        TRY(ddl_check_not_stored(c, old, REACH_BY_ID, err));
    if (s->act == FUNCTION_RENAME) {
        TRY(ddl_check_create_in(c, c->owner, o.schema, err));
        o.name = s->text;
        TRY(rename_in_body(c, old, o.name, &f, err));
    }
    if (s->act == FUNCTION_MOVE) {
        TRY(enter_schema(c, &(struct qual_name){.schema = s->text}, err));
        o.schema = c->schema;
    }
    if ((s->act == FUNCTION_RENAME || o.schema != old->schema) &&
        function_find(c->catalog, o.schema, o.name, &f) != NULL)
        return taken(&o, err);
    if (s->act == FUNCTION_RENAME || o.schema != old->schema) {
        TRY(ddl_check_hidden_function(c, &o, err));
        TRY(ddl_check_not_stored(c, old, REACH_BY_NAME, err));
        TRY(ddl_check_not_stored(c, &o, REACH_BY_NAME, err));
    }
    TRY(put(c, &o, err));
out:
    return st;
}

enum status ddl_function(struct change *c, const void *stmt, struct err *err)
{
    const struct function_stmt *s = stmt;
    const struct object *o;
    enum status st = ST_OK;

    if (s->act == FUNCTION_CREATE)
        return create(c, s, err);
    if (s->act == FUNCTION_DROP)
        return drop(c, s, err);
    if (s->act == FUNCTION_GRANT)
        return grant(c, s, err);
    TRY(find(c, s, &s->names[0], &o, err));
    TRY(check_owner(c, o, err));
    if (s->act == FUNCTION_COMMENT)
        TRY(ddl_put_text(c, OBJECT_COMMENT, o->id, "",
                         s->text == NULL || s->text[0] == 0 ? NULL : s->text, err));
    else if (s->act == FUNCTION_OWNER)
        TRY(ddl_hand_over(c, o, &s->owner, err));
    else
        TRY(alter(c, s, o, err));
out:
    return st;
}
