/*
 * virtual_traces.h - meridian.traces and meridian.spans. Thread: the session's.
 */
#ifndef MRD_SQL_SYSVIEWS_VIRTUAL_TRACES_H
#define MRD_SQL_SYSVIEWS_VIRTUAL_TRACES_H

#include "sql/bind/bind.h"

extern const struct virtual_table virtual_traces_view, virtual_spans_view;

#endif
