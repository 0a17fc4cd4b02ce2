/*
 * otlp_encode.h - traces as an ExportTraceServiceRequest of OpenTelemetry's protocol, in protobuf.
 *
 * Each node is a resource of its own. A pure function.
 */
#ifndef MRD_TOOLS_MERIDIAND_TRACING_OTLP_ENCODE_H
#define MRD_TOOLS_MERIDIAND_TRACING_OTLP_ENCODE_H

#include "sql/services/activity/trace.h"

void otlp_encode(const struct trace_list *traces, const char *cluster, struct buf *out);

#endif
