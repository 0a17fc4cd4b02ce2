#include "tools/meridiand/journal/workload.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_statements.h"
#include "tools/meridiand/journal/fold.h"

enum { COLUMN_SECONDS = 9 }; /* of waits */

static void put_owner(const struct catalog *c, uint32_t role, uint32_t database, int64_t time_us,
                      struct text_rows *out)
{
    text_rows_put_number(out, time_us);
    text_rows_put_number(out, time_us);
    text_rows_put_number(out, role);
    text_rows_put_text(out, c != NULL ? roles_name(c, NULL, role) : NULL);
    text_rows_put_text(out, c != NULL ? pg_database_name_of(c, database) : NULL);
}

static void put_text_of(const struct catalog *c, uint32_t database, const char *text,
                        struct text_rows *out)
{
    text_rows_put_text(out, c != NULL ? shared_text_shown(c, database, text, &out->mem) : text);
}

/* Statements */

struct look {
    const struct statement_totals *seen;
    struct statement_totals totals, gains;
    struct arena mem; /* for the texts of the gains */
};

static int by_key(const void *a, const void *b)
{
    const struct statement_row *x = a, *y = b;

    return memcmp(&x->key, &y->key, sizeof x->key);
}

/* The largest duration stays that of all time, which only bounds the quantiles. */
static void subtract(struct statement_counts *c, const struct statement_counts *before)
{
    c->calls -= before->calls;
    c->rows -= before->rows;
    c->errors -= before->errors;
    c->retries -= before->retries;
    c->total_ns -= before->total_ns;
    for (int i = 0; i < TIME_KINDS; i++)
        c->split_ns[i] -= before->split_ns[i];
    for (int i = 0; i < STATEMENT_BUCKETS; i++)
        c->buckets[i] -= before->buckets[i];
}

static void look_at(void *arg, const struct statement_row *row)
{
    struct look *look = arg;
    struct statement_row gain = *row;
    const struct statement_row *before =
        look->seen->n == 0 ? NULL
                           : bsearch(row, look->seen->items, look->seen->n, sizeof *row, by_key);

    if (row->key.database == 0) /* the sum of evicted entries, which were recorded before */
        return;
    *ARRAY_PUSH(&look->totals) = (struct statement_row){.key = row->key, .counts = row->counts};
    /* Smaller counts have been reset or evicted, and have started again from zero. */
    if (before != NULL && before->counts.calls <= row->counts.calls &&
        before->counts.total_ns <= row->counts.total_ns)
        subtract(&gain.counts, &before->counts);
    if (gain.counts.calls == 0 && gain.counts.total_ns == 0)
        return;
    gain.text = arena_strdup(&look->mem, row->text);
    *ARRAY_PUSH(&look->gains) = gain;
}

/* Failures come first, because a statement that fails at once takes no time. */
static int by_importance(const void *a, const void *b)
{
    const struct statement_counts *x = &((const struct statement_row *)a)->counts;
    const struct statement_counts *y = &((const struct statement_row *)b)->counts;

    if ((x->errors > 0) != (y->errors > 0))
        return x->errors > 0 ? -1 : 1;
    return (x->total_ns < y->total_ns) - (x->total_ns > y->total_ns);
}

/* Replaces the least important rows with one for each role and database. */
static void add_up_others(struct statement_totals *gains)
{
    size_t n = WORKLOAD_STATEMENTS_MAX;

    if (gains->n <= n)
        return;
    qsort(gains->items, gains->n, sizeof *gains->items, by_importance);
    for (size_t i = WORKLOAD_STATEMENTS_MAX; i < gains->n; i++) {
        struct statement_row other = gains->items[i];
        size_t k = WORKLOAD_STATEMENTS_MAX;

        other.key.fingerprint = 0;
        other.text = "<other>";
        while (k < n && by_key(&gains->items[k], &other) != 0)
            k++;
        if (k < n)
            statement_counts_merge(&gains->items[k].counts, &other.counts);
        else if (n < WORKLOAD_STATEMENTS_MAX + WORKLOAD_ROLES_MAX)
            gains->items[n++] = other;
    }
    gains->n = n;
}

static void put_statement(const struct statement_row *s, const struct catalog *c, int64_t time_us,
                          struct text_rows *out)
{
    const struct statement_counts *n = &s->counts;

    put_owner(c, s->key.role, s->key.database, time_us, out);
    text_rows_put_text(out, arena_printf(&out->mem, "%016" PRIx64, s->key.fingerprint));
    put_text_of(c, s->key.database, s->text, out);
    text_rows_put_number(out, n->calls);
    text_rows_put_number(out, n->rows);
    text_rows_put_number(out, n->errors > 0 ? n->errors : 0); /* a retry takes an error back */
    text_rows_put_number(out, n->retries);
    text_rows_put_number(out, n->total_ns / NS_PER_US);
    text_rows_put_number(out, n->calls > 0 ? (int64_t)statement_counts_quantile(n, 0.99) / NS_PER_US
                                           : -1);
    text_rows_put_number(out, n->split_ns[TIME_PLANNING] / NS_PER_US);
    text_rows_put_number(out, statement_counts_execution_ns(n) / NS_PER_US);
    for (int kind = TIME_ADMISSION; kind <= TIME_COMMIT_WAIT; kind++)
        text_rows_put_number(out, n->split_ns[kind] / NS_PER_US);
}

static void sort_by_key(struct statement_totals *rows)
{
    if (rows->n > 0)
        qsort(rows->items, rows->n, sizeof *rows->items, by_key);
}

void workload_statement_rows(struct statement_stats *stats, struct statement_totals *io_seen,
                             const struct catalog *c, int64_t time_us, struct text_rows *out)
{
    struct look look = {.seen = io_seen};

    arena_init(&look.mem, 0);
    statement_stats_each(stats, look_at, &look);
    add_up_others(&look.gains);
    for (size_t i = 0; i < look.gains.n; i++)
        put_statement(&look.gains.items[i], c, time_us, out);
    sort_by_key(&look.totals);
    ARRAY_FINI(io_seen);
    *io_seen = look.totals;
    ARRAY_FINI(&look.gains);
    arena_fini(&look.mem);
}

/* Waits */

static void put_wait(const struct busy_session *s, node_id node, const struct catalog *c,
                     int64_t time_us, struct text_rows *out)
{
    const struct blocker *b = s->blocker != NULL ? s->blocker : &(const struct blocker){0};
    const struct table *table =
        c != NULL && b->key.len > 0 ? virtual_key_of(c, b->key).table : NULL;

    put_owner(c, s->role, s->database, time_us, out);
    put_text_of(c, s->database, s->application, out);
    text_rows_put_number(out, node);
    text_rows_put_text(out, wait_kind_name(s->wait));
    put_text_of(c, s->database, s->statement, out);
    text_rows_put_number(out, 1);
    text_rows_put_number(out, s->waited_us);
    put_text_of(c, s->database, table != NULL ? table->name : NULL, out);
    text_rows_put_number(out, b->session != 0 ? (int64_t)b->session : -1);
    text_rows_put_text(out, b->user);
    text_rows_put_text(out, b->state);
    put_text_of(c, s->database, b->statement, out);
}

static int longest_first(const void *a, const void *b)
{
    const char *const *x = a, *const *y = b;

    return strverscmp(y[COLUMN_SECONDS], x[COLUMN_SECONDS]);
}

void workload_wait_rows(const struct busy_sessions *samples, node_id node, const struct catalog *c,
                        int64_t time_us, struct text_rows *out)
{
    struct fold *fold = fold_new(&history_tables[HISTORY_OF_WAITS], 1, SIZE_MAX);
    struct text_rows single;

    text_rows_init(&single, out->width);
    for (size_t i = 0; i < samples->n; i++) {
        put_wait(&samples->items[i], node, c, time_us, &single);
        fold_add(fold, text_rows_at(&single, i));
    }
    fold_rows(fold, out);
    if (text_rows_count(out) > WORKLOAD_WAITS_MAX) {
        text_rows_sort(out, longest_first);
        out->n = WORKLOAD_WAITS_MAX * out->width;
    }
    text_rows_fini(&single);
    fold_free(fold);
}
