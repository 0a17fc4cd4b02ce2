/* The signatures of meridian.cache_*(). The session carries them out. */
#include "sql/func/func_cache.h"

#include "sql/func/func_effects.h"
#include "sql/func/func_int.h"

static enum status pass(const struct func_env *env, const struct func_cache_call *call,
                        struct arena *mem, struct datum *out, struct err *err)
{
    if (env->catalog == NULL || env->catalog->cache_call == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "the functions of the client cache can only be called in a session");
    if (func_effects_check("use the client cache", err) != ST_OK)
        return ST_REJECT;
    return env->catalog->cache_call(env->catalog->arg, call, mem, out, err);
}

#define PASS(function, kind)                                                    \
    static enum status function(FUNC_ARGS)                                      \
    {                                                                           \
        (void)n;                                                                \
        return pass(env, &(struct func_cache_call){kind, args}, mem, out, err); \
    }
PASS(cache_listen, FUNC_CACHE_LISTEN)
PASS(cache_send, FUNC_CACHE_SEND)
PASS(cache_attach, FUNC_CACHE_ATTACH)
PASS(cache_lease_catalog, FUNC_CACHE_CATALOG)

#define CACHE(function, type, count, ...)                                              \
    {                                                                                  \
        .name = #function, .n_args = (count), .args = {__VA_ARGS__}, .result = (type), \
        .volatility = FUNC_VOLATILE, .call = (function)                                \
    }

static const struct func table[] = {
    CACHE(cache_listen, TYPE_INT8, 1, TYPE_BYTEA),
    CACHE(cache_send, TYPE_BOOL, 2, TYPE_INT8, TYPE_TEXT),
    CACHE(cache_attach, TYPE_BOOL, 3, TYPE_BYTEA, TYPE_INT8, TYPE_INT8),
    CACHE(cache_lease_catalog, TYPE_TEXT, 0, TYPE_UNKNOWN),
};

const struct func_table func_cache_table = {table, sizeof table / sizeof table[0]};
