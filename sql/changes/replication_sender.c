/*
 * START_REPLICATION: sends a slot's messages and keepalives, and stores what the client confirms.
 * It decodes no faster than the client reads.
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/changes/copy_both.h"
#include "sql/changes/replication/pgoutput.h"
#include "sql/changes/replication/ticks.h"
#include "sql/changes/session_replication.h"
#include "sql/limits.h"
#include "sql/types/type_ops.h"
#include "txn/admin/shown.h"

enum {
    SEND_BYTES = 64 * 1024, /* are buffered before the sender waits for the client */
    POLL_MS = 50,           /* between two looks at the client's messages */
    ROUND_MS = 1000,        /* between keepalives, stores of the slot and privilege checks */
    READS_MAX = 1000,       /* messages of the client in one look */
    STATUS_BYTES = 34,      /* 'r', the written, flushed and applied LSN, a time, a flag */
    STATUS_FLUSHED_AT = 9
};

struct sender {
    struct session *s;
    const struct sql_copy_both *client;
    void *client_arg;
    struct held_slot *slot;
    struct decoder *decoder;
    struct buf head;
    tstamp to_confirm; /* the end of the last transaction that the client has to confirm */
    int64_t timeout_ns;
    int64_t heard_mono, polled_mono, round_mono;
    bool blocked;   /* the client has not taken all that is buffered */
    bool ping;      /* the client has asked for a keepalive */
    bool finishing; /* the client has ended its side */
};

/* Messages. */

static tstamp clock_of(const struct sender *x)
{
    return txn_now(x->s->db->opts.space);
}

static void put_time(struct sender *x)
{
    put_be(&x->head, (uint64_t)pgoutput_time(clock_of(x)), 8);
}

/* LR3: it carries the end of what was sent, never the clock. */
static void write_keepalive(struct sender *x)
{
    bool wants_reply = x->timeout_ns > 0 && mono_now() - x->heard_mono > x->timeout_ns / 2;
    tstamp sent = MUTATED(keepalive_carries_clock) ? clock_of(x) : decoder_position(x->decoder);

    buf_reset(&x->head);
    buf_put_u8(&x->head, 'k');
    put_be(&x->head, (uint64_t)sent, 8);
    put_time(x);
    buf_put_u8(&x->head, wants_reply);
    (void)x->client->write(x->client_arg, buf_bytes(&x->head), (struct bytes){0});
    x->ping = false;
}

/* LR3: both LSNs are the message's own. Returns the number of buffered bytes. */
static size_t write_message(struct sender *x, const struct decoded_message *m)
{
    buf_reset(&x->head);
    buf_put_u8(&x->head, 'w');
    put_be(&x->head, (uint64_t)m->lsn, 8);
    put_be(&x->head, (uint64_t)(MUTATED(data_carries_clock) ? clock_of(x) : m->lsn), 8);
    put_time(x);
    if (m->ends_transaction)
        x->to_confirm = m->lsn;
    if (x->s->db->opts.metrics != NULL)
        metric_add(x->s->db->replication.bytes, (int64_t)m->data.len);
    return x->client->write(x->client_arg, buf_bytes(&x->head), m->data);
}

/* A client cannot confirm more than it was sent. Hot standby feedback means nothing here. */
static enum status take_feedback(struct sender *x, struct bytes m, struct err *err)
{
    uint64_t sent = (uint64_t)decoder_position(x->decoder), flushed;

    x->heard_mono = mono_now();
    if (m.len > 0 && m.ptr[0] == 'h')
        return ST_OK;
    if (m.len < STATUS_BYTES || m.ptr[0] != 'r')
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "invalid standby message during replication");
    flushed = get_be(bytes_of(m.ptr + STATUS_FLUSHED_AT, 8));
    flushed = flushed < sent ? flushed : sent;
    if ((tstamp)flushed > x->slot->row.confirmed)
        x->slot->row.confirmed = (tstamp)flushed;
    x->ping |= m.ptr[STATUS_BYTES - 1] != 0;
    return ST_OK;
}

static enum status read_feedback(struct sender *x, struct err *err)
{
    enum status st = ST_OK;
    struct bytes m;

    for (int i = 0; i < READS_MAX && st == ST_OK && !x->finishing; i++) {
        st = x->client->read(x->client_arg, &m, err);
        x->finishing = st == ST_NOTFOUND;
        if (st == ST_OK)
            st = take_feedback(x, m, err);
    }
    return st == ST_RETRY || st == ST_NOTFOUND ? ST_OK : st;
}

/* Periodic work. */

static void note_progress(struct sender *x)
{
    struct slot_row *row = &x->slot->row;

    row->sent = decoder_position(x->decoder);
    ASSERT(x->to_confirm <= row->sent);                                     /* LR3 */
    if (row->confirmed >= x->to_confirm || MUTATED(slot_skips_unconfirmed)) /* LR7 */
        row->quiet = row->sent;
}

/* A store that fails for want of a leader is repeated in the next round. */
static enum status run_round(struct sender *x, struct err *err)
{
    const int64_t round_ns = ROUND_MS * (int64_t)NS_PER_MS;
    enum status st;

    note_progress(x);
    st = slots_store(x->s, x->slot, (struct txn_patience){mono_now() + round_ns, &x->s->cancel},
                     err);
    if (st == ST_REJECT)
        return st;
    x->ping = true;
    x->round_mono = mono_now() + round_ns;
    st = slots_check_decoding(x->s, x->slot, err);
    return stream_deserves_retry(st, err) ? slots_check_decoding(x->s, x->slot, err) : st;
}

static enum status check_timeout(struct sender *x, struct err *err)
{
    if (x->timeout_ns <= 0 || mono_now() - x->heard_mono < x->timeout_ns)
        return ST_OK;
    x->client->disconnect(x->client_arg);
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE,
                   "terminating replication stream: the client was silent for longer than "
                   "wal_sender_timeout");
}

/* Reads and answers the client's messages. An error unwinds the stream, also when it finishes. */
static enum status attend(struct sender *x, struct err *err)
{
    enum status st;

    TRY(read_feedback(x, err));
    if (x->finishing)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "the client has ended the stream");
    TRY(limit_time(&x->s->env, err));
    TRY(check_timeout(x, err));
    if (mono_now() >= x->round_mono)
        TRY(run_round(x, err));
    if (x->ping && !x->blocked)
        write_keepalive(x);
    x->blocked = !x->client->send(x->client_arg, 0);
    if (tenancy_may_be_limited(&x->s->tenancy))
        session_throttle(x->s);
    x->polled_mono = mono_now();
out:
    return st;
}

static enum status attend_if_due(void *sender, struct err *err)
{
    struct sender *x = sender;

    return mono_now() - x->polled_mono < POLL_MS * (int64_t)NS_PER_MS ? ST_OK : attend(x, err);
}

/* Streaming. */

static enum status flush(struct sender *x, struct err *err)
{
    enum status st = ST_OK;

    while ((x->blocked = !x->client->send(x->client_arg, POLL_MS)))
        TRY(attend(x, err));
out:
    return st;
}

static enum status send_through(struct sender *x, tstamp through, struct err *err)
{
    struct decoded_message m;
    enum status st;

    while ((st = decoder_next(x->decoder, through, &m, err)) == ST_OK) {
        if (write_message(x, &m) >= SEND_BYTES)
            TRY(flush(x, err));
        TRY(attend_if_due(x, err));
    }
    if (st == ST_NOTFOUND)
        st = flush(x, err);
out:
    return st;
}

/* Waits for a change. While there is none, the tablets are asked to resolve a timestamp only when
 * a keepalive is due. */
static enum status await_changes(struct sender *x, tstamp *out_through, struct err *err)
{
    const int64_t poll_ns = POLL_MS * (int64_t)NS_PER_MS;
    enum status st;

    for (;;) {
        int64_t until = mono_now() + poll_ns;

        TRY(decoder_wait(x->decoder, poll_ns, out_through, err));
        if (mono_now() < until || mono_now() >= x->round_mono)
            break;
        TRY(attend(x, err));
    }
out:
    return st;
}

/* Ends with an error, or with x->finishing. */
static enum status stream(struct sender *x, struct err *err)
{
    tstamp through;
    enum status st;

    x->client->begin(x->client_arg);
    if (MUTATED(keepalive_late))
        TRY(flush(x, err));
    write_keepalive(x); /* LR3: in the same write */
    TRY(flush(x, err));
    TRY(session_current_lsn(x->s, &through, err));
    TRY(send_through(x, through, err));
    write_keepalive(x);
    TRY(attend(x, err));
    for (;;) {
        TRY(await_changes(x, &through, err));
        TRY(send_through(x, through, err));
        TRY(attend_if_due(x, err));
    }
out:
    return st;
}

/* A client may have confirmed more just before it left. The server cancels the command of a
 * connection that is ending, and then only this read gives the cause. */
static enum status read_last_feedback(struct sender *x, enum status st, struct err *err)
{
    struct err why;

    if (read_feedback(x, &why) == ST_OK)
        return st;
    if (x->blocked)
        x->client->disconnect(x->client_arg);
    if (strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        *err = why;
    return st;
}

static enum status run(struct sender *x, struct err *err)
{
    struct sql_database *db = x->s->db;
    enum status st;

    if (db->opts.metrics != NULL)
        metric_add(db->replication.senders, 1);
    log_event(db->opts.log, LOG_INFO, "replication.stream_started",
              "slot=%s session=%d client=%s user=\"%s\"", x->slot->row.name, (int)x->s->env.pid,
              x->s->client, x->s->user);
    st = slots_explain(x->slot, stream(x, err), err);
    st = x->finishing ? ST_OK : read_last_feedback(x, st, err);
    log_event(db->opts.log, LOG_INFO, "replication.stream_ended", "slot=%s reason=\"%s\"",
              x->slot->row.name, err->msg);
    if (db->opts.metrics != NULL)
        metric_add(db->replication.senders, -1);
    return st;
}

enum status session_send_changes(struct session *s, const struct command *c, struct err *err)
{
    struct sender x = {.s = s,
                       .client = s->sink->copy_both,
                       .client_arg = s->sink->arg,
                       .timeout_ns = settings_sender_timeout_ms(s->settings) * NS_PER_MS,
                       .heard_mono = mono_now()};
    const struct decoder_options o = {
        .source = {.after = (tstamp)c->lsn, .keep_alive = attend_if_due, .arg = &x}};
    enum status st;

    if (x.client == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this connection cannot stream changes");
    TRY(session_check_alone(s, "START_REPLICATION", err));
    TRY(session_catalog(s, err)); /* names the values of regclass and its relatives */
    TRY(slots_acquire(s, c->slot, &x.slot, err));
    TRY(slots_explain(x.slot, slots_open_decoder(s, x.slot, &c->output, o, &x.decoder, err), err));
    if (decoder_position(x.decoder) > slot_restart_lsn(&x.slot->row))
        x.to_confirm = decoder_position(x.decoder); /* what it skips is not confirmed yet */
    x.slot->row.streaming = true;
    st = run(&x, err);
    note_progress(&x);
out:
    decoder_close(x.decoder);
    slots_release(s, x.slot);
    buf_fini(&x.head);
    if (st == ST_OK) {
        x.client->end(x.client_arg);
        s->sink->complete(s->sink->arg, "COPY 0");
    }
    return st;
}
