/* Types as written, and enums as the catalog keeps them in texts: by the ids of types and the codes of labels. */
#include "sql/bind/bind_int.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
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

    if (id == 0 || is_by_id(name))
        return st;
    if (extension_by_id(id) == NULL)
        st = bind_check_usage(b, catalog_object_by_id(b->opts->catalog, id), false, err);
    if (st != ST_OK || b->opts->uses == NULL)
        return st;
    use = arena_alloc(b->mem, sizeof *use);
    *use = (struct bind_type_use){name, id,
                                  out->domain != 0 ? out->domain_items : type_is_array(out->type),
                                  b->opts->uses->types, NULL};
    b->opts->uses->types = use;
    return ST_OK;
}

const struct expr *call_of_type(struct binder *b, const struct expr *e)
{
    const struct expr_func *f = &e->func;
    struct qual_name name = {.schema = f->schema, .name = f->name};
    struct expr *cast;

    if (f->args.n != 1 || f->variadic || func_exists(f->schema, f->name) ||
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

bool bind_enum_code(struct binder *b, const struct expr *cast, enum sql_type type, struct bx **out)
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
