/*
 * table_history.h - what a transaction did to the definitions of published tables, and when.
 *
 * The catalog has only the definitions that a commit leaves. Logical replication also needs those
 * under which its earlier rows were written, so each is recorded among the transaction's steps
 * (txn/changes/steps.h) when it ends. docs/internals/replication.md has the rules (LR10).
 * Thread: any; reading blocks.
 */
#ifndef MRD_SQL_CATALOG_TABLE_HISTORY_H
#define MRD_SQL_CATALOG_TABLE_HISTORY_H

#include "sql/catalog/catalog.h"
#include "txn/changes/steps.h"

/* The numbers are stored. */
enum table_event_kind {
    TABLE_CREATED = 1,
    TABLE_CHANGED = 2, /* altered, rewritten or dropped */
    TABLE_TRUNCATED = 3,
    TABLE_UNRECORDED = 4 /* some of the transaction's changes of its rows have no steps */
};

/* The numbers are stored, and sent in pgoutput's message. */
enum truncate_option { TRUNCATE_CASCADE = 1, TRUNCATE_RESTART = 2 };

struct table_event {
    struct step_id step; /* only when it is read */
    enum table_event_kind kind;
    uint32_t table_id;
    /* Only of TABLE_CHANGED and TABLE_TRUNCATED. */
    const struct table *was; /* with its schema_name */
    uint32_t database;
    /* Only of TABLE_TRUNCATED. */
    uint64_t statement; /* equal for the tables of one statement, and only for those */
    unsigned options;   /* enum truncate_option */
};

struct table_events {
    struct table_event *items; /* in the order of their steps */
    size_t n;
};

enum status table_event_record(struct txn *t, const struct table_event *e,
                               struct err *err) MRD_CHECKED;
/* Reads the events of the schema change that committed at `ts`, into `mem`. */
enum status table_events_read(struct txn_space *space, tstamp ts, const struct txn_patience *how,
                              struct arena *mem, struct table_events *out,
                              struct err *err) MRD_CHECKED;

#endif
