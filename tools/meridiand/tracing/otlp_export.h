/*
 * otlp_export.h - sends traces to an OTLP/HTTP receiver, in batches, from a thread of its own.
 *
 * A statement never waits for the receiver. While that is down, one batch is sent again with
 * growing pauses, the queue fills, and further traces are dropped and counted.
 *
 * Threads: otlp_export_add() from any; the others from the one that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_TRACING_OTLP_EXPORT_H
#define MRD_TOOLS_MERIDIAND_TRACING_OTLP_EXPORT_H

#include "base/bytes.h"
#include "base/log.h"
#include "base/metrics.h"

enum {
    OTLP_QUEUE_BYTES_MAX = 4 * 1024 * 1024, /* of encoded traces */
    OTLP_HEADERS_MAX = 16
};

struct otlp_export;

/* All is borrowed for the life of the exporter. */
struct otlp_options {
    const char *endpoint;     /* NULL: nothing is exported, and the metrics stay at zero */
    const char *headers_file; /* NULL: none */
    const char *ca_file;      /* NULL: the system's CAs */
    const char *cluster;
    struct logger *log;
    struct metrics *metrics;
};

/* Sets *out to NULL if there is no endpoint. Errors name the flag or the file. */
enum status otlp_export_start(const struct otlp_options *opts, struct otlp_export **out,
                              struct err *err) MRD_CHECKED;
/* Queues one encoded trace. It has the form of trace_sink.fn. */
void otlp_export_add(void *exporter, struct bytes trace);
/* Tries for a second to send what is queued. NULL is fine. */
void otlp_export_stop(struct otlp_export *x);

#endif
