#include "sql/sysviews/status_tables.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/text.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_imports.h"
#include "sql/sysviews/virtual_objectives.h"
#include "sql/sysviews/virtual_quotas.h"
#include "sql/sysviews/virtual_statements.h"
#include "sql/sysviews/virtual_streams.h"
#include "sql/sysviews/virtual_traces.h"

static const struct virtual_column fact_columns[] = {{"name", TYPE_TEXT}, {"value", TYPE_TEXT}};
static const struct virtual_column metrics_columns[] = {{"name", TYPE_TEXT}, {"value", TYPE_INT8}};
static const struct virtual_column digest_columns[] = {
    {"name", TYPE_INT8}, {"value", TYPE_TEXT}, {"tablets", TYPE_INT8}, {"mismatches", TYPE_TEXT}};
static const struct virtual_column clocks_columns[] = {
    {"node", TYPE_INT8},     {"state", TYPE_TEXT},          {"source", TYPE_TEXT},
    {"earliest", TYPE_TEXT}, {"latest", TYPE_TEXT},         {"bound_us", TYPE_INT8},
    {"age_us", TYPE_INT8},   {"heard_us", TYPE_INT8},       {"why", TYPE_TEXT},
    {"peers", TYPE_TEXT},    {"contradictions", TYPE_INT8},
};
static const struct virtual_column clock_pairs_columns[] = {
    {"node", TYPE_INT8},           {"peer", TYPE_INT8},      {"view", TYPE_TEXT},
    {"contradictions", TYPE_INT8}, {"offset_us", TYPE_INT8}, {"rtt_us", TYPE_INT8},
};
static const struct virtual_column groups_columns[] = {
    {"group", TYPE_INT8},      {"role", TYPE_TEXT},      {"leader", TYPE_INT8},
    {"ballot", TYPE_TEXT},     {"first", TYPE_INT8},     {"last", TYPE_INT8},
    {"chosen", TYPE_INT8},     {"applied", TYPE_INT8},   {"bytes", TYPE_INT8},
    {"applied_ts", TYPE_INT8}, {"lease_end", TYPE_INT8},
};
static const struct virtual_column mode_columns[] = {
    {"mode", TYPE_TEXT},        {"destination", TYPE_TEXT},    {"source_cluster", TYPE_TEXT},
    {"restored_to", TYPE_TEXT}, {"restored_to_ns", TYPE_INT8}, {"lag_ms", TYPE_INT8},
};
static const struct virtual_column log_columns[] = {
    {"slot", TYPE_INT8},     {"ballot", TYPE_TEXT},   {"kind", TYPE_TEXT},    {"bytes", TYPE_INT8},
    {"commands", TYPE_INT8}, {"first_ts", TYPE_INT8}, {"last_ts", TYPE_INT8},
};
static const struct virtual_column id_columns[] = {{"cluster_id", TYPE_TEXT}};
static const struct virtual_column version_columns[] = {
    {"node", TYPE_INT8},
    {"state", TYPE_TEXT},
    {"cluster_version", TYPE_INT8},
    {"release", TYPE_TEXT},
    {"git_commit", TYPE_TEXT},
    {"oldest_supported", TYPE_INT8},
    {"latest_supported", TYPE_INT8},
    {"can_roll_back", TYPE_TEXT},
    {"cluster_id", TYPE_TEXT},
};
static const struct virtual_column problems_columns[] = {
    {"severity", TYPE_TEXT},     {"alert", TYPE_TEXT},   {"node", TYPE_INT8},
    {"since", TYPE_TIMESTAMPTZ}, {"summary", TYPE_TEXT}, {"action", TYPE_TEXT},
};
static const struct virtual_column events_columns[] = {
    {"time", TYPE_TIMESTAMPTZ}, {"node", TYPE_INT8},   {"level", TYPE_TEXT},
    {"event", TYPE_TEXT},       {"fields", TYPE_TEXT},
};

static enum status fill_topic(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err);
static enum status fill_problems(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err);
static enum status fill_events(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err);

#define VIEW(name, columns, fill)                                                                  \
    (&(const struct virtual_table){"meridian", name, columns, sizeof(columns) / sizeof *(columns), \
                                   fill, 0})
#define TOPIC(columns) VIEW(NULL, columns, NULL)

static const struct status_table tables[] = {
    {&virtual_tables_view, .show = "tables"},
    {&virtual_columns_view, .show = "columns", .flags = STATUS_BY_OBJECT},
    {&virtual_indexes_view, .show = "indexes", .flags = STATUS_BY_OBJECT},
    {&virtual_indexes_view, .show = "index", .flags = STATUS_BY_OBJECT},
    {&virtual_sequences_view, .show = "sequences"},
    {&virtual_views_view, .show = "views", .flags = STATUS_BY_OBJECT},
    {&virtual_schemas_view, .show = "schemas"},
    {&virtual_comments_view, .show = NULL},
    {&virtual_constraints_view, .show = "constraints", .flags = STATUS_BY_OBJECT},
    {&virtual_jobs_view, .show = "jobs"},
    {VIEW("problems", problems_columns, fill_problems), .show = "problems",
     .flags = STATUS_NO_CATALOG | STATUS_LAST_ROLES},
    {VIEW("events", events_columns, fill_events), .show = "events", .flags = STATUS_LAST_CATALOG},
    {VIEW("tablets", virtual_tablets_columns, virtual_fill_tablets), .show = "tablets",
     .flags = STATUS_BY_OBJECT | STATUS_FILLS_ONE_TABLE},
    {VIEW("placement", virtual_placement_columns, virtual_fill_placement), .show = "placement"},
    {VIEW("nodes", virtual_nodes_columns, virtual_fill_nodes), .show = "nodes",
     .flags = STATUS_NO_CATALOG},
    {VIEW("regions", virtual_regions_columns, virtual_fill_regions), .show = "regions",
     .flags = STATUS_NO_CATALOG},
    {VIEW("latencies", virtual_latencies_columns, virtual_fill_latencies), .show = NULL},
    {VIEW("replicas", virtual_replicas_columns, virtual_fill_replicas), .show = "replicas",
     .flags = STATUS_CATALOG_OPTIONAL},
    {VIEW("sessions", virtual_sessions_columns, virtual_fill_sessions), .show = "sessions",
     .flags = STATUS_LAST_CATALOG},
    {VIEW("transactions", virtual_transactions_columns, virtual_fill_transactions),
     .show = "transactions", .flags = STATUS_LAST_CATALOG},
    {VIEW("locks", virtual_locks_columns, virtual_fill_locks), .show = "locks",
     .flags = STATUS_LAST_CATALOG},
    {&virtual_statements_view, .show = "statements", .flags = STATUS_LAST_CATALOG},
    {&virtual_traces_view, .show = "traces", .flags = STATUS_LAST_CATALOG},
    {&virtual_spans_view, .show = "spans", .flags = STATUS_LAST_CATALOG},
    {&virtual_quotas_view, .show = "quotas"},
    {&virtual_objectives_view, .show = "objectives",
     .flags = STATUS_NO_CATALOG | STATUS_LAST_ROLES},
    {&virtual_streams_view, .show = NULL},
    {&virtual_imports_view, .show = "imports"},

    {TOPIC(fact_columns), .topic = ""},
    {VIEW("cluster_clock_pairs", clock_pairs_columns, fill_topic), .topic = "clock_pairs",
     .summary = "each node's clock as each other node sees it"},
    {VIEW("cluster_clocks", clocks_columns, fill_topic), .topic = "clocks",
     .summary = "the clocks of all nodes, and whether they agree"},
    {TOPIC(digest_columns), .topic = "digest", .flags = STATUS_SUPERUSER,
     .summary = "compares the replicas of every tablet; one row per node"},
    {TOPIC(fact_columns), .topic = "drill",
     .summary = "the report of the last drill started on this node"},
    {TOPIC(fact_columns), .topic = "group",
     .summary = "the consensus group that holds the data, as this node sees it"},
    {TOPIC(fact_columns), .topic = "group_", .flags = STATUS_NUMBERED},
    {VIEW("cluster_groups", groups_columns, fill_topic), .topic = "groups",
     .summary = "all groups of this node; group_N shows one, log_N its log"},
    {TOPIC(log_columns), .topic = "log_", .flags = STATUS_NUMBERED},
    {TOPIC(fact_columns), .topic = "members",
     .summary = "the voters, learners and witnesses, and the progress of each"},
    {VIEW("cluster_metrics", metrics_columns, fill_topic), .topic = "metrics",
     .summary = "counters and gauges of this node"},
    {VIEW("cluster_mode", mode_columns, fill_topic), .topic = "mode",
     .summary = "whether the cluster accepts writes; how far a restore or standby is"},
    {TOPIC(fact_columns), .topic = "nodes",
     .summary = "this node's link to each node, and their roles in the first group"},
    {TOPIC(fact_columns), .topic = "placement",
     .summary = "whether all policies are satisfied, or what remains to be done"},
    {TOPIC(fact_columns), .topic = "time",
     .summary = "this node's time source and clock error bound"},
    {VIEW("cluster_version", version_columns, fill_topic), .topic = "version",
     .summary = "the cluster version, each node's release, and whether it can be rolled back"},
    {VIEW("cluster_id", id_columns, fill_topic), .show = "cluster_id", .topic = "id",
     .flags = STATUS_NO_CATALOG, .summary = "the random id of this cluster"},
};
enum { N_TABLES = sizeof tables / sizeof tables[0] };

const struct status_table *status_table_by_name(const char *name)
{
    for (const struct status_table *t = tables; t < tables + N_TABLES; t++)
        if (t->view->name != NULL && strcmp(t->view->name, name) == 0)
            return t;
    return NULL;
}

const struct status_table *status_table_by_show(const char *word)
{
    for (const struct status_table *t = tables; t < tables + N_TABLES; t++)
        if (t->show != NULL && strcasecmp(t->show, word) == 0)
            return t;
    return NULL;
}

static bool has_topic(const struct status_table *t, const char *topic)
{
    size_t len = strlen(t->topic);

    if (strncasecmp(topic, t->topic, len) != 0)
        return false;
    topic += len;
    if ((t->flags & STATUS_NUMBERED) == 0)
        return *topic == '\0';
    return *topic != '\0' && topic[strspn(topic, "0123456789")] == '\0';
}

const struct status_table *status_table_by_topic(const char *topic)
{
    for (const struct status_table *t = tables; t < tables + N_TABLES; t++)
        if (t->topic != NULL && has_topic(t, topic))
            return t;
    return NULL;
}

enum status status_topic_rows(const struct status_server *server, const char *topic,
                              const struct txn_patience *how, status_row_fn row, void *row_arg,
                              struct err *err)
{
    if (status_table_by_topic(topic) == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "unrecognized SHOW CLUSTER topic \"%s\"", topic);
        return err_hint(err, "Run SHOW CLUSTER to list the topics.");
    }
    if (server->topic_rows == NULL)
        return ST_OK;
    if (*topic != '\0')
        return server->topic_rows(server->arg, topic, how, row, row_arg, err);
    for (const struct status_table *t = tables; t < tables + N_TABLES; t++)
        if (t->summary != NULL)
            row(row_arg, (const char *[]){t->topic, t->summary}, 2);
    return ST_OK;
}

void status_put_typed_row(void *arg, const char *const *values, size_t n)
{
    struct virtual_rows *out = arg;
    struct datum *row = virtual_row(out);

    ASSERT(n == out->n_columns);
    for (size_t i = 0; i < n; i++) {
        const char *value = values[i];
        enum sql_type type = out->table->columns[i].type;

        ASSERT(type == TYPE_TEXT || type == TYPE_INT8 || type == TYPE_TIMESTAMPTZ);
        if (value == NULL || (type == TYPE_INT8 && *value == '\0'))
            row[i] = datum_null(type);
        else if (type != TYPE_TEXT) /* a timestamp comes as microseconds since 1970 */
            row[i] = (struct datum){.type = type, .i = strtoll(value, NULL, 10)};
        else
            row[i] = virtual_text(arena_strndup(out->mem, value, strlen(value)));
    }
}

static enum status fill_topic(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    const struct status_table *t = status_table_by_name(out->table->name);
    const struct txn_patience how = {from->env->deadline_mono_ns, from->env->cancel};

    ASSERT((t->flags & STATUS_SUPERUSER) == 0); /* every role can read schema meridian */
    return status_topic_rows(from->env->status, t->topic, &how, status_put_typed_row, out, err);
}

/* The server supplies these tables under their own names, although they are not topics. */
static enum status fill_from_monitor(const struct virtual_source *from, struct virtual_rows *out,
                                     struct err *err)
{
    const struct status_server *server = from->env->status;
    const struct txn_patience how = {from->env->deadline_mono_ns, from->env->cancel};

    if (server->topic_rows == NULL)
        return ST_OK;
    return server->topic_rows(server->arg, out->table->name, &how, status_put_typed_row, out, err);
}

/* These summaries name a table or a job, which may be another database's. */
static void hide_names(struct virtual_rows *io)
{
    enum { ALERT = 1, SUMMARY = 4 };
    static const char alerts[] = "MeridianLockWait MeridianHotKey MeridianJobStuck";

    for (size_t i = 0; i < io->n; i++) {
        if (text_in_list(io->rows[i][ALERT].s, alerts))
            io->rows[i][SUMMARY] = virtual_text("Only members of pg_monitor see the details.");
    }
}

static enum status fill_problems(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    enum status st = fill_from_monitor(from, out, err);

    if (st == ST_OK)
        virtual_hide_objective_problems(from, out);
    if (st == ST_OK && !virtual_shows_session(from, 0))
        hide_names(out);
    return st;
}

/* The log names the roles and addresses of other clients. */
static enum status fill_events(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    if (virtual_shows_session(from, 0))
        return fill_from_monitor(from, out, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "permission denied to show events");
    return err_hint(err, "The role must be a member of pg_monitor or pg_read_all_stats.");
}
