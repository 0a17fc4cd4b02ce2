#include "sql/recovery/cluster_restore/switch_back.h"

#include "recovery/format/database_folder.h"
#include "recovery/format/fence.h"
#include "recovery/format/reader.h"
#include "sql/recovery/cluster_restore/state.h"

static bool has_name(const struct backup_folder *folder, const char *name, struct arena *mem)
{
    struct backup_listing listing;
    struct backup_manifest newest;
    struct err ignored;

    return backup_list(folder, mem, &listing, &ignored) == ST_OK && listing.n_entries > 0 &&
           backup_manifest_load(folder, listing.entries[listing.n_entries - 1].name, mem, &newest,
                                &ignored) == ST_OK &&
           strcmp(newest.cluster_name, name) == 0;
}

/* Reads the restore state and the name of a cluster from its backups at ts, into mem. */
static enum status read_origin(const struct backup_folder *folder, tstamp ts, struct arena *mem,
                               struct restore_state *out_state, const char **out_name,
                               struct err *err)
{
    struct backup_reader *reader = NULL;
    struct backup_scan *scan = NULL;
    struct backup_record row;
    struct key_span span;
    struct buf key = {0};
    size_t n;
    enum status st;

    restore_row_prefix(&key, RESTORE_ROW_STATE);
    span.start = arena_copy(mem, buf_bytes(&key));
    buf_put_u8(&key, 0);
    span.end = buf_bytes(&key);
    TRY(backup_reader_open(folder, ts, &reader, err));
    scan = backup_scan_open(reader, span, BACKUP_SCAN_LIVE);
    TRY(backup_scan_next(scan, &row, err));
    TRY(restore_state_decode(row.value, mem, out_state, err));
    *out_name = arena_strdup(mem, backup_reader_manifests(reader, &n)->cluster_name);
out:
    backup_scan_close(scan);
    backup_reader_close(reader);
    buf_fini(&key);
    return st;
}

/* Names need not be unique, so the other cluster must also have been promoted from this one. */
static bool came_back_from(const struct backup_folder *folder, const struct backup_folder *other,
                           tstamp after, struct arena *mem, struct switch_back *out)
{
    struct restore_state state = {0};
    struct backup_fence fence;
    const char *name = NULL;
    struct err ignored;

    /* A cluster that can rejoin also signs its fences (BF10). */
    if (backup_fence_read(other, mem, &fence, &ignored) != ST_OK || fence.lacks_signature ||
        fence.at <= after || !has_name(folder, fence.successor, mem) ||
        read_origin(other, BACKUP_NEWEST, mem, &state, &name, &ignored) != ST_OK ||
        state.promotion != PROMOTION_DONE || strcmp(state.source, folder->cluster_id) != 0)
        return false;
    *out = (struct switch_back){.at = fence.at,
                                .successor = name,
                                .successor_id = other->cluster_id,
                                .restored_to = state.applied};
    return true;
}

bool switch_back_find(const struct backup_folder *folder, tstamp after, struct arena *mem,
                      struct switch_back *out)
{
    struct backup_folder other = *folder;
    struct err ignored; /* reading the backups reports a destination that fails */
    const char **ids;
    bool found = false;
    size_t n;

    if (database_folder_id(folder->cluster_id) != 0 ||
        backup_list_clusters(folder->destination, folder->cancel, mem, &ids, &n, &ignored) != ST_OK)
        return false;
    for (size_t i = 0; i < n; i++) {
        other.cluster_id = ids[i];
        if (database_folder_id(ids[i]) == 0 && strcmp(ids[i], folder->cluster_id) != 0)
            found |= came_back_from(folder, &other, found ? out->at : after, mem, out);
    }
    return found;
}

bool switch_back_lacks_backup(const struct backup_folder *folder, struct arena *mem,
                              struct switch_back *out)
{
    struct err ignored;
    tstamp newest;

    return backup_last_time(folder, TSTAMP_MAX, mem, &newest, &ignored) == ST_OK &&
           switch_back_find(folder, newest, mem, out);
}

/* Reads the restore state of the cluster's first promotion after ts. Each begins an interval. */
static bool find_next_promotion(const struct backup_folder *folder, tstamp ts, struct arena *mem,
                                struct restore_state *out)
{
    struct backup_listing listing;
    struct restore_state state;
    struct err ignored;
    const char *name;
    bool found = false;

    if (backup_list(folder, mem, &listing, &ignored) != ST_OK)
        return false;
    for (size_t i = listing.n_intervals; i-- > 0 && listing.intervals[i].from > ts;) {
        enum status st =
            read_origin(folder, listing.intervals[i].from, mem, &state, &name, &ignored);

        if (st == ST_NOTFOUND || (st == ST_OK && state.promoted_at <= ts))
            break;
        if (st == ST_OK) {
            *out = state;
            found = true;
        }
    }
    return found;
}

bool switch_back_abandons(const struct backup_folder *folder, tstamp ts, struct arena *mem,
                          struct switch_back *out)
{
    struct backup_folder other = *folder;
    struct restore_state own = {0}, theirs = {0};
    struct switch_back back = {0};
    struct err ignored;
    bool found = find_next_promotion(folder, ts, mem, &own);

    other.cluster_id = own.source;
    if (found &&
        read_origin(&other, own.applied, mem, &theirs, &back.successor, &ignored) == ST_OK) {
        found =
            theirs.promotion == PROMOTION_DONE && strcmp(theirs.source, folder->cluster_id) == 0;
        back.at = own.promoted_at;
        back.successor_id = own.source;
        back.restored_to = theirs.applied;
    } else { /* there is no later backup yet, or the one that the cluster took has expired */
        found = switch_back_find(folder, ts, mem, &back);
    }
    if (!found || ts <= back.restored_to)
        return false;
    *out = back;
    return true;
}
