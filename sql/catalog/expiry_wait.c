#include "sql/catalog/expiry_wait.h"

#include <stdlib.h>

#include "sql/catalog/dump_options.h"
#include "sql/catalog/trigger.h"

/* The interleaving of a dump's table counts only once its rows are there and it is validated. */
static size_t count_references(const struct catalog *c, const struct table *t)
{
    return t->n_references - table_awaited_children(c, t);
}

static size_t count_delete_triggers(const struct catalog *c, const struct table *t)
{
    const struct trigger_list all = triggers_of(c, t->id);
    size_t n = 0;

    for (size_t i = 0; i < all.n; i++)
        n += (all.items[i]->trigger->events & TRIGGER_DELETE) != 0;
    return n;
}

static size_t count_guards(const struct catalog *c, const struct table *t)
{
    struct uses reached = {.lists = true};
    size_t n = 0;

    uses_add(&reached, t->id);
    for (size_t at = 0; at < reached.n; at++) {
        const struct table *from = at == 0 ? t : catalog_table_by_id(c, (uint32_t)reached.rows[at]);

        n += count_delete_triggers(c, from);
        if (at > 0)
            n += count_references(c, from);
        for (const struct reference *r = from->references;
             r < from->references + from->n_references; r++) {
            const struct table *child = catalog_table_by_id(c, r->child);
            const struct constraint *k =
                child != NULL ? table_constraint_by_id(child, r->constraint) : NULL;

            if (k != NULL && k->foreign->on_delete == FK_CASCADE)
                uses_add(&reached, child->id);
        }
    }
    uses_fini(&reached);
    return n;
}

const struct expiry_wait expiry_waits[EXPIRY_WAITS] = {
    [WAIT_FOR_REFERENCES] = {"ttl_awaits_references", AWAITED_REFERENCES_OBJECT, "foreign keys",
                             "the foreign keys that referred to it", count_references},
    [WAIT_FOR_GUARDS] = {"ttl_awaits_guards", AWAITED_GUARDS_OBJECT, "triggers and foreign keys",
                         "the triggers and foreign keys that its deletes reached", count_guards}};

size_t expiry_recorded(const struct expiry_wait *w, const struct catalog *c, const struct table *t)
{
    const struct object *o = catalog_object(c, t->id, w->object);

    return o == NULL ? 0 : strtoul(o->comment, NULL, 10);
}

size_t expiry_awaited(const struct expiry_wait *w, const struct catalog *c, const struct table *t)
{
    size_t recorded = expiry_recorded(w, c, t);

    return recorded > 0 && recorded > w->count(c, t) ? recorded : 0;
}

size_t expiry_expected(const struct expiry_wait *w, const struct catalog *c, const struct table *t)
{
    size_t recorded = expiry_recorded(w, c, t), present = w->count(c, t);

    return recorded > present ? recorded : present;
}
