#include "txn/rpc/request_kinds.h"

#include <stddef.h>

#include "base/check.h"

static const struct {
    const char *name;
    unsigned properties;
} kinds[REQUEST_KIND_END] = {
    [REQUEST_GET] = {"get", KIND_READS | KIND_LOCKS},
    [REQUEST_GETS] = {"get many", KIND_READS | KIND_LOCKS},
    [REQUEST_SCAN] = {"scan", KIND_READS | KIND_LOCKS | KIND_LARGE},
    [REQUEST_LOCK] = {"lock", KIND_LOCKS},
    [REQUEST_COMMIT] = {"commit", KIND_LOCKS | KIND_WRITES},
    [REQUEST_OUTCOME] = {"outcome", 0},
    [REQUEST_LEASE] = {"schema lease", 0},
    [REQUEST_CLOSE] = {"close timestamp", 0},
    [REQUEST_DIGEST] = {"digest", KIND_ANY_REPLICA},
    [REQUEST_CHOSEN] = {"confirm reads", 0},
    [REQUEST_WHERE] = {"find tablet", 0},
    [REQUEST_VOTE] = {"vote", KIND_LOCKS},
    [REQUEST_PREPARE] = {"prepare", KIND_LOCKS | KIND_WRITES | KIND_NAMES_PART},
    [REQUEST_FATE] = {"participant state", KIND_NAMES_PART},
    [REQUEST_DECIDE] = {"decide", KIND_NAMES_PART},
    [REQUEST_KNOWN] = {"forget", KIND_NAMES_PART},
    [REQUEST_SPLIT] = {"split", KIND_LARGE | KIND_NAMES_GENERATION},
    [REQUEST_TABLET] = {"describe tablet", KIND_LARGE},
    [REQUEST_FREEZE] = {"freeze", KIND_LARGE | KIND_NAMES_GENERATION},
    [REQUEST_THAW] = {"thaw", KIND_LARGE | KIND_NAMES_GENERATION},
    [REQUEST_MERGE] = {"merge", KIND_LARGE | KIND_NAMES_GENERATION},
    [REQUEST_VOID] = {"cancel merge", KIND_LARGE | KIND_NAMES_GENERATION},
    [REQUEST_VALIDATE] = {"validate reads", KIND_LARGE | KIND_LOCKS},
    [REQUEST_INTENTS] = {"write intents", KIND_LARGE | KIND_LOCKS | KIND_WRITES},
    [REQUEST_POINT] = {"read index", KIND_LARGE},
    [REQUEST_REACHED] = {"await replica", KIND_LARGE | KIND_ANY_REPLICA},
    [REQUEST_STANDS] = {"check locks", KIND_LARGE | KIND_LOCKS},
    [REQUEST_GATEWAYS] = {"await gateways", KIND_LARGE},
    [REQUEST_ERASE] = {"erase", KIND_LARGE | KIND_ANY_REPLICA},
    [REQUEST_SWEEP] = {"sweep", KIND_LARGE | KIND_ANY_REPLICA},
    [REQUEST_SCANS] = {"scan many", KIND_READS | KIND_LOCKS | KIND_LARGE},
    [REQUEST_LOCK_KEYS] = {"lock many", KIND_LOCKS},
    [REQUEST_CARRIED] = {"find locks", KIND_LARGE | KIND_LOCKS},
    [REQUEST_STAGE] = {"stage writes", KIND_LARGE | KIND_LOCKS | KIND_WRITES},
    [REQUEST_CHANGES] = {"changes", KIND_LARGE},
    [REQUEST_CACHE_LEASE] = {"cache lease", 0},
    [REQUEST_UNLOCK] = {"unlock", KIND_LARGE | KIND_LOCKS},
};

bool request_kind_has(enum request_kind kind, enum request_property property)
{
    if (kind <= 0 || kind >= REQUEST_KIND_END)
        return false; /* the decoder asks before it has rejected the message */
    ASSERT(kinds[kind].name != NULL);
    return (kinds[kind].properties & property) != 0;
}

const char *request_kind_name(enum request_kind kind)
{
    return kind > 0 && kind < REQUEST_KIND_END ? kinds[kind].name : "unknown";
}
