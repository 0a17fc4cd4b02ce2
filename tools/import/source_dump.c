/*
 * source_dump.c - reads the output of mysqldump and mariadb-dump.
 *
 * INSERT statements are streamed row by row. A statement that could change rows in another way is
 * an error, because it cannot be replayed.
 */
#include "tools/import/source.h"

#include <inttypes.h>
#include <strings.h>

#include "base/check.h"
#include "tools/import/ddl.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

enum { HEADER_BYTES_MAX = 1 << 20 };

struct dump {
    struct lexer lexer;
    struct statement statement;
    struct schema *schema; /* NULL when only rows are read */
    bool in_values;        /* a row of the current INSERT comes next */
    enum charset charset;  /* from SET NAMES */
    bool is_lossy;         /* that character set is unknown, or lacks some characters */
    bool no_escapes;       /* SET chose the sql_mode NO_BACKSLASH_ESCAPES */
    bool is_utc;           /* SET TIME_ZONE chose UTC */
    bool awaits_restore;   /* of UNIQUE_CHECKS, in place of the last comment */
    bool prepared_setting; /* the last PREPARE was one of Percona's */
    const char *database;  /* from USE; in the schema's arena */
};

static enum status syntax_error(const struct dump *d, const char *expected, struct err *err)
{
    const struct token *t = &d->lexer.token;

    if (t->kind != TOKEN_END_OF_INPUT)
        return import_error(err, "line %" PRId64 ": syntax error: expected %s", t->line, expected);
    (void)import_error(err, "the file ends inside a statement, on line %" PRId64, t->line);
    return err_hint(err, "The dump is probably truncated. Create it again.");
}

/* Adds the current token to the row's header, and advances. */
static enum status read_name(struct dump *d, struct row *row, struct err *err)
{
    const struct token *t = &d->lexer.token;

    if ((t->kind != TOKEN_WORD && t->kind != TOKEN_QUOTED_NAME && t->kind != TOKEN_STRING) ||
        row->header.len + t->len > HEADER_BYTES_MAX)
        return syntax_error(d, "a name", err);
    if (d->charset == CHARSET_LATIN1 && text_valid_length(bytes_of(t->text, t->len)) != t->len) {
        text_put_from_latin1(&row->header, bytes_str(t->text));
        buf_put_u8(&row->header, 0);
    } else {
        row_add_name(row, t->text);
    }
    return lexer_next(&d->lexer, err);
}

/* Reads from INSERT up to VALUES. */
static enum status read_insert_header(struct dump *d, struct row *row, struct err *err)
{
    struct lexer *lx = &d->lexer;
    const struct token *t = &lx->token;
    enum status st;

    do
        TRY(lexer_next(lx, err));
    while (token_is(t, "INTO") || token_is(t, "IGNORE") || token_is(t, "DELAYED"));
    buf_reset(&row->header);
    TRY(read_name(d, row, err));
    if (token_is_symbol(t, '(')) {
        do {
            TRY(lexer_next(lx, err));
            TRY(read_name(d, row, err));
        } while (token_is_symbol(t, ','));
        TRY(token_is_symbol(t, ')') ? lexer_next(lx, err) : syntax_error(d, "\")\"", err));
    }
    if (!token_is(t, "VALUES") && !token_is(t, "VALUE"))
        return syntax_error(d, "VALUES", err);
    d->in_values = true;
out:
    return st;
}

/* Reads a literal, which can follow the name of its character set. */
static enum status read_literal(struct dump *d, struct row *row, struct err *err)
{
    const struct token *t = &d->lexer.token;
    bool is_binary = token_is(t, "_binary");
    bool is_utf8 = t->kind == TOKEN_WORD &&
                   text_in_list(bytes_of(t->text, t->len), "N _utf8 _utf8mb3 _utf8mb4");

    if ((is_binary || is_utf8) && lexer_next(&d->lexer, err) != ST_OK)
        return err->st;
    if (t->kind == TOKEN_NUMBER)
        row_add(row, FIELD_NUMBER, bytes_of(t->text, t->len));
    else if (is_utf8 && (t->kind == TOKEN_STRING || t->kind == TOKEN_BINARY))
        row_add(row, FIELD_UTF8, bytes_of(t->text, t->len));
    else if (t->kind == TOKEN_STRING && !is_binary)
        row_add(row, FIELD_STRING, bytes_of(t->text, t->len));
    else if (t->kind == TOKEN_STRING || t->kind == TOKEN_BINARY)
        row_add(row, FIELD_BINARY, bytes_of(t->text, t->len));
    else if (token_is(t, "NULL"))
        row_add(row, FIELD_NULL, bytes_str(""));
    else if (token_is(t, "TRUE") || token_is(t, "FALSE"))
        row_add(row, FIELD_NUMBER, bytes_str(token_is(t, "TRUE") ? "1" : "0"));
    else
        return syntax_error(d, "a literal value", err);
    return lexer_next(&d->lexer, err);
}

static enum status expect(struct dump *d, const char *text, struct err *err)
{
    return token_is(&d->lexer.token, text) ? lexer_next(&d->lexer, err)
                                           : syntax_error(d, text, err);
}

/* mydumper writes JSON as CONVERT("..." USING UTF8MB4), which relabels bytes without changes. */
static enum status read_value(struct dump *d, struct row *row, struct err *err)
{
    struct field *field;
    enum status st;

    TRY(lexer_next(&d->lexer, err));
    if (row->fields.n == ROW_FIELDS_MAX)
        return syntax_error(d, "at most 4096 values", err);
    if (!token_is(&d->lexer.token, "CONVERT"))
        return read_literal(d, row, err);
    TRY(lexer_next(&d->lexer, err));
    TRY(expect(d, "(", err));
    TRY(read_literal(d, row, err));
    TRY(expect(d, "USING", err));
    TRY(expect(d, "utf8mb4", err));
    TRY(expect(d, ")", err));
    field = &row->fields.items[row->fields.n - 1];
    if (field->form == FIELD_BINARY ||
        (field->form == FIELD_STRING && d->charset == CHARSET_BINARY))
        field->form = FIELD_UTF8;
out:
    return st;
}

/* Reads one row, and the comma or delimiter after it. */
static enum status read_row(struct dump *d, struct row *row, struct err *err)
{
    const struct token *t = &d->lexer.token;
    enum status st;

    TRY(lexer_next(&d->lexer, err));
    if (!token_is_symbol(t, '('))
        return syntax_error(d, "\"(\"", err);
    row_reset(row, t->line);
    row->charset = d->charset;
    do
        TRY(read_value(d, row, err));
    while (token_is_symbol(t, ','));
    if (!token_is_symbol(t, ')'))
        return syntax_error(d, "\",\" or \")\"", err);
    TRY(lexer_next(&d->lexer, err));
    d->in_values = token_is_symbol(t, ',');
    if (!d->in_values && t->kind != TOKEN_DELIMITER)
        return syntax_error(d, "\",\" or \";\"", err);
out:
    return st;
}

/* Returns whether a SET statement chooses the sql_mode in which backslashes are ordinary. */
static bool disables_escapes(const struct statement *s)
{
    for (size_t i = 0; i < s->tokens.n; i++) {
        if (strcasestr(s->tokens.items[i].text, "NO_BACKSLASH_ESCAPES") != NULL)
            return true;
    }
    return false;
}

static enum status parse_set(struct dump *d, struct err *err)
{
    struct statement *s = &d->statement;
    int64_t line = statement_peek(s, 0)->line;

    d->no_escapes = disables_escapes(s) || (d->no_escapes && !statement_accept(s, "SQL_MODE"));
    if (statement_accept(s, "NAMES")) {
        const char *name = statement_name(s, &s->mem);

        d->charset = charset_named(name);
        d->is_lossy = !text_in_list(bytes_str(name), "utf8mb4 binary");
        if (d->charset != CHARSET_OTHER)
            return ST_OK;
        (void)import_error(err, "line %" PRId64 ": character set %s is not supported", line, name);
        return err_hint(err, "Create the dump with --default-character-set=utf8mb4.");
    }
    /* Without comments, a dump is complete once it has restored this setting. */
    if (!d->lexer.awaits_trailer && statement_accept(s, "@ OLD_UNIQUE_CHECKS ="))
        d->lexer.awaits_trailer = d->awaits_restore = true;
    if (d->awaits_restore && statement_accept(s, "UNIQUE_CHECKS ="))
        d->lexer.awaits_trailer = d->awaits_restore = false;
    if (statement_accept(s, "TIME_ZONE =") && statement_peek(s, 0)->kind == TOKEN_STRING)
        d->is_utc = text_in_list(bytes_str(statement_take(s)->text), "+00:00 UTC");
    return ST_OK;
}

/* mysqldump sets this mode only around the routines and triggers that were created in it. */
static enum status refuse_no_escapes(const struct dump *d, struct err *err)
{
    (void)import_error(err, "line %" PRId64 ": sql_mode NO_BACKSLASH_ESCAPES is not supported",
                       d->lexer.token.line);
    return err_hint(err, "Load the file into MySQL, and import from that server or its dump.");
}

static enum status parse_use(struct dump *d, struct err *err)
{
    const char *name = statement_name(&d->statement, &d->schema->mem);

    if (d->database != NULL && strcmp(d->database, name) != 0) {
        (void)import_error(err, "the dump has several databases: %s and %s", d->database, name);
        return err_hint(err, "Dump each database into a file of its own.");
    }
    d->database = name;
    return ST_OK;
}

static enum status parse_create_table(struct dump *d, struct err *err)
{
    struct statement *s = &d->statement;
    int64_t line = statement_peek(s, 0)->line;
    struct source_table *table = schema_table(d->schema, statement_object_name(s, &s->mem));

    if (table->columns.n > 0 || table->n_rows > 0) {
        (void)import_error(err, "line %" PRId64 ": table %s is created a second time", line,
                           table->name);
        return err_hint(err, "Give each dump as a file of its own.");
    }
    ddl_create_table(s, d->schema, table);
    return ST_OK;
}

static enum status parse_create(struct dump *d, struct err *err)
{
    static const char kinds[] = "TABLE DATABASE SCHEMA VIEW TRIGGER PROCEDURE FUNCTION EVENT "
                                "SEQUENCE PACKAGE INDEX USER ROLE SERVER TABLESPACE";
    struct statement *s = &d->statement;
    const struct token *kind;
    const char *name;

    while (!statement_ended(s) && !statement_at_any(s, kinds)) /* DEFINER and the like */
        statement_skip(s);
    kind = statement_take(s);
    (void)statement_accept(s, "BODY");
    (void)statement_accept(s, "IF NOT EXISTS");
    if (token_is(kind, "TABLE"))
        return parse_create_table(d, err);
    name = statement_object_name(s, &s->mem);
    if (token_is(kind, "VIEW")) { /* older dumps create a table as its placeholder */
        const struct source_table *placeholder = schema_find(d->schema, name);

        if (placeholder != NULL && placeholder->n_rows == 0)
            schema_remove(d->schema, name);
    }
    if (!token_is(kind, "DATABASE") && !token_is(kind, "SCHEMA"))
        schema_note_object(d->schema, kind->text, name);
    return ST_OK;
}

/* Percona's mysqldump prepares and executes statements that find and set a MyRocks variable. */
static bool is_percona_setting(struct dump *d)
{
    static const char variables[] = "rocksdb_get_is_supported rocksdb_enable_bulk_load "
                                    "enable_bulk_load disable_bulk_load";
    struct statement *s = &d->statement;

    if (statement_accept(s, "PREPARE s FROM @")) {
        d->prepared_setting = statement_at_any(s, variables);
        return d->prepared_setting;
    }
    return statement_accept(s, "SELECT COUNT ( * ) INTO @") ||
           statement_accept(s, "DEALLOCATE PREPARE") ||
           (d->prepared_setting && statement_accept(s, "EXECUTE s"));
}

static enum status parse_definition(struct dump *d, struct err *err)
{
    static const char ignored[] = "DROP LOCK UNLOCK BEGIN START STOP COMMIT FLUSH CHANGE ANALYZE";
    struct statement *s = &d->statement;
    const struct token *first = statement_peek(s, 0);

    if (statement_accept(s, "CREATE"))
        return parse_create(d, err);
    if (statement_accept(s, "USE"))
        return parse_use(d, err);
    if (statement_accept(s, "ALTER TABLE")) {
        ddl_alter_table(s, d->schema, schema_table(d->schema, statement_object_name(s, &s->mem)));
        return ST_OK;
    }
    if (statement_ended(s) || statement_at_any(s, ignored) ||
        statement_accept(s, "ALTER DATABASE") || statement_accept(s, "SELECT SETVAL") ||
        statement_accept(s, "DO SETVAL") || is_percona_setting(d))
        return ST_OK;
    if (statement_at_any(s, "UPDATE DELETE TRUNCATE LOAD ALTER RENAME GRANT CALL SOURCE SELECT"))
        (void)import_error(err, "line %" PRId64 ": %s statements cannot be imported", first->line,
                           first->text);
    else
        (void)import_error(err, "line %" PRId64 ": not a statement of mysqldump", first->line);
    return err_hint(err, "Check that the file is the unchanged output of mysqldump, without its "
                         "warnings. Or run it in MySQL, and import from there.");
}

/* After a lost delimiter, rows would be ignored as part of the statement before them. */
static void check_hides_no_rows(struct statement *s)
{
    for (size_t i = 1; !statement_at_any(s, "CREATE") && i < s->tokens.n; i++) {
        if (token_is(statement_peek(s, i), "INSERT") &&
            token_is(statement_peek(s, i + 1), "INTO")) {
            s->at = i;
            statement_fail(s, "a delimiter before this INSERT");
            return;
        }
    }
}

/* Reads the statement that begins with the current token; of an INSERT only the header. */
static enum status read_statement(struct dump *d, struct row *row, struct err *err)
{
    struct lexer *lx = &d->lexer;
    enum status st;

    if (lx->is_postgres_dump) {
        (void)import_error(err, "the file is a dump of PostgreSQL");
        return err_hint(err, "Restore it with psql.");
    }
    if (token_is(&lx->token, "INSERT") || token_is(&lx->token, "REPLACE"))
        return d->no_escapes ? refuse_no_escapes(d, err) : read_insert_header(d, row, err);
    if (token_is(&lx->token, "DELIMITER"))
        return lexer_read_delimiter(lx, err);
    TRY(statement_read(&d->statement, lx, err));
    check_hides_no_rows(&d->statement);
    if (statement_accept(&d->statement, "SET"))
        TRY(parse_set(d, err));
    else if (d->schema != NULL)
        TRY(parse_definition(d, err));
    TRY(statement_status(&d->statement, err));
out:
    /* Only a statement that is not SQL at all has a better explanation than the truncation. */
    if (lx->token.kind == TOKEN_END_OF_INPUT && (st == ST_OK || d->statement.expected != NULL))
        return syntax_error(d, "\";\"", err);
    return st;
}

static enum status dump_next(void *reader, struct row *row, struct err *err)
{
    struct dump *d = reader;

    while (!d->in_values) {
        if (lexer_next(&d->lexer, err) != ST_OK)
            return err->st;
        if (d->lexer.token.kind == TOKEN_END_OF_INPUT && !d->lexer.awaits_trailer)
            return ST_NOTFOUND;
        if (d->lexer.token.kind == TOKEN_END_OF_INPUT) {
            (void)import_error(err, "the dump is truncated: it lacks the last line, \"-- Dump "
                                    "completed\"");
            return err_hint(err, "Create it again. If you shortened it, append that line.");
        }
        if (read_statement(d, row, err) != ST_OK)
            return err->st;
    }
    return read_row(d, row, err);
}

static enum status dump_open(const struct source *source, const char *name,
                             const struct source_table *definition, void **out_reader,
                             struct err *err)
{
    struct dump *d = xcalloc(1, sizeof *d);
    struct scanner in;
    enum status st = scanner_open(&in, source->name, NULL, err);

    (void)name;
    (void)definition;
    d->is_lossy = true;
    lexer_init(&d->lexer, &in);
    statement_init(&d->statement);
    *out_reader = d;
    return st;
}

static void dump_close(void *reader)
{
    struct dump *d = reader;

    lexer_fini(&d->lexer);
    statement_fini(&d->statement);
    free(d);
}

/* Warns of settings under which mysqldump may already have changed the values of a table. */
static void note_dump_settings(const struct dump *d, struct source_table *t)
{
    for (size_t i = 0; i < t->columns.n; i++) {
        const struct source_column *c = &t->columns.items[i];
        const char *charset = c->charset != NULL ? c->charset : t->charset;

        if (!d->is_utc && strcmp(c->type, "timestamp") == 0)
            strings_add_once(&t->notes, &d->schema->mem,
                             "the dump does not set the time zone to UTC, but its TIMESTAMP "
                             "values are read as UTC");
        if (d->is_lossy && charset != NULL &&
            (strcasecmp(charset, "utf8mb4") == 0 ||
             (d->charset == CHARSET_LATIN1 && charset_named(charset) == CHARSET_UTF8)))
            strings_add_once(&t->notes, &d->schema->mem,
                             "the dump lacks SET NAMES utf8mb4, so mysqldump may have replaced "
                             "characters by \"?\"");
    }
}

/* Counts the row, and checks its width if the dump defines the table. */
static enum status count_row(const struct dump *d, const struct row *row, struct err *err)
{
    const char *name = (const char *)row->header.ptr;
    struct source_table *t = schema_table(d->schema, name);
    bool has_names = row->header.len > strlen(name) + 1;

    if (t->n_rows++ == 0)
        note_dump_settings(d, t);
    if (has_names || t->columns.n == 0 || t->columns.n == row->fields.n)
        return ST_OK;
    return import_error(err,
                        "line %" PRId64 ": the row has %zu values, but table %s has %zu "
                        "columns",
                        row->line, row->fields.n, name, t->columns.n);
}

static enum status dump_describe(const struct source *source, struct schema *schema,
                                 struct err *err)
{
    struct row row = {0};
    void *reader;
    enum status st = dump_open(source, NULL, NULL, &reader, err);
    struct dump *d = reader;

    d->schema = schema;
    while (st == ST_OK && (st = dump_next(d, &row, err)) == ST_OK)
        st = count_row(d, &row, err);
    row_fini(&row);
    dump_close(d);
    return st == ST_NOTFOUND ? ST_OK : st;
}

const struct source_type source_type_dump = {
    .describe = dump_describe, .open = dump_open, .next = dump_next, .close = dump_close};
