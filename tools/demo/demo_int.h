/*
 * demo_int.h - what the files of the demo share: demo.c (the story), load.c (the tree into tables), tablets.c, outage.c (the
 * leader's death under load).
 */
#ifndef MRD_TOOLS_DEMO_DEMO_INT_H
#define MRD_TOOLS_DEMO_DEMO_INT_H

#include <stdbool.h>

#include "meridian.h"
#include "tools/demo/tree.h"
#include "tools/local/local_cluster.h"

enum { DEMO_WHERE_MAX = 512, DEMO_NODES = 3 };

/* Makes the tables and fills them, with a progress bar. False: it has been said why not. */
bool demo_load(const struct local_cluster *lc, const struct tree *tree);

/* Above it the servers split a tablet: small, so that there are several. */
#define DEMO_SPLIT_BYTES "12000000"
/* Waits until the tablets are as small as they are to be, and lets different nodes lead them. */
bool demo_spread(const struct local_cluster *lc, struct mrd_conn *c);

/* Runs the example program that keeps a listing in step by snapshot, watch and cache. */
bool demo_listing(const struct local_cluster *lc);

/* Kills the leader under a write load, restarts it, checks every acknowledged write and the replicas. False: a
 * promise was broken, or the cluster did not come back. */
bool demo_outage(struct local_cluster *lc);

/* Drops the table of files, restores it, and compares it with what it was. */
bool demo_restore(const struct local_cluster *lc);

/* The story of --global, on a cluster with these options. False: a promise was broken, or something did not come about. */
void global_options(struct local_options *o);
bool demo_global(struct local_cluster *lc);

/* Prints the caption, the statement, its rows, and how long it took. */
bool demo_show(struct mrd_conn *c, const char *what, const char *sql);
void demo_part(const char *title);
void demo_say(const char *fmt, ...) __attribute__((format(printf, 1, 2))); /* a line of the story */
bool demo_failed(const struct mrd_conn *c, const char *what); /* prints the error; returns false */

#endif
