/* A client in each region writes a row, reads it, and reads the past, again and again. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "tools/demo/global_int.h"

enum { PAUSE_MS = 2, POLL_MS = 20, SETTLE_MS = 1000, AFTER_ACKS = 5 };

static const struct {
    enum operation op;
    const char *sql;
} work[] = {
    {OP_WRITE, "INSERT INTO notes (id, region) VALUES ($1, $2)"},
    {OP_STRONG_READ, "SELECT region FROM notes WHERE id = $1"},
    {OP_STALE_READ, "SELECT region FROM notes AS OF SYSTEM TIME '-2s' WHERE id = $1"},
};
enum { WORKS = sizeof work / sizeof *work };

static void pause_ms(int ms)
{
    mono_sleep_until(mono_now() + ms * (int64_t)NS_PER_MS);
}

/* What was in doubt is there. */
static bool is_there(const struct mrd_conn *c, int tries)
{
    return tries > 1 && strcmp(mrd_error(c)->sqlstate, "23505") == 0;
}

/* Until the servers say that it is done: doing it again changes nothing. */
static bool run(struct global_client *cl, struct mrd_conn *c, struct mrd_stmt *stmt, size_t i)
{
    const enum operation op = work[i].op;
    const struct mrd_value values[] = {
        mrd_int64((int64_t)cl->region * GLOBAL_KEYS + cl->acked + (op == OP_WRITE)),
        mrd_text(global_regions[cl->region])};
    int64_t began = mono_now(), took;
    enum mrd_status st;
    int tries = 0;

    do {
        st = mrd_stmt_run(stmt, values, op == OP_WRITE ? 2 : 1, NULL);
        tries++;
        if (st == MRD_ERROR && is_there(c, tries))
            st = MRD_OK;
        if (st == MRD_ERROR || st == MRD_MISUSE)
            return demo_failed(c, work[i].sql);
        if (st != MRD_OK)
            pause_ms(PAUSE_MS);
    } while (st != MRD_OK && !cl->load->stop);
    took = mono_now() - began;
    recent_add(&cl->took[op], took);
    cl->longest_ns = took > cl->longest_ns ? took : cl->longest_ns;
    cl->acked += op == OP_WRITE && st == MRD_OK;
    return true;
}

static bool prepare(struct mrd_conn *c, struct mrd_stmt *stmts[WORKS])
{
    for (size_t i = 0; i < WORKS; i++)
        if (mrd_prepare(c, work[i].sql, &stmts[i]) != MRD_OK)
            return demo_failed(c, work[i].sql);
    return true;
}

static void *client_main(void *arg)
{
    struct global_client *cl = arg;
    struct mrd_stmt *stmts[WORKS] = {NULL};
    struct mrd_conn *c = NULL;
    struct mrd_error error;
    unsigned phase = cl->load->phase;
    bool ok = mrd_connect(cl->where, &c, &error) == MRD_OK;

    if (!ok)
        (void)fprintf(stderr, "demo: %s\n", error.message);
    ok = ok && prepare(c, stmts);
    while (ok && !cl->load->stop) {
        if (phase != cl->load->phase) {
            phase = cl->load->phase;
            (void)mrd_reconnect(c); /* the next statement says if there is no node */
            for (size_t i = 0; i < sizeof cl->took / sizeof *cl->took; i++)
                atomic_store_explicit(&cl->took[i].n, 0, memory_order_relaxed);
        }
        for (size_t i = 0; i < WORKS && ok; i++)
            ok = run(cl, c, stmts[i], i);
        pause_ms(PAUSE_MS);
    }
    if (!ok)
        cl->load->failed = true;
    for (size_t i = 0; i < WORKS; i++)
        mrd_stmt_close(stmts[i]);
    mrd_close(c);
    return NULL;
}

bool global_load_start(struct global_load *l, const struct local_cluster *lc)
{
    for (; l->n < GLOBAL_REGIONS; l->n++) {
        struct global_client *cl = &l->clients[l->n];

        cl->load = l;
        cl->region = l->n;
        local_cluster_where(lc, 1 + (int)l->n * GLOBAL_ZONES, cl->where, sizeof cl->where);
        if (pthread_create(&cl->thread, NULL, client_main, cl) != 0)
            return false;
    }
    return true;
}

void global_load_stop(struct global_load *l)
{
    l->stop = true;
    for (size_t i = 0; i < l->n; i++)
        (void)pthread_join(l->clients[i].thread, NULL); /* joinable, and joined once */
}

bool global_load_measure(struct global_load *l, int ms)
{
    l->phase++;
    for (int i = 0; i < ms && !l->failed; i += POLL_MS)
        pause_ms(POLL_MS);
    return !l->failed;
}

bool global_load_await(struct global_load *l, int ms, int64_t out[static GLOBAL_REGIONS])
{
    int64_t until = mono_now() + ms * (int64_t)NS_PER_MS, since[GLOBAL_REGIONS];
    size_t n = 0;

    for (size_t i = 0; i < GLOBAL_REGIONS; i++)
        since[i] = l->clients[i].acked;
    while (n < GLOBAL_REGIONS && !l->failed && mono_now() < until) {
        pause_ms(POLL_MS);
        n = 0;
        for (size_t i = 0; i < GLOBAL_REGIONS; i++)
            n += l->clients[i].acked >= since[i] + AFTER_ACKS;
    }
    for (size_t i = 0; i < GLOBAL_REGIONS; i++)
        out[i] = atomic_exchange(&l->clients[i].longest_ns, 0);
    return n == GLOBAL_REGIONS;
}

bool global_load_check(const struct global_load *l, struct mrd_conn *c)
{
    int64_t all = 0;

    for (size_t i = 0; i < GLOBAL_REGIONS; i++) {
        const struct global_client *cl = &l->clients[i];
        struct mrd_value region = mrd_text(global_regions[i]);
        struct mrd_rows *rows = NULL;
        int64_t n;

        if (mrd_query_values(c, "SELECT count(*) FROM notes WHERE region = $1", &region, 1,
                             &rows) != MRD_OK ||
            mrd_next(rows) != MRD_OK) {
            mrd_rows_close(rows);
            return demo_failed(c, "checking");
        }
        n = mrd_get_int64(rows, 0);
        mrd_rows_close(rows);
        if (n < cl->acked || n > cl->acked + 1) { /* the last one may have been stopped half way */
            (void)fprintf(stderr,
                          "demo: BROKEN: the client in %s had %" PRId64
                          " writes acknowledged, but %" PRId64 " are present\n",
                          global_regions[i], cl->acked, n);
            return false;
        }
        all += cl->acked;
    }
    demo_say("All %" PRId64 " acknowledged writes are present.", all);
    return true;
}
