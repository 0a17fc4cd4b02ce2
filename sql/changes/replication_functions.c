/* The SQL functions of logical replication (sql/func/func_replication.h). */
#include "base/check.h"
#include "sql/catalog/oids.h"
#include "sql/changes/session_replication.h"
#include "sql/func/func_rows.h"
#include "sql/parse/snapshot_name.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/lsn.h"
#include "txn/changes/change_waiter.h"

#define CALL_ARGS                                                                                \
    void *session, const struct datum *args, size_t n, struct arena *mem, struct datum *columns, \
        struct err *err
#define CALL_UNUSED ((void)args, (void)n, (void)mem, (void)err)
#define NEXT_ARGS                                                                     \
    void *session, struct rows_state *call, struct arena *mem, struct datum *columns, \
        struct err *err

static const char *string_of(const struct datum *d, struct arena *mem)
{
    return arena_strndup(mem, (const char *)d->s.ptr, d->s.len);
}

/* Positions and snapshots. */

static enum status current_lsn(CALL_ARGS)
{
    tstamp lsn = 0;
    enum status st = session_current_lsn(session, &lsn, err);

    CALL_UNUSED;
    columns[0] = datum_lsn((uint64_t)lsn);
    return st;
}

static enum status export_snapshot(CALL_ARGS)
{
    struct session *s = session;
    tstamp ts = s->txn == NULL ? 0 : txn_snapshot_ts(s->txn);

    CALL_UNUSED;
    if (ts == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                      "cannot export a snapshot from a transaction that reads under locks");
        return err_hint(err, "Export it from a REPEATABLE READ transaction.");
    }
    columns[0] = (struct datum){.type = TYPE_TEXT, .s = bytes_str(snapshot_name(ts, mem))};
    return change_clock_wait(s->db->opts.space, ts, err); /* or other nodes may refuse it */
}

/* Publications. */

static const struct table *table_of(const struct session *s, const struct datum *oid)
{
    return catalog_table_by_id(s->catalog, pg_id(oid->i));
}

static enum status is_publishable(CALL_ARGS)
{
    const struct session *s = session;
    const struct table *t = table_of(s, &args[0]);

    CALL_UNUSED;
    columns[0] = datum_bool(t != NULL && !t->unlogged && table_is_publishable(s->catalog, t));
    return ST_OK;
}

static enum status identity_index(CALL_ARGS)
{
    const struct session *s = session;
    const struct table *t = table_of(s, &args[0]);
    const struct index *ix = t == NULL ? NULL : table_identity_index(t);

    CALL_UNUSED;
    columns[0] = datum_null(TYPE_REGCLASS);
    if (ix != NULL)
        columns[0] = (struct datum){.type = TYPE_REGCLASS, .i = pg_part_oid(s->catalog, t, ix->id)};
    return ST_OK;
}

static enum status next_published(NEXT_ARGS)
{
    const struct session *s = session;
    const struct catalog *c = s->catalog;
    const char *name = string_of(&call->args[0], mem);
    const struct object *o = catalog_publication(c, s->database, name);

    catalog_note_all(c);
    if (o == NULL)
        return publication_missing(name, err);
    while (call->at < c->n_tables && !publication_includes(c, o->publication, c->tables[call->at]))
        call->at++;
    if (call->at >= c->n_tables)
        return ST_NOTFOUND;
    columns[0] = (struct datum){.type = TYPE_OID, .i = pg_oid(c->tables[call->at++]->id)};
    columns[1] = datum_null(TYPE_INT2VECTOR);
    columns[2] = datum_null(TYPE_TEXT);
    return ST_OK;
}

/* Slots. */

static enum status create_slot(CALL_ARGS)
{
    const struct command c = {.slot = string_of(&args[0], mem),
                              .plugin = string_of(&args[1], mem),
                              .temporary = n > 2 && args[2].b,
                              .two_phase = n > 3 && args[3].b};
    tstamp lsn = 0;
    enum status st = slots_create(session, &c, &lsn, err);

    columns[0] = args[0];
    columns[1] = datum_lsn((uint64_t)lsn);
    return st;
}

static enum status drop_slot(CALL_ARGS)
{
    CALL_UNUSED;
    columns[0] = (struct datum){.type = TYPE_TEXT, .s = bytes_str("")};
    return slots_drop(session, &(struct command){.slot = string_of(&args[0], mem)}, err);
}

/* Returns the LSN, but not more than the current one. NULL stands for that. */
static enum status bounded_lsn(struct session *s, const struct datum *lsn, tstamp *out,
                               struct err *err)
{
    enum status st = session_current_lsn(s, out, err);

    if (st == ST_OK && !lsn->null && lsn_of(lsn) < (uint64_t)*out)
        *out = (tstamp)lsn_of(lsn);
    return st;
}

static enum status confirm(struct session *s, struct held_slot *h, tstamp lsn, struct err *err)
{
    if (lsn > h->row.confirmed)
        h->row.confirmed = lsn;
    return slots_store(s, h, session_patience(s), err);
}

static enum status advance_slot(CALL_ARGS)
{
    struct held_slot *h = NULL;
    tstamp to;
    enum status st;

    CALL_UNUSED;
    TRY(slots_acquire(session, string_of(&args[0], mem), &h, err));
    if (lsn_of(&args[1]) < (uint64_t)h->row.confirmed)
        TRY(err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                    "cannot advance replication slot to %s, minimum is %s",
                    lsn_text(lsn_of(&args[1]), mem), lsn_text((uint64_t)h->row.confirmed, mem)));
    TRY(bounded_lsn(session, &args[1], &to, err));
    TRY(confirm(session, h, to, err));
    columns[0] = args[0];
    columns[1] = datum_lsn((uint64_t)h->row.confirmed);
out:
    slots_release(session, h);
    return st;
}

/* Reading a slot through SQL. */

enum { ARG_SLOT, ARG_UPTO_LSN, ARG_UPTO_ROWS, ARG_OPTIONS };

struct reading {
    struct session *s;
    struct held_slot *slot;
    struct decoder *decoder;
    tstamp through;
};

static void end_reading(void *reading)
{
    struct reading *r = reading;

    decoder_close(r->decoder);
    slots_release(r->s, r->slot);
    free(r);
}

/* Decoding may look up any table. A statement that finds one called back by a schema change fails
 * at its end, when the slot has moved. So that must show now, while it can still run again. */
static enum status cover_all_tables(struct session *s, struct err *err)
{
    catalog_note_all(s->catalog);
    if (s->uses.grown && !session_covers(s, &s->uses)) /* the statement turns this into a retry */
        return err_set(err, ST_REJECT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the schema is being changed");
    s->uses.grown = false;
    return ST_OK;
}

static enum status begin_reading(struct session *s, struct rows_state *call, struct err *err)
{
    const struct datum *args = call->args;
    struct reading *r = xcalloc(1, sizeof *r);
    struct output_options output = {0};
    enum status st;

    r->s = s;
    call->held = r;
    call->release = end_reading;
    if (args[ARG_SLOT].null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "slot name must not be null");
    for (size_t i = ARG_OPTIONS; i < call->n_args; i += 2) {
        if (i + 1 == call->n_args || args[i].null || args[i + 1].null)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "options must be pairs of a name and a value, neither of them null");
        TRY(output_option_set(&output, string_of(&args[i], call->keep),
                              string_of(&args[i + 1], call->keep), call->keep, err));
    }
    TRY(cover_all_tables(s, err));
    TRY(slots_acquire(s, string_of(&args[ARG_SLOT], call->keep), &r->slot, err));
    TRY(bounded_lsn(s, &args[ARG_UPTO_LSN], &r->through, err));
    st = slots_open_decoder(s, r->slot, &output,
                            (struct decoder_options){.source.after = r->slot->consumed},
                            &r->decoder, err);
    st = slots_explain(r->slot, st, err);
out:
    return st;
}

/* The call ends with the transaction that reaches the wanted number of rows. */
static enum status next_message(NEXT_ARGS)
{
    const struct datum *upto_rows = &call->args[ARG_UPTO_ROWS];
    struct decoded_message m;
    struct reading *r;
    enum status st;

    if (call->held == NULL)
        TRY(begin_reading(session, call, err));
    r = call->held;
    TRY(slots_explain(r->slot, decoder_next(r->decoder, r->through, &m, err), err));
    if (m.ends_transaction && !upto_rows->null && upto_rows->i > 0 &&
        (int64_t)call->n_rows + 1 >= upto_rows->i)
        r->through = m.lsn;
    columns[0] = datum_lsn((uint64_t)m.lsn);
    columns[1] = (struct datum){.type = TYPE_OID, .i = m.xid};
    columns[2] = (struct datum){.type = TYPE_BYTEA, .s = arena_copy(mem, m.data)};
out:
    return st;
}

/* Frees the slot at the end of the rows, and not only at that of the statement. */
static enum status finish_reading(struct reading *r, enum status st)
{
    slots_release(r->s, r->slot);
    r->slot = NULL;
    return st == ST_OK ? ST_NOTFOUND : st;
}

static enum status peek_message(NEXT_ARGS)
{
    enum status st = next_message(session, call, mem, columns, err);

    return st == ST_NOTFOUND ? finish_reading(call->held, ST_OK) : st;
}

/* LR12. A block that has only read gives the changes to its client, which may never commit. */
static bool may_store_changes(const struct session *s)
{
    return s->txn != NULL && s->mode == TXN_READ_WRITE &&
           (s->state == SESSION_IDLE || s->routines.frame != NULL || session_is_writer(s));
}

static enum status get_message(NEXT_ARGS)
{
    enum status st = next_message(session, call, mem, columns, err);
    struct reading *r = call->held;

    if (st != ST_NOTFOUND)
        return st;
    if (!may_store_changes(r->s))
        return finish_reading(r, confirm(r->s, r->slot, decoder_position(r->decoder), err));
    r->slot->consumed = decoder_position(r->decoder);
    return finish_reading(r, ST_OK);
}

const struct func_replication session_replication_functions = {
    .pg_current_wal_lsn = current_lsn,
    .pg_export_snapshot = export_snapshot,
    .pg_relation_is_publishable = is_publishable,
    .pg_get_replica_identity_index = identity_index,
    .pg_create_logical_replication_slot = create_slot,
    .pg_drop_replication_slot = drop_slot,
    .pg_replication_slot_advance = advance_slot,
    .pg_get_publication_tables = next_published,
    .pg_logical_slot_get_binary_changes = get_message,
    .pg_logical_slot_peek_binary_changes = peek_message,
    .list_slots = slots_list};
