#include "recovery/format/reader.h"

#include <stdlib.h>

#include "base/check.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/reader_int.h"

static int by_piece_start(const void *a, const void *b)
{
    const struct reader_piece *x = a, *y = b;

    return bytes_cmp(x->span.start, y->span.start);
}

static int by_dead_start(const void *a, const void *b)
{
    const struct backup_dead_span *x = a, *y = b;

    return bytes_cmp(x->span.start, y->span.start);
}

static bool fits_after(const struct reader_lane *lane, const struct reader_piece *piece)
{
    ASSERT(lane->n > 0);
    return !key_before_end(piece->span.start, lane->items[lane->n - 1].span.end);
}

/* Puts each piece of a backup into the first of its lanes that ends before the piece begins. */
static void add_lanes(struct backup_reader *r, const struct backup_manifest *m, tstamp after)
{
    struct reader_lane all = {0};
    size_t first_lane = r->lanes.n;

    for (const struct backup_file *file = m->files; file < m->files + m->n_files; file++)
        for (size_t i = 0; i < file->n_spans && backup_file_is_stored(file); i++)
            *ARRAY_PUSH(&all) = (struct reader_piece){file->spans[i], file, m};
    if (all.n > 1)
        qsort(all.items, all.n, sizeof *all.items, by_piece_start);
    for (size_t i = 0; i < all.n; i++) {
        size_t lane = first_lane;

        while (lane < r->lanes.n && !fits_after(&r->lanes.items[lane], &all.items[i]))
            lane++;
        if (lane == r->lanes.n)
            *ARRAY_PUSH(&r->lanes) = (struct reader_lane){.after = after};
        *ARRAY_PUSH(&r->lanes.items[lane]) = all.items[i];
    }
    ARRAY_FINI(&all);
}

size_t reader_lane_seek(const struct reader_lane *lane, struct bytes key)
{
    size_t low = 0, high = lane->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (key_before_end(key, lane->items[middle].span.end))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

static void collect_dead(struct backup_reader *r)
{
    size_t n = 0;

    for (size_t i = 0; i < r->n_manifests; i++)
        n += r->manifests[i].n_dead;
    r->dead = arena_alloc(&r->mem, n * sizeof *r->dead);
    for (const struct backup_manifest *m = r->manifests; m < r->manifests + r->n_manifests; m++)
        for (size_t i = 0; i < m->n_dead; i++)
            if (m->dead[i].ts <= r->to && (r->from == 0 || m->dead[i].ts > r->from))
                r->dead[r->n_dead++] = m->dead[i];
    qsort(r->dead, r->n_dead, sizeof *r->dead, by_dead_start);
}

static enum status backup_was_deleted(const char *name, struct err *err)
{
    (void)err_set(err, ST_RETRY, SQLSTATE_IO_ERROR,
                  "backup \"%s\" was deleted while it was being read", name);
    (void)err_hint(err, "It has expired, or was merged into another one. Try again.");
    return ST_RETRY;
}

enum status reader_missing_file(const struct backup_folder *folder, const struct backup_manifest *m,
                                const struct backup_file *file, struct err *err)
{
    struct stored_file f = stored_file_of(folder, NULL, BACKUP_MANIFESTS, m->name);
    uint64_t size;

    if (destination_size(f.at, f.path, &size, NULL) == ST_NOTFOUND)
        return backup_was_deleted(m->name, err);
    f = stored_file_of(folder, file->region, BACKUP_DATA, file->name);
    (void)stored_file_missing(&f, err);
    manifest_name_objects(m, file->spans, file->n_spans, err);
    return ST_REJECT;
}

enum status backup_reader_open_chain(const struct backup_folder *folder,
                                     const struct backup_chain *chain, struct backup_reader **out,
                                     struct err *err)
{
    struct backup_reader *r = xcalloc(1, sizeof *r);
    tstamp after = chain->from;
    enum status st = ST_OK;

    arena_init(&r->mem, 0);
    r->folder = *folder;
    r->folder.cluster_id = arena_strdup(&r->mem, folder->cluster_id);
    r->from = chain->from;
    r->to = chain->to;
    r->cache = reader_cache_new(&r->folder, BACKUP_READER_CACHE);
    r->scan_buffers = BACKUP_SCAN_BUFFERS;
    r->manifests = arena_alloc(&r->mem, chain->n_entries * sizeof *r->manifests);
    for (; r->n_manifests < chain->n_entries; r->n_manifests++) {
        const char *name = chain->entries[r->n_manifests]->name;
        struct backup_manifest *m = &r->manifests[r->n_manifests];

        st = backup_manifest_load(folder, name, &r->mem, m, err);
        TRY(st == ST_NOTFOUND ? backup_was_deleted(name, err) : st);
        add_lanes(r, m, m->kind == BACKUP_FULL ? INT64_MIN : after);
        if (m->kind != BACKUP_LATEST)
            after = m->to;
    }
    collect_dead(r);
    *out = r;
    r = NULL;
out:
    backup_reader_close(r);
    return st;
}

enum status backup_reader_open(const struct backup_folder *folder, tstamp t,
                               struct backup_reader **out, struct err *err)
{
    struct backup_listing listing;
    struct backup_chain chain;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(backup_list(folder, &mem, &listing, err));
    TRY(backup_chain_to_restore(&listing, t, &mem, &chain, err));
    TRY(backup_reader_open_chain(folder, &chain, out, err));
out:
    arena_fini(&mem);
    return st;
}

enum status backup_reader_open_changes(const struct backup_folder *folder, tstamp from, tstamp to,
                                       struct backup_reader **out, struct err *err)
{
    struct backup_listing listing;
    struct backup_chain chain;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(backup_list(folder, &mem, &listing, err));
    TRY(backup_chain_between(&listing, from, to, &mem, &chain, err));
    TRY(backup_reader_open_chain(folder, &chain, out, err));
out:
    arena_fini(&mem);
    return st;
}

enum status backup_reader_open_latest(const struct backup_folder *folder,
                                      struct backup_reader **out, struct err *err)
{
    struct backup_listing listing;
    struct backup_chain chain;
    struct arena mem;
    size_t n_consistent;
    tstamp consistent;
    enum status st;

    arena_init(&mem, 0);
    TRY(backup_list(folder, &mem, &listing, err));
    /* The salvaged versions continue the newest restorable state, whatever lies beyond a gap. */
    TRY(backup_chain_to_restore(
        &listing,
        listing.n_intervals > 0 ? listing.intervals[listing.n_intervals - 1].to : BACKUP_NEWEST,
        &mem, &chain, err));
    n_consistent = chain.n_entries;
    consistent = chain.to;
    for (size_t i = 0; i < listing.n_entries; i++) {
        const struct backup_entry *e = &listing.entries[i];

        if (e->kind == BACKUP_LATEST && e->from <= consistent && e->to >= consistent) {
            ASSERT(chain.n_entries <
                   listing.n_entries); /* a chain has room for the whole listing */
            chain.entries[chain.n_entries++] = e;
            chain.to = e->to;
        }
    }
    if (chain.n_entries == n_consistent) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "destination \"%s\" holds no salvaged versions after its newest backup",
                      listing.destination);
        (void)err_hint(err, "Only \"meridian recover export\" writes them.");
        TRY(ST_REJECT);
    }
    TRY(backup_reader_open_chain(folder, &chain, out, err));
out:
    arena_fini(&mem);
    return st;
}

void backup_reader_close(struct backup_reader *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->lanes.n; i++)
        ARRAY_FINI(&r->lanes.items[i]);
    ARRAY_FINI(&r->lanes);
    reader_cache_free(r->cache);
    arena_fini(&r->mem);
    free(r);
}

void backup_reader_set_deadline(struct backup_reader *r, int64_t mono_ns)
{
    r->deadline_mono_ns = mono_ns;
}

tstamp backup_reader_time(const struct backup_reader *r)
{
    return r->to;
}

const struct backup_manifest *backup_reader_manifests(const struct backup_reader *r, size_t *out_n)
{
    *out_n = r->n_manifests;
    return r->manifests;
}

const struct backup_dead_span *backup_reader_dead(const struct backup_reader *r, size_t *out_n)
{
    *out_n = r->n_dead;
    return r->dead;
}
