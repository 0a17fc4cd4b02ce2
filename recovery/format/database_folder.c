#include "recovery/format/database_folder.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "base/arena_array.h"
#include "base/units.h"
#include "recovery/format/stored_file.h"

/* No prefix of a cluster's id, which is hexadecimal, selects such a folder. */
#define PREFIX "tenant-"

const char *database_folder_name(const char *cluster_id, uint32_t database, struct arena *mem)
{
    return database == 0 ? cluster_id
                         : arena_printf(mem, PREFIX "%s-%" PRIu32, cluster_id, database);
}

uint32_t database_folder_id(const char *folder)
{
    const char *hyphen =
        strncmp(folder, PREFIX, strlen(PREFIX)) == 0 ? strrchr(folder + strlen(PREFIX), '-') : NULL;
    int64_t id;

    if (hyphen == NULL || units_number("id", hyphen + 1, 1, UINT32_MAX, &id, NULL) != ST_OK)
        return 0;
    return (uint32_t)id;
}

const char *database_folder_cluster(const char *folder, struct arena *mem)
{
    if (database_folder_id(folder) == 0)
        return folder;
    folder += strlen(PREFIX);
    return arena_strndup(mem, folder, (size_t)(strrchr(folder, '-') - folder));
}

enum status database_folder_refuse(const struct destination *d, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "the backups in destination \"%s\" hold single databases, not a cluster",
                  destination_name(d));
    return err_hint(err, "Use RESTORE DATABASE or VERIFY BACKUP OF DATABASE. \"meridian backup\" "
                         "takes the name of their folder as --cluster-id.");
}

/* Choosing */

struct candidate {
    const char *cluster;
    struct backup_interval interval;
};

struct choice {
    const struct database_search *search;
    const char *own; /* this cluster's id */
    struct arena *mem;
    const char *folder; /* the best so far, or NULL */
    tstamp reach;       /* see reach_of() */
    bool ambiguous;     /* several other clusters have one */
    /* The newest of the folders whose database is not known, because no manifest can be read. */
    const char *doubt;
    tstamp doubt_reach;
    struct candidate *candidates; /* the intervals of all folders that count, in mem */
    size_t n_candidates;
};

static void add_candidates(struct choice *c, const struct backup_listing *l, tstamp until)
{
    const char *cluster = database_folder_cluster(l->cluster_id, c->mem);

    for (size_t i = 0; i < l->n_intervals && l->intervals[i].from <= until; i++) {
        ARENA_EXTEND(c->mem, c->candidates, c->n_candidates);
        c->candidates[c->n_candidates++] = (struct candidate){cluster, l->intervals[i]};
    }
}

static int by_start(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;

    return (x->interval.from > y->interval.from) - (x->interval.from < y->interval.from);
}

static struct backup_listing unite_candidates(struct choice *c)
{
    struct backup_listing l = {.cluster_id = database_folder_cluster(c->folder, c->mem)};

    l.intervals = arena_alloc(c->mem, c->n_candidates * sizeof *l.intervals);
    qsort(c->candidates, c->n_candidates, sizeof *c->candidates, by_start);
    for (const struct candidate *k = c->candidates; k < c->candidates + c->n_candidates; k++) {
        struct backup_interval *last = l.n_intervals > 0 ? &l.intervals[l.n_intervals - 1] : NULL;

        if (strcmp(k->cluster, l.cluster_id) != 0)
            continue;
        if (last == NULL || last->to < k->interval.from)
            l.intervals[l.n_intervals++] = k->interval;
        else if (last->to < k->interval.to)
            last->to = k->interval.to;
    }
    return l;
}

/* Returns the folder's newest time if it covers `t`. Otherwise the result is negative, and greater
 * the nearer before `t` it can be restored, so that the error offers the best time. */
static tstamp reach_of(const struct backup_listing *l, tstamp t, struct arena *mem)
{
    struct backup_chain chain;
    tstamp before = 0;

    if (t != BACKUP_NEWEST && backup_chain_at(l, t, mem, &chain, NULL) != ST_OK) {
        for (size_t i = 0; i < l->n_intervals && l->intervals[i].to < t; i++)
            before = l->intervals[i].to;
        return before - t;
    }
    /* A gap before the newest backup is an error to report, not a reason to take an older one. */
    if (t == BACKUP_NEWEST && l->n_entries > 0)
        return l->entries[l->n_entries - 1].to;
    return l->n_intervals > 0 ? l->intervals[l->n_intervals - 1].to : 0;
}

static enum status names_database(const struct choice *c, const struct backup_folder *folder,
                                  const struct backup_entry *entry, bool *out, struct err *err)
{
    const char *name = NULL;
    struct backup_manifest m;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = backup_manifest_load(folder, entry->name, &mem, &m, err);
    if (st == ST_OK)
        name = backup_manifest_property(&m, BACKUP_PROPERTY_DATABASE);
    *out = name != NULL && strcmp(name, c->search->name) == 0;
    arena_fini(&mem);
    return st;
}

/* If the manifest for the time cannot be read, the first or an earlier one tells whose folder it
 * is. One that stays unknown must not keep other databases from being restored. */
static enum status has_name(struct choice *c, const struct backup_folder *folder,
                            const struct backup_listing *l, bool *out, struct err *err)
{
    tstamp reach;
    size_t i = 0;
    enum status st;

    while (i + 1 < l->n_entries &&
           (c->search->t == BACKUP_NEWEST || l->entries[i].to < c->search->t))
        i++;
    st = names_database(c, folder, &l->entries[i], out, err);
    if (st != ST_OK && st != ST_RETRY && i > 0)
        st = names_database(c, folder, &l->entries[i - 1], out, err);
    if (st != ST_OK && st != ST_RETRY && i > 1)
        st = names_database(c, folder, &l->entries[0], out, err);
    if (st == ST_OK || st == ST_RETRY)
        return st;
    reach = reach_of(l, c->search->t, c->mem);
    if (reach > c->doubt_reach) {
        c->doubt_reach = reach;
        c->doubt = arena_printf(c->mem, "folder %s may hold this database, but cannot be read: %s",
                                folder->cluster_id, err->msg);
    }
    return ST_OK;
}

static void offer(struct choice *c, const char *folder, tstamp reach)
{
    if (c->folder != NULL) {
        const char *had = database_folder_cluster(c->folder, c->mem);
        const char *has = database_folder_cluster(folder, c->mem);

        if (strcmp(had, has) == 0 ? reach <= c->reach : strcmp(has, c->own) != 0) {
            c->ambiguous |= strcmp(had, has) != 0 && strcmp(had, c->own) != 0;
            return;
        }
        c->ambiguous &= strcmp(has, c->own) != 0;
    }
    c->folder = folder;
    c->reach = reach;
}

/* Returns the last time at which the folder counts by its id, or 0. */
static tstamp counts_until(const struct database_search *s, const char *folder)
{
    for (size_t i = 0; i < s->n_ids; i++) {
        if (s->ids[i] == database_folder_id(folder))
            return s->until[i];
    }
    return 0;
}

static enum status consider(struct choice *c, const struct backup_folder *folder, struct err *err)
{
    const struct database_search *s = c->search;
    const char *cluster = database_folder_cluster(folder->cluster_id, c->mem);
    tstamp until = strcmp(cluster, c->own) == 0 ? counts_until(s, folder->cluster_id) : 0;
    bool matches = until != 0;
    struct backup_listing l;
    enum status st;

    if ((s->only_by_id && !matches) ||
        (s->cluster != NULL && strncasecmp(cluster, s->cluster, strlen(s->cluster)) != 0 &&
         strcmp(folder->cluster_id, s->cluster) != 0))
        return ST_OK;
    TRY(backup_list(folder, c->mem, &l, err));
    if (l.n_entries == 0)
        return ST_OK;
    matches &= (s->t != BACKUP_NEWEST ? s->t : reach_of(&l, s->t, c->mem)) <= until;
    if (!matches && !s->only_by_id) {
        until = TSTAMP_MAX;
        TRY(has_name(c, folder, &l, &matches, err));
    }
    if (matches) {
        offer(c, folder->cluster_id, reach_of(&l, s->t, c->mem));
        add_candidates(c, &l, until);
    }
out:
    return st;
}

/* The backups of a whole cluster are used if they reach as far. */
static enum status add_cluster(struct choice *c, struct backup_folder folder, struct err *err)
{
    struct backup_listing l;
    tstamp reach;
    enum status st;

    if (c->search->cluster != NULL && database_folder_id(c->search->cluster) != 0)
        return ST_OK;
    if (c->search->cluster == NULL) {
        TRY(backup_list(&folder, c->mem, &l, err));
        if (l.n_entries > 0)
            offer(c, c->own, INT64_MIN);
    }
    folder.cluster_id = database_folder_cluster(c->folder, c->mem);
    TRY(backup_list(&folder, c->mem, &l, err));
    reach = reach_of(&l, c->search->t, c->mem);
    add_candidates(c, &l, TSTAMP_MAX);
    if (l.n_entries > 0 && reach >= c->reach) {
        c->folder = folder.cluster_id;
        c->reach = reach;
    }
out:
    return st;
}

enum status database_folder_choose(struct backup_folder *io_own,
                                   const struct database_search *search, struct arena *mem,
                                   struct err *err)
{
    struct choice c = {.search = search, .own = io_own->cluster_id, .mem = mem};
    struct backup_folder folder = *io_own;
    const char **names;
    size_t n;
    enum status st;

    TRY(backup_list_clusters(folder.destination, folder.cancel, mem, &names, &n, err));
    for (size_t i = 0; i < n; i++) {
        folder.cluster_id = names[i];
        if (database_folder_id(names[i]) != 0)
            TRY(consider(&c, &folder, err));
    }
    if (search->out_doubt != NULL)
        *search->out_doubt = (struct folder_doubt){c.doubt, c.doubt_reach};
    if (c.folder == NULL && search->or_cluster) {
        st = backup_choose_source(io_own, search->cluster, mem, err);
        if (st == ST_OK ? database_folder_id(io_own->cluster_id) == 0
                        : strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) != 0)
            return st;
    }
    if (c.folder == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "destination \"%s\" holds no backup of database \"%s\"",
                      destination_name(folder.destination), search->name);
        return c.doubt != NULL ? err_detail(err, "The %s.", c.doubt) : ST_REJECT;
    }
    if (search->or_cluster)
        TRY(add_cluster(&c, *io_own, err));
    if (c.ambiguous) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "destination \"%s\" holds backups of database \"%s\" from several clusters",
                      destination_name(folder.destination), search->name);
        return err_hint(err, "Select one by its id: WITH (cluster = 'ID').");
    }
    if (search->out_offered != NULL && c.reach < 0 && c.n_candidates > 0)
        *search->out_offered = unite_candidates(&c);
    io_own->cluster_id = c.folder;
out:
    return st;
}

enum status database_folder_has_name(const struct backup_folder *folder, const char *name,
                                     struct arena *mem, bool *out, struct err *err)
{
    struct choice c = {.search = &(struct database_search){.name = name, .t = BACKUP_NEWEST},
                       .mem = mem};
    struct backup_listing l;
    enum status st;

    *out = false;
    TRY(backup_list(folder, mem, &l, err));
    if (l.n_entries > 0)
        TRY(has_name(&c, folder, &l, out, err));
out:
    return st;
}

static enum status raise_to_time_in(struct backup_folder folder, uint32_t database, tstamp until,
                                    struct arena *mem, tstamp *io, struct err *err)
{
    tstamp t;
    enum status st;

    folder.cluster_id = database_folder_name(folder.cluster_id, database, mem);
    TRY(backup_last_time(&folder, until, mem, &t, err));
    *io = t > *io ? t : *io;
out:
    return st;
}

enum status database_folder_inherited_time(const struct backup_folder *own,
                                           const struct database_search *search, struct arena *mem,
                                           tstamp *out, struct err *err)
{
    enum status st = ST_OK;

    *out = BACKUP_NEWEST;
    if (search->or_cluster && search->n_ids > 1)
        TRY(raise_to_time_in(*own, 0, search->until[1], mem, out, err));
    for (size_t i = 0; i < search->n_ids; i++)
        if (search->until[i] != TSTAMP_MAX)
            TRY(raise_to_time_in(*own, search->ids[i], search->until[i], mem, out, err));
out:
    return st;
}
