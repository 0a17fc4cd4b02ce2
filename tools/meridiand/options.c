#include "tools/meridiand/options.h"

#include <getopt.h>
#include <ini.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/units.h"
#include "placement/core/locality.h"
#include "placement/driver.h"
#include "placement/splits.h"
#include "sql/session/session.h"
#include "tools/meridiand/frontend.h"
#include "tools/meridiand/listen.h"
#include "txn/txn.h"

struct option_def {
    const char *name;
    const char *arg; /* NULL: a switch */
    const char *help;
    enum status (*set)(struct options *o, const char *value, struct err *err);
};

static enum status set_string(char **to, const char *what, const char *value, struct err *err)
{
    if (*value == '\0')
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s must not be empty",
                       what);
    free(*to);
    *to = xstrdup(value);
    return ST_OK;
}

static enum status set_node(struct options *o, const char *value, struct err *err)
{
    int64_t n = 0;
    enum status st;

    TRY(units_number("node", value, 1, UINT32_MAX, &n, err));
    o->node = (node_id)n;
out:
    return st;
}

static enum status set_cluster(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->cluster, "cluster", value, err);
}

static enum status set_data(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->data, "data", value, err);
}

static enum status set_listen_pg(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->listen_pg, "listen-pg", value, err);
}

static enum status set_socket_dir(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->socket_dir, "socket-dir", value, err);
}

static enum status set_auth(struct options *o, const char *value, struct err *err)
{
    if (strcmp(value, "auto") == 0)
        o->auth = AUTH_AUTO;
    else if (strcmp(value, "trust") == 0)
        o->auth = AUTH_TRUST;
    else if (strcmp(value, "password") == 0)
        o->auth = AUTH_PASSWORD;
    else
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "auth must be auto, password or trust, not \"%s\"", value);
    return ST_OK;
}

static enum status set_tls_cert(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->tls_cert, "tls-cert", value, err);
}

static enum status set_tls_key(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->tls_key, "tls-key", value, err);
}

static enum status set_rpc_cert(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->rpc_cert, "rpc-cert", value, err);
}

static enum status set_rpc_key(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->rpc_key, "rpc-key", value, err);
}

static enum status set_rpc_ca(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->rpc_ca, "rpc-ca", value, err);
}

static enum status set_tls_ca(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->tls_ca, "tls-ca", value, err);
}

static enum status set_audit(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->audit, "audit", value, err);
}

static enum status set_listen_rpc(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->listen_rpc, "listen-rpc", value, err);
}

static enum status set_advertise_rpc(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->advertise_rpc, "advertise-rpc", value, err);
}

static enum status add_peer(struct options *o, const char *value, struct err *err)
{
    const char *eq = strchr(value, '=');
    char number[16];
    int64_t n = 0;
    enum status st;

    if (eq == NULL || eq[1] == '\0' || (size_t)(eq - value) >= sizeof number)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "peer must be of the form NODE=HOST:PORT, not \"%s\"", value);
    if (o->n_peers == OPTIONS_PEERS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED, "more than %d peers",
                       OPTIONS_PEERS_MAX);
    memcpy(number, value, (size_t)(eq - value));
    number[eq - value] = '\0';
    TRY(units_number("node of a peer", number, 1, UINT32_MAX, &n, err));
    for (size_t i = 0; i < o->n_peers; i++)
        if (o->peers[i].node == (node_id)n)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "peer %lld is given twice", (long long)n);
    o->peers[o->n_peers++] = (struct rpc_peer_addr){(node_id)n, xstrdup(eq + 1)};
out:
    return st;
}

static enum status set_time(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->time, "time", value, err);
}

static enum status set_time_drift(struct options *o, const char *value, struct err *err)
{
    return units_number("time-drift", value, 1, 500, &o->time_drift_ppm, err);
}

static enum status set_time_fault(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->time_fault, "time-fault", value, err);
}

static enum status set_net_fault(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->net_fault, "net-fault", value, err);
}

static enum status set_record_commits(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->record_commits, "record-commits", value, err);
}

static enum status set_lease(struct options *o, const char *value, struct err *err)
{
    enum status st;

    TRY(units_duration(value, 0, &o->lease_ns, err));
    if (o->lease_ns < 100 * 1000000LL)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "a lease is at least 100ms, not \"%s\"", value);
out:
    return st;
}

static enum status set_cache(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->cache_bytes, err);
}

static enum status set_capacity(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->capacity, err);
}

static enum status set_disk_reserve(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->disk_reserve, err);
}

static enum status set_checkpoint(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->checkpoint_ns, err);
}

static enum status set_drain(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->drain_ns, err);
}

static enum status set_history(struct options *o, const char *value, struct err *err)
{
    enum status st;

    TRY(units_duration(value, 0, &o->history_ns, err));
    if (o->history_ns < 100 * 1000000LL)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "history is kept for at least 100ms, not \"%s\"", value);
out:
    return st;
}

static enum status set_checkpoint_log(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->checkpoint_log_bytes, err);
}

static enum status set_log_keep(struct options *o, const char *value, struct err *err)
{
    return units_number("log-keep", value, 1, INT64_MAX, &o->keep_slots, err);
}

static enum status set_log_lag(struct options *o, const char *value, struct err *err)
{
    return units_number("log-lag", value, 1, INT64_MAX, &o->lag_slots, err);
}

static enum status set_log_lag_bytes(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->lag_bytes, err);
}

static enum status set_snapshot_rate(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->snapshot_bytes_per_s, err);
}

static enum status set_op_timeout(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->op_timeout_ns, err);
}

static enum status set_schema_lease(struct options *o, const char *value, struct err *err)
{
    enum { LEAST_S = TXN_SCHEMA_LEASE_MS / 1000, MOST_S = 600 };
    enum status st = units_duration(value, 0, &o->schema_lease_ns, err);

    if (st == ST_OK && (o->schema_lease_ns < LEAST_S * (int64_t)NS_PER_S ||
                        o->schema_lease_ns > MOST_S * (int64_t)NS_PER_S))
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "must be between %ds and %ds", LEAST_S, MOST_S);
    return st;
}

static enum status set_statement_memory(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->statement_memory, err);
}

static enum status set_split_bytes(struct options *o, const char *value, struct err *err)
{
    return units_size(value, &o->split_bytes, err);
}

static enum status set_split_load(struct options *o, const char *value, struct err *err)
{
    return units_number("split-load", value, 0, INT64_MAX, &o->split_load, err);
}

static enum status set_max_tablets(struct options *o, const char *value, struct err *err)
{
    return units_number("max-tablets", value, 1, 100000, &o->max_tablets, err);
}

static enum status set_lost_after(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->lost_after_ns, err);
}

static enum status set_balance_after(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->balance_after_ns, err);
}

static enum status set_merge_after(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->merge_after_ns, err);
}

static enum status set_max_connections(struct options *o, const char *value, struct err *err)
{
    int64_t n = 0;
    enum status st;

    TRY(units_number("max-connections", value, 1, 100000, &n, err));
    o->max_connections = (unsigned)n;
out:
    return st;
}

static enum status set_bench_groups(struct options *o, const char *value, struct err *err)
{
    int64_t n = 0;
    enum status st;

    TRY(units_number("bench-groups", value, 0, 100000, &n, err));
    o->bench_groups = (uint32_t)n;
out:
    return st;
}

static enum status set_tablets(struct options *o, const char *value, struct err *err)
{
    int64_t n = 0;
    enum status st;

    TRY(units_number("tablets", value, 1, SQL_TABLETS_MAX, &n, err));
    o->tablets = (unsigned)n;
out:
    return st;
}

static enum status set_inspect(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->inspect, "inspect", value, err);
}

static enum status set_log_level(struct options *o, const char *value, struct err *err)
{
    static const char *const names[] = {"error", "warn", "info", "debug"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(value, names[i]) == 0) {
            o->log_level = (enum log_level)i;
            return ST_OK;
        }
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "log-level must be error, warn, info or debug, not \"%s\"", value);
}

static enum status add_fault(struct options *o, const char *value, struct err *err)
{
    if (o->n_faults == OPTIONS_FAULTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED, "more than %d faults",
                       OPTIONS_FAULTS_MAX);
    o->fault[o->n_faults++] = xstrdup(value);
    return ST_OK;
}

static enum status set_no_sync(struct options *o, const char *value, struct err *err)
{
    if (value != NULL && strcmp(value, "true") != 0 && strcmp(value, "false") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "no-sync must be true or false, not \"%s\"", value);
    o->no_sync = value == NULL || strcmp(value, "true") == 0;
    return ST_OK;
}

static enum status set_join(struct options *o, const char *value, struct err *err)
{
    (void)err;
    o->join = value == NULL || strcmp(value, "true") == 0;
    return ST_OK;
}

static enum status set_locality(struct options *o, const char *value, struct err *err)
{
    char text[LOCALITY_TEXT_MAX + 1];
    struct locality l;
    enum status st;

    TRY(locality_parse(value, &l, err));
    locality_print(&l, text);
    st = set_string(&o->locality, "locality", text, err);
out:
    return st;
}

static enum status set_config(struct options *o, const char *value, struct err *err);

static const struct option_def defs[] = {
    {"config", "FILE", "read these names from FILE, one \"name = value\" a line", set_config},
    {"node", "N", "number of this node, from 1 on; required", set_node},
    {"cluster", "NAME", "nodes of another name are refused (default meridian)", set_cluster},
    {"data", "DIR", "where this node keeps its data; made if it is not there; required", set_data},
    {"listen-pg", "HOST:PORT", "for SQL clients (default 127.0.0.1:5433); port 0: any",
     set_listen_pg},
    {"socket-dir", "DIR", "also a socket DIR/.s.PGSQL.PORT, for clients on this machine",
     set_socket_dir},
    {"tls-cert", "FILE", "certificate of the SQL port, and those that lead to its authority",
     set_tls_cert},
    {"tls-key", "FILE", "its private key", set_tls_key},
    {"tls-ca", "FILE", "SQL clients over TLS need a certificate of these authorities", set_tls_ca},
    {"auth", "WHO",
     "who needs a password: auto (clients of other machines, over TLS; those of this one once a "
     "superuser has a password; the default), password (all), trust (nobody)",
     set_auth},
    {"audit", "ROLE",
     "log schema changes, and each statement that needs a right on a table that ROLE has",
     set_audit},
    {"listen-rpc", "HOST:PORT", "for the other nodes (default 127.0.0.1:4700)", set_listen_rpc},
    {"rpc-cert", "FILE",
     "certificate that this node shows other nodes: then they talk by TLS alone", set_rpc_cert},
    {"rpc-key", "FILE", "its private key", set_rpc_key},
    {"rpc-ca", "FILE", "the cluster's own authority: who has a server certificate of it is a node",
     set_rpc_ca},
    {"advertise-rpc", "HOST:PORT", "where the other nodes reach this one (default: listen-rpc)",
     set_advertise_rpc},
    {"locality", "PLACE",
     "where it stands: region=eu,zone=eu-1[,rack=r7]; a zone shares power and network",
     set_locality},
    {"capacity", "SIZE",
     "of the replicas that it is to hold; more go to others that have room (default: any)",
     set_capacity},
    {"peer", "N=HOST:PORT",
     "another node; all that found a cluster, one of them to join or to come back", add_peer},
    {"join", NULL, "a new node of a cluster that is there: it gets its share of the replicas",
     set_join},
    {"time", "SOURCE",
     "chrony[:SOCKET|:HOST:PORT], clockbound[:PAGE], page:FILE, kernel, fixed:200us, auto (the "
     "default)",
     set_time},
    {"time-drift", "PPM", "worst rate error of this node's oscillator (default 50)",
     set_time_drift},
    {"time-fault", "FILE", "shared page that bends this node's clock; for tests", set_time_fault},
    {"net-fault", "FILE", "what goes wrong on the way to other nodes; for tests", set_net_fault},
    {"record-commits", "FILE",
     "append what each commit went by, for meridian-check commits; for tests", set_record_commits},
    {"lease", "TIME", "of leaders (default 2s); the same on every node", set_lease},
    {"cache", "SIZE", "memory for data pages (default 256MB)", set_cache},
    {"disk-reserve", "SIZE",
     "kept free on the disk for a restart; with a quarter of it free besides, no more writes "
     "(default "
     "3/4 of the cache and 64MB)",
     set_disk_reserve},
    {"checkpoint", "TIME", "between checkpoints (default 30s)", set_checkpoint},
    {"history", "TIME",
     "how far back reads AS OF can go, where a table does not say otherwise (default 1h)",
     set_history},
    {"checkpoint-log", "SIZE", "log that makes an earlier one (default 128MB)", set_checkpoint_log},
    {"log-keep", "N", "entries at the log's end that are not cut, up to 64 MiB (default 1024)",
     set_log_keep},
    {"log-lag", "N", "entries kept for a node that is away; then a snapshot (default 1000000)",
     set_log_lag},
    {"log-lag-bytes", "SIZE", "the same in bytes (default 512MB)", set_log_lag_bytes},
    {"snapshot-rate", "SIZE", "bytes a second of a snapshot for another node (default 64MB)",
     set_snapshot_rate},
    {"op-timeout", "TIME", "how long an operation looks for a leader (default 10s)",
     set_op_timeout},
    {"schema-lease", "TIME",
     "of the catalog; for all but 4s of it nodes do without its leader (default 8s)",
     set_schema_lease},
    {"statement-memory", "SIZE", "of one statement (default 256MB)", set_statement_memory},
    {"max-connections", "N", "SQL clients (default 500)", set_max_connections},
    {"split-bytes", "SIZE", "a larger tablet becomes two (default 512MB; 0: none does)",
     set_split_bytes},
    {"split-load", "N",
     "so does one that is asked for more keys a second, if that shares them (default 20000; 0: "
     "none)",
     set_split_load},
    {"max-tablets", "N", "when there are so many none is split by itself (default 1000)",
     set_max_tablets},
    {"merge-after", "TIME",
     "neighbours that are below half of both limits together for so long become one (default "
     "10m; 0: none)",
     set_merge_after},
    {"lost-after", "TIME",
     "a node that is away so long counts as lost, and others get its replicas (default 5m)",
     set_lost_after},
    {"balance-after", "TIME",
     "tablets without a policy are not balanced for so long after this node has started, or has "
     "changed members by hand (default 30s)",
     set_balance_after},
    {"drain", "TIME", "how long SIGTERM lets transactions end that clients have open (default 5s)",
     set_drain},
    {"log-level", "LEVEL", "error, warn, info, debug (default info)", set_log_level},
    {"bench-groups", "N",
     "so many idle groups more, to measure what they cost; the same on every node",
     set_bench_groups},
    {"inspect", "TOPIC",
     "print groups, group_N or log_N from the directory of a node that does not run", set_inspect},
    {"fault", "SPEC", "arm a fault point, as store.sync=1+; for tests", add_fault},
    {"tablets", "N", "cut each new table and index into N tablets, up to 8; for tests",
     set_tablets},
    {"no-sync", NULL, "never sync: a power cut loses data; for tests", set_no_sync},
    {"help", NULL, "print this and exit", NULL},
    {"version", NULL, "print the version and exit", NULL},
};
enum { N_DEFS = sizeof defs / sizeof defs[0] };

void options_init(struct options *o)
{
    *o = (struct options){.cluster = xstrdup("meridian"),
                          .listen_pg = xstrdup("127.0.0.1:5433"),
                          .listen_rpc = xstrdup("127.0.0.1:4700"),
                          .time = xstrdup("auto"),
                          .disk_reserve = -1,
                          .max_connections = FRONTEND_CONNECTIONS,
                          .lease_ns = OPTIONS_LEASE_S * (int64_t)NS_PER_S,
                          .drain_ns = OPTIONS_DRAIN_S * (int64_t)NS_PER_S,
                          .history_ns = 3600 * 1000000000LL,
                          .split_bytes = SPLITS_BYTES,
                          .split_load = SPLITS_KEYS_PER_S,
                          .max_tablets = SPLITS_TABLETS_MAX,
                          .merge_after_ns = SPLITS_MERGE_AFTER_S * (int64_t)NS_PER_S,
                          .lost_after_ns = DRIVER_LOST_AFTER_S * (int64_t)NS_PER_S,
                          .balance_after_ns = DRIVER_BALANCE_AFTER_S * (int64_t)NS_PER_S,
                          .log_level = LOG_INFO};
}

void options_fini(struct options *o)
{
    free(o->cluster);
    free(o->data);
    free(o->listen_pg);
    free(o->socket_dir);
    free(o->tls_cert);
    free(o->tls_key);
    free(o->tls_ca);
    free(o->rpc_cert);
    free(o->rpc_key);
    free(o->rpc_ca);
    free(o->audit);
    free(o->listen_rpc);
    free(o->advertise_rpc);
    free(o->locality);
    free(o->time);
    free(o->time_fault);
    free(o->inspect);
    free(o->net_fault);
    free(o->record_commits);
    for (size_t i = 0; i < o->n_faults; i++)
        free(o->fault[i]);
    for (size_t i = 0; i < o->n_peers; i++)
        free((char *)(uintptr_t)o->peers[i].addr); /* ours, const only for rpc */
}

/* inih calls this for every line; the first error stays. */
struct file_state {
    struct options *o;
    struct err *err;
    bool failed;
};

static int file_line(void *arg, const char *section, const char *name, const char *value)
{
    struct file_state *fs = arg;

    (void)section; /* sections are for the reader's eye */
    if (fs->failed)
        return 1;
    for (size_t i = 0; i < N_DEFS; i++)
        if (strcmp(name, defs[i].name) == 0 && defs[i].set != NULL && defs[i].set != set_config) {
            fs->failed = defs[i].set(fs->o, value, fs->err) != ST_OK;
            return !fs->failed;
        }
    (void)err_set(fs->err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "unknown name \"%s\"", name);
    fs->failed = true;
    return 0;
}

static enum status set_config(struct options *o, const char *value, struct err *err)
{
    struct file_state fs = {.o = o, .err = err};
    int line = ini_parse(value, file_line, &fs);
    char why[256];

    if (line == 0)
        return ST_OK;
    if (line < 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "cannot read \"%s\"", value);
    if (!fs.failed)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "%s:%d: not of the form \"name = value\"", value, line);
    (void)snprintf(why, sizeof why, "%s", err == NULL ? "" : err->msg); /* cut if longer */
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s:%d: %s", value, line, why);
}

static void make_longopts(struct option *longopts)
{
    for (int i = 0; i < N_DEFS; i++)
        longopts[i] =
            (struct option){.name = defs[i].name,
                            .has_arg = defs[i].arg != NULL ? required_argument : no_argument,
                            .val = 256 + i};
    longopts[N_DEFS] = (struct option){0};
}

/* Walks the flags once: only --config if `config` is set, else all others. */
static enum options_result walk(struct options *o, int argc, char **argv, bool config,
                                struct err *err)
{
    struct option longopts[N_DEFS + 1];
    int ch;

    make_longopts(longopts);
    optind = 0; /* GNU: start afresh, also the hidden state */
    opterr = 0;
    while ((ch = getopt_long(argc, argv, ":", longopts, NULL)) != -1) {
        const struct option_def *def = ch >= 256 ? &defs[ch - 256] : NULL;

        if (def == NULL) {
            (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                          ch == ':' ? "flag \"%s\" wants a value" : "unknown flag \"%s\"",
                          argv[optind - 1]);
            return OPTIONS_BAD;
        }
        if (def->set == NULL)
            return strcmp(def->name, "help") == 0 ? OPTIONS_HELP : OPTIONS_VERSION;
        if ((def->set == set_config) == config && def->set(o, optarg, err) != ST_OK)
            return OPTIONS_BAD;
    }
    if (optind < argc) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "unexpected argument \"%s\"", argv[optind]);
        return OPTIONS_BAD;
    }
    return OPTIONS_RUN;
}

/* Nobody's data shall lie open to a network because a flag was forgotten. */
static bool is_open(const struct options *o, struct err *err)
{
    if (o->inspect != NULL || o->auth == AUTH_TRUST || o->tls_cert != NULL ||
        listen_is_local_name(o->listen_pg))
        return false;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "--listen-pg %s lets in other machines: that needs --tls-cert and --tls-key, and "
                  "roles with passwords",
                  o->listen_pg);
    (void)err_hint(err, "\"meridian cert HOST\" makes certificates; the first password is set from "
                        "this machine: ALTER ROLE postgres PASSWORD '...'. In a closed network: "
                        "--auth trust");
    return true;
}

/* Whoever reaches that port in the clear can read and write all data. */
static bool is_open_to_nodes(const struct options *o, struct err *err)
{
    if (o->inspect != NULL || o->auth == AUTH_TRUST || o->rpc_cert != NULL ||
        listen_is_local_name(o->listen_rpc))
        return false;
    (void)err_set(
        err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
        "--listen-rpc %s lets in other machines: that needs --rpc-cert, --rpc-key and --rpc-ca",
        o->listen_rpc);
    (void)err_hint(err, "\"meridian cert HOST\" makes server.crt, server.key and ca.crt; all nodes "
                        "need the same ca.crt. In a closed network: --auth trust");
    return true;
}

/* Of the three that go together; NULL: none is. */
static const char *missing_for_nodes(const struct options *o)
{
    if (o->rpc_cert == NULL && o->rpc_key == NULL && o->rpc_ca == NULL)
        return NULL;
    return o->rpc_cert == NULL  ? "rpc-cert"
           : o->rpc_key == NULL ? "rpc-key"
           : o->rpc_ca == NULL  ? "rpc-ca"
                                : NULL;
}

static enum options_result check(const struct options *o, struct err *err)
{
    const char *missing = o->node == 0                                ? "node"
                          : o->data == NULL                           ? "data"
                          : o->tls_cert != NULL && o->tls_key == NULL ? "tls-key"
                          : o->tls_cert == NULL && (o->tls_key != NULL || o->tls_ca != NULL)
                              ? "tls-cert"
                              : missing_for_nodes(o);

    if (missing != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "--%s is required",
                      missing);
        return OPTIONS_BAD;
    }
    return is_open(o, err) || is_open_to_nodes(o, err) ? OPTIONS_BAD : OPTIONS_RUN;
}

enum options_result options_parse(struct options *o, int argc, char **argv, struct err *err)
{
    enum options_result r = walk(o, argc, argv, true, err);

    if (r == OPTIONS_RUN)
        r = walk(o, argc, argv, false, err);
    if (r == OPTIONS_RUN)
        r = check(o, err);
    return r;
}

const char *options_rpc_addr(const struct options *o)
{
    static const char *const any[] = {"0.0.0.0:", "[::]:", "*:", ":"};

    if (o->advertise_rpc != NULL)
        return o->advertise_rpc;
    for (size_t i = 0; i < sizeof any / sizeof *any; i++)
        if (strncmp(o->listen_rpc, any[i], strlen(any[i])) == 0)
            return NULL;
    return o->listen_rpc;
}

void options_help(FILE *to)
{
    (void)fprintf(to, "usage: meridiand --node N --data DIR [--peer N=HOST:PORT ...] [flags]\n\n"
                      "One node of a Meridian cluster: SQL for PostgreSQL clients.\n\n");
    for (size_t i = 0; i < N_DEFS; i++) {
        char flag[64];

        (void)snprintf(flag, sizeof flag, "--%s %s", defs[i].name,
                       defs[i].arg == NULL ? "" : defs[i].arg);
        (void)fprintf(to, "  %-26s %s\n", flag, defs[i].help);
    }
    (void)fprintf(to,
                  "\nOther nodes dial the address of --listen-rpc, so its port cannot be 0 in a "
                  "cluster of several.\nExit codes: 0 stopped by SIGTERM or SIGINT, 64 bad flags, "
                  "70 cannot go on (the log says why).\n");
}
