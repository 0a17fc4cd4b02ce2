#include "tools/import/translate.h"

#include "tools/import/column_type.h"
#include "tools/import/error.h"
#include "tools/import/expression.h"
#include "tools/import/text.h"

/* A column up to this length always fits into an index entry of 8 KiB, with space for others. */
enum { WHOLE_COLUMN_CHARACTERS_MAX = 768 };

struct translation {
    struct import_plan *plan;
    struct arena *mem;
    struct strings used_names; /* of all tables, indexes and foreign keys so far */
    struct target_table *table;
    struct buf sql;
    struct convert_scratch scratch;
};

enum key_style {
    STYLE_COLUMNS,  /* only names, as constraints need */
    STYLE_INDEX,    /* with directions, and prefixes where they matter */
    STYLE_LOWERCASE /* the same, and ignoring case where the source does */
};

static const char *quoted_name(struct translation *t, const char *source_name)
{
    return text_quoted(t->mem, '"', text_target_name(t->mem, source_name));
}

/* MySQL's index names are unique in their table, Meridian's in the schema. */
static const char *unique_name(struct translation *t, const char *key, const char *suffix)
{
    const char *name = NULL;

    for (int n = 0; name == NULL || strings_contain(&t->used_names, name); n++)
        name = text_target_name(
            t->mem, arena_printf(t->mem, "%s_%s_%s%.0d", t->table->name, key, suffix, n));
    *ARRAY_PUSH(&t->used_names) = name;
    return name;
}

static bool is_in_primary_key(const struct source_table *table, const struct source_column *c)
{
    for (size_t k = 0; k < table->keys.n; k++) {
        const struct source_key *key = &table->keys.items[k];

        for (size_t i = 0; key->kind == KEY_PRIMARY && i < key->parts.n; i++)
            if (source_table_column(table, key->parts.items[i].column) == c)
                return true;
    }
    return false;
}

static void put_default(struct translation *t, struct target_column *c,
                        const struct conversion *how)
{
    const struct source_column *source = c->source;
    enum value_kind kind = how->type.kind;
    uint64_t hash = 0;
    struct converted v;

    if (source->default_kind == DEFAULT_EXPRESSION) {
        const char *sql = expression_translate(&source->expression, USE_DEFAULT,
                                               t->table->definition, source, t->mem);

        if (sql != NULL)
            buf_printf(&t->sql, " DEFAULT %s", sql);
        else
            import_plan_loss(t->plan,
                             "table %s: the default expression of column %s is not translated",
                             t->table->name, source->name);
        return;
    }
    if (source->default_kind == DEFAULT_NOW) {
        buf_printf(&t->sql, " DEFAULT %s",
                   kind == VALUE_DATE          ? "CURRENT_DATE"
                   : kind == VALUE_TIMESTAMPTZ ? "CURRENT_TIMESTAMP"
                                               : "LOCALTIMESTAMP");
        return;
    }
    v = convert_value(how, source->default_form, CHARSET_UTF8, source->default_value, &t->scratch,
                      &hash);
    if (v.problem != NULL) {
        c->loses_default = true;
        import_plan_loss(t->plan, "table %s: the default of column %s is not translated: %s",
                         t->table->name, c->name, v.problem);
    } else if (!v.is_null) {
        const char *text = arena_strndup(t->mem, (const char *)v.text.ptr, v.text.len);
        bool needs_zone = kind == VALUE_TIMESTAMPTZ && v.rule == RULE_NONE;

        c->default_sql =
            text_quoted(t->mem, '\'', needs_zone ? arena_printf(t->mem, "%s+00", text) : text);
        buf_printf(&t->sql, " DEFAULT %s", c->default_sql);
    }
}

static void put_labels(struct translation *t, const struct target_column *c,
                       const struct conversion *how)
{
    buf_printf(&t->sql, " CHECK (%s IN (", text_quoted(t->mem, '"', c->name));
    for (size_t i = 0; i < c->source->labels.n; i++) {
        uint64_t hash = 0;
        struct converted v =
            convert_value(how, FIELD_STRING, CHARSET_UTF8, bytes_str(c->source->labels.items[i]),
                          &t->scratch, &hash);

        buf_printf(&t->sql, "%s", i > 0 ? ", " : "");
        text_put_quoted(&t->sql, '\'', arena_strndup(t->mem, (const char *)v.text.ptr, v.text.len));
    }
    buf_printf(&t->sql, "))");
}

static void put_column(struct translation *t, struct target_column *c)
{
    const struct source_column *source = c->source;
    const char *type = source != NULL ? column_type_name(source, t->mem) : "integer NOT NULL";
    struct conversion how = c->conversion;
    const char *generation = NULL;

    buf_printf(&t->sql, "%s %s", text_quoted(t->mem, '"', c->name), type);
    if (source == NULL)
        return;
    how.type = value_type_named(type, true);
    if (source->generated)
        generation = expression_translate(&source->expression, USE_GENERATED, t->table->definition,
                                          source, t->mem);
    if (generation != NULL)
        buf_printf(&t->sql, " GENERATED ALWAYS AS %s STORED", generation);
    else if (source->generated)
        import_plan_loss(t->plan,
                         "table %s: the expression of generated column %s is not translated",
                         t->table->name, source->name);
    /* Applications do not supply a value for a column that was generated. */
    how.not_null = (source->not_null && (!source->generated || generation != NULL)) ||
                   is_in_primary_key(t->table->definition, source);
    if (how.not_null)
        buf_printf(&t->sql, " NOT NULL");
    if (source->auto_increment && text_in_list(bytes_str(type), "smallint integer bigint"))
        buf_printf(&t->sql, " GENERATED BY DEFAULT AS IDENTITY");
    else if (source->auto_increment)
        import_plan_loss(t->plan, "table %s: AUTO_INCREMENT of column %s is not translated",
                         t->table->name, c->name);
    else if (source->default_kind != DEFAULT_NONE)
        put_default(t, c, &how);
    if (source->labels.n > 0 && strcmp(source->type, "enum") == 0)
        put_labels(t, c, &how);
    if (!source->has_exact_text &&
        (source_column_default_is_suspect(source) ||
         (source_column_labels_are_suspect(source) && strcmp(source->type, "enum") == 0)))
        import_plan_note(t->plan,
                         "table %s: a \"?\" in the default or labels of column %s may stand for a "
                         "character that the source's definition does not show",
                         t->table->name, c->name);
    if (column_type_is_spatial(source))
        import_plan_note(t->plan,
                         "table %s: column %s keeps its %s values as bytes in MySQL's format",
                         t->table->name, c->name, source->type);
    if (strlen(source->name) > NAME_BYTES_MAX)
        import_plan_note(t->plan, "table %s: column %s is renamed to %s", t->table->name,
                         source->name, c->name);
}

static const char *index_expression(struct translation *t, const struct source_key *key,
                                    const struct key_part *part)
{
    return expression_translate(&part->expression,
                                key->kind == KEY_INDEX ? USE_INDEX : USE_UNIQUE_INDEX,
                                t->table->definition, NULL, t->mem);
}

static void put_key_part(struct translation *t, const struct source_key *key,
                         const struct key_part *part, enum key_style style)
{
    const struct source_table *table = t->table->definition;
    const struct source_column *c = source_table_column(table, part->column);
    const char *text = quoted_name(t, part->column);
    bool is_short;

    if (part->expression.n_tokens > 0) {
        buf_printf(&t->sql, "%s%s", index_expression(t, key, part),
                   part->descending ? " DESC" : "");
        return;
    }
    is_short = c->length >= 0 && c->length <= WHOLE_COLUMN_CHARACTERS_MAX;
    /* An index on the whole column serves the queries that MySQL's prefix served. */
    if (style != STYLE_COLUMNS && part->prefix > 0 && (key->kind != KEY_INDEX || !is_short))
        text = arena_printf(t->mem, "substr(%s, 1, %d)", text, part->prefix);
    if (style == STYLE_LOWERCASE && source_column_ignores_case(table, c))
        text = arena_printf(t->mem, "lower(%s)", text);
    buf_printf(&t->sql, "%s%s", text, style != STYLE_COLUMNS && part->descending ? " DESC" : "");
}

static void open_key(struct translation *t)
{
    const char *shard = t->plan->options->shard_column;

    buf_put_u8(&t->sql, '(');
    if (shard != NULL)
        buf_printf(&t->sql, "%s, ", text_quoted(t->mem, '"', shard));
}

static void put_key(struct translation *t, const struct source_key *key, enum key_style style)
{
    open_key(t);
    for (size_t i = 0; i < key->parts.n; i++) {
        buf_printf(&t->sql, "%s", i > 0 ? ", " : "");
        put_key_part(t, key, &key->parts.items[i], style);
    }
    buf_put_u8(&t->sql, ')');
}

static void put_index(struct translation *t, const struct source_key *key, enum key_style style)
{
    const char *suffix = style == STYLE_LOWERCASE ? "lower_key"
                         : key->kind == KEY_INDEX ? "idx"
                                                  : "key";
    size_t start = t->sql.len;

    buf_printf(&t->sql, "CREATE %sINDEX %s ON %s ", key->kind != KEY_INDEX ? "UNIQUE " : "",
               text_quoted(t->mem, '"', unique_name(t, key->name, suffix)), t->table->sql_name);
    put_key(t, key, style);
    *ARRAY_PUSH(&t->table->indexes) = arena_strdup(t->mem, text_of(&t->sql) + start);
    buf_printf(&t->sql, ";\n");
}

static void put_indexes(struct translation *t, const struct source_key *key)
{
    const struct source_table *table = t->table->definition;
    bool has_prefix = false, ignores_case = false;

    for (size_t i = 0; i < key->parts.n; i++) {
        const struct key_part *part = &key->parts.items[i];

        if (part->expression.n_tokens == 0 || index_expression(t, key, part) != NULL)
            continue;
        import_plan_note(t->plan, "table %s: %sexpression index %s is not translated",
                         t->table->name, key->kind != KEY_INDEX ? "unique " : "", key->name);
        t->plan->loses_meaning |= key->kind != KEY_INDEX;
        return;
    }
    for (size_t i = 0; i < key->parts.n; i++) {
        const struct source_column *c = source_table_column(table, key->parts.items[i].column);

        has_prefix |= key->parts.items[i].prefix > 0;
        if (key->kind == KEY_INDEX || c == NULL || !source_column_ignores_case(table, c))
            continue;
        ignores_case = true;
        import_plan_note(
            t->plan,
            "table %s: key column %s stays unique regardless of case, but queries must "
            "use lower() to ignore case",
            t->table->name, text_target_name(t->mem, c->name));
    }
    if (key->kind != KEY_PRIMARY || has_prefix)
        put_index(t, key, STYLE_INDEX);
    if (ignores_case)
        put_index(t, key, STYLE_LOWERCASE);
}

static void put_action(struct translation *t, const struct source_key *key, const char *event,
                       const char *action)
{
    if (action == NULL)
        return;
    /* The action would also overwrite the shard column. */
    if (t->plan->options->shard_column != NULL && bytes_starts(bytes_str(action), bytes_str("SET")))
        import_plan_loss(t->plan, "table %s: ON %s %s of foreign key %s is not translated",
                         t->table->name, event, action, key->name);
    else
        buf_printf(&t->sql, " ON %s %s", event, action);
}

static void add_foreign_key(struct translation *t, const struct source_key *key)
{
    const char *name = unique_name(t, key->name, "fkey");

    buf_reset(&t->sql);
    buf_printf(&t->sql, "ALTER TABLE %s ADD CONSTRAINT %s FOREIGN KEY ", t->table->sql_name,
               text_quoted(t->mem, '"', name));
    put_key(t, key, STYLE_COLUMNS);
    buf_printf(&t->sql, " REFERENCES %s.%s ", t->plan->sql_schema,
               text_quoted(t->mem, '"', import_plan_target_name(t->plan, key->parent)));
    open_key(t);
    for (size_t i = 0; i < key->parent_columns.n; i++)
        buf_printf(&t->sql, "%s%s", i > 0 ? ", " : "",
                   quoted_name(t, key->parent_columns.items[i]));
    buf_put_u8(&t->sql, ')');
    put_action(t, key, "DELETE", key->on_delete);
    put_action(t, key, "UPDATE", key->on_update);
    *ARRAY_PUSH(&t->table->foreign_keys) =
        (struct foreign_key){name, arena_strdup(t->mem, text_of(&t->sql)),
                             import_plan_target_name(t->plan, key->parent)};
}

static void put_comments(struct translation *t)
{
    const struct target_table *table = t->table;

    if (table->definition->comment != NULL)
        buf_printf(&t->sql, "COMMENT ON TABLE %s IS %s;\n", table->sql_name,
                   text_quoted(t->mem, '\'', table->definition->comment));
    for (size_t i = 0; i < table->n_columns; i++) {
        const struct target_column *c = &table->columns[i];

        if (c->source != NULL && c->source->comment != NULL)
            buf_printf(&t->sql, "COMMENT ON COLUMN %s.%s IS %s;\n", table->sql_name,
                       text_quoted(t->mem, '"', c->name),
                       text_quoted(t->mem, '\'', c->source->comment));
    }
}

static void put_rule(struct translation *t, const char *sql)
{
    *ARRAY_PUSH(&t->table->rules) = sql;
    buf_printf(&t->sql, "%s;\n", sql);
}

static void put_checks(struct translation *t)
{
    const struct source_table *d = t->table->definition;

    for (size_t i = 0; i < d->checks.n; i++) {
        const struct source_check *check = &d->checks.items[i];
        const char *sql = expression_translate(&check->condition, USE_CHECK, d, NULL, t->mem);

        if (sql == NULL)
            import_plan_loss(t->plan, "table %s: check constraint %s is not translated",
                             t->table->name, check->name);
        else
            put_rule(t, arena_printf(
                            t->mem, "ALTER TABLE %s ADD CONSTRAINT %s CHECK %s", t->table->sql_name,
                            text_quoted(t->mem, '"', unique_name(t, check->name, "check")), sql));
    }
}

/* MySQL sets the time if the row changes and the statement does not assign the column. The rows are
 * compared as text, because json has no equality, and without the generated columns, which a BEFORE
 * trigger does not see. */
static void put_update_trigger(struct translation *t, const struct target_column *column)
{
    const char *name = text_quoted(t->mem, '"', unique_name(t, column->name, "on_update"));
    const char *quoted = text_quoted(t->mem, '"', column->name), *clear = "", *body;

    for (size_t i = 0; i < t->table->n_columns; i++) {
        const struct target_column *c = &t->table->columns[i];
        const char *other = text_quoted(t->mem, '"', c->name);

        if (c->source != NULL && c->source->generated)
            clear = arena_printf(t->mem, "%sOLD.%s := NEW.%s; ", clear, other, other);
    }
    body = arena_printf(t->mem,
                        "BEGIN %sIF NEW.%s IS NOT DISTINCT FROM OLD.%s AND NEW::text <> OLD::text"
                        " THEN NEW.%s := statement_timestamp(); END IF; RETURN NEW; END",
                        clear, quoted, quoted, quoted);
    put_rule(t, arena_printf(t->mem,
                             "CREATE OR REPLACE FUNCTION %s.%s() RETURNS trigger LANGUAGE plpgsql"
                             " AS %s",
                             t->plan->sql_schema, name, text_quoted(t->mem, '\'', body)));
    put_rule(t, arena_printf(t->mem,
                             "CREATE TRIGGER %s BEFORE UPDATE ON %s FOR EACH ROW"
                             " EXECUTE FUNCTION %s.%s()",
                             name, t->table->sql_name, t->plan->sql_schema, name));
}

static void translate_table(struct translation *t)
{
    struct target_table *table = t->table;
    const struct source_key *keys = table->definition->keys.items;
    size_t n_keys = table->definition->keys.n;

    buf_reset(&t->sql);
    buf_printf(&t->sql, "CREATE TABLE %s (\n", table->sql_name);
    for (size_t i = 0; i < table->n_columns; i++) {
        size_t start;

        buf_printf(&t->sql, "%s    ", i > 0 ? ",\n" : "");
        start = t->sql.len;
        put_column(t, &table->columns[i]);
        table->columns[i].sql = arena_strdup(t->mem, text_of(&t->sql) + start);
    }
    for (size_t k = 0; k < n_keys; k++) {
        if (keys[k].kind == KEY_PRIMARY) {
            buf_printf(&t->sql, ",\n    PRIMARY KEY ");
            put_key(t, &keys[k], STYLE_COLUMNS);
        }
    }
    buf_printf(&t->sql, "\n);\n");
    for (size_t k = 0; k < n_keys; k++)
        if (keys[k].kind != KEY_FOREIGN)
            put_indexes(t, &keys[k]);
    put_checks(t);
    for (size_t i = 0; i < table->n_columns; i++)
        if (table->columns[i].source != NULL && table->columns[i].source->updates_time)
            put_update_trigger(t, &table->columns[i]);
    put_comments(t);
    table->create_sql = arena_strdup(t->mem, text_of(&t->sql));
    for (size_t k = 0; k < n_keys; k++)
        if (keys[k].kind == KEY_FOREIGN)
            add_foreign_key(t, &keys[k]);
    if (t->plan->options->into == NULL && strlen(table->definition->name) > NAME_BYTES_MAX)
        import_plan_note(t->plan, "table %s is renamed to %s", table->definition->name,
                         table->name);
}

static enum status check_keys(const struct target_table *table, struct err *err)
{
    const struct source_table *definition = table->definition;

    for (size_t k = 0; k < definition->keys.n; k++) {
        const struct source_key *key = &definition->keys.items[k];

        for (size_t i = 0; i < key->parts.n; i++) {
            if (key->parts.items[i].expression.n_tokens > 0 ||
                source_table_column(definition, key->parts.items[i].column) != NULL)
                continue;
            (void)import_error(err, "table %s: key %s has the unknown column %s", definition->name,
                               key->name, key->parts.items[i].column);
            return err_context(err, "%s", table->defined_by->name);
        }
    }
    return ST_OK;
}

enum status translate_plan(struct import_plan *p, struct err *err)
{
    struct translation t = {.plan = p, .mem = &p->mem};
    enum status st = ST_OK;

    for (size_t i = 0; i < p->tables.n; i++)
        *ARRAY_PUSH(&t.used_names) = p->tables.items[i]->name;
    for (size_t i = 0; i < p->tables.n; i++) {
        t.table = p->tables.items[i];
        TRY(check_keys(t.table, err));
        translate_table(&t);
    }
out:
    ARRAY_FINI(&t.used_names);
    buf_fini(&t.sql);
    convert_scratch_fini(&t.scratch);
    return st;
}
