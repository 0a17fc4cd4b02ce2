/* Warns of a source whose state a failover, or a restore of the cluster, has left behind. */
#include "recovery/backup/backups.h"
#include "recovery/format/fence.h"
#include "recovery/format/listing.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/cluster_restore/state.h"
#include "sql/recovery/cluster_restore/switch_back.h"
#include "sql/recovery/table_restore_planning.h"

void planning_warn_of_rejoin(struct planning *p, const char *former)
{
    if (!cluster_mode_is_loading(catalog_mode(p->source->all).kind))
        session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                       "this cluster has since been restored from cluster %s; if that was the "
                       "primary at that time, clients saw other rows",
                       former);
}

static void warn_of_undone_state(struct planning *p, const struct restore_status *own, tstamp ts)
{
    char time[BACKUP_TIME_TEXT], shared[BACKUP_TIME_TEXT];

    session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                   "the source is the state of cluster %s at %s, but this cluster continues from "
                   "its state at %s; changes that were undone or lost then come back",
                   own->source, backup_time_text(ts, time),
                   backup_time_text(own->restored_to, shared));
}

/* Returns the former cluster's timestamp that the standby showed at the source's time, or 0 if
 * the history does not tell. The restore warns of a standby's history in any case. */
static tstamp applied_then(struct planning *p, const char *former)
{
    struct restore_state state;
    struct txn *t = NULL;
    struct err ignored;
    enum status st = restore_begin_at(p->s->db->opts.space, p->source->ts, &p->how, &t, &ignored);

    if (st == ST_OK)
        st = restore_state_get(t, TXN_LOCK_NONE, &p->mem, &state, &ignored);
    txn_free(t);
    return st == ST_OK && strcmp(state.source, former) == 0 ? state.applied : 0;
}

static void warn_of_history(struct planning *p, const struct restore_status *own)
{
    const bool was_standby = catalog_mode(p->source->all).kind == CLUSTER_MODE_STANDBY;
    const tstamp applied = was_standby ? applied_then(p, own->source) : 0;

    if (applied > own->restored_to)
        warn_of_undone_state(p, own, applied);
    planning_warn_of_rejoin(p, own->source);
}

/* A cluster's backups may hold a time at which another one was the primary. */
static enum status warn_of_takeover(struct planning *p, const char *cluster, struct err *err)
{
    const tstamp ts = p->source->ts;
    char time[BACKUP_TIME_TEXT];
    struct backup_folder folder;
    struct backup_fence fence;
    struct switch_back back;
    struct err ignored;
    enum status st;

    TRY(backups_own_folder(p->s->db->opts.backups, p->request.destination, p->how.cancel, &p->mem,
                           &folder, err));
    folder.cluster_id = cluster;
    if (backup_fence_read(&folder, &p->mem, &fence, &ignored) == ST_OK && !fence.lacks_signature &&
        fence.restored_to != 0 && ts > fence.restored_to)
        back = (struct switch_back){.successor = fence.successor, .restored_to = fence.restored_to};
    else if (!switch_back_abandons(&folder, ts, &p->mem, &back))
        return ST_OK;
    session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                   "cluster \"%s\" took over from the source of this backup as of %s",
                   back.successor, backup_time_text(back.restored_to, time));
out:
    return st;
}

enum status planning_warn_of_branch(struct planning *p, const struct restore_spec *written,
                                    struct err *err)
{
    const struct restore_spec *r = &p->request;
    const char *cluster = database_folder_cluster(r->cluster_id, &p->mem);
    const bool names_cluster = written->cluster_id != NULL;
    const tstamp ts = p->source->ts;
    struct restore_status own = {.source = ""};
    bool was_restored, is_earlier, is_undone;
    enum status st = ST_OK;

    if (!r->latest && p->s->db->restore != NULL)
        TRY(cluster_restore_status(p->s->db->restore, &p->how, &p->mem, &own, err));
    was_restored = own.source[0] != '\0';
    is_earlier = was_restored && (ts <= own.restored_to || ts < own.promoted_at);
    if (p->t->from_history) {
        if (is_earlier)
            warn_of_history(p, &own);
        return ST_OK;
    }
    is_undone = strcmp(cluster, own.source) == 0 && ts > own.restored_to;
    /* A restored cluster knows only the last of the clusters that it descends from. */
    if (is_undone)
        warn_of_undone_state(p, &own, ts);
    else if (!r->same_cluster && (was_restored || (!names_cluster && r->kind == RESTORE_REPLACE)))
        session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                       "the rows come from the backups of another cluster, %s", cluster);
    if (!r->latest && (names_cluster || (!is_undone && (is_earlier || !r->same_cluster))))
        st = warn_of_takeover(p, cluster, err);
out:
    return st;
}
