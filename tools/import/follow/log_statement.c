#include "tools/import/follow/log_statement.h"

#include <ctype.h>
#include <xxhash.h>

#include "tools/import/error.h"
#include "tools/import/mysql_address.h"
#include "tools/import/statement.h"
#include "tools/import/text.h"

enum { SHOWN_BYTES_MAX = 180 };

struct classifier {
    const struct shard *shard;
    struct statement s;
    bool in_database; /* the session's default database is the source's */
    struct log_statement *out;
};

static bool is_name(const struct token *t)
{
    return t->kind == TOKEN_WORD || t->kind == TOKEN_QUOTED_NAME || t->kind == TOKEN_STRING;
}

/* Consumes the name of a table, and lists it if the log is applied to it. Returns whether it is in
 * the source's database. */
static bool take_table(struct classifier *c)
{
    const struct server *server = &c->shard->server;
    const struct followed_table *t;
    const char *name;
    bool is_ours = c->in_database;

    (void)(statement_accept(&c->s, "IF EXISTS") || statement_accept(&c->s, "IF NOT EXISTS"));
    name = statement_take(&c->s)->text;
    if (statement_accept(&c->s, ".")) {
        is_ours = server_is_database(server, name);
        name = statement_take(&c->s)->text;
    }
    t = is_ours ? table_set_find(c->shard->tables, name) : NULL;
    if (t != NULL && t->phase != PHASE_WAITING &&
        server_same_name(server, name, t->definition->name) &&
        !strings_contain(&c->out->tables, t->definition->name))
        *ARRAY_PUSH(&c->out->tables) = t->definition->name;
    return is_ours;
}

static bool mentions_database(const struct classifier *c)
{
    for (size_t i = 0; i < c->s.tokens.n; i++)
        if (is_name(&c->s.tokens.items[i]) &&
            server_is_database(&c->shard->server, c->s.tokens.items[i].text))
            return true;
    return c->in_database;
}

/* Returns `effect` if a followed table was named. */
static enum statement_effect if_followed(const struct classifier *c, enum statement_effect effect,
                                         bool may_add_table)
{
    return c->out->tables.n > 0 ? effect : may_add_table ? EFFECT_NEW_TABLE : EFFECT_NONE;
}

static enum statement_effect classify_alter_table(struct classifier *c)
{
    bool may_add_table = false;
    size_t n_altered;

    (void)take_table(c);
    n_altered = c->out->tables.n;
    while (!statement_ended(&c->s)) {
        may_add_table |= statement_at_any(&c->s, "RENAME");
        if (statement_accept(&c->s, "TABLE")) /* A partition moves to or from that table. */
            may_add_table |= take_table(c);
        else
            statement_skip(&c->s);
    }
    return if_followed(c, c->out->tables.n > n_altered ? EFFECT_UNSUPPORTED : EFFECT_ALTER,
                       may_add_table && mentions_database(c));
}

static enum statement_effect classify_table_list(struct classifier *c, bool renames)
{
    bool is_ours = take_table(c);

    while (!statement_ended(&c->s)) {
        if (statement_accept(&c->s, ",") || statement_accept(&c->s, "TO"))
            is_ours |= take_table(c);
        else
            statement_skip(&c->s);
    }
    return if_followed(c, EFFECT_UNSUPPORTED, renames && is_ours);
}

static enum statement_effect classify_definition(struct classifier *c)
{
    struct statement *s = &c->s;
    const struct token *verb = statement_take(s);
    bool creates = token_is(verb, "CREATE"), replaces = statement_accept(s, "OR REPLACE");

    while (statement_at_any(s, "ONLINE IGNORE UNIQUE FULLTEXT SPATIAL VECTOR"))
        statement_skip(s);
    if (statement_accept(s, "TABLE") || statement_accept(s, "TABLES")) {
        bool is_ours;

        if (token_is(verb, "ALTER"))
            return classify_alter_table(c);
        if (!creates)
            return classify_table_list(c, token_is(verb, "RENAME"));
        is_ours = take_table(c);
        return if_followed(c, replaces ? EFFECT_UNSUPPORTED : EFFECT_NONE, is_ours);
    }
    if (statement_accept(s, "INDEX")) {
        while (!statement_ended(s) && !statement_accept(s, "ON"))
            statement_skip(s);
        (void)take_table(c);
        return if_followed(c, creates ? EFFECT_ALTER : EFFECT_UNSUPPORTED, false);
    }
    if ((replaces || token_is(verb, "DROP")) && statement_at_any(s, "DATABASE SCHEMA")) {
        statement_skip(s);
        (void)statement_accept(s, "IF EXISTS");
        if (server_is_database(&c->shard->server, statement_take(s)->text))
            return EFFECT_UNSUPPORTED;
    }
    return EFFECT_NONE;
}

static enum statement_effect take_xid(struct classifier *c, enum statement_effect effect)
{
    while (!statement_ended(&c->s)) {
        const struct token *t = statement_take(&c->s);

        c->out->name = XXH3_64bits_withSeed(t->text, t->len, c->out->name);
    }
    return effect;
}

/* The names of savepoints ignore case. */
static enum statement_effect take_savepoint(struct classifier *c, enum statement_effect effect)
{
    const struct token *t = statement_take(&c->s);

    for (size_t i = 0; i < t->len; i++)
        c->out->name =
            XXH3_64bits_withSeed(&(int){tolower((uint8_t)t->text[i])}, sizeof(int), c->out->name);
    return effect;
}

static enum statement_effect classify(struct classifier *c)
{
    struct statement *s = &c->s;

    if (statement_accept(s, "SET STATEMENT"))
        while (!statement_ended(s) && !statement_accept(s, "FOR"))
            statement_skip(s);
    if (statement_accept(s, "BEGIN") || statement_accept(s, "XA START"))
        return EFFECT_BEGIN;
    if (statement_accept(s, "COMMIT"))
        return EFFECT_COMMIT;
    if (statement_accept(s, "XA END"))
        return take_xid(c, EFFECT_XA_END);
    if (statement_accept(s, "XA COMMIT"))
        return take_xid(c, EFFECT_XA_COMMIT);
    if (statement_accept(s, "XA ROLLBACK"))
        return take_xid(c, EFFECT_XA_ROLLBACK);
    if (statement_accept(s, "SAVEPOINT"))
        return take_savepoint(c, EFFECT_SAVEPOINT);
    if (statement_accept(s, "ROLLBACK TO"))
        return take_savepoint(c, EFFECT_UNDO);
    if (statement_accept(s, "ROLLBACK"))
        return statement_ended(s) ? EFFECT_ROLLBACK : EFFECT_WRITE;
    if (statement_at_any(s, "CREATE ALTER DROP RENAME"))
        return classify_definition(c);
    if (statement_accept(s, "TRUNCATE")) {
        (void)statement_accept(s, "TABLE");
        (void)take_table(c);
        return if_followed(c, EFFECT_TRUNCATE, false);
    }
    if (statement_ended(s) || statement_at_any(s, "RELEASE XA GRANT REVOKE SET FLUSH ANALYZE "
                                                  "OPTIMIZE REPAIR INSTALL UNINSTALL"))
        return EFFECT_NONE;
    return mentions_database(c) ? EFFECT_WRITE : EFFECT_NONE;
}

/* In another character set, such a name is not recognized. */
static bool has_wide_names(const struct shard *s)
{
    for (size_t i = 0; i < s->tables->n; i++)
        if (!text_is_ascii(bytes_str(s->tables->items[i].definition->name)))
            return true;
    return !text_is_ascii(bytes_str(s->source->address->database));
}

/* Keeps a statement from being applied or ignored if its session has read it differently. */
static void heed_settings(const struct shard *s, const struct binlog_event *event,
                          struct log_statement *out)
{
    bool may_miss_table = event->has_other_charset && has_wide_names(s) &&
                          (out->effect == EFFECT_NONE || out->effect == EFFECT_NEW_TABLE);

    if (may_miss_table || (out->effect == EFFECT_ALTER && event->unusual_setting != NULL)) {
        out->effect = EFFECT_UNSUPPORTED;
        out->obstacle = event->unusual_setting;
    }
}

void log_statement_classify(const struct shard *s, const struct binlog_event *event,
                            struct log_statement *out)
{
    struct classifier c = {.shard = s, .out = out};
    struct lexer lexer;
    struct scanner in;
    struct err ignored;

    *out = (struct log_statement){0};
    scanner_init_memory(&in, event->sql);
    lexer_init(&lexer, &in);
    statement_init(&c.s);
    if (lexer_next(&lexer, &ignored) != ST_OK || statement_read(&c.s, &lexer, &ignored) != ST_OK) {
        out->effect = EFFECT_WRITE; /* It could mean anything. */
    } else {
        c.in_database = server_is_database(
            &s->server,
            arena_strndup(&c.s.mem, (const char *)event->database.ptr, event->database.len));
        out->effect = classify(&c);
        heed_settings(s, event, out);
    }
    statement_fini(&c.s);
    lexer_fini(&lexer);
}

bool log_statement_is_skipped(struct shard *s, const struct gtid *id)
{
    return strings_contain(&s->options->skip, arena_printf(&s->mem, "%d/%s", s->source->shard,
                                                           gtid_text(id, &s->mem)));
}

/* Replaces the definitions of a skipped statement's tables by those that the source has now. */
static enum status read_definitions(struct shard *s, const struct strings *names,
                                    struct stored_tables *list, struct err *err)
{
    struct schema now;
    enum status st;

    schema_init(&now);
    st = source_mysql_describe(s->server.client, &now, err);
    for (size_t i = list->n; st == ST_OK && i-- > 0;) {
        const struct source_table *t = schema_find(&now, list->items[i].name);

        if (!strings_contain(names, list->items[i].name))
            continue;
        if (t != NULL)
            list->items[i].sql = arena_copy(&s->mem, t->sql);
        else
            ARRAY_REMOVE(list, i);
    }
    schema_fini(&now);
    return st;
}

/* Returns a table of the statement that the event changes too, or NULL. */
static const char *changed_again(struct shard *s, const struct log_statement *statement,
                                 const struct binlog_event *event)
{
    struct log_statement later;
    const char *table = NULL;

    log_statement_classify(s, event, &later);
    for (size_t i = 0; later.effect != EFFECT_TRUNCATE && i < later.tables.n; i++)
        if (strings_contain(&statement->tables, later.tables.items[i]))
            table = later.tables.items[i];
    ARRAY_FINI(&later.tables);
    return table;
}

/* The definitions that were just read are those after the statement only if the rest of the log
 * does not change them. */
static enum status check_is_last(struct shard *s, const struct log_statement *statement,
                                 struct err *err)
{
    struct gtid_set end = {0}, seen = {0};
    struct binlog_event event = {0};
    struct mysql_client *c = NULL;
    const char *table = NULL;
    struct binlog log = {0};
    struct bytes data;
    enum status st;

    arena_init(&log.mem, 0);
    gtid_set_assign(&seen, &s->position.gtids);
    TRY(server_position(&s->server, &end, NULL, err));
    TRY(server_open_log(&s->server, &seen, &c, err));
    while (table == NULL) {
        TRY(mysql_client_event(c, &data, err));
        TRY(binlog_parse(&log, data, &event, err));
        if ((event.kind == BINLOG_GTID || event.kind == BINLOG_HEARTBEAT) &&
            gtid_set_includes(&seen, &end))
            goto out;
        if (event.kind == BINLOG_GTID)
            gtid_set_add(&seen, event.gtid);
        else if (event.kind == BINLOG_STATEMENT)
            table = changed_again(s, statement, &event);
    }
    (void)import_error(err, "cannot skip a change of table %s, which was changed again later",
                       table);
    st = err_hint(err, "Make all changes in Meridian, and follow with --recopy %s.", table);
out:
    mysql_client_close(c);
    binlog_fini(&log);
    ARRAY_FINI(&end);
    ARRAY_FINI(&seen);
    return st;
}

static enum status explain_stop(struct shard *s, const struct log_statement *statement,
                                struct bytes sql, const struct gtid *id, struct err *err)
{
    const char *tables = statement->tables.n > 0 ? statement->tables.items[0] : "TABLE";
    const char *gtid = gtid_text(id, &s->mem);
    size_t shown = sql.len < SHOWN_BYTES_MAX ? sql.len : SHOWN_BYTES_MAX;
    const struct err cause = *err;

    if (statement->effect == EFFECT_WRITE) {
        (void)import_error(err, "stopped before a write that is logged as a statement");
        return err_hint(err, "Follow with --skip %d/%s, and --recopy for each table that it wrote.",
                        s->source->shard, gtid);
    }
    for (size_t i = 1; i < statement->tables.n; i++)
        tables = arena_printf(&s->mem, "%s --recopy %s", tables, statement->tables.items[i]);
    (void)import_error(err, "stopped before: %.*s", (int)shown, sql.ptr);
    if (statement->obstacle != NULL)
        (void)err_detail(err, "Its meaning depends on its session's %s.", statement->obstacle);
    else if (cause.msg[0] != '\0')
        (void)err_detail(err, "%s", cause.msg);
    return err_hint(err,
                    "Make the change in Meridian%s. Then follow with --skip %d/%s if it changes "
                    "no value, or else with --recopy %s.",
                    s->options->sources.n > 1 ? " to suit all sources" : "", s->source->shard, gtid,
                    tables);
}

static void edit_definition(struct shard *s, enum statement_effect effect, struct bytes sql,
                            struct stored_table *t)
{
    struct buf script = {0};

    if (effect == EFFECT_TRUNCATE) { /* Copying it again deletes its rows in batches. */
        t->phase = PHASE_WAITING;
        s->state = SHARD_COPYING;
        return;
    }
    buf_put(&script, t->sql.ptr, t->sql.len);
    buf_put_str(&script, "\n;\n");
    buf_put(&script, sql.ptr, sql.len);
    t->sql = buf_finish_bytes(&script, &s->mem);
}

/* Returns false if the statement cannot be applied. `err` then has the reason, or is empty. */
static bool derive_tables(struct shard *s, const struct log_statement *statement, struct bytes sql,
                          struct stored_tables *list, struct table_set **out, struct err *err)
{
    struct err ignored; /* The parser accepts only additions. */

    if (statement->effect != EFFECT_ALTER && statement->effect != EFFECT_TRUNCATE)
        return false;
    for (size_t i = 0; i < list->n; i++)
        if (strings_contain(&statement->tables, list->items[i].name))
            edit_definition(s, statement->effect, sql, &list->items[i]);
    return table_set_new(s->source, list, out, &ignored) == ST_OK &&
           table_set_check_new_columns(*out, s->tables, err) == ST_OK;
}

enum status log_statement_apply(struct shard *s, const struct log_statement *statement,
                                struct bytes sql, const struct gtid *id, struct err *err)
{
    struct stored_tables list = {0};
    struct table_set *tables = NULL;
    enum status st = ST_OK;

    err_clear(err);
    table_set_list(s->tables, &list);
    if (log_statement_is_skipped(s, id)) {
        TRY(read_definitions(s, &statement->tables, &list, err));
        TRY(check_is_last(s, statement, err));
        TRY(table_set_new(s->source, &list, &tables, err));
        s->state = SHARD_COPYING; /* A renamed table is a new one. */
    } else if (!derive_tables(s, statement, sql, &list, &tables, err)) {
        TRY(explain_stop(s, statement, sql, id, err));
    }
    st = shard_define(s, tables, err);
    if (st == ST_REJECT && statement->effect != EFFECT_WRITE)
        st = explain_stop(s, statement, sql, id, err);
out:
    table_set_free(tables);
    ARRAY_FINI(&list);
    return st;
}
