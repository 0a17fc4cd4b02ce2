#include "tools/meridiand/journal/query.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "tools/meridiand/journal/fold.h"
#include "tools/meridiand/monitor/history.h"

enum { PAGE_MS = 30, PAGE_BYTES = 1 << 20, PAGE_BYTES_MAX = 7 << 20, TURN_POLL_MS = 10 };
enum page_flag { PAGE_IS_LAST = 1, PAGE_HAS_DAMAGE = 2, PAGE_IS_CUT = 4 };

/* One page of one node */

struct page {
    const struct history_query *query;
    struct fold *fold;
    bool has_met_damage;
};

static bool is_of_role(const struct history_query *q, const char *const *row)
{
    const char *id = row[HISTORY_COLUMN_ROLE_ID];

    /* A restore brings the ids of another cluster, so the id alone might name another role. */
    return q->table->belongs_to_roles && id != NULL && strtoull(id, NULL, 10) == q->role &&
           same_text(row[HISTORY_COLUMN_ROLE_NAME], q->role_name);
}

static void fold_block(void *arg, int64_t time_us, struct bytes block)
{
    struct page *page = arg;
    const struct history_query *q = page->query;
    struct text_rows rows;

    (void)time_us;
    text_rows_init(&rows, q->table->view.n_columns);
    page->has_met_damage |= !text_rows_decode(block, &rows);
    for (size_t i = 0; i < text_rows_count(&rows); i++) {
        const char **row = rows.items + i * rows.width;

        if (q->role != 0 && !is_of_role(q, row))
            continue;
        if (q->role != 0 && q->table->kind == HISTORY_OF_WAITS)
            for (size_t k = HISTORY_COLUMN_BLOCKER; k < rows.width; k++)
                row[k] = NULL;
        fold_add(page->fold, row);
    }
    text_rows_fini(&rows);
}

/* The answer: the flags, the segment at which to go on, and the rows. */
static void read_page(struct journal *j, const struct history_query *q, uint64_t segment,
                      struct buf *out)
{
    struct journal_cursor cursor = {q->table->kind, q->from_us, q->to_us, .segment = segment};
    struct page page = {q, .fold = fold_new(q->table, q->step_us, PAGE_BYTES_MAX)};
    int64_t until_mono = mono_now() + PAGE_MS * (int64_t)NS_PER_MS;
    struct text_rows rows;

    do
        journal_read(j, &cursor, (struct block_visitor){fold_block, &page});
    while (!cursor.has_ended && fold_bytes(page.fold) < PAGE_BYTES && mono_now() < until_mono);
    buf_put_u8(out, (cursor.has_ended ? PAGE_IS_LAST : 0) |
                        (cursor.has_met_damage || page.has_met_damage ? PAGE_HAS_DAMAGE : 0) |
                        (fold_has_dropped(page.fold) ? PAGE_IS_CUT : 0));
    buf_put_u64(out, cursor.segment);
    text_rows_init(&rows, q->table->view.n_columns);
    fold_rows(page.fold, &rows);
    text_rows_encode(&rows, out);
    text_rows_fini(&rows);
    fold_free(page.fold);
}

/* The question: the query, and then each node that is asked with its next segment. */
void query_answer(const struct query_source *source, struct bytes question, struct buf *out)
{
    struct rd r = rd_of(question);
    struct history_query q = {0};
    uint8_t kind = rd_u8(&r);
    uint64_t segment = 0;
    struct arena mem;

    arena_init(&mem, 0);
    q.from_us = (int64_t)rd_u64(&r);
    q.to_us = (int64_t)rd_u64(&r);
    q.step_us = (int64_t)rd_u64(&r);
    q.role = rd_u32(&r);
    q.role_name = rd_text(&r, &mem);
    for (uint64_t n = rd_varint(&r); n > 0 && !r.bad; n--) {
        node_id node = rd_u32(&r);
        uint64_t next = rd_u64(&r);

        segment = node == rpc_self(source->rpc) ? next : segment;
    }
    if (!r.bad && kind < HISTORY_KINDS && q.step_us > 0) {
        q.table = &history_tables[kind];
        read_page(source->journal, &q, segment, out);
    }
    arena_fini(&mem);
}

/* All pages of all nodes */

enum progress_state { NODE_HAS_MORE, NODE_IS_DONE, NODE_IS_SILENT, NODE_IS_OLD };

struct node_progress {
    node_id node;
    enum progress_state state;
    uint64_t segment;
    unsigned flags; /* of all its pages */
};

struct run {
    const struct query_source *source;
    struct history_query query;
    struct fold *fold;
    struct node_progress nodes[STORE_NODES_MAX + 1]; /* this node is the first */
    size_t n_nodes;
};

static void fold_all(struct run *run, const struct text_rows *rows)
{
    for (size_t i = 0; i < text_rows_count(rows); i++)
        fold_add(run->fold, text_rows_at(rows, i));
}

static void take_page(void *arg, node_id node, enum status st, struct bytes answer)
{
    struct run *run = arg;
    struct node_progress *p = run->nodes;
    struct text_rows rows;
    struct rd r;

    while (p->node != node)
        p++;
    if (st != ST_OK || answer.len == 0) {
        p->state = st != ST_OK ? NODE_IS_SILENT : NODE_IS_OLD;
        return;
    }
    r = rd_of(answer);
    p->flags |= rd_u8(&r);
    p->segment = rd_u64(&r);
    text_rows_init(&rows, run->query.table->view.n_columns);
    if (r.bad || !text_rows_decode(bytes_of(r.ptr, rd_left(&r)), &rows))
        p->state = NODE_IS_SILENT;
    else if ((p->flags & PAGE_IS_LAST) != 0)
        p->state = NODE_IS_DONE;
    fold_all(run, &rows);
    text_rows_fini(&rows);
}

static void ask_other_nodes(struct run *run)
{
    const struct history_query *q = &run->query;
    node_id asked[STORE_NODES_MAX];
    struct buf question = {0};
    size_t n = 0;

    buf_assign(&question, run->source->prefix);
    buf_put_u8(&question, (uint8_t)q->table->kind);
    buf_put_u64(&question, (uint64_t)q->from_us);
    buf_put_u64(&question, (uint64_t)q->to_us);
    buf_put_u64(&question, (uint64_t)q->step_us);
    buf_put_u32(&question, q->role);
    buf_put_bytes(&question, bytes_str(q->role != 0 ? q->role_name : ""));
    buf_put_varint(&question, run->n_nodes - 1);
    for (const struct node_progress *p = run->nodes + 1; p < run->nodes + run->n_nodes; p++) {
        buf_put_u32(&question, p->node);
        buf_put_u64(&question, p->segment);
        if (p->state == NODE_HAS_MORE)
            asked[n++] = p->node;
    }
    wait_state_set(WAIT_REMOTE);
    if (n > 0)
        peers_ask(run->source->peers, asked, n, buf_bytes(&question),
                  mono_now() + QUERY_PAGE_WAIT_S * (int64_t)NS_PER_S,
                  (struct peers_told){take_page, run});
    wait_state_set(WAIT_RUNNING);
    buf_fini(&question);
}

/* Returns whether some node has more. */
static bool read_next_pages(struct run *run)
{
    struct buf own = {0};
    bool has_more = false;

    if (run->nodes[0].state == NODE_HAS_MORE) {
        read_page(run->source->journal, &run->query, run->nodes[0].segment, &own);
        take_page(run, run->nodes[0].node, ST_OK, buf_bytes(&own));
        buf_fini(&own);
    }
    ask_other_nodes(run);
    for (size_t i = 0; i < run->n_nodes; i++)
        has_more |= run->nodes[i].state == NODE_HAS_MORE;
    return has_more;
}

static void read_old_nodes(struct run *run)
{
    for (size_t i = 0; i < run->n_nodes; i++) {
        struct text_rows rows;

        if (run->nodes[i].state != NODE_IS_OLD || run->query.role != 0)
            continue;
        text_rows_init(&rows, run->query.table->view.n_columns);
        run->source->ask_old_node(run->source->arg, run->nodes[i].node, &run->query, &rows);
        for (size_t k = 0; k < text_rows_count(&rows); k++) {
            const char *const *row = text_rows_at(&rows, k);

            if (row[0] != NULL && strtoll(row[0], NULL, 10) <= run->query.to_us)
                fold_add(run->fold, row);
        }
        text_rows_fini(&rows);
    }
}

static void list_nodes(struct run *run)
{
    const struct activity_peers *calls = peers_calls(run->source->peers);
    node_id others[STORE_NODES_MAX];
    size_t n = calls->nodes(calls->arg, others, STORE_NODES_MAX);

    run->nodes[run->n_nodes++].node = rpc_self(run->source->rpc);
    for (size_t i = 0; i < n; i++)
        run->nodes[run->n_nodes++] = (struct node_progress){
            others[i],
            .state = rpc_peer_up(run->source->rpc, others[i]) ? NODE_HAS_MORE : NODE_IS_SILENT};
}

static void warn_of_node(const struct history_sink *sink, node_id node, const char *what)
{
    char text[128];

    (void)snprintf(text, sizeof text, "node %" PRIu32 " %s", node, what); /* it fits */
    sink->warning(sink->arg, text);
}

static void report_gaps(const struct run *run, const struct history_sink *sink)
{
    bool is_cut = fold_has_dropped(run->fold);

    for (const struct node_progress *p = run->nodes; p < run->nodes + run->n_nodes; p++) {
        if (p->state == NODE_IS_SILENT)
            warn_of_node(sink, p->node, "does not answer");
        if (p->state == NODE_IS_OLD)
            warn_of_node(sink, p->node, "runs a release that keeps only an hour of charts");
        if ((p->flags & PAGE_HAS_DAMAGE) != 0)
            warn_of_node(sink, p->node, "has lost a part of this history to a damaged file");
        is_cut |= p->state == NODE_HAS_MORE || (p->flags & PAGE_IS_CUT) != 0;
    }
    if (is_cut)
        sink->warning(sink->arg, "the result is incomplete; choose a shorter range");
}

/* Limits the range to times that can occur, and makes the step a multiple of the interval. */
static struct history_query normalized(struct history_query q)
{
    const int64_t interval_us = HISTORY_INTERVAL_S * (int64_t)(NS_PER_S / NS_PER_US);
    const int64_t day_us = 24 * 3600 * (int64_t)(NS_PER_S / NS_PER_US), now_us = wall_clock_us();
    int64_t span_us;

    q.from_us = q.from_us < 0 ? 0 : q.from_us;
    q.to_us = q.to_us < 0 ? 0 : q.to_us;
    span_us = (q.to_us < now_us ? q.to_us : now_us) - q.from_us;
    span_us = span_us < (JOURNAL_DAYS + 1) * day_us ? span_us : (JOURNAL_DAYS + 1) * day_us;
    q.step_us = q.step_us > span_us / QUERY_POINTS_MAX ? q.step_us : span_us / QUERY_POINTS_MAX;
    q.step_us = q.step_us < 1 ? 1 : q.step_us > day_us ? day_us : q.step_us;
    q.step_us = (q.step_us + interval_us - 1) / interval_us * interval_us;
    return q;
}

static bool may_go_on(const struct txn_patience *how, int64_t until_mono)
{
    if (how != NULL && how->cancel != NULL && __atomic_load_n(how->cancel, __ATOMIC_RELAXED))
        return false;
    if (how != NULL && how->deadline_mono_ns != 0 && mono_now() >= how->deadline_mono_ns)
        return false;
    return mono_now() < until_mono;
}

/* Every role may read its history, so their queries take turns, page by page. Otherwise they could
 * fill the queues in which other nodes keep all questions. Returns whether there is more. */
static bool read_in_turn(struct run *run, const struct txn_patience *how, int64_t until_mono)
{
    bool has_more;

    if (run->query.role == 0)
        return read_next_pages(run);
    while (atomic_exchange(run->source->turn_is_taken, true)) {
        if (!may_go_on(how, until_mono))
            return false;
        admission_release();
        mono_sleep_until(mono_now() + TURN_POLL_MS * (int64_t)NS_PER_MS);
    }
    has_more = read_next_pages(run);
    atomic_store(run->source->turn_is_taken, false);
    if (has_more) /* so that a waiting query gets the turn */
        mono_sleep_until(mono_now() + TURN_POLL_MS * (int64_t)NS_PER_MS);
    return has_more;
}

void query_run(const struct query_source *source, const struct history_query *query,
               const struct txn_patience *how, const struct history_sink *sink)
{
    int64_t until_mono = mono_now() + QUERY_SECONDS_MAX * (int64_t)NS_PER_S;
    struct run run = {.source = source, .query = normalized(*query)};
    struct text_rows rows;

    run.fold = fold_new(query->table, run.query.step_us, QUERY_BYTES_MAX);
    list_nodes(&run);
    while (read_in_turn(&run, how, until_mono) && !fold_has_dropped(run.fold) &&
           may_go_on(how, until_mono))
        ;
    read_old_nodes(&run);
    report_gaps(&run, sink);
    text_rows_init(&rows, query->table->view.n_columns);
    fold_rows(run.fold, &rows);
    fold_free(run.fold);
    text_rows_sort(&rows, text_rows_by_time);
    for (size_t i = 0; i < text_rows_count(&rows); i++)
        sink->row(sink->arg, text_rows_at(&rows, i), rows.width);
    text_rows_fini(&rows);
}
