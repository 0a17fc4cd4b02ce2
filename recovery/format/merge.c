/*
 * Merges runs of small incremental backups. The files of each entry of the destination are merged
 * separately, so no version moves to another region.
 */
#include "recovery/format/manifest_int.h"
#include "recovery/format/reader_int.h"
#include "recovery/format/retention.h"
#include "recovery/format/verify_int.h"

enum { RUN_MAX = 1000 }; /* backups in one merge; bounds the manifests in memory */

/* The merged backup while it is being written. */
struct merger {
    const struct backup_folder *folder;
    struct backup_reader *reader; /* of the run */
    struct arena mem;
    struct {
        ARRAY_OF(struct backup_file)
    } files;
    struct backup_manifest manifest;
};

/* Reads the new file back, because the files that it replaces are going to be deleted. */
static enum status finish_file(struct merger *m, struct backup_writer *w, struct err *err)
{
    struct backup_file file;
    enum status st;

    TRY(backup_writer_finish(w, &m->mem, &file, err));
    if (backup_file_is_stored(&file)) {
        *ARRAY_PUSH(&m->files) = file;
        TRY(verify_data_file(m->folder, &m->manifest, &file, err));
    }
out:
    return st == ST_NOTFOUND ? ST_REJECT : st;
}

static enum status copy_span(struct merger *m, struct backup_writer *w, const char *region,
                             struct key_span span, struct err *err)
{
    struct reader_scan_options o = {span, BACKUP_SCAN_ALL, m->reader->to, region};
    struct backup_scan *scan = reader_scan_open(m->reader, &o);
    struct buf previous = {0};
    struct backup_record record;
    enum status st;

    while ((st = backup_scan_next(scan, &record, err)) == ST_OK) {
        if (backup_writer_is_full(w) && !bytes_eq(record.key, buf_bytes(&previous))) {
            backup_writer_cover(w, (struct key_span){span.start, record.key});
            span.start = arena_copy(&m->mem, record.key);
            TRY(finish_file(m, w, err));
        }
        backup_writer_add(w, &record);
        buf_assign(&previous, record.key);
    }
    if (st == ST_NOTFOUND) {
        backup_writer_cover(w, span);
        st = ST_OK;
    }
out:
    buf_fini(&previous);
    backup_scan_close(scan);
    return st;
}

static enum status merge_region(struct merger *m, const char *region, struct err *err)
{
    struct {
        ARRAY_OF(struct key_span)
    } spans = {0};
    struct backup_writer *w = NULL;
    enum status st;

    for (size_t i = 0; i < m->reader->lanes.n; i++) {
        const struct reader_lane *lane = &m->reader->lanes.items[i];

        for (size_t j = 0; j < lane->n; j++)
            if (strcmp(lane->items[j].file->region, region) == 0)
                *ARRAY_PUSH(&spans) = lane->items[j].span;
    }
    spans.n = key_spans_unite(spans.items, spans.n);
    TRY(backup_writer_open(m->folder, region, &w, err));
    for (size_t i = 0; i < spans.n; i++)
        TRY(copy_span(m, w, region, spans.items[i], err));
    TRY(finish_file(m, w, err));
out:
    backup_writer_close(w);
    ARRAY_FINI(&spans);
    return st;
}

static enum status merge_files(struct merger *m, const struct backup_merge_options *o,
                               struct err *err)
{
    struct {
        ARRAY_OF(const char *)
    } done = {0};
    const struct backup_reader *r = m->reader;
    enum status st = ST_OK;

    for (const struct backup_manifest *b = r->manifests; b < r->manifests + r->n_manifests; b++)
        for (const struct backup_file *f = b->files; f < b->files + b->n_files; f++) {
            size_t i = 0;

            while (i < done.n && strcmp(done.items[i], f->region) != 0)
                i++;
            if (i < done.n || !backup_file_is_stored(f))
                continue;
            if (f->region[0] != '\0' && (o->may_read == NULL || !o->may_read(o->arg, f->region))) {
                *ARRAY_PUSH(&m->files) = *f;
                continue;
            }
            *ARRAY_PUSH(&done) = f->region;
            TRY(merge_region(m, f->region, err));
        }
out:
    ARRAY_FINI(&done);
    return st;
}

/* Writes one backup in place of a run. It describes the cluster as the last of the run does. */
static enum status merge_run(const struct backup_folder *folder,
                             const struct backup_merge_options *o, const struct backup_chain *run,
                             struct err *err)
{
    static const struct key_span all_keys = {0};
    struct merger m = {.folder = folder};
    enum status st;

    arena_init(&m.mem, 0);
    TRY(backup_reader_open_chain(folder, run, &m.reader, err));
    m.manifest = m.reader->manifests[m.reader->n_manifests - 1];
    m.manifest.from = run->from;
    m.manifest.finished = o->now;
    m.manifest.merged = true;
    m.manifest.dead = backup_reader_dead(m.reader, &m.manifest.n_dead);
    /* Each backup of the run covered all keys, so the keys in no file had no versions. */
    *ARRAY_PUSH(&m.files) = (struct backup_file){.spans = &all_keys, .n_spans = 1};
    TRY(merge_files(&m, o, err));
    m.manifest.files = m.files.items;
    m.manifest.n_files = m.files.n;
    TRY(backup_manifest_write(folder, &m.manifest, &m.mem, err));
out:
    backup_reader_close(m.reader);
    ARRAY_FINI(&m.files);
    arena_fini(&m.mem);
    return st;
}

static enum status has_digests(const struct backup_folder *folder, const struct backup_entry *e,
                               bool *out, struct err *err)
{
    struct backup_manifest m;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = backup_manifest_load(folder, e->name, &mem, &m, err);
    *out = st == ST_OK && m.n_digests > 0;
    arena_fini(&mem);
    return st == ST_NOTFOUND ? ST_RETRY : st;
}

/* Collects the next run, from entry *io_next on. It is empty only at the end of the listing. */
static enum status next_run(const struct backup_folder *folder, const struct backup_listing *l,
                            size_t *io_next, struct backup_chain *run, struct err *err)
{
    enum status st = ST_OK;
    bool ends = false;

    run->n_entries = 0;
    for (; *io_next < l->n_entries && run->n_entries < RUN_MAX && !ends; ++*io_next) {
        const struct backup_entry *e = &l->entries[*io_next];
        bool eligible = !e->merged && e->failed == 0 && e->size <= BACKUP_MERGE_SMALL_BYTES;

        if (e->kind != BACKUP_INCREMENTAL || e->superseded)
            continue;
        if (run->n_entries > 0 && (!eligible || e->from > run->to))
            break;
        if (!eligible)
            continue;
        if (run->n_entries == 0)
            run->from = e->from;
        run->to = e->to;
        run->entries[run->n_entries++] = e;
        TRY(has_digests(folder, e, &ends, err));
    }
out:
    return st;
}

enum status backup_merge(const struct backup_folder *folder,
                         const struct backup_merge_options *options,
                         struct backup_merge_result *out, struct err *err)
{
    struct backup_listing listing;
    struct backup_chain run = {0};
    struct arena mem;
    enum status st;

    *out = (struct backup_merge_result){0};
    arena_init(&mem, 0);
    TRY(backup_list(folder, &mem, &listing, err));
    run.entries = arena_alloc(&mem, RUN_MAX * sizeof *run.entries);
    for (size_t next = 0; next < listing.n_entries;) {
        TRY(next_run(folder, &listing, &next, &run, err));
        if (run.n_entries < 2)
            continue;
        TRY(merge_run(folder, options, &run, err));
        out->n_merged += run.n_entries;
        out->n_written++;
    }
out:
    out->failed_from = st != ST_OK ? run.from : 0;
    out->failed_to = st != ST_OK ? run.to : 0;
    arena_fini(&mem);
    return st;
}
