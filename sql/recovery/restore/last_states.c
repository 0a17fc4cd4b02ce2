#include "sql/recovery/restore/last_states.h"

#include "sql/recovery/restore/history_search.h"
#include "sql/recovery/restore/successors.h"

struct search {
    const struct restore_check *c;
    struct last_state *states;
    bool *is_wanted;
    size_t n_wanted;
};

/* Then the restored table speaks for it. */
static bool was_restored_after(const struct restore_check *c, uint32_t id,
                               const struct catalog *last)
{
    const struct catalog *then = c->then->catalog;
    const struct object *was = catalog_object_by_id(then, id), *is;

    for (size_t at = 0; (is = restore_next_successor(then, was, c->now, &at)) != NULL;) {
        if (restore_origin(c->now, is->id) == restore_origin(then, id) &&
            catalog_object_by_id(last, is->id) == NULL)
            return true;
    }
    return false;
}

static bool note_states(void *arg, struct catalog *all)
{
    struct search *s = arg;
    const struct restore_spec *r = s->c->request;

    if (all->version <= r->ts)
        return true; /* the others were dropped as they are at the source */
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct object *o =
            s->is_wanted[i] ? catalog_object_by_id(all, r->tables[i].source) : NULL;

        if (o == NULL)
            continue;
        s->states[i] = (struct last_state){!was_restored_after(s->c, o->id, all), o->owner,
                                           o->table->row_security, o->table->force_row_security};
        s->is_wanted[i] = false;
        s->n_wanted--;
    }
    return s->n_wanted == 0;
}

enum status restore_find_last_states(const struct restore_check *c, const struct last_state **out,
                                     struct err *err)
{
    const struct restore_spec *r = c->request;
    struct search s = {.c = c};
    enum status st = ST_OK;
    tstamp ts;

    s.states = arena_zalloc(c->then->mem, (r->n_tables + 1) * sizeof *s.states);
    s.is_wanted = arena_zalloc(c->then->mem, (r->n_tables + 1) * sizeof *s.is_wanted);
    for (size_t i = 0; i < r->n_tables; i++) {
        s.is_wanted[i] = catalog_object_by_id(c->now, r->tables[i].source) == NULL;
        s.n_wanted += s.is_wanted[i];
    }
    if (s.n_wanted > 0)
        st = restore_search_history(
            c->space, c->how, &(struct history_search){note_states, r->source_database, .arg = &s},
            &ts, err);
    *out = s.states;
    return st == ST_NOTFOUND ? ST_OK : st;
}
