#include "sql/services/activity/statement_cluster.h"

#include <string.h>

#include "base/clock.h"
#include "sql/services/activity/activity.h"

/* The first byte of a question and of its answer. Older releases answer with nothing. */
enum { QUESTION_REPORT = 40, QUESTION_RESET = 41 };

struct gathering {
    struct statement_report *report;
    struct arena *mem;
    uint8_t question;
};

static void put_key(struct buf *out, struct statement_key key)
{
    buf_put_u64(out, key.fingerprint);
    buf_put_u32(out, key.database);
    buf_put_u32(out, key.role);
}

static struct statement_key get_key(struct rd *rd)
{
    struct statement_key key = {.fingerprint = rd_u64(rd)};

    key.database = rd_u32(rd);
    key.role = rd_u32(rd);
    return key;
}

static void put_row(void *out, const struct statement_row *row)
{
    put_key(out, row->key);
    buf_put_bytes(out, bytes_str(row->text));
    statement_counts_encode(&row->counts, out);
}

bool statement_cluster_serve(struct statement_stats *all, struct bytes question, struct buf *out)
{
    struct rd rd = rd_of(question);
    uint8_t kind = rd_u8(&rd);
    struct statement_key which = get_key(&rd);

    if (rd.bad || (kind != QUESTION_REPORT && kind != QUESTION_RESET))
        return false;
    buf_put_u8(out, kind);
    if (kind == QUESTION_REPORT)
        statement_stats_each(all, put_row, out);
    else
        statement_stats_reset(all, which);
    return true;
}

static int by_key(const void *a, const void *b)
{
    return memcmp(&((const struct statement_row *)a)->key, &((const struct statement_row *)b)->key,
                  sizeof(struct statement_key));
}

static int by_total_time(const void *a, const void *b)
{
    const struct statement_row *x = a, *y = b;

    return (x->counts.total_ns < y->counts.total_ns) - (x->counts.total_ns > y->counts.total_ns);
}

/* Adds one node's rows to a report that is sorted by key. Returns false if they are malformed. */
static bool add_answer(struct gathering *g, struct bytes answer)
{
    struct statement_report *report = g->report;
    size_t n_sorted = report->rows.n;
    struct rd rd = rd_of(answer);

    rd.bad |= rd_u8(&rd) != g->question;
    while (!rd.bad && rd_left(&rd) > 0 && g->question == QUESTION_REPORT) {
        struct statement_row row = {.key = get_key(&rd)}, *known = NULL;
        struct bytes text = rd_bytes(&rd);

        statement_counts_decode(&rd, &row.counts);
        if (rd.bad)
            break;
        if (n_sorted > 0)
            known = bsearch(&row, report->rows.items, n_sorted, sizeof row, by_key);
        if (known != NULL) {
            statement_counts_merge(&known->counts, &row.counts);
        } else {
            row.text = arena_strndup(g->mem, (const char *)text.ptr, text.len);
            *ARRAY_PUSH(&report->rows) = row;
        }
    }
    if (report->rows.n > n_sorted)
        qsort(report->rows.items, report->rows.n, sizeof *report->rows.items, by_key);
    return !rd.bad;
}

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct gathering *g = arg;

    if (answer.ptr == NULL || !add_answer(g, answer))
        g->report->silent[g->report->n_silent++] = node;
}

static void ask_all(struct statement_stats *all, struct statement_key which, struct gathering *g)
{
    const struct activity_peers *peers = statement_stats_peers(all);
    struct buf question = {0}, own = {0};
    node_id nodes[RPC_PEERS_MAX];

    *g->report = (struct statement_report){0};
    buf_put_u8(&question, g->question);
    put_key(&question, which);
    if (statement_cluster_serve(all, buf_bytes(&question), &own))
        (void)add_answer(g, buf_bytes(&own)); /* this node's answer is well-formed */
    buf_fini(&own);
    if (peers != NULL)
        peers->ask(peers->arg, nodes, peers->nodes(peers->arg, nodes, RPC_PEERS_MAX),
                   buf_bytes(&question), STATEMENTS_WAIT_MS * (int64_t)NS_PER_MS, take_answer, g);
    buf_fini(&question);
}

void statement_cluster_report(struct statement_stats *all, struct arena *mem,
                              struct statement_report *out)
{
    ask_all(all, (struct statement_key){0}, &(struct gathering){out, mem, QUESTION_REPORT});
    if (out->rows.n > 1)
        qsort(out->rows.items, out->rows.n, sizeof *out->rows.items, by_total_time);
}

void statement_cluster_reset(struct statement_stats *all, struct statement_key which,
                             struct statement_report *out)
{
    ask_all(all, which, &(struct gathering){out, NULL, QUESTION_RESET});
}
