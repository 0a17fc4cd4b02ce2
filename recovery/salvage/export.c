/* Writes the data files of one survivor. */
#include "recovery/salvage/export.h"

#include "base/mutant.h"
#include "recovery/format/fence.h"
#include "recovery/salvage/part.h"
#include "storage/mvcc/mvcc_export.h"

struct exporter {
    const struct recover_plan *plan;
    const struct backup_folder *folder;
    struct engine *engine;
    struct arena *mem;
    struct recover_files *files;
    struct backup_writer *writer; /* owned; NULL between files */
    const char *region;           /* of the writer */
    tstamp stamp;                 /* replaces the timestamps of the versions, unless it is 0 */
};

/* The first entry of the destination that is inside the residency. */
static enum status choose_region(const struct recover_residency *r, const struct destination *d,
                                 const char **out, struct err *err)
{
    for (size_t i = 0; i < destination_n_entries(d); i++) {
        const char *region = destination_region(d, i), *at = r->regions;

        while (*at != '\0') {
            size_t len = strcspn(at, ",");

            if (len == strlen(region) && strncmp(at, region, len) == 0) {
                *out = region;
                return ST_OK;
            }
            at += len + (at[len] == ',');
        }
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "%s must stay in %s, where destination \"%s\" has no entry", r->object,
                  r->regions, destination_name(d));
    return err_hint(err, "Add a --destination of the same name with region=REGION.");
}

enum status recover_export_check(const struct recover_plan *plan, const struct destination *d,
                                 struct err *err)
{
    enum status st = ST_OK;
    const char *region;

    for (size_t i = 0; plan->catalog != NULL && i < plan->catalog->residencies.n; i++)
        TRY(choose_region(&plan->catalog->residencies.items[i], d, &region, err));
out:
    return st;
}

/* Shortens the span to keys of one residency, and returns that, or NULL if they have none. */
static const struct recover_residency *cut_at_residency(const struct recover_report *catalog,
                                                        struct key_span *span)
{
    for (size_t i = 0; i < catalog->residencies.n; i++) {
        const struct recover_residency *r = &catalog->residencies.items[i];

        if (!key_span_overlaps(r->span, *span))
            continue;
        if (!key_span_contains(r->span, span->start)) {
            span->end = r->span.start;
            continue;
        }
        span->end = key_end_min(r->span.end, span->end);
        return r;
    }
    return NULL;
}

static enum status finish_file(struct exporter *x, struct err *err)
{
    struct backup_file file;
    enum status st;

    if (x->writer == NULL)
        return ST_OK;
    st = backup_writer_finish(x->writer, x->mem, &file, err);
    if (st == ST_OK)
        *ARRAY_PUSH(x->files) = file;
    backup_writer_close(x->writer);
    x->writer = NULL;
    return st;
}

static void write_version(void *arg, const struct mvcc_exported *v)
{
    struct exporter *x = arg;

    backup_writer_add(x->writer, &(struct backup_record){.key = v->key,
                                                         .ts = x->stamp != 0 ? x->stamp : v->ts,
                                                         .tombstone = v->tombstone,
                                                         .value = v->value});
}

/* Exports from the start of *io_span until it ends or the file is full, and advances it. */
static enum status fill_file(struct exporter *x, const struct recover_piece *piece,
                             struct key_span *io_span, bool *out_done, struct err *err)
{
    struct mvcc_export what = {.from = piece->from,
                               .to = piece->to,
                               .end = io_span->end,
                               .version = write_version,
                               .arg = x};
    struct mvcc_export_position at = {0};
    struct bytes reached;
    enum status st;

    mvcc_export_seek(&at, &what, io_span->start);
    do
        TRY(mvcc_export_slice(x->engine, &what, &at, err));
    while (!at.done && !(at.next_ts == what.to && backup_writer_is_full(x->writer)));
    reached = at.done ? io_span->end : arena_copy(x->mem, buf_bytes(&at.key));
    backup_writer_cover(x->writer, (struct key_span){io_span->start, reached});
    io_span->start = reached;
    *out_done = at.done;
out:
    mvcc_export_position_fini(&at);
    return st;
}

static enum status export_piece(struct exporter *x, const struct recover_piece *piece,
                                struct err *err)
{
    struct key_span rest = piece->span;
    enum status st = ST_OK;

    for (bool done = false; !done;) {
        struct key_span span = rest;
        const struct recover_residency *residency = cut_at_residency(x->plan->catalog, &span);
        const char *region = "";

        if (residency != NULL)
            TRY(choose_region(residency, x->folder->destination, &region, err));
        if (x->writer != NULL &&
            (strcmp(region, x->region) != 0 || backup_writer_is_full(x->writer)))
            TRY(finish_file(x, err));
        if (x->writer == NULL)
            TRY(backup_writer_open(x->folder, region, &x->writer, err));
        x->region = region;
        TRY(fill_file(x, piece, &span, &done, err));
        done = done && bytes_eq(span.end, rest.end);
        rest.start = span.start;
    }
out:
    return st;
}

/* The remains of a table that was given up may be older than the cut, where it is empty. They are
 * stored as if they had been written just after it. */
static enum status export_pieces(struct exporter *x, node_id node,
                                 const struct recover_pieces *pieces, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < pieces->n; i++) {
        const struct recover_piece *piece = &pieces->items[i];

        x->stamp = pieces == &x->plan->later && piece->from == 0 ? x->plan->cut + 1 : 0;
        if (piece->node == node)
            TRY(export_piece(x, piece, err));
    }
    st = finish_file(x, err);
out:
    return st;
}

enum status recover_export_part(const struct recover_export *job, struct survivor *s,
                                struct backup_totals *out, struct err *err)
{
    const struct recover_plan *plan = job->plan;
    const struct backup_folder *folder = &job->folder;
    const struct backup_fence fence = {
        .at = job->now, .restored_to = plan->cut, .reason = "recover"};
    struct recover_part part = {0};
    struct arena mem;
    struct exporter x = {
        .plan = plan, .folder = folder, .engine = store_engine(survivor_store(s)), .mem = &mem};
    enum status st;

    arena_init(&mem, 0);
    /* The fence comes first, so that a destination that cannot be written costs no store. */
    TRY(backup_fence_write(folder, &fence, err));
    if (!MUTATED(salvage_leaves_store_usable))
        TRY(survivor_bar(s, err)); /* G5 */
    x.files = &part.files;
    TRY(export_pieces(&x, survivor_node(s), &plan->pieces, err));
    x.files = &part.later;
    TRY(export_pieces(&x, survivor_node(s), &plan->later, err));
    TRY(recover_part_store(plan, folder, survivor_node(s), &part, err));
    for (size_t i = 0; i < part.later.n; i++)
        *ARRAY_PUSH(&part.files) = part.later.items[i];
    *out = backup_manifest_totals(
        &(struct backup_manifest){.files = part.files.items, .n_files = part.files.n});
out:
    backup_writer_close(x.writer);
    recover_part_fini(&part);
    arena_fini(&mem);
    return st;
}

static void count_version(void *arg, const struct mvcc_exported *v)
{
    (void)v;
    ++*(uint64_t *)arg;
}

enum status recover_count_versions(struct survivor *s, const struct recover_piece *piece,
                                   uint64_t *out, struct err *err)
{
    uint64_t n = 0;
    struct mvcc_export what = {.from = piece->from,
                               .to = piece->to,
                               .end = piece->span.end,
                               .version = count_version,
                               .arg = &n};
    struct mvcc_export_position at = {0};
    enum status st = ST_OK;

    for (mvcc_export_seek(&at, &what, piece->span.start); !at.done;)
        TRY(mvcc_export_slice(store_engine(survivor_store(s)), &what, &at, err));
    *out = n;
out:
    mvcc_export_position_fini(&at);
    return st;
}
