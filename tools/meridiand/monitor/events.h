/*
 * events.h - the last warnings and errors that a node has logged, in memory. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_EVENTS_H
#define MRD_TOOLS_MERIDIAND_MONITOR_EVENTS_H

#include "base/ids.h"
#include "base/log.h"
#include "tools/meridiand/journal/timeline.h"
#include "tools/meridiand/monitor/rows.h"

enum { EVENTS_MAX = 1000 };

struct events;

/* Taps the logger, which may be NULL, until events_free(). */
struct events *events_new(struct logger *log, node_id node);
void events_free(struct events *e); /* NULL is fine */
/* Returns the timeline that gets the same events and more, for the history on disk. */
struct timeline *events_timeline(struct events *e);
/* Adds a row of meridian.events for each event after since_us. */
void events_rows(struct events *e, int64_t since_us, struct text_rows *out);

#endif
