#include "sql/services/outdated_indexes.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/index_collations.h"
#include "sql/ddl/ddl_reindex.h"
#include "sql/services/activity/activity.h"
#include "sql/session/session_int.h"
#include "txn/run.h"

/* The question is this byte and a locale. The answer is this byte and the locale's version. */
enum { QUESTION_COLLATOR_VERSION = 61 };
enum {
    WAIT_MS = 1000,      /* for the answers of other nodes */
    RETRY_AFTER_S = 3600 /* the pause after a rebuild has failed or was cancelled */
};

struct verdict {
    const char *locale;
    bool is_shared; /* all nodes have this node's version of it */
};

struct round {
    struct sql_database *db;
    const struct txn_patience *how;
    struct catalog *catalog;
    struct arena mem;
    struct job *jobs; /* read after the catalog, so they include those that it shows */
    size_t n_jobs;
    tstamp now;
    struct {
        ARRAY_OF(struct verdict)
    } verdicts;
};

struct metric *outdated_indexes_gauge(struct metrics *m)
{
    return metrics_gauge(m, "meridian_indexes_outdated",
                         "Indexes that were built with another version of ICU than this node's.");
}

/* Versions */

static bool put_answer(const char *locale, struct buf *out)
{
    unsigned collator;

    if (collator_open(locale, true, COLLATOR_UNCHARGED, &collator, NULL) != ST_OK)
        return false;
    buf_put_u8(out, QUESTION_COLLATOR_VERSION);
    buf_put_bytes(out, bytes_str(collator_version(collator)));
    return true;
}

bool outdated_indexes_serve(struct bytes question, struct buf *out)
{
    char locale[COLLATOR_LOCALE_MAX + 1] = "";

    if (question.len == 0 || question.len > sizeof locale ||
        question.ptr[0] != QUESTION_COLLATOR_VERSION)
        return false;
    memcpy(locale, question.ptr + 1, question.len - 1);
    (void)put_answer(locale, out); /* no answer counts as another version */
    return true;
}

struct poll {
    struct buf own_answer;
    size_t n_equal;
};

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct poll *p = arg;

    (void)node;
    p->n_equal += answer.ptr != NULL && bytes_eq(answer, buf_bytes(&p->own_answer));
}

static bool ask_nodes(const struct activity_peers *peers, const char *locale)
{
    node_id nodes[RPC_PEERS_MAX];
    const size_t n = peers != NULL ? peers->nodes(peers->arg, nodes, RPC_PEERS_MAX) : 0;
    struct buf question = {0};
    struct poll p = {0};

    if (!put_answer(locale, &p.own_answer))
        return false;
    buf_put_u8(&question, QUESTION_COLLATOR_VERSION);
    buf_put(&question, locale, strlen(locale));
    if (n > 0)
        peers->ask(peers->arg, nodes, n, buf_bytes(&question), WAIT_MS * (int64_t)NS_PER_MS,
                   take_answer, &p);
    buf_fini(&question);
    buf_fini(&p.own_answer);
    return p.n_equal == n;
}

static bool is_shared(struct round *r, const char *locale)
{
    struct verdict v = {locale, false};

    for (size_t i = 0; i < r->verdicts.n; i++) {
        if (strcmp(r->verdicts.items[i].locale, locale) == 0)
            return r->verdicts.items[i].is_shared;
    }
    v.is_shared = ask_nodes(r->db->opts.peers, locale);
    *ARRAY_PUSH(&r->verdicts) = v;
    return v.is_shared;
}

/* Rebuilding */

static bool is_outdated(const struct index *ix)
{
    return index_is_stale(ix) && ix->state == INDEX_PUBLIC;
}

static bool is_due(struct round *r, const struct table *t, const struct index *ix)
{
    for (size_t i = 0; i < r->n_jobs; i++) {
        const struct job *job = &r->jobs[i];

        if (ddl_job_replaces(job, t, ix) &&
            (!job_ended(job) || r->now - job->ended < RETRY_AFTER_S * (int64_t)NS_PER_S))
            return false;
    }
    for (size_t i = 0; i < ix->collations->n_locales; i++) {
        if (!is_shared(r, ix->collations->locales[i].locale)) /* L4 */
            return false;
    }
    return true;
}

static void rebuild_table(struct round *r, const struct table *t)
{
    const struct sql_database *db = r->db;
    const struct ddl_env env = {
        .space = db->opts.space,
        .cache = db->cache,
        .database = catalog_home(r->catalog, catalog_object_by_id(r->catalog, t->id)),
        .jobs = db->opts.jobs,
        .memory = db->opts.statement_memory,
        .history_ns = db->opts.history_ns,
        .tablets = db->opts.tablets,
        .cancel = r->how->cancel,
        .deadline_mono_ns = r->how->deadline_mono_ns};
    struct outdated_indexes which = {.table = t};
    struct err err;

    for (size_t i = 0; t->rewrite.column == 0 && i < t->n_indexes; i++) {
        if (is_outdated(&t->indexes[i]) && is_due(r, t, &t->indexes[i]))
            which.ids[which.n++] = t->indexes[i].id;
    }
    if (which.n > 0 && ddl_rebuild_outdated(&env, &which, &err) != ST_OK)
        log_err(db->opts.log, LOG_WARN, "index.rebuild_deferred", &err);
}

static enum status list_jobs(struct txn *t, void *arg, struct err *err)
{
    struct round *r = arg;

    r->now = txn_read_ts(t);
    return jobs_list(t, TXN_LOCK_NONE, &r->mem, &r->jobs, &r->n_jobs, err);
}

static size_t count_outdated(const struct table *t)
{
    size_t n = 0;

    for (size_t i = 0; i < t->n_indexes; i++)
        n += is_outdated(&t->indexes[i]);
    return n;
}

static enum status run_round(struct round *r, struct err *err)
{
    struct txn_schema_lease lease;
    size_t n = 0;
    enum status st;

    TRY(catalog_cache_current(r->db->cache, r->how, &lease, &r->catalog, err));
    for (size_t i = 0; i < r->catalog->n_tables; i++)
        n += count_outdated(r->catalog->tables[i]);
    metric_set(outdated_indexes_gauge(r->db->opts.metrics), (int64_t)n);
    if (n == 0 || catalog_mode(r->catalog).kind != CLUSTER_MODE_READ_WRITE)
        return ST_OK;
    TRY(txn_run(r->db->opts.space, (struct txn_work){list_jobs, r, .mode = TXN_READ_ONLY}, r->how,
                err));
    for (size_t i = 0; i < r->catalog->n_tables && mono_now() < r->how->deadline_mono_ns; i++) {
        if (count_outdated(r->catalog->tables[i]) > 0)
            rebuild_table(r, r->catalog->tables[i]);
    }
out:
    return st;
}

void outdated_indexes_round(struct sql_database *db, const struct txn_patience *how)
{
    struct round r = {.db = db, .how = how};
    struct err err;

    arena_init(&r.mem, 0);
    (void)run_round(&r, &err); /* the catalog has no leader now, and the next round is soon */
    ARRAY_FINI(&r.verdicts);
    arena_fini(&r.mem);
    catalog_unref(r.catalog);
}
