#include "tools/import/postgres/pg_fence.h"

#include "tools/import/postgres/pg_server.h"

/* set_config() with NULL returns the server's value, whatever the session has set. The function's
 * own SET clause gives the session its value back. */
#define FUNCTION_SQL                                                                  \
    "CREATE OR REPLACE FUNCTION %s.refuse_write() RETURNS trigger LANGUAGE plpgsql"   \
    " SET default_transaction_read_only = on AS $$BEGIN"                              \
    " IF pg_catalog.set_config('default_transaction_read_only', NULL, true)::boolean" \
    " THEN RAISE read_only_sql_transaction USING MESSAGE = pg_catalog.format("        \
    "  'table %%s is read-only for its move to Meridian', TG_TABLE_NAME);"            \
    " END IF; RETURN NULL; END$$"

/* A statement's triggers are those of the table that it names, which may be a partitioned one. */
#define TABLES_SQL                                                                     \
    "SELECT DISTINCT t.id::regclass FROM pg_publication p"                             \
    " JOIN pg_publication_rel ON prpubid = p.oid, LATERAL (SELECT prrelid"             \
    "  UNION SELECT relid::oid FROM pg_partition_ancestors(prrelid)) AS t (id)"        \
    " WHERE pubname = '%s' AND %s EXISTS (SELECT FROM pg_trigger WHERE tgrelid = t.id" \
    "  AND tgname = pubname)"

/* The next snapshot flushes the log, so the cutover's pause need not have a sync for each table. */
#define BEGIN_SQL \
    "BEGIN READ WRITE; SET LOCAL lock_timeout = '5s'; SET LOCAL synchronous_commit = off;"

/* Each table has its own transaction, which cannot deadlock with the application's. */
enum status pg_fence_add(struct shard *s, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows tables;
    enum status st;

    TRY(pg_server_create_object(s, arena_printf(&p->mem, FUNCTION_SQL, s->slot), err));
    TRY(pg_client_query(p->client, &p->mem, &tables, err, TABLES_SQL, s->slot, "NOT"));
    for (size_t i = 0; i < tables.n; i++)
        TRY(pg_client_run(p->client, err,
                          BEGIN_SQL "CREATE TRIGGER %s BEFORE INSERT OR UPDATE OR DELETE"
                                    " OR TRUNCATE ON %s EXECUTE FUNCTION %s.refuse_write(); COMMIT",
                          s->slot, tables.items[i][0], s->slot));
out:
    return st;
}

enum status pg_fence_remove(struct shard *s, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows tables;
    enum status st;

    TRY(pg_client_query(p->client, &p->mem, &tables, err, TABLES_SQL, s->slot, ""));
    for (size_t i = 0; i < tables.n; i++)
        TRY(pg_client_run(p->client, err, BEGIN_SQL "DROP TRIGGER IF EXISTS %s ON %s; COMMIT",
                          s->slot, tables.items[i][0]));
out:
    return st;
}
