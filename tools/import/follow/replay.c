#include "tools/import/follow/replay.h"

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/appliers.h"
#include "tools/import/follow/log_statement.h"
#include "tools/import/text.h"

enum { HISTORY_WAIT_S = 10, SAVEPOINTS_S = 10 };

struct replay {
    struct shard *shard;
    struct gtid_set *position;    /* after the last whole transaction that was read */
    const struct gtid_set *until; /* or NULL */
    changes_visitor visit;        /* NULL if the changes are applied */
    void *visit_arg;
    struct binlog log;
    struct changes changes;
    struct row row;
    struct convert_scratch scratch;
    struct {
        ARRAY_OF(uint64_t)
    } prepared; /* XA transactions that were read, and that have written no followed table */
    int64_t committed_ns;
    bool is_described; /* the shard's current tables */
    bool is_dirty;     /* the position has moved since the last commit */
    /* The current transaction of the source. */
    struct gtid id;
    bool is_open, has_begin, has_rows;
    bool repeats_savepoints;
    struct {
        ARRAY_OF(uint64_t)
    } savepoints; /* their names; in the destination they are s1, s2 and so on, after s0 */
};

static enum status flush(struct replay *r, struct err *err)
{
    if (r->visit != NULL)
        return changes_visit(&r->changes, r->visit, r->visit_arg, err);
    return changes_write(&r->changes, r->shard, err);
}

/* `waits`: the commit is complete on return. */
static enum status commit(struct replay *r, bool waits, struct err *err)
{
    enum status st;

    ASSERT(!r->has_rows); /* I6 */
    if (r->visit == NULL && !waits)
        st = appliers_commit(r->shard, &r->changes, err);
    else if ((st = flush(r, err)) == ST_OK && r->visit == NULL)
        st = shard_commit(r->shard, err);
    r->committed_ns = mono_now();
    r->is_dirty = false;
    return st;
}

static enum status set_savepoint(struct replay *r, struct err *err)
{
    enum status st;

    TRY(flush(r, err));
    TRY(shard_begin(r->shard, err));
    TRY(destination_run(r->shard->destination, err, "SAVEPOINT s%zu", r->savepoints.n));
out:
    return st;
}

/* The log has rows that were rolled back only if their transaction has also done something that
 * cannot be, such as creating a temporary table. Savepoints are common and this is rare, so they
 * are repeated only for a while after such a transaction, which is read a second time. One that is
 * not listed was set before the first row. */
static enum status undo(struct replay *r, const struct log_statement *statement, struct err *err)
{
    size_t n = statement->effect == EFFECT_UNDO ? r->savepoints.n : 0;

    if (!r->has_rows || r->visit != NULL)
        return ST_OK;
    r->shard->savepoints_until_ns = mono_now() + (int64_t)SAVEPOINTS_S * NS_PER_S;
    if (!r->repeats_savepoints)
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "a transaction must be read again");
    while (n > 0 && r->savepoints.items[n - 1] != statement->name)
        n--;
    r->savepoints.n = n;
    changes_clear(&r->changes);
    return destination_run(r->shard->destination, err, "ROLLBACK TO s%zu", n);
}

static enum status begin_transaction(struct replay *r, const struct binlog_event *e,
                                     struct err *err)
{
    const char *problem = NULL;

    if (r->is_open)
        problem = "begins inside another one";
    else if (gtid_set_has(r->position, &e->gtid))
        problem = "is out of order";
    else if (r->until != NULL && !gtid_set_has(r->until, &e->gtid))
        return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION,
                       "the log does not lead to the position of the snapshot");
    if (problem != NULL)
        return import_error(err, "transaction %s of the binary log %s",
                            gtid_text(&e->gtid, &r->shard->mem), problem);
    r->id = e->gtid;
    r->is_open = true;
    r->has_begin = e->begins_transaction;
    r->repeats_savepoints = r->visit == NULL && mono_now() < r->shard->savepoints_until_ns;
    r->savepoints.n = 0;
    return ST_OK;
}

static void end_transaction(struct replay *r, const struct binlog_event *e)
{
    int64_t lag_s = (int64_t)time(NULL) - e->time_s;

    gtid_set_add(r->position, r->id);
    if (r->visit == NULL) {
        r->shard->n_transactions += r->has_rows;
        r->shard->lag_s = lag_s > 0 ? lag_s : 0;
    }
    r->is_open = r->has_rows = false;
    r->is_dirty = true;
}

static enum status read_record(struct replay *r, struct binlog_event *e,
                               const struct followed_table *t, const char ***out, struct err *err)
{
    enum status st = binlog_read_row(&r->log, e, t->definition, &r->row, err);

    if (st != ST_OK)
        return err_hint(err, "Remove the cause, and follow with --recopy %s.", t->definition->name);
    return record_from_source(t, &r->row, &r->scratch, &r->changes.mem, out, err);
}

/* The actions of foreign keys are repeated before the change of the parent, as InnoDB has run
 * them. Writing the earlier changes frees the records, so the row is then read a second time. */
static enum status read_change(struct replay *r, struct binlog_event *e,
                               const struct followed_table *t, struct err *err)
{
    const struct rd start = e->rows;
    const char **old = NULL, **new = NULL;
    enum status st = ST_OK;

    if (changes_are_full(&r->changes))
        TRY(flush(r, err));
    if (e->kind != BINLOG_INSERT)
        TRY(read_record(r, e, t, &old, err));
    if (e->kind != BINLOG_DELETE)
        TRY(read_record(r, e, t, &new, err));
    if (old != NULL && r->visit == NULL && e->hides_cascades &&
        cascade_is_needed(r->shard, t, old, new)) {
        if (r->changes.list.n > 0) {
            e->rows = start;
            return flush(r, err);
        }
        TRY(cascade_apply(r->shard, t, old, new, err));
    }
    if (old != NULL)
        changes_add(&r->changes, (struct change){t, old, .is_deleted = true, .may_exist = true});
    if (new != NULL)
        changes_add(&r->changes, (struct change){.table = t, .record = new});
out:
    return st;
}

/* The tables are described no earlier, because the destination can have the changes of skipped
 * statements that precede these rows. Only rows open a transaction, so none is open if that work is
 * still to do. */
static enum status begin_rows(struct replay *r, struct err *err)
{
    enum status st = r->is_described ? ST_OK : shard_describe(r->shard, err);

    r->is_described = r->has_rows = true;
    return st == ST_OK && r->repeats_savepoints ? set_savepoint(r, err) : st;
}

static enum status read_rows(struct replay *r, struct binlog_event *e, struct err *err)
{
    const struct server *server = &r->shard->server;
    const struct followed_table *t = NULL;
    enum status st;

    if (server_is_database(server, e->table->database))
        t = table_set_find(r->shard->tables, e->table->name);
    if (t == NULL || t->phase == PHASE_WAITING ||
        !server_same_name(server, e->table->name, t->definition->name))
        return ST_OK;
    if (!r->has_rows && (st = begin_rows(r, err)) != ST_OK)
        return st;
    do
        st = read_change(r, e, t, err);
    while (st == ST_OK && rd_left(&e->rows) > 0);
    return st;
}

static enum status refuse_transaction(struct replay *r, const char *what, struct err *err)
{
    (void)import_error(err, "stopped before transaction %s, which %s",
                       gtid_text(&r->id, &r->shard->mem), what);
    return err_hint(err, "Follow with --recopy for each table that it wrote.");
}

static enum status change_schema(struct replay *r, const struct binlog_event *e,
                                 const struct log_statement *statement, struct err *err)
{
    struct shard *s = r->shard;
    enum status st;

    if (r->visit != NULL)
        return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the source's schema has changed");
    if (r->has_begin && log_statement_is_skipped(s, &r->id) && statement->effect == EFFECT_WRITE)
        return ST_OK;
    TRY(r->has_rows ? appliers_wait(s, err) : commit(r, true, err));
    if (r->has_begin && statement->effect != EFFECT_WRITE)
        return refuse_transaction(r, "replaces a table", err);
    end_transaction(r, e);
    r->is_described = false;
    TRY(log_statement_apply(s, statement, e->sql, &r->id, err));
out:
    return st;
}

/* The rows of an XA transaction are logged when it is prepared. If that was before the start of
 * this reading, they can be missing from both the snapshot and the applied log. */
static enum status resolve_prepared(struct replay *r, const struct log_statement *statement,
                                    struct err *err)
{
    struct shard *s = r->shard;

    r->has_begin = false;
    for (size_t i = 0; i < r->prepared.n; i++) {
        if (r->prepared.items[i] == statement->name) {
            ARRAY_REMOVE(&r->prepared, i);
            return ST_OK;
        }
    }
    if (statement->effect == EFFECT_XA_ROLLBACK || log_statement_is_skipped(s, &r->id))
        return ST_OK;
    (void)import_error(err, "stopped before the commit of an XA transaction with unknown rows");
    return err_hint(err, "Follow with --skip %d/%s, and --recopy for each table that it wrote.",
                    s->source->shard, gtid_text(&r->id, &s->mem));
}

static enum status read_statement(struct replay *r, const struct binlog_event *e, struct err *err)
{
    struct log_statement statement;
    enum status st = ST_OK;

    log_statement_classify(r->shard, e, &statement);
    switch (statement.effect) {
    case EFFECT_BEGIN:
        r->has_begin = true;
        break;
    case EFFECT_SAVEPOINT:
        if (r->repeats_savepoints && r->has_rows) {
            *ARRAY_PUSH(&r->savepoints) = statement.name;
            st = set_savepoint(r, err);
        }
        break;
    case EFFECT_ROLLBACK:
    case EFFECT_UNDO:
        st = undo(r, &statement, err);
        r->has_begin &= statement.effect == EFFECT_UNDO;
        break;
    case EFFECT_COMMIT:
        r->has_begin = false;
        break;
    case EFFECT_XA_END:
        *ARRAY_PUSH(&r->prepared) = statement.name;
        break;
    case EFFECT_XA_COMMIT:
    case EFFECT_XA_ROLLBACK:
        st = resolve_prepared(r, &statement, err);
        break;
    case EFFECT_NEW_TABLE:
        if (r->visit == NULL)
            r->shard->state = SHARD_COPYING;
        break;
    case EFFECT_NONE:
        break;
    case EFFECT_TRUNCATE:
    case EFFECT_ALTER:
    case EFFECT_UNSUPPORTED:
    case EFFECT_WRITE:
        st = change_schema(r, e, &statement, err);
        break;
    }
    if (st == ST_OK && r->is_open && !r->has_begin)
        end_transaction(r, e);
    ARRAY_FINI(&statement.tables);
    return st;
}

static enum status handle_event(struct replay *r, struct binlog_event *e, struct err *err)
{
    if (!r->is_open && e->kind > BINLOG_GTID)
        return import_error(err, "the binary log has a change without a GTID");
    switch (e->kind) {
    case BINLOG_OTHER:
        break;
    case BINLOG_HEARTBEAT:
        if (r->visit == NULL)
            r->shard->lag_s = 0;
        break;
    case BINLOG_GTID:
        return begin_transaction(r, e, err);
    case BINLOG_STATEMENT:
        return read_statement(r, e, err);
    case BINLOG_INSERT:
    case BINLOG_UPDATE:
    case BINLOG_DELETE:
        return read_rows(r, e, err);
    case BINLOG_XA_PREPARE:
    case BINLOG_COMMIT:
        if (r->has_rows && e->kind == BINLOG_XA_PREPARE)
            return refuse_transaction(r, "uses XA", err);
        end_transaction(r, e);
        break;
    }
    return ST_OK;
}

static bool is_done(const struct replay *r)
{
    if (r->is_open)
        return false;
    if (r->until != NULL)
        return gtid_set_includes(r->position, r->until);
    return r->shard->state == SHARD_COPYING;
}

/* A source that lacks an applied transaction has lost it, or is a replica that lags. MySQL sends a
 * transaction shortly before it counts as committed, so the check waits a little. */
static enum status check_history(struct replay *r, struct err *err)
{
    int64_t deadline_ns = mono_now() + (int64_t)HISTORY_WAIT_S * NS_PER_S;
    struct gtid_set committed = {0};
    enum status st;

    while ((st = server_position(&r->shard->server, &committed, NULL, err)) == ST_OK &&
           !gtid_set_includes(&committed, r->position) && mono_now() < deadline_ns)
        mono_sleep_until(mono_now() + (int64_t)CHANGES_BATCH_MS * NS_PER_MS);
    if (st == ST_OK && !gtid_set_includes(&committed, r->position)) {
        (void)import_error(err, "the server lacks transactions that are applied in Meridian");
        st = err_hint(err, "Give a server that has them, or follow with --recopy '%d/*'.",
                      r->shard->source->shard);
    }
    ARRAY_FINI(&committed);
    return st;
}

static enum status read_log(struct replay *r, struct err *err)
{
    struct mysql_client *c = NULL;
    struct binlog_event event;
    struct bytes data;
    enum status st;

    TRY(check_history(r, err));
    /* The log can be ahead of what a new snapshot sees. */
    if (r->until != NULL && !gtid_set_includes(r->until, r->position))
        return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION,
                       "the snapshot is older than the applied position");
    if (is_done(r))
        return ST_OK;
    TRY(server_open_log(&r->shard->server, r->position, &c, err));
    while (!is_done(r)) {
        st = mysql_client_event(c, &data, err);
        if (st == ST_OK)
            st = binlog_parse(&r->log, data, &event, err);
        if (st == ST_REJECT)
            (void)err_hint(err, "If the log is purged or unreadable, follow with --recopy '%d/*'.",
                           r->shard->source->shard);
        TRY(st);
        TRY(handle_event(r, &event, err));
        if (!r->is_open && changes_are_due(&r->changes, r->committed_ns, r->is_dirty))
            TRY(commit(r, false, err));
    }
    TRY(commit(r, true, err));
out:
    mysql_client_close(c);
    return st;
}

static enum status run(struct replay *r, struct err *err)
{
    enum status st;

    arena_init(&r->log.mem, 0);
    arena_init(&r->changes.mem, 0);
    r->committed_ns = mono_now();
    st = read_log(r, err);
    binlog_fini(&r->log);
    changes_fini(&r->changes);
    row_fini(&r->row);
    ARRAY_FINI(&r->prepared);
    ARRAY_FINI(&r->savepoints);
    convert_scratch_fini(&r->scratch);
    return st;
}

enum status replay_apply(struct shard *s, const struct gtid_set *until, struct err *err)
{
    struct replay r = {.shard = s, .position = &s->position.gtids, .until = until};

    return shard_end_replay(s, run(&r, err), err);
}

enum status replay_visit(struct shard *s, struct gtid_set *io_position,
                         const struct gtid_set *until, changes_visitor visit, void *arg,
                         struct err *err)
{
    struct replay r = {
        .shard = s, .position = io_position, .until = until, .visit = visit, .visit_arg = arg};

    return run(&r, err);
}
