/* Domains: what their values must obey, as expressions over one value. */
#include <stdlib.h>

#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/field_domains.h"
#include "sql/bind/stored_names.h"
#include "sql/catalog/domain_base.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row_type.h"
#include "sql/parse/parse.h"

const struct domain *domain_of(const struct catalog *c, uint32_t id)
{
    const struct object *o = id == 0 ? NULL : catalog_object_by_id(c, id);

    return o == NULL ? NULL : o->domain;
}

static enum status bind_collated_check(const struct bind_options *opts, enum sql_type type,
                                       uint32_t collation, const struct expr *e, struct bx **out,
                                       struct err *err)
{
    const struct column value = {
        .id = 1, .name = DOMAIN_VALUE, .type = type, .typmod = -1, .collation = collation};
    const struct table row = {.name = "", .columns = &value, .n_columns = 1};

    return bind_check(opts, &row, e, NULL, out, err);
}

enum status bind_value_check(const struct bind_options *opts, enum sql_type type,
                             const struct expr *e, struct bx **out, struct err *err)
{
    return bind_collated_check(opts, type, COLLATION_NONE, e, out, err);
}

static size_t count_rules(const struct catalog *c, const struct domain *d)
{
    size_t n = 0;

    for (int i = 0; d != NULL && i < DOMAIN_DEPTH_MAX; i++, d = domain_of(c, d->over))
        n += d->n_checks + 1;
    return n;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct domain_rule *)a)->name, ((const struct domain_rule *)b)->name);
}

/* Those of one domain, in the order in which PostgreSQL looks at them. */
static enum status add_rules(const struct bind_options *opts, const struct domain *d,
                             struct author author, struct domain_rules *out, struct err *err)
{
    /* In its checks, the value has the collation of the type below the domain. */
    const struct domain *over = domain_of(opts->catalog, d->over);
    size_t first = out->n;
    struct expr *e;
    enum status st = ST_OK;

    for (size_t i = 0; i < d->n_checks; i++) {
        struct domain_rule *r = &out->items[out->n++];

        r->name = d->checks[i].name;
        r->not_valid = d->checks[i].not_valid;
        r->author = author;
        TRY(sql_parse_kept_expr(d->checks[i].sql, opts->mem, &e, err));
        TRY(bind_collated_check(opts, d->base, over != NULL ? over->collation : COLLATION_NONE, e,
                                &r->cond, err));
    }
    qsort(&out->items[first], out->n - first, sizeof *out->items, by_name);
out:
    return st;
}

static enum status add_rules_of(const struct bind_options *opts, const struct object *o,
                                struct domain_rules *out, struct err *err)
{
    struct author author =
        author_of(opts->catalog, o, opts->env != NULL ? opts->env->user : NULL, opts->mem);
    struct bind_options own = *opts;
    struct author_scope *scope;
    enum status st;

    own.field_rules = NULL; /* those are bound for the caller, not for the author */
    own.of_bytes |= catalog_stores_bytes(opts->catalog, o->schema);
    if (author.role == 0)
        return add_rules(&own, o->domain, author, out, err);
    scope = arena_alloc(opts->mem, sizeof *scope);
    author_enter(scope, opts->env, author);
    own.env = &scope->env;
    st = add_rules(&own, o->domain, author, out, err);
    author_leave(scope);
    return st;
}

/* Checks that cast to domains can take exponential time, so only what may run expands them. */
static bool omits_rules(const struct bind_options *opts)
{
    return opts->as_written || opts->loading;
}

/* A value of a domain over a composite type must also satisfy the domains of its fields. */
static enum status add_field_rules(const struct bind_options *opts, enum sql_type base,
                                   struct domain_rules *io, struct err *err)
{
    const struct domain_rules *fields = NULL;
    enum status st = ST_OK;

    if (omits_rules(opts) || io->inner != NULL || !row_type_has_domain(opts->catalog, base))
        return ST_OK;
    TRY(bind_rules_of_fields(opts, base, &fields, err));
    if (fields->of_items) {
        io->inner = fields;
        return ST_OK;
    }
    io->items = ARENA_COPY(opts->mem, io->items, io->n, fields->n);
    for (size_t i = 0; i < fields->n; i++)
        io->items[io->n++] = fields->items[i];
out:
    return st;
}

enum status bind_domain(const struct bind_options *opts, uint32_t id, bool of_items,
                        const struct domain_rules **out, struct err *err)
{
    const struct object *o = catalog_object_by_id(opts->catalog, id);
    const struct domain *d = domain_of(opts->catalog, id);
    struct domain_rules *r = arena_zalloc(opts->mem, sizeof *r);
    enum status st = ST_OK;

    if (d == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "domain %u does not exist", id);
    TRY(check_stored_domain(opts, o, err));
    r->id = id;
    r->of_items = of_items;
    r->name = o->name;
    r->schema = catalog_schema_name(opts->catalog, o->schema);
    r->items = arena_alloc(opts->mem, count_rules(opts->catalog, d) * sizeof *r->items);
    for (int i = 0; d != NULL && i < DOMAIN_DEPTH_MAX; i++, d = domain_of(opts->catalog, d->over)) {
        r->not_null |= d->not_null;
        if (!omits_rules(opts))
            TRY(add_rules_of(opts, catalog_object_by_id(opts->catalog, id), r, err));
        id = d->over;
        if (domain_is_over_items(opts->catalog, d)) {
            TRY(bind_domain(opts, d->over, true, &r->inner, err));
            break;
        }
    }
    TRY(add_field_rules(opts, o->domain->base, r, err));
    *out = r;
out:
    return st;
}

enum status bind_to_domain(struct binder *b, struct bx *e, const struct named_type *to,
                           struct bx **out, struct err *err)
{
    struct bx *x = bx_new(b, BX_TYPMOD, e->type, e->pos);
    struct bind_options opts = *b->opts;
    enum status st;

    opts.uses = NULL; /* what its checks need, the domain does */
    st = bind_domain(&opts, to->domain, to->domain_items, &x->typmodded.domain, err);
    x->typmod = e->typmod;
    x->typmodded.arg = e;
    if (st == ST_OK)
        bx_declare(b, x);
    *out = x;
    return st;
}

enum status bind_param_domain(struct binder *b, enum sql_type declared, struct bx **io,
                              struct err *err)
{
    const struct named_type to = {.domain = type_user_id(declared),
                                  .domain_items = type_is_array(declared)};
    const struct domain *d = domain_of(b->opts->catalog, to.domain);
    enum status st;

    if (d == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "type with OID %u does not exist",
                       type_oid(declared));
    st = coerce_typmod(b, *io, (*io)->type, d->typmod, CAST_ASSIGNMENT, io, err);
    return st == ST_OK ? bind_to_domain(b, *io, &to, io, err) : st;
}

/* A statement need not use a parameter, or may never come to evaluate it. */
enum status bind_param_checks(struct binder *b, struct err *err)
{
    const struct bind_params *p = b->opts->params;
    enum status st = ST_OK;

    for (unsigned i = 0; p != NULL && p->declared != NULL && i < p->n; i++) {
        struct bx *value;

        if (p->declared[i] == p->types[i] || type_user_id(p->declared[i]) == 0)
            continue;
        value = bx_param(b, i, 0);
        TRY(bind_param_domain(b, p->declared[i], &value, err));
        bx_append(b, &b->out->param_checks, &b->out->n_param_checks, value);
    }
out:
    return st;
}
