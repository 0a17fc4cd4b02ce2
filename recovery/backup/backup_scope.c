#include "recovery/backup/backup_scope.h"

#include "placement/upgrade/cluster_rows.h"
#include "recovery/backup/backups_int.h"
#include "recovery/format/database_folder.h"
#include "txn/admin/erase.h"

/* Residency */

const char *backup_entry_inside(const struct destination *d, const struct policy *policy)
{
    const struct policy_list *lists[] = {&policy->voters, &policy->residency};

    for (size_t k = 0; k < sizeof lists / sizeof lists[0]; k++) {
        for (size_t i = 0; i < lists[k]->n; i++) {
            const char *region = lists[k]->at[i].name;

            if (policy_find(&policy->residency, region) != NULL &&
                destination_has_region(d, region))
                return region;
        }
    }
    return NULL;
}

enum status backup_scope_refuse(const struct backup_scope *scope, const struct destination *d,
                                const struct work_span *work, struct err *err)
{
    bool dropped = false;

    for (size_t i = 0; i < scope->dead.n; i++)
        dropped |= key_span_contains(scope->dead.items[i].span, work->span.start);
    (void)err_set(err, ST_REJECT,
                  dropped ? SQLSTATE_SNAPSHOT_TOO_OLD : SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "destination \"%s\" has no entry inside the residency of %s", destination_name(d),
                  work->object);
    return err_hint(err, "Add an entry with region=%s to the destination, on every node.",
                    work->missing_region);
}

enum status backup_scope_require_entries(const struct backup_scope *scope,
                                         const struct destination *d, tstamp at, struct err *err)
{
    struct work_spans live = backup_scope_remaining(scope, at, &(struct key_spans){0});
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < live.n; i++) {
        if (live.items[i].missing_region != NULL)
            st = backup_scope_refuse(scope, d, &live.items[i], err);
    }
    ARRAY_FINI(&live);
    return st;
}

static void add_unrestricted(struct work_spans *all, struct bytes start, struct bytes end)
{
    *ARRAY_PUSH(all) = (struct work_span){.span = {start, end}, .region = ""};
}

static struct work_span resident_span(const struct destination *d, const struct wanted_range *range)
{
    struct work_span work = {.span = {range->start, range->end},
                             .region = backup_entry_inside(d, range->policy),
                             .object = range->object};

    if (work.region != NULL) {
        work.readers = &range->policy->residency;
    } else { /* any replica can tell that it has no versions */
        work.region = BACKUP_NO_ENTRY;
        work.missing_region = range->policy->residency.at[0].name;
    }
    return work;
}

static void cut_by_residency(const struct destination *d, struct backup_scope *scope)
{
    struct bytes next = {0};

    for (size_t i = 0; i < scope->catalog.n_ranges; i++) {
        const struct wanted_range *range = &scope->catalog.ranges[i];

        if (range->policy == NULL || range->policy->residency.n == 0)
            continue;
        if (bytes_cmp(next, range->start) < 0)
            add_unrestricted(&scope->all, next, range->start);
        *ARRAY_PUSH(&scope->all) = resident_span(d, range);
        if (range->end.len == 0)
            return;
        next = range->end;
    }
    add_unrestricted(&scope->all, next, bytes_of(NULL, 0));
}

/* Dropped spans */

/* Adds the spans that have a record at `at` and were dropped after `after`. */
static enum status read_dropped(struct txn *t, tstamp after, struct arena *mem,
                                struct backup_scope *scope, struct err *err)
{
    struct txn_erasure *dropped;
    size_t n;
    enum status st;

    TRY(txn_dropped_spans(t, mem, &dropped, &n, err));
    for (size_t i = 0; i < n; i++) {
        if (dropped[i].died > after)
            *ARRAY_PUSH(&scope->dead) =
                (struct backup_dead_span){{dropped[i].start, dropped[i].end}, dropped[i].died};
    }
out:
    return st;
}

/* A single database */

/* Returns the first of the ascending spans that ends after the key. */
static size_t first_ending_after(const struct key_span *spans, size_t n, struct bytes key)
{
    size_t low = 0;

    while (low < n) {
        size_t middle = low + (n - low) / 2;

        if (key_before_end(key, spans[middle].end))
            n = middle;
        else
            low = middle + 1;
    }
    return low;
}

static void limit_to_database(struct backup_scope *scope)
{
    const struct key_span *own = scope->catalog.spans;
    size_t n = key_spans_unite(scope->catalog.spans, scope->catalog.n_spans), n_dead = 0;
    struct bytes next = {0};

    for (size_t i = 0; i < n; next = own[i++].end)
        *ARRAY_PUSH(&scope->outside) = (struct key_span){next, own[i].start};
    *ARRAY_PUSH(&scope->outside) = (struct key_span){.start = next};
    for (size_t i = 0; i < scope->dead.n; i++) {
        size_t k = first_ending_after(own, n, scope->dead.items[i].span.start);

        if (k < n && key_span_overlaps(own[k], scope->dead.items[i].span))
            scope->dead.items[n_dead++] = scope->dead.items[i];
    }
    scope->dead.n = n_dead;
}

enum status backup_scope_check_base(struct backups *b, const struct backup_folder *folder,
                                    tstamp to, tstamp *io_from, struct err *err)
{
    struct backup_catalog_query query = {*io_from, false, folder->cancel,
                                         database_folder_id(folder->cluster_id)};
    struct backup_catalog was, is;
    struct arena mem;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(b->catalog.read(b->catalog.arg, &query, &mem, &was, err));
    query.at = to;
    TRY(b->catalog.read(b->catalog.arg, &query, &mem, &is, err));
    n = key_spans_unite(was.spans, was.n_spans);
    for (size_t i = 0; i < is.n_spans; i++) {
        size_t k = first_ending_after(was.spans, n, is.spans[i].start);

        if (k == n || !key_span_contains(was.spans[k], is.spans[i].start))
            *io_from = 0;
    }
out:
    arena_fini(&mem);
    if (st == ST_OK || strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) != 0)
        return st;
    *io_from = 0;
    return ST_OK;
}

enum status backup_scope_read(struct backups *b, const struct backup_folder *folder, tstamp from,
                              tstamp to, struct arena *mem, struct backup_scope *out,
                              struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .read_ts = from, .cancel = folder->cancel};
    const struct backup_catalog_query query = {to, from == 0, folder->cancel,
                                               database_folder_id(folder->cluster_id)};
    struct txn *at_from = NULL, *at_to = NULL;
    enum status st;

    *out = (struct backup_scope){0};
    if (from != 0) {
        TRY(txn_begin(b->o.space, &opts, &at_from, err));
        TRY(read_dropped(at_from, 0, mem, out, err));
    }
    opts.read_ts = to;
    TRY(txn_begin(b->o.space, &opts, &at_to, err));
    TRY(read_dropped(at_to, from, mem, out, err));
    TRY(cluster_version_read(at_to, TXN_LOCK_NONE, &out->cluster_version, err));
    if (b->catalog.read != NULL)
        TRY(b->catalog.read(b->catalog.arg, &query, mem, &out->catalog, err));
    cut_by_residency(folder->destination, out);
    if (query.database != 0)
        limit_to_database(out);
out:
    txn_free(at_from);
    txn_free(at_to);
    return st;
}

void backup_scope_fini(struct backup_scope *scope)
{
    ARRAY_FINI(&scope->all);
    ARRAY_FINI(&scope->dead);
    ARRAY_FINI(&scope->outside);
}

/* What remains */

/* Appends what the holes leave of `work`. *io_first is the first hole that may still matter. */
static void add_around_holes(struct work_spans *out, struct work_span work,
                             const struct key_spans *holes, size_t *io_first)
{
    for (; *io_first < holes->n; ++*io_first) {
        struct key_span hole = holes->items[*io_first];

        if (!key_before_end(hole.start, work.span.end))
            break;
        if (!key_before_end(work.span.start, hole.end))
            continue;
        if (bytes_cmp(work.span.start, hole.start) < 0) {
            struct work_span *before = ARRAY_PUSH(out);

            *before = work;
            before->span.end = hole.start;
        }
        if (!key_end_below(hole.end, work.span.end))
            return;
        work.span.start = hole.end;
    }
    *ARRAY_PUSH(out) = work;
}

struct work_spans backup_scope_remaining(const struct backup_scope *scope, tstamp live_at,
                                         const struct key_spans *done)
{
    struct key_spans holes = {0};
    struct work_spans left = {0};
    size_t first = 0;

    for (size_t i = 0; i < done->n; i++)
        *ARRAY_PUSH(&holes) = done->items[i];
    for (size_t i = 0; i < scope->outside.n; i++)
        *ARRAY_PUSH(&holes) = scope->outside.items[i];
    for (size_t i = 0; i < scope->dead.n; i++) {
        if (scope->dead.items[i].ts <= live_at)
            *ARRAY_PUSH(&holes) = scope->dead.items[i].span;
    }
    if (holes.n > 0)
        qsort(holes.items, holes.n, sizeof *holes.items, key_span_order);
    for (size_t i = 0; i < scope->all.n; i++)
        add_around_holes(&left, scope->all.items[i], &holes, &first);
    ARRAY_FINI(&holes);
    return left;
}
