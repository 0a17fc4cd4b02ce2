/* BEGIN, SET TRANSACTION, COMMIT and ROLLBACK. */
#include "base/clock.h"
#include "sql/catalog/rights.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"

enum { CLAIMED_AGE_MAX_S = 10 };

/* Returns whether the current role may write any table, view or column that others can see. */
static bool may_write(const struct session *s)
{
    const unsigned writes = RIGHT_INSERT | RIGHT_UPDATE | RIGHT_DELETE | RIGHT_TRUNCATE;
    const struct catalog *c = s->who.by;

    for (size_t i = 0; c != NULL && i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];
        bool has_rows =
            o->kind == OBJECT_TABLE || o->kind == OBJECT_VIEW || o->kind == OBJECT_COLUMN;

        if (has_rows && !catalog_is_temp(o->id) &&
            (rights_held(c, s->env.user->role, o, false) & writes) != 0)
            return true;
    }
    return false;
}

/* An age that the session did not get from its own last transaction cannot be verified. It is
 * bounded, so that a transaction that has been retried for long enough outranks it. A role that
 * only reads has no use for an age, except to abort writers. */
static enum status wanted_age(struct session *s, tstamp *out, struct err *err)
{
    tstamp age = settings_transaction_age(s->settings);
    tstamp oldest;
    enum status st = ST_OK;

    if (age > 0 && !s->env.user->superuser) {
        TRY(session_refresh_roles(s, err));
        oldest = txn_now(s->db->opts.space) - CLAIMED_AGE_MAX_S * (int64_t)NS_PER_S;
        if (!may_write(s))
            age = 0;
        else if (age != s->last_age && age < oldest)
            age = oldest;
    }
    *out = age != 0 ? age : session_kept_age(s);
out:
    return st;
}

/* *io_at stays unless the modes name a time. */
static enum status time_of_modes(struct session *s, const struct txn_modes *m, tstamp *io_at,
                                 struct err *err)
{
    enum status st = ST_OK;

    if (m->as_of != NULL)
        TRY(session_as_of(s, m->as_of, NULL, io_at, err));
    if (*io_at != 0 && m->access == ACCESS_READ_WRITE)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "an AS OF SYSTEM TIME transaction is read-only");
out:
    return st;
}

static enum status begin_at(struct session *s, bool read_only, tstamp at, struct err *err)
{
    tstamp age;
    enum status st = wanted_age(s, &age, err);

    if (st != ST_OK)
        return st;
    /* Its snapshot is that of its first query, or one for each, as if it could write. */
    s->no_writes |= read_only && at == 0;
    return session_begin(s, at != 0 ? TXN_READ_ONLY : TXN_READ_WRITE, at, age, err);
}

/* Of the open transaction. */
static enum status change_modes(struct session *s, const struct txn_modes *m, struct err *err)
{
    bool was = s->mode == TXN_READ_ONLY || s->no_writes;
    bool read_only = m->access == ACCESS_UNSET ? was : m->access == ACCESS_READ_ONLY;
    bool begun = s->touched || s->named || s->n_savepoints > 0;
    enum isolation level = m->isolation == ISOLATION_UNSET ? session_isolation(s) : m->isolation;
    bool same = level == session_isolation(s);
    tstamp at = s->as_of;
    enum status st = ST_OK;

    TRY(time_of_modes(s, m, &at, err));
    if (at == s->as_of && read_only == was && same)
        return ST_OK;
    if ((s->touched || s->n_savepoints > 0) && !same)
        return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                       "SET TRANSACTION ISOLATION LEVEL must be called before any query");
    if (begun && at == s->as_of && (read_only || !was)) {
        session_change_isolation(s, level);
        s->no_writes = read_only;
        return ST_OK;
    }
    if (begun)
        return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                       "%s must be set before any query",
                       at != s->as_of ? "AS OF SYSTEM TIME" : "transaction read-write mode");
    session_rollback_own(s);
    s->no_writes = false;
    s->isolation = level;
    TRY(begin_at(s, read_only, at, err));
out:
    return st;
}

bool session_defaults_to_read_only(const struct session *s)
{
    return settings_read_only(s->settings) && !s->batch.may_write;
}

bool session_is_read_only(const struct session *s)
{
    return s->no_writes || !session_cluster_is_writable(s) ||
           (s->state == SESSION_IDLE ? session_defaults_to_read_only(s) : s->mode == TXN_READ_ONLY);
}

enum status session_set_modes(struct session *s, const struct txn_modes *m, struct err *err)
{
    if (s->txn != NULL)
        return change_modes(s, m, err);
    if (!s->batch.several)
        session_notice(s, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION, "WARNING",
                       "SET TRANSACTION can only be used in transaction blocks");
    else if (m->as_of != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "AS OF SYSTEM TIME must be specified in BEGIN or in a SELECT");
    s->no_writes |= m->access == ACCESS_READ_ONLY;
    s->batch.may_write |= m->access == ACCESS_READ_WRITE;
    if (m->isolation != ISOLATION_UNSET)
        s->isolation = m->isolation;
    return ST_OK;
}

/* Drivers send a BEGIN of their own before the application's, whose modes still apply. A weaker
 * level than the one in use is met already. */
static enum status begin_again(struct session *s, struct txn_modes m, struct err *err)
{
    session_notice(s, SQLSTATE_ACTIVE_SQL_TRANSACTION, "WARNING",
                   "there is already a transaction in progress");
    if ((s->touched || s->n_savepoints > 0) && m.isolation < session_isolation(s))
        m.isolation = ISOLATION_UNSET;
    if (m.isolation == ISOLATION_UNSET && m.access == ACCESS_UNSET && m.as_of == NULL)
        return ST_OK;
    return session_set_modes(s, &m, err);
}

/* What came before in the same text, or since the last Sync, becomes a part of the block. */
static enum status do_begin(struct session *s, const struct txn_modes *m, struct err *err)
{
    struct txn_modes modes = *m;
    tstamp at = s->batch.read_ts;
    enum status st = ST_OK;

    if (s->state == SESSION_IN_TXN)
        return begin_again(s, modes, err);
    s->batch.kept = true;
    if (s->batch.stream && s->mode == TXN_READ_ONLY)
        session_rollback_own(s); /* a snapshot, which nothing can be written to */
    s->batch.stream = false;
    if (modes.access == ACCESS_UNSET && session_defaults_to_read_only(s))
        modes.access = ACCESS_READ_ONLY;
    if (s->txn != NULL) {
        TRY(change_modes(s, &modes, err));
    } else {
        if (modes.isolation != ISOLATION_UNSET)
            s->isolation = modes.isolation;
        TRY(time_of_modes(s, &modes, &at, err));
        TRY(begin_at(s, modes.access == ACCESS_READ_ONLY, at, err));
    }
    s->isolation = session_isolation(s); /* a later default is for the next transaction */
    s->state = SESSION_IN_TXN;
out:
    return st;
}

static enum status do_commit(struct session *s, const char **out_tag, struct err *err)
{
    enum session_state was = s->state;
    enum status st;

    *out_tag = was == SESSION_FAILED ? "ROLLBACK" : "COMMIT";
    s->batch.kept = true;
    if (was == SESSION_IDLE)
        session_notice(s, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION, "WARNING",
                       "there is no transaction in progress");
    s->state = SESSION_IDLE;
    st = was == SESSION_FAILED ? ST_OK : session_commit(s, err);
    if (was == SESSION_FAILED)
        session_rollback(s);
    session_end_portals(s, 0);
    return st;
}

static void do_rollback(struct session *s)
{
    if (s->state == SESSION_IDLE)
        session_notice(s, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION, "WARNING",
                       "there is no transaction in progress");
    s->state = SESSION_IDLE;
    s->batch.kept = true;
    session_rollback(s);
    session_end_portals(s, 0);
}

/* The next transaction has the modes of the one that ended. */
static enum status chain(struct session *s, const struct txn_stmt *t, bool read_only,
                         enum isolation level, struct err *err)
{
    struct txn_modes modes = {.isolation = level,
                              .access = read_only ? ACCESS_READ_ONLY : ACCESS_READ_WRITE};

    return t->chain ? do_begin(s, &modes, err) : ST_OK;
}

enum status session_txn_stmt(struct session *s, const struct txn_stmt *t, const char **out_tag,
                             struct err *err)
{
    bool read_only = s->txn != NULL && (s->mode == TXN_READ_ONLY || s->no_writes);
    enum isolation level = s->isolation;
    enum status st = ST_OK;

    if (t->chain && s->state == SESSION_IDLE)
        return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                       "%s AND CHAIN can only be used in transaction blocks",
                       t->txn == TXN_COMMIT ? "COMMIT" : "ROLLBACK");
    switch (t->txn) {
    case TXN_BEGIN:
    case TXN_START:
        *out_tag = t->txn == TXN_BEGIN ? "BEGIN" : "START TRANSACTION";
        return do_begin(s, &t->modes, err);
    case TXN_COMMIT:
        s->last &= !t->chain;
        TRY(do_commit(s, out_tag, err));
        TRY(chain(s, t, read_only, level, err));
        return ST_OK;
    case TXN_ROLLBACK:
        *out_tag = "ROLLBACK";
        do_rollback(s);
        return chain(s, t, read_only, level, err);
    case TXN_SAVEPOINT:
    case TXN_RELEASE:
    case TXN_ROLLBACK_TO:
        return session_savepoint_stmt(s, t, out_tag, err);
    }
out:
    return st;
}
