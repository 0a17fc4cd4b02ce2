/* The bodies of functions that are written in SQL: see routine.h. */
#include "sql/bind/routine.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/field_domains.h"
#include "sql/bind/kept.h"
#include "sql/bind/routine_qualifiers.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/rights.h"
#include "sql/parse/collation.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/types/charset.h"

/* What a body is bound with. */
struct body {
    struct bind_options opts;
    struct bind_params params;
    struct bound scratch;
    struct binder b; /* for what stands around its statements */
};

/* A body runs with the rights of the session's role, also where a view calls it. */
static const struct bind_rights *callers_rights(const struct binder *b)
{
    const struct bind_options *opts = b->opts;
    const struct func_user *user = opts->env->user;
    struct bind_rights *rights = arena_alloc(b->mem, sizeof *rights);

    if (user == NULL)
        return NULL;
    *rights = (struct bind_rights){opts->rights != NULL ? opts->rights->catalog : opts->catalog,
                                   opts->catalog, user->role, user->superuser, .invoker = NULL};
    return rights;
}

/* What is stored must not hang on the session that computes it: the names in such a body are looked for in the function's own schema,
 * then in public. */
static const struct func_env *stored_env(const struct binder *b, const struct object *f)
{
    struct func_env *env = arena_alloc(b->mem, sizeof *env);
    struct search_path *path = arena_alloc(b->mem, sizeof *path);
    const char **schemas = arena_alloc(b->mem, 3 * sizeof *schemas);

    schemas[0] = catalog_schema_name(b->opts->catalog, f->schema);
    schemas[1] = "public";
    schemas[2] = CATALOG_TEMP_SCHEMA; /* or it would come first; check_stored_name() refuses it */
    *path = (struct search_path){.schemas = schemas, .n = 3};
    *env = *b->opts->env;
    env->path = path;
    return env;
}

/* A job binds in the catalog of all databases, where names must be those of the function's own. */
static const struct func_env *body_env(const struct binder *b, const struct routine_use *use)
{
    static const char *const public_alone[] = {CATALOG_SCHEMA};
    const struct func_env *outer = use->stored ? stored_env(b, use->object) : b->opts->env;
    const struct object *schema = catalog_object_by_id(b->opts->catalog, use->object->schema);
    struct search_path *path;
    struct func_env *env;

    if (!b->opts->as_in_job && (schema == NULL || schema->schema == 0))
        return outer;
    path = arena_alloc(b->mem, sizeof *path);
    *path = outer->path != NULL && (use->stored || !b->opts->as_in_job)
                ? *outer->path
                : (struct search_path){.schemas = public_alone, .n = 1};
    path->database = schema != NULL ? schema->schema : 0;
    env = arena_alloc(b->mem, sizeof *env);
    *env = *outer;
    env->path = path;
    return env;
}

static void body_init(struct body *body, struct binder *b, const struct routine_use *use)
{
    const struct function_def *f = use->object->function;
    const char *schema = catalog_schema_name(b->opts->catalog, use->object->schema);
    size_t n = function_count(f, function_arg_comes_in);
    const char **names = arena_alloc(b->mem, (n + 1) * sizeof *names);
    struct type_decl *decls = arena_alloc(b->mem, (n + 1) * sizeof *decls);

    for (size_t i = 0; i < n; i++) {
        names[i] = function_input(f, i)->name;
        decls[i] = use->decls != NULL
                       ? use->decls[i]
                       : decl_of_function_type(b->opts->catalog, &function_input(f, i)->type);
        if (use->collation != COLLATION_NONE && type_is_collatable(use->types[i]))
            decls[i].collation = use->collation;
    }
    *body = (struct body){.params = {use->types, n, use->object->name, names,
                                     .typmods = use->typmods, .decls = decls}};
    body->opts = (struct bind_options){
        .rights = callers_rights(b),
        .catalog = b->opts->catalog,
        .env = body_env(b, use),
        .stored = use->stored,
        .computing = b->opts->computing,
        .of_bytes = catalog_stores_bytes(b->opts->catalog, use->object->schema),
        .staging = is_staging_name(schema) ? schema : NULL,
        .by_names = f->form == BODY_STRING,
        .loading = b->opts->loading,
        .mem = b->mem,
        .params = &body->params,
        .statistics = b->opts->statistics,
        .shared = binder_shared(b)};
    body->b = (struct binder){.opts = &body->opts, .mem = b->mem, .out = &body->scratch};
}

/* The result */

static enum status shape_of_type(struct binder *b, const struct function_type *t, int32_t *out,
                                 struct err *err)
{
    const struct object *relation = catalog_object_by_id(b->opts->catalog, t->rows_of);

    *out = -1;
    return t->rows_of == 0 || relation == NULL ? ST_OK : shape_of_relation(b, relation, out, err);
}

/* A polymorphic output has the domain of an input of the same type. */
static struct type_decl decl_of_parameter(struct binder *b, const struct routine_use *use,
                                          const struct function_type *t)
{
    const struct function_def *f = use->object->function;
    size_t n = use->decls != NULL && function_type_is_polymorphic(t->type)
                   ? function_count(f, function_arg_comes_in)
                   : 0;

    for (size_t i = 0; i < n; i++) {
        if (function_input(f, i)->type.type == t->type)
            return use->decls[i];
    }
    return decl_of_function_type(b->opts->catalog, t);
}

static enum status shape_of_outputs(struct binder *b, const struct routine_use *use, int32_t *out,
                                    struct err *err)
{
    const struct function_def *f = use->object->function;
    struct record_field *fields = arena_alloc(b->mem, f->n_args * sizeof *fields);
    size_t n = 0;
    enum status st = ST_OK;

    for (const struct function_arg *a = f->args; a < f->args + f->n_args; a++) {
        if (!function_arg_goes_out(a))
            continue;
        fields[n].name =
            bytes_str(a->name != NULL ? a->name : arena_printf(b->mem, "column%zu", n + 1));
        fields[n].value = datum_null(func_type_in(&use->settled, a->type.type));
        fields[n].decl = decl_of_parameter(b, use, &a->type);
        TRY(shape_of_type(b, &a->type, &fields[n++].typmod, err));
    }
    TRY(shape_add(b, fields, n, out, err));
out:
    return st;
}

static enum status describe_result(struct binder *b, const struct routine_use *use,
                                   struct routine *r, struct err *err)
{
    const struct function_def *f = use->object->function;
    struct func_columns *columns;

    r->func.result = func_type_in(&use->settled, f->result.type);
    if (function_count(f, function_arg_goes_out) > (f->procedure ? 0 : 1))
        return shape_of_outputs(b, use, &r->shape, err);
    for (const struct function_arg *a = f->args; a < f->args + f->n_args; a++) {
        if (!function_arg_goes_out(a) || a->name == NULL || type_is_row(r->func.result))
            continue;
        r->func.columns = columns = arena_zalloc(b->mem, sizeof *columns);
        *columns = (struct func_columns){1, {a->name}, {r->func.result}};
    }
    if (type_is_composite(r->func.result)) {
        r->shape = shape_number(b, r->func.result, -1);
        return ST_OK;
    }
    if (f->result.rows_of != 0)
        return shape_of_type(b, &f->result, &r->shape, err);
    r->func.shaped = f->result.type == TYPE_RECORD;
    r->shape = r->func.shaped ? use->shape : -1;
    for (int i = 0; f->result.type == FUNC_ELEMENT && i < r->func.n_args; i++) {
        if (function_input(f, (size_t)i)->type.type == FUNC_ELEMENT)
            r->shape = use->typmods[i];
    }
    return ST_OK;
}

static enum status mismatch(struct binder *b, const struct routine *r, const char *why,
                            struct err *err)
{
    const struct function_def *f = r->object->function;

    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                  "return type mismatch in function declared to return %s",
                  function_type_text(b->opts->catalog, b->opts->env->path, &f->result, b->mem));
    return err_detail(err, "%s", why);
}

static enum status bind_record_result(struct binder *b, const struct routine *r,
                                      const struct query *q, struct bx **columns, struct bx **out,
                                      struct err *err)
{
    const struct shape *shape = shape_at(b, r->shape);
    enum sql_type type = r->func.result;
    bool whole = q->n_visible == 1 && type_is_row(columns[0]->type) &&
                 cast_find(columns[0]->type, type, CAST_ASSIGNMENT) != NULL;
    struct err why;
    enum status st;

    if (whole && type_is_composite(type))
        st = coerce(b, columns[0], type, CAST_ASSIGNMENT, out, &why);
    else if (whole)
        st = coerce_record(b, columns[0], r->shape, CAST_ASSIGNMENT, out, &why);
    else if (shape == NULL)
        return bx_row(b, columns, q->names, q->n_visible, 0, out, err);
    else if (shape->n != q->n_visible)
        return mismatch(b, r,
                        shape->n < q->n_visible ? "Final statement returns too many columns."
                                                : "Final statement returns too few columns.",
                        err);
    else
        st = bx_row_as(b, columns, type, r->shape, CAST_ASSIGNMENT, out, &why);
    return st == ST_OK ? ST_OK : mismatch(b, r, why.detail, err);
}

/* A value that has the domain already is not checked again. */
static enum status give_domain(struct binder *b, struct type_decl to, struct bx **io,
                               struct err *err)
{
    if (to.domain == 0 || (*io)->decl.domain == to.domain)
        return ST_OK;
    return bind_to_domain(
        b, *io, &(struct named_type){.domain = to.domain, .domain_items = to.domain_items}, io,
        err);
}

/* The same for the n columns of a row. Those that do not fit are left to bind_record_result(). */
static enum status give_field_domains(struct binder *b, const struct routine *r, size_t n,
                                      struct bx ***io, struct err *err)
{
    const struct shape *shape = shape_at(b, r->shape);
    enum status st = ST_OK;

    if (shape == NULL || shape->n != n)
        return ST_OK;
    *io = ARENA_COPY(b->mem, *io, n, 1);
    for (size_t i = 0; i < n; i++) {
        struct type_decl to = decl_of_output(b->opts, r->object->function, i);
        struct bx *value;

        if (to.domain == 0 || (*io)[i]->decl.domain == to.domain || type_is_row((*io)[i]->type) ||
            coerce_typmod(b, (*io)[i], shape->fields[i].value.type, shape->fields[i].typmod,
                          CAST_ASSIGNMENT, &value, NULL) != ST_OK)
            continue;
        TRY(give_domain(b, to, &value, err));
        (*io)[i] = value;
    }
out:
    return st;
}

/* The function's value, of the columns of its last statement. */
static enum status bind_result(struct binder *b, const struct routine *r, const struct query *q,
                               struct bx **columns, struct bx **out, struct err *err)
{
    const struct function_def *f = r->object->function;
    enum sql_type type = r->func.result;
    enum status st = ST_OK;

    if (type_is_row(type)) {
        TRY(give_field_domains(b, r, q->n_visible, &columns, err));
        TRY(bind_record_result(b, r, q, columns, out, err));
        if (q->n_visible == 1 && columns[0]->type == TYPE_RECORD && type_is_composite(type))
            TRY(bind_row_domains(b, catalog_object_by_id(b->opts->catalog, type_user_id(type)), out,
                                 err));
        else if (q->n_visible == 1 && columns[0]->type == TYPE_RECORD && f->result.rows_of != 0)
            TRY(bind_row_domains(b, catalog_object_by_id(b->opts->catalog, f->result.rows_of), out,
                                 err));
        return give_domain(b, decl_of_function_type(b->opts->catalog, &f->result), out, err);
    }
    if (q->n_visible != 1)
        return mismatch(b, r, "Final statement must return exactly one column.", err);
    if (columns[0]->type != type && cast_find(columns[0]->type, type, CAST_ASSIGNMENT) == NULL)
        return mismatch(
            b, r,
            arena_printf(b->mem, "Actual return type is %s.", type_called(columns[0]->type).s),
            err);
    TRY(coerce(b, columns[0], type, CAST_ASSIGNMENT, out, err));
    TRY(give_domain(b,
                    r->decls != NULL ? r->decls[r->func.n_args]
                                     : decl_of_function_type(b->opts->catalog, &f->result),
                    out, err));
out:
    return st;
}

/* The body */

static bool is_one_expression(const struct routine *r)
{
    const struct bound *b = &r->steps[0].bound;
    const struct query *q = b->query;

    return r->n_steps == 1 && !r->func.gives_rows && q != NULL && q->kind == QUERY_SELECT &&
           q->from == NULL && q->n_where == 0 && !q->grouped && q->n_windows == 0 &&
           q->target_calls.n == 0 && q->limit == NULL && q->offset == NULL &&
           b->n_subqueries == 0 && b->n_withs == 0;
}

static enum status bind_last(struct body *body, struct routine *r, struct err *err)
{
    const struct bound *last = r->n_steps > 0 ? &r->steps[r->n_steps - 1].bound : NULL;
    const struct query *q = last == NULL           ? NULL
                            : last->dml == NULL    ? last->query
                            : last->dml->returning ? last->dml->query
                                                   : NULL;
    struct bx **columns;

    if (q == NULL)
        return mismatch(
            &body->b, r,
            "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.", err);
    if (is_one_expression(r))
        return bind_result(&body->b, r, q, q->targets, &r->value, err);
    columns = arena_alloc(body->b.mem, (q->n_visible + 1) * sizeof *columns);
    for (unsigned i = 0; i < q->n_visible; i++) {
        columns[i] =
            bx_var(&body->b, 0, i, q->out_vars[i]->type, q->out_vars[i]->typmod, NULL, NULL);
        columns[i]->decl = q->out_vars[i]->decl;
    }
    return bind_result(&body->b, r, q, columns, &r->result, err);
}

static enum status bind_step(struct body *body, const struct stmt *stmt, struct bound *out,
                             struct err *err)
{
    bool allowed = stmt_is_planned(stmt) && stmt_cursor(stmt) == NULL;
    enum status st = ST_OK;

    if (!allowed || (stmt->kind == STMT_SELECT && stmt->select->as_of != NULL)) {
        (void)bind_unsupported(err, 0, "this statement in a function");
        return err_hint(err, allowed
                                 ? "Put AS OF SYSTEM TIME on the statement that calls the function."
                                 : "Create the function again, with its body in quotes.");
    }
    TRY(bind_stmt(&body->opts, stmt, out, err));
    body->opts.shared->writes |= out->dml != NULL || out->with_writes || out->locks;
out:
    return st;
}

static enum status parse_body(const struct bind_options *opts, const struct object *o,
                              struct stmt_list *out, struct err *err)
{
    const struct function_def *f = o->function;
    bool callers = thread_parses_bytes;
    enum status st;

    thread_parses_bytes = catalog_stores_bytes(opts->catalog, o->schema); /* a job has no session */
    st = f->form == BODY_STRING ? sql_parse(bytes_str(f->body.sql), opts->mem, out, err)
                                : sql_parse_kept(f->body.sql, opts->mem, out, err);
    thread_parses_bytes = callers;
    return st;
}

static enum status bind_body(struct body *body, struct routine *r, struct err *err)
{
    const struct bind_options *o = &body->opts;
    uint64_t called_outside = o->shared->called;
    unsigned styles_outside = o->shared->styles;
    struct stmt_list list;
    enum status st = ST_OK;

    o->shared->called = o->shared->styles = 0;
    TRY(parse_body(o, r->object, &list, err));
    r->steps = arena_zalloc(o->mem, (list.n + 1) * sizeof *r->steps);
    for (; r->n_steps < list.n; r->n_steps++)
        TRY(bind_step(body, list.items[r->n_steps], &r->steps[r->n_steps].bound, err));
    if (!r->object->function->returns_void)
        TRY(bind_last(body, r, err));
    if (r->stored && r->value == NULL)
        o->shared->styles |= stored_statements_settings(&body->b, r);
    for (size_t i = 0; o->env->executor != NULL && r->value == NULL && i < r->n_steps; i++)
        TRY(o->env->executor->plan(o, &r->steps[i].bound, &r->steps[i].plan, err));
    /* Most are VOLATILE only because nobody said otherwise: an index can be sought with them all the same. */
    if (r->value != NULL && !r->steps[0].bound.impure && r->func.volatility == FUNC_VOLATILE)
        r->func.volatility = FUNC_STABLE;
    if (r->value != NULL) {
        r->func.resolution = resolution_of(r->value, o->shared->called);
        o->shared->styles |= stored_body_settings(&body->b, r->value);
    }
    r->ready = true;
out:
    o->shared->called = called_outside;
    r->styles = o->shared->styles;
    o->shared->styles |= styles_outside;
    if (st != ST_OK && err != NULL) {
        err->position = 0; /* it is one in the body */
        (void)err_context(err, "SQL function \"%s\"", r->object->name);
    }
    return st;
}

/* The interpreter plans the body's statements when it reaches them. */
static void leave_to_interpreter(struct binder *b, struct routine *r)
{
    struct bind_shared *all = binder_shared(b);
    const struct shape *shape = type_is_row(r->func.result) ? shape_at(b, r->shape) : NULL;

    r->blank = shape != NULL ? shape->record : datum_null(TYPE_RECORD);
    r->interpreted = r->ready = true;
    all->interpreted = true;
    if (r->func.volatility == FUNC_VOLATILE) {
        all->writes = all->writes || routine_may_write(b->opts->catalog, r->object, b->mem);
    } else { /* it can write only through a volatile function */
        r->hides_volatile = routine_may_write(b->opts->catalog, r->object, b->mem);
        all->writes |= r->hides_volatile;
    }
}

static uint32_t role_of(const struct binder *b)
{
    return b->opts->env->user != NULL ? b->opts->env->user->role : 0;
}

static enum status routine_new(struct binder *b, const struct routine_use *use,
                               struct routine **out, struct err *err)
{
    const struct object *o = use->object;
    const struct function_def *f = o->function;
    struct bind_shared *all = binder_shared(b);
    struct routine *r = arena_zalloc(b->mem, sizeof *r);

    if (all->n_routines++ >= ROUTINES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                       "a statement may call at most %d different functions", ROUTINES_MAX);
    *r = (struct routine){.object = o,
                          .typmods = use->typmods,
                          .decls = use->decls,
                          .collation = use->collation,
                          .asked_shape = use->shape,
                          .stored = use->stored,
                          .caller = role_of(b),
                          .author = author_of(b->opts->catalog, o, b->opts->env->user, b->mem)};
    r->func = (struct func){.name = o->name,
                            .n_args = (int)function_count(f, function_arg_comes_in),
                            .user_args = use->types,
                            .routine = r,
                            .id = o->id,
                            .gives_rows = f->gives_rows,
                            .lax = f->options.strict != 't',
                            .volatility = f->options.volatility == 'i'   ? FUNC_IMMUTABLE
                                          : f->options.volatility == 's' ? FUNC_STABLE
                                                                         : FUNC_VOLATILE};
    r->next = all->routines;
    all->routines = r;
    *out = r;
    return describe_result(b, use, r, err);
}

static bool is_for(const struct routine *r, const struct routine_use *use)
{
    bool same = r->object->id == use->object->id && r->asked_shape == use->shape &&
                r->stored == use->stored && r->collation == use->collation;

    for (int i = 0; same && i < r->func.n_args; i++)
        same = r->func.user_args[i] == use->types[i] && r->typmods[i] == use->typmods[i] &&
               (r->decls != NULL ? r->decls[i].domain : 0) ==
                   (use->decls != NULL ? use->decls[i].domain : 0);
    return same;
}

static enum status check_execute(const struct bind_rights *whose, const struct object *o,
                                 struct err *err)
{
    const struct object *today;

    if (whose == NULL || whose->all)
        return ST_OK;
    today = catalog_object_by_id(whose->catalog, o->id);
    return today == NULL ? rights_deny(o, err)
                         : rights_check(whose->catalog, whose->role, today, RIGHT_EXECUTE, err);
}

enum status routine_check_execute(const struct binder *b, const struct object *o, struct err *err)
{
    return check_execute(callers_rights(b), o, err);
}

/* Errors of the statement as a whole (classes 53, 54, 57), which no body is to blame for. */
static bool ends_statement(const struct err *e)
{
    return e->st != ST_REJECT || e->sqlstate[0] == '5';
}

static enum status bind_for(struct binder *b, const struct routine_use *use, struct routine *r,
                            struct err *err)
{
    struct body body;

    body_init(&body, b, use);
    return bind_body(&body, r, err);
}

static enum status bind_as_author(struct binder *b, const struct routine_use *use,
                                  struct routine *r, struct err *err)
{
    const struct bind_options *callers = b->opts;
    struct bind_options *own = ARENA_COPY(b->mem, callers, 1, 0);
    struct author_scope *scope = arena_alloc(b->mem, sizeof *scope);
    enum status st;

    own->shared = binder_shared(b);
    author_enter(scope, callers->env, r->author);
    own->env = &scope->env;
    b->opts = own;
    st = bind_for(b, use, r, err);
    b->opts = callers;
    author_leave(scope);
    return st;
}

enum status routine_for(struct binder *b, const struct routine_use *use, struct routine **out,
                        struct err *err)
{
    struct err *why;
    enum status st = ST_OK;

    for (*out = binder_shared(b)->routines; *out != NULL; *out = (*out)->next) {
        if (is_for(*out, use) && (*out)->caller == role_of(b)) {
            binder_shared(b)->styles |= (*out)->styles;
            return ST_OK;
        }
    }
    TRY(routine_new(b, use, out, err));
    if (b->opts->as_written)
        return ST_OK;
    why = arena_alloc(b->mem, sizeof *why);
    st = routine_check_execute(b, use->object, why);
    if (st == ST_OK && function_is_interpreted(use->object->function))
        leave_to_interpreter(b, *out);
    else if (st == ST_OK)
        st = ((*out)->author.role != 0 ? bind_as_author : bind_for)(b, use, *out, why);
    if (st == ST_OK)
        return ST_OK;
    (*out)->failure = why;
    if (!ends_statement(why))
        return ST_OK;
    if (err != NULL)
        *err = *why;
    st = why->st;
out:
    return st;
}

void routine_note_call(const struct routine *r, struct bind_shared *shared)
{
    if (r->func.volatility > shared->calls)
        shared->calls = r->func.volatility;
    /* A volatile function sees the statement's rows also when a stable one calls it. */
    if (r->hides_volatile)
        shared->calls = FUNC_VOLATILE;
    for (size_t i = 0; i < r->n_steps; i++)
        if (r->steps[i].bound.calls == FUNC_VOLATILE)
            shared->calls = FUNC_VOLATILE;
}

/* Inlining */

/* A function in the body of an inlined one may be inlined, too. This ends a recursion. */
enum { INLINE_LEVELS_MAX = 4 };

static bool is_plain_argument(const struct bx *e, bool strict)
{
    const struct bx *bare = e->kind == BX_CAST ? e->cast.arg : e;

    if (type_is_record(e->type) || e->type == TYPE_UNKNOWN)
        return false;
    if (e->kind == BX_CONST)
        return e->stands_for == NULL && !(strict && e->konst.null);
    return !strict && (bare->kind == BX_CONST || bare->kind == BX_PARAM);
}

static bool can_inline(const struct rte *r, const struct bx *call)
{
    const struct routine *f = call->func.func->routine;
    const struct bound *body = f->ready && f->n_steps == 1 ? &f->steps[0].bound : NULL;

    if (body == NULL || f->failure != NULL || f->stored || f->author.role != 0 ||
        f->func.volatility == FUNC_VOLATILE || f->object->function->result.domain != 0 ||
        body->query == NULL || body->with_writes || body->locks || body->impure ||
        body->query->n_visible != r->n_columns || call->func.spread ||
        call->func.n != (size_t)f->func.n_args)
        return false;
    for (size_t i = 0; i < r->n_columns; i++) {
        const struct bx *column = body->query->out_vars[i];

        if (column->type != r->types[i] || type_is_record(column->type) ||
            (r->decls[i].domain != 0 && r->decls[i].domain != column->decl.domain) ||
            (r->typmods[i] != -1 && r->typmods[i] != column->typmod))
            return false;
    }
    for (size_t i = 0; i < call->func.n; i++)
        if (!is_plain_argument(call->func.args[i], !f->func.lax) ||
            call->func.args[i]->type != f->func.user_args[i])
            return false;
    return true;
}

enum status routine_inline(struct binder *b, struct rte *r, struct err *err)
{
    const struct bx *call = r->calls[0];
    const struct routine *f = bx_gives_rows(call) ? call->func.func->routine : NULL;
    const struct binder outside = *b;
    struct routine_use use;
    struct stmt_list list;
    struct body body;
    enum status st = ST_OK;

    if (f == NULL || r->n_calls != 1 || r->ordinality || b->opts->uses != NULL ||
        b->opts->as_written || b->levels > INLINE_LEVELS_MAX || !can_inline(r, call))
        return ST_OK;
    use = (struct routine_use){
        .object = f->object, .shape = f->asked_shape, .decls = f->decls, .collation = f->collation};
    use.types = arena_alloc(b->mem, (call->func.n + 1) * sizeof *use.types);
    use.typmods = arena_alloc(b->mem, (call->func.n + 1) * sizeof *use.typmods);
    for (size_t i = 0; i < call->func.n; i++) {
        use.types[i] = f->func.user_args[i];
        use.typmods[i] = f->typmods[i];
    }
    TRY(parse_body(b->opts, f->object, &list, err));
    body_init(&body, b, &use);
    b->opts = &body.opts;
    b->arguments = call->func.args;
    b->field_names = NULL;
    b->cte = NULL;
    st = bind_query(b, NULL, false, list.items[0]->select, &r->query, err);
    b->opts = outside.opts;
    b->arguments = outside.arguments;
    b->field_names = outside.field_names;
    b->cte = outside.cte;
out:
    return st;
}

/* For those who make and show functions */

/* A function that is not polymorphic, as it is declared. */
struct declared {
    struct func_env env; /* nobody's rights are asked for */
    struct bind_options opts;
    struct binder b;
    struct routine_use use;
    struct body body;
};

static enum status declared_init(struct declared *d, const struct bind_options *opts,
                                 const struct object *o, struct err *err)
{
    size_t n = function_count(o->function, function_arg_comes_in);
    enum status st = ST_OK;

    d->env = *opts->env;
    d->env.user = NULL;
    d->opts = *opts;
    d->opts.env = &d->env;
    d->b = (struct binder){.opts = &d->opts, .mem = opts->mem};
    d->use = (struct routine_use){.object = o, .shape = -1};
    d->use.types = arena_alloc(opts->mem, (n + 1) * sizeof *d->use.types);
    d->use.typmods = arena_alloc(opts->mem, (n + 1) * sizeof *d->use.typmods);
    for (size_t i = 0; i < n; i++) {
        d->use.types[i] = function_input(o->function, i)->type.type;
        TRY(shape_of_type(&d->b, &function_input(o->function, i)->type, &d->use.typmods[i], err));
    }
    body_init(&d->body, &d->b, &d->use);
out:
    return st;
}

static bool is_polymorphic(const struct function_arg *a)
{
    return function_type_is_polymorphic(a->type.type);
}

enum status routine_check(const struct bind_options *opts, const struct object *o, struct err *err)
{
    struct declared d;
    struct stmt_list list;
    struct routine *r;
    enum status st = ST_OK;

    if (function_count(o->function, is_polymorphic) > 0) {
        st = sql_parse(bytes_str(o->function->body.sql), opts->mem, &list, err);
        return st == ST_OK ? ST_OK : err_position(err, 0);
    }
    TRY(declared_init(&d, opts, o, err));
    binder_shared(&d.b)->created = o;
    TRY(routine_new(&d.b, &d.use, &r, err));
    TRY(bind_body(&d.body, r, err));
out:
    return st;
}

enum status routine_keep(const struct bind_options *opts, const struct object *o,
                         struct view_def *out, struct err *err)
{
    struct declared d;
    struct stmt_list list;
    enum status st = ST_OK;

    if (function_count(o->function, is_polymorphic) > 0)
        return err_set(
            err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
            "SQL function with unquoted function body cannot have polymorphic arguments");
    TRY(sql_parse(bytes_str(o->function->body.sql), opts->mem, &list, err));
    if (list.n != 1 || list.items[0]->kind != STMT_SELECT) {
        (void)bind_unsupported(err, 0, "BEGIN ATOMIC with anything but one query");
        return err_hint(err, "Write the body as a string: AS $$ ... $$.");
    }
    TRY(declared_init(&d, opts, o, err));
    TRY(bind_step(&d.body, list.items[0], &d.body.scratch, err));
    if (d.body.scratch.with_writes)
        return bind_unsupported(err, 0, "BEGIN ATOMIC with a WITH that changes data");
    TRY(kept_select(&d.body.opts, list.items[0]->select, out, err));
out:
    return st == ST_OK ? ST_OK : err_position(err, 0);
}

enum status routine_find_qualifiers(const struct bind_options *opts, const struct object *o,
                                    bool *out_qualified, struct err *err)
{
    struct bind_options own = *opts;
    struct declared d;
    struct stmt_list list;
    enum status st = ST_OK;

    TRY(declared_init(&d, opts, o, err));
    TRY(parse_body(opts, o, &list, err));
    d.body.params.qualified = out_qualified;
    own.params = &d.body.params;
    own.shared = d.body.opts.shared;
    for (size_t i = 0; i < list.n; i++)
        TRY(bind_stmt(&own, list.items[i], &d.body.scratch, err));
out:
    return st;
}

enum status routine_bind_query(const struct bind_options *opts, const struct object *o,
                               struct err *err)
{
    return routine_find_qualifiers(opts, o, NULL, err);
}

const char *routine_query_text(const struct catalog *c, const struct func_env *session,
                               const struct object *o, struct arena *mem)
{
    struct func_env env = {.enums = &c->enums,
                           .catalog = session->catalog,
                           .cancel = session->cancel,
                           .deadline_mono_ns = session->deadline_mono_ns};
    struct bind_options opts = {.catalog = c, .env = &env, .mem = mem};
    struct view_def shown = o->function->body;
    const struct view_def *body = &shown;
    bool returns = o->function->form == BODY_RETURN;
    struct declared d;
    struct err why;

    opts.as_written = true;
    if (routine_has_namesake_table(c, o))
        shown.sql = routine_body_renamed(&opts, o, NULL);
    opts.as_written = false;
    if (declared_init(&d, &opts, o, &why) != ST_OK)
        return kept_unbound(body->sql + (returns ? strlen("SELECT ") : 0), &why, mem);
    return (returns ? kept_target_show : kept_select_show)(&d.body.opts, session->path, body);
}
