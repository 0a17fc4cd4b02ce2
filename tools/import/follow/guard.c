#include "tools/import/follow/guard.h"

#include "tools/import/error.h"
#include "tools/import/follow/shard.h"
#include "tools/import/text.h"

#define GUARD "meridian_import_guard"

struct guarding {
    struct import_plan *plan;
    const struct target_table *table;
};

const char *guard_source_of_row(const struct import_options *o, struct arena *mem)
{
    if (o->shard_column != NULL)
        return text_quoted(mem, '"', o->shard_column);
    return o->shard_by != NULL ? arena_printf(mem, "(%s)", o->shard_by) : "1";
}

static const char *check_row(struct import_plan *p, const char *row, const char *unless)
{
    return arena_printf(
        &p->mem,
        "IF TG_OP <> '%s' THEN\n"
        "  SELECT %s INTO meridian_source FROM (SELECT %s.*) AS r;\n"
        "  PERFORM FROM %s." GUARD_OPEN_SOURCES " WHERE source = meridian_source FOR KEY SHARE;\n"
        "  IF NOT FOUND THEN\n"
        "    RAISE 'cannot write table \"%%\": source %% is not cut over', TG_TABLE_NAME,"
        " meridian_source USING ERRCODE = '55000';\n"
        "  END IF;\n"
        "END IF;\n",
        unless, guard_source_of_row(p->options, &p->mem), row, p->sql_schema);
}

enum status guard_create(struct mrd_conn *c, struct import_plan *p, struct err *err)
{
    const char *body = arena_printf(
        &p->mem,
        "DECLARE meridian_source integer;\nBEGIN\n"
        "IF TG_OP = 'TRUNCATE' THEN\n"
        "  RAISE 'cannot truncate table \"%%\" while it is being imported', TG_TABLE_NAME"
        " USING ERRCODE = '55000';\n"
        "END IF;\n%s%sRETURN NULL;\nEND",
        check_row(p, "OLD", "INSERT"), check_row(p, "NEW", "DELETE"));

    return destination_run(
        c, err,
        "CREATE TABLE IF NOT EXISTS %s." GUARD_OPEN_SOURCES " (source integer PRIMARY KEY);"
        "CREATE OR REPLACE FUNCTION %s." GUARD "() RETURNS trigger LANGUAGE plpgsql"
        " SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %s;"
        "REVOKE ALL ON FUNCTION %s." GUARD " FROM PUBLIC",
        p->sql_schema, p->sql_schema, text_quoted(&p->mem, '\'', body), p->sql_schema);
}

static enum status add_triggers(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct guarding *g = arg;
    struct import_plan *p = g->plan;
    const char *table = g->table->sql_name;
    int64_t found;
    enum status st;

    /* This also checks that the table has the columns of --shard-by. */
    TRY(destination_run(c, err, "SELECT FROM %s WHERE %s = 1 LIMIT 0", table,
                        guard_source_of_row(p->options, &p->mem)));
    TRY(destination_integer(
        c, &found, err,
        "SELECT 1 FROM pg_trigger WHERE tgrelid = %s::regclass AND tgname = '" GUARD "'",
        text_quoted(&p->mem, '\'', table)));
    if (found)
        return ST_OK;
    TRY(destination_integer(c, &found, err, "SELECT 1 FROM %s LIMIT 1", table));
    if (found) {
        (void)import_error(err, "table %s already has rows", g->table->name);
        return err_hint(err, "Empty or drop the table, or choose another --schema.");
    }
    TRY(destination_run(c, err,
                        "ALTER TABLE %s SET (changes = on);"
                        "CREATE TRIGGER " GUARD " AFTER INSERT OR UPDATE OR DELETE ON %s"
                        " FOR EACH ROW EXECUTE FUNCTION %s." GUARD "();"
                        "CREATE TRIGGER " GUARD "_truncate BEFORE TRUNCATE ON %s"
                        " EXECUTE FUNCTION %s." GUARD "()",
                        table, table, p->sql_schema, table, p->sql_schema));
out:
    return st;
}

enum status guard_table(struct mrd_conn *c, struct import_plan *p, const struct target_table *t,
                        struct err *err)
{
    return destination_transaction(c, add_triggers, &(struct guarding){p, t}, err);
}

enum status guard_open(struct shard *s, struct err *err)
{
    enum status st = shard_begin(s, err);

    s->state = SHARD_CUT_OVER;
    if (st != ST_OK)
        return st;
    return destination_run(s->destination, err, "INSERT INTO %s." GUARD_OPEN_SOURCES " VALUES (%d)",
                           s->sql_schema, s->source->shard);
}

enum status guard_close(struct shard *s, struct err *err)
{
    enum status st = shard_begin(s, err);

    s->state = SHARD_REVERTING;
    if (st != ST_OK)
        return st;
    return destination_run(s->destination, err,
                           "DELETE FROM %s." GUARD_OPEN_SOURCES " WHERE source = %d", s->sql_schema,
                           s->source->shard);
}

enum status guard_drop(struct mrd_conn *c, const char *sql_schema, struct err *err)
{
    return destination_run(c, err,
                           "DROP FUNCTION IF EXISTS %s." GUARD " CASCADE;"
                           "DROP TABLE IF EXISTS %s." GUARD_OPEN_SOURCES,
                           sql_schema, sql_schema);
}
