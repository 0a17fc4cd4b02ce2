/*
 * rows.h - reads a source table's rows, and converts them for the table that receives them.
 *
 * Rows are decoded with the descriptor of their own time. No key or value is copied as bytes, so no
 * id of the source reaches the restored table. Thread: the source's.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_ROWS_H
#define MRD_SQL_RECOVERY_RESTORE_ROWS_H

#include "sql/func/func.h"
#include "sql/recovery/restore/oid_mapping.h"
#include "sql/recovery/restore/source.h"

/* Returns the keys among which the table's rows lie, in mem. All begin with the span's start. */
struct key_span restore_rows_span(const struct table *t, struct arena *mem);
/* Returns the key of the table with the span `to` that corresponds to a key of the table whose span
 * starts with `from`, or to the end of that span. The order of keys is kept. */
struct bytes restore_rows_rebase(struct bytes key, struct bytes from, struct key_span to,
                                 struct arena *mem);

/* Puts the source's cursor on the table's rows: behind the key `after`, or if that is empty before
 * the first. */
enum status restore_rows_seek(struct restore_source *s, const struct table *t, struct bytes after,
                              struct err *err) MRD_CHECKED;
/* The same for only those rows that lie in `keys`. */
enum status restore_rows_seek_in(struct restore_source *s, const struct table *t,
                                 struct key_span keys, struct bytes after,
                                 struct err *err) MRD_CHECKED;
/* Returns the table's next row, valid until the source moves. ST_NOTFOUND at the end. */
enum status restore_rows_next(struct restore_source *s, const struct table *t,
                              struct bytes *out_key, struct bytes *out_value,
                              struct err *err) MRD_CHECKED;

struct row_mapping {
    const struct table *from, *to;
    bool same_ids; /* types with equal ids are the same type */
    struct func_env from_env, to_env;
    struct func_env same_type_env; /* from_env, for a value that keeps its type */
    struct oid_mapping oids;
    struct func_catalog new_oids; /* of from_env: prints a regclass and its like as the new OID */
    bool *has_oids;               /* for each column of `to`: its values are translated */
    int *sources; /* for each column of `to`, its position in `from`; -1 if it has none */
    bool *wanted; /* for each column of `from` */
    struct datum *decoded;
};

/* Matches columns by identity if the tables are of one pedigree, else by name. Hidden row ids
 * match each other. Everything is borrowed; the arrays are in mem. *m must not move. */
struct mapping_options {
    const struct catalog *from_catalog, *to_catalog;
    const struct table *from, *to;
    const struct restore_spec *request;
};
void row_mapping_init(struct row_mapping *m, const struct mapping_options *o, struct arena *mem);

/* Decodes a row of `from`. Its values may point into key, value and mem. */
enum status row_mapping_decode(struct row_mapping *m, struct bytes key, struct bytes value,
                               struct arena *mem, struct err *err) MRD_CHECKED;
/* Returns the decoded row's value for a column of `to`, in that column's type; NULL if it has no
 * source. Another enum is matched by label. */
enum status row_mapping_value(const struct row_mapping *m, size_t column, struct arena *mem,
                              struct datum *out, struct err *err) MRD_CHECKED;

#endif
