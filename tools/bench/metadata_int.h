/*
 * metadata_int.h - the parts of `bench metadata`: metadata.c (flags and nodes),
 * metadata_load.c (the tables) and metadata_clients.c (the operations).
 */
#ifndef MRD_TOOLS_BENCH_METADATA_INT_H
#define MRD_TOOLS_BENCH_METADATA_INT_H

#include "tools/bench/mix.h"

/* The first files of a namespace are its directories. File f is in directory 1 + f % that. */
enum { METADATA_DIRECTORIES = 4, METADATA_JOURNAL_ROWS = 20 };

struct metadata_bench {
    char where[BENCH_WHERE_MAX]; /* names all nodes */
    int64_t n_namespaces, n_tablets, n_clients;
    int64_t n_files; /* of a namespace, without its directories */
    int64_t run_ns, warmup_ns;
    enum bench_keys users;
    bool no_routing;
    pid_t pids[BENCH_PIDS_MAX];
    size_t n_pids;
};

/* Each of these returns false after it has printed why. */
bool metadata_load(const struct metadata_bench *b, struct mrd_conn *c);
/* Counts the entries of all journals. Fails if one disagrees with its namespace's position. */
bool metadata_count_journal(struct mrd_conn *c, int64_t *out);
/* Runs the clients and prints their figures. *out_n_commits includes those of the warm-up. */
bool metadata_run(const struct metadata_bench *b, int64_t *out_n_commits);

#endif
