#include "tools/bench/source.h"

#include <stdlib.h>

#include "meridian.h"

enum { VALUE_LEN = 100, WARMUP_PARTS = 10 /* a run is warmed up for one of so many */ };

void bench_source_init(struct bench_source *s)
{
    *s = (struct bench_source){
        .nodes = {.opts = {.n_nodes = SOURCE_NODES, .time = "fixed:200us", .lease = "2s"}},
        .n_tablets = 16,
        .n_clients = 32,
        .warms_up = true};
}

static bool start_nodes(struct bench_source *s)
{
    struct bench *kv = &s->kv;

    if (s->cache != NULL) {
        s->node_flags[0] = "--cache";
        s->node_flags[1] = s->cache;
        s->nodes.opts.more = s->node_flags;
    }
    s->cluster = bench_start(&s->nodes.opts);
    if (s->cluster == NULL)
        return false;
    for (int i = 0; i < SOURCE_NODES; i++) {
        kv->pids[i] = local_cluster_pid(s->cluster, i + 1);
        local_cluster_where_node(s->cluster, i + 1, kv->where[i], sizeof kv->where[i]);
    }
    kv->n_pids = kv->n_where = SOURCE_NODES;
    kv->n_tablets = s->n_tablets;
    kv->assigns_leaders = true;
    return true;
}

static bool use_postgres(struct bench_source *s)
{
    struct bench *kv = &s->kv;
    char *end;

    (void)snprintf(kv->where[0], sizeof kv->where[0], "%s", s->postgres);
    kv->n_where = 1;
    kv->n_tablets = 1;
    kv->counts_children = true;
    for (const char *at = s->pids; at != NULL && *at != '\0'; at = end + (*end == ',')) {
        long pid = strtol(at, &end, 10);

        if (pid <= 0 || pid > INT32_MAX || kv->n_pids == BENCH_PIDS_MAX)
            return bench_failed("--pids must be a list of up to %d process ids, not \"%s\"",
                                BENCH_PIDS_MAX, s->pids);
        kv->pids[kv->n_pids++] = (pid_t)pid;
    }
    return true;
}

bool bench_source_open(struct bench_source *s)
{
    struct bench *kv = &s->kv;
    struct mrd_error err;

    kv->value_len = VALUE_LEN;
    if (!(s->postgres != NULL ? use_postgres(s) : start_nodes(s)))
        return false;
    if (mrd_connect(kv->where[0], &s->conn, &err) != MRD_OK)
        return bench_failed("%s", err.message);
    bench_describe(kv->where[0], SOURCE_NODES, s->nodes.opts.lease, "all nodes", kv->setting,
                   sizeof kv->setting);
    return true;
}

int bench_source_close(struct bench_source *s, bool ok)
{
    if (ok)
        (void)printf("\n%s\n", s->kv.setting);
    mrd_close(s->conn);
    bench_stop(s->cluster, s->nodes.keep || !ok);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}

bool bench_source_run(struct bench_source *s, const char *sql)
{
    return mrd_run(s->conn, sql, NULL) == MRD_OK ||
           bench_failed("%s: %s", sql, mrd_error(s->conn)->message);
}

bool bench_source_load(struct bench_source *s, int64_t n_rows)
{
    if (n_rows < s->kv.n_tablets)
        return bench_failed("the table needs at least one row for each tablet");
    s->kv.n_keys = n_rows;
    s->is_published = false;
    /* Replication then has the old rows, like streams and watches. */
    return bench_source_run(s, "DROP PUBLICATION IF EXISTS kv") && kv_load(&s->kv) &&
           bench_source_run(s, "ALTER TABLE kv REPLICA IDENTITY FULL");
}

bool bench_source_publish(struct bench_source *s, bool on)
{
    if (on == s->is_published)
        return true;
    s->is_published = on;
    return bench_source_run(s, on ? "CREATE PUBLICATION kv FOR TABLE kv" : "DROP PUBLICATION kv");
}

bool bench_source_write(struct bench_source *s, int64_t rate, int64_t run_ns, struct bench_run *out)
{
    *out = (struct bench_run){.op = BENCH_UPSERT,
                              .keys = BENCH_UNIFORM,
                              .clients = (int)s->n_clients,
                              .rate = rate,
                              .stamps = true};
    s->kv.run_ns = run_ns;
    s->kv.warmup_ns = s->warms_up ? run_ns / WARMUP_PARTS : 0;
    if (!kv_run(&s->kv, out) || out->errors > 0)
        return bench_failed("an upsert failed: %s", out->first_error);
    return out->ops > 0 || bench_failed("no upsert was acknowledged");
}

struct bench_idle bench_source_idle(const struct bench_source *s, int64_t run_ns)
{
    struct proc_usage before, after;
    double elapsed_s;
    int64_t began;

    mono_sleep_until(mono_now() + run_ns); /* the nodes return freed memory, and come to rest */
    proc_usage_of(s->kv.pids, s->kv.n_pids, &before);
    began = mono_now();
    mono_sleep_until(began + run_ns);
    elapsed_s = (double)(mono_now() - began) / NS_PER_S;
    proc_usage_of(s->kv.pids, s->kv.n_pids, &after);
    return (struct bench_idle){100 * (after.cpu_s - before.cpu_s) / elapsed_s, after.pss_mib};
}
