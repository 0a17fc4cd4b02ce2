#include "sql/expr/constant_text.h"

#include "sql/limits.h"
#include "sql/types/cast.h"
#include "sql/types/type_catalog.h"

struct naming {
    const struct func_env *env;
    size_t bytes;
    bool has_stopped;
};

/* Output cannot fail, so the remaining items are printed as numbers, which is quick. */
static enum status name_until_stopped(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                                      struct bytes *out)
{
    struct naming *n = arg;
    enum status st;

    n->has_stopped =
        n->has_stopped || n->bytes > LIMIT_VALUE_BYTES || limit_time(n->env, NULL) != ST_OK;
    if (n->has_stopped)
        return ST_NOTFOUND;
    st = n->env->catalog->name_of(n->env->catalog->arg, reg, oid, mem, out);
    n->bytes += st == ST_OK ? out->len : 0;
    return st;
}

bool constant_text(const struct datum *v, const struct func_env *env, struct arena *mem,
                   struct bytes *out)
{
    struct naming naming = {.env = env};
    const struct func_catalog names = {.arg = &naming, .name_of = name_until_stopped};
    struct func_env own;
    struct bytes text;

    if (env == NULL || env->catalog == NULL) {
        *out = datum_output_exact(v, env, mem);
        return true;
    }
    own = *env;
    own.catalog = &names; /* output needs nothing else of the catalog */
    text = datum_output_exact(v, &own, mem);
    if (!naming.has_stopped)
        *out = text;
    return !naming.has_stopped;
}
