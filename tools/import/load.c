#include "tools/import/load.h"

#include <pthread.h>

#include "base/check.h"
#include "tools/import/commit.h"
#include "tools/import/journal.h"
#include "tools/import/trust.h"
#include "tools/import/workers.h"

/* A reader, which workers take turns at: one converts a batch while the others commit theirs. */
struct feed {
    size_t rank; /* among the feeds of its source */
    pthread_mutex_t mu;
    struct batch_reader reader; /* guarded by mu */
    _Atomic bool ended;
};

struct pass {
    struct import_plan *plan;
    bool only_compares;
    struct workers workers;
    struct {
        ARRAY_OF(struct feed)
    } feeds;
    _Atomic size_t next_feed;
    _Atomic int64_t n_rejected; /* with those of earlier runs */
};

struct comparison {
    const struct import_plan *plan;
    const struct batch *batch;
};

static enum status compare_batch(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct comparison *x = arg;
    enum status st = journal_find_batch(c, x->plan, x->batch, err);

    return st == ST_NOTFOUND ? journal_source_changed(x->batch->stream, x->batch->first_row, err)
                             : st;
}

static enum status handle_batch(struct mrd_conn *c, struct pass *pass, struct batch *b,
                                struct err *err)
{
    int64_t rejects_allowed = pass->plan->options->max_rejects - pass->n_rejected;
    struct commit_result result = {0};
    enum status st;

    if (pass->only_compares)
        st = trust_read(c, pass->plan, b->stream->table, compare_batch,
                        &(struct comparison){pass->plan, b}, err);
    else
        st = commit_batch(c, pass->plan, b, rejects_allowed, &result, err);
    if (st == ST_OK && !result.was_recorded) {
        pass->workers.n_rows_done += (int64_t)b->rows.n;
        pass->n_rejected += result.n_rejected;
    }
    return st;
}

/* Returns a feed that is not started yet or, if there is none, one to share. NULL if all ended. */
static struct feed *choose_feed(struct pass *pass)
{
    size_t n = pass->feeds.n, first = pass->next_feed++;

    for (size_t i = 0; i < n; i++)
        if (!pass->feeds.items[(first + i) % n].ended)
            return &pass->feeds.items[(first + i) % n];
    return NULL;
}

static enum status work(struct mrd_conn *c, void *arg, struct err *err)
{
    struct pass *pass = arg;
    struct feed *feed = choose_feed(pass);
    enum status st = ST_OK;
    struct batch batch;

    batch_init(&batch);
    while (st == ST_OK && feed != NULL && !pass->workers.stop) {
        pthread_mutex_lock(&feed->mu);
        st = batch_read(&feed->reader, &batch, err);
        feed->ended = feed->reader.ended;
        pthread_mutex_unlock(&feed->mu);
        if (st == ST_OK) {
            st = handle_batch(c, pass, &batch, err);
        } else if (st == ST_NOTFOUND) {
            st = ST_OK;
            feed = choose_feed(pass);
        }
    }
    batch_fini(&batch);
    return st;
}

/* Alternates between the sources, so that the workers spread over the servers. */
static int compare_feeds(const void *left, const void *right)
{
    const struct feed *a = left, *b = right;

    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    return a->reader.streams->source->shard - b->reader.streams->source->shard;
}

static void add_feeds(struct pass *pass)
{
    for (size_t i = 0; i < pass->plan->streams.n; i++) {
        struct stream *s = &pass->plan->streams.items[i];
        bool continues = i > 0 && s[-1].source == s->source;
        size_t rank;

        if (pass->only_compares && !s->source->type->is_live)
            continue;
        pass->workers.n_rows_expected += pass->only_compares ? s->n_rows : s->n_rows_expected;
        s->n_rows = s->n_batches = 0;
        if (continues && !s->source->type->is_live) {
            pass->feeds.items[pass->feeds.n - 1].reader.n_streams++;
            continue;
        }
        rank = continues ? pass->feeds.items[pass->feeds.n - 1].rank + 1 : 0;
        *ARRAY_PUSH(&pass->feeds) = (struct feed){
            .rank = rank,
            .reader = {.streams = s, .n_streams = 1, .counts_rules = !pass->only_compares}};
    }
}

static enum status run_pass(struct pass *pass, struct err *err)
{
    enum status st;

    add_feeds(pass);
    if (pass->feeds.n == 0)
        return ST_OK;
    qsort(pass->feeds.items, pass->feeds.n, sizeof *pass->feeds.items, compare_feeds);
    for (size_t i = 0; i < pass->feeds.n; i++)
        pthread_mutex_init(&pass->feeds.items[i].mu, NULL);
    pass->workers.work = work;
    pass->workers.arg = pass;
    st = workers_run(&pass->workers, pass->plan->options, err);
    for (size_t i = 0; i < pass->feeds.n; i++) {
        ASSERT(st != ST_OK || pass->feeds.items[i].ended);
        batch_reader_close(&pass->feeds.items[i].reader);
        pthread_mutex_destroy(&pass->feeds.items[i].mu);
    }
    ARRAY_FINI(&pass->feeds);
    return st;
}

enum status load_sources(struct import_plan *p, struct err *err)
{
    struct pass pass = {.plan = p, .workers.activity = "loading"};

    for (size_t i = 0; i < p->tables.n; i++) {
        pass.workers.n_rows_done += p->tables.items[i]->n_loaded + p->tables.items[i]->n_rejected;
        pass.n_rejected += p->tables.items[i]->n_rejected;
    }
    return run_pass(&pass, err);
}

enum status load_recheck_live_sources(struct import_plan *p, struct err *err)
{
    struct pass pass = {.plan = p, .only_compares = true, .workers.activity = "verifying sources"};

    return run_pass(&pass, err);
}
