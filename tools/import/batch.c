#include "tools/import/batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

#include "tools/import/error.h"
#include "tools/import/text.h"

void batch_init(struct batch *b)
{
    *b = (struct batch){0};
    arena_init(&b->mem, 0);
}

void batch_fini(struct batch *b)
{
    buf_fini(&b->text);
    ARRAY_FINI(&b->rows);
    arena_fini(&b->mem);
}

void batch_reader_close(struct batch_reader *r)
{
    if (r->source_reader != NULL)
        r->streams->source->type->close(r->source_reader);
    r->source_reader = NULL;
    r->ended = true;
    row_fini(&r->row);
    buf_fini(&r->header);
    ARRAY_FINI(&r->field_of);
    convert_scratch_fini(&r->scratch);
}

/* Maps the field names that follow the table's name in the row header to columns. */
static enum status map_named_fields(struct batch_reader *r, const char *name, struct err *err)
{
    const struct source_table *definition = r->stream->table->definition;
    const char *end = (const char *)r->header.ptr + r->header.len;

    for (size_t i = 0; i < definition->columns.n; i++)
        r->field_of.items[i] = SIZE_MAX;
    for (r->n_fields = 0; name < end; name += strlen(name) + 1) {
        const struct source_column *c = source_table_column(definition, name);

        if (c == NULL || r->field_of.items[c - definition->columns.items] != SIZE_MAX)
            return import_error(err,
                                "line %" PRId64 ": column %s of table %s is unknown or repeated",
                                r->row.line, name, r->stream->name);
        r->field_of.items[c - definition->columns.items] = r->n_fields++;
    }
    for (size_t i = 0; i < definition->columns.n; i++) {
        const struct source_column *c = &definition->columns.items[i];

        if (r->field_of.items[i] != SIZE_MAX || c->generated)
            continue;
        (void)import_error(err, "line %" PRId64 ": the INSERT omits column %s of table %s",
                           r->row.line, c->name, r->stream->name);
        return err_hint(err, "Run the file in MySQL, and import from there.");
    }
    return ST_OK;
}

static enum status map_header(struct batch_reader *r, struct err *err)
{
    const char *table;

    buf_assign(&r->header, buf_bytes(&r->row.header));
    table = (const char *)r->header.ptr;
    r->stream = NULL;
    for (size_t i = 0; i < r->n_streams && r->stream == NULL; i++)
        if (strcmp(r->streams[i].name, table) == 0)
            r->stream = &r->streams[i];
    if (r->stream == NULL)
        return ST_OK;
    r->n_fields = r->stream->table->definition->columns.n;
    ARRAY_RESERVE(&r->field_of, r->n_fields);
    if (r->header.len > strlen(table) + 1)
        return map_named_fields(r, table + strlen(table) + 1, err);
    for (size_t i = 0; i < r->n_fields; i++)
        r->field_of.items[i] = r->stream->columns != NULL ? r->stream->columns[i].position : i;
    return ST_OK;
}

/* Converts the value of the definition's column i. */
static struct converted convert_field(struct batch_reader *r, const struct target_column *column,
                                      size_t i, uint64_t *io_hash)
{
    size_t field = r->field_of.items[i];
    struct conversion how = column->conversion;

    if (field == SIZE_MAX) {
        value_hash_null(io_hash);
        return (struct converted){.is_null = true,
                                  .rule = column->is_generated ? RULE_GENERATED_VALUE_COMPUTED
                                                               : RULE_GENERATED_VALUE_ABSENT};
    }
    if (r->stream->columns != NULL)
        how.column_charset = r->stream->columns[i].charset;
    return convert_value(&how, r->row.fields.items[field].form, r->row.charset,
                         row_value(&r->row, field), &r->scratch, io_hash);
}

static void add_row(struct batch_reader *r, struct batch *b)
{
    struct target_table *table = r->stream->table;
    struct batch_row row = {.offset = b->text.len, .line = r->row.line};
    size_t n_added = table->n_columns - table->definition->columns.n;

    if (r->row.oversized)
        row.reason = "the row is larger than 8 MiB";
    if (r->row.unmappable)
        row.reason = "a text has bytes that are no characters in its column's character set";
    if (n_added > 0) {
        char shard[16];

        (void)snprintf(shard, sizeof shard, "%d", r->stream->source->shard);
        (void)value_hash(table->columns[0].conversion.type, bytes_str(shard), &row.hash);
        buf_put(&b->text, shard, strlen(shard));
        buf_put_u8(&b->text, '\t');
    }
    for (size_t i = n_added; i < table->n_columns; i++) {
        struct target_column *column = &table->columns[i];
        struct converted v = convert_field(r, column, i - n_added, &row.hash);

        if (!column->is_generated) {
            if (v.is_null)
                buf_put(&b->text, "\\N", 2);
            else
                text_put_copy_value(&b->text, v.text);
            buf_put_u8(&b->text, '\t');
        }
        if (v.problem != NULL && row.reason == NULL)
            row.reason = arena_printf(&b->mem, "column %s: %s", column->name, v.problem);
        if (v.rule != RULE_NONE && r->counts_rules)
            column->n_converted[v.rule]++;
    }
    b->text.len -= b->text.len > row.offset; /* the last separator */
    buf_put_u8(&b->text, '\n');
    row.len = b->text.len - row.offset;
    *ARRAY_PUSH(&b->rows) = row;
}

/* Leaves the next row of a selected table in r->row. */
static enum status next_row(struct batch_reader *r, struct err *err)
{
    const struct source *source = r->streams->source;
    enum status st = ST_OK;

    if (r->source_reader == NULL)
        TRY(source->type->open(source, r->streams->name, r->streams->table->definition,
                               &r->source_reader, err));
    do {
        TRY(source->type->next(r->source_reader, &r->row, err));
        if (!bytes_eq(buf_bytes(&r->header), buf_bytes(&r->row.header)))
            TRY(map_header(r, err));
    } while (r->stream == NULL);
    if (r->row.fields.n != r->n_fields)
        return import_error(err, "line %" PRId64 ": the row has %zu values for %zu columns",
                            r->row.line, r->row.fields.n, r->n_fields);
out:
    return st;
}

enum status batch_read(struct batch_reader *r, struct batch *b, struct err *err)
{
    enum status st = r->ended ? ST_NOTFOUND : ST_OK;

    buf_reset(&b->text);
    arena_reset(&b->mem);
    b->rows.n = 0;
    while (st == ST_OK && b->rows.n < BATCH_ROWS_MAX && b->text.len < BATCH_BYTES_MAX) {
        if (!r->row_pending && (st = next_row(r, err)) != ST_OK)
            break;
        r->row_pending = b->rows.n > 0 && r->stream != b->stream;
        if (r->row_pending)
            break;
        b->stream = r->stream;
        add_row(r, b);
    }
    if (st != ST_OK)
        batch_reader_close(r);
    if (st != ST_OK && st != ST_NOTFOUND)
        return err_context(err, "%s", r->streams->source->name);
    if (b->rows.n == 0)
        return ST_NOTFOUND;
    b->number = b->stream->n_batches++;
    b->first_row = b->stream->n_rows + 1;
    b->stream->n_rows += (int64_t)b->rows.n;
    b->source_checksum = XXH3_64bits(b->text.ptr, b->text.len);
    return ST_OK;
}
