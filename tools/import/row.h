/*
 * row.h - one row as a source delivers it, before any conversion.
 */
#ifndef MRD_TOOLS_IMPORT_ROW_H
#define MRD_TOOLS_IMPORT_ROW_H

#include "base/arena.h"
#include "base/array.h"
#include "base/bytes.h"

/* Twice the server's limit for a row, because files may hold binary values in hexadecimal. */
enum { ROW_BYTES_MAX = 16 << 20, ROW_FIELDS_MAX = 4096 };

enum charset { CHARSET_UTF8, CHARSET_LATIN1, CHARSET_BINARY, CHARSET_OTHER };

enum field_form {
    FIELD_NULL,
    FIELD_STRING, /* in the row's character set, unless the column is binary */
    FIELD_UTF8,   /* a string that names this character set */
    FIELD_NUMBER, /* an unquoted number of a dump */
    FIELD_BINARY  /* the bytes that the column stores */
};

struct field {
    enum field_form form;
    size_t offset, len; /* in row.data */
};

struct row {
    /* The source table's name, then the names of the fields, each with a terminating zero. Without
     * field names, the fields are the table's columns in order. */
    struct buf header;
    struct buf data;
    struct {
        ARRAY_OF(struct field)
    } fields;
    enum charset charset;
    int64_t line;    /* where the row begins in its file; 0 for a server */
    bool oversized;  /* values beyond ROW_BYTES_MAX were left out */
    bool unmappable; /* the source has replaced a character that Unicode lacks by "?" */
};

static inline void row_reset(struct row *row, int64_t line)
{
    buf_reset(&row->data);
    (void)buf_reserve(&row->data, 1);
    row->fields.n = 0;
    row->line = line;
    row->oversized = row->unmappable = false;
}

static inline void row_add(struct row *row, enum field_form form, struct bytes value)
{
    if (row->data.len + value.len > ROW_BYTES_MAX) {
        row->oversized = true;
        value.len = 0;
    }
    *ARRAY_PUSH(&row->fields) = (struct field){form, row->data.len, value.len};
    buf_put(&row->data, value.ptr, value.len);
}

static inline struct bytes row_value(const struct row *row, size_t i)
{
    return bytes_of(row->data.ptr + row->fields.items[i].offset, row->fields.items[i].len);
}

/* Returns a copy of field i with a terminating zero; "" if the row has no such field. */
static inline const char *row_text(const struct row *row, size_t i, struct arena *mem)
{
    struct bytes value = i < row->fields.n ? row_value(row, i) : bytes_str("");

    return arena_strndup(mem, (const char *)value.ptr, value.len);
}

static inline void row_add_name(struct row *row, const char *name)
{
    buf_put(&row->header, name, strlen(name) + 1);
}

static inline void row_fini(struct row *row)
{
    buf_fini(&row->header);
    buf_fini(&row->data);
    ARRAY_FINI(&row->fields);
}

#endif
