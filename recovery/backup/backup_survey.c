#include "recovery/backup/backup_survey.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/text.h"
#include "recovery/backup/backups_int.h"
#include "recovery/backup/key_agreement.h"
#include "storage/store.h"

enum { SURVEY_TIMEOUT_S = 3, FLAG_LEADS = 1, FLAG_ALONE = 2 };

/* The surveyed node's side */

static void track_changed_keys(struct backups *b, int64_t track_ns, tstamp trim_ts)
{
    int64_t until = mono_now() + track_ns;
    /* Another schedule may need older entries, so they stay while there is room. */
    bool trim = atomic_load(&b->changed_keys.used_bytes) > b->changed_keys.max_bytes / 2;

    pthread_mutex_lock(&b->mu);
    if (until > b->track_until_mono)
        b->track_until_mono = until;
    for (struct group *g = NULL; (g = store_next_group(b->o.store, g)) != NULL;) {
        struct changed_keys *list = tablet_changed_keys(group_tablet(g));

        changed_keys_track(list, &b->changed_keys);
        if (trim)
            changed_keys_trim(list, trim_ts);
    }
    pthread_mutex_unlock(&b->mu);
}

void backup_end_tracking(struct backups *b, int64_t now_mono)
{
    pthread_mutex_lock(&b->mu);
    if (b->track_until_mono != 0 && b->track_until_mono <= now_mono) {
        for (struct group *g = NULL; (g = store_next_group(b->o.store, g)) != NULL;)
            changed_keys_track(tablet_changed_keys(group_tablet(g)), NULL);
        b->track_until_mono = 0;
    }
    pthread_mutex_unlock(&b->mu);
}

static void put_replica(const struct backups *b, struct group *g, struct buf *out)
{
    struct tablet *t = group_tablet(g);
    const struct tablet_range *range = tablet_range(t);
    struct group_report report;

    if (range->none || !group_is_member(g) || !tablet_usable(t) || tablet_is_witness(t))
        return;
    group_describe(g, &report);
    buf_put_bytes(out, range->start);
    buf_put_bytes(out, range->end);
    buf_put_u8(out, (report.leader == b->o.node ? FLAG_LEADS : 0) |
                        (report.n_members == 1 ? FLAG_ALONE : 0));
}

enum status backup_serve_survey(struct backups *b, struct rd *in, struct buf *out, struct err *err)
{
    struct destination *destination;
    const char *name;
    int64_t track_ns;
    tstamp trim_ts;
    node_id sender;
    struct bytes keys;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    name = rd_text(in, &mem);
    track_ns = (int64_t)rd_u64(in);
    trim_ts = (tstamp)rd_u64(in);
    sender = rd_u32(in);
    keys = rd_bytes(in);
    TRY(in->bad ? backups_malformed("backup survey", err) : ST_OK);
    TRY(destinations_find(b->o.destinations, name, &destination, err));
    TRY(key_agreement_check(destination, keys, sender, err));
    if (track_ns > 0)
        track_changed_keys(b, track_ns, trim_ts);
    buf_put_bytes(out, bytes_str(b->region));
    for (struct group *g = NULL; (g = store_next_group(b->o.store, g)) != NULL;)
        put_replica(b, g, out);
out:
    arena_fini(&mem);
    return st;
}

/* The job's side */

static int by_start(const void *a, const void *b)
{
    const struct surveyed_replica *x = a, *y = b;

    return bytes_cmp(x->span.start, y->span.start);
}

static int by_node(const void *a, const void *b)
{
    const struct surveyed_node *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

static struct surveyed_replica read_replica(struct rd *in)
{
    struct surveyed_replica replica;
    uint8_t flags;

    replica.span = key_span_read(in);
    flags = rd_u8(in);
    replica.leads = (flags & FLAG_LEADS) != 0;
    replica.alone = (flags & FLAG_ALONE) != 0;
    return replica;
}

static void read_node(const struct job_reply *reply, struct arena *mem, struct surveyed_node *out)
{
    struct rd in, counter;
    size_t n = 0;

    *out =
        (struct surveyed_node){reply->node, reply->answered, reply->st, reply->err, .region = ""};
    if (reply->st != ST_OK)
        return;
    in = rd_of(reply->payload);
    out->region = rd_text(&in, mem);
    for (counter = in; !counter.bad && rd_left(&counter) > 0; n++)
        (void)read_replica(&counter);
    if (counter.bad) {
        out->st = backups_malformed("reply to a backup survey", &out->err);
        return;
    }
    out->replicas = arena_alloc(mem, (n + 1) * sizeof *out->replicas);
    while (out->n_replicas < n)
        out->replicas[out->n_replicas++] = read_replica(&in);
    qsort(out->replicas, n, sizeof *out->replicas, by_start);
}

static void put_keys(const struct backups *b, const char *name, struct buf *out)
{
    struct destination *destination;
    struct buf keys = {0};
    struct err ignored; /* this node's own answer reports it */

    if (destinations_find(b->o.destinations, name, &destination, &ignored) == ST_OK)
        key_agreement_describe(destination, &keys);
    buf_put_u32(out, b->o.node);
    buf_put_bytes(out, buf_bytes(&keys));
    buf_fini(&keys);
}

enum status backup_survey(struct backups *b, const struct backup_survey_options *options,
                          struct arena *mem, struct backup_survey *out, struct err *err)
{
    struct job_calls *calls = job_calls_new(b->rpc);
    node_id ids[STORE_NODES_MAX];
    size_t n = store_node_ids(b->o.store, ids);
    struct surveyed_node *nodes = arena_alloc(mem, n * sizeof *nodes);
    struct job_reply reply;
    struct buf request = {0};
    enum status st = ST_OK;

    buf_put_u8(&request, BACKUP_REQUEST_SURVEY);
    buf_put_bytes(&request, bytes_str(options->destination));
    buf_put_u64(&request, (uint64_t)options->track_ns);
    buf_put_u64(&request, (uint64_t)options->trim_ts);
    put_keys(b, options->destination, &request);
    for (size_t i = 0; i < n; i++)
        job_calls_send(calls, ids[i], buf_bytes(&request), SURVEY_TIMEOUT_S * (int64_t)NS_PER_S);
    for (size_t i = 0; i < n; i++) {
        TRY(job_calls_next(calls, options->cancel, mem, &reply, err));
        read_node(&reply, mem, &nodes[i]);
    }
    qsort(nodes, n, sizeof *nodes, by_node);
    *out = (struct backup_survey){nodes, n};
out:
    job_calls_free(calls);
    buf_fini(&request);
    return st;
}

const struct surveyed_replica *surveyed_replica_at(const struct surveyed_node *node,
                                                   struct bytes key)
{
    size_t low = 0, high = node->n_replicas;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(node->replicas[middle].span.start, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == 0 || !key_span_contains(node->replicas[low - 1].span, key))
        return NULL;
    return &node->replicas[low - 1];
}
