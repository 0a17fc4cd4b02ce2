/*
 * Foreign key events keep their turns when the schema changes, in an AFTER trigger or while they
 * are deferred (G3).
 *
 * As in PostgreSQL, the tables whose rows have caused pending events cannot change, but those at
 * the other end of their constraints can. So an event looks its constraint up when it is read.
 */
#include "sql/catalog/compatible.h"
#include "sql/exec/exec_foreign_int.h"

struct pending_table {
    uint32_t id;
    size_t until; /* the position after its last event */
    struct pending_table *next;
};

static void note_pending(struct foreign *f, const struct event *e)
{
    uint32_t id = e->kind == EVENT_PARENT ? e->link->parent->id : e->link->child->id;
    struct pending_table *p = f->pending;

    while (p != NULL && p->id != id)
        p = p->next;
    if (p == NULL) {
        p = arena_alloc(f->e.mem, sizeof *p);
        *p = (struct pending_table){.id = id, .next = f->pending};
        f->pending = p;
    }
    p->until = f->n_surveyed;
}

enum status foreign_each_pending(struct foreign *f, void (*fn)(void *arg, const struct object *o),
                                 void *arg, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = f->n_surveyed > f->at ? f->n_surveyed : f->at; at < f->events.n;) {
        struct event e;

        arena_reset(&f->event_mem);
        TRY(event_read_as_noted(f, &at, &f->event_mem, &e, err));
        f->n_surveyed = at;
        note_pending(f, &e);
    }
    for (const struct pending_table *p = f->pending; p != NULL; p = p->next) {
        const struct object *o = catalog_object_by_id(f->e.catalog, p->id);

        if (p->until > f->at && o != NULL)
            fn(arg, o);
    }
out:
    return st;
}

void foreign_follow(struct foreign *f, const struct catalog *now)
{
    for (struct link *l = f->links; l != NULL; l = l->next)
        l->outdated = f->e.catalog;
    f->links = NULL;
    f->rules = NULL;
    f->outdated_sides = f->sides;
    f->e.catalog = now;
    f->has_followed = true;
    f->fired |= f->e.run != NULL; /* its batch does not list the children in new partitions */
}

/* Returns NULL if the constraint has been dropped. */
static const struct link *current_link(struct foreign *f, uint32_t child_id, uint32_t constraint,
                                       const struct table *parent)
{
    const struct table *child = catalog_table_by_id(f->e.catalog, child_id);
    const struct constraint *k = child != NULL ? table_constraint_by_id(child, constraint) : NULL;

    return k != NULL ? link_of(f, child, k, parent) : NULL;
}

/* The parent may have been rewritten, or have got another partition for the key. */
static enum status renew_parent_key(struct foreign *f, struct arena *mem, struct event *io,
                                    struct err *err)
{
    const struct link *l = io->link;
    struct datum *child = arena_zalloc(f->e.row_mem, l->child->n_columns * sizeof *child);
    enum status st;

    for (size_t i = 0; i < l->n; i++)
        child[l->columns[i]] = io->values[i];
    TRY(set_parent_key(f, child, io, err));
    io->parent_key = arena_copy(mem, io->parent_key);
out:
    return st;
}

/* An index that was rebuilt has another id, and its keys were checked then. */
static const struct link *current_key(struct foreign *f, const struct link *was)
{
    const struct table *t = catalog_table_by_id(f->e.catalog, was->child->id);
    const struct index *ix = t != NULL ? table_index_by_id(t, was->id) : NULL;

    return ix != NULL ? link_of_key(f, t, ix) : NULL;
}

static const struct link *current_parent(struct foreign *f, const struct event *e)
{
    const struct link *was = e->link, *named;
    const struct table *parent = catalog_table_by_id(f->e.catalog, was->parent->id);
    struct reference r = {.child = was->child->id, .constraint = was->id};

    if (parent != NULL && table_has_reference(parent, &r))
        return current_link(f, r.child, r.constraint, parent);
    /* The partition was detached. If the key's type has changed since, that checked all rows. */
    named = current_link(f, r.child, r.constraint, NULL);
    for (size_t i = 0; named != NULL && i < named->n; i++) {
        if (!same_key_code(e->values[i].type,
                           named->parent->columns[named->parent_columns[i]].type))
            return NULL;
    }
    return named != NULL ? link_for_key(f, named, e->values) : NULL;
}

static const struct link *renewed_link(struct foreign *f, const struct event *e)
{
    const struct link *was = e->link;

    if (was->is_skipped)
        return NULL;
    if (e->kind == EVENT_KEY)
        return current_key(f, was);
    if (e->kind == EVENT_PARENT)
        return current_parent(f, e);
    return current_link(f, was->child->id, was->id,
                        was->outdated == f->e.catalog ? was->parent : NULL);
}

enum status event_renew(struct foreign *f, struct arena *mem, struct event *io, struct err *err)
{
    const struct link *was = io->link, *is = renewed_link(f, io);

    if (is == NULL) {
        io->kind = EVENT_VOID;
        return ST_OK;
    }
    io->link = is;
    if (io->kind == EVENT_KEY || was->outdated == f->e.catalog)
        return ST_OK;
    if (io->kind == EVENT_CHILD)
        return io->mixed || (is->parent == was->parent && is->parent->partitioning == NULL)
                   ? ST_OK
                   : renew_parent_key(f, mem, io, err);
    io->was = was;
    io->is_detached =
        event_action(io) != FK_NO_ACTION && was->constraint->parent_id != 0 &&
        declaring_table(was->outdated, was)->id != declaring_table(f->e.catalog, is)->id;
    return ST_OK;
}

enum status settle_new_partitions(struct foreign *f, const struct event *e, struct err *err)
{
    const struct table *parent = e->link->parent;
    enum status st = ST_OK;

    if (e->link->child->partitioning == NULL || e->was->constraint->parent_id != 0)
        return ST_OK;
    for (size_t i = 0; st == ST_OK && i < parent->n_references; i++) {
        const struct reference *r = &parent->references[i];
        struct event added = *e;

        if (table_has_reference(e->was->parent, r))
            continue;
        added.link = current_link(f, r->child, r->constraint, parent);
        if (declaring_constraint(f->e.catalog, added.link) == e->link->constraint)
            st = settle_parent(f, &added, err);
    }
    return st;
}
