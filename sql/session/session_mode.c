#include "sql/session/session_mode.h"

#include "base/clock.h"
#include "base/mutant.h"
#include "sql/bind/bind_access.h"
#include "sql/session/session_text_rules.h"

enum { REFRESH_WAIT_MS = 500 };

enum status session_check_writable(const struct session *s, const char *what, struct err *err)
{
    if (session_cluster_is_writable(s))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                  "cannot execute %s in a cluster that accepts no writes", what);
    return cluster_mode_explain(session_mode(s), err);
}

enum status session_check_restored(const struct session *s, const struct bind_access *accesses,
                                   struct err *err)
{
    const struct object *table =
        s->cluster_mode == CLUSTER_MODE_RESTORING ? bind_find_user_table(accesses) : NULL;

    if (table == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "table \"%s\" is not completely restored", table->name);
    return cluster_mode_explain(s->cluster_mode, err);
}

enum status session_admit(struct sql_database *db, const struct sql_login *login, struct err *err)
{
    struct catalog *c;
    bool restoring;

    if (login == NULL || login->superuser)
        return ST_OK;
    c = catalog_cache_last(db->cache);
    restoring = c != NULL && catalog_mode(c).kind == CLUSTER_MODE_RESTORING;
    catalog_unref(c);
    if (!restoring)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CANNOT_CONNECT_NOW,
                  "the cluster is being restored from a backup");
    return err_hint(err, "Only superusers can connect until the restore has finished.");
}

void session_note_mode(struct session *s, const struct catalog *c)
{
    enum cluster_mode_kind kind = catalog_mode(c).kind;

    if (kind == s->cluster_mode)
        return;
    s->cluster_mode = kind;
    settings_tell_hot_standby(s->settings, kind != CLUSTER_MODE_READ_WRITE);
}

void session_begin_mode(struct session *s)
{
    struct catalog *c = catalog_cache_last(s->db->cache);

    if (c != NULL)
        session_note_mode(s, c);
    catalog_unref(c);
}

void session_refresh_mode(struct session *s)
{
    struct txn_patience how = {mono_now() + REFRESH_WAIT_MS * (int64_t)NS_PER_MS, &s->cancel};
    struct catalog *c;

    if (s->txn != NULL || login_take_catalog(s->db, &how, &c, NULL) != ST_OK)
        return;
    session_note_mode(s, c);
    catalog_unref(c);
}

/* A statement that is running has checked the mode already, so it is not enough to look at what
 * the transaction has written. On a standby its plain reads would see half-applied backups. */
bool session_mode_ends_txn(const struct session *s, const struct catalog *newer)
{
    enum cluster_mode_kind kind = catalog_mode(newer).kind;

    if (session_text_rules_end_txn(s, newer))
        return true;
    if (kind == s->cluster_mode || kind == CLUSTER_MODE_READ_WRITE)
        return false;
    return cluster_mode_is_loading(kind) ||
           (s->cluster_mode == CLUSTER_MODE_READ_WRITE && !s->no_writes);
}

enum status session_choose_consistent(struct session *s, struct txn_options *io, struct err *err)
{
    struct cluster_mode mode = catalog_mode(s->catalog);

    if (mode.kind == CLUSTER_MODE_RESTORING) {
        (void)err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                      "cannot read as of a time at which the cluster was being restored");
        return err_hint(err, "The history of a restored cluster begins at the end of the restore.");
    }
    if (mode.kind != CLUSTER_MODE_STANDBY || MUTATED(standby_reads_present))
        return ST_OK;
    io->mode = TXN_READ_ONLY;
    io->read_ts = mode.read_ts; /* R5 */
    if (mode.read_ts != s->catalog->version)
        return session_take_catalog_as_of(s, mode.read_ts, err);
    s->lease = (struct txn_schema_lease){.from = mode.read_ts, .until = TSTAMP_MAX};
    return ST_OK;
}

static enum status pass_if_writable(void *arg, const struct txn_patience *how, struct err *err)
{
    const struct sql_database *db = arg;
    struct txn_schema_lease lease;
    struct catalog *c = NULL;
    enum cluster_mode_kind kind;
    enum status st;

    TRY(catalog_cache_current(db->cache, how, &lease, &c, err));
    kind = catalog_mode(c).kind;
    if (kind != CLUSTER_MODE_READ_WRITE)
        st = err_set(err, ST_RETRY, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                     "the cluster to accept writes (its mode is %s)", cluster_mode_name(kind));
out:
    catalog_unref(c);
    return st;
}

void session_gate_jobs(struct sql_database *db)
{
    jobs_set_gate(db->opts.jobs, (struct job_gate){pass_if_writable, db});
}
