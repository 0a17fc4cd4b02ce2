/*
 * options.h - what meridiand is told: flags and a config file, with the same names.
 *
 * The file is read first wherever --config stands; flags win over it. Thread: before there are any.
 */
#ifndef MRD_TOOLS_MERIDIAND_OPTIONS_H
#define MRD_TOOLS_MERIDIAND_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/keyring.h"
#include "base/log.h"
#include "base/rpc.h"
#include "base/status.h"
#include "storage/engine/page_codec.h"
#include "tools/meridiand/pgwire/database_alias.h"
#include "tools/meridiand/pgwire/frontend.h"

enum {
    OPTIONS_PEERS_MAX = CLUSTER_SIZE_MAX - 1,
    OPTIONS_FAULTS_MAX = 32,
    OPTIONS_DRAIN_S = 5,
    OPTIONS_LEASE_S = 2
};

#define OPTIONS_CLUSTER  "meridian"
#define OPTIONS_RPC_ADDR "127.0.0.1:4700"

struct options {
    node_id node;
    char *cluster;            /* all strings: heap */
    uint32_t cluster_version; /* of a cluster that this node bootstraps */
    char *data;
    char *store_key, *store_key_command; /* at most one; NULL: none */
    char *listen_pg;
    char *listen_http;                            /* NULL: no HTTP port */
    char *otlp_endpoint, *otlp_headers, *otlp_ca; /* NULL: none */
    char *socket_dir;                             /* NULL: none */
    enum frontend_auth auth;
    char *tls_cert, *tls_key, *tls_ca; /* NULL: none */
    char *tls_crl, *rpc_crl;           /* revocation lists; NULL: none */
    char *hba_file, *ident_file;       /* NULL: none */
    int64_t login_delay_ns;
    bool tls_ca_optional;
    char *rpc_cert, *rpc_key, *rpc_ca; /* between nodes: all three, or none */
    char *audit;                       /* role; NULL: none */
    char *audit_file;                  /* NULL: none */
    char *listen_rpc;
    char *advertise_rpc; /* NULL: as listen_rpc */
    char *locality;      /* as locality_print has it; NULL: it says none */
    char *time;
    char *time_fault;       /* NULL: none */
    char *net_fault;        /* likewise */
    char *record_commits;   /* likewise */
    int64_t time_drift_ppm; /* 0: as timesvc has it */
    char *fault[OPTIONS_FAULTS_MAX];
    size_t n_faults;
    struct rpc_peer_addr peers[OPTIONS_PEERS_MAX]; /* addr: heap */
    size_t n_peers;
    struct database_aliases database_aliases;
    int64_t lease_ns;
    int64_t cache_bytes;
    int64_t cache_idle_ns; /* 0: the cache is never released */
    enum page_codec compression;
    int64_t capacity;     /* 0: any */
    int64_t disk_reserve; /* -1: as the engine has it */
    int64_t incident_history_bytes;
    int64_t checkpoint_ns;
    int64_t drain_ns; /* how long a clean stop lets transactions end */
    int64_t history_ns, slot_history_ns;
    int64_t checkpoint_log_bytes;
    int64_t log_segment_bytes;
    int64_t keep_slots;
    int64_t lag_slots;
    int64_t lag_bytes;
    int64_t snapshot_bytes_per_s;
    int64_t op_timeout_ns;
    int64_t schema_lease_ns;
    int64_t statement_memory;
    int64_t temp_storage;
    int64_t max_definitions;
    int64_t sql_memory;  /* 0: derived from the memory of the machine */
    int64_t split_bytes; /* 0: never */
    int64_t split_load;  /* likewise */
    int64_t max_tablets;
    int64_t workers;           /* 0: derived from the number of CPUs */
    int64_t merge_after_ns;    /* 0: never */
    int64_t scrub_interval_ns; /* 0: never */
    int64_t lost_after_ns;     /* a node that is away so long is replaced */
    int64_t balance_after_ns;  /* as driver_options has it */
    unsigned max_connections;
    unsigned tablets; /* sql_database_options.tablets */
    uint32_t bench_groups;
    struct destinations *destinations; /* for backups; owned */
    int64_t backup_bytes_per_s;
    char *inspect; /* NULL: serve */
    enum log_level log_level;
    bool log_json;
    int64_t admission_slots; /* -1: one for each CPU */
    int64_t client_keepalive_ns;
    bool no_sync;
    bool join;
    bool rpc_insecure;
    bool embedded, stop_when_unused;
    bool listen_pg_given;     /* an embedded database has no TCP port otherwise */
    bool stopped_cleanly;     /* of an embedded database: its last run; set by embedded_begin */
    struct buf file_settings; /* of the configuration file: zero-terminated names and values */
};

enum options_result {
    OPTIONS_RUN,
    OPTIONS_HELP,
    OPTIONS_HELP_TESTING,
    OPTIONS_VERSION,
    OPTIONS_BAD
};

void options_init(struct options *o);
void options_fini(struct options *o);
/* OPTIONS_BAD: err says which flag or which line of the file, and why. */
enum options_result options_parse(struct options *o, int argc, char **argv, struct err *err);
void options_help(FILE *to);
void options_help_testing(FILE *to);
struct key_source options_store_key(const struct options *o);
/* Where other nodes reach this one; NULL: it does not say, since it listens on every address there is. */
const char *options_rpc_addr(const struct options *o);

#endif
