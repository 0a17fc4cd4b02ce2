#include "tools/meridiand/options.h"

#include <ctype.h>
#include <getopt.h>
#include <stddef.h>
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
#include "storage/engine/cache_goal.h"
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

static enum status set_log_segment(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->log_segment_bytes, "log-segment", 64, value, err);
}

static enum status set_listen_pg(struct options *o, const char *value, struct err *err)
{
    o->listen_pg_given = true;
    return set_address(&o->listen_pg, "listen-pg", value, err);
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

static enum status add_destination(struct options *o, const char *value, struct err *err)
{
    return destinations_add(o->destinations, value, err);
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

static enum status set_compression(struct options *o, const char *value, struct err *err)
{
    return page_codec_parse(value, &o->compression, err);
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

static enum status set_backup_rate(struct options *o, const char *value, struct err *err)
{
    enum status st = units_size(value, &o->backup_bytes_per_s, err);

    if (st == ST_OK && o->backup_bytes_per_s < 1024)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the rate must be at least 1KB");
    return st;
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

static enum status set_temp_storage(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->temp_storage, "temp-storage", SQL_MEMORY_KIB_MIN, value, err);
}

static enum status set_max_definitions(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->max_definitions, "max-definitions", SQL_MEMORY_KIB_MIN, value, err);
}

static enum status set_sql_memory(struct options *o, const char *value, struct err *err)
{
    return set_memory(&o->sql_memory, "sql-memory", SQL_MEMORY_KIB_MIN, value, err);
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

static enum status set_number32(uint32_t *to, const struct option_def *def, const char *value,
                                struct err *err)
{
    int64_t n = 0;
    enum status st = units_number(def->name, value, def->min, def->max, &n, err);

    if (st == ST_OK)
        *to = (uint32_t)n;
    return st;
}

enum status options_set(struct options *o, const struct option_def *def, const char *value,
                        struct err *err)
{
    void *to = (char *)o + def->at;

    switch (def->kind) {
    case OPTION_OTHER:
        break;
    case OPTION_TEXT:
        return set_string(to, def->name, value, err);
    case OPTION_ADDRESS:
        return set_address(to, def->name, value, err);
    case OPTION_SIZE:
        return units_size(value, to, err);
    case OPTION_DURATION:
        return units_duration(value, 0, to, err);
    case OPTION_NUMBER:
        return units_number(def->name, value, def->min, def->max, to, err);
    case OPTION_NUMBER32:
        return set_number32(to, def, value, err);
    case OPTION_SWITCH:
        return units_boolean(def->name, value != NULL ? value : "true", to, err);
    }
    return def->set(o, value, err);
}

/* The offset of a field. It does not compile if the field has another type than its kind needs. */
#define AT(type, field) _Generic((struct options){0}.field, type : offsetof(struct options, field))
#define TEXT(field)     .kind = OPTION_TEXT, .at = AT(char *, field)
#define ADDRESS(field)  .kind = OPTION_ADDRESS, .at = AT(char *, field)
#define SIZE(field)     .kind = OPTION_SIZE, .at = AT(int64_t, field)
#define DURATION(field) .kind = OPTION_DURATION, .at = AT(int64_t, field)
#define NUMBER(field)   .kind = OPTION_NUMBER, .at = AT(int64_t, field)
#define NUMBER32(field) .kind = OPTION_NUMBER32, .at = AT(uint32_t, field)
#define SWITCH(field)   .kind = OPTION_SWITCH, .at = AT(bool, field)

static const struct option_def defs[] = {
    {.help = "Node"},
    {"node", "N", "Id of this node, from 1 and unique in the cluster (required).", NUMBER32(node),
     .min = 1, .max = UINT32_MAX},
    {"data", "DIR",
     "Directory of this node's store (required). It is created if its parent exists.", TEXT(data)},
    {"config", "FILE",
     "Read settings from FILE, one \"name = value\" per line. The names are those of the flags, "
     "and flags override the file. SIGHUP reloads certificates, host rules, store keys and the "
     "log level.",
     .set = options_read_file},
    {"drain", "TIME", "Time that open transactions get to finish after SIGTERM (default 5s).",
     DURATION(drain_ns)},
    {"embedded", NULL,
     "Serve --data as an embedded database: one node on a private socket, without peers or a "
     "clock source. meridian start and meridian sql DIR pass this flag.",
     SWITCH(embedded)},
    {"stop-when-unused", NULL, "With --embedded, stop when no meridian sql has the directory open.",
     SWITCH(stop_when_unused)},

    {.help = "Cluster"},
    {"cluster", "NAME",
     "Name of the cluster. Nodes with another name are refused (default meridian).", TEXT(cluster)},
    {"peer", "N=HOST:PORT",
     "Id and RPC address of another node; may be repeated. List all initial members to bootstrap "
     "a cluster, or at least one member to join or rejoin.",
     .set = add_peer},
    {"join", NULL,
     "Join an existing cluster instead of bootstrapping one. The node then receives its share of "
     "the replicas.",
     SWITCH(join)},
    {"cluster-version", "N",
     "Cluster version at which a new cluster starts (default: the latest). Give every initial "
     "member the same value. It has no effect on an existing cluster.",
     NUMBER32(cluster_version), .min = VERSION_OLDEST, .max = VERSION_LATEST},
    {"listen-rpc", "HOST:PORT",
     "Address to listen on for other nodes (default 127.0.0.1:4700). Any address but loopback "
     "requires --rpc-cert or --rpc-insecure. Port 0 suits only a single node.",
     ADDRESS(listen_rpc)},
    {"advertise-rpc", "HOST:PORT",
     "Address at which other nodes reach this one (default: that of --listen-rpc).",
     ADDRESS(advertise_rpc)},
    {"locality", "PLACE",
     "Location of this node, as region=eu,zone=eu-1[,rack=r7]. Nodes in one zone share power and "
     "network (default: none).",
     .set = set_locality},

    {.help = "SQL clients"},
    {"listen-pg", "HOST:PORT",
     "Address to listen on for SQL clients (default 127.0.0.1:5433). Port 0 picks a free port. "
     "Any address but loopback requires --tls-cert or --auth trust.",
     .set = set_listen_pg},
    {"socket-dir", "DIR", "Also listen on the Unix socket DIR/.s.PGSQL.PORT (default: none).",
     TEXT(socket_dir)},
    {"database-alias", "NAME[=DB]",
     "Connect clients that ask for database NAME to DB (default meridian); may be repeated.",
     .set = add_database_alias},
    {"max-connections", "N", "Maximum number of SQL connections (default 500).",
     NUMBER32(max_connections), .min = 1, .max = 100000},
    {"client-keepalive", "TIME",
     "Time after which the session of a client that no longer answers is ended and its locks are "
     "released (default 60s).",
     .set = set_client_keepalive},
    {"admission-slots", "N",
     "Number of long statements and jobs that run at once; the others take turns (default: the "
     "number of CPUs). 0 turns admission control off.",
     NUMBER(admission_slots), .min = 0, .max = 10000},
    {"statement-memory", "SIZE", "Memory budget of one statement (default 256MB).",
     .set = set_statement_memory},
    {"sql-memory", "SIZE",
     "Memory budget of all SQL sessions together (default: half of the machine's or container's "
     "memory, less half of --cache). Near it statements spill to disk, and above it large ones "
     "fail.",
     .set = set_sql_memory},
    {"temp-storage", "SIZE",
     "Size limit of one session's temporary tables, which spill to the store (default 16GB).",
     .set = set_temp_storage},
    {"max-definitions", "SIZE",
     "Size of one database's definitions that only superusers may exceed; 0 is no limit (default "
     "64MB).",
     .set = set_max_definitions},
    {"op-timeout", "TIME",
     "Time that an operation waits for a tablet's leader before it fails (default 10s).",
     DURATION(op_timeout_ns)},

    {.help = "Monitoring"},
    {"listen-http", "HOST:PORT",
     "Address to serve metrics, health probes, the JSON API and the console on (default: none). "
     "With --tls-cert it serves HTTPS. Any address but loopback requires --tls-cert or --auth "
     "trust.",
     ADDRESS(listen_http)},
    {"otlp-endpoint", "URL",
     "Send traces to this OTLP/HTTP receiver, such as http://localhost:4318 (default: none).",
     TEXT(otlp_endpoint)},
    {"otlp-headers", "FILE", "HTTP headers for --otlp-endpoint, one \"Name: value\" per line.",
     TEXT(otlp_headers)},
    {"otlp-ca", "FILE", "CAs of an HTTPS --otlp-endpoint (default: those of the system).",
     TEXT(otlp_ca)},

    {.help = "Security"},
    {"auth", "MODE",
     "Which clients need a password: password (all), trust (none) or auto (default). With auto, "
     "remote clients need TLS and a password. Local clients need one once a superuser has one, "
     "unless --listen-pg is on loopback.",
     .set = set_auth},
    {"hba-file", "FILE",
     "Host rules in the syntax of pg_hba.conf. In place of --auth, they decide who may log in to "
     "the SQL and HTTP ports, and how (default: none).",
     TEXT(hba_file)},
    {"ident-file", "FILE",
     "Maps from external names and groups to roles for --hba-file, in the syntax of pg_ident.conf.",
     TEXT(ident_file)},
    {"login-delay", "TIME",
     "Time for which a failed login delays its answer, and further logins of that user from that "
     "address; at most 5s (default 0).",
     DURATION(login_delay_ns)},
    {"tls-cert", "FILE",
     "Certificate of the SQL port in PEM format, followed by any intermediate certificates "
     "(default: no TLS).",
     TEXT(tls_cert)},
    {"tls-key", "FILE", "Private key for --tls-cert.", TEXT(tls_key)},
    {"tls-ca", "FILE",
     "Require SQL clients that use TLS to present a certificate signed by one of these CAs "
     "(default: not required).",
     TEXT(tls_ca)},
    {"tls-ca-optional", NULL,
     "With --tls-ca, require a client certificate only where a rule of --hba-file does.",
     SWITCH(tls_ca_optional)},
    {"tls-crl", "FILE", "Lists of revoked client certificates, signed by CAs of --tls-ca.",
     TEXT(tls_crl)},
    {"rpc-cert", "FILE",
     "Certificate that this node presents to other nodes. With it, all traffic between nodes "
     "uses TLS (default: no TLS).",
     TEXT(rpc_cert)},
    {"rpc-key", "FILE", "Private key for --rpc-cert.", TEXT(rpc_key)},
    {"rpc-ca", "FILE",
     "Certificate of the cluster's own CA. Any holder of a server certificate signed by it is "
     "accepted as a node.",
     TEXT(rpc_ca)},
    {"rpc-crl", "FILE", "Lists of revoked node certificates, signed by CAs of --rpc-ca.",
     TEXT(rpc_crl)},
    {"rpc-insecure", NULL,
     "Allow --listen-rpc on any address without TLS. Whoever reaches that port can read and write "
     "all data.",
     SWITCH(rpc_insecure)},
    {"audit", "ROLE",
     "Log logins, schema changes, and every statement that needs a table privilege that ROLE "
     "holds (default: no audit log).",
     TEXT(audit)},
    {"audit-file", "FILE",
     "Append the audit stream to FILE: a line of JSON for each login, change of role, schema "
     "change, backup and restore. SIGHUP and SIGUSR1 reopen it (default: no audit stream).",
     TEXT(audit_file)},

    {.help = "Clock"},
    {"time", "SOURCE",
     "Source of the time and its error bound: chrony[:SOCKET|:HOST:PORT], clockbound[:PAGE], "
     "page:FILE, kernel, fixed:TIME or auto (default).",
     .set = set_time},
    {"time-drift", "PPM",
     "Largest rate error of this node's oscillator, in parts per million (default 50).",
     NUMBER(time_drift_ppm), .min = 1, .max = 500},

    {.help = "Storage"},
    {"cache", "SIZE",
     "Memory for cached data pages, at least 32MB (default: grows with cache misses to a quarter "
     "of "
     "the memory; less if nodes share the machine or the disk reserve would not fit).",
     .set = set_cache},
    {"cache-idle", "TIME",
     "Release the cache's memory after the node has been nearly idle for this long; 0 disables it "
     "(default 2min).",
     DURATION(cache_idle_ns)},
    {"compression", "CODEC",
     "Compression of data pages: lz4 (default), or zstd, which needs less disk space and more CPU "
     "time. Before cluster version 3 it is always zstd.",
     .set = set_compression},
    {"store-key", "FILE",
     "Encrypt a new store with the first key in FILE, and open an existing one with any of them "
     "(default: no encryption). A start or SIGHUP changes the store's key to the first one.",
     TEXT(store_key)},
    {"store-key-command", "COMMAND",
     "Like --store-key, with the keys that a shell command prints within 30s.",
     TEXT(store_key_command)},
    {"disk-reserve", "SIZE",
     "Disk space kept free for a restart. Writes are refused when free space falls to 1.25 times "
     "this size (default: 3/4 of --cache plus 64MB).",
     SIZE(disk_reserve)},
    {"incident-history", "SIZE",
     "Disk space for the last seven days of charts, events, problems, statement statistics and "
     "waits; 0 keeps only a little, in memory (default 400MB).",
     SIZE(incident_history_bytes)},
    {"history", "TIME",
     "How far back AS OF SYSTEM TIME can read, for tables without a history setting of their own "
     "(default 1h).",
     .set = set_history},
    {"slot-history", "TIME",
     "How far a replication slot may fall behind and still keep the history of its database's "
     "published tables. It should be the same on every node (default 24h; 0 keeps nothing).",
     DURATION(slot_history_ns)},
    {"checkpoint", "TIME",
     "Interval between checkpoints (default 30s, or up to 5m if they are costly).",
     DURATION(checkpoint_ns)},
    {"checkpoint-log", "SIZE", "Checkpoint early after this much log is written (default 128MB).",
     SIZE(checkpoint_log_bytes)},
    {"log-segment", "SIZE",
     "Size of a full log file, 64kB to 256MB (default 16MB). A busy node keeps 16 times as much "
     "log, or what the last two checkpoints need.",
     .set = set_log_segment},

    {.help = "Replication"},
    {"lease", "TIME", "Duration of leader leases. It must be the same on every node (default 2s).",
     .set = set_lease},
    {"schema-lease", "TIME",
     "Duration of schema leases (default 8s). Nodes keep serving for this long, less 4s, while "
     "the catalog tablet has no leader.",
     .set = set_schema_lease},
    {"log-keep", "N",
     "Number of recent entries, up to 64MB, that each tablet keeps while the node's log is within "
     "its size (default 1024).",
     NUMBER(keep_slots), .min = 1, .max = INT64_MAX},
    {"log-lag", "N",
     "Number of log entries kept for a lagging replica. Beyond that it catches up by snapshot "
     "(default 1000000).",
     NUMBER(lag_slots), .min = 1, .max = INT64_MAX},
    {"log-lag-bytes", "SIZE", "Size of the log kept for a lagging replica (default 512MB).",
     SIZE(lag_bytes)},
    {"snapshot-rate", "SIZE",
     "Bytes per second at which a snapshot is sent to another node (default 64MB). A node sends up "
     "to two at a time.",
     SIZE(snapshot_bytes_per_s)},
    {"scrub-interval", "TIME",
     "Time between automatic scrubs, which compare the replicas of every tablet and repair one "
     "that "
     "differs; 0 disables them (default 7d).",
     DURATION(scrub_interval_ns)},

    {.help = "Tablets and placement"},
    {"capacity", "SIZE",
     "Total size of the replicas that this node should hold. Further replicas go to nodes with "
     "free capacity (default: unlimited).",
     SIZE(capacity)},
    {"split-bytes", "SIZE",
     "Split a tablet that is larger than this; 0 disables it (default 512MB).", SIZE(split_bytes)},
    {"split-load", "N",
     "Split a tablet that serves more keys per second than this, if the split divides the load; "
     "0 disables it (default 20000).",
     NUMBER(split_load), .min = 0, .max = INT64_MAX},
    {"max-tablets", "N",
     "Stop splitting automatically when this node has so many replicas (default 10000). Roles "
     "other than superusers cannot split the cluster into more than nine tenths as many tablets.",
     NUMBER(max_tablets), .min = 1, .max = 100000},
    {"workers", "N",
     "Threads that replicate and apply writes, each for a share of the tablets: 1 to 16 (default: "
     "half of the CPUs, at most 8).",
     NUMBER(workers), .min = 1, .max = STORE_WORKERS_MAX},
    {"merge-after", "TIME",
     "Merge adjacent tablets that together stay below half of both split limits for this long; 0 "
     "disables it (default 10min).",
     DURATION(merge_after_ns)},
    {"lost-after", "TIME",
     "Treat a node as lost after it is unreachable for this long, and rebuild its replicas on "
     "other nodes (default 5min).",
     DURATION(lost_after_ns)},
    {"balance-after", "TIME",
     "Delay before tablets without a placement policy are rebalanced, after this node starts or "
     "makes a manual membership change (default 30s).",
     DURATION(balance_after_ns)},

    {.help = "Backups"},
    {"destination", "SPEC",
     "A place for backups, as \"NAME /DIR\" or \"NAME s3://BUCKET/PATH endpoint=URL "
     "credentials=FILE\". Add key=FILE to encrypt, and region=REGION for the data of that region; "
     "may be repeated. It must be the same storage on every node (default: none).",
     .set = add_destination},
    {"backup-rate", "SIZE",
     "Bytes per second that this node reads for backups, before compression (default 32MB).",
     .set = set_backup_rate},

    {.help = "Diagnostics"},
    {"log-level", "LEVEL",
     "Least severe level that is logged: error, warn, info or debug (default info).",
     .set = set_log_level},
    {"log-format", "FORMAT",
     "Format of the log: text, or json for one object a line (default text).",
     .set = set_log_format},
    {"inspect", "TOPIC",
     "Print groups, group_N or log_N from the store of a stopped node, and exit.", TEXT(inspect)},
    {"help", NULL, "Print this help and exit.", .set = NULL},
    {"help-testing", NULL, "Print the flags for tests and benchmarks, and exit.", .set = NULL},
    {"version", NULL, "Print the version and exit.", .set = NULL},

    {.help = OPTIONS_TESTING_HEADING},
    {"no-sync", NULL, "Never sync to disk. A power failure then loses acknowledged commits.",
     SWITCH(no_sync)},
    {"fault", "SPEC", "Arm a fault point, such as store.sync=1+; may be repeated.",
     .set = add_fault},
    {"time-fault", "FILE", "Distort this node's clock as the shared page in FILE specifies.",
     TEXT(time_fault)},
    {"net-fault", "FILE",
     "Cut, drop, delay or reorder messages to other nodes as FILE specifies. Each line names a "
     "node (0 for all) and its faults: '2 cut', '0 delay=100ms drop=0.1 reorder=0.05'.",
     TEXT(net_fault)},
    {"record-commits", "FILE",
     "Append a trace of every commit to FILE, for meridian-check commits.", TEXT(record_commits)},
    {"tablets", "N", "Split each new table and index into N tablets, at most 8 (default 1).",
     NUMBER32(tablets), .min = 1, .max = SQL_TABLETS_MAX},
    {"bench-groups", "N",
     "Create N idle Paxos groups to measure their cost. It must be the same on every node "
     "(default 0).",
     NUMBER32(bench_groups), .min = 0, .max = 100000},
};
enum { N_DEFS = sizeof defs / sizeof defs[0] };

const struct option_def *options_table(size_t *out_n)
{
    *out_n = N_DEFS;
    return defs;
}

void options_init(struct options *o)
{
    *o = (struct options){.cluster = xstrdup(OPTIONS_CLUSTER),
                          .cluster_version = VERSION_LATEST,
                          .listen_pg = xstrdup("127.0.0.1:5433"),
                          .listen_rpc = xstrdup(OPTIONS_RPC_ADDR),
                          .time = xstrdup("auto"),
                          .destinations = destinations_new(),
                          .cache_idle_ns = IDLE_CACHE_DEFAULT_S * (int64_t)NS_PER_S,
                          .disk_reserve = -1,
                          .incident_history_bytes = 400 << 20,
                          .admission_slots = -1,
                          .max_connections = FRONTEND_CONNECTIONS,
                          .lease_ns = OPTIONS_LEASE_S * (int64_t)NS_PER_S,
                          .drain_ns = OPTIONS_DRAIN_S * (int64_t)NS_PER_S,
                          .history_ns = 3600 * 1000000000LL,
                          .slot_history_ns = 24 * 3600 * 1000000000LL,
                          .split_bytes = SPLITS_BYTES,
                          .split_load = SPLITS_KEYS_PER_S,
                          .max_definitions = 64 << 20,
                          .max_tablets = SPLITS_TABLETS_MAX,
                          .scrub_interval_ns = SCRUB_INTERVAL_S * (int64_t)NS_PER_S,
                          .merge_after_ns = SPLITS_MERGE_AFTER_S * (int64_t)NS_PER_S,
                          .lost_after_ns = DRIVER_LOST_AFTER_S * (int64_t)NS_PER_S,
                          .balance_after_ns = DRIVER_BALANCE_AFTER_S * (int64_t)NS_PER_S,
                          .log_level = LOG_INFO};
}

void options_fini(struct options *o)
{
    for (size_t i = 0; i < N_DEFS; i++)
        if (defs[i].kind == OPTION_TEXT || defs[i].kind == OPTION_ADDRESS)
            free(*(char **)(void *)((char *)o + defs[i].at));
    free(o->listen_pg);
    free(o->locality);
    free(o->time);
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
        if (!option_has_setter(def))
            return strcmp(def->name, "version") == 0 ? OPTIONS_VERSION
                   : strcmp(def->name, "help") == 0  ? OPTIONS_HELP
                                                     : OPTIONS_HELP_TESTING;
        if ((def->set == options_read_file) == config && options_set(o, def, optarg, err) != ST_OK)
            return OPTIONS_BAD;
    }
    if (optind < argc) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "unexpected argument \"%s\"", argv[optind]);
        return OPTIONS_BAD;
    }
    return OPTIONS_RUN;
}

enum options_result options_parse(struct options *o, int argc, char **argv, struct err *err)
{
    enum options_result r = walk(o, argc, argv, true, err);

    if (r == OPTIONS_RUN)
        r = walk(o, argc, argv, false, err);
    if (r == OPTIONS_RUN)
        r = embedded_check_options(o, err) == ST_OK ? options_check(o, err) : OPTIONS_BAD;
    return r;
}

struct key_source options_store_key(const struct options *o)
{
    return (struct key_source){.file = o->store_key, .command = o->store_key_command};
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
