#include "sql/recovery/restore/later_positions.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "recovery/format/listing.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/recovery/restore/column_sequences.h"
#include "sql/recovery/restore/sequences.h"

enum { SCHEMA_CHANGES_MAX = 1000 }; /* that are looked at; each takes a read of the catalog */
enum { PROBES_MAX = 64 };           /* states of the backups that are opened */
enum { RESETS_MAX = 20 };           /* of one sequence; each takes a binary search over time */

struct later_positions later_positions_of(const struct restore_spec *r, const struct catalog *all,
                                          const struct catalog *then, struct arena *mem)
{
    struct later_positions p = {.all = all};
    const struct feeding *feedings = feedings_of(r, then, mem, &p.n);

    p.items = arena_alloc(mem, (p.n + 1) * sizeof *p.items);
    for (size_t i = 0; i < p.n; i++)
        p.items[i] = (struct later_position){
            .of = feedings[i], .is_restored = restore_includes(r, then, feedings[i].sequence)};
    return p;
}

static bool is_within(const struct sequence *s, int64_t value)
{
    return value >= s->min && value <= s->max;
}

static void note_state(struct later_position *p, const struct sequence *heir,
                       const struct sequence_state *state)
{
    const struct sequence *s = p->of.sequence->sequence;

    if (!state->called || (heir->increment > 0) != (s->increment > 0))
        return;
    /* One that has begun within the bounds and left them has used up the rest. */
    if (!is_within(s, state->last) && (s->cycle || !is_within(s, heir->start)))
        return;
    if (!p->is_known || sequence_is_ahead(s, state, &p->furthest))
        p->furthest = *state;
    p->is_known = true;
}

static enum status note(struct later_position *p, struct restore_source *at, const struct object *o,
                        struct err *err)
{
    struct sequence_state state;
    enum status st = restore_sequence_read(at, o, &state, err);

    if (st == ST_OK)
        note_state(p, o->sequence, &state);
    return st;
}

static bool is_unchanged(const struct object *o, const struct catalog *in)
{
    const struct object *other = catalog_object_by_id(in, o->id);

    return other != NULL && other->version == o->version;
}

struct past {
    struct txn_space *space;
    const struct txn_patience *how;
    uint32_t sequence;
};

struct sighting {
    tstamp ts; /* 0 asks for the present */
    struct sequence_state state;
    bool is_found; /* the sequence existed then, and the history reaches that far */
};

static enum status look(const struct past *past, struct sighting *io, struct err *err)
{
    const struct txn_options o = {.mode = TXN_READ_ONLY,
                                  .read_ts = io->ts,
                                  .deadline_mono_ns = past->how->deadline_mono_ns,
                                  .cancel = past->how->cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(past->space, &o, &t, err));
    io->ts = txn_read_ts(t);
    st = sequence_get(t, past->sequence, TXN_LOCK_NONE, &io->state, err);
out:
    txn_free(t);
    io->is_found = st == ST_OK;
    return st == ST_NOTFOUND || restore_is_too_old(st, err) ? ST_OK : st;
}

/* Halves the time between two sightings until it ends at a new generation, or at the drop. */
static enum status bisect(const struct past *past, struct sighting *early, struct sighting *late,
                          struct err *err)
{
    enum status st = ST_OK;

    while (late->ts - early->ts > (early->is_found ? 1 : (tstamp)NS_PER_S)) {
        struct sighting middle = {.ts = early->ts + (late->ts - early->ts) / 2};

        TRY(look(past, &middle, err));
        if (middle.is_found == late->is_found &&
            (!middle.is_found || middle.state.generation == late->state.generation))
            *late = middle;
        else
            *early = middle;
    }
out:
    return st;
}

/* An heir that was renamed or moved away may have been used since. */
static enum status note_last_state(struct later_position *p, const struct past *past,
                                   const struct object *heir, tstamp from, struct err *err)
{
    struct sighting early = {.ts = from}, late = {0};
    enum status st;

    TRY(look(past, &late, err));
    if (!late.is_found) {
        TRY(look(past, &early, err));
        TRY(bisect(past, &early, &late, err));
        late = early;
    }
    if (late.is_found)
        note_state(p, heir->sequence, &late.state);
out:
    return st;
}

/* One state of the cluster. In the history, `next` is the catalog after the schema change that
 * follows it, or NULL. */
struct step {
    struct restore_source *at;
    struct catalog *next;
    bool same_cluster;
    bool reads_all; /* also what that change has left alone, which was seen later */
    struct past past;
};

static const struct object *heir_by_id(struct heirs all, uint32_t id)
{
    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i]->id == id)
            return all.items[i];
    }
    return NULL;
}

static enum status note_heirs(struct later_position *p, const struct step *s, struct heirs now,
                              struct heirs next, struct err *err)
{
    enum status st = ST_OK;

    if (now.unread != 0 && now.unread != next.unread && heir_by_id(next, now.unread) == NULL)
        p->doubt = "its column has since taken values from a function or another role's sequence";
    for (size_t i = 0; i < now.n; i++) {
        const struct object *o = now.items[i], *later = heir_by_id(next, o->id);
        const struct past past = {s->past.space, s->past.how, o->id};

        if (s->reads_all || later == NULL || later->version != o->version)
            TRY(note(p, s->at, o, err));
        if (later == NULL && s->next != NULL && catalog_object_by_id(s->next, o->id) != NULL)
            TRY(note_last_state(p, &past, o, s->at->ts, err));
    }
out:
    return st;
}

static enum status note_all(struct later_positions *all, const struct step *s, struct err *err)
{
    struct heir_search now, next = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    now = heir_search_of(all->all, s->at->all, s->same_cluster, &mem);
    if (s->next != NULL)
        next = heir_search_of(all->all, s->next, s->same_cluster, &mem);
    for (struct later_position *p = all->items; p < all->items + all->n; p++) {
        const struct heirs found = heirs_find(&now, &p->of);

        if (found.n > 0 || found.unread != 0)
            TRY(note_heirs(p, s, found,
                           s->next != NULL ? heirs_find(&next, &p->of) : (struct heirs){0}, err));
    }
out:
    heir_search_fini(&now);
    heir_search_fini(&next);
    arena_fini(&mem);
    return st;
}

/* While it has another name, an heir may have the old one. */
static bool keeps_name(const struct later_positions *all, const struct object *o,
                       const struct catalog *in)
{
    const struct object *other = catalog_object_by_id(in, o->id);

    return other != NULL && strcmp(other->name, o->name) == 0 &&
           strcmp(catalog_schema_name(in, other->schema),
                  catalog_schema_name(all->all, o->schema)) == 0;
}

static bool keeps_names(const struct later_positions *all, const struct feeding *f,
                        const struct catalog *in)
{
    for (size_t i = 0; i < f->n_columns; i++) {
        if (!keeps_name(all, f->columns[i].table, in))
            return false;
    }
    return keeps_name(all, f->sequence, in);
}

/* Returns whether any sequence has yet to be seen as it was. Any change may have restarted it. A
 * standby has missed what its primary did after the last backup that it applied. */
static bool mark_complete(struct later_positions *all, const struct restore_source *at)
{
    const struct catalog *c = at->all;
    bool is_missing = false;

    if (cluster_mode_is_loading(catalog_mode(c).kind))
        return true;
    for (struct later_position *p = all->items; p < all->items + all->n; p++) {
        if (!p->is_seen)
            p->seen_at = at->ts;
        p->is_seen |= catalog_object_by_id(c, p->of.sequence->id) != NULL;
        p->is_complete |= is_unchanged(p->of.sequence, c) && keeps_names(all, &p->of, c);
        is_missing |= !p->is_complete;
    }
    return is_missing;
}

/* setval() is no schema change, but it begins a new generation. This finds the last moment of each
 * generation since `from` by bisection. */
static enum status note_before_resets(struct later_position *p, const struct past *past,
                                      struct restore_source *source, struct err *err)
{
    struct sequence_state then;
    struct err why;
    struct sighting first = {.ts = source->ts}, late = {.ts = p->seen_at};
    enum status st;

    TRY(look(past, &first, err));
    TRY(look(past, &late, err));
    for (int i = 0; late.is_found && late.state.generation > 0 &&
                    !(first.is_found && first.state.generation == late.state.generation);
         i++) {
        struct sighting early = first;

        if (i == RESETS_MAX) {
            p->doubt = "it was set too often since";
            break;
        }
        TRY(bisect(past, &early, &late, err));
        if (early.is_found)
            note_state(p, p->of.sequence->sequence, &early.state);
        else if (restore_sequence_read(source, p->of.sequence, &then, &why) == ST_OK &&
                 then.generation != late.state.generation)
            p->doubt = p->is_complete ? "the history does not reach the time of a setval()"
                                      : "the history does not reach the time of the restart";
        late = early;
    }
out:
    return st;
}

/* Finds the moment before the last schema change that can concern an heir. */
static enum status find_earlier(const struct later_positions *p, const struct restore_spec *r,
                                const struct step *s, tstamp *out, struct err *err)
{
    struct heir_search search;
    struct history_scope scope;
    tstamp version = s->at->all->version;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    search = heir_search_of(p->all, s->at->all, s->same_cluster, &mem);
    if (heir_search_scope(&search, r->source_database, &scope)) {
        scope.stop = r->ts;
        st = restore_pass_others(s->past.space, s->past.how, s->at->all, &scope, &version, err);
    }
    heir_search_fini(&search);
    arena_fini(&mem);
    *out = version - 1;
    return st;
}

/* An heir may have come and gone while the sequence itself stayed as it was, and WITH (replace) may
 * undo a RESTART IDENTITY. So only the walk for a copy ends once it has seen the sequences. */
static enum status note_schema_changes(struct later_positions *p, const struct restore_spec *r,
                                       struct txn_space *space, const struct txn_patience *how,
                                       struct err *err)
{
    struct step s = {.same_cluster = r->same_cluster,
                     .reads_all = r->kind == RESTORE_REPLACE,
                     .past = {space, how}};
    tstamp ts = 0; /* the present */
    enum status st = ST_OK;

    for (int i = 0; p->n > 0; i++) {
        TRY(restore_source_history(space, ts, how, s.next, &s.at, err));
        TRY(note_all(p, &s, err));
        if ((r->same_cluster && !mark_complete(p, s.at) && r->inert) || s.at->all->version <= r->ts)
            break;
        if (i == SCHEMA_CHANGES_MAX) {
            for (size_t k = 0; k < p->n; k++)
                p->items[k].doubt = "there were too many schema changes since";
            break;
        }
        TRY(find_earlier(p, r, &s, &ts, err));
        catalog_unref(s.next);
        s.next = catalog_ref(s.at->all);
        restore_source_close(s.at);
        s.at = NULL;
    }
out:
    restore_source_close(s.at);
    catalog_unref(s.next);
    return restore_is_too_old(st, err) ? ST_OK : st;
}

enum status later_positions_from_history(struct later_positions *p, const struct restore_spec *r,
                                         struct restore_source *source, struct txn_space *space,
                                         const struct txn_patience *how, struct err *err)
{
    enum status st = note_schema_changes(p, r, space, how, err);

    for (struct later_position *k = p->items; st == ST_OK && k < p->items + p->n; k++) {
        if (k->is_seen)
            st = note_before_resets(k, &(struct past){space, how, k->of.sequence->id}, source, err);
    }
    return st;
}

enum status later_positions_from(struct later_positions *p, struct restore_source *later,
                                 struct err *err)
{
    return note_all(p, &(struct step){.at = later, .same_cluster = true}, err);
}

static enum status note_column(struct later_positions *all, struct restore_source *source,
                               const struct catalog *then, const struct table *t, size_t column,
                               struct err *err)
{
    const struct object *used = sequence_of_column(then, t, column);
    enum status st = ST_OK;

    if (used == NULL)
        used = sequence_in_code(then, t, column);
    for (struct later_position *p = all->items; used != NULL && p < all->items + all->n; p++) {
        const struct sequence *s = p->of.sequence->sequence;
        struct sequence_state state = {.last = s->increment > 0 ? s->min : s->max};

        if (p->of.sequence != used && !default_names_sequence(then, t, column, p->of.sequence))
            continue;
        TRY(restore_sequence_pass_column(source, t, column, s, &state, err));
        note_state(p, s, &state);
    }
out:
    return st;
}

enum status later_positions_from_rows(struct later_positions *p, const struct restore_spec *r,
                                      struct restore_source *source, const struct catalog *then,
                                      struct err *err)
{
    enum status st = ST_OK;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->table == NULL || o->table->partitioning != NULL || !restore_includes(r, then, o))
            continue;
        for (size_t i = 0; i < o->table->n_columns; i++)
            TRY(note_column(p, source, then, o->table, i, err));
    }
out:
    return st;
}

/* The drop of a sequence lies after `low`, and no later than just after `high`. */
struct drop_bounds {
    tstamp low, high;
};

/* Notes the last restorable state up to `wanted`, and narrows the bounds of all sequences by it. */
static enum status probe(struct later_positions *all, struct drop_bounds *bounds,
                         const struct backup_folder *folder, tstamp from, tstamp wanted,
                         struct err *err)
{
    struct restore_source *at = NULL;
    struct arena mem;
    tstamp ts = 0, since = 0;
    enum status st;

    arena_init(&mem, 0);
    TRY(backup_last_time(folder, wanted, &mem, &ts, err));
    if (ts > from) {
        TRY(restore_source_backup(folder, ts, 0, &at, err));
        TRY(restore_source_schema_since(at, &since, err));
        TRY(later_positions_from(all, at, err));
    }
    for (size_t i = 0; i < all->n; i++) {
        if (at == NULL || catalog_object_by_id(at->all, all->items[i].of.sequence->id) != NULL)
            bounds[i].low = wanted > bounds[i].low ? wanted : bounds[i].low;
        else if (since <= bounds[i].high)
            bounds[i].high = since - 1;
    }
out:
    restore_source_close(at);
    arena_fini(&mem);
    return st;
}

/* A drop is a schema change. So the search alternates between trying the moment before the earliest
 * change after which the sequence is known to be gone, and halving the time that is left. */
enum status later_positions_before_drops(struct later_positions *all,
                                         const struct backup_folder *folder, tstamp from,
                                         const struct restore_source *newest, struct err *err)
{
    struct drop_bounds *bounds = xcalloc(all->n + 1, sizeof *bounds);
    int n_probes = 0;
    tstamp since = 0;
    enum status st;

    TRY(restore_source_schema_since(newest, &since, err));
    for (size_t i = 0; i < all->n; i++) {
        const struct later_position *p = &all->items[i];

        if (p->is_restored && !p->is_seen &&
            catalog_object_by_id(newest->all, p->of.sequence->id) == NULL)
            bounds[i] = (struct drop_bounds){from, since - 1};
    }
    for (const struct drop_bounds *b = bounds; b < bounds + all->n; b++) {
        for (bool halves = false; b->low < b->high && n_probes++ < PROBES_MAX; halves = !halves)
            TRY(probe(all, bounds, folder, from,
                      halves ? b->high - (b->high - b->low) / 2 : b->high, err));
    }
out:
    free(bounds);
    return st;
}

void later_positions_doubt_changed(struct later_positions *all, const struct catalog *later)
{
    for (struct later_position *p = all->items; p < all->items + all->n; p++) {
        if (p->is_restored && p->doubt == NULL && !is_unchanged(p->of.sequence, later))
            p->doubt = "it was dropped or altered before the newest backup";
    }
}

bool later_positions_apply(const struct later_positions *p, uint32_t sequence,
                           const struct sequence *target, struct sequence_state *io)
{
    int64_t bound = target->increment > 0 ? target->max : target->min;

    for (const struct later_position *k = p->items; k < p->items + p->n; k++) {
        if (k->of.sequence->id != sequence || !k->is_known ||
            !sequence_is_ahead(k->of.sequence->sequence, &k->furthest, io))
            continue;
        *io = k->furthest;
        if (!is_within(target, io->last) && !is_within(k->of.sequence->sequence, io->last))
            io->last = bound;
        return io->last == bound && !target->cycle;
    }
    return false;
}
