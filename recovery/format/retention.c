/*
 * Deletes expired and superseded backups. Manifests can share files, so a file is deleted only
 * after every manifest that stays has been read and none of them names it.
 */
#include "recovery/format/retention.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/verification_mark.h"

struct names {
    ARRAY_OF(const char *)
};

struct sweep {
    const struct backup_folder *folder;
    tstamp now;
    struct arena mem;
    struct backup_listing listing;
    bool *doomed;          /* for each entry of the listing */
    struct names kept;     /* data files of the backups that stay; sorted */
    struct names released; /* data files of the doomed backups; sorted */
    struct backup_expire_result *result;
};

/* The `to` of the oldest full backup that must stay, or 0 if nothing may expire. */
static tstamp oldest_needed(const struct backup_listing *l, tstamp cutoff)
{
    tstamp base = 0, verified = 0;

    for (const struct backup_entry *e = l->entries; e < l->entries + l->n_entries; e++) {
        if (e->kind == BACKUP_FULL && e->to <= cutoff && e->failed == 0)
            base = e->to;
        if (e->kind == BACKUP_FULL && e->verified != 0)
            verified = e->to;
    }
    return base < verified || MUTATED(verified_backup_expires) ? base : verified;
}

/* Whether a backup that has been there long enough, and is not known to be damaged, contains e. */
static bool is_replaced(const struct sweep *s, const struct backup_entry *e)
{
    const struct backup_listing *l = &s->listing;

    for (const struct backup_entry *by = l->entries; by < l->entries + l->n_entries; by++)
        if (by->kind == BACKUP_INCREMENTAL && !by->superseded && by->failed == 0 &&
            by->from <= e->from && by->to >= e->to &&
            by->stored <= s->now - BACKUP_SUPERSEDED_GRACE_S * (tstamp)NS_PER_S)
            return true;
    return false;
}

static void choose(struct sweep *s, tstamp cutoff)
{
    tstamp oldest = oldest_needed(&s->listing, cutoff);

    s->doomed = arena_alloc(&s->mem, s->listing.n_entries * sizeof *s->doomed);
    for (size_t i = 0; i < s->listing.n_entries; i++) {
        const struct backup_entry *e = &s->listing.entries[i];

        s->doomed[i] = e->to < oldest || (e->kind == BACKUP_INCREMENTAL && e->to == oldest) ||
                       (e->superseded && is_replaced(s, e));
    }
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool contains(const struct names *names, const char *name)
{
    return names->n > 0 && bsearch(&name, names->items, names->n, sizeof name, by_text) != NULL;
}

/* Collects the files of the doomed backups, or of the others. */
static enum status collect_files(struct sweep *s, bool doomed, struct names *out, struct err *err)
{
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < s->listing.n_entries; i++) {
        struct backup_manifest m = {0};

        if (s->doomed[i] != doomed)
            continue;
        arena_reset(&mem);
        st = backup_manifest_load(s->folder, s->listing.entries[i].name, &mem, &m, err);
        /* The files of a doomed backup that cannot be read become orphans. */
        if (doomed && st != ST_RETRY)
            st = ST_OK;
        TRY(st == ST_NOTFOUND ? ST_RETRY : st);
        for (size_t j = 0; j < m.n_files; j++)
            *ARRAY_PUSH(out) = arena_strdup(&s->mem, m.files[j].name);
    }
    if (out->n > 1)
        qsort(out->items, out->n, sizeof *out->items, by_text);
out:
    arena_fini(&mem);
    return st;
}

static enum status delete_file(const struct sweep *s, const char *region, const char *directory,
                               const char *name, struct err *err)
{
    struct stored_file f = stored_file_of(s->folder, region, directory, name);

    return destination_delete(f.at, f.path, err);
}

static bool is_old(const struct sweep *s, const struct destination_object *object)
{
    return !object->is_folder &&
           object->modified <= s->now - BACKUP_ORPHAN_AGE_S * (tstamp)NS_PER_S;
}

/* A file that a crash left half written. */
static bool is_abandoned(const struct sweep *s, const struct destination_object *object)
{
    size_t len = strspn(object->name, "abcdefghijklmnopqrstuvwxyz0123456789-.");

    return object->name[len] == '\0' && len > 4 && strcmp(object->name + len - 4, ".tmp") == 0 &&
           is_old(s, object);
}

/* Files that other programs put into the folder are left alone. */
static bool is_data_file(const char *name)
{
    size_t len = strspn(name, "0123456789abcdef");

    return len == 2 * (size_t)(BACKUP_RANDOM_TEXT - 1) && name[len] == '\0';
}

static enum status sweep_data(struct sweep *s, const char *region, struct err *err)
{
    struct destination_object *objects;
    enum status st;
    size_t n;

    TRY(stored_file_list(s->folder, region, BACKUP_DATA, &s->mem, &objects, &n, err));
    for (const struct destination_object *o = objects; o < objects + n; o++) {
        bool is_unused = is_data_file(o->name) && !contains(&s->kept, o->name) &&
                         (contains(&s->released, o->name) || is_old(s, o));

        if (!is_unused && !is_abandoned(s, o))
            continue;
        TRY(delete_file(s, region, BACKUP_DATA, o->name, err));
        s->result->n_files++;
        s->result->size += o->size;
    }
out:
    return st;
}

/* Whether the object is the mark of a deleted backup, or one that a later mark replaces. */
static bool is_stale_mark(const struct sweep *s, const struct destination_object *object)
{
    struct verification_mark mark;
    const struct backup_entry *e;

    if (!verification_mark_parse(object->name, &mark))
        return false;
    e = backup_listing_find(&s->listing, mark.manifest);
    if (e == NULL) /* the backup may be newer than the listing */
        return is_old(s, object);
    return s->doomed[e - s->listing.entries] || mark.at < e->verified || mark.at < e->failed;
}

static enum status sweep_directory(struct sweep *s, const char *directory, struct err *err)
{
    struct destination_object *objects;
    enum status st;
    size_t n;

    TRY(stored_file_list(s->folder, NULL, directory, &s->mem, &objects, &n, err));
    for (size_t i = 0; i < n; i++)
        if (is_abandoned(s, &objects[i]) || is_stale_mark(s, &objects[i]))
            TRY(delete_file(s, NULL, directory, objects[i].name, err));
out:
    return st;
}

enum status backup_expire(const struct backup_folder *folder, tstamp now, int64_t keep_ns,
                          struct backup_expire_result *out, struct err *err)
{
    struct sweep s = {.folder = folder, .now = now, .result = out};
    enum status st;

    *out = (struct backup_expire_result){0};
    arena_init(&s.mem, 0);
    TRY(backup_list(folder, &s.mem, &s.listing, err));
    if (s.listing.n_unknown > 0)
        TRY(err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "no backup is deleted, because destination \"%s\" holds backups of a later "
                    "release",
                    s.listing.destination));
    choose(&s, now - keep_ns);
    TRY(collect_files(&s, false, &s.kept, err));
    TRY(collect_files(&s, true, &s.released, err));
    for (size_t i = 0; i < s.listing.n_entries; i++)
        if (s.doomed[i]) {
            TRY(delete_file(&s, NULL, BACKUP_MANIFESTS, s.listing.entries[i].name, err));
            out->n_backups++;
        }
    /* Without any manifest, the data files are all that is left to recover from. */
    for (size_t i = 0; i < destination_n_entries(folder->destination) && s.listing.n_entries > 0;
         i++)
        TRY(sweep_data(&s, destination_region(folder->destination, i), err));
    TRY(sweep_directory(&s, BACKUP_MANIFESTS, err));
    TRY(sweep_directory(&s, BACKUP_VERIFIED, err));
out:
    ARRAY_FINI(&s.kept);
    ARRAY_FINI(&s.released);
    arena_fini(&s.mem);
    return st;
}
