/*
 * binlog_value.h - turns a value of the binary log into the text that a query would return.
 * Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_BINLOG_VALUE_H
#define MRD_TOOLS_IMPORT_FOLLOW_BINLOG_VALUE_H

#include "tools/import/schema.h"

/* The servers' codes of column types. */
enum binlog_type {
    TYPE_TINY = 1,
    TYPE_SHORT = 2,
    TYPE_LONG = 3,
    TYPE_FLOAT = 4,
    TYPE_DOUBLE = 5,
    TYPE_OLD_TIMESTAMP = 7,
    TYPE_LONGLONG = 8,
    TYPE_INT24 = 9,
    TYPE_DATE = 10,
    TYPE_OLD_TIME = 11,
    TYPE_OLD_DATETIME = 12,
    TYPE_YEAR = 13,
    TYPE_VARCHAR = 15,
    TYPE_BIT = 16,
    TYPE_TIMESTAMP = 17,
    TYPE_DATETIME = 18,
    TYPE_TIME = 19,
    TYPE_TYPED_ARRAY = 20,
    TYPE_VECTOR = 242,
    TYPE_JSON = 245,
    TYPE_DECIMAL = 246,
    TYPE_ENUM = 247,
    TYPE_SET = 248,
    TYPE_BLOB = 252,
    TYPE_STRING = 254,
    TYPE_GEOMETRY = 255
};

struct binlog_column {
    unsigned type;
    /* Bytes of a value or of its length, or the most bytes of a string. Digits of a DECIMAL. */
    unsigned size;
    unsigned scale;       /* digits after the point */
    struct bytes *labels; /* in the column's character set; NULL if the log has none */
    size_t n_labels;
};

struct binlog_value {
    enum field_form form;
    struct bytes text;   /* in the input or in the scratch buffer */
    const char *problem; /* why it cannot be decoded, or NULL */
};

/* Reads a column's part of the metadata of a table map. */
void binlog_column_init(struct binlog_column *c, unsigned type, struct rd *metadata);
/* Reads a value that is not NULL. `column` is NULL for a hidden one, which is only skipped. */
struct binlog_value binlog_value_read(struct rd *r, const struct binlog_column *c,
                                      const struct source_table *table,
                                      const struct source_column *column, struct buf *scratch);

/* Appends a packed DECIMAL. Sets r->bad if it is malformed. */
void binlog_put_decimal(struct buf *out, struct rd *r, unsigned digits, unsigned scale);
/* Append a time or date of the servers' packed form: fields above bit 24, microseconds below. */
void binlog_put_time(struct buf *out, int64_t packed, unsigned scale);
void binlog_put_datetime(struct buf *out, uint64_t packed, unsigned scale);
/* Appends MySQL's binary JSON as MySQL prints it. Returns false if it is malformed. */
bool binlog_put_json(struct buf *out, struct bytes document);

#endif
