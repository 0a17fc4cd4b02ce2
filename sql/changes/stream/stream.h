/*
 * stream.h - the changes of some tables, in commit order and across schema changes.
 *
 * Adds the catalog to txn/changes/change_reader.h: which keys belong to a table, and which
 * descriptor decodes them, at each timestamp. It checks no privileges and formats nothing.
 * Thread: one at a time; calls block. After an error the stream can only be closed.
 */
#ifndef MRD_SQL_CHANGES_STREAM_STREAM_H
#define MRD_SQL_CHANGES_STREAM_STREAM_H

#include "sql/catalog/catalog.h"
#include "sql/func/func.h"

enum { STREAM_TABLES_MAX = 256 };

struct change_reader;
struct step_piece;
struct stream;

/* The tables whose changes in one schema change all have steps. A table is listed once for each
 * primary index that it had then. In order of id. */
struct stream_recorded {
    const struct table **tables;
    size_t n;
};

/* All pointers are borrowed until the stream is closed. */
struct stream_options {
    struct txn_space *space;
    struct catalog_cache *cache;
    const struct func_env *env; /* parses the prefix */
    struct txn_patience how;
    const struct table *const *tables; /* distinct; only their ids and names are used */
    size_t n_tables;
    /* Instead of `tables`: selects them anew in each catalog version, among those with changes on.
     * A table joins and leaves without an event, but a new one brings its first rows as inserts. */
    bool (*follows)(void *arg, const struct catalog *c, const struct table *t);
    void *follows_arg;
    /* With `follows`: a table joins and leaves with a schema event. One that existed before it
     * joined then has a truncate, and its rows as inserts. */
    bool announces_tables;
    /* The consumer compares keys as their types do. For others, an update that changes only how
     * the primary key prints is a delete and an insert. */
    bool compares_keys;
    bool with_steps; /* each row's event is followed by the pieces of its steps */
    /* With `follows` and `with_steps`, if set: called at each schema change. The tables in *out,
     * which is valid until the next call, are not reloaded. Instead the stream returns one schema
     * event, and then the rows that the commit has written under any of their primary indexes. */
    enum status (*find_recorded)(void *follows_arg, const struct catalog *before,
                                 const struct catalog *after, struct stream_recorded *out,
                                 struct err *err);
    const struct bytes *prefix; /* the leading primary key values, each as JSON */
    size_t n_prefix;
    tstamp after;
    int64_t wait_ahead_ns; /* see change_reader_wait_ahead() */
    /* If set, it adds the spans to each new reader, in place of the stream. It is called at the
     * start, and when a catalog version changes the tables or their keys. If it attaches the reader
     * to a waiter, stream_next() also returns ST_NOTFOUND while the reader is pending. */
    void (*add_spans)(void *arg, struct catalog *c, struct change_reader *r);
    void *spans_arg;
};

enum stream_op { STREAM_INSERT, STREAM_UPDATE, STREAM_DELETE, STREAM_TRUNCATE, STREAM_SCHEMA };

/* Valid until the next call on the stream. */
struct stream_event {
    enum stream_op op;
    tstamp ts;
    const struct catalog *catalog; /* as of ts */
    const struct table *table;     /* as of ts; it also decodes the old row */
    const struct table *was;       /* STREAM_SCHEMA: the descriptor before */
    /* STREAM_SCHEMA: `was` is NULL if the table joins. If it leaves, `catalog` and `table` are
     * those before ts. */
    bool leaves;
    struct bytes key;                  /* of a row */
    struct bytes old_value, new_value; /* UPDATE and DELETE; INSERT and UPDATE */
    /* If it is set, the event is only this piece of a step of the row (txn/changes/steps.h). */
    const struct step_piece *step;
};

/* 55000 if the cluster recorded no changes under `c`, the catalog of `ts`. */
enum status stream_check_mode(const struct catalog *c, tstamp ts, struct err *err) MRD_CHECKED;

/* Returns whether a call that has failed might succeed on a new stream (CS12). */
bool stream_deserves_retry(enum status st, const struct err *err);

/* 55000 if a table did not have changes on at `after`; 72000 if that is older than the history. */
enum status stream_open(const struct stream_options *o, struct stream **out,
                        struct err *err) MRD_CHECKED;
void stream_close(struct stream *s); /* NULL is fine */

/* Returns the next event at or below `through`; ST_NOTFOUND once all were returned. 55000 at the
 * schema change that drops a table or turns its changes off. */
enum status stream_next(struct stream *s, tstamp through, struct stream_event *out,
                        struct err *err) MRD_CHECKED;
/* Returns a timestamp through which all events were returned. It is also valid after an error. */
tstamp stream_resolved(const struct stream *s);
/* As change_reader_wait(), after stream_next() has returned ST_NOTFOUND. Schema changes do not end
 * the wait. */
enum status stream_wait(struct stream *s, int64_t wait_ns, tstamp *out_through,
                        struct err *err) MRD_CHECKED;

#endif
