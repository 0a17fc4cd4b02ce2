/*
 * virtual_streams.h - meridian.streams: the readers that serve this node's watches and listeners.
 */
#ifndef MRD_SQL_SYSVIEWS_VIRTUAL_STREAMS_H
#define MRD_SQL_SYSVIEWS_VIRTUAL_STREAMS_H

#include "sql/bind/bind.h"

extern const struct virtual_table virtual_streams_view;

#endif
