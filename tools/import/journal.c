#include "tools/import/journal.h"

#include <inttypes.h>

#include "tools/import/error.h"
#include "tools/import/text.h"

#define SOURCES        "meridian_import_sources"
#define BATCHES        "meridian_import_batches"
#define STREAM_COLUMNS "table_name text NOT NULL, source text NOT NULL, source_table text NOT NULL"
#define STREAM_KEY     "table_name, source, source_table"

enum { REJECTED_BYTES_MAX = 1 << 20 };

static const char start_over[] = "To start over, empty the table with TRUNCATE.";

enum status journal_create(struct mrd_conn *c, const struct import_plan *p, struct err *err)
{
    return destination_run(
        c, err,
        "CREATE TABLE IF NOT EXISTS %s." SOURCES " (" STREAM_COLUMNS ", settings text NOT NULL,"
        " PRIMARY KEY (" STREAM_KEY "));"
        "CREATE TABLE IF NOT EXISTS %s." BATCHES " (" STREAM_COLUMNS ", batch bigint NOT NULL,"
        " source_checksum bigint NOT NULL, loaded bigint NOT NULL, loaded_checksum bigint NOT NULL,"
        " rejected bigint NOT NULL, PRIMARY KEY (" STREAM_KEY ", batch));"
        "CREATE TABLE IF NOT EXISTS %s." JOURNAL_REJECTS " (" STREAM_COLUMNS ","
        " source_row bigint NOT NULL, source_line bigint, reason text NOT NULL, detail text,"
        " data text NOT NULL, PRIMARY KEY (" STREAM_KEY ", source_row))",
        p->sql_schema, p->sql_schema, p->sql_schema);
}

static const char *literal(struct arena *mem, const char *text)
{
    return text != NULL ? text_quoted(mem, '\'', text) : "NULL";
}

static const char *stream_values(struct arena *mem, const struct stream *s)
{
    return arena_printf(mem, "%s, %s, %s", literal(mem, s->table->name),
                        literal(mem, s->source->name), literal(mem, s->name));
}

static const char *stream_condition(struct arena *mem, const struct stream *s)
{
    return arena_printf(mem, "table_name = %s AND source = %s AND source_table = %s",
                        literal(mem, s->table->name), literal(mem, s->source->name),
                        literal(mem, s->name));
}

/* Describes the flags that decide what a stream's rows become. */
static const char *stream_settings(struct arena *mem, const struct stream *s)
{
    const struct import_options *o = s->source->options;
    const char *text = "";

    if (o->shard_column != NULL)
        text = arena_printf(mem, " --shard-column %s, as source %d", o->shard_column,
                            s->source->shard);
    if (s->source->type != &source_type_csv && o->latin1_as_utf8)
        text = arena_printf(mem, " --latin1-as-utf8%s", text);
    if (s->source->type == &source_type_csv && o->null_text[0] != '\0')
        text = arena_printf(mem, " --null %s%s", o->null_text, text);
    if (s->source->type == &source_type_csv && o->encoding != NULL)
        text = arena_printf(mem, " --encoding %s%s", o->encoding, text);
    return text + (text[0] == ' ');
}

/* A source that reappeared under another name would be loaded twice, so none may be missing. */
static enum status check_recorded_stream(const struct import_plan *p, const struct target_table *t,
                                         struct mrd_rows *record, struct arena *mem,
                                         struct err *err)
{
    const char *source = mrd_get_text(record, 0), *name = mrd_get_text(record, 1);
    const char *settings = mrd_get_text(record, 2);

    for (size_t i = 0; i < p->streams.n; i++) {
        const struct stream *s = &p->streams.items[i];

        if (s->table != t || strcmp(s->source->name, source) != 0 || strcmp(s->name, name) != 0)
            continue;
        if (strcmp(stream_settings(mem, s), settings) == 0)
            return ST_OK;
        (void)import_error(err, "its import from %s began with other flags", source);
        (void)err_detail(err, "They were: %s.", settings[0] != '\0' ? settings : "the defaults");
        return err_hint(err, "Use the same flags and order of sources. %s", start_over);
    }
    (void)import_error(err, "it was imported from %s, table %s, which is not among the sources",
                       source, name);
    return err_hint(err, "List all earlier sources under the same names. %s", start_over);
}

static enum status check_recorded_streams(struct mrd_conn *c, const struct import_plan *p,
                                          const struct target_table *t, struct arena *mem,
                                          struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(c, &rows, err,
                                       "SELECT source, source_table, settings FROM %s." SOURCES
                                       " WHERE table_name = %s",
                                       p->sql_schema, literal(mem, t->name));

    if (st == ST_OK && mrd_count(rows) == 0) {
        (void)import_error(err, "it already has rows that were not imported");
        st = err_hint(err, "Import into an empty table, or add rows with \\copy in meridian sql.");
    }
    while (st == ST_OK && mrd_next(rows) == MRD_OK)
        st = check_recorded_stream(p, t, rows, mem, err);
    mrd_rows_close(rows);
    return st;
}

enum status journal_register(struct mrd_conn *c, const struct import_plan *p,
                             const struct target_table *t, struct err *err)
{
    static const char *const tables[] = {SOURCES, BATCHES, JOURNAL_REJECTS};
    struct buf values = {0};
    struct arena mem;
    int64_t has_rows;
    enum status st;

    arena_init(&mem, 0);
    TRY(destination_integer(c, &has_rows, err, "SELECT 1 FROM %s LIMIT 1", t->sql_name));
    if (has_rows)
        TRY(check_recorded_streams(c, p, t, &mem, err));
    for (size_t i = 0; !has_rows && i < sizeof tables / sizeof tables[0]; i++)
        TRY(destination_run(c, err, "DELETE FROM %s.%s WHERE table_name = %s", p->sql_schema,
                            tables[i], literal(&mem, t->name)));
    for (size_t i = 0; i < p->streams.n; i++) {
        const struct stream *s = &p->streams.items[i];

        if (s->table == t)
            buf_printf(&values, "%s(%s, %s)", values.len > 0 ? ", " : "", stream_values(&mem, s),
                       literal(&mem, stream_settings(&mem, s)));
    }
    TRY(destination_run(c, err, "INSERT INTO %s." SOURCES " VALUES %s ON CONFLICT DO NOTHING",
                        p->sql_schema, text_of(&values)));
out:
    buf_fini(&values);
    arena_fini(&mem);
    return st;
}

enum status journal_read_totals(struct mrd_conn *c, const struct import_plan *p,
                                struct target_table *t, struct err *err)
{
    struct mrd_rows *rows;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = destination_query(c, &rows, err,
                           "SELECT sum(loaded)::bigint, sum(rejected)::bigint,"
                           " (sum(loaded_checksum) %% 18446744073709551616)::text"
                           " FROM %s." BATCHES " WHERE table_name = %s",
                           p->sql_schema, literal(&mem, t->name));
    if (st == ST_OK && mrd_next(rows) == MRD_OK) {
        t->n_loaded = mrd_get_int64(rows, 0);
        t->n_rejected = mrd_get_int64(rows, 1);
        t->checksum = strtoull(mrd_get_text(rows, 2), NULL, 10); /* a negative sum wraps */
    }
    mrd_rows_close(rows);
    arena_fini(&mem);
    return st;
}

enum status journal_source_changed(const struct stream *s, int64_t row, struct err *err)
{
    (void)import_error(err, "table %s differs from what was imported, at or after row %" PRId64,
                       s->name, row);
    (void)err_hint(err,
                   "A source must not change during an import. To start over, empty table %s "
                   "with TRUNCATE.",
                   s->table->name);
    return err_context(err, "%s", s->source->name);
}

enum status journal_find_batch(struct mrd_conn *c, const struct import_plan *p,
                               const struct batch *b, struct err *err)
{
    struct mrd_rows *rows;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(destination_query(
        c, &rows, err, "SELECT source_checksum FROM %s." BATCHES " WHERE %s AND batch = %" PRId64,
        p->sql_schema, stream_condition(&mem, b->stream), b->number));
    if (mrd_next(rows) != MRD_OK)
        st = ST_NOTFOUND;
    else if ((uint64_t)mrd_get_int64(rows, 0) != b->source_checksum)
        st = journal_source_changed(b->stream, b->first_row, err);
out:
    mrd_rows_close(rows);
    arena_fini(&mem);
    return st;
}

static void put_reject(struct buf *values, struct batch *b, size_t i, const char *stream)
{
    const struct batch_row *row = &b->rows.items[i];
    struct bytes data = bytes_of(b->text.ptr + row->offset, row->len - 1);

    if (data.len > REJECTED_BYTES_MAX)
        data.len = text_valid_length(bytes_of(data.ptr, REJECTED_BYTES_MAX));
    buf_printf(values, "%s(%s, %" PRId64 ", nullif(%" PRId64 ", 0), %s, %s, ",
               values->len > 0 ? ", " : "", stream, b->first_row + (int64_t)i, row->line,
               literal(&b->mem, row->reason), literal(&b->mem, row->detail));
    text_put_quoted(values, '\'', arena_strndup(&b->mem, (const char *)data.ptr, data.len));
    buf_put_u8(values, ')');
}

enum status journal_add_batch(struct mrd_conn *c, const struct import_plan *p, struct batch *b,
                              struct err *err)
{
    const char *stream = stream_values(&b->mem, b->stream);
    struct buf rejects = {0};
    uint64_t checksum = 0;
    size_t n_loaded = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < b->rows.n; i++) {
        if (b->rows.items[i].reason != NULL) {
            put_reject(&rejects, b, i, stream);
        } else {
            checksum += b->rows.items[i].hash;
            n_loaded++;
        }
    }
    if (rejects.len > 0)
        TRY(destination_run(c, err, "INSERT INTO %s." JOURNAL_REJECTS " VALUES %s", p->sql_schema,
                            text_of(&rejects)));
    TRY(destination_run(c, err,
                        "INSERT INTO %s." BATCHES " VALUES (%s, %" PRId64 ", '%" PRId64
                        "', %zu, '%" PRId64 "', %zu)",
                        p->sql_schema, stream, b->number, (int64_t)b->source_checksum, n_loaded,
                        (int64_t)checksum, b->rows.n - n_loaded));
out:
    buf_fini(&rejects);
    return st;
}

enum status journal_check_end(struct mrd_conn *c, const struct import_plan *p,
                              const struct stream *s, struct err *err)
{
    struct arena mem;
    int64_t has_more;
    enum status st;

    arena_init(&mem, 0);
    st = destination_integer(
        c, &has_more, err, "SELECT 1 FROM %s." BATCHES " WHERE %s AND batch >= %" PRId64 " LIMIT 1",
        p->sql_schema, stream_condition(&mem, s), s->n_batches);
    arena_fini(&mem);
    return st == ST_OK && has_more ? journal_source_changed(s, s->n_rows + 1, err) : st;
}

enum status journal_query_rejects(struct mrd_conn *c, const struct import_plan *p,
                                  const struct target_table *t, int limit,
                                  struct mrd_rows **out_rows, struct err *err)
{
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = destination_query(c, out_rows, err,
                           "SELECT source, source_table, source_row, source_line, reason"
                           " FROM %s." JOURNAL_REJECTS " WHERE table_name = %s"
                           " ORDER BY " STREAM_KEY ", source_row LIMIT %d",
                           p->sql_schema, literal(&mem, t->name), limit);
    arena_fini(&mem);
    return st;
}
