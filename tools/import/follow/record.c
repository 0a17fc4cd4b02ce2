#include "tools/import/follow/record.h"

#include "base/check.h"
#include "tools/import/error.h"
#include "tools/import/follow/json_expression.h"
#include "tools/import/text.h"

enum status record_from_source(const struct followed_table *t, const struct row *row,
                               struct convert_scratch *scratch, struct arena *mem,
                               const char ***out, struct err *err)
{
    const char **record = arena_alloc(mem, t->target->n_columns * sizeof *record);
    size_t first = t->shard != NULL;
    enum status st = ST_OK;

    ASSERT(first + row->fields.n == t->target->n_columns);
    if (row->oversized || row->unmappable)
        return import_error(err, "table %s: a row %s", t->definition->name,
                            row->oversized ? "is larger than 8 MiB"
                                           : "has bytes that are no characters");
    record[0] = t->shard;
    for (size_t i = 0; i < row->fields.n; i++) {
        const struct target_column *c = &t->target->columns[first + i];
        uint64_t hash = 0;
        struct converted v = convert_value(&c->conversion, row->fields.items[i].form, CHARSET_UTF8,
                                           row_value(row, i), scratch, &hash);

        if (v.problem != NULL && st == ST_OK)
            st = import_error(err, "table %s: column %s: %s", t->definition->name, c->name,
                              v.problem);
        record[first + i] = v.is_null || v.problem != NULL
                                ? NULL
                                : arena_strndup(mem, (const char *)v.text.ptr, v.text.len);
    }
    *out = record;
    if (st == ST_OK)
        return st;
    (void)err_detail(err, "Its key is %s.", record_key_text(t, record, mem));
    return err_hint(err,
                    "Change the column in Meridian; or correct the row at the source, and follow "
                    "with --recopy %s.",
                    t->definition->name);
}

const char **record_from_destination(const struct followed_table *t, struct mrd_rows *rows,
                                     struct arena *mem)
{
    const char **record = arena_alloc(mem, t->target->n_columns * sizeof *record);

    for (size_t i = 0; i < t->target->n_columns; i++)
        record[i] = mrd_is_null(rows, i) ? NULL
                                         : value_from_server(t->target->columns[i].conversion.type,
                                                             mrd_get_text(rows, i), mem);
    return record;
}

size_t record_column(const struct followed_table *t, const char *source_name)
{
    const struct source_column *c = source_table_column(t->definition, source_name);

    ASSERT(c != NULL);
    return (size_t)(c - t->definition->columns.items) + (t->shard != NULL);
}

uint64_t record_hash_value(const struct followed_table *t, const char **record, size_t column,
                           uint64_t seed)
{
    struct value_type type = t->target->columns[column].conversion.type;

    if (record[column] == NULL)
        value_hash_null(&seed);
    else if (value_hash(type, bytes_str(record[column]), &seed) != NULL)
        seed++; /* No source's value is refused, so this one equals none. */
    return seed;
}

uint64_t record_hash_key(const struct followed_table *t, const char **record)
{
    uint64_t hash = 0;

    for (size_t i = 0; i < t->n_key; i++)
        hash = record_hash_value(t, record, t->key[i], hash);
    return hash;
}

const char *record_key_text(const struct followed_table *t, const char **record, struct arena *mem)
{
    struct buf text = {0};

    for (size_t i = 0; i < t->n_key; i++)
        buf_printf(&text, "%s%s", i > 0 ? ", " : "(", t->target->columns[t->key[i]].name);
    for (size_t i = 0; i < t->n_key; i++)
        buf_printf(&text, "%s%s", i > 0 ? ", " : ") = (",
                   record[t->key[i]] != NULL ? record[t->key[i]] : "NULL");
    buf_put_u8(&text, ')');
    return buf_finish(&text, mem);
}

void record_put_copy_line(struct buf *out, const struct followed_table *t, const char **record)
{
    for (size_t i = 0; i < t->target->n_columns; i++) {
        if (t->target->columns[i].is_generated)
            continue;
        if (record[i] == NULL)
            buf_put_str(out, "\\N");
        else
            text_put_copy_value(out, bytes_str(record[i]));
        buf_put_u8(out, '\t');
    }
    out->ptr[out->len - 1] = '\n';
}

static void put_hex_digits(struct buf *out, const char *text)
{
    buf_put_str(out, "X'");
    for (; *text != '\0'; text++)
        if (hex_value(*text) >= 0)
            buf_put_u8(out, (uint8_t)*text);
    buf_put_u8(out, '\'');
}

/* Hexadecimal strings mean the same in every sql_mode. */
static void put_string(struct buf *out, const char *introducer, struct bytes text)
{
    buf_printf(out, "%sX'", introducer);
    text_put_hex(out, text);
    buf_put_u8(out, '\'');
}

void record_put_source_value(struct buf *out, const struct target_column *c, const char *value)
{
    enum value_kind kind = c->conversion.type.kind;
    bool is_binary = c->conversion.origin == ORIGIN_BINARY;
    bool is_date = kind == VALUE_DATE || kind == VALUE_TIMESTAMP || kind == VALUE_TIMESTAMPTZ;

    if (value == NULL)
        buf_put_str(out, "NULL");
    else if (kind == VALUE_BYTES || (kind == VALUE_UUID && is_binary))
        put_hex_digits(out, value);
    else if (kind == VALUE_BOOLEAN)
        buf_put_str(out, text_in_list(bytes_str(value), "t 1") ? "1" : "0");
    else if (kind == VALUE_BITS && text_consists_of(value, "01"))
        buf_printf(out, "b'%s'", value);
    else if ((kind == VALUE_REAL || kind == VALUE_DOUBLE) &&
             text_consists_of(value, "0123456789.e+-"))
        buf_printf(out, "%.16e", kind == VALUE_REAL ? strtof(value, NULL) : strtod(value, NULL));
    else if (kind == VALUE_NUMBER && text_consists_of(value, "0123456789.-") &&
             !source_column_has_type(c->source, "char varchar enum set"))
        buf_put_str(out, value);
    else if (is_date && strcmp(value, "-infinity") == 0)
        buf_put_str(out, "'0000-00-00'");
    else if ((is_date || kind == VALUE_TIME) && text_consists_of(value, "0123456789.:+- "))
        buf_printf(out, "'%.*s'", (int)strcspn(value, "+"), value); /* both sessions use UTC */
    else if (!source_column_has_type(c->source, "json") || !json_put_exact_expression(out, value))
        put_string(out, is_binary ? "" : "_utf8mb4 ", bytes_str(value));
}

void record_put_destination_keys(struct buf *out, const struct followed_table *t,
                                 const char ***records, size_t n)
{
    if (t->shard == NULL)
        buf_printf(out, "%s AND ", t->owner);
    for (size_t r = 0; r < n; r++) {
        for (size_t i = 0; i < t->n_key; i++) {
            const char *value = records[r][t->key[i]];

            buf_put_str(out, i > 0 ? " AND " : r > 0 ? " OR " : "(");
            text_put_quoted(out, '"', t->target->columns[t->key[i]].name);
            buf_put_str(out, value != NULL ? " = " : " IS NULL");
            if (value != NULL)
                text_put_quoted(out, '\'', value);
        }
    }
    buf_put_u8(out, ')');
}

static void put_comparison(struct buf *out, const struct target_column *c, const char *operator,
                           const char * value)
{
    text_put_quoted(out, '`', c->source->name);
    buf_printf(out, " %s ", operator);
    record_put_source_value(out, c, value);
}

void record_put_source_keys(struct buf *out, const struct followed_table *t, const char ***records,
                            size_t n)
{
    for (size_t r = 0; r < n; r++) {
        for (size_t first = t->shard != NULL, i = first; i < t->n_key; i++) {
            const struct target_column *c = &t->target->columns[t->key[i]];
            const char *value = records[r][t->key[i]];

            buf_put_str(out, i > first ? " AND " : r > 0 ? " OR " : "");
            put_comparison(out, c, "=", value);
            /* The source's collation can equate keys that differ in the destination. */
            if (value != NULL && source_column_has_type(
                                     c->source, "char varchar tinytext text mediumtext longtext")) {
                buf_put_str(out, " AND CAST(CONVERT(");
                text_put_quoted(out, '`', c->source->name);
                put_string(out, " USING utf8mb4) AS BINARY) = ", bytes_str(value));
            }
        }
    }
}

const char *record_source_successors(const struct followed_table *t, const char **record,
                                     struct arena *mem)
{
    const struct source_key *key = source_table_primary_key(t->definition);
    const size_t *columns = t->key + (t->shard != NULL);
    struct buf sql = {0};

    for (size_t i = 0; i < key->parts.n; i++)
        if (key->parts.items[i].prefix > 0 || record[columns[i]] == NULL ||
            !source_column_has_type(
                t->target->columns[columns[i]].source,
                "tinyint smallint mediumint int bigint decimal char varchar binary varbinary "
                "date datetime timestamp uuid"))
            return NULL;
    for (size_t last = 0; last < key->parts.n; last++) {
        for (size_t i = 0; i <= last; i++) {
            const char *after = key->parts.items[i].descending ? "<" : ">";

            buf_put_str(&sql, i > 0 ? " AND " : last > 0 ? " OR " : "");
            put_comparison(&sql, &t->target->columns[columns[i]], i < last ? "=" : after,
                           record[columns[i]]);
        }
    }
    return buf_finish(&sql, mem);
}

enum status records_look_up(struct mrd_conn *c, const struct followed_table *t, const char ***keys,
                            size_t n, struct arena *mem, struct records *out, struct err *err)
{
    struct buf condition = {0};
    struct mrd_rows *rows;
    enum status st;

    record_put_destination_keys(&condition, t, keys, n);
    st = destination_query(c, &rows, err, "SELECT %s FROM %s WHERE %s", t->target->column_list,
                           t->target->sql_name, text_of(&condition));
    while (st == ST_OK && mrd_next(rows) == MRD_OK)
        *ARRAY_PUSH(out) = record_from_destination(t, rows, mem);
    mrd_rows_close(rows);
    buf_fini(&condition);
    return destination_hide_values(st, err);
}
