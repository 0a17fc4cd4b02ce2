/*
 * index_options.h - an option of indexes that is Meridian's own, and that the parser must accept.
 */
#ifndef MRD_SQL_PARSE_INDEX_OPTIONS_H
#define MRD_SQL_PARSE_INDEX_OPTIONS_H

/* The zone in which the expressions of an index are computed. If they differ, it has a word for
 * each part of the key, and then one for the condition. */
#define OPTION_TIME_ZONE "time_zone"

#endif
