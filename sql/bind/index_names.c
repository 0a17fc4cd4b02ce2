#include "sql/bind/index_names.h"

#include <string.h>

#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/types/type_ops.h"

struct reader {
    struct index_names how;
    struct arena *mem;
    struct func_env env;
    struct func_catalog calls;
};

static int64_t index_oid(const struct reader *r, struct bytes text)
{
    const struct table *t = NULL;
    const struct index *ix = NULL;
    struct qual_name name;

    if (names_split(text, r->mem, &name, NULL) == ST_OK)
        t = names_find_index(r->how.catalog, r->how.env->path, &name, &ix);
    return t != NULL ? pg_part_oid(r->how.catalog, t, ix->id) : 0;
}

static enum status oid_of(void *arg, enum sql_type reg, struct bytes text, int64_t *out,
                          struct err *err)
{
    const struct reader *r = arg;
    const struct func_catalog *session = r->how.env->catalog;
    struct err own, *why = err != NULL ? err : &own;
    enum status st = session->oid_of(session->arg, reg, text, out, why);

    if (st == ST_OK)
        return st;
    if (r->how.stored && strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0)
        *out = index_oid(r, text);
    else if (strcmp(why->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 ||
             strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0)
        *out = 0;
    else
        return st;
    return *out != 0 || r->how.missing_is_none ? ST_OK : st;
}

const struct func_env *index_names_env(struct index_names how, enum sql_type type,
                                       struct arena *mem)
{
    struct reader *r;

    if ((type != TYPE_REGCLASS && type != TYPE_ARRAY_OF(REGCLASS)) || how.env == NULL ||
        how.env->catalog == NULL || !(how.stored || how.missing_is_none))
        return how.env;
    r = arena_alloc(mem, sizeof *r);
    *r = (struct reader){how, mem, *how.env, {.oid_of = oid_of, .arg = r}};
    r->env.catalog = &r->calls;
    return &r->env;
}
