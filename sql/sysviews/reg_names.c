#include "sql/sysviews/reg_names.h"

#include "base/text.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/func/func_poly.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_name.h"

static struct bytes show_relation(const struct pg_relation *r, struct arena *mem)
{
    struct buf out = {0};

    if (!r->visible) {
        deparse_ident(&out, r->schema);
        buf_put(&out, ".", 1);
    }
    deparse_ident(&out, r->name);
    return buf_finish_bytes(&out, mem);
}

static struct bytes builtin_signature(enum sql_type reg, int64_t oid, struct arena *mem)
{
    const char *name = reg == TYPE_REGOPER ? pg_oper_name(oid)
                                           : pg_signature_text(oid, reg == TYPE_REGOPERATOR, mem);
    size_t n = 1;

    if (name == NULL)
        return (struct bytes){0};
    if (reg == TYPE_REGOPER)
        (void)pg_oper_named(bytes_str(name), &n);
    return bytes_str(n == 1 ? name : arena_printf(mem, "pg_catalog.%s", name));
}

static const char *schema_by_oid(const struct catalog *c, int64_t oid)
{
    const struct object *o = catalog_object_by_id(c, pg_id(oid));

    if (oid == PG_OID_CATALOG || oid == PG_OID_INFO)
        return oid == PG_OID_CATALOG ? "pg_catalog" : "information_schema";
    if (o != NULL)
        return o->kind == OBJECT_SCHEMA ? o->name : NULL;
    return oid == PG_OID_PUBLIC ? CATALOG_SCHEMA : NULL;
}

static enum status collation_name_of(const struct catalog *c, const struct func_env *env,
                                     int64_t oid, struct arena *mem, struct bytes *out)
{
    struct named_collation k;

    if (oid == 0 || !collation_by_id(c, (uint32_t)oid, &k))
        return ST_NOTFOUND;
    *out = bytes_str(collation_show(c, env->path, k.id, mem));
    return ST_OK;
}

enum status reg_name(const struct catalog *c, const struct func_env *env, enum sql_type reg,
                     int64_t oid, struct arena *mem, struct bytes *out)
{
    struct pg_relation r = {.visible = true};
    enum sql_type type = type_by_oid((uint32_t)oid);
    const char *pseudo = func_polymorphic_name(oid);
    const struct object *o = catalog_object_by_id(c, pg_id(oid));

    if (pseudo == NULL)
        pseudo = func_result_only_name(oid);
    if (reg == TYPE_REGTYPE && pseudo != NULL) {
        *out = bytes_str(pseudo);
        return ST_OK;
    }
    if (reg == TYPE_REGTYPE && type == TYPE_UNKNOWN && virtual_pg_by_row_type(oid) != NULL) {
        const struct virtual_table *v = virtual_pg_by_row_type(oid);

        *out = bytes_str(strcmp(v->schema, "pg_catalog") == 0
                             ? v->name
                             : arena_printf(mem, "%s.%s", v->schema, v->name));
        return ST_OK;
    }
    if (reg == TYPE_REGTYPE) {
        if (type_user_id(type) != 0 && catalog_object_by_id(c, type_user_id(type)) == NULL)
            return ST_NOTFOUND;
        if (type_is_of_extension(type) &&
            extension_installed(c, extension_by_id(type_mark_id(type))) == NULL)
            return ST_NOTFOUND;
        *out =
            bytes_str(names_show_types(c, env->path, arena_strdup(mem, type_called(type).s), mem));
        return type == TYPE_UNKNOWN && oid != type_info(type)->oid ? ST_NOTFOUND : ST_OK;
    }
    if (reg == TYPE_REGCLASS) {
        if (!pg_relation(c, env->path, oid, &r))
            return ST_NOTFOUND;
    } else if (o != NULL && o->function != NULL && reg == TYPE_REGPROCEDURE) {
        *out = bytes_str(names_show(c, env->path, o, mem));
        return ST_OK;
    } else if (o != NULL && o->function != NULL && reg == TYPE_REGPROC) {
        r.schema = names_shown(c, env->path, o).schema;
        r.name = o->name;
        r.visible = r.schema == NULL;
    } else {
        if (reg == TYPE_REGPROCEDURE || reg == TYPE_REGOPER || reg == TYPE_REGOPERATOR) {
            *out = builtin_signature(reg, oid, mem);
            return out->ptr == NULL ? ST_NOTFOUND : ST_OK;
        }
        if (reg == TYPE_REGCOLLATION)
            return collation_name_of(c, env, oid, mem, out);
        r.name = reg == TYPE_REGPROC        ? pg_proc_name(oid, mem)
                 : reg == TYPE_REGNAMESPACE ? schema_by_oid(c, oid)
                                            : shared_role_shown(c, env->user, pg_role_id(oid), mem);
        if (r.name == NULL)
            return ST_NOTFOUND;
    }
    *out = show_relation(&r, mem);
    return ST_OK;
}

/* An object that the transaction has created may be missing. */
static enum status past_name_of(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                                struct bytes *out)
{
    struct past_names *n = arg;
    const struct func_catalog *today = n->session->catalog;

    if (n->view == NULL || n->view->version != n->all->version) {
        catalog_unref(n->view);
        n->view = catalog_of_database((struct catalog *)(uintptr_t)n->all, n->database);
    }
    return reg_name(n->view, n->session, reg, oid, mem, out) == ST_OK
               ? ST_OK
               : today->name_of(today->arg, reg, oid, mem, out);
}

const struct func_env *past_names_env(struct past_names *n, const struct func_env *session,
                                      const struct catalog *all, uint32_t database)
{
    if (session->catalog == NULL)
        return session;
    n->session = session;
    n->all = all;
    n->database = database;
    n->printer = (struct func_catalog){.name_of = past_name_of, .arg = n};
    n->env = *session;
    n->env.catalog = &n->printer;
    return &n->env;
}

void past_names_fini(struct past_names *n)
{
    catalog_unref(n->view);
}
