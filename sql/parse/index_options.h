/*
 * index_options.h - options of indexes that are Meridian's own, and that the parser must accept.
 */
#ifndef MRD_SQL_PARSE_INDEX_OPTIONS_H
#define MRD_SQL_PARSE_INDEX_OPTIONS_H

/* The zone in which the expressions of an index are computed. If they differ, it has a word for
 * each part of the key, and then one for the condition. */
#define OPTION_TIME_ZONE "time_zone"

/* Marks an index that placement_setup (sql/catalog/dump_options.h) creates, so pg_dump's own
 * statement for it is skipped. */
#define OPTION_CREATED_WITH_TABLE "created_with_table"

/* Off keeps an index out of the rows of its table's ancestors. */
#define OPTION_INTERLEAVE "interleave"

#endif
