#include "tools/import/ddl.h"

#include <limits.h>

#include "tools/import/text.h"

struct parser {
    struct statement *s;
    struct arena *mem;
    struct source_table *table;
};

static void note(struct parser *p, const char *what, const char *name)
{
    strings_add_once(&p->table->notes, p->mem, "%s %s is not translated", what, name);
}

static bool at_element_end(const struct statement *s)
{
    const struct token *t = statement_peek(s, 0);

    return statement_ended(s) || token_is_symbol(t, ',') || token_is_symbol(t, ')');
}

static void skip_element(struct statement *s)
{
    while (!at_element_end(s))
        statement_skip(s);
}

/* Skips a word or a group, and the arguments if it is a function call. */
static void skip_expression(struct statement *s)
{
    statement_skip(s);
    if (token_is_symbol(statement_peek(s, 0), '('))
        statement_skip(s);
}

/* Consumes what skip_expression() does, and returns a copy. */
static struct expression take_expression(struct parser *p)
{
    const struct token *first = statement_peek(p->s, 0);
    struct token *tokens;
    size_t n;

    skip_expression(p->s);
    n = (size_t)(statement_peek(p->s, 0) - first);
    tokens = arena_alloc(p->mem, (n + 1) * sizeof *tokens);
    for (size_t i = 0; i < n; i++) {
        struct bytes text = bytes_of(first[i].text, first[i].len + 1);

        tokens[i] = first[i];
        tokens[i].text = (const char *)arena_copy(p->mem, text).ptr;
        if (first[i].has_double_quotes && p->table->has_ansi_quotes)
            tokens[i].kind = TOKEN_QUOTED_NAME;
    }
    return (struct expression){tokens, n};
}

static void parse_check(struct parser *p, const char *name)
{
    struct source_check check = {name, take_expression(p)};

    if (!statement_accept(p->s, "NOT ENFORCED"))
        *ARRAY_PUSH(&p->table->checks) = check;
    (void)statement_accept(p->s, "ENFORCED");
}

static void parse_type(struct parser *p, struct source_column *c)
{
    struct statement *s = p->s;

    if (statement_peek(s, 0)->kind != TOKEN_WORD)
        statement_fail(s, "a type");
    c->type = text_target_name(p->mem, statement_name(s, p->mem));
    (void)statement_accept(s, "PRECISION");
    if (!statement_accept(s, "("))
        return;
    if (statement_peek(s, 0)->kind == TOKEN_STRING) {
        do
            *ARRAY_PUSH(&c->labels) = statement_name(s, p->mem);
        while (statement_accept(s, ","));
    } else {
        c->length = (int)statement_number(s, INT_MAX);
        if (statement_accept(s, ","))
            c->scale = (int)statement_number(s, INT_MAX);
    }
    statement_expect(s, ")");
}

static bool is_literal(const struct token *t)
{
    return t->kind == TOKEN_STRING || t->kind == TOKEN_NUMBER || t->kind == TOKEN_BINARY;
}

static void parse_default(struct parser *p, struct source_column *c)
{
    struct statement *s = p->s;
    /* MySQL 8 prints the literal default of a TEXT, BLOB or JSON column in parentheses. */
    size_t n_open = token_is_symbol(statement_peek(s, 0), '(');
    const struct token *t = statement_peek(s, n_open);
    size_t n_introducers = t->kind == TOKEN_WORD && t->text[0] == '_';

    if (statement_accept(s, "NULL") || statement_accept(s, "( NULL )"))
        return;
    t = statement_peek(s, n_open + n_introducers);
    if (is_literal(t) &&
        (n_open == 0 || token_is_symbol(statement_peek(s, n_introducers + 2), ')'))) {
        c->default_kind = DEFAULT_LITERAL;
        c->default_form = t->kind == TOKEN_STRING   ? FIELD_STRING
                          : t->kind == TOKEN_NUMBER ? FIELD_NUMBER
                                                    : FIELD_BINARY;
        c->default_value = arena_copy(p->mem, bytes_of(t->text, t->len + 1));
        c->default_value.len--;
        c->has_intricate_default =
            statement_peek(s, n_open + n_introducers + 1)->kind == TOKEN_STRING ||
            (n_introducers > 0 && strncasecmp(statement_peek(s, n_open)->text, "_utf8", 5) != 0);
        if (n_open == 0 && n_introducers > 0)
            statement_skip(s);
    } else if (statement_at_any(s, "TRUE FALSE")) {
        c->default_kind = DEFAULT_LITERAL;
        c->default_form = FIELD_NUMBER;
        c->default_value = bytes_str(token_is(t, "TRUE") ? "1" : "0");
    } else if (statement_at_any(s, "CURRENT_TIMESTAMP NOW LOCALTIME LOCALTIMESTAMP CURDATE")) {
        c->default_kind = DEFAULT_NOW;
    } else {
        c->default_kind = DEFAULT_EXPRESSION;
        c->expression = take_expression(p);
        return;
    }
    skip_expression(s);
}

static void parse_column_check(struct parser *p, struct source_column *c)
{
    struct statement *s = p->s;

    if (token_is(statement_peek(s, 1), "json_valid") && token_is(statement_peek(s, 4), ")") &&
        token_is(statement_peek(s, 5), ")")) {
        c->holds_json = true;
        statement_skip(s);
    } else {
        parse_check(p, c->name);
    }
}

static void add_column_key(struct parser *p, const struct source_column *c, enum key_kind kind)
{
    struct source_key key = {.kind = kind, .name = c->name};

    *ARRAY_PUSH(&key.parts) = (struct key_part){.column = c->name};
    *ARRAY_PUSH(&p->table->keys) = key;
}

/* Parses an attribute that has no counterpart, or that only affects how MySQL stores values. */
static void parse_other_attribute(struct parser *p, struct source_column *c)
{
    struct statement *s = p->s;

    if (statement_accept(s, "ON UPDATE")) {
        c->updates_time = true;
        skip_expression(s);
    } else if (statement_accept(s, "GENERATED ALWAYS AS") || statement_accept(s, "AS")) {
        c->generated = true;
        (void)statement_accept(s, "ROW");
        c->expression = take_expression(p);
    } else if (statement_accept(s, "COLUMN_FORMAT") || statement_accept(s, "STORAGE") ||
               statement_at_any(s, "NULL SIGNED VIRTUAL STORED PERSISTENT COMPRESSED VISIBLE")) {
        c->is_compressed |= statement_at_any(s, "COMPRESSED");
        statement_skip(s);
    } else {
        if (statement_peek(s, 0)->kind == TOKEN_WORD)
            note(p, arena_printf(p->mem, "%.64s of column", statement_peek(s, 0)->text), c->name);
        c->is_unsigned |= statement_at_any(s, "ZEROFILL");
        p->table->has_unlogged_changes |= statement_at_any(s, "REFERENCES");
        statement_skip(s);
    }
}

static void parse_attribute(struct parser *p, struct source_column *c)
{
    struct statement *s = p->s;

    if (statement_accept(s, "UNSIGNED"))
        c->is_unsigned = true;
    else if (statement_accept(s, "NOT NULL"))
        c->not_null = true;
    else if (statement_accept(s, "AUTO_INCREMENT"))
        c->auto_increment = c->holds_serial_id = true;
    else if (statement_accept(s, "DEFAULT"))
        parse_default(p, c);
    else if (statement_accept(s, "CHARACTER SET") || statement_accept(s, "CHARSET"))
        c->charset = statement_name(s, p->mem);
    else if (statement_accept(s, "COLLATE"))
        c->collation = statement_name(s, p->mem);
    else if (statement_accept(s, "COMMENT"))
        c->comment = statement_name(s, p->mem);
    else if (statement_accept(s, "CHECK"))
        parse_column_check(p, c);
    else if (statement_accept(s, "PRIMARY KEY"))
        add_column_key(p, c, KEY_PRIMARY);
    else if (statement_accept(s, "UNIQUE KEY") || statement_accept(s, "UNIQUE"))
        add_column_key(p, c, KEY_UNIQUE);
    else
        parse_other_attribute(p, c);
}

static struct source_column parse_column(struct parser *p)
{
    struct source_column c = {.length = -1, .scale = -1};

    p->table->has_ansi_quotes |= statement_peek(p->s, 0)->has_double_quotes;
    c.name = statement_name(p->s, p->mem);
    parse_type(p, &c);
    while (!at_element_end(p->s) && !statement_at_any(p->s, "FIRST AFTER"))
        parse_attribute(p, &c);
    return c;
}

/* Parses an optional name and the parts. Returns false if a part is not understood. */
static bool parse_key_parts(struct parser *p, struct source_key *key)
{
    struct statement *s = p->s;
    bool plain = true;

    if (!token_is_symbol(statement_peek(s, 0), '(') && !statement_at_any(s, "USING")) {
        const char *name = statement_name(s, p->mem);

        key->name = key->name != NULL ? key->name : name;
    }
    if (statement_accept(s, "USING"))
        statement_skip(s);
    statement_expect(s, "(");
    do {
        struct key_part part = {.column = "expression"};

        if (!token_is_symbol(statement_peek(s, 0), '(')) {
            part.column = statement_name(s, p->mem);
        } else {
            part.expression = take_expression(p);
            plain &= key->kind == KEY_INDEX || key->kind == KEY_UNIQUE;
            p->table->n_hidden_columns++;
        }
        if (statement_accept(s, "(")) {
            part.prefix = (int)statement_number(s, INT_MAX);
            statement_expect(s, ")");
        }
        part.descending = statement_accept(s, "DESC");
        plain &= statement_accept(s, "ASC") || at_element_end(s);
        skip_element(s);
        *ARRAY_PUSH(&key->parts) = part;
    } while (statement_accept(s, ","));
    statement_expect(s, ")");
    p->table->n_hidden_columns += token_is(statement_peek(s, 1), "HASH");
    if (key->name == NULL)
        key->name = key->parts.items[0].column;
    return plain;
}

static const char *parse_action(struct statement *s)
{
    static const char *const actions[] = {"CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT",
                                          "NO ACTION"};

    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++)
        if (statement_accept(s, actions[i]))
            return actions[i];
    statement_fail(s, "a referential action");
    return NULL;
}

/* Returns false if the parent is in another database. */
static bool parse_references(struct parser *p, struct source_key *key)
{
    struct statement *s = p->s;
    bool local;

    statement_expect(s, "REFERENCES");
    local = !token_is_symbol(statement_peek(s, 1), '.');
    key->parent = statement_object_name(s, p->mem);
    statement_expect(s, "(");
    do
        *ARRAY_PUSH(&key->parent_columns) = statement_name(s, p->mem);
    while (statement_accept(s, ","));
    statement_expect(s, ")");
    while (!at_element_end(s)) {
        if (statement_accept(s, "ON DELETE"))
            key->on_delete = parse_action(s);
        else if (statement_accept(s, "ON UPDATE"))
            key->on_update = parse_action(s);
        else
            statement_skip(s);
    }
    return local;
}

static void parse_key(struct parser *p, const char *name)
{
    struct statement *s = p->s;
    struct source_key key = {.kind = KEY_INDEX, .name = name};
    const char *unsupported = NULL;

    if (statement_accept(s, "PRIMARY"))
        key.kind = KEY_PRIMARY;
    else if (statement_accept(s, "UNIQUE"))
        key.kind = KEY_UNIQUE;
    else if (statement_accept(s, "FOREIGN"))
        key.kind = KEY_FOREIGN;
    else if (statement_at_any(s, "FULLTEXT SPATIAL VECTOR"))
        unsupported = arena_printf(p->mem, "%s index", statement_take(s)->text);
    if (statement_at_any(s, "KEY INDEX"))
        statement_skip(s);
    if (!parse_key_parts(p, &key))
        unsupported = key.kind == KEY_INDEX ? "expression index" : "unique expression index";
    if (key.kind == KEY_FOREIGN && !parse_references(p, &key)) {
        unsupported = "cross-database foreign key";
        p->table->has_unlogged_changes |= key_cascades(&key);
    }
    skip_element(s);
    if (unsupported == NULL) {
        *ARRAY_PUSH(&p->table->keys) = key;
        return;
    }
    note(p, unsupported, key.name);
    p->table->loses_constraint |= key.kind != KEY_INDEX;
    source_key_fini(&key);
}

static void parse_element(struct parser *p)
{
    static const char constraints[] = "PRIMARY UNIQUE FOREIGN CHECK";
    struct statement *s = p->s;
    const char *name = NULL;

    if (statement_accept(s, "CONSTRAINT") && !statement_at_any(s, constraints))
        name = statement_name(s, p->mem);
    if (statement_accept(s, "CHECK")) {
        parse_check(p, name != NULL ? name : "row");
        skip_element(s);
    } else if (statement_accept(s, "PERIOD FOR")) {
        note(p, "period", statement_name(s, p->mem));
        skip_element(s);
    } else if (statement_at_any(s, constraints) ||
               statement_at_any(s, "KEY INDEX FULLTEXT SPATIAL") ||
               (statement_at_any(s, "VECTOR") && token_is(statement_peek(s, 1), "KEY"))) {
        parse_key(p, name);
    } else if (p->table->columns.n == ROW_FIELDS_MAX) {
        statement_fail(s, "at most 4096 columns");
    } else {
        struct source_column column = parse_column(p);

        *ARRAY_PUSH(&p->table->columns) = column;
    }
}

static bool accept_option(struct statement *s, const char *phrase)
{
    if (!statement_accept(s, phrase))
        return false;
    (void)statement_accept(s, "=");
    return true;
}

static void note_versioning(struct parser *p)
{
    note(p, "its", "system versioning, with the history of its rows,");
    p->table->has_unlogged_changes = true;
}

static void parse_table_options(struct parser *p)
{
    struct statement *s = p->s;
    struct source_table *t = p->table;

    while (!statement_ended(s)) {
        if (accept_option(s, "CHARSET") || accept_option(s, "CHARACTER SET"))
            t->charset = statement_name(s, p->mem);
        else if (accept_option(s, "COLLATE"))
            t->collation = statement_name(s, p->mem);
        else if (accept_option(s, "ENGINE"))
            t->engine = statement_name(s, p->mem);
        else if (accept_option(s, "COMMENT"))
            t->comment = statement_name(s, p->mem);
        else if (accept_option(s, "AUTO_INCREMENT"))
            t->next_id = statement_number(s, INT64_MAX);
        else if (statement_accept(s, "PARTITION BY"))
            note(p, "its", "partitioning");
        else if (statement_accept(s, "WITH SYSTEM VERSIONING"))
            note_versioning(p);
        else if (statement_at_any(s, "SELECT CREATE INSERT"))
            statement_fail(s, "the end of the statement");
        else
            statement_skip(s);
    }
}

static void parse_table(struct parser *p)
{
    struct statement *s = p->s;

    statement_expect(s, "(");
    do
        parse_element(p);
    while (statement_accept(s, ","));
    statement_expect(s, ")");
    if (p->table->columns.n == 0)
        statement_fail(s, "a column");
    parse_table_options(p);
}

void ddl_create_table(struct statement *s, struct schema *schema, struct source_table *table)
{
    parse_table(&(struct parser){s, &schema->mem, table});
}

static void modify_column(struct parser *p)
{
    struct source_column column = parse_column(p);
    struct source_column *old = source_table_column(p->table, column.name);

    if (old == NULL) {
        statement_fail(p->s, "a column of the table");
        ARRAY_FINI(&column.labels);
        return;
    }
    ARRAY_FINI(&old->labels);
    *old = column;
}

/* These are the actions with which phpMyAdmin and Adminer add keys after the rows. */
void ddl_alter_table(struct statement *s, struct schema *schema, struct source_table *table)
{
    struct parser p = {s, &schema->mem, table};

    do {
        if (statement_accept(s, "MODIFY COLUMN") || statement_accept(s, "MODIFY"))
            modify_column(&p);
        else if (accept_option(s, "AUTO_INCREMENT"))
            table->next_id = statement_number(s, INT64_MAX);
        else if (statement_accept(s, "ADD") &&
                 statement_at_any(s, "CONSTRAINT PRIMARY UNIQUE FOREIGN CHECK KEY INDEX FULLTEXT "
                                     "SPATIAL"))
            parse_element(&p);
        else if (!statement_accept(s, "DISABLE KEYS") && !statement_accept(s, "ENABLE KEYS"))
            statement_fail(s, "MODIFY, or ADD of a key or constraint");
    } while (statement_accept(s, ","));
    if (!statement_ended(s))
        statement_fail(s, "the end of the statement");
}

/* Moves the last column to the place that FIRST or AFTER names. */
static void place_column(struct parser *p)
{
    struct source_column *columns = p->table->columns.items;
    size_t last = p->table->columns.n - 1, place = last;
    struct source_column added = columns[last];

    if (statement_accept(p->s, "FIRST")) {
        place = 0;
    } else if (statement_accept(p->s, "AFTER")) {
        struct source_column *before = source_table_column(p->table, statement_name(p->s, p->mem));

        if (before == NULL || before == &columns[last])
            statement_fail(p->s, "a column of the table");
        else
            place = (size_t)(before - columns) + 1;
    }
    memmove(&columns[place + 1], &columns[place], (last - place) * sizeof *columns);
    columns[place] = added;
}

static void add_element(struct parser *p)
{
    size_t n_columns = p->table->columns.n;

    parse_element(p);
    if (p->table->columns.n > n_columns)
        place_column(p);
}

static void parse_addition(struct parser *p)
{
    struct statement *s = p->s;

    (void)statement_accept(s, "COLUMN");
    if (statement_accept(s, "IF NOT EXISTS") &&
        source_table_column(p->table, statement_peek(s, 0)->text) != NULL) {
        skip_element(s);
    } else if (statement_at_any(s, "PARTITION SYSTEM PRIMARY")) {
        statement_fail(s, "a column or an index");
    } else if (statement_accept(s, "(")) {
        do
            add_element(p);
        while (statement_accept(s, ","));
        statement_expect(s, ")");
    } else {
        add_element(p);
    }
}

/* Migration tools add a column with a default for its old rows, and drop the default at once. */
static void drop_default(struct parser *p)
{
    struct source_column *c;

    (void)statement_accept(p->s, "COLUMN");
    c = source_table_column(p->table, statement_name(p->s, p->mem));
    statement_expect(p->s, "DROP DEFAULT");
    if (c == NULL)
        statement_fail(p->s, "a column of the table");
    else
        c->default_kind = DEFAULT_NONE;
}

static void parse_additions(struct parser *p)
{
    struct statement *s = p->s;

    do {
        if (statement_accept(s, "ADD"))
            parse_addition(p);
        else if (statement_accept(s, "ALTER"))
            drop_default(p);
        else if (statement_at_any(s, "ALGORITHM LOCK FORCE AUTO_INCREMENT COMMENT") ||
                 statement_accept(s, "ENGINE = InnoDB") || statement_accept(s, "DISABLE KEYS") ||
                 statement_accept(s, "ENABLE KEYS"))
            skip_element(s);
        else
            statement_fail(s, "ADD");
    } while (statement_accept(s, ","));
}

static void parse_create_index(struct parser *p)
{
    struct statement *s = p->s;
    struct source_key key = {.kind = statement_accept(s, "UNIQUE") ? KEY_UNIQUE : KEY_INDEX};
    bool supported = !statement_accept(s, "FULLTEXT") && !statement_accept(s, "SPATIAL");

    statement_expect(s, "INDEX");
    (void)statement_accept(s, "IF NOT EXISTS");
    key.name = statement_name(s, p->mem);
    if (statement_accept(s, "USING"))
        statement_skip(s);
    statement_expect(s, "ON");
    (void)statement_object_name(s, p->mem);
    if (parse_key_parts(p, &key) && supported) {
        *ARRAY_PUSH(&p->table->keys) = key;
    } else {
        note(p, "index", key.name);
        source_key_fini(&key);
    }
    while (!statement_ended(s))
        statement_skip(s);
}

static void parse_defining_statement(struct parser *p)
{
    struct statement *s = p->s;

    if (p->table->columns.n == 0) {
        statement_expect(s, "CREATE TABLE");
        (void)statement_name(s, &s->mem);
        parse_table(p);
    } else if (statement_accept(s, "CREATE")) {
        parse_create_index(p);
    } else {
        statement_expect(s, "ALTER");
        (void)statement_accept(s, "ONLINE");
        statement_expect(s, "TABLE");
        (void)statement_accept(s, "IF EXISTS");
        (void)statement_object_name(s, &s->mem);
        parse_additions(p);
    }
    if (!statement_ended(s))
        statement_fail(s, "the end of the statement");
}

enum status ddl_parse_definition(struct schema *schema, struct source_table *table, struct err *err)
{
    struct statement s;
    struct parser p = {&s, &schema->mem, table};
    struct lexer lexer;
    struct scanner in;
    enum status st;

    scanner_init_memory(&in, table->sql);
    lexer_init(&lexer, &in);
    statement_init(&s);
    do {
        TRY(lexer_next(&lexer, err));
        TRY(statement_read(&s, &lexer, err));
        if (!statement_ended(&s) || table->columns.n == 0)
            parse_defining_statement(&p);
        TRY(statement_status(&s, err));
    } while (lexer.token.kind != TOKEN_END_OF_INPUT);
out:
    statement_fini(&s);
    lexer_fini(&lexer);
    return st;
}
