/*
 * source_csv.c - reads CSV as in RFC 4180, with any delimiter and any kind of line end.
 */
#include "tools/import/source.h"

#include <inttypes.h>

#include "base/check.h"
#include "tools/import/error.h"
#include "tools/import/scanner.h"
#include "tools/import/text.h"

enum { LOOKAHEAD_BYTES_MAX = 1 << 16 };

struct csv {
    struct scanner in;
    const struct source *source;
    int delimiter;
    size_t n_columns; /* 0 until the header is read */
    struct buf field;
    bool has_first_line, ends_in_delimiter; /* if the first line does, all must */
};

static bool is_line_end(int c)
{
    return c == '\n' || c == '\r' || c == EOF;
}

static void skip_line_end(struct scanner *in)
{
    if (scanner_peek(in, 0) == '\r')
        in->at++;
    if (scanner_peek(in, 0) == '\n')
        in->at++;
    in->line++;
}

/* Returns the candidate that occurs most often outside quotes in the first line. */
static int detect_delimiter(struct scanner *in)
{
    static const char candidates[] = ",\t;|";
    size_t counts[sizeof candidates] = {0}, best = 0;
    bool quoted = false;

    for (size_t i = 0; i < LOOKAHEAD_BYTES_MAX; i++) {
        int c = scanner_peek(in, i);
        const char *found = memchr(candidates, c, sizeof candidates - 1);

        if (c == EOF || (!quoted && is_line_end(c)))
            break;
        quoted ^= c == '"';
        if (!quoted && found != NULL && ++counts[found - candidates] > counts[best])
            best = (size_t)(found - candidates);
    }
    return candidates[best];
}

/* Moves bytes to the field, up to the first line end or `stop`. Returns that byte, or EOF. */
static int read_until(struct csv *c, int stop)
{
    struct scanner *in = &c->in;

    while (scanner_peek(in, 0) != EOF) {
        const uint8_t *p = in->at;

        while (p < in->end && *p != stop && *p != '\n' && *p != '\r')
            p++;
        if (c->field.len <= ROW_BYTES_MAX)
            buf_put(&c->field, in->at, (size_t)(p - in->at));
        in->at = p;
        if (p < in->end)
            return *p;
    }
    return EOF;
}

static enum status read_quoted(struct csv *c, struct err *err)
{
    struct scanner *in = &c->in;
    int64_t line = in->line;
    int next;

    in->at++;
    while ((next = read_until(c, '"')) != EOF) {
        in->at++;
        if (next == '"' && scanner_peek(in, 0) != '"')
            break;
        in->at += next == '"';
        in->line += next == '\n' || (next == '\r' && scanner_peek(in, 0) != '\n');
        if (c->field.len <= ROW_BYTES_MAX)
            buf_put_u8(&c->field, (uint8_t)next);
    }
    if (next == EOF) {
        (void)import_error(
            err, "the file ends inside the quoted field that begins on line %" PRId64, line);
        return err_hint(err, "The file is truncated, or a closing quote is missing.");
    }
    if (scanner_peek(in, 0) == c->delimiter || is_line_end(scanner_peek(in, 0)))
        return ST_OK;
    (void)import_error(err, "line %" PRId64 ": text follows the closing quote of a field",
                       in->line);
    return err_hint(err, "A quote inside a quoted field must be doubled. Check --delimiter too.");
}

static enum status read_field(struct csv *c, struct row *row, struct err *err)
{
    bool quoted = scanner_peek(&c->in, 0) == '"', is_null;
    struct bytes value;

    buf_reset(&c->field);
    if (!quoted)
        (void)read_until(c, c->delimiter);
    else if (read_quoted(c, err) != ST_OK)
        return err->st;
    if (row->fields.n == ROW_FIELDS_MAX)
        return import_error(err, "line %" PRId64 " has more than %d fields", row->line,
                            ROW_FIELDS_MAX);
    value = buf_bytes(&c->field);
    if (value.len <= ROW_BYTES_MAX && text_valid_length(value) != value.len) {
        (void)import_error(err, "line %" PRId64 ": field %zu %s", row->line, row->fields.n + 1,
                           value.ptr[text_valid_length(value)] == 0 ? "contains a zero byte"
                                                                    : "is not valid UTF-8");
        return err_hint(err, "Specify the file's encoding, such as --encoding windows-1252.");
    }
    is_null = !quoted && bytes_eq(value, bytes_str(c->source->options->null_text));
    row_add(row, is_null ? FIELD_NULL : FIELD_STRING, value);
    return ST_OK;
}

static void skip_blank_lines(struct scanner *in)
{
    for (;;) {
        size_t n = 0;

        while (n < LOOKAHEAD_BYTES_MAX - 1 && scanner_peek(in, n) == ' ')
            n++;
        if (!is_line_end(scanner_peek(in, n)))
            return;
        in->at += n;
        if (scanner_peek(in, 0) == EOF)
            return;
        skip_line_end(in);
    }
}

/* A blank line is a record only if there is a single column. */
static enum status read_record(struct csv *c, struct row *row, struct err *err)
{
    struct scanner *in = &c->in;
    enum status st;

    if (c->n_columns != 1)
        skip_blank_lines(in);
    if (scanner_peek(in, 0) == EOF)
        return scanner_status(in, err) != ST_OK ? err->st : ST_NOTFOUND;
    if (c->delimiter == 0)
        c->delimiter = detect_delimiter(in);
    row_reset(row, in->line);
    while ((st = read_field(c, row, err)) == ST_OK && scanner_peek(in, 0) == c->delimiter)
        in->at++;
    if (scanner_peek(in, 0) == EOF && scanner_status(in, err) != ST_OK)
        return err->st;
    if (st == ST_OK)
        skip_line_end(in);
    return st;
}

/* Removes the empty field after a delimiter that ends the line. */
static enum status drop_last_field(struct csv *c, struct row *row, struct err *err)
{
    bool is_empty = row->fields.n > 1 && row_value(row, row->fields.n - 1).len == 0;

    if (!c->has_first_line)
        c->ends_in_delimiter = is_empty && row->fields.n > c->n_columns;
    c->has_first_line = true;
    if (c->ends_in_delimiter && !is_empty)
        return import_error(err, "line %" PRId64 " does not end in a delimiter like the first one",
                            row->line);
    row->fields.n -= c->ends_in_delimiter;
    return ST_OK;
}

static enum status add_column(struct csv *c, struct row *row, struct bytes name, struct err *err)
{
    name = text_trim(name);
    c->n_columns++;
    if (name.len == 0) {
        (void)import_error(err, "column %zu has no name", c->n_columns);
        return err_hint(err, "The first line must name all columns, unless --columns does.");
    }
    buf_put(&row->header, name.ptr, name.len);
    buf_put_u8(&row->header, 0);
    return ST_OK;
}

static enum status read_header(struct csv *c, struct row *row, struct err *err)
{
    const char *list = c->source->options->columns;
    enum status st = ST_OK;

    row_add_name(row, c->source->stem);
    if (list != NULL) {
        do {
            size_t len = strcspn(list, ",");

            st = add_column(c, row, bytes_of(list, len), err);
            list += len;
        } while (st == ST_OK && *list++ != '\0');
        return st;
    }
    /* Excel's way to declare the delimiter. */
    if (scanner_starts_with(&c->in, "sep=") && is_line_end(scanner_peek(&c->in, 5)) &&
        scanner_peek(&c->in, 4) != EOF) {
        c->delimiter = c->in.at[4];
        c->in.at += 5;
    }
    st = read_record(c, row, err);
    if (st == ST_NOTFOUND)
        return import_error(err, "the file is empty");
    if (st == ST_OK)
        st = drop_last_field(c, row, err);
    for (size_t i = 0; st == ST_OK && i < row->fields.n; i++)
        st = add_column(c, row, row_value(row, i), err);
    return st;
}

static enum status csv_next(void *reader, struct row *row, struct err *err)
{
    struct csv *c = reader;
    enum status st = c->n_columns == 0 ? read_header(c, row, err) : ST_OK;

    if (st == ST_OK)
        st = read_record(c, row, err);
    if (st == ST_OK)
        st = drop_last_field(c, row, err);
    if (st != ST_OK || row->fields.n == c->n_columns)
        return st;
    (void)import_error(err, "line %" PRId64 " has %zu fields, but the header has %zu", row->line,
                       row->fields.n, c->n_columns);
    return err_hint(err, "Remove titles, comments and totals, quote values that contain the "
                         "delimiter, and check --delimiter. A short last line means truncation.");
}

static enum status csv_open(const struct source *source, const char *name,
                            const struct source_table *definition, void **out_reader,
                            struct err *err)
{
    struct csv *c = xcalloc(1, sizeof *c);

    (void)name;
    (void)definition;
    c->source = source;
    c->delimiter = (uint8_t)source->options->delimiter;
    *out_reader = c;
    return scanner_open(&c->in, source->name, source->options->encoding, err);
}

static void csv_close(void *reader)
{
    struct csv *c = reader;

    scanner_close(&c->in);
    buf_fini(&c->field);
    free(c);
}

static enum status csv_describe(const struct source *source, struct schema *schema, struct err *err)
{
    struct source_table *table = schema_table(schema, source->stem);
    struct row row = {0};
    void *reader;
    enum status st = csv_open(source, NULL, NULL, &reader, err);

    while (st == ST_OK && (st = csv_next(reader, &row, err)) == ST_OK)
        table->n_rows++;
    for (size_t at = strlen(source->stem) + 1; st == ST_NOTFOUND && at < row.header.len;) {
        const char *name = arena_strdup(&schema->mem, (const char *)row.header.ptr + at);

        *ARRAY_PUSH(&table->columns) = (struct source_column){.name = name};
        at += strlen(name) + 1;
    }
    row_fini(&row);
    csv_close(reader);
    return st == ST_NOTFOUND ? ST_OK : st;
}

const struct source_type source_type_csv = {
    .describe = csv_describe, .open = csv_open, .next = csv_next, .close = csv_close};
