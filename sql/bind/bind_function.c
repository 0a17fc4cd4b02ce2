/* Calls of functions that are written in SQL: which one is meant, and what its arguments are. PostgreSQL's manual, 4.3 and 10.3. */
#include <stdlib.h>

#include "base/hash.h"
#include "sql/bind/aggregate.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/parameter_default.h"
#include "sql/bind/partition_cast.h"
#include "sql/bind/routine.h"
#include "sql/bind/shown_calls.h"
#include "sql/bind/staged_overloads.h"
#include "sql/bind/stored_names.h"
#include "sql/catalog/function.h"
#include "sql/catalog/later_builtins.h"
#include "sql/catalog/rights.h"
#include "sql/func/func_array.h"
#include "sql/func/func_record.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/types/text_rules.h"

/* A function as it would take the call's arguments. */
struct candidate {
    struct func func; /* first: func_choose() knows no more */
    const struct object *object;
    size_t *places; /* of each argument among those that come in */
    bool gathers;   /* the last ones become the array of its VARIADIC parameter */
    bool ambiguous; /* another one of its schema takes the same */
};

struct call {
    struct binder *b;
    const struct expr *e;
    size_t n;
    const char **names; /* NULL each where it goes by its position */
    struct bx **args;
    enum sql_type *types;
    uint32_t *domains; /* of each argument; 0: none is known */
    const struct func *candidates[FUNC_OVERLOADS_MAX];
    size_t n_candidates;
    bool of_aggregate;
    bool computes_default;          /* it takes a parameter's default that is no constant */
    bool plain[FUNC_USER_ARGS_MAX]; /* the argument is known not to be of a domain */
};

/* Which ones have the name */

static bool is_by_id(const struct expr_func *f)
{
    return f->schema != NULL && strncmp(f->schema, NAMES_FUNCTION, strlen(NAMES_FUNCTION)) == 0;
}

/* Number i of the functions that the name may mean, those of earlier schemas first; NULL behind the last. */
static const struct object *function_at(struct binder *b, const struct expr_func *f, size_t i)
{
    const struct catalog *c = b->opts->catalog;
    const struct object *made = b->opts->shared != NULL ? b->opts->shared->created : NULL;
    uint32_t schema;
    size_t n;

    if (c == NULL || (c->n_functions == 0 && made == NULL))
        return NULL;
    if (is_by_id(f)) {
        const struct object *o = catalog_object_by_id(
            c, (uint32_t)strtoul(f->schema + strlen(NAMES_FUNCTION), NULL, 10));

        return i == 0 && o != NULL && o->function != NULL ? o : NULL;
    }
    for (size_t k = 0; (schema = function_schema_at(c, b->opts->env->path, f->schema, k)) != 0;
         k++) {
        const struct object *const *all = catalog_functions(c, schema, f->name, &n);

        if (made != NULL && made->schema == schema && strcmp(made->name, f->name) == 0 && i-- == 0)
            return made;
        if (i < n)
            return all[i];
        i -= n;
    }
    return NULL;
}

bool call_may_be_users(struct binder *b, const struct expr_func *f)
{
    return !f->builtin && function_at(b, f, 0) != NULL;
}

bool call_is_users_aggregate(struct binder *b, const struct expr_func *f)
{
    const struct object *o;

    for (size_t i = 0; !f->builtin && (o = function_at(b, f, i)) != NULL; i++) {
        if (function_count(o->function, function_arg_comes_in) == f->args.n)
            return o->function->aggregate != NULL;
    }
    return false;
}

/* Which ones can take the arguments */

static size_t place_of_name(const struct function_def *f, const char *name)
{
    const struct function_arg *a;
    size_t i = 0;

    while ((a = function_input(f, i)) != NULL && (a->name == NULL || strcmp(a->name, name) != 0))
        i++;
    return i;
}

static enum sql_type item_type(enum sql_type array)
{
    return array == FUNC_ARRAY              ? FUNC_ELEMENT
           : array == FUNC_COMPATIBLE_ARRAY ? FUNC_COMPATIBLE
                                            : type_item_of(array);
}

/* The row of one table is not that of another; one that is written out may become either. */
static bool fits_row(const struct call *c, const struct bx *arg, const struct function_type *t)
{
    const struct object *relation = catalog_object_by_id(c->b->opts->catalog, t->rows_of);
    int32_t shape;

    if (t->type != TYPE_RECORD || relation == NULL || shape_of(c->b, arg) == NULL ||
        (arg->kind == BX_FUNC && func_makes_row(arg->func.func) && arg->func.args[1]->konst.null))
        return true;
    return shape_of_relation(c->b, relation, &shape, NULL) == ST_OK &&
           shape_undeclared(c->b, shape) == shape_undeclared(c->b, arg->typmod);
}

/* NULL: it cannot take so many, or of these names. */
static struct candidate *candidate_new(const struct call *c, const struct object *o)
{
    const struct function_def *f = o->function;
    size_t n_in = function_count(f, function_arg_comes_in);
    struct candidate *k = arena_zalloc(c->b->mem, sizeof *k);
    enum sql_type *types = arena_alloc(c->b->mem, (c->n + 1) * sizeof *types);
    bool given[FUNC_USER_ARGS_MAX] = {false};
    bool variadic =
        n_in > 0 && function_input(f, n_in - 1)->mode == MODE_VARIADIC && !c->e->func.variadic;

    k->object = o;
    k->places = arena_alloc(c->b->mem, (c->n + 1) * sizeof *k->places);
    k->func = (struct func){.name = o->name, .n_args = (int)c->n, .user_args = types, .id = o->id};
    for (size_t i = 0; i < c->n; i++) {
        size_t place = c->names[i] != NULL ? place_of_name(f, c->names[i]) : i;
        bool gathered = variadic && place + 1 >= n_in;
        const struct function_arg *a;

        if (gathered ? c->names[i] != NULL : place >= n_in || given[place])
            return NULL;
        k->places[i] = place = gathered ? n_in - 1 : place;
        k->gathers |= gathered;
        given[place] = true;
        a = function_input(f, place);
        types[i] = gathered ? item_type(a->type.type) : a->type.type;
        if (!fits_row(c, c->args[i], &a->type))
            return NULL;
    }
    for (size_t i = 0; i < n_in; i++) {
        if (!given[i] && function_input(f, i)->default_sql == NULL)
            return NULL;
    }
    return k;
}

static struct candidate *candidate_of(const struct func *f)
{
    return (struct candidate *)(uintptr_t)f; /* it is our own */
}

/* For two that take the same but for domains: an argument's own domain is best, then its plain type. */
static int domain_fit(const struct call *c, const struct candidate *k)
{
    int fit = 0;

    for (size_t i = 0; i < c->n; i++) {
        uint32_t domain = function_input(k->object->function, k->places[i])->type.domain;
        enum sql_type type = k->func.user_args[i];

        if (domain != 0)
            fit += domain == c->domains[i] ? 2 : 0;
        else
            fit +=
                type == c->types[i] || (type_kind(type) < TYPE_COUNT && type_ops(type)->preferred);
    }
    return fit;
}

/* Of two that take the same and fit as well, that of the earlier schema counts; in one schema the one that gathers nothing. */
static enum status add_candidate(struct call *c, struct candidate *k, struct err *err)
{
    for (size_t i = 0; i < c->n_candidates; i++) {
        struct candidate *other = candidate_of(c->candidates[i]);

        if (c->b->opts->staging != NULL &&
            staged_copy_hides(c->b->opts->catalog, &other->func, &k->func, c->types))
            return ST_OK;
        if (memcmp(other->func.user_args, k->func.user_args, c->n * sizeof *c->types) != 0)
            continue;
        if (domain_fit(c, k) > domain_fit(c, other))
            c->candidates[i] = &k->func;
        if (domain_fit(c, k) != domain_fit(c, other))
            return ST_OK;
        if (other->object->schema != k->object->schema || other->object->id == k->object->id)
            return ST_OK;
        if (other->gathers && !k->gathers)
            c->candidates[i] = &k->func;
        other->ambiguous |= other->gathers == k->gathers;
        return ST_OK;
    }
    if (c->n_candidates == FUNC_OVERLOADS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a function call may match at most %d functions", FUNC_OVERLOADS_MAX);
    c->candidates[c->n_candidates++] = &k->func;
    return ST_OK;
}

/* An index may hold the results of a function's body, in which the earlier text rules see the domain
 * of only some arguments. */
static bool chooses_by_domain(const struct binder *b, const struct expr *arg,
                              const struct bx *bound)
{
    return text_rules_are_collated() || !b->opts->by_names || arg->kind == EXPR_CAST ||
           arg->kind == EXPR_CONST || (arg->kind == EXPR_COLUMN && bound->kind == BX_VAR);
}

static enum status bind_args(struct call *c, struct block *k, struct err *err)
{
    enum status st = ST_OK;

    if (c->n > FUNC_USER_ARGS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ARGUMENTS,
                       "cannot pass more than %d arguments to a function", FUNC_USER_ARGS_MAX);
    c->names = arena_alloc(c->b->mem, (c->n + 1) * sizeof *c->names);
    c->args = arena_alloc(c->b->mem, (c->n + 1) * sizeof *c->args);
    c->types = arena_alloc(c->b->mem, (c->n + 1) * sizeof *c->types);
    c->domains = arena_alloc(c->b->mem, (c->n + 1) * sizeof *c->domains);
    for (size_t i = 0; i < c->n; i++) {
        const struct expr *arg = c->e->func.args.items[i];
        bool by_domain;

        c->names[i] = call_arg_name(arg);
        for (size_t before = 0; before < i; before++) {
            if (c->names[before] != NULL && c->names[i] == NULL)
                return reject_at(err, arg->pos, SQLSTATE_SYNTAX_ERROR,
                                 "positional argument cannot follow named argument");
            if (c->names[before] != NULL && strcmp(c->names[before], c->names[i]) == 0)
                return reject_at(err, arg->pos, SQLSTATE_SYNTAX_ERROR,
                                 "argument name used more than once");
        }
        if (c->names[i] != NULL)
            arg = arg->op.right;
        TRY(bind_expr(c->b, k, arg, &c->args[i], err));
        c->types[i] = c->args[i]->type;
        by_domain = chooses_by_domain(c->b, arg, c->args[i]);
        c->plain[i] = by_domain && c->args[i]->decl.domain == 0;
        c->domains[i] = by_domain ? c->args[i]->decl.domain : 0;
    }
out:
    return st;
}

/* A CALL passes an argument for each parameter of a procedure, OUT parameters included. */
static const struct object *as_called(const struct call *c, const struct object *o)
{
    const struct function_def *f = o->function;
    struct object *copy;
    struct function_def *def;
    struct function_arg *args;

    if (!f->procedure || f->n_args > FUNC_USER_ARGS_MAX)
        return o;
    copy = arena_alloc(c->b->mem, sizeof *copy);
    def = arena_alloc(c->b->mem, sizeof *def);
    args = arena_alloc(c->b->mem, (f->n_args + 1) * sizeof *args);
    for (size_t i = 0; i < f->n_args; i++) {
        args[i] = f->args[i];
        if (args[i].mode == MODE_OUT)
            args[i].mode = MODE_INOUT;
    }
    *def = *f;
    def->args = args;
    *copy = *o;
    copy->function = def;
    return copy;
}

static bool takes_plain_as_domain(const struct call *c, const struct func *f, size_t i)
{
    const struct candidate *k = candidate_of(f);

    return f->id != 0 && c->plain[i] &&
           function_input(k->object->function, k->places[i])->type.domain != 0;
}

/* Ranks a candidate as PostgreSQL does: by its exact matches, then by its preferred types. */
static size_t match_rank(const struct call *c, const struct func *f)
{
    size_t rank = 0;

    for (size_t i = 0; i < c->n; i++) {
        enum sql_type type = func_arg_type(f, i);

        if (c->types[i] == TYPE_UNKNOWN || takes_plain_as_domain(c, f, i))
            continue;
        if (type == c->types[i])
            rank += c->n + 1;
        else
            rank += type_kind(type) < TYPE_COUNT && type_ops(type)->preferred;
    }
    return rank;
}

/* func_choose() sees only base types, so to it a varchar matches a domain over varchar exactly.
 * Returns the function that fits better than such a match, or else `chosen`. */
static const struct func *prefer_plain_types(const struct call *c, struct func_choice among,
                                             const struct func *chosen)
{
    const struct func **others, *other;
    size_t i = 0, n = 0;

    while (i < c->n && !takes_plain_as_domain(c, chosen, i))
        i++;
    if (i == c->n)
        return chosen;
    others = arena_alloc(c->b->mem, among.n_users * sizeof *others);
    for (i = 0; i < among.n_users; i++) {
        if (among.users[i] != chosen)
            others[n++] = among.users[i];
    }
    among.users = others;
    among.n_users = n;
    among.users_only = true;
    if (func_choose(&among, c->types, c->n, &other, NULL) != ST_OK || other->id == 0)
        return chosen;
    return match_rank(c, other) > match_rank(c, chosen) ? other : chosen;
}

/* Did the call mean a user's function before a built-in one got the name? */
static bool is_older_than_builtin(const struct call *c, struct func_choice among)
{
    const struct func *chosen;
    bool any = false;

    for (size_t i = 0; i < c->n_candidates && !any; i++)
        any = precedes_builtin(candidate_of(c->candidates[i])->object);
    among.users_only = true;
    return any && func_choose(&among, c->types, c->n, &chosen, NULL) == ST_OK &&
           precedes_builtin(candidate_of(chosen)->object);
}

static bool is_listed_before_builtins(const struct search_path *path, const char *schema)
{
    bool is_listed = false;

    for (size_t i = 0; path != NULL && i < path->n; i++) {
        if (strcmp(path->schemas[i], "pg_catalog") == 0)
            return is_listed;
        is_listed |= strcmp(path->schemas[i], schema) == 0;
    }
    return false;
}

/* PostgreSQL would call the user's function. Here a path cannot hide a built-in one. */
static void warn_if_overridden(const struct call *c, const struct func *builtin)
{
    const struct func_env *env = c->b->opts->env;

    for (size_t i = 0; c->e->func.schema == NULL && i < c->n_candidates; i++) {
        const struct object *o = candidate_of(c->candidates[i])->object;
        const char *schema = catalog_schema_name(c->b->opts->catalog, o->schema);
        bool is_same = is_listed_before_builtins(env->path, schema);

        for (size_t k = 0; is_same && k < c->n; k++)
            is_same = func_arg_type(c->candidates[i], k) == func_arg_type(builtin, k);
        if (is_same && env->catalog != NULL && env->catalog->warn != NULL)
            env->catalog->warn(env->catalog->arg,
                               arena_printf(c->b->mem,
                                            "function %s.%s is not called, because pg_catalog is "
                                            "always searched first",
                                            schema, o->name));
    }
}

/* *out NULL: a built-in function is meant. */
static enum status choose(struct call *c, const struct candidate **out, struct err *err)
{
    const struct expr_func *f = &c->e->func;
    struct func_choice among = {f->schema, f->name, c->candidates, .pos = c->e->pos};
    const struct object *o;
    const struct func *chosen;
    enum status st = ST_OK;

    *out = NULL;
    for (size_t i = 0; (o = function_at(c->b, f, i)) != NULL; i++) {
        struct candidate *k = candidate_new(c, as_called(c, o));

        if (k != NULL && (o->function->aggregate != NULL) == c->of_aggregate)
            TRY(add_candidate(c, k, err));
    }
    if (c->n_candidates == 0 && !c->of_aggregate && func_exists(f->schema, f->name))
        return ST_OK;
    among.n_users = c->n_candidates;
    among.users_only =
        c->of_aggregate || call_has_names(f) || f->variadic || is_older_than_builtin(c, among);
    if (!among.users_only)
        TRY(bind_extension_candidates(c->b, f, &among, err));
    st = func_choose(&among, c->types, c->n, &chosen, err);
    if (st != ST_OK && retype_addresses(c->args, c->n, c->types))
        st = func_choose(&among, c->types, c->n, &chosen, err);
    if (st != ST_OK && partition_choose_function(c->b, &among, c->types, c->n, &chosen))
        st = ST_OK;
    TRY(st);
    chosen = prefer_plain_types(c, among, chosen);
    if (chosen->id != 0 && candidate_of(chosen)->ambiguous)
        return reject_at(err, c->e->pos, SQLSTATE_AMBIGUOUS_FUNCTION, "function %s is not unique",
                         f->name);
    if (chosen->id == 0)
        warn_if_overridden(c, chosen);
    *out = chosen->id != 0 ? candidate_of(chosen) : NULL;
out:
    return st;
}

/* A function that has the name of a built-in aggregate is meant if it alone takes the arguments,
 * or alone takes them as they are. */
static bool means_aggregate(const struct call *c)
{
    const struct expr_func *f = &c->e->func;
    size_t size = c->n * sizeof *c->types;
    struct call trial = *c;
    const struct candidate *own;
    const struct agg *agg;

    if (!agg_exists(f->schema, f->name) || precedes_builtin(function_at(c->b, f, 0)))
        return false;
    if (choose(&trial, &own, NULL) != ST_OK || own == NULL)
        return true;
    if (agg_resolve(f->schema, f->name, false, c->types, c->n, 0, &agg, NULL) != ST_OK)
        return false;
    if (memcmp(own->func.user_args, c->types, size) != 0)
        return true;
    /* In PostgreSQL the aggregates take arrays and users' types only as polymorphic arguments. */
    for (size_t i = 0; i < c->n; i++) {
        if (agg->args[i] != c->types[i] || type_is_array(c->types[i]) ||
            type_user_id(c->types[i]) != 0)
            return false;
    }
    return true;
}

/* The arguments of the chosen one */

static enum status gather(struct call *c, const struct candidate *k, size_t first, struct bx **out,
                          struct err *err)
{
    struct bx *array = bx_new(c->b, BX_FUNC, TYPE_UNKNOWN, c->e->pos);
    struct func_types settled;
    enum sql_type item;
    enum status st = ST_OK;

    (void)func_settle(&k->func, c->types, c->n, &settled); /* or it was not chosen */
    TRY(func_check_types(&k->func, &settled, err));
    item = func_type_in(&settled, k->func.user_args[first]);
    array->type = type_array_of(item);
    array->func.func = &func_array_of;
    array->func.args = c->args + first;
    array->func.n = c->n - first;
    for (size_t i = first; i < c->n; i++)
        TRY(coerce(c->b, c->args[i], item, CAST_IMPLICIT, &c->args[i], err));
    bx_declare(c->b, array);
    *out = array;
out:
    return st;
}

/* One for each parameter that comes in. */
static enum status place_args(struct call *c, const struct candidate *k, size_t n_in,
                              struct bx **out, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < c->n; i++)
        out[k->places[i]] = c->args[i];
    if (k->gathers)
        TRY(gather(c, k, n_in - 1, &out[n_in - 1], err));
    for (size_t i = 0; i < n_in; i++) {
        const struct function_arg *a = function_input(k->object->function, i);

        if (out[i] != NULL)
            continue;
        TRY(bind_parameter_default(c->b, k->object, a, c->e->pos, &out[i], err));
        c->computes_default |= out[i]->kind != BX_CONST;
    }
out:
    return st;
}

static enum status fit_arg(struct binder *b, const struct function_type *t, enum sql_type type,
                           struct bx **io, struct err *err)
{
    const struct object *relation = catalog_object_by_id(b->opts->catalog, t->rows_of);
    int32_t shape;
    enum status st = ST_OK;

    TRY(coerce(b, *io, type, CAST_ASSIGNMENT, io, err)); /* a default may need it */
    TRY(bx_declare_cast(b, io, err));
    if (t->domain != 0 && t->domain != (*io)->decl.domain && !b->opts->as_written)
        TRY(bind_to_domain(
            b, *io, &(struct named_type){type, -1, t->domain, .domain_items = t->domain_items}, io,
            err));
    if (type == TYPE_RECORD && relation != NULL) {
        TRY(shape_of_relation(b, relation, &shape, err));
        TRY(coerce_record(b, *io, shape, CAST_IMPLICIT, io, err));
    }
out:
    return st;
}

/* What its polymorphic types stand for, defaults included; the arguments get these types. */
static enum status settle_args(struct binder *b, struct bx **args, size_t n,
                               struct routine_use *use, struct err *err)
{
    const struct function_def *f = use->object->function;
    enum sql_type *declared = arena_alloc(b->mem, (n + 1) * sizeof *declared);
    struct func whole = {.name = use->object->name, .n_args = (int)n, .user_args = declared};
    enum status st = ST_OK;

    use->types = arena_alloc(b->mem, (n + 1) * sizeof *use->types);
    use->typmods = arena_alloc(b->mem, (n + 1) * sizeof *use->typmods);
    for (size_t i = 0; i < n; i++) {
        declared[i] = function_input(f, i)->type.type;
        use->types[i] = args[i]->type;
    }
    if (!func_settle(&whole, use->types, n, &use->settled))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "the polymorphic arguments of %s do not all have the same type", whole.name);
    for (size_t i = 0; i <= f->n_args; i++) {
        whole.result = i < f->n_args ? f->args[i].type.type : f->result.type;
        TRY(func_check_types(&whole, &use->settled, err));
    }
    for (size_t i = 0; i < n; i++) {
        use->types[i] = func_type_in(&use->settled, declared[i]);
        TRY(fit_arg(b, &function_input(f, i)->type, use->types[i], &args[i], err));
        use->typmods[i] = shape_number(b, args[i]->type, args[i]->typmod);
    }
    use->decls = decls_of_call(b, f, args, n);
    use->collation = collation_of_all(args, n);
out:
    return st;
}

static enum status note_call(struct binder *b, const struct block *k, const struct expr *e,
                             const struct object *o, struct err *err)
{
    bool of_table = clause_is_stored(k->clause) || k->clause == CLAUSE_CHECK ||
                    k->clause == CLAUSE_DEFAULT || k->clause == CLAUSE_TRIGGER || b->in_policy;
    bool of_body = b->opts->params != NULL && b->opts->params->function != NULL;
    struct bind_type_use *use;

    if (b->opts->uses != NULL && catalog_is_temp(o->id)) {
        (void)bind_unsupported(err, e->pos, "a temporary function in a stored definition");
        return err_hint(err, "Create the function in a permanent schema.");
    }
    if (b->opts->uses != NULL) {
        use = arena_alloc(b->mem, sizeof *use);
        *use = (struct bind_type_use){.call = &e->func, .id = o->id, .next = b->opts->uses->types};
        b->opts->uses->types = use;
    }
    if (!is_by_id(&e->func) && check_stored_name(b, e->func.schema, o, err) != ST_OK)
        return ST_REJECT;
    return bind_check_usage(b, o, (of_table || of_body) && is_by_id(&e->func), err);
}

/* A text that is shown has the arguments as given, and a variadic parameter's as one array. */
static void as_written(const struct call *c, const struct candidate *k, struct bx *io)
{
    struct bx *const *placed = io->func.args;
    size_t n = k->gathers ? io->func.n : c->n;

    io->func.args = arena_alloc(c->b->mem, (n + 1) * sizeof *io->func.args);
    for (size_t i = 0; i < n; i++)
        io->func.args[i] = shown_argument(c->b, function_input(k->object->function, k->places[i]),
                                          c->names[i], placed[k->places[i]]);
    io->func.n = n;
    io->func.spread = k->gathers || c->e->func.variadic;
}

/* Raises an error about the call as a whole: "[before]name(types) after". */
static enum status refuse_call(const struct call *c, const char *sqlstate, const char *before,
                               const char *after, struct err *err)
{
    const struct expr_func *f = &c->e->func;
    const char *types = "", *schema = is_by_id(f) ? NULL : f->schema;

    for (size_t i = 0; i < c->n; i++)
        types = arena_printf(c->b->mem, "%s%s%s%s%s", types, i > 0 ? ", " : "",
                             c->names[i] != NULL ? c->names[i] : "",
                             c->names[i] != NULL ? " => " : "", type_called(c->types[i]).s);
    return reject_at(err, c->e->pos, sqlstate, "%s%s%s%s(%s) %s", before,
                     schema != NULL ? schema : "", schema != NULL ? "." : "", f->name, types,
                     after);
}

/* Like choose(), and checks that a procedure is called by CALL and a function is not. */
static enum status choose_kind(struct call *c, const struct candidate **out, struct err *err)
{
    bool in_call = c->e->func.form == FUNC_PROCEDURE;
    struct err why;
    enum status st = choose(c, out, &why);

    if (st != ST_OK && in_call && strcmp(why.sqlstate, SQLSTATE_UNDEFINED_FUNCTION) == 0) {
        (void)refuse_call(c, SQLSTATE_UNDEFINED_FUNCTION, "procedure ", "does not exist", err);
        return err_hint(err, "Check the name and the argument types, or add explicit casts.");
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    if (st != ST_OK || in_call == (*out != NULL && (*out)->object->function->procedure))
        return st;
    (void)refuse_call(c, SQLSTATE_WRONG_OBJECT_TYPE, "",
                      in_call ? "is not a procedure" : "is a procedure", err);
    return err_hint(err,
                    in_call ? "To call a function, use SELECT." : "To call a procedure, use CALL.");
}

enum status bind_users_call(struct binder *b, struct block *k, const struct expr *e,
                            struct bx **out, struct err *err)
{
    struct call c = {.b = b, .e = e, .n = e->func.args.n};
    struct routine_use use = {.shape = k->from_call == e ? k->from_shape : -1,
                              .stored = b->opts->stored || clause_is_stored(k->clause)};
    const struct candidate *chosen;
    struct routine *r;
    struct bx *x = bx_new(b, BX_FUNC, TYPE_UNKNOWN, e->pos);
    enum status st = ST_OK;

    TRY(bind_args(&c, k, err));
    if (e->func.form != FUNC_PROCEDURE && means_aggregate(&c))
        return ST_OK;
    TRY(choose_kind(&c, &chosen, err));
    if (chosen == NULL)
        return ST_OK;
    use.object = chosen->object;
    x->func.n = function_count(use.object->function, function_arg_comes_in);
    x->func.args = arena_zalloc(b->mem, (x->func.n + 1) * sizeof *x->func.args);
    TRY(note_call(b, k, e, use.object, err));
    TRY(place_args(&c, chosen, x->func.n, x->func.args, err));
    TRY(settle_args(b, x->func.args, x->func.n, &use, err));
    TRY(routine_for(b, &use, &r, err));
    if (clause_is_stored(k->clause) && !is_by_id(&e->func))
        TRY(check_stored_call(b, k, e, &use, r, err));
    binder_shared(b)->called = hash_add(binder_shared(b)->called, r->func.id + r->func.resolution);
    if (r->func.gives_rows)
        TRY(bind_rows_place(b, k, e, err));
    x->func.func = &r->func;
    x->type = r->func.result;
    x->typmod = r->shape;
    r->named |= !is_by_id(&e->func);
    r->args_as_author |= c.computes_default && r->author.role != 0;
    b->impure |= r->func.volatility == FUNC_VOLATILE;
    routine_note_call(r, binder_shared(b));
    bx_declare(b, x);
    if (b->opts->as_written)
        as_written(&c, chosen, x);
    *out = x;
    if (r->value != NULL) /* others need a statement that runs */
        TRY(bx_fold(b, x, out, err));
out:
    return st;
}

enum status bind_field_call(struct binder *b, struct block *k, const struct expr *e,
                            const char *name, struct expr *row, struct bx **out, struct err *err)
{
    const struct expr written = *e;
    struct expr_func f = {.name = name, .form = FUNC_PLAIN, .args.n = 1};
    struct expr *call;
    struct err why;
    enum status st;

    *out = NULL;
    if (!call_may_be_users(b, &f) || call_is_users_aggregate(b, &f))
        return ST_OK;
    f.args.items = arena_alloc(b->mem, sizeof *f.args.items);
    f.args.items[0] = row;
    /* A definition that is to be stored is rewritten in place, so that it names the function. */
    call = b->opts->uses != NULL ? (struct expr *)(uintptr_t)e : arena_alloc(b->mem, sizeof *call);
    *call =
        (struct expr){.kind = EXPR_FUNC, .pos = written.pos, .depth = row->depth + 1, .func = f};
    st = bind_users_call(b, k, call, out, &why);
    if (st != ST_OK || *out == NULL)
        *call = written;
    if (st == ST_OK || strcmp(why.sqlstate, SQLSTATE_UNDEFINED_FUNCTION) == 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

enum status bind_users_aggregate(struct binder *b, const struct expr *e, struct bx **args,
                                 const struct agg *builtin, const struct agg **out, struct err *err)
{
    const char *names[AGG_ARGS_MAX] = {0};
    enum sql_type types[AGG_ARGS_MAX];
    uint32_t domains[AGG_ARGS_MAX] = {0};
    struct call c = {b, e, e->func.args.n, names, args, types, domains, .of_aggregate = true};
    struct routine_use use = {.shape = -1};
    const struct candidate *chosen;
    enum status st = ST_OK;

    for (size_t i = 0; i < c.n; i++) {
        types[i] = args[i]->type;
        domains[i] = args[i]->decl.domain;
    }
    if (c.n == 0 && !e->func.star)
        return reject_at(err, e->pos, SQLSTATE_WRONG_OBJECT_TYPE,
                         "%s(*) must be used to call a parameterless aggregate function",
                         e->func.name);
    st = choose(&c, &chosen, err);
    *out = builtin;
    if (builtin != NULL &&
        (st != ST_OK || memcmp(chosen->func.user_args, types, c.n * sizeof *types) != 0))
        return ST_OK;
    TRY(st);
    use.object = chosen->object;
    TRY(note_call(b, &(struct block){.clause = CLAUSE_TARGET}, e, use.object, err));
    TRY(settle_args(b, args, c.n, &use, err));
    TRY(aggregate_for(b, &use, out, err));
out:
    return st;
}

enum status bind_procedure_call(struct binder *b, struct block *k, const struct expr *e,
                                struct bx **out, struct err *err)
{
    struct bx *call = NULL;
    enum status st = ST_OK;

    TRY(bind_users_call(b, k, e, &call, err));
    if (b->out->n_subqueries > 0)
        return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot use subquery in CALL argument");
    if (k->gives_rows || k->query->n_aggs > 0 || k->query->n_windows > 0)
        return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "aggregate, window and set-returning functions are not allowed in CALL "
                         "arguments");
    b->out->procedure = call;
    TRY(bx_row(b, call->func.args, NULL, call->func.n, e->pos, out, err));
out:
    return st;
}

/* Within a body */

static struct bx *param_called(struct binder *b, const char *name, int pos)
{
    const struct bind_params *p = b->opts->params;

    for (unsigned i = 0; i < p->n; i++)
        if (p->names[i] != NULL && strcmp(p->names[i], name) == 0)
            return bx_param(b, i, pos);
    return NULL;
}

/* [function.]parameter[.field] */
enum status bind_param_name(struct binder *b, const struct expr *e, struct bx **out,
                            struct err *err)
{
    const struct bind_params *p = b->opts->params;
    const char *const *names = e->column.names;
    int n = e->column.n_names, used = 2;

    *out = NULL;
    if (p == NULL || p->function == NULL)
        return bind_variable(b, e, out, err);
    if (n > 1 && strcmp(names[0], p->function) == 0)
        *out = param_called(b, names[1], e->pos);
    if (*out != NULL && p->qualified != NULL)
        p->qualified[e->pos] = true;
    if (*out == NULL) {
        *out = param_called(b, names[0], e->pos);
        used = 1;
    }
    if (*out == NULL || used == n)
        return ST_OK;
    if (used + 1 == n && type_is_row((*out)->type))
        return bx_field(b, *out, names[used], e->pos, out, err);
    *out = NULL;
    return ST_OK;
}
