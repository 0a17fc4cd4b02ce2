#include "sql/changes/session_notify.h"

#include "base/array.h"
#include "base/check.h"
#include "base/memory_pool.h"
#include "base/mutant.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/changes/session_watch.h"
#include "sql/changes/watch/notify_log.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/session/session_mode.h"
#include "txn/changes/change_waiter.h"
#include "txn/core/keytree.h"
#include "txn/run.h"

enum { NOTE_OVERHEAD_BYTES = 64 }; /* about a stored key and its entry in the change index */

enum action_kind { ACTION_LISTEN, ACTION_UNLISTEN, ACTION_UNLISTEN_ALL, ACTION_NOTIFY };

struct action {
    enum action_kind kind;
    struct keynode node; /* its key is `text`: the channel, or the note of a NOTIFY */
    char text[];
};

struct notify_actions {
    ARRAY_OF(struct action *) /* owned; in the order of the statements, and never empty */
    struct keytree notes;     /* of the NOTIFY actions, to fold duplicates */
    size_t bytes;
    struct memory_charge charge; /* for `bytes` */
};

static enum status queue(struct session *s, enum action_kind kind, struct bytes text,
                         struct err *err)
{
    struct notify_actions *q = s->notifies;
    struct action *a;

    if (q != NULL && kind == ACTION_NOTIFY && keytree_find(&q->notes, text) != NULL)
        return ST_OK;
    if (q != NULL && q->bytes + sizeof *a + text.len > NOTIFY_QUEUED_BYTES_MAX) {
        (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                      "the notifications of a transaction cannot exceed %d bytes",
                      NOTIFY_QUEUED_BYTES_MAX);
        return err_hint(err, "Send fewer notifications, or use WATCH to follow a table.");
    }
    if (q != NULL && q->bytes > MEMORY_POOL_EXEMPT && !memory_pool_admits(q->bytes, text.len))
        return memory_pool_refuse(err);
    if (kind == ACTION_NOTIFY && tenancy_may_be_limited(&s->tenancy) &&
        tenancy_charge_notification(&s->tenancy, s->who.job_owner, NOTE_OVERHEAD_BYTES + text.len,
                                    s->db->opts.history_ns, err) != ST_OK)
        return ST_REJECT;
    if (q == NULL) {
        q = s->notifies = xcalloc(1, sizeof *q);
        keytree_init(&q->notes, NULL);
    }
    a = xcalloc(1, sizeof *a + text.len + 1);
    a->kind = kind;
    a->node.key = bytes_of(memcpy(a->text, text.ptr, text.len), text.len);
    if (kind == ACTION_NOTIFY)
        keytree_insert(&q->notes, &a->node);
    *ARRAY_PUSH(q) = a;
    q->bytes += sizeof *a + text.len;
    memory_charge_set(&q->charge, q->bytes);
    return ST_OK;
}

size_t session_notify_mark(const struct session *s)
{
    return s->notifies == NULL ? 0 : s->notifies->n;
}

void session_notify_go_back(struct session *s, size_t mark)
{
    struct notify_actions *q = s->notifies;

    if (mark > 0 && MUTATED(notify_survives_rollback))
        return;
    while (q != NULL && q->n > mark) {
        struct action *a = q->items[--q->n];

        if (a->kind == ACTION_NOTIFY)
            keytree_remove(&q->notes, &a->node);
        q->bytes -= sizeof *a + a->node.key.len;
        free(a);
    }
    if (q != NULL)
        memory_charge_set(&q->charge, q->bytes);
    if (q != NULL && q->n == 0) {
        ARRAY_FINI(q);
        free(q);
        s->notifies = NULL;
    }
}

/* Statements. */

static enum status require_feature(struct session *s, struct err *err)
{
    struct txn_patience how = session_patience(s);

    return cluster_require(s->db->opts.space, FEATURE_NOTIFICATIONS, &how, err);
}

enum status session_notify(void *session, struct bytes channel, struct bytes payload,
                           struct err *err)
{
    const char *fault = channel.len == 0                   ? "channel name cannot be empty"
                        : channel.len > NOTIFY_CHANNEL_MAX ? "channel name too long"
                        : payload.len > NOTIFY_PAYLOAD_MAX ? "payload string too long"
                                                           : NULL;
    struct session *s = session;
    struct buf note = {0};
    enum status st;

    if (fault != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", fault);
    TRY(session_check_writable(s, "NOTIFY", err));
    TRY(require_feature(s, err));
    notify_encode(&note, (uint32_t)s->env.pid, channel, payload);
    st = queue(s, ACTION_NOTIFY, buf_bytes(&note), err);
out:
    buf_fini(&note);
    return st;
}

enum status session_listen(struct session *s, const char *channel, struct err *err)
{
    enum status st;

    TRY(session_check_channel(channel, err));
    TRY(require_feature(s, err));
    TRY(session_subscribe(s, err));
    st = queue(s, ACTION_LISTEN, bytes_str(channel), err);
out:
    return st;
}

enum status session_unlisten(struct session *s, const char *channel, struct err *err)
{
    if (s->subscriber == NULL)
        return ST_OK;
    return queue(s, channel == NULL ? ACTION_UNLISTEN_ALL : ACTION_UNLISTEN,
                 bytes_str(channel == NULL ? "" : channel), err);
}

enum status session_notify_stmt(struct session *s, const struct maintenance_stmt *t,
                                struct err *err)
{
    if (s->txn == NULL)
        session_refresh_mode(s);
    return session_notify(s, bytes_str(t->name), bytes_str(t->payload), err);
}

const char *session_listening(void *session, size_t i)
{
    const struct session *s = session;

    return s->subscriber == NULL ? NULL : subscriber_channel(s->subscriber, i);
}

/* Commits. */

/* New channels start before the commit, so that they get the transaction's own notifications. */
static enum status change_channels(struct session *s, struct err *err)
{
    enum status st = ST_OK;
    bool listens = false;
    tstamp now;

    for (size_t i = 0; i < s->notifies->n; i++) {
        const struct action *a = s->notifies->items[i];

        listens |= a->kind == ACTION_LISTEN;
        if (a->kind == ACTION_LISTEN)
            TRY(subscriber_listen(s->subscriber, a->text, err));
        else if (a->kind != ACTION_NOTIFY)
            subscriber_unlisten(s->subscriber, a->kind == ACTION_UNLISTEN ? a->text : NULL);
    }
    if (listens) { /* WA7 */
        TRY(change_clock_now(s->db->opts.space, &now, err));
        st = change_clock_wait(s->db->opts.space, now, err);
    }
out:
    return st;
}

static enum status write_notes(const struct session *s, struct txn *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->notifies->n; i++)
        if (s->notifies->items[i]->kind == ACTION_NOTIFY)
            TRY(notify_write(t, s->database, i, s->notifies->items[i]->node.key, err));
out:
    return st;
}

enum status session_notify_begin_commit(struct session *s, struct err *err)
{
    enum status st;

    s->last = false; /* what follows the commit depends on its outcome */
    session_limit_waits(s);
    TRY(change_channels(s, err));
    st = session_check_timeout(s, write_notes(s, s->txn, err), err);
out:
    return st;
}

void session_notify_end_commit(struct session *s, bool committed)
{
    if (s->subscriber != NULL)
        subscriber_end_commit(s->subscriber, committed);
    if (committed)
        session_notify_go_back(s, 0);
}

static enum status notes_body(struct txn *t, void *session, struct err *err)
{
    return write_notes(session, t, err);
}

enum status session_notify_commit(struct session *s, struct err *err)
{
    enum status st;

    TRY(change_channels(s, err));
    if (s->notifies->notes.n > 0) {
        const struct txn_work work = {notes_body, s, .out_ts = &s->last_commit};
        const struct txn_patience how = {session_deadline(s), &s->cancel};

        st = session_check_timeout(s, txn_run(s->db->opts.space, work, &how, err), err);
    }
out:
    session_notify_end_commit(s, st == ST_OK);
    return st;
}
