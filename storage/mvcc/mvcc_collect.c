/* A removal passes the chores of its span, then the past records, then the rows at the user keys.
 * That is also the order of their engine keys, so one engine key says where it resumes. */
#include "storage/mvcc/mvcc_collect.h"

#include "base/mutant.h"
#include "storage/engine/memtree.h"
#include "storage/mvcc/mvcc_layout.h"
#include "storage/mvcc/mvcc_past.h"

enum {
    ROWS_DEFAULT = 1024,
    CLEAR_ROWS = 4096,
    RUN_DELETES = 16 /* rows of a run that are deleted singly; a truncation takes the others */
};

struct slice {
    struct engine *e;
    struct mvcc_removal what;
    bool unread; /* rows are truncated without being counted or unindexed */
    struct buf at;
    size_t n_looked;
    uint64_t n_versions, bytes;
    /* One step, which has a cursor and an engine transaction. */
    struct engine_cursor *c;
    struct engine_txn *x;
    bool has_writes;
    struct arena mem;
    struct key_spans cuts; /* truncated after the commit */
    struct {
        size_t n;
        struct buf from, to; /* the part that is to be truncated; empty if there is none */
    } run;                   /* of adjacent rows that are removed */
    struct memnode *cleaned; /* the keys whose old-form versions x removes */
};

static bool is_over(const struct slice *s)
{
    return s->n_looked >= s->what.max_rows;
}

static enum status delete_row(struct slice *s, struct bytes stored, struct err *err)
{
    s->has_writes = true;
    return engine_delete(s->x, ENGINE_DATA, stored, err);
}

static enum status count(struct slice *s, const struct mvcc_version *v, struct err *err)
{
    s->n_versions++;
    s->bytes += mvcc_version_size(v);
    if (!s->what.all || !mvcc_is_tracked(v))
        return ST_OK;
    s->has_writes = true;
    return mvcc_unindex(s->x, v, err); /* CS13 */
}

static void end_run(struct slice *s)
{
    const struct key_span cut = {buf_bytes(&s->run.from), buf_bytes(&s->run.to)};

    if (cut.start.len > 0)
        *ARRAY_PUSH(&s->cuts) = key_span_copy(&s->mem, cut);
    s->run.n = s->run.from.len = 0;
}

/* Removes the row under the cursor as a part of the current run. */
static enum status extend_run(struct slice *s, struct err *err)
{
    if (s->run.n++ < RUN_DELETES)
        return delete_row(s, engine_key(s->c), err);
    if (s->run.from.len == 0)
        buf_assign(&s->run.from, engine_key(s->c));
    buf_assign(&s->run.to, engine_key(s->c));
    buf_put_u8(&s->run.to, 0x00);
    return ST_OK;
}

/* Chores */

static bool is_cleaned(const struct slice *s, struct bytes key)
{
    struct bytes found, unused;

    return memtree_from(s->cleaned, key, &found, &unused) && bytes_eq(found, key);
}

/* Removes the old-form versions of a key whose head form has reached the horizon. ST_NOTFOUND: none
 * is left. ST_OK: the slice is over. */
static enum status remove_old_forms(struct slice *s, struct engine_cursor *c, struct bytes key,
                                    struct err *err)
{
    struct mvcc_version v;
    enum status st;

    if (!mvcc_may_have_old_form(s->e, key) || is_cleaned(s, key))
        return ST_NOTFOUND;
    memtree_put(&s->cleaned, key, bytes_of(NULL, 0));
    TRY(mvcc_seek_old_form(c, key, TSTAMP_MAX, err));
    for (size_t n = 0;; n++, s->n_looked++) {
        TRY(mvcc_version(c, &v, err));
        if (!bytes_eq(v.key, key))
            return ST_NOTFOUND;
        if (n > 0 && is_over(s))
            return MUTATED(old_form_outlives_tombstone) ? ST_NOTFOUND : ST_OK;
        TRY(count(s, &v, err));
        TRY(delete_row(s, engine_key(c), err));
        TRY(mvcc_next(c, err));
    }
out:
    return st;
}

/* H7. Results as remove_old_forms(). */
static enum status do_chore(struct slice *s, struct past_walk *w, struct err *err)
{
    struct engine_cursor *twin;
    struct mvcc_version head;
    enum status st;

    TRY(engine_cursor_twin(s->c, &twin, err));
    st = remove_old_forms(s, twin, buf_bytes(&w->key), err);
    if (st != ST_NOTFOUND)
        return st;
    buf_put_u8(&w->key, 0x00);
    st = mvcc_find_head(twin, buf_bytes(&w->key), err);
    if (st == ST_OK) {
        TRY(mvcc_version(twin, &head, err));
        if (head.tombstone && head.ts == w->end) {
            TRY(count(s, &head, err));
            TRY(mvcc_remove_tombstone(s->x, head.key, head.ts, err));
        }
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    TRY(delete_row(s, engine_key(s->c), err));
    st = ST_NOTFOUND;
out:
    return st;
}

/* Past records */

/* H6. A writer may insert between two rows that this snapshot sees. A truncation may take that row
 * only if it is the span's and below the horizon, so a run stays within one table and one era that
 * is over. Chores are never truncated, because a new one has not been done. */
static enum status remove_from_era(struct slice *s, struct past_walk *w, struct err *err)
{
    struct bytes era_end = past_walk_era_end(w);
    struct mvcc_version v;
    enum status st;

    if (s->unread && s->run.n == RUN_DELETES && bytes_cmp(engine_key(s->c), era_end) < 0) {
        buf_assign(&s->run.from, engine_key(s->c));
        buf_assign(&s->run.to, era_end);
        end_run(s);
        return engine_seek(s->c, era_end, err);
    }
    if (w->region == MVCC_REGION_PAST) {
        TRY(past_walk_version(w, &v, err));
        TRY(count(s, &v, err));
    }
    if (s->what.all || past_era(w->end) < past_era(w->through) || MUTATED(open_era_truncated))
        TRY(extend_run(s, err));
    else
        TRY(delete_row(s, engine_key(s->c), err));
    TRY(engine_next(s->c, err));
    if (bytes_cmp(engine_key(s->c), era_end) >= 0 && !MUTATED(truncation_crosses_eras))
        end_run(s);
out:
    return st;
}

/* ST_NOTFOUND: the region is done. ST_OK: the slice is over. */
static enum status walk_region(struct slice *s, struct past_walk *w, struct err *err)
{
    bool wanted, is_finished;
    enum status st;

    for (st = engine_seek(s->c, buf_bytes(&s->at), err); st == ST_OK; s->n_looked++) {
        if (!mvcc_in_region(engine_key(s->c), w->region))
            return ST_NOTFOUND;
        buf_assign(&s->at, engine_key(s->c));
        if (is_over(s))
            break;
        TRY(past_walk_look(w, &wanted, err));
        if (!wanted || w->end > w->through) {
            end_run(s);
            st = wanted ? engine_next(s->c, err) : ST_OK;
        } else if (w->region == MVCC_REGION_PAST || s->what.all) {
            st = remove_from_era(s, w, err);
        } else {
            st = do_chore(s, w, err);
            is_finished = st == ST_NOTFOUND;
            if (!is_finished)
                break;
            st = engine_next(s->c, err);
        }
    }
out:
    return st;
}

static enum status pass_region(struct slice *s, enum mvcc_region region, struct err *err)
{
    struct past_walk w = {.c = s->c,
                          .region = region,
                          .span = s->what.span,
                          .through = s->what.all ? TSTAMP_MAX : s->what.horizon};
    enum status st = walk_region(s, &w, err);

    past_walk_fini(&w);
    if (st != ST_NOTFOUND)
        return st;
    if (region == MVCC_REGION_CHORES && !(s->what.all && MUTATED(clearing_keeps_past)))
        mvcc_region_key(&s->at, MVCC_REGION_PAST, bytes_of(NULL, 0));
    else
        buf_assign(&s->at, s->what.span.start);
    return ST_OK;
}

/* The rows at the user keys */

/* PK2. Returns ST_OK if a pack lies across the bound. It is cut when the step ends. */
static enum status cut_pack_at(struct slice *s, struct bytes bound, struct err *err)
{
    enum status st = bound.len == 0 ? ST_NOTFOUND : mvcc_seek(s->c, bound, err);

    if (st != ST_OK)
        return st;
    if (!mvcc_is_inside_pack(s->c) || MUTATED(clearing_ignores_packs))
        return ST_NOTFOUND;
    s->has_writes = true;
    return mvcc_pack_cut_at(s->x, bound, err);
}

static enum status sweep_rows(struct slice *s, struct err *err)
{
    struct engine_cursor *c = s->c;
    struct mvcc_version v;
    enum status st = cut_pack_at(s, s->what.span.start, err);

    if (st == ST_NOTFOUND)
        st = cut_pack_at(s, s->what.span.end, err);
    if (st != ST_NOTFOUND)
        return st;
    if (s->unread) {
        *ARRAY_PUSH(&s->cuts) = s->what.span;
        return ST_NOTFOUND;
    }
    for (st = mvcc_seek(c, buf_bytes(&s->at), err); st == ST_OK; st = mvcc_next(c, err)) {
        TRY(mvcc_version(c, &v, err));
        if (!key_before_end(v.key, s->what.span.end))
            return ST_NOTFOUND;
        if (!mvcc_is_inside_pack(c)) {
            buf_assign(&s->at, mvcc_row_key(c));
            if (is_over(s))
                break;
            TRY(extend_run(s, err));
        }
        s->n_looked++;
        TRY(count(s, &v, err));
    }
out:
    return st;
}

/* Thins the old-form versions of a key, from the newest one at or below the horizon, which is the
 * iterator's. That one is what reads at the horizon see, and the older ones go. If it is a tombstone
 * it goes too, but never before the last older one, or a deleted row would return. Leaves s->at
 * after the key once that is finished. */
static enum status thin_key(struct slice *s, struct mvcc_iter *it, struct err *err)
{
    struct mvcc_version newest = it->v;
    struct buf stored = {0};
    enum status st, moved;

    newest.key = buf_bytes(&s->at);
    for (size_t n = 0;; n++) {
        s->n_looked++;
        moved = mvcc_iter_next(it, err);
        if (moved != ST_OK || !bytes_eq(it->v.key, newest.key))
            break;
        if (n > 0 && is_over(s))
            return ST_OK;
        TRY(count(s, &it->v, err));
        TRY(delete_row(s, engine_key(s->c), err));
    }
    TRY(moved == ST_NOTFOUND ? ST_OK : moved);
    if (newest.tombstone) {
        mvcc_encode(&stored, newest.key, newest.ts);
        TRY(count(s, &newest, err)); /* it reads only the lengths */
        TRY(delete_row(s, buf_bytes(&stored), err));
    }
    buf_put_u8(&s->at, 0x01); /* as mvcc_after() */
    st = moved;
out:
    buf_fini(&stored);
    return st;
}

/* Thins from s->at on. Clears *io_settles if an old-form version is above the horizon. ST_NOTFOUND:
 * it has reached `end`. ST_OK: the slice is over, and the keys below s->at are finished. */
static enum status thin_keys(struct slice *s, struct bytes end, bool *io_settles, struct err *err)
{
    struct mvcc_iter it = {.c = s->c, .skips_past = true};
    enum status st;

    TRY(mvcc_iter_seek(&it, buf_bytes(&s->at), TSTAMP_MAX, err));
    while (key_before_end(it.v.key, end)) {
        bool is_started = bytes_eq(it.v.key, buf_bytes(&s->at));

        buf_assign(&s->at, it.v.key);
        if (is_over(s) && !is_started)
            return ST_OK;
        if (mvcc_has_head_form(&it.v)) {
            s->n_looked++;
            TRY(mvcc_iter_next_key(&it, err)); /* its old-form versions have a chore */
        } else if (it.v.ts > s->what.horizon) {
            s->n_looked++;
            *io_settles &= MUTATED(unsettled_span_recorded);
            TRY(mvcc_iter_skip_to(&it, s->what.horizon, err));
        } else {
            TRY(thin_key(s, &it, err));
            if (bytes_eq(it.v.key, buf_bytes(&s->at)) && is_over(s))
                return ST_OK;
        }
    }
    st = ST_NOTFOUND;
out:
    return st;
}

static enum status thin_old_forms(struct slice *s, bool has_heads, struct err *err)
{
    const struct key_span rest = {arena_copy(&s->mem, buf_bytes(&s->at)), s->what.span.end};
    struct mvcc_unsettled part;
    bool settles = has_heads;
    enum status st, thinned;

    TRY(mvcc_find_unsettled(s->c, rest, &s->mem, &part, err));
    buf_assign(&s->at, part.span.start);
    thinned = thin_keys(s, part.span.end, &settles, err);
    TRY(thinned == ST_NOTFOUND ? ST_OK : thinned);
    if (thinned == ST_NOTFOUND)
        buf_assign(&s->at, part.span.end);
    if (settles && bytes_cmp(part.span.start, buf_bytes(&s->at)) < 0) {
        s->has_writes = true;
        TRY(mvcc_settle(s->x, &part, buf_bytes(&s->at), err));
    }
    st = thinned == ST_NOTFOUND && bytes_eq(part.span.end, rest.end) ? ST_NOTFOUND : ST_OK;
out:
    return st;
}

/* Slices */

static enum status find_garbage(struct slice *s, bool has_heads, struct err *err)
{
    struct bytes at = buf_bytes(&s->at);

    if (mvcc_in_region(at, MVCC_REGION_CHORES))
        return pass_region(s, MVCC_REGION_CHORES, err);
    if (mvcc_in_region(at, MVCC_REGION_PAST))
        return pass_region(s, MVCC_REGION_PAST, err);
    if (bytes_cmp(at, s->what.span.start) < 0)
        buf_assign(&s->at, s->what.span.start);
    return s->what.all ? sweep_rows(s, err) : thin_old_forms(s, has_heads, err);
}

/* Advances s->at under one cursor. ST_NOTFOUND: the removal is done. */
static enum status step(struct slice *s, struct err *err)
{
    bool has_heads = mvcc_has_heads(s->e); /* before the snapshot, which then has all old forms */
    enum status st, found;

    s->has_writes = false;
    s->cuts.n = 0;
    TRY(engine_begin(s->e, &s->x, err));
    TRY(engine_cursor_open(s->e, ENGINE_DATA, &s->c, err));
    found = find_garbage(s, has_heads, err);
    end_run(s);
    engine_cursor_close(s->c);
    if (found == ST_RETRY) /* the engine has ended the snapshot; what was found is valid */
        s->n_looked = s->what.max_rows;
    else if (found != ST_NOTFOUND)
        TRY(found);
    if (s->has_writes) {
        st = engine_commit(s->x, ENGINE_NOSYNC, err);
        s->x = NULL;
        TRY(st);
    }
    for (const struct key_span *cut = s->cuts.items; s->cuts.n > 0; cut++, s->cuts.n--)
        TRY(engine_truncate(s->e, ENGINE_DATA, cut->start, cut->end, err));
    st = found == ST_NOTFOUND ? ST_NOTFOUND : ST_OK;
out:
    engine_abort(s->x);
    s->x = NULL;
    memtree_unref(s->cleaned);
    s->cleaned = NULL;
    arena_reset(&s->mem);
    return st;
}

static void slice_init(struct slice *s, struct engine *e, const struct mvcc_removal *what)
{
    *s = (struct slice){.e = e, .what = *what};
    s->what.span.start = mvcc_range_start(what->span.start);
    if (what->max_rows == 0)
        s->what.max_rows = ROWS_DEFAULT;
    if (what->resume.len > 0)
        buf_assign(&s->at, what->resume);
    else if (what->all && MUTATED(clearing_keeps_chores))
        mvcc_region_key(&s->at, MVCC_REGION_PAST, bytes_of(NULL, 0));
    else
        mvcc_region_key(&s->at, MVCC_REGION_CHORES, bytes_of(NULL, 0));
    arena_init(&s->mem, 0);
}

static void slice_fini(struct slice *s)
{
    buf_fini(&s->at);
    buf_fini(&s->run.from);
    buf_fini(&s->run.to);
    ARRAY_FINI(&s->cuts);
    arena_fini(&s->mem);
}

enum status mvcc_remove(struct engine *e, const struct mvcc_removal *what, struct arena *mem,
                        struct mvcc_removed *out, struct err *err)
{
    struct slice s;
    enum status st;

    slice_init(&s, e, what);
    st = key_span_is_empty(s.what.span) ? ST_NOTFOUND : ST_OK;
    while (st == ST_OK && !is_over(&s))
        st = step(&s, err);
    if (st == ST_OK || st == ST_NOTFOUND) {
        *out = (struct mvcc_removed){
            .done = st == ST_NOTFOUND, .n_versions = s.n_versions, .bytes = s.bytes};
        if (!out->done)
            out->resume = arena_copy(mem, buf_bytes(&s.at));
        st = ST_OK;
    }
    slice_fini(&s);
    return st;
}

enum status mvcc_clear(struct engine *e, struct key_span span, struct err *err)
{
    struct slice s;
    enum status st = mvcc_find_index(e, err);

    slice_init(&s, e, &(struct mvcc_removal){.span = span, .all = true, .max_rows = CLEAR_ROWS});
    s.unread = st == ST_NOTFOUND;
    if (st == ST_NOTFOUND || st == ST_RETRY)
        st = ST_OK;
    while (st == ST_OK && !key_span_is_empty(s.what.span)) {
        s.n_looked = 0;
        st = step(&s, err);
    }
    slice_fini(&s);
    return st == ST_NOTFOUND ? ST_OK : st;
}
