#include "tools/import/postgres/pg_tables.h"

#include <fnmatch.h>

#include "base/check.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

enum { DEFINITION_VERSION = 1, COLUMNS_MAX = 1600 };

enum table_field {
    T_OID,
    T_SCHEMA,
    T_RELATION,
    T_ROOT_SCHEMA,
    T_ROOT_RELATION,
    T_HAS_ROWS,
    T_FILE,
    T_MEMBERSHIP,
    T_ATTRIBUTES,
    T_VERSIONS,
    T_OBSTACLE
};

enum column_field {
    C_TABLE,
    C_NAME,
    C_MISSING,
    C_OPERATORS,
    C_NUMBER,
    C_TYPE,
    C_MODIFIER,
    C_KEY_POSITION,
    C_IS_GENERATED
};

#define TABLES_SQL                                                                            \
    "SELECT c.oid, nspname, c.relname, (SELECT r.nspname FROM pg_namespace r"                 \
    "  WHERE r.oid = root.relnamespace), root.relname, c.relkind = 'r', c.relfilenode,"       \
    " (SELECT m.oid FROM pg_publication_rel m JOIN pg_publication p ON p.oid = prpubid"       \
    "  WHERE pubname = '%s' AND prrelid = c.oid), c.relnatts,"                                \
    " (SELECT md5(string_agg(a.xmin::text, ',' ORDER BY attnum)) FROM pg_attribute a"         \
    "  WHERE attrelid = c.oid AND attnum > 0),"                                               \
    " CASE WHEN c.relpersistence = 'u' THEN 'it is unlogged'"                                 \
    " WHEN k.indexrelid IS NULL THEN 'it has no primary key'"                                 \
    " WHEN NOT k.indimmediate THEN 'its primary key is deferrable'"                           \
    " WHEN c.relreplident NOT IN ('d', 'f') AND NOT k.indisreplident"                         \
    "  THEN 'its replica identity is neither its primary key nor FULL'"                       \
    " WHEN EXISTS (SELECT FROM pg_attribute JOIN pg_type t ON t.oid = atttypid"               \
    "  WHERE attrelid = c.oid AND attnum = ANY ((k.indkey::int2[])[0:k.indnkeyatts - 1])"     \
    "  AND (attgenerated <> '' OR typcategory IN ('A', 'C')))"                                \
    "  THEN 'its primary key has a generated, array or composite column'"                     \
    " WHEN NOT c.relispartition AND EXISTS (SELECT FROM pg_inherits WHERE inhrelid = c.oid)"  \
    "  THEN 'it inherits from another table'"                                                 \
    " WHEN EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgenabled IN ('A', 'R'))" \
    "  THEN 'it has a trigger that also fires on replicas'"                                   \
    " WHEN NOT pg_has_role(c.relowner, 'USAGE') OR NOT has_table_privilege(c.oid, 'SELECT')"  \
    "  THEN 'the user lacks the privileges of its owner'"                                     \
    " WHEN row_security_active(c.oid) THEN 'row security can hide rows from the user' END"    \
    " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"                          \
    " JOIN pg_class root ON root.oid = coalesce(pg_partition_root(c.oid), c.oid)"             \
    " LEFT JOIN pg_index k ON k.indrelid = c.oid AND k.indisprimary"                          \
    " WHERE c.relkind IN ('r', 'p') AND " PG_USER_RELATION " ORDER BY 1"

#define COLUMNS_SQL                                                                           \
    "SELECT c.oid, attname, (attmissingval::text::text[])[1],"                                \
    " (SELECT opcnamespace::regnamespace FROM pg_opclass o WHERE o.oid = k.indclass[key.i])," \
    " attnum, atttypid, atttypmod, key.i + 1, attgenerated <> ''"                             \
    " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"                          \
    " JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped"              \
    " JOIN pg_index k ON k.indrelid = c.oid AND k.indisprimary"                               \
    " LEFT JOIN LATERAL (SELECT i FROM generate_series(0, k.indnkeyatts - 1) i"               \
    "  WHERE k.indkey[i] = attnum) AS key ON true"                                            \
    " WHERE c.relkind = 'r' AND " PG_USER_SCHEMA " ORDER BY 1, attnum"

static uint32_t number_of(const char *value)
{
    return value != NULL ? (uint32_t)strtoll(value, NULL, 10) : 0;
}

static const char *display_name(const char *schema, const char *relation, struct arena *mem)
{
    return strcmp(schema, "public") == 0 ? relation : arena_printf(mem, "%s.%s", schema, relation);
}

static void set_names(struct pg_table *t, struct arena *mem)
{
    t->name = display_name(t->schema, t->relation, mem);
    t->sql_name = arena_printf(mem, "%s.%s", text_quoted(mem, '"', t->schema),
                               text_quoted(mem, '"', t->relation));
}

/* Takes the table's columns from rows that are sorted by table, from *io_at on. */
static void take_columns(struct pg_table *t, const struct pg_rows *rows, size_t *io_at,
                         struct arena *mem)
{
    t->columns = arena_alloc(mem, (t->n_attributes + 1) * sizeof *t->columns);
    for (; *io_at < rows->n && number_of(rows->items[*io_at][C_TABLE]) <= t->oid; ++*io_at) {
        const char **row = rows->items[*io_at];

        if (number_of(row[C_TABLE]) == t->oid && t->n_columns < t->n_attributes)
            t->columns[t->n_columns++] =
                (struct pg_column){.name = row[C_NAME],
                                   .missing = row[C_MISSING],
                                   .operators = row[C_OPERATORS],
                                   .number = number_of(row[C_NUMBER]),
                                   .type = number_of(row[C_TYPE]),
                                   .modifier = number_of(row[C_MODIFIER]),
                                   .key_position = number_of(row[C_KEY_POSITION]),
                                   .is_generated = pg_is_true(row[C_IS_GENERATED])};
    }
}

static enum status check_table(const struct pg_tables *earlier, const struct pg_table *t,
                               const char *obstacle, struct err *err)
{
    for (size_t i = 0; obstacle == NULL && strchr(t->name, '.') != NULL && i < earlier->n; i++)
        if (strcmp(earlier->items[i].name, t->name) == 0)
            obstacle = "another table has the same name with its schema";
    if (obstacle == NULL)
        return ST_OK;
    (void)import_error(err, "table %s cannot be followed: %s", t->name, obstacle);
    return err_hint(err, "Change the table at the source, or leave it out with --table.");
}

/* A pattern selects a partition by the name of its partitioned table. */
static const char *root_name(const char **row, struct arena *mem)
{
    return display_name(row[T_ROOT_SCHEMA], row[T_ROOT_RELATION], mem);
}

/* Once a move has begun, the table that a pattern matched can be dropped. */
static enum status check_patterns(const struct import_options *o, const struct pg_rows *tables,
                                  struct arena *mem, struct err *err)
{
    for (size_t i = 0; i < o->tables.n; i++) {
        size_t k = 0;

        while (k < tables->n && fnmatch(o->tables.items[i], root_name(tables->items[k], mem), 0))
            k++;
        if (k < tables->n)
            continue;
        (void)import_error(err, "no table of the source matches --table %s", o->tables.items[i]);
        return err_hint(err, "Write SCHEMA.TABLE for a table outside the schema public.");
    }
    return tables->n > 0 ? ST_OK : import_error(err, "the source has no tables");
}

enum status pg_tables_read(struct pg_client *c, const struct import_options *options,
                           const char *publication, struct arena *mem, struct pg_tables *out,
                           struct err *err)
{
    struct pg_rows tables, columns;
    size_t next_column = 0;
    enum status st;

    TRY(pg_client_query(c, mem, &tables, err, TABLES_SQL, publication));
    TRY(pg_client_query(c, mem, &columns, err, COLUMNS_SQL));
    if (publication[0] == '\0')
        TRY(check_patterns(options, &tables, mem, err));
    *out = (struct pg_tables){.items = arena_alloc(mem, (tables.n + 1) * sizeof *out->items),
                              .excluded = arena_alloc(mem, (tables.n + 1) * sizeof *out->excluded)};
    for (size_t i = 0; i < tables.n; i++) {
        const char **row = tables.items[i];
        struct pg_table t = {.schema = row[T_SCHEMA],
                             .relation = row[T_RELATION],
                             .oid = number_of(row[T_OID]),
                             .file = number_of(row[T_FILE]),
                             .membership = number_of(row[T_MEMBERSHIP]),
                             .n_attributes = number_of(row[T_ATTRIBUTES]),
                             .versions = row[T_VERSIONS]};

        set_names(&t, mem);
        if (!import_plan_selects(options, root_name(row, mem))) {
            out->excluded[out->n_excluded++] = t.sql_name;
        } else if (pg_is_true(row[T_HAS_ROWS])) {
            TRY(check_table(out, &t, row[T_OBSTACLE], err));
            take_columns(&t, &columns, &next_column, mem);
            out->items[out->n++] = t;
        }
    }
out:
    return st;
}

static void put_text(struct buf *out, const char *text)
{
    buf_put_u8(out, text != NULL);
    buf_put_bytes(out, bytes_str(text != NULL ? text : ""));
}

static const char *read_text(struct rd *in, struct arena *mem)
{
    bool is_present = rd_u8(in) != 0;
    const char *text = rd_text(in, mem);

    return is_present ? text : NULL;
}

static struct bytes encode(const struct pg_table *t, struct arena *mem)
{
    struct buf out = {0};

    buf_put_u8(&out, DEFINITION_VERSION);
    buf_put_bytes(&out, bytes_str(t->schema));
    buf_put_bytes(&out, bytes_str(t->relation));
    buf_put_u32(&out, t->oid);
    buf_put_u32(&out, t->file);
    buf_put_u32(&out, t->membership);
    buf_put_u32(&out, t->n_attributes);
    put_text(&out, t->versions);
    buf_put_u16(&out, (uint16_t)t->n_columns);
    for (const struct pg_column *c = t->columns; c < t->columns + t->n_columns; c++) {
        buf_put_bytes(&out, bytes_str(c->name));
        put_text(&out, c->missing);
        put_text(&out, c->operators);
        buf_put_u32(&out, c->number);
        buf_put_u32(&out, c->type);
        buf_put_u32(&out, c->modifier);
        buf_put_u32(&out, c->key_position);
        buf_put_u8(&out, c->is_generated);
    }
    return buf_finish_bytes(&out, mem);
}

static bool decode(struct bytes data, struct arena *mem, struct pg_table *t)
{
    struct rd in = rd_of(data);

    in.bad |= rd_u8(&in) != DEFINITION_VERSION;
    t->schema = rd_text(&in, mem);
    t->relation = rd_text(&in, mem);
    t->oid = rd_u32(&in);
    t->file = rd_u32(&in);
    t->membership = rd_u32(&in);
    t->n_attributes = rd_u32(&in);
    t->versions = read_text(&in, mem);
    t->n_columns = rd_u16(&in);
    t->columns = arena_alloc(mem, (t->n_columns + 1) * sizeof *t->columns);
    for (struct pg_column *c = t->columns; c < t->columns + t->n_columns; c++) {
        c->name = rd_text(&in, mem);
        c->missing = read_text(&in, mem);
        c->operators = read_text(&in, mem);
        c->number = rd_u32(&in);
        c->type = rd_u32(&in);
        c->modifier = rd_u32(&in);
        c->key_position = rd_u32(&in);
        c->is_generated = rd_u8(&in) != 0;
        in.bad |= c->key_position > t->n_columns;
    }
    set_names(t, mem);
    return !in.bad && t->n_columns > 0 && t->n_columns <= COLUMNS_MAX;
}

static const struct pg_column *find_column(const struct pg_table *t, const char *name)
{
    for (size_t i = 0; i < t->n_columns; i++)
        if (strcmp(t->columns[i].name, name) == 0)
            return &t->columns[i];
    return NULL;
}

/* Returns whether the log leads from the rows of `old` to those of `t`. The log names columns, so a
 * name must not have changed its meaning in between. Values change without a trace in the log if a
 * column's change rewrites the table. */
static bool is_continued(const struct pg_table *old, const struct pg_table *t)
{
    uint32_t n_added = 0;

    if (t->oid != old->oid || t->membership != old->membership ||
        (t->file != old->file && !same_text(t->versions, old->versions)))
        return false;
    for (const struct pg_column *c = t->columns; c < t->columns + t->n_columns; c++) {
        const struct pg_column *before = find_column(old, c->name);

        if (before == NULL
                ? c->number <= old->n_attributes || c->key_position != 0
                : c->number != before->number || c->key_position != before->key_position ||
                      c->is_generated != before->is_generated)
            return false;
        n_added += before == NULL;
    }
    return old->n_attributes + n_added == t->n_attributes;
}

void pg_tables_store(struct pg_tables *tables, const struct table_set *old, struct arena *mem,
                     struct stored_tables *out)
{
    for (struct pg_table *t = tables->items; t < tables->items + tables->n; t++) {
        const struct followed_table *before = table_set_find(old, t->name);
        struct stored_table stored = {.name = t->name};

        if (before != NULL && is_continued(before->postgres, t)) {
            stored.phase = before->phase;
            stored.resume = before->resume;
            /* The source forgets these values when it rewrites the table. */
            for (struct pg_column *c = t->columns; c < t->columns + t->n_columns; c++)
                if (c->number <= before->postgres->n_attributes)
                    c->missing = find_column(before->postgres, c->name)->missing;
        }
        stored.sql = encode(t, mem);
        *ARRAY_PUSH(out) = stored;
    }
}

/* The destination has the same table under the same name. */
static void init_table(struct followed_table *t, struct source_table *definition,
                       struct import_plan *p)
{
    const struct pg_table *from = t->postgres;
    struct target_table *target = arena_alloc(&p->mem, sizeof *target);

    *target = (struct target_table){
        .name = from->name,
        .sql_name = from->sql_name,
        .definition = definition,
        .columns = arena_zalloc(&p->mem, from->n_columns * sizeof *target->columns),
        .n_columns = from->n_columns};
    *ARRAY_PUSH(&p->tables) = target;
    t->target = target;
    t->definition = definition;
    t->owner = "true";
    t->key = arena_zalloc(&p->mem, from->n_columns * sizeof *t->key);
    ARRAY_RESERVE(&definition->columns, from->n_columns);
    for (size_t i = 0; i < from->n_columns; i++) {
        const struct pg_column *c = &from->columns[i];

        *ARRAY_PUSH(&definition->columns) =
            (struct source_column){.name = c->name, .type = "", .generated = c->is_generated};
        target->columns[i].name = c->name;
        target->columns[i].source = &definition->columns.items[i];
        if (c->key_position != 0) {
            t->key[c->key_position - 1] = i;
            t->n_key++;
        }
    }
}

enum status pg_tables_load(const struct source *source, const struct stored_tables *stored,
                           struct table_set **out, struct err *err)
{
    struct table_set *set = xcalloc(1, sizeof *set);
    struct arena *mem = &set->plan.mem;
    struct schema *schema;

    *out = set;
    import_plan_init_empty(&set->plan, source->options);
    schema = arena_alloc(mem, sizeof *schema);
    schema_init(schema);
    *ARRAY_PUSH(&set->plan.schemas) = schema;
    set->items = arena_zalloc(mem, (stored->n + 1) * sizeof *set->items);
    for (; set->n < stored->n; set->n++) {
        const struct stored_table *from = &stored->items[set->n];
        struct followed_table *t = &set->items[set->n];
        struct pg_table *table = arena_zalloc(mem, sizeof *table);
        struct source_table *definition = schema_table(schema, from->name);

        if (!decode(from->sql, mem, table))
            return import_error(err, "the stored definition of table %s is unreadable", from->name);
        definition->sql = arena_copy(mem, from->sql);
        t->postgres = table;
        t->phase = from->phase;
        t->resume = from->resume != NULL ? arena_strdup(mem, from->resume) : NULL;
        init_table(t, definition, &set->plan);
    }
    return ST_OK;
}
