/* What a transaction holds at a leader elsewhere is given up by a message, which is sent again until it has an answer: lost, it would leave
 * rows locked until the leader takes the silence for the end, TXN_IDLE_TIMEOUT_S later. Where another one leads by then, that one is told. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

struct release {
    struct txn_space *s;
    node_id node;
    group_id group; /* 0: whichever it leads */
    struct txn_id id;
    unsigned n_tries;
    int64_t until_mono;   /* then the leader has dropped it by itself */
    struct release *next; /* in space.releases, waiting to be sent again */
};

static void release_free(struct release *r)
{
    struct txn_space *s = r->s;

    free(r);
    s->n_releases--;
    space_work_ended(s);
}

/* Returns false if the space has stopped. */
static bool keep_for_next_tick(struct release *r)
{
    struct txn_space *s = r->s;
    bool keeps;

    pthread_mutex_lock(&s->mu);
    keeps = !atomic_load(&s->stopped);
    if (keeps) {
        r->next = s->releases;
        s->releases = r;
    }
    pthread_mutex_unlock(&s->mu);
    return keeps;
}

static void on_answer(void *arg, enum status st, struct bytes payload, const struct err *err)
{
    struct release *r = arg;

    (void)payload;
    (void)err; /* the connection was lost, or the answer: either way it is said again */
    if (st == ST_OK || space_mono(r->s) >= r->until_mono || !keep_for_next_tick(r))
        release_free(r);
}

bool space_release_here(struct txn_space *s, group_id group, struct txn_id id)
{
    struct group *g = group == 0 ? NULL : store_group(s->o.store, group);

    if (group != 0)
        return g == NULL || leader_rollback(space_leader(g), id);
    while ((g = store_next_group(s->o.store, g)) != NULL)
        if (!leader_rollback(space_leader(g), id) && leader_has_handed(space_leader(g), id))
            space_release(s, s->o.node, group_number(g), id);
    return true;
}

static void send(struct release *r)
{
    struct buf b = {0};

    /* What is known here of who leads may be old, for good. */
    if (r->group != 0 && r->n_tries++ % 2 == 0)
        r->node = space_leader_of(r->s, r->group, r->node);
    else if (r->group != 0)
        r->node = routes_anybody(&r->s->routes, r->n_tries / 2);
    if (r->node == r->s->o.node || r->node == 0) {
        on_answer(r, space_release_here(r->s, r->group, r->id) ? ST_OK : ST_RETRY,
                  bytes_of(NULL, 0), NULL);
        return;
    }
    wire_put_ids_begin(&b);
    buf_put_u64(&b, r->group);
    wire_put_id(&b, r->id);
    space_call(r->s, r->node, RPC_CONSENSUS, WIRE_ROLLBACK, buf_bytes(&b),
               space_mono(r->s) + space_word_ns(r->s, r->node), (struct rpc_done){on_answer, r});
    buf_fini(&b);
}

void space_release(struct txn_space *s, node_id node, group_id group, struct txn_id id)
{
    struct release *r = xmalloc(sizeof *r);

    *r = (struct release){
        .s = s,
        .node = node,
        .group = group,
        .id = id,
        .until_mono = space_mono(s) + TXN_IDLE_TIMEOUT_S * (int64_t)NS_PER_S,
    };
    s->n_releases++; /* first, so that a thread that closes the space waits for it */
    if (atomic_load(&s->stopped))
        release_free(r);
    else
        send(r);
}

static struct release *take_all(struct txn_space *s)
{
    struct release *all;

    pthread_mutex_lock(&s->mu);
    all = s->releases;
    s->releases = NULL;
    pthread_mutex_unlock(&s->mu);
    return all;
}

void space_release_again(struct txn_space *s)
{
    for (struct release *r = take_all(s), *next; r != NULL; r = next) {
        next = r->next;
        send(r);
    }
}

void space_drop_releases(struct txn_space *s)
{
    for (struct release *r = take_all(s), *next; r != NULL; r = next) {
        next = r->next;
        release_free(r);
    }
}
