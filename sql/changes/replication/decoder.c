#include "sql/changes/replication/decoder.h"

#include "base/array.h"
#include "base/check.h"
#include "base/memory_pool.h"
#include "base/mutant.h"
#include "sql/changes/replication/pgoutput.h"
#include "sql/changes/replication/ticks.h"
#include "sql/sysviews/reg_names.h"

enum {
    BUFFER_KEEP_BYTES = 256 * 1024,
    MESSAGE_COPIES = 2 /* the decoder's and the connection's */
};

struct queued {
    tstamp lsn;
    size_t end; /* in decoder.bytes */
};

struct described {
    uint32_t id;
    uint64_t definition; /* as in applied_change */
    bool is_noted;       /* on_table has returned true */
};

struct decoder {
    struct decoder_options o;
    struct apply_order *changes;
    struct pgoutput format;
    struct past_names names;
    struct arena mem;
    struct last_catalogs dropped;
    tstamp position;
    tstamp tick; /* the end of the transaction that is being returned, unless it is <= position */
    uint64_t n_changes; /* of that transaction so far */
    /* The messages of one change. */
    struct buf bytes;
    struct memory_charge charge; /* for `bytes`, while that is large */
    struct {
        ARRAY_OF(struct queued)
    } queue;
    size_t n_returned;
    /* The tables that were described under this catalog version, in order of id. */
    tstamp described_in;
    struct {
        ARRAY_OF(struct described)
    } described;
};

enum status decoder_open(const struct decoder_options *o, struct decoder **out, struct err *err)
{
    struct decoder *d = xcalloc(1, sizeof *d);
    enum status st;

    d->o = *o;
    d->position = d->o.source.after = tick_complete_at(o->source.after);
    d->format = (struct pgoutput){o->source.env, o->binary, &d->mem};
    arena_init(&d->mem, 0);
    TRY(apply_order_open(&d->o.source, &d->changes, err));
    *out = d;
    d = NULL;
out:
    decoder_close(d);
    return st;
}

void decoder_close(struct decoder *d)
{
    if (d == NULL)
        return;
    apply_order_close(d->changes);
    past_names_fini(&d->names);
    arena_fini(&d->mem);
    buf_fini(&d->bytes);
    memory_charge_set(&d->charge, 0);
    ARRAY_FINI(&d->queue);
    ARRAY_FINI(&d->described);
    last_catalogs_clear(&d->dropped);
    free(d);
}

static void end_message(struct decoder *d, tstamp lsn)
{
    *ARRAY_PUSH(&d->queue) = (struct queued){lsn, d->bytes.len};
}

/* Returns false if the table was described already. *out is valid until the next call. */
static bool note_described(struct decoder *d, const struct applied_change *change, uint32_t id,
                           struct described **out)
{
    /* An earlier definition belongs to its commit, whichever catalog has its types. */
    tstamp version = change->definition != 0 ? change->ts : change->catalog->from;
    size_t low = 0, high;

    if (d->described_in != version && !MUTATED(relation_sent_once))
        d->described.n = 0;
    d->described_in = version;
    for (high = d->described.n; low < high;) {
        size_t middle = (low + high) / 2;
        struct described *known = &d->described.items[middle];

        if (known->id == id) {
            bool differs = known->definition != change->definition;

            known->definition = change->definition;
            *out = known;
            return differs;
        }
        if (known->id < id)
            low = middle + 1;
        else
            high = middle;
    }
    (void)ARRAY_PUSH(&d->described);
    memmove(&d->described.items[low + 1], &d->described.items[low],
            (d->described.n - 1 - low) * sizeof *d->described.items);
    d->described.items[low] = (struct described){id, change->definition, false};
    *out = &d->described.items[low];
    return true;
}

static void describe(struct decoder *d, const struct applied_change *change, const struct table *t)
{
    const struct catalog *c = change->catalog;
    struct described *known;
    const bool is_new = note_described(d, change, t->id, &known);

    if (is_new || !known->is_noted)
        known->is_noted = d->o.on_table(d->o.on_table_arg, c, t->id);
    if (!is_new)
        return;
    for (size_t i = 0; i < t->n_columns; i++) {
        /* A truncation needs no type, and its catalog may lack one that the commit drops. */
        if (!pgoutput_needs_type(&t->columns[i]) ||
            catalog_object_by_id(c, type_user_id(t->columns[i].type)) == NULL)
            continue;
        pgoutput_type(&d->format, &d->bytes, c, &t->columns[i]);
        end_message(d, 0);
    }
    pgoutput_relation(&d->format, &d->bytes, t);
    end_message(d, 0);
}

static enum status queue_change(struct decoder *d, const struct applied_change *c, struct err *err)
{
    struct pgoutput format = d->format;
    enum status st;

    ASSERT(c->ts > d->position);
    if (!memory_pool_admits(0, MESSAGE_COPIES * (c->old_value.len + c->new_value.len)))
        return memory_pool_refuse(err);
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct object *stored = catalog_object_by_id(c->catalog, c->tables[i]->id);
        const struct object earlier = object_of_table(c->tables[i]);

        if (stored != NULL)
            TRY(d->o.check_table(d->o.on_table_arg, c, stored, &d->dropped, err));
        if (c->definition != 0)
            TRY(d->o.check_table(d->o.on_table_arg, c, &earlier, &d->dropped, err));
    }
    if (d->tick <= d->position) {
        d->tick = tick_end(c->ts);
        if (!MUTATED(lsn_differs_on_replay))
            d->n_changes = 0;
        pgoutput_begin(&d->bytes, d->tick);
        end_message(d, tick_begin_lsn(d->tick));
    }
    for (size_t i = 0; i < c->n_tables; i++)
        describe(d, c, c->tables[i]);
    format.env =
        past_names_env(&d->names, format.env, c->catalog, d->o.source.publications.database);
    TRY(pgoutput_change(&format, &d->bytes, c, err));
    end_message(d, tick_change_lsn(d->tick, MUTATED(lsn_shared) ? 0 : d->n_changes++));
    if (d->bytes.cap > BUFFER_KEEP_BYTES)
        memory_charge_set(&d->charge, d->bytes.len);
out:
    return st;
}

/* CS12: replaces a source that has failed, and skips the changes that were already returned. */
static enum status reopen_source(struct decoder *d, struct err *err)
{
    bool skips = d->tick > d->position && !MUTATED(retry_repeats_messages);
    struct applied_change returned;
    enum status st;

    apply_order_close(d->changes);
    d->changes = NULL;
    d->o.source.after = d->position;
    st = apply_order_open(&d->o.source, &d->changes, err);
    for (uint64_t i = 0; st == ST_OK && skips && i < d->n_changes; i++)
        st = apply_order_next(d->changes, d->tick, &returned, err);
    ASSERT(st != ST_NOTFOUND); /* LR2: every replay has the same changes */
    return st;
}

static enum status refill(struct decoder *d, tstamp through, struct err *err)
{
    bool in_transaction = d->tick > d->position;
    tstamp limit = in_transaction ? d->tick : through;
    struct applied_change change;
    enum status st;

    if (d->bytes.cap > BUFFER_KEEP_BYTES)
        buf_fini(&d->bytes);
    buf_reset(&d->bytes);
    memory_charge_set(&d->charge, 0);
    arena_reset(&d->mem);
    d->queue.n = d->n_returned = 0;
    if (!in_transaction && through <= d->position)
        return ST_NOTFOUND;
    st = apply_order_next(d->changes, limit, &change, err);
    if (stream_deserves_retry(st, err) && (st = reopen_source(d, err)) == ST_OK)
        st = apply_order_next(d->changes, limit, &change, err);
    if (st != ST_NOTFOUND)
        return st == ST_OK ? queue_change(d, &change, err) : st;
    if (!in_transaction) {
        d->position = through;
        return ST_NOTFOUND;
    }
    pgoutput_commit(&d->bytes, d->tick);
    end_message(d, d->tick);
    return ST_OK;
}

enum status decoder_next(struct decoder *d, tstamp through, struct decoded_message *out,
                         struct err *err)
{
    const struct queued *q;
    size_t start;
    enum status st = ST_OK;

    if (d->n_returned == d->queue.n)
        TRY(refill(d, tick_complete_at(through), err));
    start = d->n_returned == 0 ? 0 : d->queue.items[d->n_returned - 1].end;
    q = &d->queue.items[d->n_returned++];
    *out = (struct decoded_message){.lsn = q->lsn,
                                    .xid = tick_xid(d->tick),
                                    .ends_transaction = q->lsn == d->tick,
                                    .data = bytes_of(d->bytes.ptr + start, q->end - start)};
    if (out->ends_transaction)
        d->position = d->tick;
out:
    return st;
}

tstamp decoder_position(const struct decoder *d)
{
    return d->position;
}

enum status decoder_wait(struct decoder *d, int64_t wait_ns, tstamp *out_through, struct err *err)
{
    enum status st = apply_order_wait(d->changes, wait_ns, out_through, err);

    if (stream_deserves_retry(st, err) && (st = reopen_source(d, err)) == ST_OK)
        st = apply_order_wait(d->changes, wait_ns, out_through, err);
    if (st == ST_OK)
        *out_through = tick_end(*out_through);
    return st;
}
