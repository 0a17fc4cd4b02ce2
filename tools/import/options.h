/*
 * options.h - the command line of `meridian import`.
 */
#ifndef MRD_TOOLS_IMPORT_OPTIONS_H
#define MRD_TOOLS_IMPORT_OPTIONS_H

#include "tools/import/mysql_config.h"
#include "tools/import/schema.h"

enum import_action {
    ACTION_IMPORT,
    ACTION_FOLLOW,
    ACTION_COMPARE,
    ACTION_CUTOVER,
    ACTION_REVERSE,
    ACTION_REVERT,
    ACTION_FINISH
};

/* Strings are NULL if their flag is absent and has no default. */
struct import_options {
    struct strings sources; /* as given, so they may contain passwords */
    struct strings tables;  /* patterns; empty selects all tables */
    enum import_action action;
    int64_t shard;         /* of --cutover or --revert */
    int64_t rate;          /* rows per second that a comparison reads; 0 for no limit */
    int64_t slot_warning;  /* bytes of log that a replication slot may retain without a warning */
    struct strings recopy; /* patterns, each with an optional source */
    struct strings skip;   /* GTIDs or hashes of a schema, each with its source */
    const char *shard_by;
    const char *to, *schema, *into, *shard_column;
    const char *format, *encoding;
    const char *columns, *null_text;
    struct mysql_config mysql_config;
    char delimiter; /* 0: detected from the first line */
    int64_t jobs, max_rejects;
    bool dry_run, latin1_as_utf8;
    struct arena mem;
};

/* Returns ST_NOTFOUND after printing the help. Erases passwords from argv, which ps shows. */
enum status import_options_parse(struct import_options *o, int argc, char **argv, struct err *err);
void import_options_fini(struct import_options *o);

#endif
