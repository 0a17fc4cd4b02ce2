/*
 * source_mysql.c - reads from a MySQL or MariaDB server.
 *
 * Definitions come from SHOW CREATE TABLE, and go through the same parser as those of a dump.
 */
#include "tools/import/source_mysql.h"

#include "base/check.h"
#include "tools/import/ddl.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

struct table_reader {
    struct mysql_client *client;
    const char *table;
};

static const char list_tables[] =
    "SELECT table_name, table_type, table_rows FROM information_schema.tables"
    " WHERE table_schema = DATABASE() ORDER BY 1";

static const char *const list_objects[] = {
    "SELECT 'trigger', trigger_name FROM information_schema.triggers"
    " WHERE trigger_schema = DATABASE() ORDER BY 2",
    "SELECT routine_type, routine_name FROM information_schema.routines"
    " WHERE routine_schema = DATABASE() ORDER BY 1, 2",
    "SELECT 'event', event_name FROM information_schema.events"
    " WHERE event_schema = DATABASE() ORDER BY 2",
};

static enum status name_table(enum status st, const char *table, struct err *err)
{
    struct err cause;

    if (st == ST_OK || st == ST_NOTFOUND)
        return st;
    cause = *err;
    return err_set(err, st, cause.sqlstate, "could not read table %s: %s", table, cause.msg);
}

/* Returns the single value of a query, or ST_NOTFOUND if it is NULL. */
static enum status query_value(struct mysql_client *c, const char *sql, struct arena *mem,
                               struct bytes *out, struct err *err)
{
    struct bytes value;
    enum status st = mysql_client_values(c, sql, mem, &value, 1, err);

    if (st != ST_OK || value.ptr == NULL)
        return st != ST_OK ? st : ST_NOTFOUND;
    *out = value;
    return ST_OK;
}

/* The outer join gives DEFAULT() a row also if the table is empty. */
static enum status read_exact_default(struct mysql_client *c, const char *table,
                                      struct source_column *column, struct arena *mem,
                                      struct err *err)
{
    const char *name = text_quoted(mem, '`', column->name);
    const char *sql = arena_printf(mem,
                                   "SELECT DEFAULT(t.%s) FROM (SELECT 1) one"
                                   " LEFT JOIN (SELECT %s FROM %s LIMIT 0) t ON TRUE",
                                   name, name, table);

    return query_value(c, sql, mem, &column->default_value, err);
}

/* A variable of the column's type turns a number into its label. Only MariaDB has TYPE OF. */
static enum status read_exact_label(struct mysql_client *c, const char *table,
                                    struct source_column *column, size_t i, struct arena *mem,
                                    struct err *err)
{
    const char *sql = arena_printf(mem,
                                   "BEGIN NOT ATOMIC DECLARE v TYPE OF %s.%s;"
                                   " SET v = %zu, @label = v; END",
                                   table, text_quoted(mem, '`', column->name), i + 1);
    struct bytes label;
    enum status st;

    if (mysql_client_run(c, sql, err) != ST_OK)
        return err->st;
    st = query_value(c, "SELECT @label", mem, &label, err);
    if (st == ST_OK)
        column->labels.items[i] = (const char *)label.ptr;
    return st;
}

/* Reads the default and ENUM labels that SHOW CREATE TABLE may have garbled. Returns false if the
 * server refuses; the translation then adds a note. */
static bool read_exact_text(struct mysql_client *c, const char *table, struct source_column *column,
                            struct arena *mem)
{
    struct err ignored;

    for (size_t i = 0; strcmp(column->type, "enum") == 0 && i < column->labels.n; i++) {
        if (strchr(column->labels.items[i], '?') != NULL &&
            read_exact_label(c, table, column, i, mem, &ignored) != ST_OK)
            return false;
    }
    return !source_column_default_is_suspect(column) ||
           read_exact_default(c, table, column, mem, &ignored) == ST_OK;
}

static enum status read_definition(struct mysql_client *c, struct schema *schema,
                                   struct source_table *table, struct err *err)
{
    const char *name = text_quoted(&schema->mem, '`', table->name);
    const char *sql = arena_printf(&schema->mem, "SHOW CREATE TABLE %s", name);
    struct bytes shown[2];
    enum status st;

    TRY(name_table(mysql_client_values(c, sql, &schema->mem, shown, 2, err), table->name, err));
    table->sql = shown[1].ptr != NULL ? shown[1] : bytes_str("");
    if (ddl_parse_definition(schema, table, err) != ST_OK)
        return err_detail(err, "The line refers to SHOW CREATE TABLE %s.", table->name);
    for (size_t i = 0; i < table->columns.n; i++) {
        struct source_column *column = &table->columns.items[i];

        column->has_exact_text = read_exact_text(c, name, column, &schema->mem);
    }
out:
    return st;
}

static enum status read_table_list(struct mysql_client *c, struct schema *schema, struct row *row,
                                   struct err *err)
{
    enum status st = mysql_client_query(c, list_tables, err);

    while (st == ST_OK && (st = mysql_client_fetch(c, row, err)) == ST_OK) {
        const char *name = row_text(row, 0, &schema->mem);
        const char *type = row_text(row, 1, &schema->mem);

        if (strcmp(type, "BASE TABLE") == 0 || strcmp(type, "SYSTEM VERSIONED") == 0)
            schema_table(schema, name)->n_rows = strtoll(row_text(row, 2, &schema->mem), NULL, 10);
        else
            schema_note_object(schema, type, name);
    }
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status note_objects(struct mysql_client *c, struct schema *schema, const char *sql,
                                struct row *row, struct err *err)
{
    enum status st = mysql_client_query(c, sql, err);

    while (st == ST_OK && (st = mysql_client_fetch(c, row, err)) == ST_OK)
        schema_note_object(schema, row_text(row, 0, &schema->mem), row_text(row, 1, &schema->mem));
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status source_mysql_describe(struct mysql_client *c, struct schema *schema, struct err *err)
{
    struct row row = {0};
    enum status st;

    TRY(read_table_list(c, schema, &row, err));
    for (size_t i = 0; i < schema->tables.n; i++)
        TRY(read_definition(c, schema, schema->tables.items[i], err));
    for (size_t i = 0; i < sizeof list_objects / sizeof list_objects[0]; i++)
        TRY(note_objects(c, schema, list_objects[i], &row, err));
out:
    row_fini(&row);
    return st;
}

static enum status live_describe(const struct source *source, struct schema *schema,
                                 struct err *err)
{
    struct mysql_client *c = NULL;
    enum status st = mysql_client_open(source, 0, &c, err);

    if (st == ST_OK)
        st = source_mysql_describe(c, schema, err);
    mysql_client_close(c);
    return st;
}

/* Adds a last field, which is 1 if converting the row to Unicode adds question marks. */
static void put_loss_check(struct buf *sql, const struct source_table *definition)
{
    buf_printf(sql, ", 0");
    for (size_t i = 0; i < definition->columns.n; i++) {
        const struct source_column *c = &definition->columns.items[i];

        if (!source_column_may_lose_text(definition, c))
            continue;
        buf_printf(sql, " OR CHAR_LENGTH(REPLACE(CONVERT(");
        text_put_quoted(sql, '`', c->name);
        buf_printf(sql, " USING utf8mb4), '?', '')) < CHAR_LENGTH(REPLACE(");
        text_put_quoted(sql, '`', c->name);
        buf_printf(sql, ", '?', ''))");
    }
}

static void put_select(struct buf *sql, const char *name, const struct source_table *definition,
                       const char *condition)
{
    for (size_t i = 0; i < definition->columns.n; i++) {
        const struct source_column *c = &definition->columns.items[i];

        buf_printf(sql, "%s", i == 0 ? "SELECT " : ", ");
        text_put_quoted(sql, '`', c->name);
        /* The server would round a FLOAT to six digits. */
        if (strcmp(c->type, "float") == 0)
            buf_printf(sql, " + 0e0");
    }
    put_loss_check(sql, definition);
    buf_printf(sql, " FROM ");
    text_put_quoted(sql, '`', name);
    if (condition != NULL)
        buf_printf(sql, " WHERE %s", condition);
    for (size_t k = 0; k < definition->keys.n; k++) {
        const struct source_key *key = &definition->keys.items[k];

        for (size_t i = 0; key->kind == KEY_PRIMARY && i < key->parts.n; i++) {
            buf_printf(sql, "%s", i == 0 ? " ORDER BY " : ", ");
            text_put_quoted(sql, '`', key->parts.items[i].column);
            buf_printf(sql, "%s", key->parts.items[i].descending ? " DESC" : "");
        }
    }
}

enum status source_mysql_select(struct mysql_client *c, const char *name,
                                const struct source_table *definition, const char *condition,
                                struct err *err)
{
    struct buf sql = {0};
    enum status st;

    put_select(&sql, name, definition, condition);
    st = mysql_client_query(c, text_of(&sql), err);
    buf_fini(&sql);
    return name_table(st, name, err);
}

enum status source_mysql_next(struct mysql_client *c, const char *name, struct row *row,
                              struct err *err)
{
    enum status st = mysql_client_fetch(c, row, err);

    if (st == ST_OK)
        row->unmappable = bytes_eq(row_value(row, --row->fields.n), bytes_str("1"));
    return name_table(st, name, err);
}

static enum status live_open(const struct source *source, const char *name,
                             const struct source_table *definition, void **out_reader,
                             struct err *err)
{
    struct table_reader *r = xcalloc(1, sizeof *r);

    *out_reader = r;
    r->table = name;
    if (mysql_client_open(source, 0, &r->client, err) != ST_OK)
        return err->st;
    return source_mysql_select(r->client, name, definition, NULL, err);
}

static enum status live_next(void *reader, struct row *row, struct err *err)
{
    struct table_reader *r = reader;

    if (row->header.len == 0)
        row_add_name(row, r->table);
    return source_mysql_next(r->client, r->table, row, err);
}

static void live_close(void *reader)
{
    struct table_reader *r = reader;

    mysql_client_close(r->client);
    free(r);
}

const struct source_type source_type_mysql = {.is_live = true,
                                              .describe = live_describe,
                                              .open = live_open,
                                              .next = live_next,
                                              .close = live_close};
