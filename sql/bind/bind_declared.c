#include "sql/bind/declared.h"

#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/kept.h"
#include "sql/bind/routine.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/func/func_array.h"
#include "sql/func/func_byte_database.h"
#include "sql/func/func_record.h"
#include "sql/limits.h"
#include "sql/types/charset.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_name.h"

static const struct type_decl plain;

/* Declarations in the catalog */

struct type_decl decl_of_type(const struct named_type *t)
{
    return (struct type_decl){t->domain, t->collation, .domain_items = t->domain_items};
}

struct type_decl decl_of_column(const struct column *c)
{
    return (struct type_decl){c->domain, c->collation, .domain_items = c->domain_items};
}

struct type_decl decl_of_function_type(const struct catalog *c, const struct function_type *t)
{
    const struct domain *d = domain_of(c, t->domain);

    return (struct type_decl){t->domain, d != NULL ? d->collation : 0,
                              .domain_items = t->domain_items};
}

struct type_decl decl_of_field(const struct bind_options *opts, const struct object *relation,
                               size_t i)
{
    size_t n = 0;
    const struct column *c = relation != NULL ? object_columns(relation, &n) : NULL;

    if (relation != NULL && relation->view != NULL && text_rules_are_dissected())
        c = view_declared_columns(opts, relation);
    for (; n > 0; n--, c++) {
        if (!c->hidden && i-- == 0)
            return decl_of_column(c);
    }
    return plain;
}

struct type_decl decl_of_output(const struct bind_options *opts, const struct function_def *f,
                                size_t i)
{
    const struct catalog *c = opts->catalog;

    if (f->result.rows_of != 0)
        return decl_of_field(opts, catalog_object_by_id(c, f->result.rows_of), i);
    for (size_t k = 0; k < f->n_args; k++) {
        if (function_arg_goes_out(&f->args[k]) && i-- == 0)
            return decl_of_function_type(c, &f->args[k].type);
    }
    return plain;
}

struct type_decl decl_of_record_field(struct binder *b, const struct bx *record, size_t i)
{
    const struct catalog *c = b->opts->catalog;
    const struct func *f = record->kind == BX_FUNC ? record->func.func : NULL;
    const struct object *relation = type_is_composite(record->type)
                                        ? catalog_object_by_id(c, type_user_id(record->type))
                                        : NULL;

    if (relation != NULL && (relation->view == NULL || text_rules_are_dissected()))
        return decl_of_field(b->opts, relation, i);
    if (f != NULL && func_makes_row(f) && ROW_FIRST_VALUE + i < record->func.n)
        return decl_of_result(record->func.args[ROW_FIRST_VALUE + i]);
    return shape_of(b, record)->fields[i].decl;
}

void column_declare(struct column *io, struct type_decl decl)
{
    io->domain = decl.domain;
    io->domain_items = decl.domain_items;
    /* A descriptor can hold a collation only from the version of the corrected rules on. */
    if (!collation_is_default(decl.collation) && text_rules_are_corrected())
        io->collation = decl.collation;
}

/* Combining them */

static uint32_t collation_of(const struct bx *e)
{
    return e->decl.collation == COLLATION_NONE && e->type == TYPE_NAME ? COLLATION_C
                                                                       : e->decl.collation;
}

/* An explicit collation comes first, and the default one last. Two others of the same strength are
 * in conflict. Unlike in PostgreSQL, the basic ones never are: stored definitions mix them. */
static void add_collation(struct type_decl *io, const struct bx *e)
{
    if (io->is_explicit || (!e->decl.is_explicit && !collation_is_default(io->collation))) {
        uint32_t own = collation_of(e);

        if (io->is_explicit == e->decl.is_explicit && own != io->collation &&
            (io->is_explicit || !collation_is_default(own)) &&
            !(collation_is_basic(own) && collation_is_basic(io->collation)))
            io->collation = COLLATION_CONFLICT;
        return;
    }
    io->collation = collation_of(e);
    io->is_explicit = e->decl.is_explicit;
}

static struct type_decl merge_collations(struct bx *const *items, size_t n)
{
    struct type_decl all = plain;

    for (size_t i = 0; i < n; i++)
        add_collation(&all, items[i]);
    return all;
}

uint32_t collation_of_all(struct bx *const *items, size_t n)
{
    return merge_collations(items, n).collation;
}

static bool same_domain(struct type_decl a, struct type_decl b)
{
    return a.domain == b.domain && a.domain_items == b.domain_items;
}

static void take_domain(struct type_decl *io, struct type_decl from)
{
    io->domain = from.domain;
    io->domain_items = from.domain_items;
}

/* Alternatives have a domain only if it is the same for all. */
struct type_decl decl_common(struct bx *const *items, size_t n)
{
    struct type_decl all = merge_collations(items, n);
    size_t i = 0;

    while (i < n && same_domain(items[i]->decl, items[0]->decl))
        i++;
    if (n > 0 && i == n)
        take_domain(&all, items[0]->decl);
    return all;
}

/* There are no arrays of a domain over an array. */
struct type_decl decl_of_array(struct type_decl item, enum sql_type item_type)
{
    if (type_is_array(item_type) && !item.domain_items)
        item.domain = 0;
    item.domain_items = item.domain != 0;
    return item;
}

/* A domain over an array says nothing about one of its items. */
static struct type_decl domain_of_item(struct type_decl array)
{
    return (struct type_decl){.domain = array.domain_items ? array.domain : 0};
}

struct type_decl decl_of_result(const struct bx *e)
{
    return (struct type_decl){e->decl.domain, e->decl.collation,
                              .domain_items = e->decl.domain_items};
}

/* Calls */

static enum sql_type declared_arg(const struct func *f, size_t i)
{
    return f->routine != NULL ? function_input(f->routine->object->function, i)->type.type
                              : func_arg_type(f, i);
}

static bool is_array_family(enum sql_type t)
{
    return t == FUNC_ARRAY || t == FUNC_COMPATIBLE_ARRAY;
}

/* The polymorphic type that t is, or is an array of; UNKNOWN if there is none. */
static enum sql_type family_of(enum sql_type t)
{
    if (t == FUNC_COMPATIBLE || t == FUNC_COMPATIBLE_ARRAY)
        return FUNC_COMPATIBLE;
    return t == FUNC_ELEMENT || t == FUNC_ARRAY ? FUNC_ELEMENT : TYPE_UNKNOWN;
}

/* The domain that the polymorphic type `wanted` stands for in a call. Arguments that had no type
 * (`before`, which may be NULL) do not count. */
static struct type_decl polymorphic_domain(const struct func *f, struct bx *const *args, size_t n,
                                           const enum sql_type *before, enum sql_type wanted)
{
    struct type_decl element = plain;
    enum sql_type type = TYPE_UNKNOWN;

    for (size_t i = 0; i < n; i++) {
        bool array = is_array_family(declared_arg(f, i));
        struct type_decl own = array ? domain_of_item(args[i]->decl) : args[i]->decl;

        if (family_of(declared_arg(f, i)) != family_of(wanted) ||
            (before != NULL && before[i] == TYPE_UNKNOWN))
            continue;
        if (own.domain == 0 || (element.domain != 0 && !same_domain(own, element)))
            return plain;
        element = own;
        type = array ? type_item_of(args[i]->type) : args[i]->type;
    }
    return is_array_family(wanted) ? decl_of_array(element, type) : element;
}

const struct type_decl *decls_of_call(struct binder *b, const struct function_def *f,
                                      struct bx *const *args, size_t n)
{
    enum sql_type *types = arena_alloc(b->mem, (n + 1) * sizeof *types);
    struct type_decl *decls = arena_alloc(b->mem, (n + 1) * sizeof *decls);
    const struct func as_declared = {.n_args = (int)n, .user_args = types};
    bool any = false;

    for (size_t i = 0; i < n; i++)
        types[i] = function_input(f, i)->type.type;
    for (size_t i = 0; i <= n; i++) {
        const struct function_type *t = i < n ? &function_input(f, i)->type : &f->result;
        bool polymorphic = family_of(t->type) != TYPE_UNKNOWN;

        decls[i] = polymorphic ? polymorphic_domain(&as_declared, args, n, NULL, t->type)
                               : decl_of_function_type(b->opts->catalog, t);
        any |= polymorphic && decls[i].domain != 0;
    }
    return any ? decls : NULL;
}

enum status bind_untyped_as_domain(struct binder *b, const enum sql_type *before, struct bx *call,
                                   struct err *err)
{
    const struct func *f = call->func.func;
    struct bx **args = call->func.args;
    enum status st = ST_OK;

    for (size_t i = 0; family_of(f->result) != TYPE_UNKNOWN && i < call->func.n; i++) {
        enum sql_type declared = declared_arg(f, i);
        struct type_decl d;

        if (before[i] != TYPE_UNKNOWN || family_of(declared) != family_of(f->result))
            continue;
        d = polymorphic_domain(f, args, call->func.n, before, declared);
        if (d.domain != 0)
            TRY(bind_to_domain(
                b, args[i],
                &(struct named_type){args[i]->type, -1, d.domain, .domain_items = d.domain_items},
                &args[i], err));
    }
out:
    return st;
}

static struct type_decl decl_of_call(struct binder *b, const struct func *f, struct bx *const *args,
                                     size_t n)
{
    const struct function_def *def = f->routine != NULL ? f->routine->object->function : NULL;
    enum sql_type result = def != NULL ? def->result.type : f->result;
    struct type_decl all = merge_collations(args, n);

    if (family_of(result) != TYPE_UNKNOWN) {
        take_domain(&all, polymorphic_domain(f, args, n, NULL, result));
    } else if (def != NULL) {
        struct type_decl own = decl_of_function_type(b->opts->catalog, &def->result);

        take_domain(&all, own);
        all.collation = all.collation != COLLATION_NONE ? all.collation : own.collation;
    } else if (f == &func_array_of && n > 0) {
        all = decl_of_array(decl_common(args, n), args[0]->type);
    } else if (f == &func_array_item) {
        take_domain(&all, domain_of_item(args[0]->decl));
    } else if (f == &func_array_slice && args[0]->decl.domain_items) {
        take_domain(&all, args[0]->decl);
    }
    return all;
}

static void set_decl(struct bx *e, struct type_decl decl)
{
    if (decl.collation != COLLATION_NONE && !type_is_collatable(e->type)) {
        decl.collation = COLLATION_NONE;
        decl.is_explicit = false;
    }
    decl.is_written = false;
    e->decl = decl;
}

void bx_declare_call(struct binder *b, struct bx *result, const struct agg *agg,
                     const struct func *f, struct bx *const *args, size_t n)
{
    struct type_decl all = agg != NULL ? merge_collations(args, n) : decl_of_call(b, f, args, n);
    const struct object *o =
        agg != NULL && agg->id != 0 ? catalog_object_by_id(b->opts->catalog, agg->id) : NULL;

    if (o != NULL)
        take_domain(&all, decl_of_function_type(b->opts->catalog, &o->function->result));
    else if (agg != NULL && n == 1 && strcmp(agg->name, "array_agg") == 0)
        all = decl_of_array(args[0]->decl, args[0]->type);
    else if (agg != NULL && n == 1 && result->type == args[0]->type && args[0]->decl.domain_items)
        take_domain(&all, args[0]->decl); /* min() and max() */
    set_decl(result, all);
}

static struct type_decl decl_of_case(struct binder *b, const struct bx *e)
{
    struct bx **results = arena_alloc(b->mem, (e->kase.n + 1) * sizeof *results);

    for (size_t i = 0; i < e->kase.n; i++)
        results[i] = e->kase.whens[i].then;
    results[e->kase.n] = e->kase.otherwise;
    return decl_common(results, e->kase.n + 1);
}

static struct type_decl decl_of_subquery(const struct bx *e)
{
    const struct subquery *s = e->subquery;
    const struct bx *column = s->query->out_vars[e->column];

    return s->kind == SUBQUERY_ARRAY ? decl_of_array(column->decl, column->type) : column->decl;
}

static struct type_decl decl_of_typmod(struct binder *b, const struct bx *e)
{
    const struct domain_rules *rules = e->typmodded.domain;
    const struct domain *d = rules != NULL ? domain_of(b->opts->catalog, rules->id) : NULL;

    if (d != NULL && d->collation != COLLATION_NONE)
        return (struct type_decl){rules->id, d->collation, .domain_items = rules->of_items};
    return (struct type_decl){d != NULL ? rules->id : 0, e->typmodded.arg->decl.collation,
                              d != NULL && rules->of_items,
                              .is_explicit = e->typmodded.arg->decl.is_explicit};
}

const struct func *bind_variant(struct binder *b, const struct func *f, uint32_t collation)
{
    if (bind_stores_bytes(b->opts))
        return func_collated(func_for_byte_database(f, b->mem), COLLATION_C, b->mem);
    return func_collated(f, collation, b->mem);
}

static struct type_decl declare_call(struct binder *b, const struct func **io,
                                     struct bx *const *args, size_t n)
{
    struct type_decl operands = merge_collations(args, n);

    if (collation_is_basic(operands.collation))
        *io = bind_variant(b, *io, operands.collation);
    return operands;
}

static bool may_escape_unicode(const struct bx *json)
{
    if (json->kind == BX_CONST)
        return !json->konst.null && charset_escapes_unicode(json->konst.s);
    return json->kind != BX_CAST || json->cast.cast != &cast_checking_escapes;
}

static void check_json_arguments(struct binder *b, struct bx *call)
{
    for (size_t i = 0; i < call->func.n; i++) {
        struct bx *arg = call->func.args[i];

        if (arg->type != TYPE_JSON || !bind_stores_bytes(b->opts) || b->opts->as_written ||
            !func_reads_json_strings(call->func.func, i) || !may_escape_unicode(arg))
            continue;
        call->func.args[i] = bx_new(b, BX_CAST, TYPE_JSON, arg->pos);
        call->func.args[i]->cast.arg = arg;
        call->func.args[i]->cast.cast = &cast_checking_escapes;
    }
}

struct type_decl bx_declare(struct binder *b, struct bx *e)
{
    struct type_decl all = plain;

    if (e->kind == BX_FUNC) {
        check_json_arguments(b, e);
        set_decl(e, decl_of_call(b, e->func.func, e->func.args, e->func.n));
        all = declare_call(b, &e->func.func, e->func.args, e->func.n);
    } else if (e->kind == BX_ANY) {
        all = declare_call(b, &e->any.op, (struct bx *[]){e->any.arg, e->any.array}, 2);
    } else if (e->kind == BX_IN && type_is_collatable(e->in.arg->type)) {
        all = merge_collations(&e->in.arg, 1);
        for (size_t i = 0; i < e->in.n; i++)
            add_collation(&all, e->in.items[i]);
    } else if (e->kind == BX_CAST) {
        set_decl(e, merge_collations(&e->cast.arg, 1));
    } else if (e->kind == BX_TYPMOD) {
        set_decl(e, decl_of_typmod(b, e));
    } else if (e->kind == BX_CASE) {
        set_decl(e, decl_of_case(b, e));
    } else if (e->kind == BX_COALESCE) {
        set_decl(e, decl_common(e->list.items, e->list.n));
    } else if (e->kind == BX_MINMAX) {
        all = decl_common(e->minmax.items, e->minmax.n);
        set_decl(e, all);
    } else if (e->kind == BX_NULLIF || e->kind == BX_DISTINCT) {
        all = merge_collations((struct bx *[]){e->distinct.left, e->distinct.right}, 2);
        if (e->kind == BX_NULLIF && e->distinct.left->decl.domain_items)
            take_domain(&all, e->distinct.left->decl); /* it has the type that its operator takes */
        set_decl(e, all);
    } else if (e->kind == BX_SUBQUERY) {
        set_decl(e, decl_of_subquery(e));
    }
    return all;
}

static struct bx *branch_value(const struct query *q, size_t i)
{
    return q->kind == QUERY_VALUES ? q->out_vars[i] : q->targets[i];
}

struct type_decl decl_of_branches(const struct query *left, const struct query *right, size_t i)
{
    struct type_decl all = decl_common((struct bx *[]){left->out_vars[i], right->out_vars[i]}, 2);
    struct type_decl written =
        merge_collations((struct bx *[]){branch_value(left, i), branch_value(right, i)}, 2);

    if (written.is_explicit && type_is_collatable(left->out_vars[i]->type)) {
        all.collation = written.collation;
        all.is_explicit = true;
    }
    return all;
}

/* Asking for them */

static void answer_typeof(struct binder *b, const struct expr *written, const struct bx *arg,
                          struct bx *call)
{
    /* The value of NEW or OLD is an anonymous record. */
    enum sql_type row = arg->kind == BX_PARAM ? variable_row_type(b, written) : TYPE_UNKNOWN;
    struct named_type type = {row != TYPE_UNKNOWN ? row : arg->type, -1, arg->decl.domain,
                              .domain_items = arg->decl.domain_items};
    struct datum oid = {.type = TYPE_REGTYPE, .i = type_oid(named_type_declared(&type))};

    if (type.domain == 0 && !type_is_composite(type.type))
        return;
    if (call->kind == BX_CONST)
        call->konst = oid;
    else /* there is room for one more */
        call->func.args[call->func.n++] = bx_const(b, oid, call->pos);
}

void bind_declaration_query(struct binder *b, const struct func *f, const struct expr *written,
                            const struct bx *arg, struct bx **io)
{
    struct datum name = datum_null(TYPE_TEXT);

    if (b->opts->as_written)
        return;
    if (f->sees_unknown && strcmp(f->name, "pg_typeof") == 0)
        answer_typeof(b, written, arg, *io);
    if (arg->decl.collation == COLLATION_NONE || strcmp(f->name, "pg_collation_for") != 0)
        return;
    name.null = arg->decl.collation == COLLATION_CONFLICT;
    if (!name.null)
        name.s = bytes_str(
            collation_show(b->opts->catalog, b->opts->env->path, arg->decl.collation, b->mem));
    *io = bx_const(b, name, (*io)->pos);
}

static bool has_declarations(const struct object *o)
{
    for (size_t i = 0; o->table != NULL && i < o->table->n_columns; i++) {
        if (o->table->columns[i].domain != 0 || o->table->columns[i].collation != 0)
            return true;
    }
    return o->view != NULL && (strstr(o->view->sql, "COLLATE") != NULL ||
                               strstr(o->view->sql, TYPE_BY_ID_SCHEMA) != NULL ||
                               strstr(o->view->sql, NAMES_FUNCTION) != NULL);
}

/* Spares the binding of most views. */
static bool may_have_declarations(const struct catalog *c, const struct object *view)
{
    struct uses found = {.lists = true};
    bool any = false;

    for (size_t at = 0; !any && at <= found.n; at++) {
        const struct object *o =
            at == 0 ? view : catalog_object_by_id(c, (uint32_t)found.rows[at - 1]);

        any = o != NULL && has_declarations(o);
        for (size_t i = 0; o != NULL && o->view != NULL && i < o->view->n_needs; i++)
            uses_add(&found, o->view->needs[i].object);
    }
    uses_fini(&found);
    return any;
}

/* The views that were bound for one outermost view, so that each is bound only once. */
struct known_views {
    struct arena *mem;
    struct known_view {
        uint32_t id;
        const struct column *columns;
    } * items;
    size_t n;
};

static const struct column *bind_columns(const struct bind_options *opts, const struct view_def *v,
                                         struct known_views *known)
{
    struct column *columns = NULL;
    const struct select_stmt *s;
    struct stmt stmt = {.kind = STMT_SELECT};
    struct arena mem;
    struct bind_options own = {.catalog = opts->catalog,
                               .env = opts->env,
                               .mem = &mem,
                               .known_views = known,
                               .as_written = true};
    struct bound bound;
    struct err why;

    arena_init(&mem, 0);
    if (limit_stack(&why) == ST_OK && kept_query_parse(v, &mem, &s, &why) == ST_OK) {
        stmt.select = (struct select_stmt *)(uintptr_t)s;
        if (bind_stmt(&own, &stmt, &bound, &why) == ST_OK &&
            bound.query->n_visible == v->n_columns) {
            columns = ARENA_COPY(known->mem, v->columns, v->n_columns, 1);
            for (size_t i = 0; i < v->n_columns; i++)
                column_declare(&columns[i], bound.query->out_vars[i]->decl);
        }
    }
    arena_fini(&mem);
    return columns;
}

const struct column *view_bound_columns(const struct bind_options *opts, const struct view_def *v)
{
    const struct column *columns;
    struct arena mem;

    arena_init(&mem, 0);
    columns = bind_columns(opts, v, &(struct known_views){.mem = &mem});
    if (columns != NULL)
        columns = ARENA_COPY(opts->mem, columns, v->n_columns, 1);
    arena_fini(&mem);
    return columns;
}

const struct column *view_declared_columns(const struct bind_options *opts,
                                           const struct object *view)
{
    struct known_views *known = opts->known_views;
    const struct column *columns;
    size_t at;

    if (known != NULL) {
        for (size_t i = 0; i < known->n; i++)
            if (known->items[i].id == view->id)
                return known->items[i].columns;
        /* It is entered first, because its query may use its own row type. */
        ARENA_EXTEND(known->mem, known->items, known->n);
        at = known->n++;
        known->items[at] = (struct known_view){view->id, view->view->columns};
        columns = bind_columns(opts, view->view, known);
        if (columns != NULL)
            known->items[at].columns = columns;
        return known->items[at].columns;
    }
    columns =
        may_have_declarations(opts->catalog, view) ? view_bound_columns(opts, view->view) : NULL;
    return columns != NULL ? columns : view->view->columns;
}

const struct column *declared_columns(const struct bind_options *opts,
                                      const struct object *relation, size_t *out_n)
{
    const struct column *columns = object_columns(relation, out_n);

    return relation->view != NULL ? view_declared_columns(opts, relation) : columns;
}
