#include "tools/meridiand/options.h"

#include <ctype.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/units.h"
#include "base/version.h"
#include "placement/core/locality.h"
#include "placement/driver.h"
#include "placement/splits.h"
#include "recovery/destination/destination.h"
#include "recovery/scrub/scrub.h"
#include "sql/ddl/ddl.h"
#include "storage/engine/engine_cache.h"
#include "storage/store.h"
#include "timesvc/tt_source.h"
#include "tools/meridiand/options_embedded.h"
#include "tools/meridiand/options_int.h"
#include "tools/meridiand/pgwire/frontend.h"
#include "tools/meridiand/pgwire/listen.h"
#include "txn/txn.h"

enum { SQL_MEMORY_KIB_MIN = 16 }; /* a smaller budget is a size that lacks its unit */

static enum status set_string(char **to, const char *what, const char *value, struct err *err)
{
    if (*value == '\0')
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s must not be empty",
                       what);
    free(*to);
    *to = xstrdup(value);
    return ST_OK;
}

static enum status set_address(char **to, const char *what, const char *value, struct err *err)
{
    if (listen_port_is_too_large(value))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the port of %s must be at most 65535: \"%s\"", what, value);
    return set_string(to, what, value, err);
}

/* 0 selects the default. */
static enum status set_memory(int64_t *to, const char *what, int64_t min_kib, const char *value,
                              struct err *err)
{
    bool in_mib = min_kib % 1024 == 0;
    enum status st = units_size(value, to, err);

    if (st != ST_OK || *to == 0 || *to >= min_kib * 1024)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "%s must be at least %lld%s, not \"%s\"", what,
                  (long long)(in_mib ? min_kib / 1024 : min_kib), in_mib ? "MB" : "kB", value);
    return err_hint(err, "A size without a unit is in bytes.");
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

static enum status set_cluster_version(struct options *o, const char *value, struct err *err)
{
    int64_t version = 0;
    enum status st;

    TRY(units_number("cluster-version", value, VERSION_OLDEST, VERSION_LATEST, &version, err));
    o->cluster_version = (uint32_t)version;
out:
    return st;
}

static enum status set_data(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->data, "data", value, err);
}

static enum status set_listen_pg(struct options *o, const char *value, struct err *err)
{
    o->listen_pg_given = true;
    return set_address(&o->listen_pg, "listen-pg", value, err);
}

static enum status set_socket_dir(struct options *o, const char *value, struct err *err)
{
    return set_string(&o->socket_dir, "socket-dir", value, err);
}

static enum status add_database_alias(struct options *o, const char *value, struct err *err)
{
    return database_aliases_add(&o->database_aliases, value, err);
}

static enum status set_auth(struct options *o, const char *value, struct err *err)
{
    if (strcasecmp(value, "auto") == 0)
        o->auth = AUTH_AUTO;
    else if (strcasecmp(value, "trust") == 0)
        o->auth = AUTH_TRUST;
    else if (strcasecmp(value, "password") == 0)
        o->auth = AUTH_PASSWORD;
    else
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "auth must be auto, password or trust, not \"%s\"", value);
    return ST_OK;
}

static enum status set_listen_http(struct options *o, const char *value, struct err *err)
{
    return set_address(&o->listen_http, "listen-http", value, err);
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
    return set_address(&o->listen_rpc, "listen-rpc", value, err);
}

static enum status set_advertise_rpc(struct options *o, const char *value, struct err *err)
{
    return set_address(&o->advertise_rpc, "advertise-rpc", value, err);
}

/* Copies a list such as "a = 1, b = 2" without the blanks around its commas and equals signs. */
static char *compact_list(const char *list)
{
    char *copy = xmalloc(strlen(list) + 1);
    size_t len = 0;

    for (const char *p = list; *p != '\0'; p++)
        if (!isblank((unsigned char)*p) || (len > 0 && strchr(",=", copy[len - 1]) == NULL &&
                                            strchr(",=", p[strspn(p, " \t")]) == NULL))
            copy[len++] = *p;
    copy[len] = '\0';
    return copy;
}

static enum status add_one_peer(struct options *o, const char *value, struct err *err)
{
    const char *eq = strchr(value, '=');
    char number[16];
    int64_t n = 0;
    enum status st;

    if (eq == NULL || eq[1] == '\0' || strpbrk(eq + 1, "= \t") != NULL ||
        (size_t)(eq - value) >= sizeof number)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "peer must be of the form NODE=HOST:PORT, not \"%s\"", value);
    if (o->n_peers == OPTIONS_PEERS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED, "more than %d peers",
                       OPTIONS_PEERS_MAX);
    memcpy(number, value, (size_t)(eq - value));
    number[eq - value] = '\0';
    TRY(units_number("node of a peer", number, 1, UINT32_MAX, &n, err));
    if (!listen_has_port(eq + 1))
        return err_set(
            err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
            "peer must be of the form NODE=HOST:PORT with a port up to 65535, not \"%s\"", value);
    for (size_t i = 0; i < o->n_peers; i++)
        if (o->peers[i].node == (node_id)n)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "peer %lld is given twice", (long long)n);
    o->peers[o->n_peers++] = (struct rpc_peer_addr){(node_id)n, xstrdup(eq + 1)};
out:
    return st;
}

static enum status add_peer(struct options *o, const char *value, struct err *err)
{
    char *list = compact_list(value), *rest = list;
    enum status st = ST_OK;

    do /* a trailing comma leads on to the next line */
        st = add_one_peer(o, strsep(&rest, ","), err);
    while (st == ST_OK && rest != NULL && *rest != '\0');
    free(list);
    return st;
}

static enum status set_time(struct options *o, const char *value, struct err *err)
{
    struct tt_source_spec spec;
    enum status st = tt_source_parse(value, &spec, err);

    if (st == ST_OK && spec.kind == TT_LOCAL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the clock source \"local\" is only for embedded databases");
    return st != ST_OK ? st : set_string(&o->time, "time", value, err);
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

static enum status add_destination(struct options *o, const char *value, struct err *err)
{
    return destinations_add(o->destinations, value, err);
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
                     "lease must be at least 100ms, not \"%s\"", value);
out:
    return st;
}

static enum status set_cache(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->cache_bytes, "cache", ENGINE_CACHE_MIB_MIN * 1024, value, err);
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
                     "history must be at least 100ms, not \"%s\"", value);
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

static enum status set_backup_rate(struct options *o, const char *value, struct err *err)
{
    enum status st = units_size(value, &o->backup_bytes_per_s, err);

    if (st == ST_OK && o->backup_bytes_per_s < 1024)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the rate must be at least 1KB");
    return st;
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
        st =
            err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "schema-lease must be between %ds and %ds, not \"%s\"", LEAST_S, MOST_S, value);
    return st;
}

static enum status set_statement_memory(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->statement_memory, "statement-memory", SQL_MEMORY_KIB_MIN, value, err);
}

static enum status set_sql_memory(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->sql_memory, "sql-memory", SQL_MEMORY_KIB_MIN, value, err);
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

static enum status set_workers(struct options *o, const char *value, struct err *err)
{
    return units_number("workers", value, 1, STORE_WORKERS_MAX, &o->workers, err);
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

static enum status set_scrub_interval(struct options *o, const char *value, struct err *err)
{
    return units_duration(value, 0, &o->scrub_interval_ns, err);
}

static enum status set_admission_slots(struct options *o, const char *value, struct err *err)
{
    return units_number("admission-slots", value, 0, 10000, &o->admission_slots, err);
}

static enum status set_client_keepalive(struct options *o, const char *value, struct err *err)
{
    enum { LEAST_S = 4, MOST_S = 7200 };
    enum status st = units_duration(value, 0, &o->client_keepalive_ns, err);

    if (st == ST_OK && (o->client_keepalive_ns < LEAST_S * (int64_t)NS_PER_S ||
                        o->client_keepalive_ns > MOST_S * (int64_t)NS_PER_S))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "client-keepalive must be between 4s and 2h, not \"%s\"", value);
    return st;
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
        if (strcasecmp(value, names[i]) == 0) {
            o->log_level = (enum log_level)i;
            return ST_OK;
        }
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "log-level must be error, warn, info or debug, not \"%s\"", value);
}

static enum status set_log_format(struct options *o, const char *value, struct err *err)
{
    o->log_json = strcasecmp(value, "json") == 0;
    if (o->log_json || strcasecmp(value, "text") == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "log-format must be text or json, not \"%s\"", value);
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
    return units_boolean("no-sync", value != NULL ? value : "true", &o->no_sync, err);
}

static enum status set_join(struct options *o, const char *value, struct err *err)
{
    return units_boolean("join", value != NULL ? value : "true", &o->join, err);
}

static enum status set_rpc_insecure(struct options *o, const char *value, struct err *err)
{
    return units_boolean("rpc-insecure", value != NULL ? value : "true", &o->rpc_insecure, err);
}

static enum status set_embedded(struct options *o, const char *value, struct err *err)
{
    return units_boolean("embedded", value != NULL ? value : "true", &o->embedded, err);
}

static enum status set_stop_when_unused(struct options *o, const char *value, struct err *err)
{
    return units_boolean("stop-when-unused", value != NULL ? value : "true", &o->stop_when_unused,
                         err);
}

static enum status set_locality(struct options *o, const char *value, struct err *err)
{
    char text[LOCALITY_TEXT_MAX + 1], *list = compact_list(value);
    struct locality l;
    enum status st;

    if (*list != '\0' && list[strlen(list) - 1] == ',')
        TRY(err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "locality ends with a comma, but cannot continue on the next line"));
    TRY(locality_parse(list, &l, err));
    locality_print(&l, text);
    st = set_string(&o->locality, "locality", text, err);
out:
    free(list);
    return st;
}

static const struct option_def defs[] = {
    {.help = "Node"},
    {"node", "N", "Id of this node, from 1 and unique in the cluster (required).", set_node},
    {"data", "DIR",
     "Directory of this node's store (required). It is created if its parent exists.", set_data},
    {"config", "FILE",
     "Read settings from FILE, one \"name = value\" per line. The names are those of the flags, "
     "and flags override the file. SIGHUP reloads the certificates and the log level.",
     options_read_file},
    {"drain", "TIME", "Time that open transactions get to finish after SIGTERM (default 5s).",
     set_drain},
    {"embedded", NULL,
     "Serve --data as an embedded database: one node on a private socket, without peers or a "
     "clock source. meridian start and meridian sql DIR pass this flag.",
     set_embedded},
    {"stop-when-unused", NULL, "With --embedded, stop when no meridian sql has the directory open.",
     set_stop_when_unused},

    {.help = "Cluster"},
    {"cluster", "NAME",
     "Name of the cluster. Nodes with another name are refused (default meridian).", set_cluster},
    {"peer", "N=HOST:PORT",
     "Id and RPC address of another node; may be repeated. List all initial members to bootstrap "
     "a cluster, or at least one member to join or rejoin.",
     add_peer},
    {"join", NULL,
     "Join an existing cluster instead of bootstrapping one. The node then receives its share of "
     "the replicas.",
     set_join},
    {"cluster-version", "N",
     "Cluster version at which a new cluster starts (default: the latest). Give every initial "
     "member the same value. It has no effect on an existing cluster.",
     set_cluster_version},
    {"listen-rpc", "HOST:PORT",
     "Address to listen on for other nodes (default 127.0.0.1:4700). Any address but loopback "
     "requires --rpc-cert or --rpc-insecure. Port 0 suits only a single node.",
     set_listen_rpc},
    {"advertise-rpc", "HOST:PORT",
     "Address at which other nodes reach this one (default: that of --listen-rpc).",
     set_advertise_rpc},
    {"locality", "PLACE",
     "Location of this node, as region=eu,zone=eu-1[,rack=r7]. Nodes in one zone share power and "
     "network (default: none).",
     set_locality},

    {.help = "SQL clients"},
    {"listen-pg", "HOST:PORT",
     "Address to listen on for SQL clients (default 127.0.0.1:5433). Port 0 picks a free port. "
     "Any address but loopback requires --tls-cert or --auth trust.",
     set_listen_pg},
    {"socket-dir", "DIR", "Also listen on the Unix socket DIR/.s.PGSQL.PORT (default: none).",
     set_socket_dir},
    {"database-alias", "NAME[=DB]",
     "Connect clients that ask for database NAME to DB (default meridian); may be repeated.",
     add_database_alias},
    {"max-connections", "N", "Maximum number of SQL connections (default 500).",
     set_max_connections},
    {"client-keepalive", "TIME",
     "Time after which the session of a client that no longer answers is ended and its locks are "
     "released (default 60s).",
     set_client_keepalive},
    {"admission-slots", "N",
     "Number of long statements and jobs that run at once; the others take turns (default: the "
     "number of CPUs). 0 turns admission control off.",
     set_admission_slots},
    {"statement-memory", "SIZE", "Memory budget of one statement (default 256MB).",
     set_statement_memory},
    {"sql-memory", "SIZE",
     "Memory budget of all SQL sessions together (default: half of the machine's or container's "
     "memory, less half of --cache). Near it statements spill to disk, and above it large ones "
     "fail.",
     set_sql_memory},
    {"op-timeout", "TIME",
     "Time that an operation waits for a tablet's leader before it fails (default 10s).",
     set_op_timeout},

    {.help = "Monitoring"},
    {"listen-http", "HOST:PORT",
     "Address to serve metrics, health probes, the JSON API and the console on (default: none). "
     "With --tls-cert it serves HTTPS. Any address but loopback requires --tls-cert or --auth "
     "trust.",
     set_listen_http},

    {.help = "Security"},
    {"auth", "MODE",
     "Which clients need a password: password (all), trust (none) or auto (default). With auto, "
     "remote clients need TLS and a password, and local clients need a password once a superuser "
     "has one.",
     set_auth},
    {"tls-cert", "FILE",
     "Certificate of the SQL port in PEM format, followed by any intermediate certificates "
     "(default: no TLS).",
     set_tls_cert},
    {"tls-key", "FILE", "Private key for --tls-cert.", set_tls_key},
    {"tls-ca", "FILE",
     "Require SQL clients that use TLS to present a certificate signed by one of these CAs "
     "(default: not required).",
     set_tls_ca},
    {"rpc-cert", "FILE",
     "Certificate that this node presents to other nodes. With it, all traffic between nodes "
     "uses TLS (default: no TLS).",
     set_rpc_cert},
    {"rpc-key", "FILE", "Private key for --rpc-cert.", set_rpc_key},
    {"rpc-ca", "FILE",
     "Certificate of the cluster's own CA. Any holder of a server certificate signed by it is "
     "accepted as a node.",
     set_rpc_ca},
    {"rpc-insecure", NULL,
     "Allow --listen-rpc on any address without TLS. Whoever reaches that port can read and write "
     "all data.",
     set_rpc_insecure},
    {"audit", "ROLE",
     "Log schema changes, and every statement that needs a table privilege that ROLE holds "
     "(default: no audit log).",
     set_audit},

    {.help = "Clock"},
    {"time", "SOURCE",
     "Source of the time and its error bound: chrony[:SOCKET|:HOST:PORT], clockbound[:PAGE], "
     "page:FILE, kernel, fixed:TIME or auto (default).",
     set_time},
    {"time-drift", "PPM",
     "Largest rate error of this node's oscillator, in parts per million (default 50).",
     set_time_drift},

    {.help = "Storage"},
    {"cache", "SIZE",
     "Memory for cached data pages, at least 32MB (default: a quarter of the machine's or "
     "container's memory; less if nodes share the machine or the disk reserve would not fit).",
     set_cache},
    {"disk-reserve", "SIZE",
     "Disk space kept free for a restart. Writes are refused when free space falls to 1.25 times "
     "this size (default: 3/4 of --cache plus 64MB).",
     set_disk_reserve},
    {"history", "TIME",
     "How far back AS OF SYSTEM TIME can read, for tables without a history setting of their own "
     "(default 1h).",
     set_history},
    {"checkpoint", "TIME",
     "Interval between checkpoints (default 30s, or up to 5m if they are costly).", set_checkpoint},
    {"checkpoint-log", "SIZE", "Checkpoint early after this much log is written (default 128MB).",
     set_checkpoint_log},

    {.help = "Replication"},
    {"lease", "TIME", "Duration of leader leases. It must be the same on every node (default 2s).",
     set_lease},
    {"schema-lease", "TIME",
     "Duration of schema leases (default 8s). Nodes keep serving for this long, less 4s, while "
     "the catalog tablet has no leader.",
     set_schema_lease},
    {"log-keep", "N",
     "Number of recent entries, up to 64MB, that log truncation always keeps (default 1024).",
     set_log_keep},
    {"log-lag", "N",
     "Number of log entries kept for a lagging replica. Beyond that it catches up by snapshot "
     "(default 1000000).",
     set_log_lag},
    {"log-lag-bytes", "SIZE", "Size of the log kept for a lagging replica (default 512MB).",
     set_log_lag_bytes},
    {"snapshot-rate", "SIZE",
     "Bytes per second at which a snapshot is sent to another node (default 64MB).",
     set_snapshot_rate},
    {"scrub-interval", "TIME",
     "Time between automatic scrubs, which compare the replicas of every tablet and repair one "
     "that "
     "differs; 0 disables them (default 7d).",
     set_scrub_interval},

    {.help = "Tablets and placement"},
    {"capacity", "SIZE",
     "Total size of the replicas that this node should hold. Further replicas go to nodes with "
     "free capacity (default: unlimited).",
     set_capacity},
    {"split-bytes", "SIZE",
     "Split a tablet that is larger than this; 0 disables it (default 512MB).", set_split_bytes},
    {"split-load", "N",
     "Split a tablet that serves more keys per second than this, if the split divides the load; "
     "0 disables it (default 20000).",
     set_split_load},
    {"max-tablets", "N", "Stop splitting automatically at this number of tablets (default 1000).",
     set_max_tablets},
    {"workers", "N",
     "Threads that replicate and apply writes, each for a share of the tablets: 1 to 16 (default: "
     "half of the CPUs, at most 8).",
     set_workers},
    {"merge-after", "TIME",
     "Merge adjacent tablets that together stay below half of both split limits for this long; 0 "
     "disables it (default 10min).",
     set_merge_after},
    {"lost-after", "TIME",
     "Treat a node as lost after it is unreachable for this long, and rebuild its replicas on "
     "other nodes (default 5min).",
     set_lost_after},
    {"balance-after", "TIME",
     "Delay before tablets without a placement policy are rebalanced, after this node starts or "
     "makes a manual membership change (default 30s).",
     set_balance_after},

    {.help = "Backups"},
    {"destination", "SPEC",
     "A place for backups, as \"NAME /DIR\" or \"NAME s3://BUCKET/PATH endpoint=URL "
     "credentials=FILE\". Add key=FILE to encrypt, and region=REGION for the data of that region; "
     "may be repeated. It must be the same storage on every node (default: none).",
     add_destination},
    {"backup-rate", "SIZE",
     "Bytes per second that this node reads for backups, before compression (default 32MB).",
     set_backup_rate},

    {.help = "Diagnostics"},
    {"log-level", "LEVEL",
     "Least severe level that is logged: error, warn, info or debug (default info).",
     set_log_level},
    {"log-format", "FORMAT",
     "Format of the log: text, or json for one object a line (default text).", set_log_format},
    {"inspect", "TOPIC",
     "Print groups, group_N or log_N from the store of a stopped node, and exit.", set_inspect},
    {"help", NULL, "Print this help and exit.", NULL},
    {"help-testing", NULL, "Print the flags for tests and benchmarks, and exit.", NULL},
    {"version", NULL, "Print the version and exit.", NULL},

    {.help = OPTIONS_TESTING_HEADING},
    {"no-sync", NULL, "Never sync to disk. A power failure then loses acknowledged commits.",
     set_no_sync},
    {"fault", "SPEC", "Arm a fault point, such as store.sync=1+; may be repeated.", add_fault},
    {"time-fault", "FILE", "Distort this node's clock as the shared page in FILE specifies.",
     set_time_fault},
    {"net-fault", "FILE",
     "Cut, drop, delay or reorder messages to other nodes as FILE specifies. Each line names a "
     "node (0 for all) and its faults: '2 cut', '0 delay=100ms drop=0.1 reorder=0.05'.",
     set_net_fault},
    {"record-commits", "FILE",
     "Append a trace of every commit to FILE, for meridian-check commits.", set_record_commits},
    {"tablets", "N", "Split each new table and index into N tablets, at most 8 (default 1).",
     set_tablets},
    {"bench-groups", "N",
     "Create N idle Paxos groups to measure their cost. It must be the same on every node "
     "(default 0).",
     set_bench_groups},
};
enum { N_DEFS = sizeof defs / sizeof defs[0] };

const struct option_def *options_table(size_t *out_n)
{
    *out_n = N_DEFS;
    return defs;
}

void options_init(struct options *o)
{
    *o = (struct options){.cluster = xstrdup("meridian"),
                          .cluster_version = VERSION_LATEST,
                          .listen_pg = xstrdup("127.0.0.1:5433"),
                          .listen_rpc = xstrdup(OPTIONS_RPC_ADDR),
                          .time = xstrdup("auto"),
                          .destinations = destinations_new(),
                          .disk_reserve = -1,
                          .admission_slots = -1,
                          .max_connections = FRONTEND_CONNECTIONS,
                          .lease_ns = OPTIONS_LEASE_S * (int64_t)NS_PER_S,
                          .drain_ns = OPTIONS_DRAIN_S * (int64_t)NS_PER_S,
                          .history_ns = 3600 * 1000000000LL,
                          .split_bytes = SPLITS_BYTES,
                          .split_load = SPLITS_KEYS_PER_S,
                          .max_tablets = SPLITS_TABLETS_MAX,
                          .scrub_interval_ns = SCRUB_INTERVAL_S * (int64_t)NS_PER_S,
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
    free(o->listen_http);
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
    buf_fini(&o->file_settings);
    destinations_free(o->destinations);
    for (size_t i = 0; i < o->n_faults; i++)
        free(o->fault[i]);
    for (size_t i = 0; i < o->n_peers; i++)
        free((char *)(uintptr_t)o->peers[i].addr); /* ours, const only for rpc */
}

static void make_longopts(struct option *longopts)
{
    for (int i = 0; i < N_DEFS; i++)
        if (defs[i].name != NULL)
            *longopts++ = (struct option){.name = defs[i].name,
                                          .has_arg = defs[i].arg != NULL ? required_argument
                                                                         : optional_argument,
                                          .val = 256 + i};
    *longopts = (struct option){0};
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
                          ch == ':' ? "flag \"%s\" requires a value" : "unknown flag \"%s\"",
                          argv[optind - 1]);
            return OPTIONS_BAD;
        }
        if (def->set == NULL)
            return strcmp(def->name, "version") == 0 ? OPTIONS_VERSION
                   : strcmp(def->name, "help") == 0  ? OPTIONS_HELP
                                                     : OPTIONS_HELP_TESTING;
        if ((def->set == options_read_file) == config && def->set(o, optarg, err) != ST_OK)
            return OPTIONS_BAD;
    }
    if (optind < argc) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "unexpected argument \"%s\"", argv[optind]);
        return OPTIONS_BAD;
    }
    return OPTIONS_RUN;
}

/* A port without TLS must be provably local, so that a forgotten flag exposes no data. */
static bool is_open(const struct options *o, const char *flag, const char *address, struct err *err)
{
    struct err why;

    if (address == NULL || o->inspect != NULL || o->auth == AUTH_TRUST || o->tls_cert != NULL ||
        listen_check_local(address, &why) == ST_OK)
        return false;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "--%s %s accepts connections from other machines, which requires "
                  "--tls-cert and --tls-key, and roles with passwords",
                  flag, address);
    (void)err_detail(err, "%s", why.msg);
    (void)err_hint(
        err, "Create certificates with \"meridian cert HOST\", and set the first password locally: "
             "ALTER ROLE postgres PASSWORD '...'. --auth trust turns all passwords off.");
    return true;
}

/* Whoever reaches that port in the clear can read and write all data. */
static bool is_open_to_nodes(const struct options *o, struct err *err)
{
    struct err why;

    if (o->inspect != NULL || o->auth == AUTH_TRUST || o->rpc_cert != NULL || o->rpc_insecure ||
        o->embedded || listen_check_local(o->listen_rpc, &why) == ST_OK)
        return false;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "--listen-rpc %s accepts connections from other machines, which requires "
                  "--rpc-cert, --rpc-key and --rpc-ca",
                  o->listen_rpc);
    (void)err_detail(err, "%s", why.msg);
    (void)err_hint(err, "Create server.crt, server.key and ca.crt with \"meridian cert HOST\". All "
                        "nodes need the same ca.crt. On a private network, use --rpc-insecure.");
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
    if (is_open(o, "listen-pg", o->listen_pg, err) ||
        is_open(o, "listen-http", o->listen_http, err) || is_open_to_nodes(o, err))
        return OPTIONS_BAD;
    return OPTIONS_RUN;
}

enum options_result options_parse(struct options *o, int argc, char **argv, struct err *err)
{
    enum options_result r = walk(o, argc, argv, true, err);

    if (r == OPTIONS_RUN)
        r = walk(o, argc, argv, false, err);
    if (r == OPTIONS_RUN)
        r = embedded_check_options(o, err) == ST_OK ? check(o, err) : OPTIONS_BAD;
    return r;
}

const char *options_rpc_addr(const struct options *o)
{
    static const char *const any[] = {"0.0.0.0:", "[::]:", "*:", ":"};

    if (o->advertise_rpc != NULL || o->embedded)
        return o->advertise_rpc;
    for (size_t i = 0; i < sizeof any / sizeof *any; i++)
        if (strncmp(o->listen_rpc, any[i], strlen(any[i])) == 0)
            return NULL;
    return o->listen_rpc;
}
