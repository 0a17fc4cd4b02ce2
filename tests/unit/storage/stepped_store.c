#include "stepped_store.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/group/group_int.h"
#include "storage/mvcc/mvcc.h"

enum { KEY_LEN = 9, ROUNDS_MAX = 20000 };

struct put {
    struct command command; /* first, so that the callback finds the rest */
    struct stepped_store *store;
    struct buf body;
};

static struct tt_interval now(void *arg, int64_t *out_mono_ns)
{
    const struct stepped_store *s = arg;
    tstamp ts = 1700000000LL * NS_PER_S + s->mono;

    *out_mono_ns = s->mono;
    return (struct tt_interval){ts, ts + NS_PER_US};
}

static void send(void *arg, node_id to, enum rpc_channel ch, uint16_t type, struct bytes payload)
{
    (void)arg, (void)to, (void)ch, (void)type, (void)payload;
    ASSERT(!"the node has no peers");
}

static void stepped(void *arg, group_id group, const struct paxos_out *out)
{
    (void)arg, (void)group, (void)out;
}

static void trace(void *arg, group_id group, const char *line)
{
    (void)arg, (void)group, (void)line;
}

static void on_fatal(void *arg, const struct err *err)
{
    (void)arg;
    check_failed(err->msg, err->file, err->line);
}

static bool leads_all(struct stepped_store *s)
{
    for (group_id id = 1; id <= s->n_groups; id++)
        if (group_term(store_group(s->store, id)) == 0)
            return false;
    return true;
}

static bool is_finished(struct stepped_store *s)
{
    for (struct group *g = NULL; (g = store_next_group(s->store, g)) != NULL;)
        if (tablet_applied(g->tablet) < g->view.last)
            return false;
    return s->n_done == s->n_proposed && leads_all(s);
}

void stepped_open(struct stepped_store *s)
{
    static const node_id voter = 1;
    struct store_options o = s->options;
    struct bytes cuts[STEPPED_GROUPS_MAX];
    uint8_t letters[STEPPED_GROUPS_MAX];
    struct err err;

    ASSERT(s->n_groups <= STEPPED_GROUPS_MAX);
    if (s->n_groups == 0)
        s->n_groups = STEPPED_GROUPS;
    for (size_t i = 0; i < s->n_groups - 1; i++) {
        letters[i] = (uint8_t)('b' + i);
        cuts[i] = bytes_of(&letters[i], 1);
    }
    if (s->disk == NULL)
        s->disk = memdisk_new(1);
    s->mono += NS_PER_S;
    s->env = (struct store_hand){s, now, send, stepped, trace, 1};
    o.memdisk = s->disk;
    o.cluster = "stepped";
    o.node = voter;
    o.voters = &voter;
    o.n_voters = 1;
    o.cuts = cuts;
    o.n_cuts = s->n_groups - 1;
    o.hand = &s->env;
    o.on_fatal = on_fatal;
    if (store_open(&o, &s->store, &err) != ST_OK)
        on_fatal(s, &err);
    stepped_finish(s);
}

void stepped_crash(struct stepped_store *s)
{
    memdisk_crash(s->disk);
    store_step_end(s->store);
    store_close(s->store);
    s->store = NULL;
}

void stepped_free(struct stepped_store *s)
{
    stepped_crash(s);
    memdisk_free(s->disk);
}

static void on_done(struct command *c, enum status st)
{
    struct put *put = (struct put *)c;

    ASSERT(st == ST_OK);
    put->store->n_done++;
    buf_fini(&put->body);
    free(put);
}

static struct bytes key_of(group_id group, uint32_t number, uint8_t out[static KEY_LEN])
{
    out[0] = (uint8_t)('a' + group - 1);
    for (int i = 1; i < KEY_LEN; i++, number /= 10)
        out[KEY_LEN - i] = (uint8_t)('0' + number % 10);
    return bytes_of(out, KEY_LEN);
}

/* Gives the record its timestamp, and an id unless it has one. Returns the id. */
static struct txn_id propose(struct stepped_store *s, group_id group, struct record rec)
{
    struct group *g = store_group(s->store, group);
    struct put *put = xcalloc(1, sizeof *put);
    int64_t mono;
    tstamp ts = now(s, &mono).latest;
    enum status st;

    ts = ts > g->queued_ts ? ts : g->queued_ts + 1;
    rec.ts = s->last_ts = ts > s->last_ts ? ts : s->last_ts + 1;
    rec.until = TSTAMP_MAX;
    if (rec.id.start == 0)
        rec.id = (struct txn_id){.start = rec.ts, .gateway = 1, .counter = s->n_proposed};
    s->n_proposed++;
    record_encode(&put->body, &rec);
    put->store = s;
    put->command = (struct command){
        .body = buf_bytes(&put->body), .ts = rec.ts, .term = group_term(g), .done = on_done};
    st = group_propose(g, &put->command, NULL);
    ASSERT(st == ST_OK);
    return rec.id;
}

void stepped_propose(struct stepped_store *s, group_id group, size_t len, uint8_t fill)
{
    uint8_t key[KEY_LEN], *value = memset(xmalloc(len), fill, len);
    struct record_write write = {.key = key_of(group, s->n_proposed, key), .value = {value, len}};

    (void)propose(s, group,
                  (struct record){.kind = RECORD_COMMIT, .writes = &write, .n_writes = 1});
    free(value);
}

void stepped_propose_intent(struct stepped_store *s, group_id group)
{
    uint8_t key[KEY_LEN];
    struct record_write write = {.key = key_of(group, s->n_proposed, key), .value = bytes_str("v")};
    struct txn_id id = propose(
        s, group,
        (struct record){.kind = RECORD_INTENTS, .number = 1, .writes = &write, .n_writes = 1});

    (void)propose(s, group, (struct record){.kind = RECORD_COMMIT, .id = id, .ahead = {id, 1, 1}});
}

void stepped_round(struct stepped_store *s)
{
    int64_t wake;

    s->mono += NS_PER_MS;
    (void)store_step_round(s->store, &wake); /* the caller decides on the next round */
}

void stepped_sync(struct stepped_store *s)
{
    struct err err;

    if (store_step_log_take(s->store) && store_step_log_write(s->store, &err) != ST_OK)
        on_fatal(s, &err);
}

void stepped_finish(struct stepped_store *s)
{
    for (int i = 0; !is_finished(s); i++) {
        ASSERT(i < ROUNDS_MAX);
        stepped_round(s);
        stepped_sync(s);
    }
}

void stepped_idle(struct stepped_store *s, int seconds)
{
    enum { STEPS_PER_S = 10 };

    for (int i = 0; i < seconds * STEPS_PER_S; i++) {
        if (s->mono >= s->maintenance_mono)
            s->maintenance_mono = s->mono + store_step_upkeep(s->store);
        s->mono += NS_PER_S / STEPS_PER_S - NS_PER_MS;
        stepped_round(s);
        stepped_sync(s);
    }
}

bool stepped_has_row(struct stepped_store *s, group_id group, uint32_t number)
{
    struct mvcc_read seen = {0};
    uint8_t key[KEY_LEN];
    struct bytes value;
    struct arena mem;
    enum status st;
    tstamp ts;

    arena_init(&mem, 0);
    st = mvcc_get(store_engine(s->store), key_of(group, number, key), TSTAMP_MAX / 2, &mem, &value,
                  &ts, &seen, NULL);
    arena_fini(&mem);
    return st == ST_OK;
}
