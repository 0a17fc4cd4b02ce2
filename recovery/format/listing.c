#include "recovery/format/listing.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/version.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/verification_mark.h"

enum { INTERVALS_SHOWN_MAX = 2, TIMESTAMP_DIGITS = 19 };

static int compare_times(tstamp a, tstamp b)
{
    return (a > b) - (a < b);
}

static int by_interval(const void *a, const void *b)
{
    const struct backup_entry *x = a, *y = b;

    if (x->to != y->to)
        return compare_times(x->to, y->to);
    return x->from != y->from ? compare_times(x->from, y->from) : strcmp(x->name, y->name);
}

static enum status list_manifests(const struct backup_folder *folder, struct arena *mem,
                                  struct backup_listing *l, struct err *err)
{
    struct destination_object *objects;
    enum status st;
    size_t n;

    TRY(stored_file_list(folder, NULL, BACKUP_MANIFESTS, mem, &objects, &n, err));
    l->entries = arena_alloc(mem, n * sizeof *l->entries);
    for (size_t i = 0; i < n; i++) {
        const char *name = objects[i].name;

        if (manifest_parse_name(name, &l->entries[l->n_entries]))
            l->entries[l->n_entries++].stored = objects[i].modified;
        else if (backup_name_is_valid(name) && strspn(name, "0123456789") == TIMESTAMP_DIGITS)
            l->n_unknown++;
    }
    qsort(l->entries, l->n_entries, sizeof *l->entries, by_interval);
out:
    return st;
}

struct backup_entry *backup_listing_find(const struct backup_listing *l, const char *name)
{
    struct backup_entry key;

    if (!manifest_parse_name(name, &key))
        return NULL;
    return bsearch(&key, l->entries, l->n_entries, sizeof key, by_interval);
}

/* The objects of verified/. */
struct marks {
    const struct backup_folder *folder;
    struct keyring ring;
    struct destination_object *objects;
    size_t n;
};

/* Returns the backup of the i-th mark, or NULL if it has none or a later result already. */
static struct backup_entry *entry_to_mark(const struct marks *m, size_t i,
                                          const struct backup_listing *l,
                                          struct verification_mark *out)
{
    struct backup_entry *e = verification_mark_parse(m->objects[i].name, out)
                                 ? backup_listing_find(l, out->manifest)
                                 : NULL;

    if (e == NULL || out->at <= e->failed || out->at < e->verified)
        return NULL;
    return out->passed && out->at == e->verified ? NULL : e;
}

/* The marks of backups up to `unsigned_to` need no signature. */
static void apply_marks(const struct marks *m, tstamp unsigned_to, struct backup_listing *l)
{
    for (size_t i = 0; i < m->n; i++) {
        struct verification_mark mark;
        struct backup_entry *e = entry_to_mark(m, i, l, &mark);

        if (e == NULL ||
            (e->to > unsigned_to && !verification_mark_counts(m->folder, &m->ring, &mark)))
            continue;
        e->verified = mark.passed ? mark.at : 0;
        e->failed = mark.passed ? 0 : mark.at;
    }
}

/* Among the backups whose newest mark was ignored, finds the last one from before signatures were
 * required, or 0. The cluster version never falls, so this usually reads one manifest, or none. */
static enum status find_unsigned_to(const struct marks *m, const struct backup_listing *l,
                                    tstamp *out, struct err *err)
{
    enum status st = ST_OK;
    struct arena mem;
    bool *ignored;

    arena_init(&mem, 0);
    ignored = arena_zalloc(&mem, l->n_entries + 1);
    for (size_t i = 0; i < m->n; i++) {
        const struct backup_entry *e = entry_to_mark(m, i, l, &(struct verification_mark){0});

        if (e != NULL)
            ignored[e - l->entries] = true;
    }
    *out = 0;
    for (size_t i = l->n_entries; i-- > 0 && *out == 0 && st != ST_RETRY;) {
        struct backup_manifest manifest;
        struct arena one;

        if (!ignored[i])
            continue;
        arena_init(&one, 0);
        st = backup_manifest_load(m->folder, l->entries[i].name, &one, &manifest, err);
        if (st == ST_OK && manifest.cluster_version < feature_version(FEATURE_BACKUP_SIGNATURES))
            *out = l->entries[i].to;
        arena_fini(&one);
    }
    arena_fini(&mem);
    return st == ST_RETRY ? st : ST_OK; /* a manifest that cannot be read proves nothing */
}

static enum status list_marks(const struct backup_folder *folder, struct arena *mem,
                              struct backup_listing *l, struct err *err)
{
    struct stored_file directory = stored_file_of(folder, NULL, BACKUP_VERIFIED, "");
    struct marks m = {.folder = folder};
    tstamp unsigned_to;
    enum status st;

    /* Listing needs no key. Whatever acts on a mark also reads manifests, and fails without it. */
    if (stored_file_keys(&directory, &m.ring, NULL) != ST_OK)
        m.ring = (struct keyring){.admits_unencrypted = true};
    TRY(stored_file_list(folder, NULL, BACKUP_VERIFIED, mem, &m.objects, &m.n, err));
    apply_marks(&m, 0, l);
    TRY(find_unsigned_to(&m, l, &unsigned_to, err));
    if (unsigned_to != 0)
        apply_marks(&m, unsigned_to, l);
out:
    keyring_fini(&m.ring);
    return st;
}

static void mark_superseded(struct backup_listing *l)
{
    struct backup_entry *later = NULL; /* the oldest one so far that is not superseded */

    for (size_t i = l->n_entries; i-- > 0;) {
        struct backup_entry *e = &l->entries[i];

        if (e->kind != BACKUP_INCREMENTAL)
            continue;
        if (later != NULL && later->to == e->to)
            later->superseded = true; /* e ends with it, and begins no later */
        else if (later != NULL && later->from <= e->from)
            e->superseded = true;
        if (!e->superseded)
            later = e;
    }
}

/* Finds the incremental backup that takes the state at `at` farthest, searching from *io_next on.
 * Those that are not superseded ascend by both `from` and `to`, so no search needs to go back. */
static const struct backup_entry *next_link(const struct backup_listing *l, tstamp at,
                                            size_t *io_next)
{
    const struct backup_entry *best = NULL;

    for (; *io_next < l->n_entries; ++*io_next) {
        const struct backup_entry *e = &l->entries[*io_next];

        if (e->kind != BACKUP_INCREMENTAL || e->superseded || e->to <= at)
            continue;
        if (e->from > at)
            break;
        best = e;
    }
    return best;
}

/* BF11: replaces the intervals with the ends of the backups in them. */
static void keep_ends(struct backup_listing *l, struct arena *mem)
{
    struct backup_interval *ends = arena_alloc(mem, l->n_entries * sizeof *ends);
    size_t n = 0, k = 0;

    for (const struct backup_entry *e = l->entries; e < l->entries + l->n_entries; e++) {
        while (k < l->n_intervals && l->intervals[k].to < e->to)
            k++;
        if (k < l->n_intervals && l->intervals[k].from <= e->to && !e->superseded &&
            (n == 0 || ends[n - 1].to != e->to))
            ends[n++] = (struct backup_interval){e->to, e->to};
    }
    l->intervals = ends;
    l->n_intervals = n;
}

static void find_intervals(struct backup_listing *l, struct arena *mem)
{
    size_t next = 0;

    l->intervals = arena_alloc(mem, l->n_entries * sizeof *l->intervals);
    for (size_t i = 0; i < l->n_entries; i++) {
        struct backup_interval interval = {l->entries[i].to, l->entries[i].to};
        const struct backup_entry *link;

        if (l->entries[i].kind != BACKUP_FULL ||
            (l->n_intervals > 0 && interval.from <= l->intervals[l->n_intervals - 1].to))
            continue;
        while ((link = next_link(l, interval.to, &next)) != NULL)
            interval.to = link->to;
        ASSERT(interval.from <= interval.to);
        l->intervals[l->n_intervals++] = interval;
    }
    if (database_folder_id(l->cluster_id) != 0)
        keep_ends(l, mem);
}

enum status backup_list(const struct backup_folder *folder, struct arena *mem,
                        struct backup_listing *out, struct err *err)
{
    struct backup_listing l = {.destination = destination_name(folder->destination),
                               .cluster_id = arena_strdup(mem, folder->cluster_id)};
    enum status st;

    TRY(list_manifests(folder, mem, &l, err));
    TRY(list_marks(folder, mem, &l, err));
    mark_superseded(&l);
    find_intervals(&l, mem);
    *out = l;
out:
    return st;
}

struct backup_listing backup_listing_sound(const struct backup_listing *l, struct arena *mem)
{
    struct backup_listing sound = *l;

    sound.entries = arena_alloc(mem, l->n_entries * sizeof *sound.entries);
    sound.n_entries = sound.n_intervals = 0;
    for (size_t i = 0; i < l->n_entries; i++)
        if (l->entries[i].failed == 0) {
            sound.entries[sound.n_entries] = l->entries[i];
            sound.entries[sound.n_entries++].superseded = false;
        }
    mark_superseded(&sound);
    find_intervals(&sound, mem);
    return sound;
}

/* An error has room for only a few. */
enum status backup_describe_intervals(const struct backup_listing *l, tstamp t, struct err *err)
{
    char from[BACKUP_TIME_TEXT], to[BACKUP_TIME_TEXT];
    struct buf text = {0};
    size_t first = 0;

    if (l->n_intervals == 0)
        return err_detail(err, "There is no full backup of cluster %s.", l->cluster_id);
    while (first + INTERVALS_SHOWN_MAX < l->n_intervals && l->intervals[first + 1].from <= t)
        first++;
    for (size_t i = first; i < l->n_intervals && i < first + INTERVALS_SHOWN_MAX; i++) {
        buf_printf(&text, "%s%s", i > first ? "; " : "",
                   backup_time_text(l->intervals[i].from, from));
        if (l->intervals[i].to > l->intervals[i].from)
            buf_printf(&text, " to %s", backup_time_text(l->intervals[i].to, to));
    }
    if (l->n_intervals > INTERVALS_SHOWN_MAX)
        buf_printf(&text, "; and %zu more", l->n_intervals - INTERVALS_SHOWN_MAX);
    (void)err_detail(err, "The restorable intervals are: %.*s.", (int)text.len, text.ptr);
    buf_fini(&text);
    return err_hint(err, "SHOW BACKUPS and \"meridian backup list\" list all backups.");
}

/* Appends incremental backups until the chain reaches `to`. Returns how far it reaches. */
static tstamp extend(const struct backup_listing *l, tstamp at, tstamp to, struct backup_chain *c)
{
    const struct backup_entry *link;
    size_t next = 0;

    while (at < to && (link = next_link(l, at, &next)) != NULL) {
        ASSERT(link->from <= at && at < link->to); /* BF5 */
        ASSERT(c->n_entries < l->n_entries);
        c->entries[c->n_entries++] = link;
        at = link->to;
    }
    return at;
}

enum status backup_check_no_gap(const struct backup_listing *listing, tstamp reached,
                                struct err *err)
{
    char from[BACKUP_TIME_TEXT], to[BACKUP_TIME_TEXT];
    tstamp resumes = TSTAMP_MAX, newest = 0;

    for (size_t i = 0; i < listing->n_entries; i++) {
        const struct backup_entry *e = &listing->entries[i];

        if (e->kind != BACKUP_INCREMENTAL || e->from <= reached)
            continue;
        resumes = e->from < resumes ? e->from : resumes;
        newest = e->to;
    }
    if (newest == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "destination \"%s\" lacks the backup from %s to %s", listing->destination,
                  backup_time_text(reached, from), backup_time_text(resumes, to));
    if (err == NULL)
        return ST_REJECT;
    (void)err_detail(err, "Later backups, up to %s, cannot be restored without it.",
                     backup_time_text(newest, to));
    return err_hint(err,
                    "Put its manifest back, take a full backup, or use the state before the gap "
                    "with AS OF SYSTEM TIME %lld.",
                    (long long)reached);
}

/* A time that was printed has lost its nanoseconds. If it is not restorable itself, it stands for
 * an interval that begins within its microsecond. */
static tstamp restore_nanoseconds(const struct backup_listing *l, tstamp t)
{
    for (size_t i = 0; t % NS_PER_US == 0 && i < l->n_intervals; i++) {
        const struct backup_interval *interval = &l->intervals[i];

        if (t <= interval->to)
            return t < interval->from && interval->from - t < NS_PER_US ? interval->from : t;
    }
    return t;
}

enum status backup_chain_at(const struct backup_listing *listing, tstamp t, struct arena *mem,
                            struct backup_chain *out, struct err *err)
{
    struct backup_chain c = {.entries = arena_alloc(mem, listing->n_entries * sizeof *c.entries)};
    char text[BACKUP_TIME_TEXT];
    tstamp reached;

    if (listing->n_intervals == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "destination \"%s\" holds no restorable backup", listing->destination);
        (void)backup_describe_intervals(listing, t, err);
        return ST_REJECT;
    }
    c.to = t == BACKUP_NEWEST ? listing->intervals[listing->n_intervals - 1].to
                              : restore_nanoseconds(listing, t);
    if (t == BACKUP_NEWEST && backup_check_no_gap(listing, c.to, err) != ST_OK)
        return ST_REJECT;
    for (size_t i = 0; i < listing->n_entries && listing->entries[i].to <= c.to; i++)
        if (listing->entries[i].kind == BACKUP_FULL) {
            c.entries[0] = &listing->entries[i];
            c.n_entries = 1;
        }
    reached = c.n_entries == 0 ? 0 : extend(listing, c.entries[0]->to, c.to, &c);
    if (c.n_entries == 0 || reached < c.to ||
        (reached > c.to && database_folder_id(listing->cluster_id) != 0)) { /* BF11 */
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "no backup in destination \"%s\" covers %s", listing->destination,
                      backup_time_text(t, text));
        (void)backup_describe_intervals(listing, t, err);
        return ST_REJECT;
    }
    *out = c;
    return ST_OK;
}

enum status backup_chain_to_restore(const struct backup_listing *listing, tstamp t,
                                    struct arena *mem, struct backup_chain *out, struct err *err)
{
    struct backup_listing sound;
    struct backup_chain other;
    bool is_damaged = false;
    enum status st = backup_chain_at(listing, t, mem, out, err);

    for (size_t i = 0; st == ST_OK && i < out->n_entries; i++)
        is_damaged |= out->entries[i]->failed != 0;
    if (!is_damaged)
        return st;
    sound = backup_listing_sound(listing, mem);
    if (backup_chain_at(&sound, out->to, mem, &other, NULL) == ST_OK && other.to == out->to) {
        ASSERT(other.n_entries <= listing->n_entries); /* `out` has room for the whole listing */
        memcpy(out->entries, other.entries, other.n_entries * sizeof *other.entries);
        out->n_entries = other.n_entries;
    }
    return ST_OK;
}

enum status backup_chain_between(const struct backup_listing *listing, tstamp from, tstamp to,
                                 struct arena *mem, struct backup_chain *out, struct err *err)
{
    struct backup_chain c = {.entries = arena_alloc(mem, listing->n_entries * sizeof *c.entries)};
    tstamp reached = extend(listing, from, to == BACKUP_NEWEST ? TSTAMP_MAX : to, &c);
    char text[BACKUP_TIME_TEXT];

    c.from = from;
    c.to = to == BACKUP_NEWEST ? reached : to;
    if (reached < c.to) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "no incremental backup in destination \"%s\" holds the changes after %s",
                      listing->destination, backup_time_text(reached, text));
        (void)backup_describe_intervals(listing, reached, err);
        return ST_REJECT;
    }
    *out = c;
    return ST_OK;
}

enum status backup_list_clusters(struct destination *d, const bool *cancel, struct arena *mem,
                                 const char ***out_ids, size_t *out_n, struct err *err)
{
    struct destination_object *objects;
    enum status st;
    size_t n;

    TRY(destination_list((struct destination_ref){d, NULL, cancel}, "", mem, &objects, &n, err));
    *out_ids = arena_alloc(mem, n * sizeof **out_ids);
    *out_n = 0;
    for (size_t i = 0; i < n; i++)
        if (objects[i].is_folder && backup_name_is_valid(objects[i].name) &&
            strlen(objects[i].name) <= BACKUP_CLUSTER_ID_MAX)
            (*out_ids)[(*out_n)++] = objects[i].name;
out:
    return st;
}

static enum status refuse_choice(const struct destination *d, const char *wanted, size_t n_matches,
                                 struct bytes ids, struct err *err)
{
    if (n_matches > 1) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "destination \"%s\" holds backups of %zu clusters", destination_name(d),
                      n_matches);
        (void)err_hint(err, "Select one by its id: WITH (cluster = 'ID') in SQL, or --cluster-id.");
    } else if (wanted != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "destination \"%s\" holds no backup of cluster \"%s\"", destination_name(d),
                      wanted);
    } else {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "destination \"%s\" holds no backup%s", destination_name(d),
                      ids.len > 0 ? " of another cluster" : "");
    }
    if (ids.len > 0)
        (void)err_detail(err, "It holds backups of: %.*s.", (int)ids.len, ids.ptr);
    else
        (void)err_detail(err, "Its location is %s.", destination_location(d, 0));
    return ST_REJECT;
}

enum status backup_choose_source(struct backup_folder *io_own, const char *wanted,
                                 struct arena *mem, struct err *err)
{
    struct backup_listing own = {0};
    enum status st = wanted == NULL ? list_manifests(io_own, mem, &own, err) : ST_OK;

    if (st != ST_OK || own.n_entries > 0)
        return st;
    return backup_choose_cluster(io_own->destination, wanted, NULL, io_own->cancel, mem,
                                 &io_own->cluster_id, err);
}

enum status backup_choose_cluster(struct destination *d, const char *wanted, const char *except,
                                  const bool *cancel, struct arena *mem, const char **out_id,
                                  struct err *err)
{
    const char **ids, *match = NULL;
    size_t n, n_matches = 0;
    bool has_databases = false;
    struct buf all = {0};
    enum status st;

    TRY(backup_list_clusters(d, cancel, mem, &ids, &n, err));
    for (size_t i = 0; i < n; i++) {
        struct backup_listing l = {0};

        if (database_folder_id(ids[i]) != 0 && (wanted == NULL || strcmp(wanted, ids[i]) != 0)) {
            has_databases = true;
            continue;
        }
        TRY(list_manifests(&(struct backup_folder){d, ids[i], cancel}, mem, &l, err));
        if (l.n_entries == 0)
            continue;
        buf_printf(&all, "%s%s%s", all.len > 0 ? ", " : "", ids[i],
                   wanted == NULL && except != NULL && strcmp(ids[i], except) == 0
                       ? " (this cluster, which does not count)"
                       : "");
        if (wanted != NULL ? strncasecmp(ids[i], wanted, strlen(wanted)) == 0
                           : except == NULL || strcmp(ids[i], except) != 0) {
            match = ids[i];
            n_matches++;
        }
    }
    if (all.len == 0 && has_databases)
        TRY(database_folder_refuse(d, err));
    if (n_matches != 1)
        TRY(refuse_choice(d, wanted, n_matches, buf_bytes(&all), err));
    *out_id = match;
out:
    buf_fini(&all);
    return st;
}

enum status backup_last_time(const struct backup_folder *folder, tstamp until, struct arena *mem,
                             tstamp *out, struct err *err)
{
    struct backup_listing l;
    enum status st;

    TRY(backup_list(folder, mem, &l, err));
    *out = 0;
    for (size_t i = 0; i < l.n_intervals && l.intervals[i].from <= until; i++)
        *out = l.intervals[i].to < until ? l.intervals[i].to : until;
out:
    return st;
}
