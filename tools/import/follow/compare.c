#include "tools/import/follow/compare.h"

#include <inttypes.h>

#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/adapter.h"
#include "tools/import/follow/steps.h"
#include "tools/import/text.h"

enum { DIFFERENCES_SHOWN_MAX = 1000 };

struct comparison {
    struct shard *shard;
    struct arena mem; /* the records of one chunk */
    struct records source, destination;
    int64_t start_ns, n_rows, n_matched, n_differences;
};

static void report_difference(struct comparison *c, const struct followed_table *t,
                              const char **record, const char *what)
{
    if (c->n_differences++ < DIFFERENCES_SHOWN_MAX)
        shard_report(c->shard, "table %s: row %s %s", t->target->name,
                     record_key_text(t, record, &c->mem), what);
}

/* A jsonb column normalizes JSON, and so does MySQL with what the way back writes. */
static enum status same_json(struct comparison *c, const char *a, const char *b, bool *out,
                             struct err *err)
{
    int64_t same = 0;
    enum status st = destination_integer(
        c->shard->destination, &same, err, "SELECT (%s::jsonb = %s::jsonb)::int",
        text_quoted(&c->mem, '\'', a), text_quoted(&c->mem, '\'', b));

    *out = same != 0;
    return st;
}

static enum status compare_columns(struct comparison *c, const struct followed_table *t,
                                   const char **a, const char **b, struct err *err)
{
    for (size_t i = t->shard != NULL; i < t->target->n_columns; i++) {
        const struct target_column *column = &t->target->columns[i];
        bool is_jsonb = column->conversion.type.kind == VALUE_OPAQUE;
        bool is_normalized =
            is_jsonb || (c->shard->cutover_ns != 0 && strcmp(column->source->type, "json") == 0);
        bool same = same_text(a[i], b[i]) ||
                    (!is_jsonb && record_hash_value(t, a, i, 0) == record_hash_value(t, b, i, 0));

        /* Such a column is out of date in Meridian, which must not block the way back. */
        same |= c->shard->state == SHARD_REVERTING && column->source->generated &&
                !column->is_generated;
        if (!same && a[i] != NULL && b[i] != NULL && is_normalized &&
            same_json(c, a[i], b[i], &same, err) != ST_OK)
            return err->st;
        if (!same) {
            report_difference(c, t, a, arena_printf(&c->mem, "differs in column %s", column->name));
            break;
        }
    }
    return ST_OK;
}

/* Pairs the two sides of a chunk by key. Paired records of the destination become NULL. */
static enum status pair_rows(struct comparison *c, const struct followed_table *t,
                             bool compares_values, struct err *err)
{
    uint64_t *keys = arena_alloc(&c->mem, (c->destination.n + 1) * sizeof *keys);
    enum status st = ST_OK;

    for (size_t k = 0; k < c->destination.n; k++)
        keys[k] = record_hash_key(t, c->destination.items[k]);
    for (size_t i = 0; i < c->source.n; i++) {
        uint64_t key = record_hash_key(t, c->source.items[i]);
        size_t k = 0;

        while (k < c->destination.n && (keys[k] != key || c->destination.items[k] == NULL))
            k++;
        if (k == c->destination.n) {
            if (compares_values)
                report_difference(c, t, c->source.items[i], "is missing in Meridian");
            continue;
        }
        if (compares_values)
            TRY(compare_columns(c, t, c->source.items[i], c->destination.items[k], err));
        c->destination.items[k] = NULL;
        c->n_matched++;
    }
    for (size_t k = 0; k < c->destination.n; k++)
        if (c->destination.items[k] != NULL)
            report_difference(c, t, c->destination.items[k], "is missing at the source");
    c->source.n = c->destination.n = 0;
    arena_reset(&c->mem);
out:
    return st;
}

/* Returns ST_NOTFOUND after the last row. */
static enum status read_source_row(struct comparison *c, const struct followed_table *t,
                                   struct err *err)
{
    const char **record;
    enum status st = c->shard->adapter->next(c->shard, t, &c->mem, &record, err);

    if (st != ST_OK)
        return st;
    c->n_rows++;
    *ARRAY_PUSH(&c->source) = record;
    return ST_OK;
}

static enum status look_up_in_source(struct comparison *c, const struct followed_table *t,
                                     const char ***keys, size_t n, struct err *err)
{
    struct buf condition = {0};
    enum status st;

    c->shard->adapter->put_keys(&condition, t, keys, n);
    st = c->shard->adapter->select(c->shard, t, text_of(&condition), err);
    while (st == ST_OK)
        st = read_source_row(c, t, err);
    buf_fini(&condition);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status compare_keys(void *arg, const struct followed_table *t, const char ***keys,
                                size_t n, struct err *err)
{
    struct comparison *c = arg;
    enum status st;

    TRY(look_up_in_source(c, t, keys, n, err));
    TRY(records_look_up(c->shard->destination, t, keys, n, &c->mem, &c->destination, err));
    TRY(pair_rows(c, t, true, err));
out:
    return st;
}

static void limit_rate(const struct comparison *c)
{
    int64_t rate = c->shard->options->rate;

    if (rate > 0)
        mono_sleep_until(c->start_ns + c->n_rows / rate * NS_PER_S +
                         c->n_rows % rate * NS_PER_S / rate);
}

static enum status find_extra_rows(struct comparison *c, const struct followed_table *t,
                                   struct err *err)
{
    struct mrd_conn *conn = c->shard->destination;
    const char *sql = arena_printf(&c->mem, "SELECT %s FROM %s WHERE %s", t->target->column_list,
                                   t->target->sql_name, t->owner);
    struct mrd_rows *rows = NULL;
    enum mrd_status next = MRD_OK;
    enum status st;

    TRY(destination_status(conn, mrd_stream(conn, sql, &rows), err));
    while (next == MRD_OK) {
        while (c->destination.n < CHUNK_ROWS_MAX && c->mem.used < CHUNK_BYTES_MAX &&
               (next = mrd_next(rows)) == MRD_OK)
            *ARRAY_PUSH(&c->destination) = record_from_destination(t, rows, &c->mem);
        TRY(destination_status(conn, next == MRD_DONE ? MRD_OK : next, err));
        if (c->destination.n > 0)
            TRY(look_up_in_source(c, t, c->destination.items, c->destination.n, err));
        TRY(pair_rows(c, t, false, err));
        limit_rate(c);
    }
out:
    mrd_rows_close(rows);
    return st;
}

static enum status compare_table(struct comparison *c, const struct followed_table *t,
                                 struct err *err)
{
    struct shard *s = c->shard;
    enum status st, next = ST_OK;
    int64_t n_stored;

    c->n_matched = 0;
    TRY(s->adapter->select(s, t, NULL, err));
    while (next == ST_OK) {
        while (next == ST_OK && c->source.n < CHUNK_ROWS_MAX && c->mem.used < CHUNK_BYTES_MAX)
            next = read_source_row(c, t, err);
        TRY(next == ST_NOTFOUND ? ST_OK : next);
        if (c->source.n > 0)
            TRY(records_look_up(s->destination, t, c->source.items, c->source.n, &c->mem,
                                &c->destination, err));
        TRY(pair_rows(c, t, true, err));
        limit_rate(c);
    }
    TRY(destination_integer(s->destination, &n_stored, err, "SELECT count(*) FROM %s WHERE %s",
                            t->target->sql_name, t->owner));
    if (n_stored != c->n_matched)
        TRY(find_extra_rows(c, t, err));
out:
    return st;
}

enum status compare_rows(struct shard *s, int64_t as_of_ns, struct position *io_since,
                         int64_t *out_n_differences, struct err *err)
{
    struct comparison c = {.shard = s, .start_ns = mono_now()};
    enum status st;

    arena_init(&c.mem, 0);
    TRY(destination_run(s->destination, err, "BEGIN AS OF SYSTEM TIME %" PRId64, as_of_ns));
    if (io_since != NULL)
        TRY(s->adapter->visit(s, io_since, compare_keys, &c, err));
    for (size_t i = 0; i < s->tables->n; i++)
        if (io_since == NULL || cascade_may_miss_rows(s->tables, &s->tables->items[i]))
            TRY(compare_table(&c, &s->tables->items[i], err));
    TRY(destination_run(s->destination, err, "COMMIT"));
    TRY(s->adapter->run(s, "ROLLBACK", NULL, err));
    TRY(destination_run(s->destination, err,
                        "UPDATE %s." SHARD_STATUS " SET differences = %" PRId64
                        ", compared_at = now() WHERE source = %d",
                        s->sql_schema, c.n_differences, s->source->shard));
    if (io_since == NULL || c.n_differences > 0)
        shard_report(s, "compared %" PRId64 " rows: %" PRId64 " differences", c.n_rows,
                     c.n_differences);
    *out_n_differences = c.n_differences;
out:
    ARRAY_FINI(&c.source);
    ARRAY_FINI(&c.destination);
    arena_fini(&c.mem);
    return st;
}

static enum status require_following(const struct shard *s, struct err *err)
{
    if (s->state == SHARD_FOLLOWING)
        return ST_OK;
    (void)import_error(err, "its state is \"%s\", not \"following\"", shard_state_name(s->state));
    if (s->state != SHARD_COPYING)
        return err->st;
    return err_hint(err, "Let --follow complete the copy. SHOW IMPORTS says if it has stopped.");
}

/* The follower may be past any position that is chosen while it runs. So this process takes its
 * place from before the snapshot until the snapshot's position is applied. */
enum status compare_align(struct shard *s, int64_t *out_ns, struct err *err)
{
    struct position snapshot = {0};
    enum status st;

    TRY(shard_load(s, err));
    TRY(require_following(s, err));
    TRY(s->adapter->connect(s, err));
    TRY(shard_hold(s, err));
    TRY(shard_describe(s, err));
    if (s->state == SHARD_FOLLOWING) {
        TRY(s->adapter->begin_snapshot(s, &snapshot, err));
        TRY(s->adapter->replay(s, &snapshot, err));
    }
    s->holds = false;
    TRY(shard_commit(s, err));
    TRY(require_following(s, err));
    TRY(destination_status(s->destination, mrd_commit_timestamp(s->destination, out_ns), err));
out:
    position_fini(&snapshot);
    return st;
}

enum status step_compare(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    int64_t as_of_ns = 0, n_differences = 0;
    enum status st;

    TRY(shard_load(s, err));
    if (s->state >= SHARD_CUT_OVER) {
        shard_report(s, "not compared, because it is %s", shard_state_name(s->state));
        return ST_OK;
    }
    TRY(compare_align(s, &as_of_ns, err));
    TRY(compare_rows(s, as_of_ns, NULL, &n_differences, err));
    result->is_incomplete = n_differences > 0;
out:
    return st;
}
