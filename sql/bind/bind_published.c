/* Refuses a statement whose updates or deletes logical replication could not deliver. */
#include "sql/bind/bind_int.h"
#include "sql/bind/triggers.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/publication.h"

struct check {
    const struct catalog *catalog;
    unsigned actions;
    enum status st;
    struct err *err;
};

static void check_table(void *arg, const struct object *o)
{
    struct check *c = arg;

    if (c->st == ST_OK && o->table->changes)
        c->st = publication_check_identity(c->catalog, o->table, c->actions, c->err);
}

enum status bind_check_published(const struct binder *b, const struct dml *d, struct err *err)
{
    unsigned events = dml_events(d);
    struct check c = {.catalog = b->opts->catalog,
                      .actions = (events & TRIGGER_UPDATE ? PUBLISH_UPDATE : 0) |
                                 (events & TRIGGER_DELETE ? PUBLISH_DELETE : 0),
                      .err = err};

    /* A stored body must still bind, so that it can be printed and restored. */
    if (c.actions == 0 || b->opts->as_written || b->opts->uses != NULL)
        return ST_OK;
    if (d->table->changes)
        c.st = publication_check_identity(c.catalog, d->table, c.actions, err);
    partition_each(c.catalog, d->table, check_table, &c);
    return c.st;
}
