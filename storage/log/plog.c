#include "storage/log/plog.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "base/frame.h"
#include "storage/log/seglog_int.h"

static void put_ballot(struct buf *b, struct ballot ballot)
{
    buf_put_u64(b, ballot.round);
    buf_put_u32(b, ballot.node);
}

static struct ballot get_ballot(struct rd *r)
{
    struct ballot b;

    b.round = rd_u64(r);
    b.node = rd_u32(r);
    return b;
}

/* The checksum covers the slot too: a row that turns up under another key is damage. */
static uint32_t entry_checksum(slot_no slot, const uint8_t *ballot12, uint8_t kind,
                               struct bytes payload)
{
    uint8_t be[8];
    uint32_t crc;

    be64_put(be, slot);
    crc = crc32c(0, be, sizeof be);
    crc = crc32c(crc, ballot12, 12);
    if (kind != PAXOS_ENTRY_COMMANDS)
        crc = crc32c(crc, &kind, 1);
    return payload.len == 0 ? crc : crc32c(crc, payload.ptr, payload.len);
}

/* Begins a row whose value is appended by the caller; end_row sets its length. */
static size_t begin_row(struct buf *rows, const struct row_key *key)
{
    size_t at;

    buf_put_u8(rows, (uint8_t)key->len);
    at = rows->len;
    buf_put_u32(rows, 0);
    buf_put(rows, key->b, key->len);
    return at;
}

static void end_row(struct buf *rows, size_t at, const struct row_key *key)
{
    buf_set_u32(rows, at, (uint32_t)(rows->len - at - 4 - key->len));
}

void plog_add_entry(struct buf *rows, group_id group, const struct paxos_entry *entry)
{
    struct row_key key = entry_key(group, entry->slot);
    size_t at = begin_row(rows, &key), ballot_at;
    uint8_t kind = (uint8_t)entry->kind;

    buf_put_u8(rows, kind == PAXOS_ENTRY_COMMANDS ? PLOG_FORMAT : PLOG_FORMAT_KIND);
    ballot_at = rows->len;
    put_ballot(rows, entry->ballot);
    buf_put_u32(rows, entry_checksum(entry->slot, rows->ptr + ballot_at, kind, entry->payload));
    if (kind != PAXOS_ENTRY_COMMANDS)
        buf_put_u8(rows, kind);
    buf_put(rows, entry->payload.ptr, entry->payload.len);
    end_row(rows, at, &key);
}

void plog_add_hard(struct buf *rows, group_id group, const struct paxos_hard *hard)
{
    struct row_key key = group_key(ROW_HARD, group);
    size_t at = begin_row(rows, &key);

    buf_put_u8(rows, PLOG_FORMAT_KIND);
    put_ballot(rows, hard->promised);
    put_ballot(rows, hard->released);
    buf_put_u64(rows, hard->config_slot);
    paxos_config_encode(rows, &hard->config);
    end_row(rows, at, &key);
}

void plog_add_head(struct buf *rows, group_id group, const struct paxos_head *head)
{
    struct row_key key = group_key(ROW_HEAD, group);
    size_t at = begin_row(rows, &key);

    buf_put_u8(rows, PLOG_FORMAT);
    buf_put_u64(rows, head->first);
    put_ballot(rows, head->before);
    end_row(rows, at, &key);
}

void plog_add_chosen(struct buf *rows, group_id group, slot_no chosen)
{
    struct row_key key = group_key(ROW_CHOSEN, group);
    size_t at = begin_row(rows, &key);

    buf_put_u8(rows, PLOG_FORMAT);
    buf_put_u64(rows, chosen);
    end_row(rows, at, &key);
}

void plog_add_mark(struct buf *rows, uint64_t n)
{
    struct row_key key = node_key(ROW_MARK);
    size_t at = begin_row(rows, &key);

    buf_put_u64(rows, n);
    end_row(rows, at, &key);
}

void plog_add_cut(struct buf *rows, group_id group, slot_no from, slot_no to)
{
    buf_put_u8(rows, 0);
    buf_put_u64(rows, group);
    buf_put_u64(rows, from);
    buf_put_u64(rows, to);
}

static enum status damaged(struct err *err, const char *what, group_id group, slot_no slot)
{
    (void)err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                  "consensus log: %s, group %llu, slot %llu", what, (unsigned long long)group,
                  (unsigned long long)slot);
    if (err != NULL)
        (void)err_hint(err, "The store is damaged. Start an empty node under a new id, and use "
                            "\"meridian node replace\".");
    return ST_FATAL;
}

static enum status parse_identity(struct bytes row, struct plog_identity *out, struct err *err)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);
    struct bytes uuid = rd_raw(&r, sizeof out->uuid);
    struct bytes cluster;

    if (!r.bad && format != PLOG_FORMAT && format != PLOG_FORMAT_STARTS)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "the store has format %u, but this server supports formats up to %d", format,
                       PLOG_FORMAT_STARTS);
    out->node = rd_u32(&r);
    out->incarnation = rd_u64(&r);
    cluster = rd_bytes(&r);
    out->starts = (struct lineage){.count = out->incarnation};
    if (format == PLOG_FORMAT_STARTS)
        lineage_get(&r, &out->starts);
    if (r.bad || rd_left(&r) != 0 || cluster.len > PLOG_CLUSTER_MAX ||
        out->starts.count != out->incarnation)
        return damaged(err, "malformed identity", 0, 0);
    memcpy(out->uuid, uuid.ptr, sizeof out->uuid);
    memcpy(out->cluster, cluster.ptr, cluster.len);
    out->cluster[cluster.len] = '\0';
    return ST_OK;
}

/* A store without identity is new only if it holds nothing at all. */
static enum status check_empty(struct engine *e, struct err *err)
{
    enum status st = ST_OK;

    for (enum engine_table t = ENGINE_LOG; t < ENGINE_TABLES; t++) {
        struct engine_cursor *c = NULL;

        TRY(engine_cursor_open(e, t, &c, err));
        st = engine_seek(c, bytes_of("", 0), err);
        engine_cursor_close(c);
        if (st == ST_OK)
            st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                         "the store has data but no identity: its log is lost");
        if (st != ST_NOTFOUND)
            goto out;
    }
    st = ST_OK;
out:
    return st;
}

static enum status draw(void *out, size_t len, struct err *err)
{
    if (getentropy(out, len) != 0)
        return err_set(err, ST_FATAL, SQLSTATE_IO_ERROR, "could not generate a random store id");
    return ST_OK;
}

static enum status mint(struct engine *e, const char *cluster, node_id node,
                        struct plog_identity *out, struct err *err)
{
    enum status st;
    size_t len = strlen(cluster);

    TRY(check_empty(e, err));
    if (len > PLOG_CLUSTER_MAX) {
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "cluster name is longer than %d bytes", PLOG_CLUSTER_MAX);
        goto out;
    }
    TRY(draw(out->uuid, sizeof out->uuid, err));
    memcpy(out->cluster, cluster, len + 1);
    out->node = node;
    out->incarnation = 0;
out:
    return st;
}

static enum status begin_start(struct plog_identity *id, struct err *err)
{
    uint64_t number;
    enum status st = draw(&number, sizeof number, err);

    if (st != ST_OK)
        return st;
    lineage_begin(&id->starts, number != 0 ? number : 1); /* 0 is none */
    id->incarnation++;
    ASSERT(id->incarnation == id->starts.count);
    return ST_OK;
}

enum status plog_read_identity(struct engine *e, struct plog_identity *out, struct err *err)
{
    struct row_key key = node_key(ROW_IDENTITY);
    struct buf row = {0};
    enum status st = log_table_get(e, &key, &row, err);

    if (st == ST_OK)
        st = parse_identity(buf_bytes(&row), out, err);
    buf_fini(&row);
    return st;
}

enum status plog_identify(struct engine *e, const char *cluster, node_id node,
                          struct plog_identity *out, bool *out_new, struct err *err)
{
    struct row_key key = node_key(ROW_IDENTITY);
    struct plog_identity id = {0};
    struct buf row = {0};
    enum status st = plog_read_identity(e, &id, err);
    bool fresh = st == ST_NOTFOUND;

    if (fresh)
        TRY(mint(e, cluster, node, &id, err));
    else if (st != ST_OK)
        goto out;
    if (id.node != node || strcmp(id.cluster, cluster) != 0) {
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                     "the store belongs to node %u of cluster \"%s\", not to node %u of \"%s\"",
                     id.node, id.cluster, node, cluster);
        (void)err_hint(err, "Check --data. If it is right, pass the store's id and name as --node "
                            "and --cluster.");
        goto out;
    }
    TRY(begin_start(&id, err));
    buf_put_u8(&row, PLOG_FORMAT_STARTS);
    buf_put(&row, id.uuid, sizeof id.uuid);
    buf_put_u32(&row, id.node);
    buf_put_u64(&row, id.incarnation);
    buf_put_bytes(&row, bytes_str(id.cluster));
    lineage_put(&row, &id.starts);
    TRY(log_table_put(e, &key, buf_bytes(&row), ENGINE_SYNC, err));
    *out = id;
    *out_new = fresh;
out:
    buf_fini(&row);
    return st;
}

enum status plog_note_refused(struct engine *e, node_id by, struct err *err)
{
    struct row_key key = node_key(ROW_REFUSED);
    uint8_t row[5] = {PLOG_FORMAT, (uint8_t)by, (uint8_t)(by >> 8), (uint8_t)(by >> 16),
                      (uint8_t)(by >> 24)};

    return log_table_put(e, &key, bytes_of(row, sizeof row), ENGINE_SYNC, err);
}

enum status plog_refused(struct engine *e, node_id *out_by, struct err *err)
{
    struct row_key key = node_key(ROW_REFUSED);
    struct buf row = {0};
    enum status st = log_table_get(e, &key, &row, err);
    struct rd r = rd_of(buf_bytes(&row));

    if (st == ST_NOTFOUND) {
        *out_by = 0;
        st = ST_OK;
    } else if (st == ST_OK) {
        if (rd_u8(&r) != PLOG_FORMAT)
            r.bad = true;
        *out_by = rd_u32(&r);
        if (r.bad || rd_left(&r) != 0)
            st = damaged(err, "malformed refusal", 0, 0);
    }
    buf_fini(&row);
    return st;
}

void plog_add_peer(struct buf *rows, const struct plog_peer *peer)
{
    struct row_key key = group_key(ROW_PEER, peer->node);
    size_t at = begin_row(rows, &key);

    buf_put_u8(rows, PLOG_FORMAT_STARTS);
    buf_put_u64(rows, peer->tag);
    buf_put_u64(rows, peer->last.count);
    buf_put_u64(rows, peer->last.number);
    end_row(rows, at, &key);
}

void plog_add_node(struct buf *rows, const struct plog_node *node)
{
    struct row_key key = group_key(ROW_NODE, node->node);
    size_t at = begin_row(rows, &key);
    bool placed = node->locality[0] != '\0';

    buf_put_u8(rows, placed ? PLOG_FORMAT_PLACED : PLOG_FORMAT);
    buf_put_u64(rows, node->said);
    buf_put_bytes(rows, bytes_str(node->addr));
    if (placed)
        buf_put_bytes(rows, bytes_str(node->locality));
    end_row(rows, at, &key);
}

static bool parse_peer(struct bytes key, struct bytes value, struct plog_peer *out)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);

    if (key.len != 9 || (format != PLOG_FORMAT && format != PLOG_FORMAT_STARTS))
        return false;
    *out = (struct plog_peer){.node = (node_id)be64_get(key.ptr + 1), .tag = rd_u64(&r)};
    if (format == PLOG_FORMAT_STARTS) {
        out->last.count = rd_u64(&r);
        out->last.number = rd_u64(&r);
    }
    return !r.bad && rd_left(&r) == 0;
}

static bool parse_node(struct bytes key, struct bytes value, struct plog_node *out)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);
    struct bytes addr, locality = {0};

    if (key.len != 9 || (format != PLOG_FORMAT && format != PLOG_FORMAT_PLACED))
        return false;
    *out = (struct plog_node){.node = (node_id)be64_get(key.ptr + 1), .said = rd_u64(&r)};
    addr = rd_bytes(&r);
    if (format == PLOG_FORMAT_PLACED)
        locality = rd_bytes(&r);
    if (r.bad || rd_left(&r) != 0 || addr.len > RPC_ADDR_MAX || locality.len > PLOG_LOCALITY_MAX)
        return false;
    if (addr.len > 0)
        memcpy(out->addr, addr.ptr, addr.len);
    if (locality.len > 0)
        memcpy(out->locality, locality.ptr, locality.len);
    return true;
}

/* Who wants to hear of the rows of a kind that stands once for each node. */
struct listener {
    void (*peer)(void *arg, const struct plog_peer *peer);
    void (*node)(void *arg, const struct plog_node *node);
    void *arg;
};

/* False: malformed. */
static bool tell(const struct listener *l, struct bytes key, struct bytes value)
{
    struct plog_peer peer;
    struct plog_node node;

    if (l->peer != NULL && parse_peer(key, value, &peer))
        l->peer(l->arg, &peer);
    else if (l->node != NULL && parse_node(key, value, &node))
        l->node(l->arg, &node);
    else
        return false;
    return true;
}

static enum status load_rows(struct engine *e, enum row_kind kind, const struct listener *l,
                             struct err *err)
{
    struct row_key from = node_key(kind);
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_LOG, &c, err));
    for (st = engine_seek(c, key_bytes(&from), err); st == ST_OK; st = engine_next(c, err)) {
        if (!bytes_starts(engine_key(c), key_bytes(&from)))
            break;
        if (!tell(l, engine_key(c), engine_value(c))) {
            st = damaged(err, "malformed record of another node", 0, 0);
            goto out;
        }
    }
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    engine_cursor_close(c);
    return st;
}

enum status plog_peers_load(struct engine *e, void (*take)(void *arg, const struct plog_peer *peer),
                            void *arg, struct err *err)
{
    return load_rows(e, ROW_PEER, &(struct listener){.peer = take, .arg = arg}, err);
}

enum status plog_nodes_load(struct engine *e, void (*take)(void *arg, const struct plog_node *node),
                            void *arg, struct err *err)
{
    return load_rows(e, ROW_NODE, &(struct listener){.node = take, .arg = arg}, err);
}

static bool parse_voters(struct bytes row, node_id *out, size_t *out_n, group_id *out_parent,
                         slot_no *out_born)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);
    uint64_t n;

    *out_parent = *out_born = 0;
    if (format != PLOG_FORMAT && format != PLOG_FORMAT_BORN)
        return false;
    n = rd_varint(&r);
    if (r.bad || n > PAXOS_VOTERS_MAX)
        return false;
    for (uint64_t i = 0; i < n; i++)
        out[i] = (node_id)rd_varint(&r);
    *out_n = n;
    if (format == PLOG_FORMAT_BORN) {
        *out_parent = rd_u64(&r);
        *out_born = rd_u64(&r);
    }
    return !r.bad && rd_left(&r) == 0;
}

static enum status put_origin(struct engine *e, const struct row_key *key,
                              const struct plog_origin *origin, struct buf *row, struct err *err)
{
    buf_reset(row);
    buf_put_u8(row, origin->parent != 0 ? PLOG_FORMAT_BORN : PLOG_FORMAT);
    buf_put_varint(row, origin->n_voters);
    for (size_t i = 0; i < origin->n_voters; i++)
        buf_put_varint(row, origin->voters[i]);
    if (origin->parent != 0) {
        buf_put_u64(row, origin->parent);
        buf_put_u64(row, origin->born);
    }
    /* Durable no later than anything else that the group writes: the log's commits keep their order (E1). */
    return log_table_put(e, key, buf_bytes(row), ENGINE_NOSYNC, err);
}

enum status plog_voters(struct engine *e, group_id group, const struct plog_origin *origin,
                        node_id *out, size_t *out_n, struct err *err)
{
    group_id parent = 0;
    slot_no born;
    struct row_key key = group_key(ROW_VOTERS, group);
    struct buf row = {0};
    enum status st = log_table_get(e, &key, &row, err);

    if (st == ST_NOTFOUND && origin->n_voters > PAXOS_VOTERS_MAX) {
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                     "cannot bootstrap a cluster with %zu nodes: the limit is %d", origin->n_voters,
                     PAXOS_VOTERS_MAX);
        (void)err_hint(err, "Start the remaining nodes with --join.");
    } else if (st == ST_NOTFOUND) {
        st = put_origin(e, &key, origin, &row, err);
    }
    if (st == ST_OK && !parse_voters(buf_bytes(&row), out, out_n, &parent, &born))
        st = damaged(err, "malformed voters", group, 0);
    if (st == ST_OK && *out_n == 0 && parent == 0 && origin->parent != 0)
        st = put_origin(e, &key, origin, &row, err); /* others had called it before its birth */
    buf_fini(&row);
    return st;
}

enum status plog_born(struct engine *e, group_id group, group_id *out_parent, slot_no *out_born,
                      struct err *err)
{
    struct row_key key = group_key(ROW_VOTERS, group);
    node_id voters[PAXOS_VOTERS_MAX];
    struct buf row = {0};
    size_t n;
    enum status st = log_table_get(e, &key, &row, err);

    if (st == ST_OK && !parse_voters(buf_bytes(&row), voters, &n, out_parent, out_born))
        st = damaged(err, "malformed voters", group, 0);
    buf_fini(&row);
    return st;
}

static enum status parse_entry(group_id group, slot_no slot, struct bytes value,
                               struct paxos_entry *out, struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);
    const uint8_t *ballot12 = r.ptr;
    uint8_t kind = PAXOS_ENTRY_COMMANDS;
    struct paxos_config config;
    struct rd payload;
    uint32_t crc;

    if (r.bad || (format != PLOG_FORMAT && format != PLOG_FORMAT_KIND))
        return damaged(err, "row of an unknown format", group, slot);
    out->slot = slot;
    out->ballot = get_ballot(&r);
    crc = rd_u32(&r);
    if (format == PLOG_FORMAT_KIND)
        kind = rd_u8(&r);
    if (r.bad)
        return damaged(err, "row too short", group, slot);
    out->payload = rd_raw(&r, rd_left(&r));
    if (crc != entry_checksum(slot, ballot12, kind, out->payload))
        return damaged(err, "wrong checksum", group, slot);
    payload = rd_of(out->payload);
    if (kind > PAXOS_ENTRY_CONFIG ||
        (kind == PAXOS_ENTRY_CONFIG &&
         (!paxos_config_decode(&payload, &config) || config.n == 0 || rd_left(&payload) != 0)))
        return damaged(err, "entry of an unknown kind", group, slot);
    out->kind = (enum paxos_entry_kind)kind;
    return ST_OK;
}

static enum status parse_hard(group_id group, struct bytes row, struct paxos_hard *out,
                              struct err *err)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);
    bool good = format == PLOG_FORMAT || format == PLOG_FORMAT_KIND;

    out->promised = get_ballot(&r);
    out->released = get_ballot(&r);
    if (format == PLOG_FORMAT_KIND) {
        out->config_slot = rd_u64(&r);
        good = paxos_config_decode(&r, &out->config);
    }
    if (!good || r.bad || rd_left(&r) != 0)
        return damaged(err, "malformed promise", group, 0);
    return ST_OK;
}

static enum status load_chosen(struct seglog *l, group_id group, struct plog_state *s,
                               struct err *err)
{
    struct buf row = {0};
    enum status st = seglog_get(l, ROW_CHOSEN, group, &row, err);
    struct rd r = rd_of(buf_bytes(&row));

    if (st == ST_OK) {
        if (rd_u8(&r) != PLOG_FORMAT)
            r.bad = true;
        s->chosen = rd_u64(&r);
        if (r.bad || rd_left(&r) != 0)
            st = damaged(err, "malformed record of the chosen slot", group, 0);
    } else if (st == ST_NOTFOUND) {
        st = ST_OK;
    }
    buf_fini(&row);
    return st;
}

bool plog_parse_head(struct bytes row, struct paxos_head *out)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);

    out->first = rd_u64(&r);
    out->before = get_ballot(&r);
    return format == PLOG_FORMAT && !r.bad && rd_left(&r) == 0 && out->first != 0;
}

static enum status load_hard(struct seglog *l, group_id group, struct plog_state *s,
                             struct err *err)
{
    struct paxos_head head = {.first = 1};
    struct buf row = {0};
    enum status st = seglog_get(l, ROW_HARD, group, &row, err);

    if (st == ST_OK)
        st = parse_hard(group, buf_bytes(&row), &s->hard, err);
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    st = seglog_get(l, ROW_HEAD, group, &row, err);
    if (st == ST_OK && !plog_parse_head(buf_bytes(&row), &head))
        st = damaged(err, "malformed head", group, 0);
    if (st == ST_NOTFOUND)
        st = ST_OK;
    s->first = head.first;
    s->before = head.before;
out:
    buf_fini(&row);
    return st;
}

static void add_loaded(struct plog_state *s, size_t *cap, const struct paxos_entry *entry)
{
    if (s->n_entries == *cap) {
        *cap = *cap == 0 ? 1024 : *cap * 2;
        s->entries = xrealloc(s->entries, *cap * sizeof *s->entries);
    }
    s->bytes += entry->payload.len;
    s->entries[s->n_entries] = *entry;
    s->entries[s->n_entries].payload =
        entry->kind == PAXOS_ENTRY_CONFIG ? arena_copy(&s->mem, entry->payload) : bytes_of(NULL, 0);
    s->n_entries++;
    s->last = entry->slot;
}

static enum status load_entries(struct seglog *l, group_id group, struct plog_state *s,
                                struct err *err)
{
    struct seglog_reader reader;
    struct paxos_entry entry;
    struct ballot before;
    struct row_write row;
    enum status st;
    size_t cap = 0;

    s->last = s->first - 1;
    before = s->before;
    seglog_reader_init(&reader, l);
    while ((st = seglog_seek(&reader, group, s->last + 1, &row, err)) == ST_OK) {
        if (row.from != s->last + 1) {
            st = damaged(err, "slots are missing before", group, row.from);
            goto out;
        }
        TRY(parse_entry(group, row.from, row.value, &entry, err));
        if (ballot_cmp(entry.ballot, before) < 0) { /* P1 */
            st = damaged(err, "ballots decrease before", group, row.from);
            goto out;
        }
        before = entry.ballot;
        add_loaded(s, &cap, &entry);
    }
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    seglog_reader_fini(&reader);
    return st;
}

/* A crash between the two steps of a truncation leaves rows before the head. */
static enum status drop_before(struct engine *e, group_id group, slot_no first, struct err *err)
{
    struct row_key from = entry_key(group, 0), to = entry_key(group, first);

    return engine_truncate(e, ENGINE_LOG, key_bytes(&from), key_bytes(&to), err);
}

/* By the row of its voters it is known: that goes last. */
enum status plog_forget(struct seglog *l, group_id group, struct err *err)
{
    static const enum row_kind kinds[] = {ROW_HARD, ROW_HEAD, ROW_CHOSEN, ROW_VOTERS};
    struct engine_txn *x = NULL;
    enum status st;

    TRY(drop_before(l->engine, group, UINT64_MAX, err));
    TRY(engine_begin(l->engine, &x, err));
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct row_key key = group_key(kinds[i], group);

        TRY(engine_delete(x, ENGINE_LOG, key_bytes(&key), err));
    }
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    if (st == ST_OK)
        seglog_forget(l, group);
out:
    engine_abort(x);
    return st;
}

enum status plog_next_group(struct engine *e, group_id after, group_id *out, struct err *err)
{
    struct row_key from = group_key(ROW_VOTERS, after + 1);
    struct engine_cursor *c = NULL;
    struct bytes key;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_LOG, &c, err));
    TRY(engine_seek(c, key_bytes(&from), err));
    key = engine_key(c);
    if (key.len == from.len && key.ptr[0] == ROW_VOTERS)
        *out = be64_get(key.ptr + 1);
    else
        st = ST_NOTFOUND;
out:
    engine_cursor_close(c);
    return st;
}

enum status plog_load(struct seglog *l, group_id group, struct plog_state *out, struct err *err)
{
    struct plog_state s = {0};
    enum status st;

    arena_init(&s.mem, 0);
    TRY(load_hard(l, group, &s, err));
    TRY(load_chosen(l, group, &s, err));
    if (s.first > 1)
        TRY(drop_before(l->engine, group, s.first, err));
    TRY(load_entries(l, group, &s, err));
    *out = s;
    memset(&s, 0, sizeof s);
out:
    plog_state_fini(&s);
    return st;
}

void plog_state_fini(struct plog_state *s)
{
    free(s->entries);
    arena_fini(&s->mem);
    memset(s, 0, sizeof *s);
}

enum status plog_read(struct seglog *l, group_id group, slot_no from, slot_no to, size_t max_bytes,
                      struct arena *mem, struct paxos_entry **out, size_t *out_n, struct err *err)
{
    struct seglog_reader reader;
    struct paxos_entry *entries = NULL;
    size_t n = 0, cap = 0, used = 0;
    struct row_write row;
    enum status st = ST_OK;

    seglog_reader_init(&reader, l);
    for (slot_no slot = from; slot <= to && used <= max_bytes; slot++) {
        st = seglog_seek(&reader, group, slot, &row, err);
        if (st != ST_OK || row.from != slot)
            break;
        if (n == cap) {
            cap = cap == 0 ? 64 : cap * 2;
            entries = xrealloc(entries, cap * sizeof *entries);
        }
        TRY(parse_entry(group, slot, row.value, &entries[n], err));
        /* One byte more than the payload, so that an empty one has an address. */
        entries[n].payload = bytes_of(memcpy(arena_alloc(mem, entries[n].payload.len + 1),
                                             entries[n].payload.ptr, entries[n].payload.len),
                                      entries[n].payload.len);
        used += entries[n].payload.len;
        n++;
    }
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    st = ST_OK;
    *out = arena_alloc(mem, (n + 1) * sizeof *entries);
    if (n > 0)
        memcpy(*out, entries, n * sizeof *entries);
    *out_n = n;
out:
    free(entries);
    seglog_reader_fini(&reader);
    return st;
}

enum status plog_drop_below(struct engine *e, group_id group, slot_no first, struct err *err)
{
    return drop_before(e, group, first, err);
}
