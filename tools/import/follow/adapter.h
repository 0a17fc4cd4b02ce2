/*
 * adapter.h - what the steps of a move need from one kind of source.
 *
 * A call that fails returns ST_RETRY if it may succeed on new connections. Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_ADAPTER_H
#define MRD_TOOLS_IMPORT_FOLLOW_ADAPTER_H

#include "tools/import/follow/changes.h"

/* The most values that a sequence skips at a cutover. setval() can take a second, so sequences get
 * a lead that lasts until the pause. */
enum { SEQUENCE_LEAD = 100000 };

/* The SQL in which the way back writes to a source. */
struct reverse_dialect {
    const char *begin;         /* begins a transaction */
    const char *insert_prefix; /* precedes each INSERT */
    const char *insert_values; /* stands between its columns and its rows */
    const char *after_refusal; /* allows more INSERTs, which are never committed, after one fails */
    const char *keep_first_row; /* makes an INSERT into the position table keep an existing row */
    void (*put_table)(struct buf *out, const struct followed_table *t);
    char quote; /* of names */
    void (*put_value)(struct buf *out, const struct target_column *c, const char *value);
    /* Warns of what would make open() or the writes fail after the cutover. */
    enum status (*warn)(struct shard *s, struct err *err);
    /* Prepares the session, and creates the table that stores the position, (cutover, applied).
     * Returns its name in `mem`. */
    enum status (*open)(struct shard *s, struct arena *mem, const char **out_table,
                        struct err *err);
};

struct adapter {
    /* Checks all sources, and initializes the plan with the tables that are created before the
     * move begins. `destination` is NULL for a dry run. The plan needs import_plan_fini() even if
     * it fails. */
    enum status (*plan)(struct import_plan *p, struct mrd_conn *destination,
                        const struct import_options *options, struct err *err);
    /* Interprets stored definitions. Sets *out also on failure. */
    enum status (*load_tables)(const struct source *source, const struct stored_tables *stored,
                               struct table_set **out, struct err *err);
    /* Prepares the destination for definitions that are about to replace the shard's. */
    enum status (*create_tables)(struct shard *s, struct table_set *tables, struct err *err);

    /* Connects unless it is connected, and refuses unsuitable settings. */
    enum status (*connect)(struct shard *s, struct err *err);
    void (*disconnect)(struct shard *s);
    /* Runs statements. If `out` is not NULL, it receives the first value, or 0 without one. */
    enum status (*run)(struct shard *s, const char *sql, int64_t *out, struct err *err);
    /* Returns a position after all commits so far, and whether the application is unable to add
     * any. */
    enum status (*position)(struct shard *s, struct position *out, bool *out_is_read_only,
                            struct err *err);
    /* Begins a transaction that sees exactly the transactions before *out. ROLLBACK ends it. */
    enum status (*begin_snapshot)(struct shard *s, struct position *out, struct err *err);

    /* Starts to read the rows that satisfy `condition`, or all if it is NULL, in key order. */
    enum status (*select)(struct shard *s, const struct followed_table *t, const char *condition,
                          struct err *err);
    /* Returns ST_NOTFOUND after the last row. */
    enum status (*next)(struct shard *s, const struct followed_table *t, struct arena *mem,
                        const char ***out_record, struct err *err);
    /* Appends the condition for the rows that have the keys of n > 0 records. */
    void (*put_keys)(struct buf *out, const struct followed_table *t, const char ***records,
                     size_t n);
    /* Returns the condition for the rows after a record in key order, or NULL if there is none. */
    const char *(*successors)(const struct followed_table *t, const char **record,
                              struct arena *mem);

    /* Takes a snapshot, brings the definitions and the tables whose copy has begun up to it, and
     * calls copy_tables(). */
    enum status (*copy)(struct shard *s, struct err *err);
    /* Applies the log up to exactly `until`. Without one, it returns only when the state has
     * become SHARD_COPYING. */
    enum status (*replay)(struct shard *s, const struct position *until, struct err *err);
    /* Applies nothing, and passes to a function the keys that changed between *io_position, which
     * is that of the previous snapshot, and the shard's position. It advances *io_position.
     * Returns ST_RETRY if the schema has changed in between. */
    enum status (*visit)(struct shard *s, struct position *io_position, changes_visitor visit,
                         void *arg, struct err *err);
    /* Moves the destination's sequences past the values that the source has assigned. */
    enum status (*advance_sequences)(struct shard *s, struct err *err);

    /* The rest of the sentence "make the source read-only". */
    const char *how_to_stop_writes;

    /* The next five may be NULL. */

    /* Updates shard.retained_bytes now and then, and warns if it is large. */
    void (*watch)(struct shard *s);
    /* Lets the source discard its log, after a cutover. */
    enum status (*release_log)(struct shard *s, struct err *err);
    /* Advances the source's sequences, and makes it retain its log again. */
    enum status (*prepare_revert)(struct shard *s, struct err *err);
    /* Prints the objects that the destination lacks, and clears *io_complete if there are any. */
    enum status (*report_losses)(struct shard *s, bool *io_complete, struct err *err);
    /* Removes all that the move has created at the source. It connects by itself. */
    enum status (*clean_up)(struct shard *s, struct err *err);

    struct reverse_dialect reverse;
};

extern const struct adapter adapter_mysql, adapter_postgres;

#endif
