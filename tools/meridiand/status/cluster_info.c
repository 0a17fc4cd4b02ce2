#include "tools/meridiand/status/cluster_info.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "placement/driver.h"
#include "sql/limits.h"
#include "storage/group/members.h"
#include "tools/meridiand/drill/drill.h"
#include "tools/meridiand/login/login.h"
#include "tools/meridiand/monitor/monitor.h"
#include "tools/meridiand/status/group_info.h"
#include "tools/meridiand/status/replica_digest.h"
#include "tools/meridiand/status/version_info.h"
#include "txn/jobs/jobs.h"

enum { ASK_NS = 200 * NS_PER_MS };

struct rows {
    status_row_fn fn;
    void *arg;
};

static void put(const struct rows *rows, const char *name, const char *fmt, ...) MRD_PRINTF(3, 4);

static void put(const struct rows *rows, const char *name, const char *fmt, ...)
{
    char value[256];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(value, sizeof value, fmt, ap); /* a longer value is cut: it is for people */
    va_end(ap);
    rows->fn(rows->arg, (const char *[]){name, value}, 2);
}

/* As the leader knows them, if it answers; else as this node does. */
static void ask_members(struct group *g, struct group_ask *out)
{
    struct members_wait wait = {.deadline_mono_ns = mono_now() + ASK_NS};
    struct err err;

    if (members_ask(g, &wait, out, &err) != ST_OK)
        members_look(g, out);
}

static int by_node_id(const void *a, const void *b)
{
    const struct store_node *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

static const char *activity_of(const struct paxos_member *m)
{
    if (m == NULL)
        return "no replica";
    if (m->part == PAXOS_PART_LEARNER)
        return "learns";
    return m->witness ? "witnesses" : "follows";
}

/* Scripts of the first release parse these texts. SHOW NODES has the same facts in columns. */
static void nodes(const struct cluster_info *info, const struct rows *rows)
{
    struct group *g = store_group(info->store, 1);
    node_id leader = g == NULL ? 0 : group_leader(g);
    struct store_node known[STORE_NODES_MAX];
    size_t n = store_nodes(info->store, known, STORE_NODES_MAX);
    struct group_ask a = {0};
    char name[32];

    if (g != NULL)
        ask_members(g, &a);
    qsort(known, n, sizeof *known, by_node_id);
    for (size_t i = 0; i < n; i++) {
        node_id node = known[i].node;
        int64_t rtt_ns = rpc_peer_rtt_ns(info->rpc, node);
        const char *activity =
            leader == node ? "leads" : activity_of(paxos_config_find(&a.config, node));

        (void)snprintf(name, sizeof name, "%" PRIu32, node);
        if (node == info->options->node)
            put(rows, name, "this node, %s, rpc %s", activity, info->options->listen_rpc);
        else
            put(rows, name, "%s, %s, round trip %" PRId64 " us, rpc %s",
                rpc_peer_up(info->rpc, node) ? "up" : "down", activity,
                rtt_ns < 0 ? -1 : rtt_ns / 1000,
                known[i].addr[0] != '\0' ? known[i].addr : "unknown");
    }
}

static void time_source(const struct cluster_info *info, const struct rows *rows)
{
    struct tt_report r;

    tt_describe(info->tt, &r);
    put(rows, "source", "%s", r.source);
    if (r.bound_ns < 0)
        put(rows, "bound", "void");
    else
        put(rows, "bound", "%" PRId64 " us", r.bound_ns / 1000);
    put(rows, "age", "%" PRId64 " us", r.age_ns / 1000);
    put(rows, "why", "%s", r.why);
}

static void group(const struct cluster_info *info, const struct rows *rows)
{
    struct group *g = store_group(info->store, 1);
    struct group_report r;

    if (g == NULL)
        return;
    group_describe(g, &r);
    put(rows, "group", "%" PRIu64, r.group);
    put(rows, "role", "%s", group_role_name(r.role));
    put(rows, "leader", "%" PRIu32, group_leader(g)); /* without a part in it, too */
    put(rows, "ballot", "%" PRIu64 ".%" PRIu32, r.ballot.round, r.ballot.node);
    put(rows, "first", "%" PRIu64, r.first);
    put(rows, "last", "%" PRIu64, r.last);
    put(rows, "chosen", "%" PRIu64, r.chosen);
    put(rows, "applied", "%" PRIu64, r.applied);
    put(rows, "applied_ts", "%" PRId64, r.applied_ts);
    put(rows, "lease_end", "%" PRId64, r.lease_end);
}

static const char *part_name(const struct paxos_member *m)
{
    switch ((enum paxos_part)m->part) {
    case PAXOS_PART_NONE:
        return "leaves";
    case PAXOS_PART_LEARNER:
        return "learner";
    case PAXOS_PART_VOTER:
        return m->witness ? "witness" : "voter";
    }
    return "unknown";
}

static const char *wish_of(const struct paxos_member *m)
{
    return paxos_member_comes(m) ? ", on its way" : m->preference > 0 ? ", preferred" : "";
}

static int by_member(const void *a, const void *b)
{
    const struct paxos_member *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

/* How far each is, only the leader knows. */
static void members(const struct cluster_info *info, const struct rows *rows)
{
    struct group *g = store_group(info->store, 1);
    struct group_ask a = {0};
    char name[32];

    if (g == NULL)
        return;
    ask_members(g, &a);
    qsort(a.config.members, a.config.n, sizeof *a.config.members, by_member);
    for (size_t i = 0; i < a.config.n; i++) {
        const struct paxos_member *m = &a.config.members[i];
        const struct paxos_peer_view *p = NULL;

        for (size_t k = 0; k < a.n_peers; k++)
            if (a.peers[k].node == m->node)
                p = &a.peers[k];
        (void)snprintf(name, sizeof name, "%" PRIu32, m->node);
        if (!a.leads || p == NULL)
            put(rows, name, "%s%s%s%s", part_name(m), wish_of(m), a.settled ? "" : ", changing",
                m->node == a.leader ? ", leads" : "");
        else
            put(rows, name, "%s%s%s, %s, %" PRIu64 " of %" PRIu64 " slots%s", part_name(m),
                wish_of(m), a.settled ? "" : ", changing", p->answers ? "answers" : "silent",
                p->match, a.last, p->wants_snapshot ? ", needs a snapshot" : "");
    }
}

static void one_fact(void *arg, const char *name, const char *value)
{
    const struct rows *rows = arg;

    rows->fn(rows->arg, (const char *[]){name, value}, 2);
}

static void drill(const struct cluster_info *info, const struct rows *rows)
{
    struct rows to = *rows;

    drills_report(info->drills, one_fact, &to);
}

/* The driver's reads know nothing of the statement, so this one waits for a majority first. */
static enum status await_catalog_tablet(const struct cluster_info *info,
                                        const struct txn_patience *how, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct txn *t = NULL;
    struct job *jobs;
    struct arena mem;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_begin(info->space, &opts, &t, err));
    TRY(jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, err));
out:
    txn_free(t);
    arena_fini(&mem);
    return st;
}

static enum status placement(const struct cluster_info *info, const struct txn_patience *how,
                             const struct rows *rows, struct err *err)
{
    const struct func_env limits = {.deadline_mono_ns = how->deadline_mono_ns,
                                    .cancel = how->cancel};
    struct err why;
    enum status st = await_catalog_tablet(info, how, &why);

    if (st == ST_OK)
        st = driver_check_done(info->driver, &why);
    if (limit_time(&limits, err) != ST_OK)
        return ST_REJECT;
    if (st == ST_OK)
        put(rows, "done", "%s", "all tablets satisfy their placement");
    else
        put(rows, "waits_for", "%s", why.msg);
    return ST_OK;
}

static void one_metric(void *arg, const char *name, int64_t value)
{
    put(arg, name, "%" PRId64, value);
}

static void metrics(const struct cluster_info *info, const struct rows *rows)
{
    struct rows to = *rows;

    metrics_each(info->metrics, one_metric, &to);
}

/* The topics whose rows are names and values. */
static const struct {
    const char *name;
    void (*run)(const struct cluster_info *info, const struct rows *rows);
} topics[] = {
    {"drill", drill},     {"group", group}, {"members", members},
    {"metrics", metrics}, {"nodes", nodes}, {"time", time_source},
};

/* Returns false if the monitor has no report of this name. */
static bool monitor_rows(const struct cluster_info *info, const char *name, const struct rows *rows)
{
    struct monitor_report report;

    if (!monitor_report(info->monitor, name, 0, &report))
        return false;
    for (size_t i = 0; i < text_rows_count(&report.rows); i++)
        rows->fn(rows->arg, text_rows_at(&report.rows, i), report.rows.width);
    text_rows_fini(&report.rows);
    return true;
}

enum status cluster_info_rows(void *arg, const char *topic, const struct txn_patience *how,
                              status_row_fn row, void *row_arg, struct err *err)
{
    const struct cluster_info *info = arg;
    struct rows rows = {row, row_arg};

    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        if (strcasecmp(topic, topics[i].name) == 0) {
            topics[i].run(info, &rows);
            return ST_OK;
        }
    }
    if (monitor_rows(info, topic, &rows))
        return ST_OK;
    if (strcmp(topic, "pg_hba_file_rules") == 0)
        return logins_view(info->logins, LOGIN_VIEW_RULES, row, row_arg, err);
    if (strcmp(topic, "pg_ident_file_mappings") == 0)
        return logins_view(info->logins, LOGIN_VIEW_MAPS, row, row_arg, err);
    if (strcasecmp(topic, "placement") == 0)
        return placement(info, how, &rows, err);
    if (strcasecmp(topic, "mode") == 0)
        return mode_info_rows(info, how, row, row_arg, err);
    if (strcasecmp(topic, "digest") == 0)
        return replica_digest_rows(info, how, row, row_arg, err);
    if (strcasecmp(topic, "id") == 0)
        return version_info_id(info, how, row, row_arg, err);
    if (strcasecmp(topic, "version") == 0)
        version_info_rows(info, row, row_arg);
    else if (group_info_has(topic))
        group_info_rows(info, topic, row, row_arg);
    else
        clock_info_rows(info, topic, row, row_arg);
    return ST_OK;
}

void cluster_history(void *arg, const struct history_query *query, const struct txn_patience *how,
                     const struct history_sink *sink)
{
    const struct cluster_info *info = arg;

    monitor_history(info->monitor, query, how, sink);
}
