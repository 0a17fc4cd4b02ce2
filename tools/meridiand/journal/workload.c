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

struct gains {
    struct statement_rows named;  /* have a fingerprint */
    struct statement_rows others; /* one for each role and database */
    struct arena mem;             /* for the texts */
};

static void add_gain(void *arg, const struct statement_row *row)
{
    struct gains *g = arg;

    if (row->key.fingerprint == 0)
        statement_rows_add_other(&g->others, row, WORKLOAD_ROLES_MAX);
    else
        *ARRAY_PUSH(&g->named) =
            (struct statement_row){row->key, arena_strdup(&g->mem, row->text), row->counts};
}

static void keep_most_important(struct gains *g)
{
    if (g->named.n <= WORKLOAD_STATEMENTS_MAX)
        return;
    qsort(g->named.items, g->named.n, sizeof *g->named.items, statement_row_by_importance);
    for (size_t i = WORKLOAD_STATEMENTS_MAX; i < g->named.n; i++)
        statement_rows_add_other(&g->others, &g->named.items[i], WORKLOAD_ROLES_MAX);
    g->named.n = WORKLOAD_STATEMENTS_MAX;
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

void workload_statement_rows(struct statement_stats *stats, const struct catalog *c,
                             int64_t time_us, struct text_rows *out)
{
    struct gains g = {0};

    arena_init(&g.mem, 0);
    statement_stats_take_gains(stats, add_gain, &g);
    keep_most_important(&g);
    for (size_t i = 0; i < g.named.n; i++)
        put_statement(&g.named.items[i], c, time_us, out);
    for (size_t i = 0; i < g.others.n; i++)
        put_statement(&g.others.items[i], c, time_us, out);
    ARRAY_FINI(&g.named);
    ARRAY_FINI(&g.others);
    arena_fini(&g.mem);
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
