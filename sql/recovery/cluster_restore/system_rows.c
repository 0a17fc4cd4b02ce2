#include "sql/recovery/cluster_restore/system_rows.h"

#include "base/system_tables.h"
#include "base/text.h"
#include "placement/core/survive.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/placement.h"
#include "sql/recovery/cluster_restore/undone_ids.h"
#include "sql/sysviews/virtual_pg.h"
#include "storage/mvcc/mvcc_export.h"
#include "txn/jobs/job_import.h"

static const unsigned system_tables[] = {
#define SYSTEM_TABLE(constant, id, backup, contents) constant,
#include "base/system_tables.def"
#undef SYSTEM_TABLE
};

/* Background tasks may rewrite rows of the other copied tables while a round runs. */
static const unsigned digested_tables[] = {CATALOG_TABLE_OBJECTS, CATALOG_TABLE_SEQUENCES};

static enum status table_each(struct txn *t, unsigned table, enum txn_lock lock,
                              struct row_visitor visitor, struct err *err)
{
    struct buf prefix = {0};
    enum status st;

    key_put_id(&prefix, SYSTEM_DATABASE);
    key_put_id(&prefix, table);
    st = prefix_each(t, buf_bytes(&prefix), lock, visitor, err);
    buf_fini(&prefix);
    return st;
}

static enum status clear_row(void *t, struct bytes key, struct bytes value, struct err *err)
{
    (void)value;
    return catalog_is_version_key(key) ? ST_OK : txn_delete(t, key, err);
}

static bool goes_back(const struct restore_state *state)
{
    return state->round.method == ROUND_COMPARE && state->round.to < state->applied;
}

/* R10: a standby that goes back keeps its counter of object ids, because sessions may be logged in
 * under the later ones. */
static bool stays(const struct restore_state *state, uint64_t table)
{
    return table == CATALOG_TABLE_META && goes_back(state);
}

static enum status clear_copied_tables(const struct system_copy *copy, struct err *err)
{
    struct txn *t = copy->txn;
    enum status st = ST_OK;

    for (size_t i = 0; i < sizeof system_tables / sizeof system_tables[0]; i++) {
        if (system_table_backup(system_tables[i]) == SYSTEM_TABLE_COPIED &&
            !stays(copy->state, system_tables[i]))
            TRY(table_each(t, system_tables[i], TXN_LOCK_EXCLUSIVE,
                           (struct row_visitor){clear_row, t}, err));
    }
    TRY(restore_rows_delete(t, RESTORE_ROW_SOURCE_JOB, err));
out:
    return st;
}

/* Sets the row's tombstone flag if it is a placement policy that the restore drops, and changes
 * its value if the round undoes changes of the object. */
static enum status filter_object(struct system_copy *copy, struct backup_record *io,
                                 struct err *err)
{
    struct arena_mark mark = arena_mark(copy->mem);
    const struct object *undone;
    struct buf value = {0};
    struct object o;
    enum status st = ST_OK;

    copy->changed_objects = true;
    if (io->tombstone)
        return ST_OK;
    TRY(object_decode(io->value, copy->mem, &o, err));
    if (object_has(&o, OBJECT_IS_PLACEMENT)) {
        io->tombstone = copy->state->drop_placement;
        copy->changed_policies |= !io->tombstone;
    }
    undone = goes_back(copy->state) ? catalog_object_by_id(copy->before, o.id) : NULL;
    if (undone != NULL && undone->version > o.version) {
        keep_undone_ids(&o, undone, copy->mem);
        object_encode(&value, &o);
    }
out:
    arena_cut(copy->mem, &mark);
    if (value.len > 0)
        io->value = buf_finish_bytes(&value, copy->mem);
    return st;
}

static enum status copy_row(struct system_copy *copy, uint64_t table, struct backup_record row,
                            struct err *err)
{
    enum status st = ST_OK;

    if (table == CATALOG_TABLE_META && catalog_is_version_key(row.key)) {
        copy->version_row = arena_copy(copy->mem, row.value);
        return ST_OK;
    }
    if (stays(copy->state, table))
        return ST_OK;
    if (table == CATALOG_TABLE_OBJECTS)
        TRY(filter_object(copy, &row, err));
    if (row.tombstone)
        return txn_delete(copy->txn, row.key, err);
    if (table == CATALOG_TABLE_AHEAD && copy->state->drop_placement && row.value.len > 1)
        row.value.len = 1; /* a residency follows the format (sql/catalog/new_ids.c) */
    for (size_t i = 0; i < sizeof digested_tables / sizeof digested_tables[0]; i++) {
        if (table == digested_tables[i])
            mvcc_digest_add_row(&copy->digest, row.key, 0, row.value);
    }
    TRY(txn_put(copy->txn, row.key, row.value, err));
out:
    return st;
}

/* The source's schema changes are kept aside until the cluster accepts writes. A revert finds them
 * there. */
static enum status keep_job(struct system_copy *copy, uint64_t table,
                            const struct backup_record *row, struct err *err)
{
    bool reverts = copy->state->round.method == ROUND_REVERT;
    struct buf key = {0};
    enum status st = ST_OK;

    restore_row_prefix(&key, RESTORE_ROW_SOURCE_JOB);
    if (reverts && bytes_starts(row->key, buf_bytes(&key))) {
        st = txn_put(copy->txn, row->key, row->value, err);
    } else if (!reverts && table == TABLE_JOBS) {
        key_put_bytes(&key, row->key, KEY_ASC);
        if (!row->tombstone && job_is_importable(copy->jobs, row->key, row->value))
            st = txn_put(copy->txn, buf_bytes(&key), row->value, err);
        else if (copy->state->round.method == ROUND_CHANGES)
            st = txn_delete(copy->txn, buf_bytes(&key), err);
    }
    buf_fini(&key);
    return st;
}

static enum status take_row(struct system_copy *copy, const struct backup_record *row,
                            struct err *err)
{
    struct rd key = rd_of(row->key);
    uint64_t table;

    (void)key_get_id(&key);
    table = key_get_id(&key);
    switch (system_table_backup(table)) {
    case SYSTEM_TABLE_COPIED:
        return copy_row(copy, table, *row, err);
    case SYSTEM_TABLE_LOCAL:
        return keep_job(copy, table, row, err);
    case SYSTEM_TABLE_UNKNOWN:
        break;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "the backup holds system table %llu, which this release does not know",
                  (unsigned long long)table);
    return err_hint(err, "Restore it with the release that wrote it, or a later one.");
}

enum status system_rows_copy(struct system_copy *copy, struct row_source *source, struct err *err)
{
    struct backup_record row;
    enum status st = ST_OK;

    if (copy->state->round.method != ROUND_CHANGES) {
        TRY(clear_copied_tables(copy, err));
        copy->changed_objects = true;
    }
    while ((st = row_source_next(source, &row, err)) == ST_OK && row.key.len > 0)
        TRY(take_row(copy, &row, err));
out:
    return st;
}

/* Policies */

static enum status prove_policy(const struct catalog *c, const struct object *o, const char *text,
                                const struct topology *nodes, struct err *err)
{
    const struct table *table = catalog_table_by_id(c, o->schema);
    const struct place database = place_of_database(o->schema);
    struct policy policy;
    struct err why;

    if (policy_parse(bytes_str(text), &policy, &why) == ST_OK &&
        policy_prove(nodes, &policy, &why) == ST_OK)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "this cluster cannot keep the placement policy of %s \"%s\"",
                  table != NULL ? "table" : "database",
                  table != NULL ? table->name : place_database_name(c, &database));
    (void)err_detail(err, "The policy is refused: %.220s.", why.msg);
    return err_hint(err, "Add nodes that can keep it, or restore WITH (placement = 'drop').");
}

enum status system_rows_prove_policies(struct txn *t, const struct topology_source *nodes,
                                       struct err *err)
{
    struct topology topology = {0};
    struct catalog *c = NULL;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(catalog_load(t, TXN_LOCK_SHARED, &system_views, &c, err));
    nodes->look(nodes->arg, &mem, &topology);
    topology_note_drained(&topology);
    for (const struct object *o = c->objects; o != NULL && o < c->objects + c->n_objects; o++) {
        if (o->kind == OBJECT_PLACEMENT)
            TRY(prove_policy(c, o, o->comment, &topology, err));
        for (size_t i = 0; o->kind == OBJECT_PLACED_ROWS && i < o->rows->n; i++)
            TRY(prove_policy(c, o, o->rows->values[i].policy, &topology, err));
    }
out:
    catalog_unref(c);
    arena_fini(&mem);
    return st;
}

/* Digests */

static enum status digest_row(void *digest, struct bytes key, struct bytes value, struct err *err)
{
    (void)err;
    mvcc_digest_add_row(digest, key, 0, value);
    return ST_OK;
}

enum status system_rows_digest(struct txn *t, struct mvcc_digest *out, struct err *err)
{
    enum status st = ST_OK;

    *out = (struct mvcc_digest){0};
    for (size_t i = 0; st == ST_OK && i < sizeof digested_tables / sizeof digested_tables[0]; i++)
        st = table_each(t, digested_tables[i], TXN_LOCK_NONE, (struct row_visitor){digest_row, out},
                        err);
    return st;
}
