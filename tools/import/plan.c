#include "tools/import/plan.h"

#include <fnmatch.h>
#include <stdio.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "tools/import/column_type.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

enum { LARGE_FILE_BYTES = 64 << 20 };

bool import_plan_selects(const struct import_options *o, const char *name)
{
    if (strcmp(name, REVERSE_POSITION_TABLE) == 0)
        return false;
    for (size_t i = 0; i < o->tables.n; i++)
        if (fnmatch(o->tables.items[i], name, 0) == 0)
            return true;
    return o->tables.n == 0;
}

const char *import_plan_target_name(struct import_plan *p, const char *source_name)
{
    if (p->options->into != NULL && import_plan_selects(p->options, source_name))
        return p->options->into;
    return text_target_name(&p->mem, source_name);
}

static struct target_table *find_or_add_table(struct import_plan *p, const char *name)
{
    struct target_table *t;

    for (size_t i = 0; i < p->tables.n; i++)
        if (strcmp(p->tables.items[i]->name, name) == 0)
            return p->tables.items[i];
    t = arena_zalloc(&p->mem, sizeof *t);
    t->name = name;
    t->sql_name = arena_printf(&p->mem, "%s.%s", p->sql_schema, text_quoted(&p->mem, '"', name));
    *ARRAY_PUSH(&p->tables) = t;
    return t;
}

static uint64_t hash_string(const char *text, uint64_t seed)
{
    return XXH3_64bits_withSeed(text, strlen(text), seed);
}

/* Summarizes keys, defaults and nullability, in any order and under any key names. */
static uint64_t fingerprint(const struct source_table *t)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < t->columns.n; i++) {
        const struct source_column *c = &t->columns.items[i];
        uint64_t flags = (uint64_t)c->default_kind << 3 | (uint64_t)c->not_null << 2 |
                         (uint64_t)c->auto_increment << 1 | source_column_ignores_case(t, c);

        sum += XXH3_64bits_withSeed(c->default_value.ptr, c->default_value.len,
                                    hash_string(c->name, flags));
    }
    sum += t->checks.n;
    for (size_t k = 0; k < t->keys.n; k++) {
        const struct source_key *key = &t->keys.items[k];
        uint64_t hash = key->kind;

        for (size_t i = 0; i < key->parts.n; i++)
            hash = hash_string(key->parts.items[i].column, hash + key->parts.items[i].prefix);
        sum += hash;
    }
    return sum;
}

static enum status refuse_difference(const struct stream *s, const char *column,
                                     const char *difference, struct err *err)
{
    (void)import_error(err, "table %s: column %s %s", s->name, column, difference);
    (void)err_detail(err, "It is compared with table %s of %s.", s->table->definition->name,
                     s->table->defined_by->name);
    return err_hint(err, "All sources of a table must have the same columns and types.");
}

static enum status check_columns(const struct source_table *t, struct arena *mem, struct err *err)
{
    for (size_t i = 0; i < t->columns.n; i++) {
        const struct source_column *c = &t->columns.items[i];

        if (source_table_column(t, c->name) != c)
            return import_error(err, "table %s has two columns named %s", t->name, c->name);
        if (column_type_name(c, mem) == NULL) {
            (void)import_error(err, "table %s: column %s has the unknown type %s", t->name, c->name,
                               c->type);
            return err_hint(err, "Leave the table out with --table, and import it as CSV.");
        }
    }
    return ST_OK;
}

/* Matches the columns of `own`, the stream's definition, with those of the table's first one. */
static enum status match_columns(struct import_plan *p, struct stream *s,
                                 const struct source_table *own, struct arena *scratch,
                                 struct err *err)
{
    const struct source_table *first = s->table->definition;

    for (size_t i = 0; i < own->columns.n; i++)
        if (source_table_column(first, own->columns.items[i].name) == NULL)
            return refuse_difference(s, own->columns.items[i].name, "exists only here", err);
    s->columns = arena_alloc(&p->mem, first->columns.n * sizeof *s->columns);
    for (size_t i = 0; i < first->columns.n; i++) {
        const struct source_column *expected = &first->columns.items[i];
        const struct source_column *c = source_table_column(own, expected->name);

        if (c == NULL)
            return refuse_difference(s, expected->name, "is missing", err);
        if ((c->type == NULL) != (expected->type == NULL) ||
            strcmp(column_type_name(c, scratch), column_type_name(expected, scratch)) != 0)
            return refuse_difference(s, c->name, "has another type", err);
        /* A server is queried for the columns of the first definition, in its order. */
        s->columns[i].position = s->source->type->is_live ? i : (size_t)(c - own->columns.items);
        s->columns[i].charset = source_column_charset(own, c);
    }
    if (fingerprint(own) != fingerprint(first))
        import_plan_note(
            p, "table %s: the sources differ in keys, defaults or collations; those of %s apply",
            s->table->name, s->table->defined_by->name);
    return ST_OK;
}

static enum status add_stream(struct import_plan *p, const struct source *source,
                              const struct source_table *own, struct arena *scratch,
                              struct err *err)
{
    struct target_table *t = find_or_add_table(p, import_plan_target_name(p, own->name));
    struct stream *s;

    for (size_t i = p->streams.n; i-- > 0 && p->streams.items[i].source == source;) {
        if (p->streams.items[i].table != t || p->options->into != NULL)
            continue;
        (void)import_error(err, "tables %s and %s would both be named %s", p->streams.items[i].name,
                           own->name, t->name);
        return err_hint(err, p->options->action == ACTION_IMPORT
                                 ? "Import one of them separately, with --table and --into."
                                 : "Move one of them into another --schema, with --table.");
    }
    s = ARRAY_PUSH(&p->streams);
    *s = (struct stream){.source = source,
                         .name = arena_strdup(&p->mem, own->name),
                         .table = t,
                         .n_rows_expected = own->n_rows};
    if (own->columns.n == 0)
        return ST_OK;
    if (t->definition == NULL) {
        t->definition = own;
        t->defined_by = source;
    }
    if (own->next_id > t->next_id)
        t->next_id = own->next_id;
    p->loses_meaning |= own->loses_constraint;
    for (size_t i = 0; i < own->notes.n; i++)
        import_plan_note(p, "table %s: %s", t->name, own->notes.items[i]);
    if (check_columns(own, scratch, err) != ST_OK)
        return err->st;
    return match_columns(p, s, own, scratch, err);
}

static bool defines_a_table(const struct import_plan *p, const struct source *source)
{
    for (size_t i = 0; i < p->tables.n; i++)
        if (p->tables.items[i]->defined_by == source)
            return true;
    return false;
}

static enum status add_streams(struct import_plan *p, const struct source *source,
                               struct schema *schema, struct err *err)
{
    enum status st = ST_OK;

    schema_trace_serial_ids(schema);
    for (size_t i = 0; st == ST_OK && i < schema->tables.n; i++) {
        const struct source_table *t = schema->tables.items[i];

        if (import_plan_selects(p->options, t->name) && (t->columns.n > 0 || t->n_rows > 0))
            st = add_stream(p, source, t, &schema->mem, err);
    }
    return st;
}

static enum status add_source(struct import_plan *p, const struct source *source, struct err *err)
{
    struct schema *schema = arena_alloc(&p->mem, sizeof *schema);
    struct stat file;
    enum status st;

    if (!source->type->is_live && stat(source->name, &file) == 0 && file.st_size > LARGE_FILE_BYTES)
        (void)fprintf(stderr, "checking %s\n", source->name);
    schema_init(schema);
    TRY(source->type->describe(source, schema, err));
    if (schema->tables.n == 0 && schema->notes.n == 0)
        TRY(import_error(err, "the source has no tables"));
    TRY(add_streams(p, source, schema, err));
    for (size_t i = 0; i < schema->notes.n; i++)
        import_plan_note(p, "%s", schema->notes.items[i]);
out:
    if (defines_a_table(p, source))
        *ARRAY_PUSH(&p->schemas) = schema;
    else
        schema_fini(schema);
    return st == ST_OK ? ST_OK : err_context(err, "%s", source->name);
}

static enum status add_columns(struct import_plan *p, struct target_table *t, struct err *err)
{
    const char *shard = p->options->shard_column;

    if (t->definition == NULL) {
        (void)import_error(err, "table %s has rows, but no source has its CREATE TABLE", t->name);
        return err_hint(err, "Add the output of mysqldump --no-data as a source.");
    }
    if (shard != NULL && source_table_column(t->definition, shard) != NULL) {
        (void)import_error(err, "table %s already has a column named %s", t->name, shard);
        return err_hint(err, "Choose another name for --shard-column.");
    }
    t->columns = arena_zalloc(&p->mem, (t->definition->columns.n + 1) * sizeof *t->columns);
    if (shard != NULL)
        t->columns[t->n_columns++].name = shard;
    for (size_t i = 0; i < t->definition->columns.n; i++) {
        struct target_column *c = &t->columns[t->n_columns++];

        c->source = &t->definition->columns.items[i];
        c->name = text_target_name(&p->mem, c->source->name);
        conversion_set_origin(&c->conversion, c->source);
        c->conversion.column_charset = source_column_charset(t->definition, c->source);
        c->conversion.latin1_as_utf8 = p->options->latin1_as_utf8;
    }
    return ST_OK;
}

static enum status check_patterns(const struct import_plan *p, struct err *err)
{
    for (size_t i = 0; i < p->options->tables.n; i++) {
        const char *pattern = p->options->tables.items[i];
        size_t k = 0;

        while (k < p->streams.n && fnmatch(pattern, p->streams.items[k].name, 0) != 0)
            k++;
        if (k < p->streams.n)
            continue;
        (void)import_error(err, "no table of the sources matches --table %s", pattern);
        return err_hint(err, "The pattern is case-sensitive. To name the destination, use --into.");
    }
    return p->tables.n > 0 ? ST_OK : import_error(err, "the sources have no tables");
}

static enum status init_sources(struct import_plan *p, struct err *err)
{
    p->sources = arena_alloc(&p->mem, p->options->sources.n * sizeof *p->sources);
    for (size_t i = 0; i < p->options->sources.n; i++) {
        if (source_init(&p->sources[i], p->options, (int)i + 1, &p->mem, err) != ST_OK)
            return err->st;
        for (size_t k = 0; k < i; k++)
            if (strcmp(p->sources[k].name, p->sources[i].name) == 0)
                return import_error(err, "source %s is given twice", p->sources[i].name);
    }
    return ST_OK;
}

void import_plan_init_empty(struct import_plan *p, const struct import_options *options)
{
    *p = (struct import_plan){.options = options};
    arena_init(&p->mem, 0);
    p->sql_schema = text_quoted(&p->mem, '"', options->schema);
}

enum status import_plan_init_source(struct import_plan *p, const struct source *source,
                                    enum status (*describe)(void *, struct schema *, struct err *),
                                    void *arg, struct err *err)
{
    struct schema *schema;
    enum status st;

    import_plan_init_empty(p, source->options);
    schema = arena_alloc(&p->mem, sizeof *schema);
    schema_init(schema);
    *ARRAY_PUSH(&p->schemas) = schema;
    TRY(describe(arg, schema, err));
    TRY(add_streams(p, source, schema, err));
    for (size_t i = 0; i < p->tables.n; i++)
        TRY(add_columns(p, p->tables.items[i], err));
out:
    return st;
}

enum status import_plan_init(struct import_plan *p, const struct import_options *options,
                             struct err *err)
{
    enum status st;

    import_plan_init_empty(p, options);
    TRY(init_sources(p, err));
    for (size_t i = 0; i < options->sources.n; i++)
        TRY(add_source(p, &p->sources[i], err));
    TRY(check_patterns(p, err));
    for (size_t i = 0; i < p->tables.n; i++)
        TRY(add_columns(p, p->tables.items[i], err));
out:
    return st;
}

void import_plan_fini(struct import_plan *p)
{
    for (size_t i = 0; i < p->tables.n; i++) {
        ARRAY_FINI(&p->tables.items[i]->indexes);
        ARRAY_FINI(&p->tables.items[i]->rules);
        ARRAY_FINI(&p->tables.items[i]->foreign_keys);
    }
    for (size_t i = 0; i < p->schemas.n; i++)
        schema_fini(p->schemas.items[i]);
    ARRAY_FINI(&p->schemas);
    ARRAY_FINI(&p->tables);
    ARRAY_FINI(&p->streams);
    ARRAY_FINI(&p->notes);
    arena_fini(&p->mem);
}
