/*
 * row.h - rows and index entries as bytes: keys, values, and back.
 *
 * Key: database id, table id, index id, then the parts of the index in order-preserving code. A
 * non-unique index appends the primary key's parts; a unique one does so only if a part is NULL (and not if it is NULLS NOT
 * DISTINCT).
 * A row of a table that is interleaved in its parent has the parent row's key, then its own table and index id, then its other parts.
 * So does an entry of an interleaved index.
 * Value: a format byte, the table's version, then fields (column id and kind, content); a NULL field is
 * absent. The primary row holds every column whose key code does not give the exact value back; an
 * index entry holds those too, and what it INCLUDEs, and a unique one the primary key. An unknown format or kind is an error
 * (XX001), never a guess. Pure functions; no threads.
 */
#ifndef MRD_SQL_ROW_H
#define MRD_SQL_ROW_H

#include "sql/catalog/catalog.h"

enum { ROW_FORMAT = 1 };

/* Can values of the column be parts of a key? 42704. */
enum status row_check_key_type(const struct column *c, struct err *err) MRD_CHECKED;
/* True if the key code gives back exactly the value that went in. */
bool row_key_exact(enum sql_type type);

/* Database and table id: all keys of the table begin so. */
void row_put_table(struct buf *out, uint32_t table_id);
/* Database, table and index id. */
void row_put_prefix(struct buf *out, uint32_t table_id, uint32_t index_id);
void row_put_part(struct buf *out, const struct datum *v, enum key_dir dir);
/* A key of the index, bit by bit: what stands before its first part; then part number i. */
void row_put_start(struct buf *out, const struct table *t, const struct index *ix);
void row_put_next(struct buf *out, const struct table *t, const struct index *ix, size_t i,
                  const struct datum *v);
/* Like row_put_next(), for a part that row_put_part() has encoded. */
void row_put_next_code(struct buf *out, const struct table *t, const struct index *ix, size_t i,
                       struct bytes code);
/* All keys of the index lie between these. */
void row_put_range(struct buf *start, struct buf *end, const struct table *t,
                   const struct index *ix);
/* Do rows of other tables lie there, too? Whoever scans the range leaves them out: with a filter, whose argument is the table, or by
 * asking for each key. */
bool row_is_mixed(const struct table *t, const struct index *ix);
bool row_is_in_index(const struct table *t, const struct index *ix, struct bytes key);
static inline bool row_is_of(const struct table *t, struct bytes key)
{
    return row_is_in_index(t, t->indexes, key);
}
/* Returns true if the key belongs to another index, and appends the bounds of a span around it that
 * holds no key of `ix`, as an mvcc_skip_fn does. */
bool row_foreign_span(const struct table *t, const struct index *ix, struct bytes key,
                      struct buf *out_start, struct buf *out_end);
/* Makes a scan of the primary index return only the table's rows. */
void row_leave_out_others(struct txn_scan_options *o, const struct table *t,
                          const struct index *ix);
struct scanned_index {
    const struct table *table;
    const struct index *index;
};
/* Does the same for any index. `s` must outlive the scan. */
void row_keep_to_index(struct txn_scan_options *o, struct scanned_index *s);
/* For a key among the rows of the ancestors of `t`: returns the id of the index of `t` that it lies
 * in, which may have been dropped, or 0 if it belongs to another table. */
uint32_t row_interleaved_index_of(const struct table *t, struct bytes key);
/* Returns the key of the row of `t` in which the key lies, or else the key itself. */
struct bytes row_enclosing_key(const struct table *t, struct bytes key);
/* True for keys that lie in a row of `t`, whatever lies between them; *out: in it, whose rows they belong to or lie in (not n_parts). */
bool row_inner(const struct table *t, struct bytes key, struct key_level *out);
/* What stands behind part i of a key and is no part. Where a key is cut there, nothing is left of it. */
void row_skip_levels(struct rd *r, const struct table *t, const struct index *ix, size_t i);
/* One part from a key; NULL if its code does not give the value back. Text points into the key or into mem. */
void row_get_part(struct rd *r, enum sql_type type, enum key_dir dir, struct datum *out,
                  struct arena *mem);
/* Whole key of an index entry (the primary row: index is the primary one). `row` has a datum for every column
 * of the table. 54000 if it is longer than TXN_KEY_MAX, with one byte for each id. */
enum status row_key(struct buf *out, const struct table *t, const struct index *ix,
                    const struct datum *row, struct err *err) MRD_CHECKED;
struct term; /* terms.h */
/* The same for one term of an inverted index. For such an index row_key() gives the longest key. */
enum status row_term_key(struct buf *out, const struct table *t, const struct index *ix,
                         const struct term *term, const struct datum *row,
                         struct err *err) MRD_CHECKED;
/* What all entries of a term begin with. The parts of the primary key follow. */
void row_put_term(struct buf *out, const struct table *t, const struct index *ix,
                  const struct term *term);
/* Reads a term from behind row_put_start()'s part of a key. */
struct term row_get_term(struct rd *r, struct arena *mem);
/* True if the entry of this row carries the primary key in its key, too. */
bool row_key_has_pk(const struct index *ix, const struct datum *row);
/* Value of the entry. */
void row_value(struct buf *out, const struct table *t, const struct index *ix,
               const struct datum *row);
/* The fields of a value, without its format, the table's version and a stamp: equal for equal entries. */
struct bytes row_value_fields(struct bytes value);
/* A row's value may have a stamp, its xmin, before its fields. Returns 0 if it has none. */
uint32_t row_value_stamp(struct bytes value);
void row_put_stamped(struct buf *out, struct bytes value, uint32_t stamp);

/* Fills slots[column] for every wanted column from an entry of index ix; a wanted column that the entry does not
 * hold is NULL (row_index_covers() says which can be asked for). Text points into key or value, or into mem. Decodes, and
 * so checks, no further than to the last column that is wanted. */
enum status row_decode(const struct table *t, const struct index *ix, struct bytes key,
                       struct bytes value, const bool *want, struct datum *slots, struct arena *mem,
                       struct err *err) MRD_CHECKED;
/* The key of the row that an entry of a secondary index belongs to, without decoding it. ST_NOTFOUND: the entry
 * must be decoded for it. */
enum status row_entry_pk(const struct table *t, const struct index *ix, struct bytes entry,
                         struct arena *mem, struct buf *out, struct err *err) MRD_CHECKED;
/* True if an entry of ix holds the column. */
bool row_index_covers(const struct table *t, const struct index *ix, uint16_t column);

#endif
