/* A cluster stops accepting writes when it is told to, or when it finds a fence in its folder. */
#include "base/clock.h"
#include "placement/upgrade/cluster_rows.h"
#include "recovery/format/database_folder.h"
#include "sql/recovery/cluster_restore/restore_int.h"

enum { FENCE_RETRY_S = 30 }; /* after a destination could not be read */

struct mode_switch {
    struct cluster_restore *r;
    const struct txn_patience *how;
    enum cluster_mode_kind to, from;
};

/* The state's row serializes all changes of the mode, also where there is no such row. */
static enum status switch_in(struct txn *t, void *arg, struct err *err)
{
    struct mode_switch *sw = arg;
    const struct cluster_restore_options *o = &sw->r->o;
    struct restore_state state;
    struct cluster_mode mode;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = restore_state_get(t, TXN_LOCK_EXCLUSIVE, &mem, &state, err);
    arena_fini(&mem);
    if (st != ST_NOTFOUND)
        TRY(st);
    TRY(cluster_mode_latest(o->cache, o->space, sw->how, &mode, err));
    if (cluster_mode_is_loading(mode.kind)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot make the cluster %s while its mode is %s", cluster_mode_name(sw->to),
                      cluster_mode_name(mode.kind));
        return cluster_mode_explain(mode.kind, err);
    }
    if (mode.kind == sw->to ||
        (mode.kind == CLUSTER_MODE_FENCED && sw->to == CLUSTER_MODE_READ_ONLY))
        return ST_OK;
    sw->from = mode.kind;
    txn_frees_room(t);
    TRY(catalog_seal_mode(o->cache, o->space, t, sw->how,
                          &(struct mode_change){.mode.kind = sw->to}, err));
out:
    return st;
}

static enum status switch_mode(struct cluster_restore *r, enum cluster_mode_kind to,
                               const struct txn_patience *how, struct err *err)
{
    struct mode_switch sw = {.r = r, .how = how, .to = to, .from = to};
    enum status st = restore_transact(r, TXN_READ_WRITE, switch_in, &sw, how, err);

    if (st == ST_OK && sw.from != to)
        log_event(r->o.log, to == CLUSTER_MODE_FENCED ? LOG_ERROR : LOG_INFO,
                  "cluster.mode_changed", "from=\"%s\" to=\"%s\"", cluster_mode_name(sw.from),
                  cluster_mode_name(to));
    return st;
}

struct fence_search {
    char cluster_id[CLUSTER_ID_TEXT];
    const struct destination *found; /* NULL: none that could be read has a fence */
    struct err unread;               /* of a destination; its status is ST_OK if all were read */
};

static enum status search_fence(struct cluster_restore *r, const struct txn_patience *how,
                                struct fence_search *out, struct err *err)
{
    struct cluster_id id;
    enum status st;

    out->found = NULL;
    err_clear(&out->unread);
    TRY(cluster_id_get(r->o.space, how, &id, err));
    (void)cluster_id_format(&id, out->cluster_id);
    for (size_t i = 0; out->found == NULL && i < destinations_count(r->o.destinations); i++) {
        struct backup_folder folder = {destinations_at(r->o.destinations, i), out->cluster_id,
                                       how->cancel};
        struct err why;
        enum status read = fence_probe(r, folder, &why);

        if (read == ST_OK)
            out->found = folder.destination;
        else if (read != ST_NOTFOUND)
            out->unread = why;
    }
out:
    return st;
}

/* A cluster that follows its successor keeps its fence until it is promoted. */
static enum status become_fenced(struct cluster_restore *r, const struct txn_patience *how,
                                 struct err *err)
{
    struct cluster_mode mode;
    enum status st = cluster_mode_latest(r->o.cache, r->o.space, how, &mode, err);

    if (st != ST_OK || cluster_mode_is_loading(mode.kind))
        return st;
    return switch_mode(r, CLUSTER_MODE_FENCED, how, err);
}

enum status fence_obey(struct cluster_restore *r, const struct txn_patience *how,
                       const struct destination **out, struct err *err)
{
    struct fence_search search;
    enum status st;

    TRY(search_fence(r, how, &search, err));
    if (search.found == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "no cluster has taken over from this one");
        return err_detail(err, "%s",
                          search.unread.st != ST_OK ? search.unread.msg
                                                    : "No destination holds a fence for it.");
    }
    TRY(become_fenced(r, how, err));
    *out = search.found;
out:
    return st;
}

enum status cluster_restore_may_follow(struct cluster_restore *r, const struct txn_patience *how,
                                       bool *out, struct err *err)
{
    struct fence_search search;
    enum status st = search_fence(r, how, &search, err);

    *out = st == ST_OK && search.found != NULL;
    return st;
}

void fence_check_after_start(struct cluster_restore *r)
{
    const struct txn_patience how = {.cancel = &r->stop};
    struct fence_search search;
    struct err err;

    if (mono_now() < r->fence_due_mono || search_fence(r, &how, &search, &err) != ST_OK)
        return;
    __atomic_store_n(r->o.fence_pending, search.found != NULL, __ATOMIC_RELAXED);
    if (search.found != NULL && become_fenced(r, &how, &err) != ST_OK)
        return; /* there is no quorum yet: the next round tries again */
    __atomic_store_n(r->o.fence_pending, false, __ATOMIC_RELAXED);
    r->fence_due_mono = search.found == NULL && search.unread.st != ST_OK
                            ? mono_now() + FENCE_RETRY_S * (int64_t)NS_PER_S
                            : INT64_MAX;
}

enum status cluster_restore_admit_backup(struct cluster_restore *r,
                                         const struct backup_folder *folder,
                                         tstamp *out_promoted_at, struct err *err)
{
    const struct txn_patience how = {.cancel = folder->cancel};
    struct backup_folder of_cluster = *folder; /* that of a database has no fence */
    struct restore_status status;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(cluster_restore_status(r, &how, &mem, &status, err));
    if (cluster_mode_is_loading(status.mode)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot back up a cluster whose mode is %s", cluster_mode_name(status.mode));
        TRY(cluster_mode_explain(status.mode, err));
    }
    *out_promoted_at = status.promoted_at;
    of_cluster.cluster_id = database_folder_cluster(folder->cluster_id, &mem);
    /* The backup itself reports a destination that cannot be read. */
    if (status.mode != CLUSTER_MODE_FENCED && fence_probe(r, of_cluster, err) == ST_OK)
        TRY(switch_mode(r, CLUSTER_MODE_FENCED, &how, err));
out:
    arena_fini(&mem);
    return st;
}

enum status cluster_set_read_only(struct cluster_restore *r, const struct txn_patience *how,
                                  struct err *err)
{
    enum status st = cluster_require(r->o.space, FEATURE_CLUSTER_MODES, how, err);

    return st == ST_OK ? switch_mode(r, CLUSTER_MODE_READ_ONLY, how, err) : st;
}

enum status cluster_set_read_write(struct cluster_restore *r, const struct txn_patience *how,
                                   struct err *out_warning, struct err *err)
{
    struct fence_search search;
    enum status st;

    TRY(search_fence(r, how, &search, err));
    if (search.found != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "another cluster has taken over from this one");
        (void)err_detail(err, "The file %.170s/%s/fence says so.",
                         destination_location(search.found, 0), search.cluster_id);
        return err_hint(err, "Remove that file only if no client writes to the other cluster.");
    }
    TRY(switch_mode(r, CLUSTER_MODE_READ_WRITE, how, err));
    *out_warning = search.unread;
out:
    return st;
}
