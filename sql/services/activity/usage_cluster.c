#include "sql/services/activity/usage_cluster.h"

#include <stdlib.h>

#include "base/clock.h"
#include "sql/services/activity/activity.h"

/* The first byte of a question and of its answer. Older releases answer with nothing. */
enum { QUESTION_USAGE = 43, QUESTION_USAGE_RESET = 44 };
enum { WAIT_MS = 1000 }; /* for the answers of other nodes */

struct gathering {
    struct usage_report *report;
    uint8_t question;
};

/* Sorts the rows, and adds up those with the same key. */
static void combine(struct usage_rows *rows)
{
    size_t last = 0;

    if (rows->n == 0)
        return;
    qsort(rows->items, rows->n, sizeof *rows->items, usage_row_cmp);
    for (size_t i = 1; i < rows->n; i++) {
        if (usage_row_cmp(&rows->items[last], &rows->items[i]) != 0) {
            rows->items[++last] = rows->items[i];
            continue;
        }
        for (int c = 0; c < USAGE_COUNTERS; c++)
            rows->items[last].counts[c] += rows->items[i].counts[c];
    }
    rows->n = last + 1;
}

static void put_rows(struct usage *u, struct buf *out)
{
    struct usage_rows rows = {0};

    usage_list(u, &rows);
    combine(&rows);
    for (size_t i = 0; i < rows.n; i++) {
        const struct usage_row *row = &rows.items[i];

        buf_put_u32(out, row->key.database);
        buf_put_u32(out, row->key.table);
        buf_put_u32(out, row->key.index);
        buf_put_u8(out, USAGE_COUNTERS);
        for (int c = 0; c < USAGE_COUNTERS; c++)
            buf_put_varint(out, (uint64_t)row->counts[c]);
    }
    ARRAY_FINI(&rows);
}

/* Skips the counters that a later release has added. */
static void get_row(struct rd *rd, struct usage_row *out)
{
    *out = (struct usage_row){.key.database = rd_u32(rd)};
    out->key.table = rd_u32(rd);
    out->key.index = rd_u32(rd);
    for (int c = 0, n = rd_u8(rd); c < n; c++) {
        int64_t count = (int64_t)rd_varint(rd);

        if (c < USAGE_COUNTERS)
            out->counts[c] = count;
    }
}

bool usage_cluster_serve(struct usage *u, struct bytes question, struct buf *out)
{
    struct rd rd = rd_of(question);
    uint8_t kind = rd_u8(&rd);
    uint32_t database = rd_u32(&rd);

    if (rd.bad || (kind != QUESTION_USAGE && kind != QUESTION_USAGE_RESET))
        return false;
    buf_put_u8(out, kind);
    if (kind == QUESTION_USAGE)
        put_rows(u, out);
    else
        usage_reset(u, database);
    return true;
}

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct gathering *g = arg;
    struct usage_rows *rows = &g->report->rows;
    size_t n_before = rows->n;
    struct rd rd = rd_of(answer);

    rd.bad |= rd_u8(&rd) != g->question;
    while (!rd.bad && rd_left(&rd) > 0 && g->question == QUESTION_USAGE)
        get_row(&rd, ARRAY_PUSH(rows));
    if (rd.bad) {
        rows->n = n_before;
        g->report->silent[g->report->n_silent++] = node;
    }
    combine(rows);
}

static void ask_others(struct usage *u, uint32_t database, struct gathering *g)
{
    const struct activity_peers *peers = usage_peers(u);
    struct buf question = {0};
    node_id nodes[RPC_PEERS_MAX];

    if (peers == NULL)
        return;
    buf_put_u8(&question, g->question);
    buf_put_u32(&question, database);
    peers->ask(peers->arg, nodes, peers->nodes(peers->arg, nodes, RPC_PEERS_MAX),
               buf_bytes(&question), WAIT_MS * (int64_t)NS_PER_MS, take_answer, g);
    buf_fini(&question);
}

void usage_cluster_report(struct usage *u, struct usage_report *out)
{
    *out = (struct usage_report){0};
    usage_list(u, &out->rows);
    combine(&out->rows);
    ask_others(u, 0, &(struct gathering){out, QUESTION_USAGE});
}

int64_t usage_report_count(const struct usage_report *report, struct usage_key key,
                           enum usage_counter counter)
{
    const struct usage_row *row = NULL;

    if (report->rows.n > 0)
        row = bsearch(&(struct usage_row){.key = key}, report->rows.items, report->rows.n,
                      sizeof *row, usage_row_cmp);
    return row == NULL ? 0 : row->counts[counter];
}

void usage_cluster_reset(struct usage *u, uint32_t database, struct usage_report *out)
{
    *out = (struct usage_report){0};
    usage_reset(u, database);
    ask_others(u, database, &(struct gathering){out, QUESTION_USAGE_RESET});
}
