#include "sql/recovery/restore/later_positions.h"

#include "sql/recovery/restore/sequences.h"

enum { SCHEMA_CHANGES_MAX = 1000 }; /* that are looked at; each takes a read of the catalog */
enum { HEIRS_MAX = 6 };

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

/* Returns the sequence of the column of `table` that took the place of the one that owned `was`. */
static const struct object *sequence_in_place(const struct catalog *later,
                                              const struct object *table, const struct table *owner,
                                              const struct object *was)
{
    uint32_t column = was->sequence->owner_column;
    int at;

    if (table == NULL || table->table == NULL)
        return NULL;
    if (table->id == owner->id && catalog_sequence_of(later, table->id, column) != NULL)
        return catalog_sequence_of(later, table->id, column);
    at = table_column(table->table, owner->columns[table_column_of_id(owner, column)].name);
    return at < 0 ? NULL : catalog_sequence_of(later, table->id, table->table->columns[at].id);
}

/* Another role's sequence is not to be read. */
static bool may_succeed(const struct object *o, const struct object *was)
{
    return o != NULL && o->sequence != NULL && o->id != was->id && o->owner == was->owner &&
           o->sequence->reversed == was->sequence->reversed;
}

/* Lists the sequences that may have issued the values after those of `was`: itself, and those with
 * its name or its column. They are in its database, or in one that has taken the name of that. */
static size_t find_heirs(const struct catalog *later, const struct catalog *then,
                         const struct object *was, const struct object *out[static HEIRS_MAX])
{
    const struct object *owner = catalog_object_by_id(then, was->sequence->owner);
    const struct table *t = owner != NULL ? owner->table : NULL;
    uint32_t home = catalog_home(then, was);
    uint32_t databases[] = {home,
                            home == CATALOG_THE_DATABASE
                                ? home
                                : catalog_database(later, catalog_object_by_id(then, home)->name)};
    const struct object *others[HEIRS_MAX - 1] = {0};
    size_t n = 0, n_others = 0;

    if (t != NULL)
        others[n_others++] = sequence_in_place(later, catalog_object_by_id(later, t->id), t, was);
    for (size_t i = 0; i < (databases[1] == home ? 1 : 2); i++) {
        others[n_others++] = namesake_in(later, databases[i], then, was);
        if (t != NULL)
            others[n_others++] =
                sequence_in_place(later, namesake_in(later, databases[i], then, owner), t, was);
    }
    if ((out[0] = catalog_object_by_id(later, was->id)) != NULL)
        n++;
    for (size_t i = 0; i < n_others; i++) {
        if (may_succeed(others[i], was))
            out[n++] = others[i];
    }
    return n;
}

static enum status note(struct later_position *p, struct restore_source *at, const struct object *o,
                        struct err *err)
{
    const struct sequence *s = p->sequence->sequence;
    struct sequence_state state;
    enum status st = restore_sequence_read(at, o, &state, err);

    if (st != ST_OK || !state.called || state.last < s->min || state.last > s->max ||
        (o->sequence->increment > 0) != (s->increment > 0))
        return st;
    if (!p->is_known || restore_sequence_is_ahead(s, &state, &p->furthest))
        p->furthest = state;
    p->is_known = true;
    return ST_OK;
}

static bool is_unchanged(const struct object *o, const struct catalog *in)
{
    const struct object *other = catalog_object_by_id(in, o->id);

    return other != NULL && other->version == o->version;
}

/* `next` is the catalog after the schema change that follows `at`. With it, only what that change
 * has dropped or altered is read, since the rest was seen later. */
static enum status note_all(struct later_positions *all, struct restore_source *at,
                            const struct catalog *next, struct err *err)
{
    enum status st = ST_OK;

    for (struct later_position *p = all->items; p < all->items + all->n; p++) {
        const struct object *found[HEIRS_MAX];
        size_t n = find_heirs(at->all, all->all, p->sequence, found);

        for (size_t i = 0; i < n; i++) {
            if (next == NULL || !is_unchanged(found[i], next))
                TRY(note(p, at, found[i], err));
        }
    }
out:
    return st;
}

/* Returns whether any sequence has yet to be seen as it was. Any change may have restarted it. */
static bool mark_complete(struct later_positions *all, const struct catalog *c)
{
    bool is_missing = false;

    for (struct later_position *p = all->items; p < all->items + all->n; p++) {
        p->is_seen |= catalog_object_by_id(c, p->sequence->id) != NULL;
        p->is_complete |= is_unchanged(p->sequence, c);
        is_missing |= !p->is_complete;
    }
    return is_missing;
}

/* WITH (replace) may undo a TRUNCATE and a setval(), so it looks before every schema change. */
enum status later_positions_from_history(struct later_positions *p, const struct restore_spec *r,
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
        TRY(note_all(p, at, may_restart ? NULL : next, err));
        if ((!mark_complete(p, at->all) && !may_restart) || at->all->version <= r->ts)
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
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0 ? ST_OK : st;
}

enum status later_positions_from(struct later_positions *p, struct restore_source *later,
                                 struct err *err)
{
    return note_all(p, later, NULL, err);
}

void later_positions_apply(const struct later_positions *p, uint32_t sequence,
                           struct sequence_state *io)
{
    for (const struct later_position *k = p->items; k < p->items + p->n; k++) {
        if (k->sequence->id == sequence && k->is_known &&
            restore_sequence_is_ahead(k->sequence->sequence, &k->furthest, io))
            *io = k->furthest;
    }
}
