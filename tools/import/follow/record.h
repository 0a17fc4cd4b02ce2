/*
 * record.h - the rows of a followed table, and the SQL that names them on either side.
 *
 * A record has a string for each column of the destination, in the text form that the destination
 * takes, or NULL. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_RECORD_H
#define MRD_TOOLS_IMPORT_FOLLOW_RECORD_H

#include "tools/import/destination.h"
#include "tools/import/plan.h"

/* The most keys that one statement names, and the memory at which a chunk of rows ends early. */
enum { CHUNK_ROWS_MAX = 200, CHUNK_BYTES_MAX = 4 << 20 };

enum table_phase {
    PHASE_WAITING, /* The log is not applied to it, and its rows in the destination mean nothing. */
    PHASE_COPYING, /* The destination has some of its rows. */
    PHASE_COPIED
};

struct pg_table;

struct followed_table {
    const struct pg_table *postgres; /* NULL for a table of MySQL */
    const struct source_table *definition;
    struct target_table *target;
    enum table_phase phase;
    const char *resume; /* the source's condition for the rows that are not copied yet, or NULL */
    const char *owner;  /* the destination's condition for the rows of this source */
    const char *shard;  /* the value of the shard column, or NULL if there is none */
    bool is_described;  /* `target` has the types of the destination */
    size_t *key;        /* the columns of the primary key, with the shard column */
    size_t n_key;
    bool is_cascade_parent; /* a cascading foreign key references it */
};

struct records {
    ARRAY_OF(const char **)
};

/* Fails if a value cannot be stored unchanged. */
enum status record_from_source(const struct followed_table *t, const struct row *row,
                               struct convert_scratch *scratch, struct arena *mem,
                               const char ***out, struct err *err);
/* Takes the current row of a query for target->column_list. */
const char **record_from_destination(const struct followed_table *t, struct mrd_rows *rows,
                                     struct arena *mem);
/* Returns the column of the destination for a source's column, which must exist. */
size_t record_column(const struct followed_table *t, const char *source_name);

/* Different spellings of a value have the same hash. */
uint64_t record_hash_value(const struct followed_table *t, const char **record, size_t column,
                           uint64_t seed);
uint64_t record_hash_key(const struct followed_table *t, const char **record);
/* Returns the key for display, as in "(id) = (7)". */
const char *record_key_text(const struct followed_table *t, const char **record, struct arena *mem);

void record_put_copy_line(struct buf *out, const struct followed_table *t, const char **record);
/* Appends a value as a literal of MySQL. */
void record_put_source_value(struct buf *out, const struct target_column *c, const char *value);
/* Append the condition for the rows that have the keys of n > 0 records. */
void record_put_destination_keys(struct buf *out, const struct followed_table *t,
                                 const char ***records, size_t n);
void record_put_source_keys(struct buf *out, const struct followed_table *t, const char ***records,
                            size_t n);
/* Returns the source's condition for the rows after a record in key order. Returns NULL for a key
 * whose order is not that of its literals. */
const char *record_source_successors(const struct followed_table *t, const char **record,
                                     struct arena *mem);

/* Appends the destination's rows with the keys of n > 0 records to `out`. */
enum status records_look_up(struct mrd_conn *c, const struct followed_table *t, const char ***keys,
                            size_t n, struct arena *mem, struct records *out, struct err *err);

#endif
