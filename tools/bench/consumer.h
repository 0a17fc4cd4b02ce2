/*
 * consumer.h - a connection and a thread that read the changes of a source's table.
 *
 * Hides the three interfaces for that. It counts and times the changes that have a stamp (see
 * bench_run.stamps). A function that returns false or NULL has printed the reason. Thread: one.
 */
#ifndef MRD_TOOLS_BENCH_CONSUMER_H
#define MRD_TOOLS_BENCH_CONSUMER_H

#include "tools/bench/source.h"

/* PostgreSQL has only the last. */
enum consumer_kind { CONSUMER_STREAM, CONSUMER_WATCH, CONSUMER_REPLICATION, CONSUMER_KINDS };

struct consumer;

const char *consumer_kind_name(enum consumer_kind kind);
/* The kinds from this one on work with the source. */
enum consumer_kind consumer_first_kind(const struct bench_source *s);

/* Connects to the source's nodes in turn, by `number`. It is to get the changes from now on, but
 * requests none yet. `latency` is borrowed: it receives the time from each stamp to its arrival. */
struct consumer *consumer_open(const struct bench_source *s, enum consumer_kind kind, size_t number,
                               struct hist *latency);
/* Before the start: watches one row. Without any such call, a watch covers the whole table. */
bool consumer_watch_key(struct consumer *c, int64_t key);
/* Before the start: how long a call of meridian.changes() waits. Closing may take as long. */
void consumer_set_poll_wait(struct consumer *c, int64_t wait_ns);
void consumer_start(struct consumer *c);
/* B7: waits until the consumers together have n_changes, and fails if they get more or fewer. */
bool consumers_await(struct consumer *const *all, size_t n, int64_t n_changes);
/* The time from the start to the arrival of the last change. */
int64_t consumer_elapsed_ns(const struct consumer *c);
int64_t consumer_last_arrival(const struct consumer *c); /* by mono_now() */
void consumer_close(struct consumer *c);                 /* NULL is fine */

/* The table of latencies: its head, and the line of one run. */
void consumer_print_head(void);
void consumer_print_latency(const char *label, const struct bench_run *writes,
                            const struct hist *latency);

#endif
