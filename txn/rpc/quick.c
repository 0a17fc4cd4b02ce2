#include "txn/rpc/quick.h"

#include "storage/engine/engine_warm.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum { QUICK_BYTES_MAX = 4096, QUICK_KEYS_MAX = 8 };

/* A read index request (T22) reads nothing. The others might wait for the disk. */
bool quick_is_candidate(struct txn_space *s, struct bytes request)
{
    if (wire_is_kind(request, REQUEST_POINT))
        return true;
    return (wire_is_kind(request, REQUEST_GET) ||
            (request.len <= QUICK_BYTES_MAX &&
             (wire_is_kind(request, REQUEST_GETS) || wire_is_kind(request, REQUEST_LOCK) ||
              wire_is_kind(request, REQUEST_COMMIT) || wire_is_kind(request, REQUEST_PREPARE)))) &&
           engine_is_warm(s->engine);
}

bool quick_is_request(struct txn_space *s, const struct request *rq)
{
    struct group *g;
    bool below;

    if (rq->kind == REQUEST_POINT)
        return true;
    if (rq->n_items + rq->n_spans + rq->commit.n_writes > QUICK_KEYS_MAX ||
        rq->commit.ahead.count != 0 || rq->commit.schema)
        return false;
    for (size_t i = 0; i < rq->n_spans; i++) {
        if (!key_span_is_single(rq->spans[i]))
            return false;
    }
    g = store_group_at(s->o.store, request_key(rq, &below));
    return g != NULL && !tablet_has_intents(group_tablet(g));
}
