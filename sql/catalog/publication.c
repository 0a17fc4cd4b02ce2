#include "sql/catalog/publication.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/row_type.h"
#include "sql/types/type_ops.h"

enum { PUBLICATION_FORMAT = 1 };
enum { UNLOGGED_FORMAT = 1 }; /* a last byte of the replication section of such a table */
enum { ALL_TABLES_BIT = 1, VIA_ROOT_BIT = 2 };

/* Publications. */

const char *publish_action_name(unsigned i)
{
    static const char *const names[] = {"insert", "update", "delete", "truncate"};

    return i < sizeof names / sizeof names[0] ? names[i] : NULL;
}

const struct object *const *catalog_publications(const struct catalog *c, size_t *out_n)
{
    return catalog_children(c, CATALOG_PUBLICATIONS, "", out_n);
}

const struct object *catalog_publication(const struct catalog *c, uint32_t database,
                                         const char *name)
{
    size_t n;
    const struct object *const *all = catalog_publications(c, &n);

    for (size_t i = 0; i < n; i++)
        if (all[i]->publication->database == database && strcmp(all[i]->name, name) == 0)
            return all[i];
    return NULL;
}

enum status publication_missing(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "publication \"%s\" does not exist",
                   name);
}

bool table_is_publishable(const struct catalog *c, const struct table *t)
{
    const struct object *schema = catalog_object_by_id(c, t->schema);

    return !catalog_is_temp(t->id) && t->query == NULL && t->partitioning == NULL &&
           (schema == NULL || !is_staging_name(schema->name));
}

bool publication_lists(const struct publication *p, uint32_t id)
{
    size_t low = 0, high = p->n_members;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (p->members[middle] < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low < p->n_members && p->members[low] == id;
}

bool publication_member_is(const struct catalog *c, uint32_t id, enum object_kind kind)
{
    const struct object *o = catalog_object_by_id(c, id);

    if (o == NULL) /* "public" needs no descriptor; one without a name says that it was dropped */
        return id == CATALOG_PUBLIC && kind == OBJECT_SCHEMA;
    return o->kind == kind && o->name[0] != '\0';
}

bool publication_includes(const struct catalog *c, const struct publication *p,
                          const struct table *t)
{
    return (publication_lists(p, t->id) ||
            (!t->unlogged && (p->all_tables || publication_lists(p, t->schema)))) &&
           table_is_publishable(c, t);
}

bool table_is_published(const struct catalog *c, const struct table *t, uint32_t database)
{
    const struct object *const *all;
    size_t n;

    if (t->changes_implied)
        return true;
    all = catalog_publications(c, &n);
    for (size_t i = 0; i < n; i++)
        if ((database == 0 || all[i]->publication->database == database) &&
            publication_includes(c, all[i]->publication, t))
            return true;
    return false;
}

unsigned publications_actions(const struct catalog *c, const struct publication_names *names,
                              const struct table *t)
{
    const struct object table = object_of_table(t);

    return catalog_home(c, &table) == names->database ? publications_own_actions(c, names, t) : 0;
}

unsigned publications_own_actions(const struct catalog *c, const struct publication_names *names,
                                  const struct table *t)
{
    unsigned actions = 0;

    for (size_t i = 0; i < names->n; i++) {
        const struct object *o = catalog_publication(c, names->database, names->items[i]);

        if (o == NULL && names->ids != NULL)
            o = catalog_object_by_id(c, names->ids[i]);
        if (o != NULL && publication_includes(c, o->publication, t))
            actions |= o->publication->actions;
    }
    return actions;
}

void publication_encode(struct buf *out, const struct publication *p)
{
    buf_put_u8(out, PUBLICATION_FORMAT);
    buf_put_varint(out, p->database);
    buf_put_u8(out, (uint8_t)p->actions);
    buf_put_u8(out, (p->all_tables ? ALL_TABLES_BIT : 0) | (p->via_root ? VIA_ROOT_BIT : 0));
    buf_put_varint(out, p->n_members);
    for (size_t i = 0; i < p->n_members; i++)
        buf_put_varint(out, p->members[i]);
}

bool publication_decode(struct rd *r, struct arena *mem, struct object *io)
{
    struct publication *p = arena_zalloc(mem, sizeof *p);
    uint8_t format = rd_u8(r), flags;
    uint32_t *members;

    io->publication = p;
    p->database = (uint32_t)rd_varint(r);
    p->actions = rd_u8(r);
    flags = rd_u8(r);
    p->all_tables = (flags & ALL_TABLES_BIT) != 0;
    p->via_root = (flags & VIA_ROOT_BIT) != 0;
    p->n_members = get_count(r, PUBLICATION_MEMBERS_MAX);
    p->members = members = arena_alloc(mem, (p->n_members + 1) * sizeof *members);
    for (size_t i = 0; i < p->n_members; i++) {
        members[i] = (uint32_t)rd_varint(r);
        r->bad |= i > 0 && members[i - 1] >= members[i];
    }
    return !r->bad && rd_left(r) == 0 && format == PUBLICATION_FORMAT &&
           p->actions <= PUBLISH_ALL && flags <= (ALL_TABLES_BIT | VIA_ROOT_BIT) &&
           io->schema == CATALOG_PUBLICATIONS;
}

/* Tables. */

const struct index *table_declared_identity(const struct table *t)
{
    for (size_t i = 0; i < t->n_indexes; i++)
        if (t->indexes[i].replica_identity)
            return &t->indexes[i];
    return NULL;
}

const struct index *table_identity_index(const struct table *t)
{
    const struct index *ix = t->replica_identity == REPLICA_DEFAULT ? table_finding_key(t)
                             : t->replica_identity == REPLICA_INDEX ? table_declared_identity(t)
                                                                    : NULL;

    for (size_t i = 0; ix != NULL && i < ix->n_parts; i++) {
        const struct column *c = &t->columns[ix->parts[i].column];

        if (!c->not_null || c->generated_sql != NULL) /* generated columns are not sent */
            return NULL;
    }
    return ix;
}

static bool lacks_equality(const struct column *column)
{
    return type_ops(column->type)->key_class == TYPE_UNKNOWN;
}

static const struct column *incomparable_column(const struct catalog *c, const struct table *t)
{
    for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
        if (!k->hidden && k->generated_sql == NULL &&
            (lacks_equality(k) || row_type_contains(c, k->type, lacks_equality)))
            return k;
    }
    return NULL;
}

/* A subscriber that cannot compare the old row fails for ever, and with it all other tables. */
enum status publication_check_identity(const struct catalog *c, const struct table *t,
                                       unsigned actions, struct err *err)
{
    const struct object *const *all;
    const struct column *column;
    size_t n;

    if (!t->changes || t->replica_identity == REPLICA_FULL || table_identity_index(t) != NULL ||
        (column = incomparable_column(c, t)) == NULL)
        return ST_OK;
    all = catalog_publications(c, &n);
    for (size_t i = 0; i < n; i++) {
        const struct publication *p = all[i]->publication;
        unsigned sent = p->actions & actions;

        if (sent == 0 || !publication_includes(c, p, t))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot %s table \"%s\" because it does not have a replica identity and "
                      "publishes %s",
                      sent & PUBLISH_UPDATE ? "update" : "delete from", t->name,
                      sent & PUBLISH_UPDATE ? "updates" : "deletes");
        (void)err_detail(err, "A subscriber cannot compare column \"%s\".", column->name);
        return err_hint(err, "Add a primary key, or set REPLICA IDENTITY using ALTER TABLE.");
    }
    return ST_OK;
}

char replica_identity_letter(enum replica_identity kind)
{
    static const char letters[] = {[REPLICA_DEFAULT] = 'd',
                                   [REPLICA_NOTHING] = 'n',
                                   [REPLICA_FULL] = 'f',
                                   [REPLICA_INDEX] = 'i'};

    return letters[kind];
}

bool table_had_lone_rewrite(const struct catalog *c, const struct table *t)
{
    const struct object *o = catalog_object(c, t->id, LONE_REWRITE_OBJECT);

    return o != NULL && strtoul(o->comment, NULL, 10) == t->indexes[0].id;
}

bool table_declares_history(const struct table *t)
{
    return t->history_ns != 0 &&
           !(t->changes_implied && t->history_ns == CHANGES_HISTORY_S * (int64_t)NS_PER_S);
}

bool table_replication_encode(struct buf *out, const struct table *t)
{
    const struct index *ix = table_declared_identity(t);

    if (t->replica_identity == REPLICA_DEFAULT && !t->changes_implied && t->n_truncations == 0 &&
        !t->unlogged)
        return false;
    buf_put_u8(out, (uint8_t)t->replica_identity);
    buf_put_varint(out, ix == NULL ? 0 : ix->id);
    buf_put_u8(out, t->changes_implied);
    buf_put_varint(out, t->n_truncations);
    if (t->unlogged)
        buf_put_u8(out, UNLOGGED_FORMAT);
    return true;
}

void table_replication_decode(struct rd *r, struct table *io)
{
    uint8_t kind = rd_u8(r);
    uint32_t id = (uint32_t)rd_varint(r);
    struct index *ix = (struct index *)(uintptr_t)table_index_by_id(io, id); /* still ours */

    r->bad |= kind > REPLICA_INDEX || (id != 0 && ix == NULL);
    io->replica_identity = (enum replica_identity)kind;
    if (ix != NULL)
        ix->replica_identity = true;
    io->changes_implied = rd_u8(r) != 0;
    io->n_truncations = (uint32_t)rd_varint(r);
    io->unlogged = rd_left(r) > 0;
    if (io->unlogged && rd_u8(r) != UNLOGGED_FORMAT)
        r->bad = true;
}
