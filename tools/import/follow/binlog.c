#include "tools/import/follow/binlog.h"

#include <zlib.h>

#include "tools/import/error.h"
#include "tools/import/text.h"

enum event_type {
    QUERY = 2,
    STOP = 3,
    ROTATE = 4,
    INTVAR = 5,
    RAND = 13,
    USER_VAR = 14,
    FORMAT_DESCRIPTION = 15,
    XID = 16,
    BEGIN_LOAD_QUERY = 17,
    TABLE_MAP = 19,
    WRITE_ROWS_V1 = 23,
    DELETE_ROWS_V1 = 25,
    INCIDENT = 26,
    HEARTBEAT = 27,
    ROWS_QUERY = 29,
    WRITE_ROWS = 30,
    DELETE_ROWS = 32,
    MYSQL_GTID = 33,
    ANONYMOUS_GTID = 34,
    PREVIOUS_GTIDS = 35,
    TRANSACTION_CONTEXT = 36,
    VIEW_CHANGE = 37,
    XA_PREPARE = 38,
    PARTIAL_UPDATE_ROWS = 39,
    TRANSACTION_PAYLOAD = 40,
    HEARTBEAT_V2 = 41,
    TAGGED_GTID = 42,
    ANNOTATE_ROWS = 160,
    BINLOG_CHECKPOINT = 161,
    MARIADB_GTID = 162,
    GTID_LIST = 163,
    START_ENCRYPTION = 164,
    QUERY_COMPRESSED = 165,
    LAST_ROWS_COMPRESSED = 171
};

enum {
    HEADER_BYTES = 19,
    CHECKSUM_BYTES = 4,
    TABLE_ID_BYTES = 6,
    EVENT_IS_IGNORABLE = 0x80,
    GTID_IS_STANDALONE = 1,
    ROWS_END_STATEMENT = 1,
    ROWS_SKIP_FOREIGN_KEYS = 2,
    ROWS_INCLUDE_CASCADES = 16, /* since MySQL 9.6 */
    METADATA_SET_LABELS = 5,
    METADATA_ENUM_LABELS = 6,
    STATEMENT_TABLES_MAX = 4096
};

/* The session's settings that precede or are those of interest, by their codes in a QUERY event. */
enum setting {
    SETTING_FLAGS = 0,
    SETTING_SQL_MODE = 1,
    SETTING_AUTO_INCREMENT = 3,
    SETTING_CHARSETS = 4,
    SETTING_CATALOG = 6
};

/* Bits of sql_mode. MariaDB's EMPTY_STRING_IS_NULL is MySQL's TIME_TRUNCATE_FRACTIONAL. */
enum {
    MODE_REAL_AS_FLOAT = 0,
    MODE_ORACLE = 9,
    MODE_NO_BACKSLASH_ESCAPES = 20,
    MODE_EMPTY_STRING_IS_NULL = 32
};

void binlog_fini(struct binlog *log)
{
    arena_fini(&log->mem);
    ARRAY_FINI(&log->tables);
    buf_fini(&log->value);
}

static enum status malformed(struct err *err)
{
    return import_error(err, "the binary log has a malformed event");
}

static uint64_t read_packed(struct rd *r)
{
    uint8_t first = rd_u8(r);

    r->bad |= first == 251 || first == 255;
    return first < 251 ? first : rd_little_endian(r, first == 252 ? 2 : first == 253 ? 3 : 8);
}

static const char *read_name(struct rd *r, struct arena *mem)
{
    struct bytes name = rd_raw(r, rd_u8(r));

    (void)rd_u8(r);
    return r->bad ? "" : arena_strndup(mem, (const char *)name.ptr, name.len);
}

static void parse_table_map(struct binlog *log, struct rd *r)
{
    struct binlog_table t = {.id = rd_little_endian(r, TABLE_ID_BYTES)};

    (void)rd_u16(r);
    t.database = read_name(r, &log->mem);
    t.name = read_name(r, &log->mem);
    t.n_columns = read_packed(r);
    r->bad |= t.n_columns == 0 || t.n_columns > ROW_FIELDS_MAX || rd_left(r) < t.n_columns ||
              log->tables.n == STATEMENT_TABLES_MAX;
    if (r->bad)
        return;
    t.description = arena_copy(&log->mem, rd_raw(r, rd_left(r)));
    *ARRAY_PUSH(&log->tables) = t;
}

/* Reads a bitmap of the columns in a row image, and returns whether it has them all. */
static bool read_presence(struct rd *r, size_t n_columns)
{
    const uint8_t *bits = rd_take(r, (n_columns + 7) / 8);

    for (size_t i = 0; bits != NULL && i < n_columns; i++)
        if ((bits[i / 8] >> i % 8 & 1) == 0)
            return false;
    return true;
}

static void parse_rows(struct binlog *log, unsigned type, struct rd *r, struct binlog_event *e)
{
    uint64_t id = rd_little_endian(r, TABLE_ID_BYTES);
    uint16_t flags = rd_u16(r);
    bool is_whole;

    log->statement_ended = (flags & ROWS_END_STATEMENT) != 0;
    e->hides_cascades = (flags & ROWS_SKIP_FOREIGN_KEYS) == 0 &&
                        (type < WRITE_ROWS || (flags & ROWS_INCLUDE_CASCADES) == 0);
    for (size_t i = 0; i < log->tables.n; i++)
        if (log->tables.items[i].id == id)
            e->table = &log->tables.items[i];
    e->kind = BINLOG_UPDATE;
    if (type > DELETE_ROWS) {
        e->obstacle = type == PARTIAL_UPDATE_ROWS ? "binlog_row_value_options = PARTIAL_JSON"
                                                  : "log_bin_compress = ON";
        r->bad |= e->table == NULL;
        return;
    }
    e->kind = BINLOG_INSERT + type - (type >= WRITE_ROWS ? WRITE_ROWS : WRITE_ROWS_V1);
    if (type >= WRITE_ROWS)
        (void)rd_take(r, (size_t)rd_u16(r) - 2);
    e->n_columns = read_packed(r);
    r->bad |= e->n_columns > ROW_FIELDS_MAX;
    is_whole = read_presence(r, e->n_columns);
    if (e->kind == BINLOG_UPDATE)
        is_whole &= read_presence(r, e->n_columns);
    if (!is_whole)
        e->obstacle = "a binlog_row_image other than FULL";
    e->rows = *r;
    /* An event without rows only ends a statement, and need not have a table. */
    if (rd_left(r) == 0 && is_whole)
        e->kind = BINLOG_OTHER;
    else
        r->bad |= e->table == NULL;
}

static bool is_utf8_collation(unsigned id)
{
    return id == 33 || id == 45 || id == 46 || id == 76 || id == 83 || (id >= 192 && id <= 247) ||
           (id >= 255 && id <= 323) || (id >= 2048 && id <= 2559);
}

static bool mode_matters(uint64_t mode, struct bytes sql)
{
    bool has_real = false;

    for (size_t i = 0; i + 4 <= sql.len; i++)
        has_real |= strncasecmp((const char *)sql.ptr + i, "real", 4) == 0;
    return (mode >> MODE_ORACLE & 1) || (mode >> MODE_EMPTY_STRING_IS_NULL & 1) ||
           ((mode >> MODE_REAL_AS_FLOAT & 1) && has_real) ||
           ((mode >> MODE_NO_BACKSLASH_ESCAPES & 1) && sql.len > 0 &&
            memchr(sql.ptr, '\\', sql.len) != NULL);
}

static void parse_settings(struct rd r, struct binlog_event *e)
{
    while (!r.bad && rd_left(&r) > 0) {
        uint8_t code = rd_u8(&r);

        if (code == SETTING_FLAGS || code == SETTING_AUTO_INCREMENT) {
            (void)rd_u32(&r);
        } else if (code == SETTING_CATALOG) {
            (void)rd_take(&r, rd_u8(&r));
        } else if (code == SETTING_SQL_MODE) {
            e->unusual_setting = mode_matters(rd_u64(&r), e->sql) ? "sql_mode" : NULL;
        } else {
            unsigned client = rd_u16(&r), connection = rd_u16(&r);

            e->has_other_charset = code == SETTING_CHARSETS && !text_is_ascii(e->sql) &&
                                   !(is_utf8_collation(client) && is_utf8_collation(connection));
            break;
        }
    }
    if (e->has_other_charset)
        e->unusual_setting = "character set";
}

static void parse_query(struct rd *r, struct binlog_event *e)
{
    struct bytes settings;
    size_t database_len;

    (void)rd_take(r, 8); /* the thread and the duration */
    database_len = rd_u8(r);
    (void)rd_u16(r); /* the error code */
    settings = rd_raw(r, rd_u16(r));
    e->database = rd_raw(r, database_len);
    (void)rd_u8(r);
    e->sql = rd_raw(r, rd_left(r));
    e->kind = BINLOG_STATEMENT;
    if (!r->bad)
        parse_settings(rd_of(settings), e);
}

static void parse_gtid(unsigned type, uint32_t server, struct rd *r, struct binlog_event *e)
{
    e->kind = BINLOG_GTID;
    if (type == MARIADB_GTID) {
        e->gtid = (struct gtid){.is_mariadb = true, .server = server, .last = rd_u64(r)};
        e->gtid.domain = rd_u32(r);
        e->begins_transaction = (rd_u8(r) & GTID_IS_STANDALONE) == 0;
    } else {
        const uint8_t *uuid = ((void)rd_u8(r), rd_take(r, GTID_ORIGIN_BYTES));

        if (uuid != NULL)
            memcpy(e->gtid.uuid, uuid, GTID_ORIGIN_BYTES);
        e->gtid.last = rd_u64(r);
    }
    e->gtid.first = e->gtid.last;
}

/* The events that prepare a statement are harmless, because the statement itself is refused. */
static bool changes_nothing(unsigned type)
{
    static const uint8_t types[] = {STOP,
                                    INTVAR,
                                    RAND,
                                    USER_VAR,
                                    BEGIN_LOAD_QUERY,
                                    ROWS_QUERY,
                                    PREVIOUS_GTIDS,
                                    TRANSACTION_CONTEXT,
                                    VIEW_CHANGE,
                                    ANNOTATE_ROWS,
                                    BINLOG_CHECKPOINT,
                                    GTID_LIST,
                                    START_ENCRYPTION};

    return memchr(types, (int)type, sizeof types) != NULL;
}

static enum status refuse_event(unsigned type, struct err *err)
{
    const char *what = type == INCIDENT              ? "a notice that the source has lost changes"
                       : type == ANONYMOUS_GTID      ? "a transaction without a GTID"
                       : type == TAGGED_GTID         ? "a GTID with a tag"
                       : type == TRANSACTION_PAYLOAD ? "binlog_transaction_compression = ON"
                       : type == QUERY_COMPRESSED    ? "log_bin_compress = ON"
                                                     : "not supported";

    return import_error(err, "the binary log has an event of type %u (%s)", type, what);
}

static bool has_rows(unsigned type)
{
    return (type >= WRITE_ROWS_V1 && type <= DELETE_ROWS_V1) ||
           (type >= WRITE_ROWS && type <= DELETE_ROWS) || type == PARTIAL_UPDATE_ROWS ||
           (type > QUERY_COMPRESSED && type <= LAST_ROWS_COMPRESSED);
}

static enum status verify_checksum(struct bytes data, struct rd *body, struct err *err)
{
    struct rd stored;

    if (rd_left(body) < CHECKSUM_BYTES)
        return malformed(err);
    body->end -= CHECKSUM_BYTES;
    stored = rd_of(bytes_of(body->end, CHECKSUM_BYTES));
    if (crc32_z(0, data.ptr, data.len - CHECKSUM_BYTES) != rd_u32(&stored))
        return import_error(err, "an event of the binary log has a wrong checksum");
    return ST_OK;
}

enum status binlog_parse(struct binlog *log, struct bytes data, struct binlog_event *out,
                         struct err *err)
{
    struct rd r = rd_of(data);
    uint32_t time_s = rd_u32(&r);
    unsigned type = rd_u8(&r);
    uint32_t server = rd_u32(&r), len = rd_u32(&r);
    uint16_t flags = ((void)rd_u32(&r), rd_u16(&r));

    *out = (struct binlog_event){.time_s = time_s};
    if (r.bad || len != data.len || (type == FORMAT_DESCRIPTION && rd_left(&r) <= CHECKSUM_BYTES))
        return malformed(err);
    if (log->statement_ended || type == MYSQL_GTID || type == MARIADB_GTID) {
        arena_reset(&log->mem);
        log->tables.n = 0;
        log->statement_ended = false;
    }
    if (type == FORMAT_DESCRIPTION)
        log->has_checksums = r.end[-CHECKSUM_BYTES - 1] == 1;
    if (type == HEARTBEAT || type == HEARTBEAT_V2)
        out->kind = BINLOG_HEARTBEAT;
    /* The sender makes these up, with or without a checksum. */
    if (type == FORMAT_DESCRIPTION || type == ROTATE || out->kind == BINLOG_HEARTBEAT)
        return ST_OK;
    if (log->has_checksums && verify_checksum(data, &r, err) != ST_OK)
        return err->st;
    if (type == MYSQL_GTID || type == MARIADB_GTID)
        parse_gtid(type, server, &r, out);
    else if (type == QUERY)
        parse_query(&r, out);
    else if (type == TABLE_MAP)
        parse_table_map(log, &r);
    else if (has_rows(type))
        parse_rows(log, type, &r, out);
    else if (type == XID || type == XA_PREPARE)
        out->kind = type == XID ? BINLOG_COMMIT : BINLOG_XA_PREPARE;
    else if (!changes_nothing(type) && ((flags & EVENT_IS_IGNORABLE) == 0 || type == TAGGED_GTID))
        return refuse_event(type, err);
    return r.bad ? malformed(err) : ST_OK;
}

static void read_labels(struct binlog_table *t, enum binlog_type type, struct rd *r,
                        struct arena *mem)
{
    for (size_t i = 0; i < t->n_columns && !r->bad; i++) {
        struct binlog_column *c = &t->columns[i];
        uint64_t n = c->type == type ? read_packed(r) : 0;

        r->bad |= n > rd_left(r) || n > UINT16_MAX;
        if (r->bad || n == 0)
            continue;
        c->labels = arena_alloc(mem, n * sizeof *c->labels);
        for (c->n_labels = 0; c->n_labels < n; c->n_labels++)
            c->labels[c->n_labels] = rd_raw(r, read_packed(r));
    }
}

static bool read_columns(struct binlog_table *t, struct arena *mem)
{
    struct rd r = rd_of(t->description), metadata;
    const uint8_t *types = rd_take(&r, t->n_columns);
    struct bytes part = rd_raw(&r, read_packed(&r));

    if (r.bad)
        return false;
    metadata = rd_of(part);
    t->columns = arena_zalloc(mem, t->n_columns * sizeof *t->columns);
    for (size_t i = 0; i < t->n_columns; i++)
        binlog_column_init(&t->columns[i], types[i], &metadata);
    (void)rd_take(&r, (t->n_columns + 7) / 8); /* which columns can be NULL */
    while (!r.bad && !metadata.bad && rd_left(&r) > 0) {
        uint8_t field = rd_u8(&r);

        part = rd_raw(&r, read_packed(&r));
        if (r.bad || (field != METADATA_SET_LABELS && field != METADATA_ENUM_LABELS))
            continue;
        metadata = rd_of(part);
        read_labels(t, field == METADATA_SET_LABELS ? TYPE_SET : TYPE_ENUM, &metadata, mem);
    }
    if (r.bad || metadata.bad)
        t->columns = NULL;
    return t->columns != NULL;
}

enum status binlog_read_row(struct binlog *log, struct binlog_event *event,
                            const struct source_table *definition, struct row *row, struct err *err)
{
    struct binlog_table *t = event->table;
    const uint8_t *nulls;

    if (event->obstacle != NULL)
        return import_error(err, "table %s was written with %s", t->name, event->obstacle);
    if (event->n_columns != t->n_columns || (t->columns == NULL && !read_columns(t, &log->mem)))
        return malformed(err);
    /* The server appends hidden columns for expression indexes and long unique keys. */
    if (t->n_columns < definition->columns.n ||
        t->n_columns > definition->columns.n + definition->n_hidden_columns)
        return import_error(err, "table %s has %zu columns in the binary log instead of %zu",
                            t->name, t->n_columns, definition->columns.n);
    nulls = rd_take(&event->rows, (t->n_columns + 7) / 8);
    row_reset(row, 0);
    for (size_t i = 0; nulls != NULL && i < t->n_columns; i++) {
        const struct source_column *c =
            i < definition->columns.n ? &definition->columns.items[i] : NULL;
        struct binlog_value v = {.form = FIELD_NULL, .text = bytes_str("")};

        if ((nulls[i / 8] >> i % 8 & 1) == 0)
            v = binlog_value_read(&event->rows, &t->columns[i], definition, c, &log->value);
        if (v.problem != NULL)
            return import_error(err, "table %s: column %s: %s", t->name,
                                c != NULL ? c->name : "of an index", v.problem);
        if (c != NULL)
            row_add(row, v.form, v.text);
    }
    return event->rows.bad ? malformed(err) : ST_OK;
}
