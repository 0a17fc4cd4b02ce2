#include "tools/import/schema.h"

#include <stdio.h>
#include <strings.h>

#include "tools/import/text.h"

enum { NOTE_BYTES_MAX = 1024 };

void schema_init(struct schema *s)
{
    *s = (struct schema){0};
    arena_init(&s->mem, 0);
}

void source_key_fini(struct source_key *key)
{
    ARRAY_FINI(&key->parts);
    ARRAY_FINI(&key->parent_columns);
}

static void table_fini(struct source_table *t)
{
    for (size_t i = 0; i < t->columns.n; i++)
        ARRAY_FINI(&t->columns.items[i].labels);
    for (size_t i = 0; i < t->keys.n; i++)
        source_key_fini(&t->keys.items[i]);
    ARRAY_FINI(&t->columns);
    ARRAY_FINI(&t->keys);
    ARRAY_FINI(&t->checks);
    ARRAY_FINI(&t->notes);
}

void schema_fini(struct schema *s)
{
    for (size_t i = 0; i < s->tables.n; i++)
        table_fini(s->tables.items[i]);
    ARRAY_FINI(&s->tables);
    ARRAY_FINI(&s->notes);
    arena_fini(&s->mem);
}

/* The newest table is the most likely one in a dump. */
struct source_table *schema_find(const struct schema *s, const char *name)
{
    for (size_t i = s->tables.n; i-- > 0;)
        if (strcmp(s->tables.items[i]->name, name) == 0)
            return s->tables.items[i];
    return NULL;
}

struct source_table *schema_table(struct schema *s, const char *name)
{
    struct source_table *t = schema_find(s, name);

    if (t == NULL) {
        t = arena_zalloc(&s->mem, sizeof *t);
        t->name = arena_strdup(&s->mem, name);
        *ARRAY_PUSH(&s->tables) = t;
    }
    return t;
}

void schema_remove(struct schema *s, const char *name)
{
    for (size_t i = 0; i < s->tables.n; i++) {
        if (strcmp(s->tables.items[i]->name, name) == 0) {
            table_fini(s->tables.items[i]);
            ARRAY_REMOVE(&s->tables, i);
            return;
        }
    }
}

void schema_note_object(struct schema *s, const char *kind, const char *name)
{
    strings_add_once(&s->notes, &s->mem, "%s %s is not translated", text_target_name(&s->mem, kind),
                     name);
}

/* Returns true if it marked a column. */
static bool trace_foreign_key(const struct schema *s, struct source_table *t,
                              const struct source_key *key)
{
    const struct source_table *parent = schema_find(s, key->parent);
    bool marked = false;

    for (size_t i = 0; parent != NULL && i < key->parts.n && i < key->parent_columns.n; i++) {
        struct source_column *from = source_table_column(t, key->parts.items[i].column);
        struct source_column *to = source_table_column(parent, key->parent_columns.items[i]);

        if (from != NULL && to != NULL && to->holds_serial_id && !from->holds_serial_id) {
            from->holds_serial_id = true;
            marked = true;
        }
    }
    return marked;
}

void schema_trace_serial_ids(struct schema *s)
{
    for (bool marked = true; marked;) {
        marked = false;
        for (size_t i = 0; i < s->tables.n; i++) {
            struct source_table *t = s->tables.items[i];

            for (size_t k = 0; k < t->keys.n; k++)
                if (t->keys.items[k].kind == KEY_FOREIGN)
                    marked |= trace_foreign_key(s, t, &t->keys.items[k]);
        }
    }
}

bool action_cascades(const char *action)
{
    return same_text(action, "CASCADE") || same_text(action, "SET NULL");
}

bool key_cascades(const struct source_key *key)
{
    return action_cascades(key->on_delete) || action_cascades(key->on_update);
}

struct source_column *source_table_column(const struct source_table *t, const char *name)
{
    for (size_t i = 0; i < t->columns.n; i++)
        if (strcasecmp(t->columns.items[i].name, name) == 0)
            return &t->columns.items[i];
    return NULL;
}

const struct source_key *source_table_primary_key(const struct source_table *t)
{
    for (size_t i = 0; i < t->keys.n; i++)
        if (t->keys.items[i].kind == KEY_PRIMARY)
            return &t->keys.items[i];
    return NULL;
}

enum charset charset_named(const char *name)
{
    struct bytes charset = bytes_of(name, strcspn(name, "_"));

    if (text_in_list(charset, "utf8 utf8mb3 utf8mb4 ascii"))
        return CHARSET_UTF8;
    if (text_in_list(charset, "latin1"))
        return CHARSET_LATIN1;
    return text_in_list(charset, "binary") ? CHARSET_BINARY : CHARSET_OTHER;
}

/* Returns the column's collation, or else its character set, or NULL if neither is specified. */
static const char *collation_of(const struct source_table *t, const struct source_column *c)
{
    if (c->collation != NULL || c->charset != NULL)
        return c->collation != NULL ? c->collation : c->charset;
    return t->collation != NULL ? t->collation : t->charset;
}

static bool has_charset(const struct source_column *c)
{
    return c->type != NULL && text_in_list(bytes_str(c->type), "char varchar tinytext text "
                                                               "mediumtext longtext enum set");
}

enum charset source_column_charset(const struct source_table *t, const struct source_column *c)
{
    const char *collation = collation_of(t, c);

    return collation != NULL && has_charset(c) ? charset_named(collation) : CHARSET_UTF8;
}

bool source_column_may_lose_text(const struct source_table *t, const struct source_column *c)
{
    const char *collation = collation_of(t, c);

    return source_column_charset(t, c) == CHARSET_OTHER ||
           (has_charset(c) && collation != NULL &&
            bytes_starts(bytes_str(collation), bytes_str("ascii")));
}

bool source_column_has_type(const struct source_column *c, const char *names)
{
    return text_in_list(bytes_str(c->type), names);
}

bool source_column_default_is_suspect(const struct source_column *c)
{
    return c->default_kind == DEFAULT_LITERAL && c->default_form == FIELD_STRING &&
           memchr(c->default_value.ptr, '?', c->default_value.len) != NULL;
}

bool source_column_labels_are_suspect(const struct source_column *c)
{
    for (size_t i = 0; i < c->labels.n; i++) {
        if (strchr(c->labels.items[i], '?') != NULL)
            return true;
    }
    return false;
}

/* The default collation of every character set except binary ignores case. */
bool source_column_ignores_case(const struct source_table *t, const struct source_column *c)
{
    const char *collation = collation_of(t, c);
    const char *suffix = collation != NULL ? strrchr(collation, '_') : NULL;

    return has_charset(c) && c->labels.n == 0 && !c->holds_json &&
           source_column_charset(t, c) != CHARSET_BINARY &&
           (suffix == NULL || strcasecmp(suffix, "_ci") == 0);
}

bool strings_contain(const struct strings *list, const char *text)
{
    for (size_t i = 0; i < list->n; i++)
        if (strcmp(list->items[i], text) == 0)
            return true;
    return false;
}

void strings_add_once(struct strings *list, struct arena *mem, const char *fmt, ...)
{
    char text[NOTE_BYTES_MAX];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    if (!strings_contain(list, text))
        *ARRAY_PUSH(list) = arena_strdup(mem, text);
}
