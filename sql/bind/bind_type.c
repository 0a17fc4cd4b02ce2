/* Types as written, and enums as the catalog keeps them in texts: by the ids of types and the codes of labels. */
#include <stdlib.h>

#include "base/arena_array.h"
#include "base/hash.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/field_domains.h"
#include "sql/bind/named.h"
#include "sql/bind/shown_calls.h"
#include "sql/bind/stored_names.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row_type.h"
#include "sql/types/type_name.h"

static bool is_by_id(const struct type_name *name)
{
    return name->schema != NULL && strcmp(name->schema, TYPE_BY_ID_SCHEMA) == 0;
}

enum status bind_type(struct binder *b, const struct type_name *name, struct named_type *out,
                      struct err *err)
{
    enum status st = names_type(b->opts->catalog, b->opts->env->path, name, out, err);
    uint32_t id = st != ST_OK ? 0 : out->domain != 0 ? out->domain : type_mark_id(out->type);
    struct bind_type_use *use;

    if (id == 0)
        return st;
    binder_shared(b)->named = hash_add(binder_shared(b)->named, id);
    bind_note_named(b, id);
    if (!is_by_id(name) && extension_by_id(id) == NULL) {
        const struct object *o = catalog_object_by_id(b->opts->catalog, id);

        st = bind_check_usage(b, o, false, err);
        if (st == ST_OK && o != NULL && o->labels == NULL)
            st = check_stored_name(b, name->schema, o, err);
        if (st == ST_OK && o != NULL && o->table != NULL)
            st = check_stored_row_type(b, name->schema, o, err);
    }
    if (st != ST_OK || b->opts->uses == NULL)
        return st;
    use = arena_alloc(b->mem, sizeof *use);
    *use = (struct bind_type_use){.at = name,
                                  .id = id,
                                  .array = out->domain != 0 ? out->domain_items
                                                            : type_is_array(out->type),
                                  .next = b->opts->uses->types};
    b->opts->uses->types = use;
    return ST_OK;
}

const struct expr *call_of_type(struct binder *b, const struct expr *e)
{
    const struct expr_func *f = &e->func;
    struct qual_name name = {.schema = f->schema, .name = f->name};
    struct expr *cast;

    if (f->args.n != 1 || f->variadic || func_exists(f->schema, f->name) ||
        (strcmp(f->name, "hstore") == 0 && f->args.items[0]->kind != EXPR_CONST &&
         names_find_type(b->opts->catalog, b->opts->env->path, &name) == NULL) ||
        (names_find_type(b->opts->catalog, b->opts->env->path, &name) == NULL &&
         extension_find_type(b->opts->catalog, b->opts->env->path, &name) == TYPE_UNKNOWN))
        return NULL;
    /* Who keeps the tree must find the type in it. */
    cast = b->opts->uses != NULL ? (struct expr *)(uintptr_t)e : arena_alloc(b->mem, sizeof *cast);
    *cast = (struct expr){
        .kind = EXPR_CAST,
        .pos = e->pos,
        .depth = e->depth,
        .cast = {f->args.items[0], {.schema = f->schema, .name = f->name, .pos = e->pos}}};
    return cast;
}

/* Is the cast an enum's value as a kept text has it? Then *out is that value. */
static bool bind_enum_code(struct binder *b, const struct expr *cast, enum sql_type type,
                           struct bx **out)
{
    const struct expr *arg = cast->cast.arg;
    enum sql_type codes = type_is_array(type) ? type_array_of(TYPE_INT8) : TYPE_INT8;
    struct datum v;

    if (!is_by_id(&cast->cast.type) || !type_has_labels(type) || arg->kind != EXPR_CONST ||
        arg->konst.value.type != TYPE_UNKNOWN || arg->konst.value.null ||
        datum_from_text(codes, arg->konst.value.s, b->mem, &v, NULL) != ST_OK)
        return false;
    v.type = type;
    *out = bx_new(b, BX_CONST, type, cast->pos);
    (*out)->konst = v;
    return true;
}

static bool is_null_cast(const struct expr *e)
{
    return e->cast.arg->kind == EXPR_CONST && e->cast.arg->konst.value.null;
}

/* The table or view t of x::t, where bind_row_cast() does the cast; else NULL. */
static const struct object *relation_of_cast(struct binder *b, const struct expr *e)
{
    const struct bind_options *o = b->opts;
    struct named_type type;
    struct err unknown;
    const struct object *relation;

    if (names_type(o->catalog, o->env->path, &e->cast.type, &type, &unknown) != ST_OK)
        return names_row_type(o->catalog, o->env->path, &e->cast.type);
    if (type.domain != 0 || !type_is_composite(type.type) || o->uses == NULL ||
        !o->uses->of_query || !is_null_cast(e))
        return NULL;
    relation = catalog_object_by_id(o->catalog, type_user_id(type.type));
    return relation->composite == NULL ? relation : NULL;
}

/* A cast to the rows of a temporary table, which have no type; or NULL::t in a stored query, which lets t get more columns. */
static enum status bind_row_cast(struct binder *b, struct block *k, const struct expr *e,
                                 const struct object *relation, struct bx **out, struct err *err)
{
    enum sql_type type = names_row_type_number(relation);
    struct bx *arg;
    int32_t shape;
    enum status st = ST_OK;

    if (b->opts->uses != NULL && !(b->opts->uses->of_query && is_null_cast(e)))
        return bind_unsupported(err, e->pos,
                                "a cast to the row type of a temporary table in a definition");
    TRY(check_stored_row_type(b, e->cast.type.schema, relation, err));
    bind_note_use(b, (struct bind_use){.object = relation, .row_type = &e->cast.type});
    TRY(shape_of_relation(b, relation, &shape, err));
    TRY(bind_expr(b, k, e->cast.arg, &arg, err));
    TRY(type != TYPE_UNKNOWN ? coerce(b, arg, type, CAST_EXPLICIT, out, err)
                             : coerce_record(b, arg, shape, CAST_EXPLICIT, out, err));
    if (!is_null_cast(e))
        TRY(bind_cast_domains(b, relation, arg, out, err));
out:
    return st;
}

/* inet_client_addr()::text has the netmask, as the cast of an inet does. A definition that is to be
 * stored gets that step in its text, so that those of earlier releases keep their meaning. */
enum status bind_address_as_inet(struct binder *b, struct expr *call, struct bx **io,
                                 struct err *err)
{
    if (call->kind != EXPR_FUNC || call->func.builtin || !bx_is_address(*io))
        return ST_OK;
    if (b->opts->uses != NULL)
        *call = (struct expr){.kind = EXPR_CAST,
                              .pos = call->pos,
                              .depth = call->depth + 1,
                              .cast = {ARENA_COPY(b->mem, call, 1, 0),
                                       {.schema = "pg_catalog", .name = "inet", .pos = call->pos}}};
    return coerce(b, *io, TYPE_INET, CAST_EXPLICIT, io, err);
}

static bool drops_modifier(const struct bx *e, const struct named_type *to)
{
    return e->kind == BX_VAR && !type_is_record(to->type) && e->typmod >= 0 && to->typmod < 0;
}

enum status bind_cast(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err)
{
    struct bx *arg;
    struct named_type to;
    const struct object *relation = relation_of_cast(b, e);
    enum status st;

    if (relation != NULL)
        return bind_row_cast(b, k, e, relation, out, err);
    st = bind_type(b, &e->cast.type, &to, err);
    if (st != ST_OK && strcmp(e->cast.type.name, "unknown") == 0 && e->cast.arg->kind == EXPR_CONST)
        return bind_expr(b, k, e->cast.arg, out,
                         err); /* as PostgreSQL shows a NULL without a type */
    if (st != ST_OK && b->opts->lenient && is_by_id(&e->cast.type)) {
        bind_note_missing(b, e->cast.type.name);
        return bind_expr(b, k, e->cast.arg, out, err);
    }
    TRY(st);
    if (to.domain == 0 && bind_enum_code(b, e, to.type, out))
        return ST_OK;
    if (e->cast.arg->kind == EXPR_ARRAY && type_is_array(to.type))
        TRY(bind_array(b, k, e->cast.arg, to.type, &arg, err));
    else
        TRY(bind_expr(b, k, e->cast.arg, &arg, err));
    if (to.type == TYPE_TEXT || to.type == TYPE_VARCHAR)
        TRY(bind_address_as_inet(b, e->cast.arg, &arg, err));
    if (arg->literal != NULL && type_user_id(to.type) != 0 && to.domain == 0)
        arg->literal = e; /* is kept with its type */
    /* A value that has the domain already may be older than a check that is NOT VALID. */
    if (to.domain != 0 && arg->decl.domain == to.domain && arg->type == to.type &&
        !b->opts->as_written) {
        *out = arg;
        return ST_OK;
    }
    TRY(coerce_typmod(b, arg, to.type, to.typmod, CAST_EXPLICIT, out, err));
    if (to.domain == 0 && ((*out)->decl.domain != 0 || drops_modifier(*out, &to)))
        bind_relabel(b, to.typmod, out);
    if ((*out)->kind == BX_VAR && !type_is_record(to.type) && !b->opts->as_written) {
        *out = memcpy(arena_alloc(b->mem, sizeof **out), *out, sizeof **out);
        (*out)->typmod = to.typmod; /* varchar(5)::varchar has no limit */
    }
    if (to.domain != 0)
        TRY(bind_to_domain(b, *out, &to, out, err));
    else if (type_is_composite(to.type) && !is_null_cast(e))
        TRY(bind_cast_domains(b, catalog_object_by_id(b->opts->catalog, type_user_id(to.type)), arg,
                              out, err));
    else if (row_type_has_domain(b->opts->catalog, to.type) && !is_null_cast(e))
        TRY(bind_inner_domains(b, out, err));
out:
    return st;
}

void bind_note_missing(struct binder *b, const char *id)
{
    bind_note_use(b, (struct bind_use){.missing = (uint32_t)strtoul(id, NULL, 10)});
}

enum status bind_as_null(struct binder *b, const struct expr *e, struct bx **out)
{
    const char *schema = e->kind == EXPR_FUNC ? e->func.schema : NULL;

    if (b->opts->uses != NULL && schema != NULL &&
        strncmp(schema, NAMES_FUNCTION, strlen(NAMES_FUNCTION)) == 0) {
        struct bind_type_use *use = arena_alloc(b->mem, sizeof *use);

        *use = (struct bind_type_use){
            .id = (uint32_t)strtoul(schema + strlen(NAMES_FUNCTION), NULL, 10),
            .next = b->opts->uses->types,
            .call = &e->func};
        b->opts->uses->types = use;
    }
    *out = bx_const(b, datum_null(TYPE_UNKNOWN), e->pos);
    return ST_OK;
}
