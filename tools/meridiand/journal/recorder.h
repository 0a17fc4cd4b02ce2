/*
 * recorder.h - feeds a node's journal, and writes it.
 *
 * One thread samples the sessions every second and collects events, schema changes and statement
 * statistics. Another writes, so that a disk that hangs does not stop the recording.
 *
 * Thread: new, start, stop and free on the thread that wires the node; recorder_add_problems() on
 * one thread; the others on any.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_RECORDER_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_RECORDER_H

#include "base/wait_state.h"
#include "tools/meridiand/journal/journal.h"
#include "tools/meridiand/journal/timeline.h"
#include "tools/meridiand/status/cluster_info.h"

enum { RECORDER_WAITS_S = 5, RECORDER_STATEMENTS_S = 10 };

struct recorder;
struct sql_database;

/* Borrows its arguments. */
struct recorder *recorder_new(const struct cluster_info *info, struct sql_database *db,
                              struct timeline *timeline, struct logger *log);
enum status recorder_start(struct recorder *r, struct err *err) MRD_CHECKED;
void recorder_stop(struct recorder *r);
/* Writes what is left, and that the node has been shut down. The store must still be open. */
void recorder_free(struct recorder *r);

struct journal *recorder_journal(struct recorder *r);
/* Returns the sampled seconds of sessions since the last call, by what they waited for. */
void recorder_take_waits(struct recorder *r, int64_t out[static WAIT_KINDS]);
/* Records rows of meridian.problems. */
void recorder_add_problems(struct recorder *r, const struct text_rows *problems);

#endif
