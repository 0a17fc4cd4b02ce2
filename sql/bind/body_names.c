#include "sql/bind/body_names.h"

#include "base/hash.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/named.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/parse/deparse.h"
#include "sql/types/type_name.h"

struct reader {
    struct binder *binder;
    const struct func_catalog *session;
    struct func_env env;
    struct func_catalog calls;
};

static bool is_found_by_path(enum sql_type reg)
{
    return reg == TYPE_REGCLASS || reg == TYPE_REGTYPE || reg == TYPE_REGCOLLATION ||
           reg == TYPE_REGPROC || reg == TYPE_REGPROCEDURE;
}

/* Returns the text before a function's arguments, or a type's modifiers and brackets. */
static struct bytes leading_name(struct bytes text)
{
    bool is_quoted = false;
    size_t len = 0;

    for (; len < text.len && (is_quoted || (text.ptr[len] != '(' && text.ptr[len] != '[')); len++)
        is_quoted ^= text.ptr[len] == '"';
    return bytes_of(text.ptr, len);
}

static enum status find_relation(const struct catalog *c, const struct search_path *path,
                                 const struct qual_name *name, uint32_t *out, struct err *err)
{
    const struct object *o = names_find(c, path, name);
    const struct index *ix;

    o = o != NULL ? o : names_find_composite(c, path, name);
    *out = o != NULL ? o->id : 0;
    return o != NULL || names_find_index(c, path, name, &ix) != NULL ? ST_OK
                                                                     : names_missing(name, err);
}

/* Records which object the name means in the binder's catalog, and returns its id or 0. Unlike the
 * session's, that catalog has the schema change which is being checked. */
static enum status note_meaning(const struct reader *r, enum sql_type reg,
                                const struct qual_name *name, uint32_t *out, struct err *err)
{
    const struct catalog *c = r->binder->opts->catalog;
    struct named_type type;
    enum status st = ST_OK;
    uint32_t id = 0;

    if (reg == TYPE_REGCLASS) {
        TRY(find_relation(c, r->env.path, name, &id, err));
    } else if (reg == TYPE_REGTYPE) {
        TRY(names_type(c, r->env.path, &(struct type_name){.name = name->name}, &type, err));
        id = type.domain != 0 ? type.domain : type_mark_id(type.type);
    } else if (reg == TYPE_REGCOLLATION) {
        TRY(collation_find(c, r->env.path, name, &id, err));
        id = collation_object_id(id);
    }
    binder_shared(r->binder)->named = hash_add(binder_shared(r->binder)->named, id);
    bind_note_named(r->binder, id);
    *out = id;
out:
    return st;
}

static enum status find_in(const struct reader *r, const char *schema, enum sql_type reg,
                           struct bytes text, int64_t *out, struct err *err)
{
    struct buf qualified = {0};
    enum status st;

    deparse_ident(&qualified, schema);
    buf_put_u8(&qualified, '.');
    buf_put(&qualified, text.ptr, text.len);
    st = r->session->oid_of(r->session->arg, reg, buf_bytes(&qualified), out, err);
    buf_fini(&qualified);
    return st;
}

static enum status oid_of(void *arg, enum sql_type reg, struct bytes text, int64_t *out,
                          struct err *err)
{
    const struct reader *r = arg;
    struct err own, *why = err != NULL ? err : &own;
    enum status st = r->session->oid_of(r->session->arg, reg, text, out, why);
    struct qual_name name;
    uint32_t id = 0;

    if ((st == ST_OK && *out < PG_OID_FIRST_OBJECT) ||
        names_split(leading_name(text), r->binder->mem, &name, NULL) != ST_OK ||
        name.schema != NULL)
        return st;
    if (note_meaning(r, reg, &name, &id, why) != ST_OK)
        return ST_REJECT;
    /* As in a session, a table comes before an index or a type of its name in an earlier schema. */
    if (reg == TYPE_REGCLASS && id != 0) {
        *out = pg_oid(id);
        return ST_OK;
    }
    if (find_in(r, r->env.path->schemas[0], reg, text, out, why) == ST_OK)
        return ST_OK;
    return find_in(r, CATALOG_SCHEMA, reg, text, out, why);
}

const struct func_env *body_names_env(struct binder *b, const struct func_env *env,
                                      enum sql_type type)
{
    struct reader *r;

    if (!b->opts->stored || !b->opts->by_names || env->catalog == NULL || env->path == NULL ||
        !is_found_by_path(type_is_array(type) ? type_item_of(type) : type))
        return env;
    r = arena_alloc(b->mem, sizeof *r);
    *r = (struct reader){b, env->catalog, *env, {.oid_of = oid_of, .arg = r}};
    r->env.catalog = &r->calls;
    return &r->env;
}
