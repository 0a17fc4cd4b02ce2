#include "tools/import/tables.h"

#include <inttypes.h>

#include "tools/import/error.h"
#include "tools/import/journal.h"
#include "tools/import/text.h"
#include "tools/import/trust.h"

struct step {
    struct import_plan *plan;
    struct target_table *table;
    const struct foreign_key *key;
    bool validates, key_exists;
};

static const char *literal(struct import_plan *p, const char *text)
{
    return text_quoted(&p->mem, '\'', text);
}

static enum status create_schema(struct mrd_conn *c, void *arg, struct err *err)
{
    struct import_plan *p = arg;
    enum status st = trust_check_schema(c, p->options, err);

    /* IF NOT EXISTS alone would require the privilege to create one. Default privileges can open
     * the new schema to other roles. */
    if (st == ST_NOTFOUND) {
        TRY(destination_run(c, err, "CREATE SCHEMA IF NOT EXISTS %s", p->sql_schema));
        st = trust_check_schema(c, p->options, err);
    }
    TRY(st);
    if (p->options->action == ACTION_IMPORT)
        TRY(journal_create(c, p, err));
out:
    return st;
}

static enum status create_table(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct step *s = arg;
    int64_t exists;
    enum status st =
        destination_integer(c, &exists, err, "SELECT (to_regclass(%s) IS NOT NULL)::int",
                            literal(s->plan, s->table->sql_name));

    if (st == ST_OK && !exists)
        st = destination_run(c, err, "%s", s->table->create_sql);
    if (st == ST_OK)
        st = trust_note_exposure(c, s->plan, s->table, err);
    return st == ST_OK ? trust_check_table(c, s->plan->options, s->table->sql_name, err) : st;
}

static enum status describe_column(struct import_plan *p, const struct target_table *t,
                                   struct target_column *column, struct mrd_rows *attributes,
                                   struct err *err)
{
    struct conversion *how = &column->conversion;

    mrd_rewind(attributes);
    while (mrd_next(attributes) == MRD_OK) {
        const char *name = mrd_get_text(attributes, 0);

        if (column->source != NULL && strcmp(name, column->source->name) == 0)
            column->name = column->source->name; /* an existing table may keep the case */
        if (strcmp(name, column->name) != 0)
            continue;
        how->type = value_type_named(mrd_get_text(attributes, 1), how->origin != ORIGIN_CSV);
        how->not_null = mrd_get_bool(attributes, 2);
        column->type_name = arena_strdup(&p->mem, mrd_get_text(attributes, 1));
        column->is_generated = mrd_get_bool(attributes, 4);
        column->has_sequence = mrd_get_bool(attributes, 3) && how->type.kind == VALUE_NUMBER;
        if (how->type.kind == VALUE_OPAQUE && p->options->action == ACTION_IMPORT)
            import_plan_note(p, "table %s: the checksum covers only whether column %s (%s) is NULL",
                             t->name, column->name, mrd_get_text(attributes, 1));
        return ST_OK;
    }
    (void)import_error(err, "it exists, but has no column \"%s\"", column->name);
    return err_hint(
        err, "%s",
        column->source != NULL && column->source->type == NULL
            ? "The first line of a CSV file must name the columns, unless --columns does."
            : "Add the column, drop the table, or choose another --schema.");
}

/* A column of a domain is described by the base type, whose precision its values must fit. */
static enum status describe_table(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct step *s = arg;
    struct target_table *t = s->table;
    struct mrd_rows *attributes;
    struct buf list = {0};
    enum status st;

    TRY(destination_query(c, &attributes, err,
                          "WITH RECURSIVE a (n, name, type, typmod, not_null, has_default,"
                          " generated, depth)"
                          " AS (SELECT attnum, attname, atttypid, atttypmod, attnotnull,"
                          " attidentity <> '' OR atthasdef, attgenerated <> '', 0"
                          " FROM pg_attribute"
                          " WHERE attrelid = %s::regclass AND attnum > 0 AND NOT attisdropped"
                          " UNION ALL SELECT n, name, typbasetype, typtypmod,"
                          " not_null OR typnotnull, has_default, generated, depth + 1"
                          " FROM a JOIN pg_type t ON t.oid = a.type WHERE typtype = 'd')"
                          " SELECT DISTINCT ON (n) name, format_type(type, typmod), not_null,"
                          " has_default, generated FROM a ORDER BY n, depth DESC",
                          literal(s->plan, t->sql_name)));
    for (size_t i = 0; i < t->n_columns; i++) {
        TRY(describe_column(s->plan, t, &t->columns[i], attributes, err));
        buf_printf(&list, "%s", i > 0 ? ", " : "");
        text_put_quoted(&list, '"', t->columns[i].name);
    }
    t->column_list = arena_strdup(&s->plan->mem, text_of(&list));
    buf_reset(&list);
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].is_generated)
            continue;
        buf_put_str(&list, list.len > 0 ? ", " : "");
        text_put_quoted(&list, '"', t->columns[i].name);
    }
    t->copy_sql =
        arena_printf(&s->plan->mem, "COPY %s (%s) FROM STDIN", t->sql_name, text_of(&list));
out:
    buf_fini(&list);
    mrd_rows_close(attributes);
    return st;
}

static enum status register_table(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct step *s = arg;
    enum status st = journal_register(c, s->plan, s->table, err);

    return st == ST_OK ? journal_read_totals(c, s->plan, s->table, err) : st;
}

enum status tables_create(struct mrd_conn *c, struct import_plan *p, struct target_table *t,
                          struct err *err)
{
    return destination_transaction(c, create_table, &(struct step){.plan = p, .table = t}, err);
}

enum status tables_describe(struct mrd_conn *c, struct import_plan *p, struct target_table *t,
                            struct err *err)
{
    return destination_retry(c, describe_table, &(struct step){.plan = p, .table = t}, err);
}

static enum status prepare_table(struct mrd_conn *c, struct import_plan *p, struct target_table *t,
                                 struct err *err)
{
    struct step s = {.plan = p, .table = t};

    if (tables_create(c, p, t, err) != ST_OK || tables_describe(c, p, t, err) != ST_OK ||
        (p->options->action == ACTION_IMPORT &&
         trust_transaction(c, p, t, register_table, &s, err) != ST_OK))
        return err_context(err, "table %s", t->name);
    return ST_OK;
}

/* The server names the sequence and the primary key of table t like t_id_seq and t_pkey, unless
 * those names are taken. So tables with longer names are created first. */
enum status tables_prepare(struct mrd_conn *c, struct import_plan *p, struct err *err)
{
    enum status st = ST_OK;
    size_t longest = 0;

    if (destination_transaction(c, create_schema, p, err) != ST_OK)
        return err_context(err, "schema %s", p->options->schema);
    for (size_t i = 0; i < p->tables.n; i++)
        if (strlen(p->tables.items[i]->name) > longest)
            longest = strlen(p->tables.items[i]->name);
    for (size_t len = longest + 1; len-- > 0;) {
        for (size_t i = 0; i < p->tables.n; i++)
            if (strlen(p->tables.items[i]->name) == len)
                TRY(prepare_table(c, p, p->tables.items[i], err));
    }
out:
    return st;
}

static enum status advance_sequences(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct step *s = arg;
    const struct target_table *t = s->table;
    struct import_plan *p = s->plan;
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < t->n_columns; i++) {
        const struct target_column *column = &t->columns[i];
        bool is_serial = column->source != NULL && column->source->auto_increment;

        if (column->has_sequence)
            st = destination_run(c, err,
                                 "SELECT setval(name, last::bigint) FROM"
                                 " (SELECT pg_get_serial_sequence(%s, %s) AS name) AS sequence,"
                                 " LATERAL (SELECT greatest(max(%s), %" PRId64 ") AS last FROM %s"
                                 " WHERE name IS NOT NULL) AS used WHERE last > 0",
                                 literal(p, t->sql_name), literal(p, column->name),
                                 text_quoted(&p->mem, '"', column->name),
                                 is_serial ? t->next_id - 1 : 0, t->sql_name);
    }
    return st;
}

static enum status add_foreign_key(struct mrd_conn *c, void *arg, struct err *err)
{
    struct step *s = arg;
    struct import_plan *p = s->plan;
    int64_t exists;
    enum status st;

    TRY(destination_integer(
        c, &exists, err,
        "SELECT 1 FROM pg_constraint WHERE conrelid = %s::regclass AND conname = %s",
        literal(p, s->table->sql_name), literal(p, s->key->name)));
    if (!exists)
        TRY(destination_run(c, err, "%s NOT VALID", s->key->add_sql));
    s->key_exists = true;
    if (s->validates)
        TRY(destination_run(c, err, "ALTER TABLE %s VALIDATE CONSTRAINT %s", s->table->sql_name,
                            text_quoted(&p->mem, '"', s->key->name)));
out:
    return st;
}

static enum status analyze(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct step *s = arg;

    return destination_run(c, err, "ANALYZE %s", s->table->sql_name);
}

/* If shards share a key, the rows that refer to the rejected row now refer to the other one. */
static void note_rejected_parents(struct import_plan *p, const struct target_table *t,
                                  const struct foreign_key *key)
{
    if (p->options->shard_column != NULL || p->streams.n == p->tables.n)
        return;
    for (size_t i = 0; i < p->tables.n; i++) {
        if (strcmp(p->tables.items[i]->name, key->parent) == 0 &&
            p->tables.items[i]->n_rejected > 0)
            import_plan_note(
                p,
                "table %s refers to %s, which has rejected rows: where a key "
                "collided, its rows now refer to another shard's; consider --shard-column",
                t->name, key->parent);
    }
}

static enum status add_foreign_keys(struct mrd_conn *c, struct step *s, size_t *io_n_failed,
                                    struct err *err)
{
    struct import_plan *p = s->plan;
    const struct target_table *t = s->table;

    for (size_t i = 0; i < t->foreign_keys.n; i++) {
        s->key = &t->foreign_keys.items[i];
        s->key_exists = false;
        note_rejected_parents(p, t, s->key);
        if (destination_retry(c, add_foreign_key, s, err) == ST_OK)
            continue;
        if (!text_in_list(bytes_of(err->sqlstate, 2), "0A 23 42"))
            return err->st;
        ++*io_n_failed;
        import_plan_note(p, "table %s: foreign key %s %s: %s", t->name, s->key->name,
                         s->key_exists ? "is left NOT VALID" : "is not created", err->msg);
    }
    return ST_OK;
}

enum status tables_add_foreign_keys(struct mrd_conn *c, struct import_plan *p,
                                    struct target_table *t, size_t *io_n_failed, struct err *err)
{
    return add_foreign_keys(c, &(struct step){.plan = p, .table = t}, io_n_failed, err);
}

static enum status finish_table(struct mrd_conn *c, struct import_plan *p, struct target_table *t,
                                size_t *io_n_failed, struct err *err)
{
    struct step s = {.plan = p, .table = t, .validates = true};
    enum status st;

    /* A cutover has advanced the sequences, and the application is using them. */
    if (p->options->action == ACTION_IMPORT)
        TRY(trust_transaction(c, p, t, advance_sequences, &s, err));
    TRY(destination_retry(c, analyze, &s, err));
    TRY(add_foreign_keys(c, &s, io_n_failed, err));
out:
    return st;
}

enum status tables_finish(struct mrd_conn *c, struct import_plan *p, size_t *out_n_failed,
                          struct err *err)
{
    *out_n_failed = 0;
    for (size_t i = 0; i < p->tables.n; i++)
        if (finish_table(c, p, p->tables.items[i], out_n_failed, err) != ST_OK)
            return err_context(err, "table %s", p->tables.items[i]->name);
    return ST_OK;
}
