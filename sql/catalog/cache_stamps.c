#include "sql/catalog/cache_stamps.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/snapshot.h"
#include "txn/cache/cache_gateway.h"

/* Stamps are never deleted, so databases share a fixed number of them, by their ids. */
enum { DATABASE_STAMPS = 4096, SHARED_STAMP = DATABASE_STAMPS, N_STAMPS };

static size_t stamp_of(uint32_t database)
{
    return database == 0 ? SHARED_STAMP : database % DATABASE_STAMPS;
}

/* No restore copies this table, and its other keys are not negative. */
static struct bytes stamp_key(size_t stamp, struct arena *mem)
{
    struct buf key = {0};
    struct bytes copy;

    catalog_system_prefix(&key, CATALOG_TABLE_CLAIMS);
    key_put_int(&key, (int64_t)stamp - N_STAMPS, KEY_ASC);
    copy = arena_copy(mem, buf_bytes(&key));
    buf_fini(&key);
    return copy;
}

/* Every session sees all databases and their settings, but no cached query reads another's. The
 * first database also holds what applies to the whole cluster. */
static size_t stamp_of_object(const struct catalog *all, const struct object *o)
{
    uint32_t home = catalog_home(all, o);
    const struct object *database =
        o->kind == OBJECT_DATABASE ? o : catalog_object_by_id(all, o->schema);

    if (home == 0 && database != NULL && database->kind == OBJECT_DATABASE &&
        database->id != CATALOG_THE_DATABASE)
        home = database->id;
    return stamp_of(home);
}

static void find_leasable(const struct catalog *all, bool io_leasable[static N_STAMPS])
{
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (o->table != NULL && o->table->cache_lease_ns != 0)
            io_leasable[stamp_of_object(all, o)] = io_leasable[SHARED_STAMP] = true;
    }
}

/* A row that cannot be decoded is reported when the writes are applied. */
static bool may_write_leasable(const struct catalog_writes *w)
{
    bool may = false;
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; !may && i < w->n; i++) {
        struct object o;

        may = !w->items[i].gone && (object_decode(w->items[i].row, &mem, &o, NULL) != ST_OK ||
                                    (o.table != NULL && o.table->cache_lease_ns != 0));
        arena_reset(&mem);
    }
    arena_fini(&mem);
    return may;
}

static void find_touched(const struct catalog *all, const struct catalog_writes *w,
                         bool io_touched[static N_STAMPS])
{
    for (size_t i = 0; i < w->n; i++) {
        const struct object *o = catalog_object_by_id(all, w->items[i].id);

        if (o != NULL)
            io_touched[stamp_of_object(all, o)] = true;
    }
}

static enum status write_stamp(struct txn *t, size_t stamp, struct err *err)
{
    struct arena mem;
    struct bytes key;
    enum status st;

    arena_init(&mem, 0);
    key = stamp_key(stamp, &mem);
    TRY(txn_lock_from_caches(t, key, err));
    TRY(txn_put(t, key, bytes_str("1"), err)); /* only its timestamp counts */
out:
    arena_fini(&mem);
    return st;
}

enum status cache_stamps_write(struct txn_space *space, struct txn *t,
                               const struct stamped_change *change, const struct txn_patience *how,
                               struct err *err)
{
    bool leasable[N_STAMPS] = {0}, touched[N_STAMPS] = {[SHARED_STAMP] = change->concerns_all};
    struct catalog *after = NULL;
    struct err why;
    enum status st;

    find_leasable(change->before, leasable);
    if (!leasable[SHARED_STAMP] && !may_write_leasable(change->writes))
        return ST_OK;
    /* This reads the committed version if the node's own is too low. Under the schema lock, no
     * change can thus miss the gate after another has written a stamp. */
    st = cluster_require(space, FEATURE_DATABASE_OPTIONS, how, &why);
    if (st != ST_OK && strcmp(why.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0) {
        st = ST_OK;
        goto out;
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    TRY(st);
    TRY(catalog_with_writes(change->before, change->writes, &after, err));
    find_leasable(after, leasable);
    find_touched(change->before, change->writes, touched);
    find_touched(after, change->writes, touched);
    for (size_t i = 0; i < N_STAMPS; i++) {
        if (touched[i] && leasable[i])
            TRY(write_stamp(t, i, err));
    }
out:
    catalog_unref(after);
    return st;
}

enum status cache_stamps_read(struct txn *t, uint32_t database, tstamp *out_ts, struct err *err)
{
    const size_t stamps[] = {stamp_of(database), SHARED_STAMP};
    tstamp newest = 0;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    for (size_t i = 0; i < sizeof stamps / sizeof stamps[0]; i++) {
        struct bytes value;
        tstamp ts;

        st = txn_get(t, stamp_key(stamps[i], &mem), TXN_LOCK_NONE, &mem, &value, &ts, err);
        if (st == ST_NOTFOUND)
            continue;
        TRY(st);
        newest = ts > newest ? ts : newest;
    }
    TRY(txn_answer(t, err));
    *out_ts = newest;
out:
    arena_fini(&mem);
    return st;
}
