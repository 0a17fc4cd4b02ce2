/* A fenced cluster becomes a standby of the cluster that took over from it (R11). */
#include "base/system_tables.h"
#include "placement/upgrade/cluster_rows.h"
#include "recovery/format/fence.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/cluster_restore/row_source.h"
#include "sql/recovery/dump/dump.h"
#include "storage/mvcc/mvcc_export.h"
#include "txn/jobs/job_import.h"

/* No span can have been dropped, nor an id issued, while these tables stay the same. */
static const unsigned schema_tables[] = {CATALOG_TABLE_OBJECTS, CATALOG_TABLE_META,
                                         CATALOG_TABLE_INDEX_IDS};

/* Adds the way that always works to an error that was just raised. */
static enum status hint_new_standby(const struct restore_state *state, struct arena *mem,
                                    struct err *err)
{
    return err_hint(err,
                    "Stop all nodes of this cluster, start them on empty stores, and run RESTORE "
                    "CLUSTER FROM %s WITH (standby, cluster = '%s').",
                    dump_ident(state->destination, mem), state->source);
}

static enum status own_folder(struct cluster_restore *r, const char *destination,
                              const struct txn_patience *how, struct arena *mem,
                              struct backup_folder *out, struct err *err)
{
    struct cluster_id id;
    enum status st;

    TRY(cluster_id_get(r->o.space, how, &id, err));
    out->cluster_id = cluster_id_format(&id, arena_alloc(mem, CLUSTER_ID_TEXT));
    out->cancel = how->cancel;
    TRY(destinations_find(r->o.destinations, destination, &out->destination, err));
out:
    return st;
}

enum status rejoin_find_fence(struct cluster_restore *r, const struct backup_reader *backups,
                              const struct txn_patience *how, const char **out_destination,
                              struct err *err)
{
    size_t n;
    const char *source = backup_reader_manifests(backups, &n)->cluster_name;
    const struct destination *found = NULL;
    struct backup_folder folder;
    struct backup_fence fence;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(fence_obey(r, how, &found, err));
    TRY(own_folder(r, destination_name(found), how, &mem, &folder, err));
    TRY(backup_fence_read(&folder, &mem, &fence, err));
    if (strcmp(fence.successor, source) != 0 || backup_reader_time(backups) < fence.at) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the backup is not one that cluster \"%s\" took after it had taken over",
                      fence.successor);
        st = err_hint(err, "Take a backup there, and name it with the option cluster.");
        goto out;
    }
    *out_destination = destination_name(found);
out:
    arena_fini(&mem);
    return st;
}

static struct key_span table_span(unsigned table, struct arena *mem)
{
    struct buf key = {0};
    struct key_span span;

    key_put_id(&key, SYSTEM_DATABASE);
    key_put_id(&key, table);
    span.start = arena_copy(mem, buf_bytes(&key));
    (void)key_prefix_end(&key); /* the first id is small */
    span.end = arena_copy(mem, buf_bytes(&key));
    buf_fini(&key);
    return span;
}

static enum status digest_row(void *digest, struct bytes key, struct bytes value, struct err *err)
{
    (void)err;
    if (!catalog_is_version_key(key))
        mvcc_digest_add_row(digest, key, 0, value);
    return ST_OK;
}

static enum status digest_backup(struct backup_reader *reader, struct key_span span,
                                 struct mvcc_digest *io, struct err *err)
{
    struct row_source source;
    struct backup_record row;
    enum status st;

    row_source_open_backup(&source, reader, span, BACKUP_SCAN_LIVE);
    while ((st = row_source_next(&source, &row, err)) == ST_OK && row.key.len > 0)
        TRY(digest_row(io, row.key, row.value, err));
out:
    row_source_close(&source);
    return st;
}

static enum status check_schema(struct txn *t, const struct restore_state *state,
                                const struct backup_folder *own, tstamp takeover, struct arena *mem,
                                struct err *err)
{
    struct mvcc_digest then = {0}, now = {0};
    struct backup_reader *reader = NULL;
    char time[BACKUP_TIME_TEXT];
    enum status st = backup_reader_open(own, takeover, &reader, err);

    if (st != ST_OK) {
        (void)hint_new_standby(state, mem, err);
        return st;
    }
    for (size_t i = 0; i < sizeof schema_tables / sizeof *schema_tables; i++) {
        struct key_span span = table_span(schema_tables[i], mem);

        TRY(digest_backup(reader, span, &then, err));
        TRY(prefix_each(t, span.start, TXN_LOCK_SHARED, (struct row_visitor){digest_row, &now},
                        err));
    }
    if (then.lo == now.lo && then.hi == now.hi)
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot rejoin: the schema has changed since %s, where the successor began",
                  backup_time_text(takeover, time));
    (void)err_detail(err, "The stores cannot take back what this cluster has dropped, and the "
                          "successor issues its later ids again.");
    st = hint_new_standby(state, mem, err);
out:
    backup_reader_close(reader);
    return st;
}

struct own_work {
    const struct cluster_restore *r;
    const struct restore_state *state;
    struct arena *mem;
};

/* Such a job would continue after a later promotion, on tables that have long changed. */
static enum status refuse_job(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    const struct own_work *w = arg;

    if (!job_is_unfinished_change(w->r->o.jobs, key, value))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot rejoin: a schema change or a restore has not finished");
    return hint_new_standby(w->state, w->mem, err);
}

/* A subscriber would receive the work of the restore as if clients had written it. */
static enum status refuse_slot(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    (void)arg, (void)key, (void)value;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot rejoin: this cluster has replication slots");
    return err_hint(err, "Drop them with pg_drop_replication_slot().");
}

/* It takes no locks, since running jobs rewrite their rows all the time. */
static enum status check_own_work(struct txn *t, void *arg, struct err *err)
{
    struct own_work *w = arg;
    enum status st;

    TRY(prefix_each(t, table_span(TABLE_JOBS, w->mem).start, TXN_LOCK_NONE,
                    (struct row_visitor){refuse_job, w}, err));
    TRY(prefix_each(t, table_span(TABLE_REPLICATION_SLOTS, w->mem).start, TXN_LOCK_NONE,
                    (struct row_visitor){refuse_slot, NULL}, err));
out:
    return st;
}

enum status rejoin_check(struct cluster_restore *r, struct txn *t,
                         const struct restore_state *state, const struct txn_patience *how,
                         struct err *err)
{
    struct backup_folder folder;
    struct backup_fence fence;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(own_folder(r, state->own_fence, how, &mem, &folder, err));
    TRY(backup_fence_read(&folder, &mem, &fence, err));
    TRY(check_schema(t, state, &folder, fence.restored_to, &mem, err));
    TRY(restore_transact(r, TXN_READ_ONLY, check_own_work, &(struct own_work){r, state, &mem}, how,
                         err));
out:
    arena_fini(&mem);
    return st == ST_NOTFOUND ? (err->st = ST_REJECT) : st;
}

enum status rejoin_lift_fence(struct cluster_restore *r, const struct restore_state *state,
                              const struct txn_patience *how, struct err *err)
{
    struct backup_folder folder;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(own_folder(r, state->own_fence, how, &mem, &folder, err));
    TRY(backup_fence_remove(&folder, err));
out:
    arena_fini(&mem);
    return st;
}
