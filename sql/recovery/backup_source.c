/* Gives a backup job what it needs from the catalog at the backup's timestamp. */
#include "base/keycodec.h"
#include "base/text.h"
#include "recovery/backup/backups.h"
#include "recovery/format/database_folder.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row.h"
#include "sql/catalog/sequence.h"
#include "sql/catalog/wanted.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/restore/backup_catalog.h"
#include "sql/recovery/schema_script.h"
#include "sql/recovery/session_backup.h"
#include "sql/recovery/session_dump.h"

static struct key_span span_of_table(uint32_t id, struct arena *mem)
{
    struct key_span span;
    struct buf key = {0};

    row_put_table(&key, id);
    span.start = arena_copy(mem, buf_bytes(&key));
    (void)key_prefix_end(&key); /* the prefix is not all 0xff */
    span.end = arena_copy(mem, buf_bytes(&key));
    buf_fini(&key);
    return span;
}

static void name_tables(const struct catalog *c, struct arena *mem, struct backup_catalog *out)
{
    struct backup_object *objects = arena_alloc(mem, (c->n_objects + 1) * sizeof *objects);

    out->objects = objects;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];

        if (o->table != NULL)
            objects[out->n_objects++] =
                (struct backup_object){span_of_table(o->id, mem),
                                       arena_printf(mem, "table %s", names_show_full(c, o, mem))};
    }
}

/* No restore depends on this text, so a schema that cannot be printed does not fail the backup. */
static const char *schema_as_sql(struct sql_database *db, struct catalog *c, struct arena *mem)
{
    struct buf sql = {0};
    struct err err;

    if (sql_database_dump_schema(db, c, &sql, &err) != ST_OK) {
        log_err(db->opts.log, LOG_WARN, "backup.schema_omitted", &err);
        buf_reset(&sql);
    }
    return schema_script_to_text(buf_finish(&sql, mem), mem);
}

static void list_spans(const struct catalog *c, struct arena *mem, struct backup_catalog *out)
{
    struct buf key = {0};

    out->spans = arena_alloc(mem, (c->n_objects + 1) * sizeof *out->spans);
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->table != NULL)
            out->spans[out->n_spans++] = span_of_table(o->id, mem);
        if (o->sequence == NULL)
            continue;
        buf_reset(&key);
        sequence_key(&key, o->id);
        out->spans[out->n_spans] = (struct key_span){.start = arena_copy(mem, buf_bytes(&key))};
        (void)key_prefix_end(&key); /* the key is not all 0xff */
        out->spans[out->n_spans++].end = arena_copy(mem, buf_bytes(&key));
    }
    buf_fini(&key);
}

/* Replaces *io with the catalog that the backup holds, so that nothing else can get into it. */
static enum status narrow_to_database(struct catalog **io, const struct backup_catalog_query *query,
                                      struct arena *mem, struct backup_catalog *out,
                                      struct err *err)
{
    const struct object *database = catalog_object_by_id(*io, query->database);
    struct backup_property *properties = arena_alloc(mem, 2 * sizeof *properties);
    char time[BACKUP_TIME_TEXT];
    struct catalog *narrow;
    enum status st;

    if (database == NULL && query->database != CATALOG_THE_DATABASE)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                       "the database did not exist at %s", backup_time_text(query->at, time));
    properties[0] =
        (struct backup_property){BACKUP_PROPERTY_DATABASE, query->database == CATALOG_THE_DATABASE
                                                               ? CATALOG_DATABASE_NAME
                                                               : arena_strdup(mem, database->name)};
    properties[1] = (struct backup_property){BACKUP_PROPERTY_CATALOG,
                                             backup_catalog_encode(*io, query->database, mem)};
    out->properties = properties;
    out->n_properties = 2;
    TRY(backup_catalog_decode(properties[1].value, &narrow, err));
    catalog_unref(*io);
    *io = narrow;
    list_spans(narrow, mem, out);
out:
    return st;
}

static enum status read_catalog(void *arg, const struct backup_catalog_query *query,
                                struct arena *mem, struct backup_catalog *out, struct err *err)
{
    struct sql_database *db = arg;
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .read_ts = query->at, .cancel = query->cancel};
    struct catalog *c = NULL;
    struct txn *t = NULL;
    enum status st;

    *out = (struct backup_catalog){0};
    TRY(catalog_cache_as_of(db->cache, query->at, &(struct txn_patience){.cancel = query->cancel},
                            &c, err));
    TRY(txn_begin(db->opts.space, &opts, &t, err));
    TRY(catalog_ranges(c, t, mem, &out->ranges, &out->n_ranges, err));
    if (query->database != 0)
        TRY(narrow_to_database(&c, query, mem, out, err));
    if (query->full) {
        name_tables(c, mem, out);
        out->schema_sql = schema_as_sql(db, c, mem);
    }
out:
    txn_free(t);
    catalog_unref(c);
    return st;
}

static enum status admit(void *arg, const struct backup_folder *folder, tstamp *io_oldest_base,
                         struct err *err)
{
    const struct sql_database *db = arg;

    return db->restore != NULL
               ? cluster_restore_admit_backup(db->restore, folder, io_oldest_base, err)
               : ST_OK;
}

void session_serve_backups(struct sql_database *db)
{
    backups_set_catalog(db->opts.backups, (struct backup_catalog_source){db, read_catalog, admit});
}
