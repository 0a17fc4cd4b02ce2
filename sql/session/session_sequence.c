/* Sequences as a session sees them: what it got last, and what it may ask for. */
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/reject.h"
#include "sql/session/altered_tables.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "sql/session/guest_session.h"
#include "sql/session/restriction.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "sql/sysviews/virtual_pg.h"
#include "txn/tables/table_locks.h"

struct session_sequences {
    struct func_sequences calls;
    struct currvals currvals;
    struct sequence_demand demand; /* of the running statement */
};

/* One of these is enough. */
static enum status check_right(const struct session *s, const struct object *o, unsigned rights,
                               struct err *err)
{
    const struct object *now;

    if (s->env.user->superuser || rights == 0)
        return ST_OK;
    now = catalog_is_temp(o->id) ? o : catalog_object_by_id(s->who.by, o->id);
    return now != NULL && (rights_held(s->who.by, s->env.user->role, now, false) & rights) != 0
               ? ST_OK
               : rights_deny(o, err);
}

static enum status sequence_of(struct session *s, int64_t oid, unsigned rights,
                               const struct object **out, struct err *err)
{
    const struct object *o =
        s->catalog == NULL ? NULL : catalog_object_by_id(s->catalog, pg_id(oid));

    if (o == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "could not open relation with OID %lld", (long long)oid);
    if (o->kind != OBJECT_SEQUENCE)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                       o->name);
    if (catalog_is_temp(o->id) && s->txn == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "a temporary sequence cannot be used outside a transaction");
    *out = o;
    return check_right(s, o, rights, err);
}

/* The sequence as other sessions see it; NULL if its row belongs to this session's transaction. */
static const struct object *shared_sequence(const struct session *s, const struct object *seq)
{
    if (catalog_is_temp(seq->id) || own_sequences_has_lock(&s->own_sequences, seq->id))
        return NULL;
    return s->committed == NULL ? seq : catalog_object_by_id(s->committed, seq->id);
}

/* What runs alone reads a snapshot, and may take values all the same; what was declared to be READ ONLY may not. */
static enum status check_writable(const struct session *s, const struct object *seq,
                                  const char *func, struct err *err)
{
    bool read_only = s->no_writes || s->as_of != 0 || !session_cluster_is_writable(s) ||
                     (s->state == SESSION_IDLE ? session_defaults_to_read_only(s)
                                               : s->txn != NULL && s->mode == TXN_READ_ONLY);

    if (!read_only || catalog_is_temp(seq->id))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                  "cannot execute %s() in a read-only transaction", func);
    return cluster_mode_explain(session_mode(s), err);
}

static enum status check_next(void *arg, int64_t oid, struct err *err)
{
    struct session *s = arg;
    const struct object *o =
        s->catalog == NULL ? NULL : catalog_object_by_id(s->catalog, pg_id(oid));

    /* One that is not known is being made by this statement, or next() refuses it. */
    return o == NULL || o->sequence == NULL ? ST_OK
                                            : check_right(s, o, RIGHT_USAGE | RIGHT_UPDATE, err);
}

/* A call of nextval(), or of setval() if `called` is set. */
struct shared_call {
    struct sequence_call call;
    int64_t value;
    const bool *called;
};

/* A change of the sequence waits for the blocks that have used it (T38). */
static enum status lock_in_block(struct session *s, uint32_t id, struct err *err)
{
    bool stale; /* the newest descriptor is found in any case */

    if (s->txn == NULL || s->mode != TXN_READ_WRITE)
        return ST_OK;
    return txn_lock_tables(s->txn, &(struct table_lock){id, TABLE_ROW_EXCLUSIVE}, 1, &stale, err);
}

/* Changes the sequence by its newest descriptor, which may be newer than the statement's. */
static enum status change_shared(struct session *s, const struct object *seq, struct shared_call c,
                                 int64_t *out, struct err *err)
{
    struct sequence_schema schema = {.version = s->lease.from};
    struct catalog *newest = NULL;
    const uint32_t id = seq->id;
    enum status st;

    if (s->state != SESSION_IDLE)
        TRY(lock_in_block(s, id, err));
    c.call.how = session_patience(s);
    c.call.demand = &s->sequences->demand;
    c.call.schema = &schema;
    for (const struct object *now = seq;; now = catalog_object_by_id(newest, id)) {
        struct txn_schema_lease lease;

        if (now == NULL) /* dropped, which the call reports */
            now = seq;
        st = c.called == NULL
                 ? sequence_next(s->db->sequences, now, &c.call, out, err)
                 : sequence_set(s->db->sequences, now, c.value, *c.called, &c.call, err);
        if (st != ST_NOTFOUND)
            break;
        catalog_unref(newest);
        newest = NULL;
        TRY(session_read_catalog(s, &lease, &newest, err));
        schema.version = lease.from;
    }
out:
    catalog_unref(newest);
    return st;
}

static enum status next_own(struct session *s, const struct object *seq, int64_t *out,
                            struct err *err)
{
    const struct txn_patience how = session_patience(s);

    return own_sequences_next(&s->own_sequences, s->txn, seq, &how, out, err);
}

static enum status take_value(struct session *s, int64_t oid, bool uncached, int64_t *out,
                              struct err *err)
{
    const struct object *o, *shared;
    enum status st = ST_OK;

    if (s->has_altered)
        TRY(altered_lock_numbered(s, true, err));
    TRY(sequence_of(s, oid, 0, &o, err));
    TRY(check_writable(s, o, "nextval", err));
    if (s->delegation != NULL)
        TRY(delegation_before_nextval(s, o, err));
    shared = shared_sequence(s, o);
    TRY(shared == NULL
            ? next_own(s, o, out, err)
            : change_shared(s, shared, (struct shared_call){.call.uncached = uncached}, out, err));
    currvals_note(session_currvals(s), o->id, *out);
    session_currvals(s)->now.latest = o->id;
out:
    return st;
}

static enum status next(void *arg, int64_t oid, int64_t *out, struct err *err)
{
    return take_value(arg, oid, false, out, err);
}

static enum status next_uncached(void *arg, int64_t oid, int64_t *out, struct err *err)
{
    return take_value(arg, oid, true, out, err);
}

static enum status current(void *arg, int64_t oid, int64_t *out, struct err *err)
{
    struct session *s = arg;
    bool any = oid == 0;
    const int64_t *k;
    const struct object *o;
    enum status st = ST_OK;

    if (any)
        oid = pg_oid(session_currvals(s)->now.latest);
    if (any && (oid == 0 || sequence_of(s, oid, 0, &o, NULL) != ST_OK))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "lastval is not yet defined in this session");
    TRY(sequence_of(s, oid, RIGHT_USAGE | RIGHT_SELECT, &o, err));
    k = currvals_find(session_currvals(s), o->id);
    if (k == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "currval of sequence \"%s\" is not yet defined in this session", o->name);
    *out = *k;
out:
    return st;
}

static enum status set(void *arg, int64_t oid, int64_t value, bool called, struct err *err)
{
    struct session *s = arg;
    const struct txn_patience how = session_patience(s);
    const struct shared_call call = {.value = value, .called = &called};
    const struct object *o, *shared;
    enum status st = ST_OK;

    if (s->has_altered)
        TRY(altered_lock_numbered(s, false, err));
    TRY(sequence_of(s, oid, RIGHT_UPDATE, &o, err));
    TRY(check_writable(s, o, "setval", err));
    TRY(overlap_await(s, err));
    shared = shared_sequence(s, o);
    TRY(shared == NULL ? own_sequences_set(&s->own_sequences, s->txn, o, value, called, &how, err)
                       : change_shared(s, shared, call, NULL, err));
    if (shared != NULL) { /* a repetition could hand out the values after it again */
        session_forbid_retry(s);
        s->batch.kept = true;
    }
    if (called)
        currvals_note(session_currvals(s), o->id, value);
out:
    return st;
}

static enum status check_unaltered(struct session *s, const struct object *o, bool *out,
                                   struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct txn_schema_lease lease;
    struct catalog *now = NULL;
    const struct object *is;
    enum status st;

    TRY(catalog_cache_current(s->db->cache, &how, &lease, &now, err));
    is = catalog_object_by_id(now, o->id);
    *out = is != NULL && is->version == o->version;
out:
    catalog_unref(now);
    return st;
}

/* The session's transaction may be one that would read the newest version. */
static enum status read_in_snapshot(struct session *s, uint32_t id, struct sequence_state *out,
                                    struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .read_ts = txn_snapshot_ts(s->txn), .cancel = &s->cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(s->db->opts.space, &opts, &t, err));
    txn_set_deadline(t, session_deadline(s));
    st = sequence_get(t, id, TXN_LOCK_NONE, out, err);
out:
    txn_free(t);
    return st;
}

/* Schema changes do not wait for a snapshot, such as that of pg_dump. If one has dropped or
 * restarted the sequence, only its position in the snapshot covers the rows there. */
static enum status read_shared(struct session *s, const struct object *o,
                               struct sequence_state *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    enum status st = sequence_read(s->db->sequences, o, &how, out, err);
    bool is_dropped = st == ST_ABORT, is_unaltered = false;
    struct sequence_state then;

    if ((st != ST_OK && !is_dropped) || s->txn == NULL || !session_keeps_catalog(s) ||
        s->state == SESSION_IDLE)
        return st;
    if (!is_dropped)
        TRY(check_unaltered(s, o, &is_unaltered, err));
    if (is_unaltered)
        return ST_OK;
    TRY(read_in_snapshot(s, o->id, &then, err));
    if (is_dropped || sequence_is_ahead(o->sequence, &then, out))
        *out = then;
out:
    return st;
}

static enum status read(void *arg, int64_t oid, int64_t *out_last, bool *out_called,
                        struct err *err)
{
    struct session *s = arg;
    struct sequence_state state;
    const struct object *o, *shared;
    enum status st = ST_OK;

    if (s->has_altered)
        TRY(altered_lock_numbered(s, false, err));
    TRY(sequence_of(s, oid, 0, &o, err)); /* whoever reads it as a relation has been asked */
    shared = shared_sequence(s, o);
    if (shared == NULL)
        TRY(own_sequences_get(&s->own_sequences, s->txn, o->id, &state, err));
    else if (s->cluster_mode == CLUSTER_MODE_STANDBY && s->txn != NULL)
        TRY(sequence_get(s->txn, o->id, TXN_LOCK_NONE, &state, err)); /* of a complete backup */
    else
        TRY(read_shared(s, shared, &state, err));
    *out_last = state.last;
    *out_called = state.called;
out:
    return st;
}

static enum status of_column(void *arg, struct bytes table, struct bytes column, struct arena *mem,
                             struct bytes *out_name, struct err *err)
{
    struct session *s = arg;
    const char *name = arena_strndup(mem, (const char *)column.ptr, column.len);
    struct qual_name written;
    const struct object *o;
    int c;
    enum status st = ST_OK;

    TRY(session_split_name(s, table, mem, &written, err));
    TRY(names_find_text(s->catalog, s->env.path, table, 0, &o, err));
    c = o->table == NULL ? -1 : table_column(o->table, name);
    if (c < 0)
        return reject_no_column_of(name, o->name, 0, err);
    o = catalog_sequence_of(s->catalog, o->id, o->table->columns[c].id);
    if (o == NULL)
        return ST_NOTFOUND;
    *out_name = bytes_str(names_show_full(s->catalog, o, mem));
out:
    return st;
}

static const char *schema(void *arg, size_t i)
{
    struct session *s = arg;

    return names_path_schema(s->catalog, s->env.path, i);
}

static bool has_written(const struct session *s)
{
    for (size_t i = 0; s->txn != NULL && i < s->n_used; i++) {
        if (s->used[i].how != USE_READ)
            return true;
    }
    return s->committed != NULL;
}

enum status session_txn_number(void *session, bool assign, int64_t *out, struct err *err)
{
    struct session *s = session;
    struct sequence_demand demand = {0};
    struct sequence_call call = {.how = session_patience(s), .demand = &demand};
    enum status st = ST_OK;

    if (s->txn_number == 0 && !assign && !has_written(s))
        return ST_NOTFOUND;
    if (cluster_mode_is_loading(s->cluster_mode)) /* the counter is the source's */
        return session_check_writable(s, "txid_current()", err);
    if (s->txn_number == 0)
        TRY(sequence_next(s->db->sequences, &sequence_of_txns, &call, &s->txn_number, err));
    *out = s->txn_number;
out:
    return st;
}

void session_open_sequences(struct session *s)
{
    s->sequences = xcalloc(1, sizeof *s->sequences);
    s->sequences->calls = (struct func_sequences){.of_column = of_column,
                                                  .check_next = check_next,
                                                  .next = next,
                                                  .next_uncached = next_uncached,
                                                  .current = current,
                                                  .set = set,
                                                  .read = read,
                                                  .schema = schema,
                                                  .arg = s,
                                                  .next_arg = s};
    s->sequences->currvals.rng = s->rng;
    s->sequences->currvals.is_seeded = &s->state_report.seeded;
    s->env.sequences = &s->sequences->calls;
    s->own_sequences.space = s->db->opts.space;
}

/* It starts over at the bound, since the real sequence is not used up. */
static enum status feign_next(void *arg, int64_t oid, int64_t *out, struct err *err)
{
    struct session *s = arg;
    struct sequence_state state = {.called = true};
    struct sequence cycling;
    struct object copy;
    const struct object *o;
    const int64_t *last;
    enum status st;

    TRY(sequence_of(s, oid, 0, &o, err));
    copy = *o;
    cycling = *o->sequence;
    cycling.cycle = true;
    copy.sequence = &cycling;
    last = currvals_find(session_currvals(s), o->id);
    if (last != NULL && !cycling.reversed)
        state.last = *last;
    else
        TRY(sequence_get(s->txn, o->id, TXN_LOCK_NONE, &state, err));
    TRY(sequence_advance(&copy, &state, out, err));
    currvals_note(session_currvals(s), o->id, *out);
    session_currvals(s)->now.latest = o->id;
out:
    return st;
}

static enum status feign_set(void *arg, int64_t oid, int64_t value, bool called, struct err *err)
{
    const struct object *o;
    enum status st = sequence_of(arg, oid, RIGHT_UPDATE, &o, err);

    if (st == ST_OK && called)
        currvals_note(session_currvals(arg), o->id, value);
    return st;
}

void session_feign_sequences(struct session *s)
{
    s->sequences->calls.next = s->sequences->calls.next_uncached = feign_next;
    s->sequences->calls.set = feign_set;
}

void session_reset_sequence_demand(struct session *s)
{
    s->sequences->demand = (struct sequence_demand){0};
}

struct currvals *session_currvals(struct session *s)
{
    return &s->sequences->currvals;
}

void session_close_sequences(struct session *s)
{
    own_sequences_fini(&s->own_sequences);
    currvals_fini(session_currvals(s));
    free(s->sequences);
}
