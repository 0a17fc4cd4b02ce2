/*
 * reverse.c - the way back: writes Meridian's changes to a source that is cut over.
 *
 * A round chooses a timestamp, takes the changed keys up to it from the change stream, and replaces
 * those rows at the source by their values at that timestamp. It is one transaction of the source,
 * which also stores the timestamp there. Nothing loops, because the log of a source that is cut
 * over is not applied, and following resumes after the last round.
 */
#include "tools/import/follow/steps.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/adapter.h"
#include "tools/import/follow/compare.h"
#include "tools/import/follow/guard.h"
#include "tools/import/text.h"

enum { ROUND_PAUSE_MS = 200, IDLE_SAVE_S = 60, STATEMENT_BYTES = 1 << 20 };
enum { REOPEN_POLLS = 100, REOPEN_POLL_MS = 20 };

/* The stored timestamp of a way back that has ended. */
static const int64_t closed = -1;

struct reversal {
    struct shard *shard;
    const struct reverse_dialect *dialect;
    char *position_table; /* at the source; owned */
    int64_t cutover_ns;   /* identifies the source's row; 0 until it is read */
    int64_t stored_ns;    /* in that row */
    int64_t applied_ns;   /* later than that if nothing has changed since */
    int64_t until_ns;     /* of the current round */
    bool in_transaction;
    struct arena mem;
    struct records rows;
    struct buf sql;
};

typedef enum status (*chunk_writer)(struct reversal *r, const struct followed_table *t,
                                    const char ***keys, size_t n, struct err *err);

/* Runs the statement in r->sql. `out` may be NULL. */
static enum status query_integer(struct reversal *r, int64_t *out, struct err *err)
{
    enum status st = r->shard->adapter->run(r->shard, text_of(&r->sql), out, err);

    buf_reset(&r->sql);
    return st;
}

static enum status run_sql(struct reversal *r, struct err *err)
{
    return query_integer(r, NULL, err);
}

static enum status read_position(struct reversal *r, int64_t *out_ns, struct err *err)
{
    buf_printf(&r->sql, "SELECT applied FROM %s WHERE cutover = %" PRId64 " FOR UPDATE",
               r->position_table, r->cutover_ns);
    return query_integer(r, out_ns, err);
}

static enum status open_source(struct reversal *r, struct err *err)
{
    struct shard *s = r->shard;
    const char *table;
    enum status st;

    TRY(s->adapter->connect(s, err));
    TRY(shard_describe(s, err));
    TRY(r->dialect->open(s, &r->mem, &table, err));
    free(r->position_table);
    r->position_table = xstrdup(table);
    r->cutover_ns = s->cutover_ns;
    buf_printf(&r->sql, "INSERT INTO %s VALUES (%" PRId64 ", %" PRId64 ") %s", table, r->cutover_ns,
               r->cutover_ns, r->dialect->keep_first_row);
    TRY(run_sql(r, err));
    TRY(read_position(r, &r->stored_ns, err));
    r->applied_ns = r->stored_ns;
out:
    return st;
}

static enum status begin(struct reversal *r, struct err *err)
{
    int64_t stored_ns;
    enum status st;

    if (r->in_transaction)
        return ST_OK;
    TRY(r->shard->adapter->run(r->shard, r->dialect->begin, NULL, err));
    TRY(read_position(r, &stored_ns, err));
    if (stored_ns != r->stored_ns)
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "another process is writing to the source");
    r->in_transaction = true;
out:
    return st;
}

static enum status commit(struct reversal *r, int64_t applied_ns, struct err *err)
{
    enum status st;

    TRY(begin(r, err));
    buf_printf(&r->sql, "UPDATE %s SET applied = %" PRId64 " WHERE cutover = %" PRId64,
               r->position_table, applied_ns, r->cutover_ns);
    TRY(run_sql(r, err));
    TRY(r->shard->adapter->run(r->shard, "COMMIT", NULL, err));
    r->in_transaction = false;
    r->stored_ns = applied_ns;
out:
    return st;
}

static enum status delete_chunk(struct reversal *r, const struct followed_table *t,
                                const char ***keys, size_t n, struct err *err)
{
    if (begin(r, err) != ST_OK)
        return err->st;
    buf_put_str(&r->sql, "DELETE FROM ");
    r->dialect->put_table(&r->sql, t);
    buf_put_str(&r->sql, " WHERE ");
    r->shard->adapter->put_keys(&r->sql, t, keys, n);
    return run_sql(r, err);
}

/* Appends the names of the columns that the source stores, or their values in a record. */
static void put_tuple(struct reversal *r, const struct followed_table *t, const char **record)
{
    struct buf *sql = &r->sql;
    const char *separator = "(";

    for (size_t i = t->shard != NULL; i < t->target->n_columns; i++) {
        const struct target_column *c = &t->target->columns[i];

        if (c->source->generated)
            continue;
        buf_put_str(sql, separator);
        if (record != NULL)
            r->dialect->put_value(sql, c, record[i]);
        else
            text_put_quoted(sql, r->dialect->quote, c->source->name);
        separator = ", ";
    }
    buf_put_u8(sql, ')');
}

/* Inserts the rows from *io_at on that fit into a statement of about `max_bytes`. */
static enum status insert_rows(struct reversal *r, const struct followed_table *t, size_t *io_at,
                               size_t max_bytes, struct err *err)
{
    const char *separator = r->dialect->insert_values;
    size_t at = *io_at;
    enum status st;

    buf_printf(&r->sql, "%sINSERT INTO ", r->dialect->insert_prefix);
    r->dialect->put_table(&r->sql, t);
    put_tuple(r, t, NULL);
    do {
        buf_put_str(&r->sql, separator);
        put_tuple(r, t, r->rows.items[at++]);
        separator = ",";
    } while (at < r->rows.n && r->sql.len < max_bytes);
    st = run_sql(r, err);
    if (st == ST_OK)
        *io_at = at;
    return st;
}

/* A key can occur in several chunks, so the rows are deleted once more. */
static enum status insert_chunk(struct reversal *r, const struct followed_table *t,
                                const char ***keys, size_t n, struct err *err)
{
    struct mrd_conn *c = r->shard->destination;
    size_t at = 0;
    enum status st;

    r->rows.n = 0;
    TRY(destination_run(c, err, "BEGIN AS OF SYSTEM TIME %" PRId64, r->until_ns));
    TRY(records_look_up(c, t, keys, n, &r->mem, &r->rows, err));
    TRY(destination_run(c, err, "COMMIT"));
    if (r->rows.n > 0)
        TRY(delete_chunk(r, t, r->rows.items, r->rows.n, err));
    while (st == ST_OK && at < r->rows.n)
        st = insert_rows(r, t, &at, STATEMENT_BYTES, err);
    if (st != ST_REJECT)
        return st;
    /* Single rows show which one is refused. The transaction is never committed. */
    TRY(r->shard->adapter->run(r->shard, r->dialect->after_refusal, NULL, err));
    st = ST_REJECT;
    for (struct err single; at + 1 < r->rows.n && insert_rows(r, t, &at, 0, &single) == ST_OK;)
        continue;
    (void)err_detail(err, "Its key is %s.", record_key_text(t, r->rows.items[at], &r->mem));
    (void)err_context(err, "table %s: the source refuses a row", t->target->name);
    (void)err_hint(
        err, "Correct the row in Meridian, or the table at the source, and repeat the command.");
out:
    return st;
}

static enum status query_changes(struct reversal *r, const struct followed_table *t,
                                 int64_t after_ns, struct mrd_rows **out, struct err *err)
{
    struct buf key = {0};
    enum status st;

    for (size_t i = 0; i < t->n_key; i++)
        buf_printf(&key, ", (key->>%zu)::%s", i, t->target->columns[t->key[i]].type_name);
    st = destination_query(r->shard->destination, out, err,
                           "SELECT op, commit_ts%s FROM meridian.changes(ARRAY[%s],"
                           " after => '%" PRId64 "', prefix => '[%s]')",
                           text_of(&key), text_quoted(&r->mem, '\'', t->target->sql_name), after_ns,
                           t->shard != NULL ? t->shard : "");
    buf_fini(&key);
    return st;
}

/* Appends the keys that one call of the change stream returns, and advances *io_at_ns. */
static enum status read_keys(struct reversal *r, const struct followed_table *t, int64_t *io_at_ns,
                             struct records *out, struct arena *mem, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = query_changes(r, t, *io_at_ns, &rows, err);

    while (st == ST_OK && mrd_next(rows) == MRD_OK &&
           (*io_at_ns = mrd_get_int64(rows, 1)) <= r->until_ns) {
        const char *op = mrd_get_text(rows, 0), **key;

        if (strcmp(op, "truncate") == 0)
            st = import_error(err, "table %s was truncated or rewritten", t->target->name);
        if (!text_in_list(bytes_str(op), "insert update delete"))
            continue;
        key = arena_zalloc(mem, t->target->n_columns * sizeof *key);
        for (size_t i = 0; i < t->n_key; i++)
            key[t->key[i]] = value_from_server(t->target->columns[t->key[i]].conversion.type,
                                               mrd_get_text(rows, 2 + i), mem);
        *ARRAY_PUSH(out) = key;
    }
    mrd_rows_close(rows);
    return st;
}

/* Passes the keys that the round changes to `write`. Sets *out_any if there is one. */
static enum status scan_changes(struct reversal *r, const struct followed_table *t,
                                chunk_writer write, bool *out_any, struct err *err)
{
    struct records keys = {0};
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    for (int64_t at_ns = r->applied_ns; at_ns < r->until_ns; keys.n = 0) {
        arena_reset(&mem);
        TRY(read_keys(r, t, &at_ns, &keys, &mem, err));
        for (size_t i = 0; i < keys.n; i += CHUNK_ROWS_MAX) {
            *out_any = true;
            arena_reset(&r->mem);
            TRY(write(r, t, keys.items + i,
                      keys.n - i < CHUNK_ROWS_MAX ? keys.n - i : CHUNK_ROWS_MAX, err));
        }
    }
out:
    arena_reset(&r->mem);
    ARRAY_FINI(&keys);
    arena_fini(&mem);
    return st;
}

/* All old rows go before any new one comes, so that they cannot collide in a unique key. */
static enum status run_round(struct reversal *r, struct err *err)
{
    struct shard *s = r->shard;
    enum status st = ST_OK;

    if (r->stored_ns == closed || s->tables->n == 0)
        return ST_OK;
    TRY(destination_integer(s->destination, &r->until_ns, err,
                            "SELECT max(commit_ts) FROM meridian.changes(ARRAY[%s])",
                            text_quoted(&r->mem, '\'', s->tables->items[0].target->sql_name)));
    for (size_t i = 0; i < s->tables->n; i++) {
        bool has_changes = false;

        TRY(scan_changes(r, &s->tables->items[i], delete_chunk, &has_changes, err));
        if (has_changes)
            TRY(scan_changes(r, &s->tables->items[i], insert_chunk, &has_changes, err));
    }
    if (r->in_transaction || r->until_ns - r->stored_ns > (int64_t)IDLE_SAVE_S * NS_PER_S)
        TRY(commit(r, r->until_ns, err));
    if (r->until_ns > r->applied_ns)
        r->applied_ns = r->until_ns;
out:
    return st;
}

static void reversal_fini(struct reversal *r)
{
    arena_fini(&r->mem);
    ARRAY_FINI(&r->rows);
    buf_fini(&r->sql);
    free(r->position_table);
}

enum status step_reverse(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    struct reversal r = {.shard = s, .dialect = &s->adapter->reverse};
    bool has_written = false;
    enum status st;

    arena_init(&r.mem, 0);
    for (;;) {
        TRY(shard_load(s, err));
        if (!result->has_started && s->state < SHARD_CUT_OVER) {
            TRY(s->adapter->connect(s, err));
            TRY(r.dialect->warn(s, err));
            s->adapter->disconnect(s);
        }
        result->has_started = true;
        if (s->state == SHARD_CUT_OVER && r.cutover_ns != s->cutover_ns) {
            TRY(open_source(&r, err));
            shard_report(s, "writing Meridian's changes to the source");
        }
        if (s->state == SHARD_CUT_OVER) {
            TRY(shard_describe(s, err));
            TRY(run_round(&r, err));
            if (!has_written)
                TRY(destination_run(s->destination, err,
                                    "UPDATE %s." SHARD_STATUS " SET error = NULL"
                                    " WHERE source = %d AND error IS NOT NULL",
                                    s->sql_schema, s->source->shard));
            has_written = true;
        }
        mono_sleep_until(mono_now() + (int64_t)ROUND_PAUSE_MS * NS_PER_MS);
    }
out:
    reversal_fini(&r);
    return st;
}

/* The values of a column that was added in Meridian have nowhere to go. */
static enum status count_lost_columns(struct shard *s, int64_t *io_n, struct err *err)
{
    for (size_t i = 0; i < s->tables->n; i++) {
        const struct target_table *t = s->tables->items[i].target;
        int64_t n_columns;

        if (destination_integer(s->destination, &n_columns, err,
                                "SELECT count(*) FROM pg_attribute WHERE attrelid = %s::regclass"
                                " AND attnum > 0 AND NOT attisdropped",
                                text_quoted(&s->mem, '\'', t->sql_name)) != ST_OK)
            return err->st;
        if ((size_t)n_columns > t->n_columns) {
            shard_report(s, "table %s has columns in Meridian that the source lacks", t->name);
            ++*io_n;
        }
    }
    return ST_OK;
}

/* The source is still read-only, so the application can go on in Meridian. Asking a source for its
 * position until it is read-only restores what keeps it so. */
static enum status reopen_guard(struct shard *s, struct err *err)
{
    struct position current = {0};
    bool is_read_only = false;
    enum status st;

    s->adapter->disconnect(s); /* The session of the way back has overridden the setting. */
    TRY(s->adapter->connect(s, err));
    for (int i = 0; i < REOPEN_POLLS && !is_read_only; i++) {
        TRY(s->adapter->position(s, &current, &is_read_only, err));
        if (!is_read_only)
            mono_sleep_until(mono_now() + (int64_t)REOPEN_POLL_MS * NS_PER_MS);
    }
    if (is_read_only) {
        TRY(guard_open(s, err));
        TRY(shard_commit(s, err));
        if (s->adapter->release_log != NULL)
            TRY(s->adapter->release_log(s, err));
    }
    shard_report(s, is_read_only ? "not reverted: its rows can be written in Meridian again"
                                 : "not reverted: make the source read-only, and try again");
out:
    position_fini(&current);
    return st;
}

enum status step_revert(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    struct reversal r = {.shard = s, .dialect = &s->adapter->reverse};
    int64_t now_ns = 0, n_differences = 0;
    enum status st;

    arena_init(&r.mem, 0);
    TRY(shard_load(s, err));
    if (s->state < SHARD_CUT_OVER && !result->has_started)
        TRY(import_error(err, "it is not cut over"));
    result->has_started = true;
    if (s->state >= SHARD_CUT_OVER) {
        TRY(open_source(&r, err));
        TRY(run_round(&r, err)); /* A backlog or a failure does not stop the application yet. */
        TRY(guard_close(s, err));
        TRY(shard_commit(s, err));
        TRY(destination_status(s->destination, mrd_commit_timestamp(s->destination, &now_ns), err));
        while (r.stored_ns != closed && r.applied_ns < now_ns && s->tables->n > 0)
            TRY(run_round(&r, err));
        if (s->adapter->prepare_revert != NULL)
            TRY(s->adapter->prepare_revert(s, err));
        TRY(s->adapter->begin_snapshot(s, &s->position, err));
        TRY(compare_rows(s, now_ns, NULL, &n_differences, err));
    }
    if (s->state == SHARD_REVERTING && n_differences == 0) {
        TRY(commit(&r, closed, err));
        s->state = SHARD_FOLLOWING;
        TRY(shard_commit(s, err));
    }
    if (n_differences == 0)
        shard_report(s, "reverted: make the source writable");
    else if (r.stored_ns != closed)
        TRY(reopen_guard(s, err));
    else
        shard_report(s, "not reverted");
    TRY(count_lost_columns(s, &n_differences, err));
    result->is_incomplete = n_differences > 0;
out:
    reversal_fini(&r);
    return st;
}
