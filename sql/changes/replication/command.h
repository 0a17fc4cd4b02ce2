/*
 * command.h - parses the commands of the replication protocol, and the options of pgoutput.
 *
 * They have a syntax of their own, in which an LSN is one word. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_COMMAND_H
#define MRD_SQL_CHANGES_REPLICATION_COMMAND_H

#include "base/arena.h"
#include "base/status.h"

enum { OUTPUT_PUBLICATIONS_MAX = 100 };

enum command_kind { COMMAND_IDENTIFY, COMMAND_CREATE_SLOT, COMMAND_DROP_SLOT, COMMAND_START };
enum slot_snapshot { SNAPSHOT_EXPORT, SNAPSHOT_USE, SNAPSHOT_NOTHING };

/* Zeroed, no option was given. */
struct output_options {
    bool has_version;
    bool binary;
    const char **publications;
    size_t n_publications;
};

struct command {
    enum command_kind kind;
    const char *slot;
    const char *plugin;          /* CREATE */
    bool temporary, two_phase;   /* CREATE */
    enum slot_snapshot snapshot; /* CREATE */
    bool wait;                   /* DROP */
    uint64_t lsn;                /* START */
    struct output_options output;
};

/* Returns false if the text is SQL. */
bool command_begins(const char *text);
/* The result lives in mem. 42601; 0A000 for physical replication; the errors below. */
enum status command_parse(const char *text, struct arena *mem, struct command *out,
                          struct err *err) MRD_CHECKED;

/* Applies one option; `value` is NULL if it has none. 22023, 0A000. */
enum status output_option_set(struct output_options *o, const char *name, const char *value,
                              struct arena *mem, struct err *err) MRD_CHECKED;
/* 22023 if a required option is missing. */
enum status output_options_check(const struct output_options *o, struct err *err) MRD_CHECKED;

#endif
