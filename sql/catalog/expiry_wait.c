#include "sql/catalog/expiry_wait.h"

#include <stdlib.h>

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/trigger.h"

/* The number of foreign keys. */

/* The interleaving of a dump's table counts only once its rows are there and it is validated. */
static size_t count_references(const struct catalog *c, const struct table *t)
{
    return t->n_references - table_awaited_children(c, t);
}

static bool is_count(const char *record, struct arena *mem)
{
    struct datum n;

    return datum_from_text(TYPE_INT4, bytes_str(record), mem, &n, NULL) == ST_OK && n.i >= 0;
}

static const char *lack_of_references(const struct catalog *c, const struct table *t,
                                      const char *record, struct arena *mem)
{
    size_t awaited = strtoul(record, NULL, 10), present = count_references(c, t);

    return awaited > present
               ? arena_printf(mem, "has %zu of the %zu foreign keys", present, awaited)
               : NULL;
}

static const char *widen_references(const struct catalog *c, const struct table *t,
                                    const char *record, struct guard_naming naming,
                                    struct arena *mem)
{
    size_t awaited = strtoul(record, NULL, 10), present = count_references(c, t);

    (void)naming;
    return awaited + present > 0 ? arena_printf(mem, "%zu", awaited > present ? awaited : present)
                                 : NULL;
}

/* The list of guards. */

enum { GUARD_BYTES_MAX = 256 }; /* more than a kind and a name in any encoding */

struct guards {
    const char **items; /* several may be equal */
    size_t n;
    struct arena *mem;
};

static void guards_add(struct guards *all, const char *item)
{
    ARENA_EXTEND(all->mem, all->items, all->n);
    all->items[all->n++] = item;
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static struct guards sorted(struct guards all)
{
    if (all.n > 1)
        qsort(all.items, all.n, sizeof *all.items, by_text);
    return all;
}

/* Returns NULL if there are none. */
static const char *guards_record(struct guards all)
{
    struct buf text = {0};

    all = sorted(all);
    for (size_t i = 0; i < all.n; i++)
        buf_printf(&text, "%s%s", i > 0 ? "," : "", all.items[i]);
    return all.n > 0 ? buf_finish(&text, all.mem) : NULL;
}

static const char *listed_name(const char *name, struct arena *mem)
{
    char *listed = arena_strdup(mem, name);

    for (char *comma = strchr(listed, ','); comma != NULL; comma = strchr(comma, ','))
        *comma = '_';
    return listed;
}

static struct guards guards_parse(const char *record, size_t n_max, struct arena *mem)
{
    struct guards all = {.mem = mem};

    while (*record != '\0' && all.n < n_max) {
        size_t len = strcspn(record, ",");

        guards_add(&all, arena_printf(mem, "%.*s", (int)len, record));
        record += len + (record[len] == ',');
    }
    return sorted(all);
}

/* A walk over the tables whose rows a delete from `root` may delete or update. */
struct walk {
    const struct catalog *catalog;
    const struct table *root;
    struct guard_naming naming;
    struct uses deleted, updated;
    struct guards found;
};

static void note_guard(struct walk *w, const char *kind, const struct table *of)
{
    const char *name = of->id == w->root->id       ? ""
                       : w->naming.name_of != NULL ? w->naming.name_of(w->naming.arg, of)
                                                   : of->name;

    guards_add(&w->found,
               arena_printf(w->found.mem, "%s:%s", kind, listed_name(name, w->found.mem)));
}

static void note_references(struct walk *w, const struct table *t, bool is_deleted)
{
    for (const struct reference *r = t->references; r < t->references + t->n_references; r++) {
        const struct table *child = catalog_table_by_id(w->catalog, r->child);
        const struct constraint *k =
            child != NULL ? table_constraint_by_id(child, r->constraint) : NULL;
        enum fk_action action;

        if (k == NULL)
            continue;
        if (!is_awaited_interleaving(k) && !constraint_is_tentative(k))
            note_guard(w, "key", child);
        action = is_deleted ? k->foreign->on_delete : k->foreign->on_update;
        if (action != FK_NO_ACTION && action != FK_RESTRICT)
            uses_add(is_deleted && action == FK_CASCADE ? &w->deleted : &w->updated, child->id);
    }
}

static void visit(struct walk *w, uint32_t id, enum trigger_event event)
{
    const struct table *t = id == w->root->id ? w->root : catalog_table_by_id(w->catalog, id);
    const struct trigger_list triggers = triggers_of(w->catalog, id);

    for (size_t i = 0; i < triggers.n; i++) {
        if ((triggers.items[i]->trigger->events & event) != 0)
            note_guard(w, "trigger", t);
    }
    for (size_t i = 0; event == TRIGGER_UPDATE && i < t->n_constraints; i++) {
        if (!constraint_is_tentative(&t->constraints[i]))
            note_guard(w, "constraint", t);
    }
    for (size_t i = 1; event == TRIGGER_UPDATE && i < t->n_indexes; i++) {
        if (t->indexes[i].unique)
            note_guard(w, "constraint", t);
    }
    note_references(w, t, event == TRIGGER_DELETE);
}

static struct guards guards_of(const struct catalog *c, const struct table *t,
                               struct guard_naming naming, struct arena *mem)
{
    struct walk w = {c, t, naming, .deleted.lists = true, .updated.lists = true, .found.mem = mem};

    uses_add(&w.deleted, t->id);
    for (size_t i = 0; i < w.deleted.n; i++)
        visit(&w, (uint32_t)w.deleted.rows[i], TRIGGER_DELETE);
    for (size_t i = 0; i < w.updated.n; i++)
        visit(&w, (uint32_t)w.updated.rows[i], TRIGGER_UPDATE);
    uses_fini(&w.deleted);
    uses_fini(&w.updated);
    return sorted(w.found);
}

/* Both lists are sorted, and so is the result. */
static struct guards guards_without(struct guards all, struct guards present)
{
    struct guards rest = {.mem = all.mem};
    size_t at = 0;

    for (size_t i = 0; i < all.n; i++) {
        while (at < present.n && strcmp(present.items[at], all.items[i]) < 0)
            at++;
        if (at < present.n && strcmp(present.items[at], all.items[i]) == 0)
            at++;
        else
            guards_add(&rest, all.items[i]);
    }
    return rest;
}

static bool is_list_of_guards(const char *record, struct arena *mem)
{
    const struct guards all = guards_parse(record, SIZE_MAX, mem);

    for (size_t i = 0; i < all.n; i++) {
        const struct bytes item = bytes_str(all.items[i]);

        if (item.len > GUARD_BYTES_MAX)
            return false;
        if (!bytes_starts(item, bytes_str("key:")) && !bytes_starts(item, bytes_str("trigger:")) &&
            !bytes_starts(item, bytes_str("constraint:")))
            return false;
    }
    return true;
}

/* The expiry of all databases asks often, so the work must not grow with a record that an owner has
 * made up. Of more items than there are guards, one is missing. */
static const char *lack_of_guards(const struct catalog *c, const struct table *t,
                                  const char *record, struct arena *mem)
{
    const struct guards present = guards_of(c, t, (struct guard_naming){0}, mem);
    const struct guards missing = guards_without(guards_parse(record, present.n + 1, mem), present);

    return missing.n > 0 ? arena_printf(mem, "lacks %s", missing.items[0]) : NULL;
}

static const char *widen_guards(const struct catalog *c, const struct table *t, const char *record,
                                struct guard_naming naming, struct arena *mem)
{
    const struct guards present = guards_of(c, t, (struct guard_naming){0}, mem);
    const struct guards missing = guards_without(guards_parse(record, SIZE_MAX, mem), present);
    struct guards all = naming.name_of != NULL ? guards_of(c, t, naming, mem) : present;

    for (size_t i = 0; i < missing.n; i++)
        guards_add(&all, missing.items[i]);
    return guards_record(all);
}

/* A record has no schemas. Its name means the table beside `t`, or else the only one of that name
 * if it has the same owner: a stranger must not be able to redirect the wait. */
static bool is_meant(const struct catalog *c, const struct object *t, const struct object *named)
{
    if (named->schema == t->schema)
        return true;
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->table != NULL && o->id != named->id && strcmp(o->name, named->name) == 0)
            return false;
    }
    return named->owner == t->owner;
}

const char *expiry_guards_after_rename(const struct catalog *before, const struct catalog *after,
                                       const struct table *t, const struct object *renamed,
                                       struct arena *mem)
{
    const char *record = expiry_recorded(&expiry_waits[WAIT_FOR_GUARDS], before, t);
    const char *from = listed_name(renamed->name, mem);
    const char *to = listed_name(catalog_table_by_id(after, renamed->id)->name, mem);
    const struct guards had = guards_of(before, t, (struct guard_naming){0}, mem);
    const struct guards moved =
        guards_without(had, guards_of(after, t, (struct guard_naming){0}, mem));
    const struct guards recorded = guards_parse(record, SIZE_MAX, mem);
    const struct guards open = guards_without(recorded, guards_without(had, moved));
    struct guards all = guards_without(recorded, open);

    if (moved.n == 0 && !is_meant(before, catalog_object_by_id(before, t->id), renamed))
        return record;
    for (size_t i = 0; i < open.n; i++) {
        const char *item = open.items[i], *colon = strchr(item, ':');

        if (colon != NULL && strcmp(colon + 1, from) == 0)
            item = arena_printf(mem, "%.*s:%s", (int)(colon - item), item, to);
        guards_add(&all, item);
    }
    return guards_record(all);
}

/* Both. */

const struct expiry_wait expiry_waits[EXPIRY_WAITS] = {
    [WAIT_FOR_REFERENCES] = {"ttl_awaits_references", AWAITED_REFERENCES_OBJECT,
                             "Specify the number of foreign keys to wait for.",
                             "the foreign keys that referred to it", is_count, lack_of_references,
                             widen_references},
    [WAIT_FOR_GUARDS] = {"ttl_awaits_guards", AWAITED_GUARDS_OBJECT,
                         "Specify a list such as 'key:orders,trigger:orders'.",
                         "the triggers and constraints that its deletes reached", is_list_of_guards,
                         lack_of_guards, widen_guards}};

const char *expiry_recorded(const struct expiry_wait *w, const struct catalog *c,
                            const struct table *t)
{
    const struct object *o = catalog_object(c, t->id, w->object);

    return o == NULL ? "" : o->comment;
}

const char *expiry_lack(const struct expiry_wait *w, const struct catalog *c, const struct table *t,
                        struct arena *mem)
{
    const char *record = expiry_recorded(w, c, t);

    return record[0] != '\0' ? w->lack(c, t, record, mem) : NULL;
}

const char *expiry_expected(const struct expiry_wait *w, const struct catalog *c,
                            const struct table *t, struct guard_naming naming, struct arena *mem)
{
    return w->widen(c, t, expiry_recorded(w, c, t), naming, mem);
}
