#include "placement/upgrade/cluster_rows.h"

#include "base/clock.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "storage/cluster/store_version.h"
#include "txn/admin/version.h"
#include "txn/run.h"

/* A value is a u8 format, then the id or the u32 version. Later releases may append fields. */
enum cluster_row { ROW_ID = 1, ROW_VERSION };
enum { CLUSTER_ROW_FORMAT = 1, BOOTSTRAP_POLL_MS = 5, BOOTSTRAP_WAIT_S = 10 };

static void row_key(struct buf *out, enum cluster_row row)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_CLUSTER);
    key_put_id(out, 1);
    key_put_int(out, row, KEY_ASC);
}

/* Copies the first `len` bytes after the format. ST_NOTFOUND: there is no such row. */
static enum status read_row(struct txn *t, enum cluster_row row, enum txn_lock lock, uint8_t *out,
                            size_t len, struct err *err)
{
    struct buf key = {0};
    struct arena mem;
    struct bytes value;
    enum status st;

    arena_init(&mem, 0);
    row_key(&key, row);
    TRY(txn_get(t, buf_bytes(&key), lock, &mem, &value, NULL, err));
    if (value.len <= len || value.ptr[0] != CLUSTER_ROW_FORMAT)
        st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                     "the row with the cluster's %s is damaged or has an unknown format",
                     row == ROW_ID ? "id" : "version");
    else
        memcpy(out, value.ptr + 1, len);
out:
    buf_fini(&key);
    arena_fini(&mem);
    return st;
}

static enum status write_row(struct txn *t, enum cluster_row row, struct bytes fields,
                             struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    row_key(&key, row);
    buf_put_u8(&value, CLUSTER_ROW_FORMAT);
    buf_put(&value, fields.ptr, fields.len);
    txn_frees_room(t); /* a few bytes, which a low disk must not hold up */
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status cluster_version_read(struct txn *t, enum txn_lock lock, uint32_t *out, struct err *err)
{
    uint8_t field[sizeof *out] = {0};
    struct rd r = rd_of(bytes_of(field, sizeof field));
    enum status st = read_row(t, ROW_VERSION, lock, field, sizeof field, err);

    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    *out = st == ST_OK ? rd_u32(&r) : 1;
    return ST_OK;
}

enum status cluster_version_write(struct txn *t, uint32_t version, struct err *err)
{
    struct buf field = {0};
    enum status st;

    buf_put_u32(&field, version);
    st = write_row(t, ROW_VERSION, buf_bytes(&field), err);
    buf_fini(&field);
    return st;
}

static enum status read_or_create_id(struct txn *t, void *arg, struct err *err)
{
    struct cluster_id *id = arg;
    enum status st = read_row(t, ROW_ID, TXN_LOCK_EXCLUSIVE, id->bytes, sizeof id->bytes, err);

    if (st != ST_NOTFOUND)
        return st;
    TRY(cluster_id_generate(id, err));
    TRY(write_row(t, ROW_ID, bytes_of(id->bytes, sizeof id->bytes), err));
out:
    return st;
}

enum status cluster_id_get(struct txn_space *space, const struct txn_patience *how,
                           struct cluster_id *out, struct err *err)
{
    struct store_version *local = txn_store_version(space);
    struct cluster_id id = store_version_state(local).id;
    enum status st = ST_OK;

    if (!cluster_id_is_known(&id)) {
        TRY(txn_run(space, (struct txn_work){read_or_create_id, &id, .idempotent = true}, how,
                    err));
        TRY(store_version_set_id(local, &id, err));
    }
    *out = id;
out:
    return st;
}

static enum status read_version(struct txn *t, void *out, struct err *err)
{
    return cluster_version_read(t, TXN_LOCK_NONE, out, err);
}

static enum status await_bootstrap(struct store_version *local, const struct txn_patience *how,
                                   struct err *err)
{
    int64_t end = mono_now() + BOOTSTRAP_WAIT_S * (int64_t)NS_PER_S;

    if (how != NULL && how->deadline_mono_ns != 0 && how->deadline_mono_ns < end)
        end = how->deadline_mono_ns;
    while (store_version_state(local).bootstrap != 0) {
        if (how != NULL && how->cancel != NULL && __atomic_load_n(how->cancel, __ATOMIC_RELAXED))
            return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                           "canceling statement due to user request");
        if (mono_now() >= end) {
            (void)err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                          "the cluster has not been bootstrapped yet");
            return err_hint(err, "Start a majority of its initial nodes.");
        }
        mono_sleep_until(mono_now() + BOOTSTRAP_POLL_MS * (int64_t)NS_PER_MS);
    }
    return ST_OK;
}

enum status cluster_version_refresh(struct txn_space *space, const struct txn_patience *how,
                                    uint32_t *out, struct err *err)
{
    struct store_version *local = txn_store_version(space);
    uint32_t version;
    enum status st;

    TRY(await_bootstrap(local, how, err));
    if (store_version_state(local).in_force < VERSION_LATEST) {
        TRY(txn_run(space, (struct txn_work){read_version, &version, .mode = TXN_READ_ONLY}, how,
                    err));
        TRY(store_version_activate(local, version, err));
    }
    *out = store_version_state(local).in_force;
out:
    return st;
}

enum status cluster_require(struct txn_space *space, enum feature feature,
                            const struct txn_patience *how, struct err *err)
{
    const struct cluster_version *current = txn_cluster_version(space);
    uint32_t version;
    enum status st = ST_OK;

    if (!version_allows(current, feature)) {
        TRY(cluster_version_refresh(space, how, &version, err));
        TRY(version_require(current, feature, err));
    }
out:
    return st;
}
