#include "tools/import/postgres/pg_replay.h"

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/appliers.h"
#include "tools/import/postgres/pg_schema.h"
#include "tools/import/postgres/pg_server.h"
#include "tools/import/postgres/pgoutput.h"
#include "tools/import/text.h"

enum { IDLE_MS = 100, STATUS_MS = 5000, SCHEMA_POLL_MS = 5000 };

static const size_t no_column = SIZE_MAX;

/* The layout of a table's tuples, from its last RELATION message. */
struct layout {
    ARRAY_OF(size_t) /* for each value, the column of the record, or no_column */
};

struct replay {
    struct shard *shard;
    struct pg_client *stream;
    uint64_t *lsn;         /* after the last whole transaction that was read */
    uint64_t until;        /* UINT64_MAX for no end */
    changes_visitor visit; /* NULL if the changes are applied */
    void *visit_arg;
    /* The definitions are those at `until`, so the log can have older layouts. */
    bool is_catching_up;
    bool has_new_schema;
    struct layout *layouts; /* by table */
    struct changes changes;
    struct arena message_mem;
    int64_t committed_ns, reported_ns, polled_ns;
    bool is_dirty;          /* the position has moved since the last commit */
    bool is_open, has_rows; /* the current transaction of the source */
};

static bool is_older(int64_t ns, int64_t ms)
{
    return mono_now() - ns >= ms * NS_PER_MS;
}

static enum status report_status(struct replay *r, bool expects_reply, struct err *err)
{
    uint64_t stored = r->visit == NULL ? r->shard->stored_lsn : 0; /* I10 */
    struct buf message = {0};
    enum status st;

    pgoutput_put_status(&message, *r->lsn, stored, expects_reply);
    st = pg_client_reply(r->stream, buf_bytes(&message), err);
    buf_fini(&message);
    r->reported_ns = mono_now();
    return st;
}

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

    ASSERT(!r->is_open); /* I6 */
    if (r->visit == NULL && !waits)
        st = appliers_commit(r->shard, &r->changes, err);
    else if ((st = flush(r, err)) == ST_OK && r->visit == NULL)
        st = shard_commit(r->shard, err);
    if (st == ST_OK && r->visit == NULL)
        st = report_status(r, false, err);
    r->committed_ns = mono_now();
    r->is_dirty = false;
    return st;
}

static void advance(struct replay *r, uint64_t lsn)
{
    lsn = lsn < r->until ? lsn : r->until;
    if (lsn > *r->lsn) {
        *r->lsn = lsn;
        r->is_dirty = true;
    }
}

/* Returns NULL for a table to which the log is not applied. */
static struct followed_table *find_table(const struct replay *r, uint32_t oid)
{
    const struct table_set *set = r->shard->tables;

    for (size_t i = 0; i < set->n; i++)
        if (set->items[i].postgres->oid == oid)
            return set->items[i].phase != PHASE_WAITING ? &set->items[i] : NULL;
    return NULL;
}

static enum status schema_has_changed(struct replay *r, struct err *err)
{
    r->has_new_schema = true;
    return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the source's schema has changed");
}

static enum status copy_again(struct replay *r, struct followed_table *t, struct err *err)
{
    if (r->visit != NULL)
        return schema_has_changed(r, err);
    t->phase = PHASE_WAITING;
    t->resume = NULL;
    r->shard->state = SHARD_COPYING;
    return shard_save_table(r->shard, t, err);
}

/* A layout may lack columns that were added later, or have some that were dropped. With both, or
 * in another order, names may have changed their meaning. */
static enum status read_relation(struct replay *r, const struct pgoutput_message *m,
                                 struct err *err)
{
    struct followed_table *t = find_table(r, m->relation);
    size_t n_stored = 0, n_found = 0, n_keys = 0, next = 0;
    bool is_usable = true, is_same;
    const struct pg_table *d;
    struct layout *layout;

    if (t == NULL)
        return ST_OK;
    d = t->postgres;
    layout = &r->layouts[t - r->shard->tables->items];
    layout->n = 0;
    is_same = strcmp(m->schema, d->schema) == 0 && strcmp(m->name, d->relation) == 0;
    for (const struct pgoutput_column *c = m->columns; c < m->columns + m->n_columns; c++) {
        size_t k = 0;

        while (k < d->n_columns && strcmp(d->columns[k].name, c->name) != 0)
            k++;
        *ARRAY_PUSH(layout) = k < d->n_columns ? k : no_column;
        if (k == d->n_columns)
            continue;
        n_found++;
        n_keys += d->columns[k].key_position != 0 && c->is_identity;
        is_usable &= k >= next && !d->columns[k].is_generated;
        is_same &= c->type == d->columns[k].type && c->modifier == d->columns[k].modifier;
        next = k + 1;
    }
    for (size_t k = 0; k < d->n_columns; k++)
        n_stored += !d->columns[k].is_generated;
    is_usable &= n_keys == t->n_key && (n_found == n_stored || n_found == m->n_columns);
    if (r->is_catching_up)
        return is_usable ? ST_OK : copy_again(r, t, err);
    is_same &= is_usable && n_found == n_stored && n_found == m->n_columns;
    return is_same ? ST_OK : schema_has_changed(r, err);
}

/* Leaves *out unchanged if the message has no such tuple. */
static enum status read_record(struct replay *r, const struct followed_table *t,
                               const struct pgoutput_tuple *tuple, const char ***out,
                               struct err *err)
{
    const struct layout *layout = &r->layouts[t - r->shard->tables->items];
    const struct pg_table *d = t->postgres;
    const char **record;

    if (tuple->values == NULL)
        return ST_OK;
    if (tuple->n != layout->n)
        return import_error(err, "table %s: a row of the log has other columns than announced",
                            d->name);
    record = arena_alloc(&r->changes.mem, d->n_columns * sizeof *record);
    for (size_t k = 0; k < d->n_columns; k++)
        record[k] = d->columns[k].missing;
    for (size_t i = 0; i < tuple->n; i++) {
        const char *value = tuple->values[i];

        if (layout->items[i] != no_column)
            record[layout->items[i]] = value == NULL || value == pgoutput_unchanged
                                           ? value
                                           : arena_strdup(&r->changes.mem, value);
    }
    *out = record;
    return ST_OK;
}

static bool lacks_values(const struct followed_table *t, const char **record)
{
    for (size_t k = 0; k < t->target->n_columns; k++)
        if (record[k] == pgoutput_unchanged)
            return true;
    return false;
}

/* Finds the row as it was before the change. Sets *out to NULL if the destination lacks it. */
static enum status find_row(struct replay *r, const struct followed_table *t, const char **key,
                            const char ***out, struct err *err)
{
    const struct change *earlier = changes_find(&r->changes, t, key);
    struct records found = {0};
    enum status st;

    if (earlier != NULL) {
        *out = earlier->is_deleted ? NULL : earlier->record;
        return ST_OK;
    }
    st = appliers_wait(r->shard, err);
    if (st == ST_OK)
        st = records_look_up(r->shard->destination, t, &key, 1, &r->changes.mem, &found, err);
    *out = found.n > 0 ? found.items[0] : NULL;
    ARRAY_FINI(&found);
    return st;
}

/* The row is not copied yet. If its key has changed, it may now precede the resumption point. */
static enum status leave_to_copy(struct replay *r, struct followed_table *t, bool has_new_key,
                                 struct err *err)
{
    if (t->phase == PHASE_COPYING && !has_new_key)
        return ST_OK;
    if (t->phase == PHASE_COPYING) {
        t->resume = NULL;
        return shard_save_table(r->shard, t, err);
    }
    if (shard_verify(r->shard, err) != ST_OK)
        return err->st;
    (void)import_error(err, "table %s: the source has updated a row that Meridian lacks",
                       t->definition->name);
    return err_hint(err, "Follow with --recopy %s.", t->definition->name);
}

static enum status read_change(struct replay *r, const struct pgoutput_message *m, struct err *err)
{
    struct followed_table *t = find_table(r, m->relation);
    const char **old = NULL, **new = NULL, **before = NULL;
    enum status st = ST_OK;

    if (t == NULL)
        return ST_OK;
    r->has_rows = true;
    if (changes_are_full(&r->changes))
        TRY(flush(r, err));
    TRY(read_record(r, t, &m->old, &old, err));
    TRY(read_record(r, t, &m->new, &new, err));
    for (size_t k = 0; old != NULL && new != NULL &&k < t->target->n_columns; k++)
        if (new[k] == pgoutput_unchanged &&
            (m->is_old_whole || t->postgres->columns[k].key_position != 0))
            new[k] = old[k];
    if (new != NULL && r->visit == NULL &&lacks_values(t, new)) {
        TRY(find_row(r, t, old != NULL ? old : new, &before, err));
        if (before == NULL)
            return leave_to_copy(r, t, old != NULL, err);
        for (size_t k = 0; k < t->target->n_columns; k++)
            new[k] = new[k] == pgoutput_unchanged ? before[k] : new[k];
    }
    if (old != NULL)
        changes_add(&r->changes, (struct change){t, old, .is_deleted = true, .may_exist = true});
    if (new != NULL)
        changes_add(&r->changes,
                    (struct change){t, new, .may_exist = old == NULL && !m->is_insert});
out:
    return st;
}

/* Copying a table again deletes its rows in batches. */
static enum status read_truncate(struct replay *r, const struct pgoutput_message *m,
                                 struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < m->n_relations; i++) {
        struct followed_table *t = find_table(r, m->relations[i]);

        if (t != NULL)
            st = copy_again(r, t, err);
    }
    return st;
}

static void end_transaction(struct replay *r, const struct pgoutput_message *m)
{
    int64_t lag_s = (int64_t)time(NULL) - m->time_s;

    advance(r, m->lsn);
    if (r->visit == NULL) {
        r->shard->n_transactions += r->has_rows;
        r->shard->lag_s = lag_s > 0 ? lag_s : 0;
    }
    r->is_open = r->has_rows = false;
}

static enum status handle_message(struct replay *r, const struct pgoutput_message *m,
                                  struct err *err)
{
    if (r->is_open ? m->kind == PGOUTPUT_BEGIN : m->kind >= PGOUTPUT_COMMIT)
        return import_error(err, "the replication stream has a message out of order");
    switch (m->kind) {
    case PGOUTPUT_OTHER:
        break;
    case PGOUTPUT_KEEPALIVE:
        if (!r->is_open)
            advance(r, m->lsn);
        if (!r->is_open && r->visit == NULL)
            r->shard->lag_s = 0;
        return m->expects_reply ? report_status(r, false, err) : ST_OK;
    case PGOUTPUT_BEGIN:
        if (m->lsn < *r->lsn)
            return import_error(err, "the replication stream repeats a transaction");
        r->is_open = m->lsn < r->until;
        if (!r->is_open)
            advance(r, r->until);
        break;
    case PGOUTPUT_COMMIT:
        end_transaction(r, m);
        break;
    case PGOUTPUT_RELATION:
        return read_relation(r, m, err);
    case PGOUTPUT_CHANGE:
        return read_change(r, m, err);
    case PGOUTPUT_TRUNCATE:
        return read_truncate(r, m, err);
    }
    return ST_OK;
}

/* An idle follower checks for a hold often, because the holder waits for the slot. */
static enum status read_message(struct replay *r, struct err *err)
{
    struct pgoutput_message message;
    struct bytes data;
    enum status st = pg_client_receive(r->stream, IDLE_MS, &data, err);

    if (st == ST_NOTFOUND) {
        if (r->visit == NULL && !r->is_open && !r->is_dirty)
            TRY(shard_verify(r->shard, err));
        return report_status(r, true, err);
    }
    TRY(st);
    arena_reset(&r->message_mem);
    TRY(pgoutput_parse(data, &r->message_mem, &message, err));
    TRY(handle_message(r, &message, err));
    if (is_older(r->reported_ns, STATUS_MS))
        TRY(report_status(r, false, err));
out:
    return st;
}

static bool is_done(const struct replay *r)
{
    if (r->is_open)
        return false;
    return r->until != UINT64_MAX ? *r->lsn >= r->until : r->shard->state == SHARD_COPYING;
}

static enum status check_schema(struct replay *r, struct err *err)
{
    bool has_changed = false;
    enum status st = pg_schema_has_changed(r->shard, &has_changed, err);

    r->polled_ns = mono_now();
    return has_changed ? schema_has_changed(r, err) : st;
}

static enum status read_log(struct replay *r, struct err *err)
{
    enum status st = ST_OK;

    while (!is_done(r)) {
        TRY(read_message(r, err));
        if (r->is_open || !changes_are_due(&r->changes, r->committed_ns, r->is_dirty))
            continue;
        TRY(commit(r, false, err));
        if (r->until == UINT64_MAX && is_older(r->polled_ns, SCHEMA_POLL_MS))
            TRY(check_schema(r, err));
    }
    TRY(commit(r, true, err));
out:
    return st;
}

static enum status run(struct replay *r, struct err *err)
{
    size_t n_tables = r->shard->tables->n;
    enum status st;

    arena_init(&r->changes.mem, 0);
    arena_init(&r->message_mem, 0);
    r->layouts = xcalloc(n_tables + 1, sizeof *r->layouts);
    r->committed_ns = r->reported_ns = mono_now();
    st = read_log(r, err);
    pg_client_close(r->stream);
    for (size_t i = 0; i < n_tables; i++)
        ARRAY_FINI(&r->layouts[i]);
    free(r->layouts);
    changes_fini(&r->changes);
    arena_fini(&r->message_mem);
    return st;
}

/* Discards what is not committed, and leaves the rest of the log to the next copy. */
static enum status return_to_copying(struct shard *s, struct err *err)
{
    int64_t version = s->version;
    enum status st = ST_OK;

    if (mrd_txn_state(s->destination) != MRD_IDLE)
        TRY(destination_run(s->destination, err, "ROLLBACK"));
    TRY(shard_load(s, err));
    s->version = version; /* The commit fails if the loaded state is another process's. */
    s->state = SHARD_COPYING;
    TRY(shard_commit(s, err));
out:
    return st;
}

enum status pg_replay_apply(struct shard *s, const struct position *until, struct err *err)
{
    struct replay r = {.shard = s,
                       .lsn = &s->position.lsn,
                       .until = until != NULL ? until->lsn : UINT64_MAX,
                       .is_catching_up = s->state == SHARD_COPYING};
    enum status st = shard_describe(s, err);

    if (st == ST_OK && !r.is_catching_up)
        st = check_schema(&r, err);
    if (st == ST_OK)
        st = pg_server_open_log(s, &r.stream, err);
    if (st == ST_OK && r.until < *r.lsn) {
        pg_client_close(r.stream);
        return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION,
                       "the snapshot is older than the applied position");
    }
    if (st == ST_OK)
        st = shard_end_replay(s, run(&r, err), err);
    /* A row may have failed because a constraint or a type has changed at the source. */
    if (st == ST_REJECT && !r.is_catching_up) {
        struct err ignored; /* The first error is the one to report. */

        (void)check_schema(&r, &ignored);
    }
    return r.has_new_schema ? return_to_copying(s, err) : st;
}

enum status pg_replay_visit(struct shard *s, struct position *io_position, changes_visitor visit,
                            void *arg, struct err *err)
{
    struct replay r = {.shard = s,
                       .lsn = &io_position->lsn,
                       .until = s->position.lsn,
                       .visit = visit,
                       .visit_arg = arg};
    enum status st = pg_server_open_recent_log(s, io_position, &r.stream, err);

    return st == ST_OK ? run(&r, err) : st;
}
