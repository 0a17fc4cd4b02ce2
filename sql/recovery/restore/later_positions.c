#include "sql/recovery/restore/later_positions.h"

#include "base/clock.h"
#include "sql/bind/refs.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/compatible.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/restore/successors.h"

enum { SCHEMA_CHANGES_MAX = 1000 }; /* that are looked at; each takes a read of the catalog */
enum { HEIRS_MAX = 6 };
enum { RESETS_MAX = 20 }; /* of one sequence; each takes a binary search over time */

struct later_positions later_positions_of(const struct restore_spec *r, const struct catalog *all,
                                          const struct catalog *then, struct arena *mem)
{
    struct later_positions p = {all, arena_zalloc(mem, (then->n_objects + 1) * sizeof *p.items), 0};

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->sequence != NULL && restore_includes(r, then, o))
            p.items[p.n++].sequence = o;
    }
    return p;
}

static bool is_schema_of(const struct catalog *c, const struct object *o, uint32_t database,
                         const char *name)
{
    return o->kind == OBJECT_SCHEMA && catalog_home(c, o) == database && strcmp(o->name, name) == 0;
}

/* Returns what has the schema and name of `was` in a database of the later catalog, or NULL. */
static const struct object *namesake_in(const struct catalog *later, uint32_t database,
                                        const struct catalog *then, const struct object *was)
{
    const char *name = catalog_schema_name(then, was->schema);
    uint32_t schema = database == CATALOG_THE_DATABASE ? catalog_schema(later, name) : 0;

    for (size_t i = 0; database != 0 && schema == 0 && i < later->n_objects; i++) {
        if (is_schema_of(later, &later->objects[i], database, name))
            schema = later->objects[i].id;
    }
    return schema != 0 ? catalog_object(later, schema, was->name) : NULL;
}

/* A later state, in which the heirs of a sequence are looked for. */
struct search {
    const struct catalog *then;
    struct catalog *later;
    bool same_cluster; /* otherwise ids mean nothing */
    const struct object *was;
    const struct object *heirs[HEIRS_MAX];
    size_t n_heirs;
};

/* Another role's sequence is not to be read. */
static void add_heir(struct search *s, const struct object *o)
{
    if (o != NULL && o->sequence != NULL && o->sequence->reversed == s->was->sequence->reversed &&
        restore_has_same_owner(s->then, s->was, s->later, o, s->same_cluster))
        s->heirs[s->n_heirs++] = o;
}

/* Returns the sequence that the column owns, or else one that its default names; or NULL. */
static const struct object *sequence_of_column(struct catalog *all, const struct object *table,
                                               int at)
{
    const struct column *column = &table->table->columns[at];
    const struct object *found = catalog_sequence_of(all, table->id, column->id);
    struct catalog *c;
    struct refs named;

    if (found != NULL || column->default_sql == NULL)
        return found;
    c = catalog_of_database(all, catalog_home(all, table));
    named = refs_of_part(refs_of(c, catalog_object_by_id(c, table->id)), PART_DEFAULT, (size_t)at);
    for (size_t i = 0; i < named.n; i++) {
        const struct object *o = catalog_object_by_id(all, named.items[i].id);

        found = o != NULL && o->sequence != NULL ? o : found;
    }
    catalog_unref(c);
    return found;
}

/* `is` is the table that owned the sequence, or one in its place; it may be NULL. */
static void add_heir_of_column(struct search *s, const struct table *owner, const struct object *is)
{
    uint32_t column = s->was->sequence->owner_column;
    const struct object *o = NULL;
    int at;

    if (is == NULL || is->table == NULL)
        return;
    if (s->same_cluster && is->id == owner->id && table_find_column(is->table, column) != NULL)
        o = sequence_of_column(s->later, is, table_column_of_id(is->table, column));
    at = table_column(is->table, owner->columns[table_column_of_id(owner, column)].name);
    if (o == NULL && at >= 0)
        o = sequence_of_column(s->later, is, at);
    add_heir(s, o);
}

static void add_heirs_in(struct search *s, uint32_t database, const struct object *owner)
{
    add_heir(s, namesake_in(s->later, database, s->then, s->was));
    if (owner != NULL && owner->table != NULL)
        add_heir_of_column(s, owner->table, namesake_in(s->later, database, s->then, owner));
}

/* Lists the sequences that may have issued the values after those of `was`: itself, and those with
 * its name or its column. They are in its database, or in one that has the name of that. */
static void find_heirs(struct search *s)
{
    const struct object *owner = catalog_object_by_id(s->then, s->was->sequence->owner);
    uint32_t home = catalog_home(s->then, s->was);
    uint32_t named = home == CATALOG_THE_DATABASE
                         ? home
                         : catalog_database(s->later, catalog_object_by_id(s->then, home)->name);

    add_heirs_in(s, named, owner);
    if (!s->same_cluster)
        return;
    if (home != named)
        add_heirs_in(s, home, owner);
    if (owner != NULL && owner->table != NULL)
        add_heir_of_column(s, owner->table, catalog_object_by_id(s->later, owner->id));
    s->heirs[s->n_heirs] = catalog_object_by_id(s->later, s->was->id);
    s->n_heirs += s->heirs[s->n_heirs] != NULL;
}

/* Returns whether `o` is among the first n heirs, in this version. */
static bool has_heir(const struct search *s, size_t n, const struct object *o)
{
    for (size_t i = 0; i < n; i++) {
        if (s->heirs[i]->id == o->id && s->heirs[i]->version == o->version)
            return true;
    }
    return false;
}

static bool is_within(const struct sequence *s, int64_t value)
{
    return value >= s->min && value <= s->max;
}

static void note_state(struct later_position *p, const struct sequence *heir,
                       const struct sequence_state *state)
{
    const struct sequence *s = p->sequence->sequence;

    if (!state->called || (heir->increment > 0) != (s->increment > 0))
        return;
    /* One that has begun within the bounds and left them has used up the rest. */
    if (!is_within(s, state->last) && (s->cycle || !is_within(s, heir->start)))
        return;
    if (!p->is_known || restore_sequence_is_ahead(s, state, &p->furthest))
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

/* `next` is the catalog after the schema change that follows `at`. With it, only what that change
 * has dropped, altered or moved away is read, since the rest was seen later. */
static enum status note_all(struct later_positions *all, struct restore_source *at,
                            bool same_cluster, struct catalog *next, struct err *err)
{
    enum status st = ST_OK;

    for (struct later_position *p = all->items; p < all->items + all->n; p++) {
        struct search s = {all->all, at->all, same_cluster, .was = p->sequence};
        struct search seen = {all->all, next, same_cluster, .was = p->sequence};

        find_heirs(&s);
        if (next != NULL && s.n_heirs > 0)
            find_heirs(&seen);
        for (size_t i = 0; i < s.n_heirs; i++) {
            if (!has_heir(&s, i, s.heirs[i]) && !has_heir(&seen, seen.n_heirs, s.heirs[i]))
                TRY(note(p, at, s.heirs[i], err));
        }
    }
out:
    return st;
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
        p->is_seen |= catalog_object_by_id(c, p->sequence->id) != NULL;
        p->is_complete |= is_unchanged(p->sequence, c);
        is_missing |= !p->is_complete;
    }
    return is_missing;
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

/* setval() is no schema change, but it begins a new generation. This finds the last moment of each
 * generation since `from` by bisection. */
static enum status note_before_resets(struct later_position *p, const struct past *past,
                                      tstamp from, struct err *err)
{
    struct sighting first = {.ts = from}, late = {.ts = p->seen_at};
    enum status st;

    TRY(look(past, &first, err));
    TRY(look(past, &late, err));
    for (int i = 0; i < RESETS_MAX && late.is_found && late.state.generation > 0 &&
                    !(first.is_found && first.state.generation == late.state.generation);
         i++) {
        struct sighting early = first;

        while (late.ts - early.ts > (early.is_found ? 1 : (tstamp)NS_PER_S)) {
            struct sighting middle = {.ts = early.ts + (late.ts - early.ts) / 2};

            TRY(look(past, &middle, err));
            if (middle.is_found && middle.state.generation == late.state.generation)
                late = middle;
            else
                early = middle;
        }
        if (early.is_found)
            note_state(p, p->sequence->sequence, &early.state);
        late = early;
    }
out:
    return st;
}

/* WITH (replace) may undo a RESTART IDENTITY, so it looks before every schema change. */
static enum status note_schema_changes(struct later_positions *p, const struct restore_spec *r,
                                       struct txn_space *space, const struct txn_patience *how,
                                       struct err *err)
{
    bool may_restart = r->kind == RESTORE_REPLACE;
    struct restore_source *at = NULL;
    struct catalog *next = NULL;
    tstamp ts = 0; /* the present */
    enum status st = ST_OK;

    for (int i = 0; p->n > 0 && i <= SCHEMA_CHANGES_MAX; i++) {
        TRY(restore_source_history(space, ts, how, &at, err));
        TRY(note_all(p, at, r->same_cluster, may_restart ? NULL : next, err));
        if ((r->same_cluster && !mark_complete(p, at) && !may_restart) || at->all->version <= r->ts)
            break;
        ts = at->all->version - 1;
        catalog_unref(next);
        next = catalog_ref(at->all);
        restore_source_close(at);
        at = NULL;
    }
out:
    restore_source_close(at);
    catalog_unref(next);
    return restore_is_too_old(st, err) ? ST_OK : st;
}

enum status later_positions_from_history(struct later_positions *p, const struct restore_spec *r,
                                         struct txn_space *space, const struct txn_patience *how,
                                         struct err *err)
{
    enum status st = note_schema_changes(p, r, space, how, err);

    for (struct later_position *k = p->items; st == ST_OK && k < p->items + p->n; k++) {
        if (k->is_seen)
            st = note_before_resets(k, &(struct past){space, how, k->sequence->id}, r->ts, err);
    }
    return st;
}

enum status later_positions_from(struct later_positions *p, struct restore_source *later,
                                 struct err *err)
{
    return note_all(p, later, true, NULL, err);
}

bool later_positions_apply(const struct later_positions *p, uint32_t sequence,
                           const struct sequence *target, struct sequence_state *io)
{
    int64_t bound = target->increment > 0 ? target->max : target->min;

    for (const struct later_position *k = p->items; k < p->items + p->n; k++) {
        if (k->sequence->id != sequence || !k->is_known ||
            !restore_sequence_is_ahead(k->sequence->sequence, &k->furthest, io))
            continue;
        *io = k->furthest;
        if (!is_within(target, io->last) && !is_within(k->sequence->sequence, io->last))
            io->last = bound;
        return io->last == bound && !target->cycle;
    }
    return false;
}
