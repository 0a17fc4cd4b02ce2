#include "sql/recovery/restore/dependents.h"

#include "base/array.h"
#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/recovery/restore/body_users.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/recovery/restore/successors.h"

struct search {
    const struct restore_spec *r;
    const struct catalog *then, *now;
    struct arena *mem;
    struct {
        ARRAY_OF(struct dependent)
    } found;
    const struct ref_link *const *body_users; /* of `then`; only while dependents are found */
};

/* A partition that is attached to it, for one, could be read by that role. */
static bool is_impostor(const struct search *s, const struct dependent *d)
{
    return d->now != NULL && !(s->r->same_cluster && d->now->id == d->object->id) &&
           !roles_is_superuser(s->now, d->now->owner) &&
           !restore_has_same_owner(s->then, d->object, s->now, d->now, s->r->same_cluster);
}

static bool only_checks(const struct foreign_key *k)
{
    return k != NULL && !fk_action_writes(k->on_delete) && !fk_action_writes(k->on_update);
}

/* It would bring back code that the former owner chose, and run it as the present one. */
static bool has_changed_hands(const struct search *s, const struct dependent *d)
{
    bool is_code = d->kind == DEPENDENT_RULE || d->kind == DEPENDENT_DEFAULT ||
                   d->kind == DEPENDENT_INDEX || d->kind == DEPENDENT_DOMAIN_CHECK ||
                   (d->kind == DEPENDENT_CONSTRAINT &&
                    !only_checks(d->object->table->constraints[d->at].foreign));

    return is_code && d->now != NULL && s->r->role == 0 &&
           !roles_is_superuser(s->then, d->object->owner) &&
           !restore_has_same_owner(s->then, d->object, s->now, d->now, s->r->same_cluster);
}

static const char *why_no_place(const struct search *s, const struct object *o)
{
    uint32_t schema = catalog_schema(s->now, catalog_schema_name(s->then, o->schema));
    const struct object *owner = roles_by_id(s->then, o->owner);
    const struct index *ix;

    if (schema == 0)
        return "its schema does not exist";
    if (owner != NULL && roles_find(s->now, NULL, owner->name) == NULL)
        return "its owner does not exist";
    if (o->function == NULL && (catalog_object(s->now, schema, o->name) != NULL ||
                                catalog_index(s->now, schema, o->name, &ix) != NULL))
        return "another one has taken its place";
    return NULL;
}

/* RT10 would refuse the whole restore for it. */
static bool uses_third_roles_object(const struct search *s, const struct object *o)
{
    const struct dump_options then = {.catalog = s->then, .mem = s->mem};
    const struct restore_check c = {.request = s->r, .then = &then, .now = s->now};
    struct err why;

    return check_trust(&c, o, &why) != ST_OK &&
           strcmp(why.sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0;
}

static const char *why_not_added(const struct search *s, const struct dependent *d)
{
    if (d->kind == DEPENDENT_OBJECT && why_no_place(s, d->object) != NULL)
        return why_no_place(s, d->object);
    if (d->kind == DEPENDENT_OBJECT && uses_third_roles_object(s, d->object))
        return "another role has created an object that it would use";
    if (is_impostor(s, d))
        return "another role's object has that name";
    if (has_changed_hands(s, d))
        return d->object->domain != NULL ? "its domain has another owner"
                                         : "its table has another owner";
    return dependent_is_allowed(d, s->r, s->then, s->now, s->mem)
               ? NULL
               : "that needs the rights of another role";
}

static void add(struct search *s, struct dependent d)
{
    if (d.kind != DEPENDENT_LOST && (d.why_lost = why_not_added(s, &d)) != NULL)
        d.kind = DEPENDENT_LOST;
    for (const struct dependent *k = s->found.items; k < s->found.items + s->found.n; k++) {
        if (k->object == d.object && k->item == d.item && strcmp(k->shown, d.shown) == 0)
            return;
    }
    d.found_in = s->now;
    *ARRAY_PUSH(&s->found) = d;
}

static const char *shown(const struct search *s, const struct object *o)
{
    return arena_printf(s->mem, "%s %s", object_noun(o), names_show_full(s->then, o, s->mem));
}

const char *dependent_rule_name(const struct object *rule)
{
    return rule->policy != NULL ? row_policy_name(rule) : trigger_name(rule);
}

static const struct column *column_by_id(const struct object *o, uint32_t id)
{
    size_t n = 0;
    const struct column *all = o != NULL ? object_columns(o, &n) : NULL;

    for (size_t i = 0; i < n; i++) {
        if (all[i].id == id && !all[i].hidden)
            return &all[i];
    }
    return NULL;
}

/* A column of the source, and what has become of it. */
struct column_fate {
    const struct column *was, *is; /* either may be NULL */
    const struct object *owner;    /* of today; NULL if it is gone or restored */
};

static struct column_fate fate_of(const struct search *s, uint32_t object, uint32_t column)
{
    const struct object *was = catalog_object_by_id(s->then, object);
    struct column_fate f = {.was = column_by_id(was, column)};

    if (f.was != NULL && s->r->same_cluster && !restore_spec_has(s->r, object))
        f.owner = restore_continuation(s->then, was, s->now, s->mem);
    if (f.owner != NULL)
        f.is = column_by_id(f.owner, pedigree_find(pedigree_of(s->then, object), column,
                                                   pedigree_of(s->now, f.owner->id)));
    return f;
}

static bool is_renamed_column(const struct search *s, uint32_t table, uint32_t column)
{
    const struct column_fate f = fate_of(s, table, column);

    return f.is != NULL && strcmp(f.was->name, f.is->name) != 0;
}

static bool is_replaced_column(const struct search *s, uint32_t table, uint32_t column)
{
    const struct column_fate f = fate_of(s, table, column);
    const struct table *is = f.owner != NULL ? f.owner->table : NULL;
    int at = is != NULL ? table_column(is, f.was->name) : -1;

    return at >= 0 && &is->columns[at] != f.is;
}

/* Its text would then name a missing column, or another one. A view or function comes back on a
 * column that was dropped and added again, with a warning, because it changes no rows. */
static bool uses_renamed_column(const struct search *s, const struct ref_link *l)
{
    const struct refs all = refs_of(s->then, l->from);
    bool is_part = l->from->table != NULL && l->ref->part != PART_QUERY;
    bool is_rule = l->from->policy != NULL || l->from->trigger != NULL;
    const struct refs some =
        is_part || l->ref->part == PART_DEFAULT ? refs_of_part(all, l->ref->part, l->ref->at) : all;

    for (size_t i = 0; i < some.n; i++) {
        const struct ref *r = &some.items[i];

        if (is_renamed_column(s, r->id, r->column) ||
            ((is_part || is_rule) && is_replaced_column(s, r->id, r->column)))
            return true;
    }
    return is_part && l->ref->part == PART_DEFAULT &&
           is_renamed_column(s, l->from->id, l->from->table->columns[l->ref->at].id);
}

/* What is found today under the name of a dependent. */
enum namesake { NAMESAKE_NONE, NAMESAKE_SAME, NAMESAKE_OTHER };

static enum namesake compare_ids(uint32_t was, uint32_t is)
{
    return was == is ? NAMESAKE_SAME : NAMESAKE_OTHER;
}

/* Ids say nothing in another cluster, or of the parts of a table that was created anew. */
static void add_missing(struct search *s, const struct ref_link *l, struct dependent d,
                        enum namesake found)
{
    bool has_same_ids = s->r->same_cluster && (d.now == NULL || d.now->id == d.object->id);

    if (found == NAMESAKE_SAME || (found == NAMESAKE_OTHER && !has_same_ids))
        return;
    if (found == NAMESAKE_OTHER)
        d.why_lost = "another one has taken its place";
    else if (d.kind != DEPENDENT_LOST && uses_renamed_column(s, l))
        d.why_lost = "a column that it uses was replaced or renamed";
    if (d.why_lost != NULL)
        d.kind = DEPENDENT_LOST;
    add(s, d);
}

static void add_rule(struct search *s, const struct ref_link *l, struct dependent d)
{
    const struct object *rule = l->from, *is = catalog_object(s->now, d.now->id, rule->name);

    if (rule->trigger != NULL && rule->trigger->inherited)
        return;
    d.kind = DEPENDENT_RULE;
    d.item = rule;
    d.shown = arena_printf(s->mem, "%s %s of %s", rule->policy != NULL ? "policy" : "trigger",
                           dependent_rule_name(rule), shown(s, d.object));
    add_missing(s, l, d, is != NULL ? compare_ids(rule->id, is->id) : NAMESAKE_NONE);
}

static bool is_in_part(const struct ref *r)
{
    return r->part >= PART_COLUMN && r->part <= PART_INDEX;
}

/* Names what has the reference, which is missing and cannot be restored. */
static void add_lost(struct search *s, const struct ref_link *l, const char *why)
{
    static const char *const nouns[] = {[PART_COLUMN] = "column",
                                        [PART_DEFAULT] = "the default of column",
                                        [PART_GENERATED] = "column",
                                        [PART_CONSTRAINT] = "constraint",
                                        [PART_INDEX] = "index"};
    const struct object *from = l->from;
    bool is_rule = from->policy != NULL || from->trigger != NULL;
    const struct object *o = is_rule ? catalog_object_by_id(s->then, from->schema) : from;
    struct dependent d = {.kind = DEPENDENT_LOST,
                          .object = o,
                          .at = l->ref->at,
                          .is_index = l->ref->part == PART_INDEX,
                          .why_lost = why,
                          .shown = shown(s, o)};

    if (is_rule)
        d.shown = arena_printf(s->mem, "%s %s of %s", from->policy != NULL ? "policy" : "trigger",
                               dependent_rule_name(from), d.shown);
    else if (d.is_index || (o->table != NULL && o->table->query == NULL && is_in_part(l->ref)))
        d.shown = arena_printf(s->mem, "%s %s of %s", nouns[l->ref->part], ddl_part_name(o, l->ref),
                               d.shown);
    else if (object_query(o) != NULL || o->function != NULL ||
             (o->sequence != NULL &&
              dependent_counterpart(s->r, s->then, s->now, o, s->mem) == NULL))
        d.is_whole = true;
    else
        return;
    add(s, d);
}

/* All of that was dropped with the column. */
static void add_users_of_column(struct search *s, const struct table *t, const struct column *c)
{
    const char *why =
        arena_printf(s->mem, "it needs column %s of table %s.%s", c->name, t->schema_name, t->name);

    for (const struct ref_link *l = refs_to(s->then, t->id); l != NULL; l = l->next) {
        const struct column *generated =
            l->from->id == t->id && l->ref->part == PART_GENERATED ? &t->columns[l->ref->at] : NULL;

        if (l->ref->column != c->id || generated == c || restore_spec_has(s->r, l->from->id))
            continue;
        add_lost(s, l, why);
        if (generated != NULL)
            add_users_of_column(s, t, generated);
    }
}

static const struct column *column_by_name(const struct object *o, const char *name)
{
    size_t n;
    const struct column *all = object_columns(o, &n);

    for (size_t i = 0; i < n; i++) {
        if (!all[i].hidden && strcmp(all[i].name, name) == 0)
            return &all[i];
    }
    return NULL;
}

static void add_attribute(struct search *s, const struct ref_link *l, struct dependent d)
{
    const char *name = d.object->composite->columns[l->ref->at].name;

    d.kind = DEPENDENT_LOST;
    d.shown = arena_printf(s->mem, "attribute %s of %s", name, shown(s, d.object));
    if (column_by_name(d.now, name) == NULL)
        add(s, d);
}

/* The columns of a view keep their positions for as long as it exists. */
static void add_view_default(struct search *s, const struct ref_link *l, struct dependent d)
{
    const struct column *was = &d.object->view->columns[l->ref->at];
    const struct column *is = column_by_name(d.now, was->name);
    bool is_same_view = s->r->same_cluster && d.now->id == d.object->id;
    enum namesake found = NAMESAKE_NONE;

    d.kind = DEPENDENT_DEFAULT;
    d.at = l->ref->at;
    d.shown = arena_printf(s->mem, "the default of column %s of %s", was->name, shown(s, d.object));
    if (is == NULL || (is_same_view && is != &d.now->view->columns[d.at]))
        d.why_lost = "a column that it uses was replaced or renamed";
    else if (is->default_sql != NULL)
        found = same_text(is->default_sql, was->default_sql) ? NAMESAKE_SAME : NAMESAKE_OTHER;
    add_missing(s, l, d, found);
}

static void add_domain_check(struct search *s, const struct ref_link *l, struct dependent d)
{
    const struct domain *was = d.object->domain, *is = d.now->domain;
    const char *name = ddl_part_name(d.object, l->ref);
    enum namesake found = NAMESAKE_NONE;

    d.kind = DEPENDENT_DOMAIN_CHECK;
    d.at = l->ref->at;
    d.shown = arena_printf(s->mem, "constraint %s of %s", name, shown(s, d.object));
    for (size_t i = 0; i < is->n_checks; i++) {
        if (strcmp(is->checks[i].name, name) == 0)
            found = same_text(is->checks[i].sql, was->checks[d.at].sql) ? NAMESAKE_SAME
                                                                        : NAMESAKE_OTHER;
    }
    add_missing(s, l, d, found);
}

/* Either catalog may have the table as a restore has created it. */
static bool existed_then(const struct search *s, const struct table *t)
{
    uint32_t origin = restore_origin(s->now, t->id);

    if (catalog_object_by_id(s->then, t->id) != NULL)
        return true;
    for (size_t i = 0; i < s->then->n_tables; i++) {
        if (restore_origin(s->then, s->then->tables[i]->id) == origin)
            return true;
    }
    return false;
}

/* A partition that was created after the drop would have inherited the default. */
static void add_newer_partitions(struct search *s, const struct object *was,
                                 const struct table *parent, const char *column)
{
    for (size_t i = 0; parent->partitioning != NULL && i < parent->partitioning->n; i++) {
        const struct table *t = catalog_table_by_id(s->now, parent->partitioning->items[i].table);

        if (t->columns[table_column(t, column)].default_sql == NULL && !existed_then(s, t))
            add(s, (struct dependent){
                       .kind = DEPENDENT_LOST,
                       .object = was,
                       .why_lost = "that partition is newer than the restored time",
                       .shown = arena_printf(s->mem, "the default of column %s of table %s.%s",
                                             column, t->schema_name, t->name)});
        add_newer_partitions(s, was, t, column);
    }
}

/* What a partition has inherited comes back with the part of its parent, unless it was detached. */
static void add_part(struct search *s, const struct ref_link *l, struct dependent d)
{
    const struct ref *r = l->ref;
    const struct table *was = d.object->table, *is = d.now->table;
    const char *name = ddl_part_name(d.object, r), *noun;
    int column = table_column(is, name);
    enum namesake found = NAMESAKE_NONE;

    if (r->part == PART_INDEX) {
        if (dependent_index_is_inherited(s->then, was, &was->indexes[r->at]) &&
            is->partition_of != 0)
            return;
        if (table_index(is, name) != NULL)
            found = compare_ids(was->indexes[r->at].id, table_index(is, name)->id);
        d.kind = DEPENDENT_INDEX;
        d.is_index = true;
        noun = "index";
    } else if (r->part == PART_CONSTRAINT) {
        if (was->constraints[r->at].parent_id != 0 && is->partition_of != 0)
            return;
        if (table_constraint(is, name) != NULL)
            found = compare_ids(was->constraints[r->at].id, table_constraint(is, name)->id);
        d.kind = DEPENDENT_CONSTRAINT;
        noun = was->constraints[r->at].foreign != NULL ? "foreign key" : "constraint";
    } else if (r->part == PART_DEFAULT) {
        if (column < 0 && !is_renamed_column(s, was->id, was->columns[r->at].id))
            return;
        if (column >= 0 && is->columns[column].default_sql != NULL)
            found = same_text(is->columns[column].default_sql, was->columns[r->at].default_sql)
                        ? NAMESAKE_SAME
                        : NAMESAKE_OTHER;
        if (column >= 0 && found == NAMESAKE_NONE && s->r->same_cluster)
            add_newer_partitions(s, d.object, is, name);
        d.kind = DEPENDENT_DEFAULT;
        noun = "the default of column";
    } else {
        if (column >= 0)
            return;
        add_users_of_column(s, was, &was->columns[r->at]);
        d.kind = DEPENDENT_LOST;
        noun = "column";
    }
    d.at = r->at;
    d.shown = arena_printf(s->mem, "%s %s of %s", noun, name, shown(s, d.object));
    add_missing(s, l, d, found);
}

/* Finds the object itself under any name, or else the one that has its name. */
static struct dependent dependent_in(const struct search *s, const struct object *o)
{
    struct dependent d = {.object = o};
    const char *schema;

    if (s->r->same_cluster && !restore_spec_has(s->r, o->id))
        d.now = catalog_object_by_id(s->now, o->id);
    if (d.now == NULL) {
        d.now = restore_namesake(s->then, o, s->now, s->mem);
        return d;
    }
    schema = catalog_schema_name(s->now, d.now->schema);
    if (strcmp(d.now->name, o->name) != 0 ||
        strcmp(schema, catalog_schema_name(s->then, o->schema)) != 0)
        d.renamed = (struct qual_name){.schema = arena_strdup(s->mem, schema),
                                       .name = arena_strdup(s->mem, d.now->name)};
    return d;
}

/* Then the whole table is dropped with what the reference names. */
static bool is_in_partition_key(const struct search *s, const struct ref_link *l)
{
    const struct table *t = l->from->table;

    return l->ref->part == PART_KEY ||
           (t != NULL && l->ref->part == PART_COLUMN &&
            refs_include(refs_of_part(refs_of(s->then, l->from), PART_KEY, 0), t->id,
                         t->columns[l->ref->at].id));
}

static void add_referrer(struct search *s, const struct ref_link *l)
{
    bool is_rule = l->from->policy != NULL || l->from->trigger != NULL;
    const struct object *o = is_rule ? catalog_object_by_id(s->then, l->from->schema) : l->from;
    bool is_part = !is_rule && is_in_part(l->ref);
    struct dependent d;

    /* A constraint trigger is dropped with the table that its FROM names. */
    if ((l->ref->strength != REF_NORMAL && l->from->trigger == NULL) ||
        restore_spec_has(s->r, o->id) || restore_skips(s->r, o->id) || !dump_is_content(s->then, o))
        return;
    d = dependent_in(s, o);
    if (is_rule && d.now != NULL) {
        add_rule(s, l, d);
    } else if (is_part && d.now != NULL && o->table != NULL) {
        add_part(s, l, d);
    } else if (is_part && d.now != NULL && o->composite != NULL) {
        add_attribute(s, l, d);
    } else if (is_part && d.now != NULL && o->domain == NULL) {
        if (o->view != NULL && l->ref->part == PART_DEFAULT)
            add_view_default(s, l, d);
    } else if (d.now != NULL && l->ref->part == PART_CONSTRAINT) {
        add_domain_check(s, l, d);
    } else if (d.now == NULL && o->table != NULL && o->table->query == NULL &&
               (is_rule || (is_part && !is_in_partition_key(s, l)))) {
        add_lost(s, l, "its table does not exist");
        if (is_part && (l->ref->part == PART_COLUMN || l->ref->part == PART_GENERATED))
            add_users_of_column(s, o->table, &o->table->columns[l->ref->at]);
    } else if (!is_rule && (object_query(o) != NULL || o->function != NULL || o->domain != NULL ||
                            (d.now == NULL && is_in_partition_key(s, l)))) {
        add_missing(s, l, (struct dependent){.object = o, .is_whole = true, .shown = shown(s, o)},
                    d.now != NULL ? compare_ids(o->id, d.now->id) : NAMESAKE_NONE);
    }
}

/* ATTACH matches columns by name, and takes the values as they are. */
static bool has_migrated_column(const struct catalog *then, const struct object *was,
                                const struct catalog *now, const struct object *is)
{
    const struct pedigree from = pedigree_of(then, was->id), to = pedigree_of(now, is->id);

    for (size_t i = 0; was->table != NULL && pedigree_meets(from, to) && i < was->table->n_columns;
         i++) {
        const struct column *old = &was->table->columns[i];
        const struct column *new = column_by_id(is, pedigree_find(from, old->id, to));

        if (!old->hidden && (new == NULL || strcmp(new->name, old->name) != 0 ||
                             pedigree_is_converted(from, old, to, new)))
            return true;
    }
    return false;
}

static void add_attachment(struct search *s, const struct object *partition)
{
    const struct object *parent = catalog_object_by_id(s->then, partition->table->partition_of);
    struct dependent d;

    if (parent == NULL || restore_spec_has(s->r, parent->id))
        return;
    d = dependent_in(s, parent);
    d.kind = DEPENDENT_ATTACHMENT;
    d.item = partition;
    d.shown = arena_printf(s->mem, "the attachment of partition %s to %s",
                           names_show_full(s->then, partition, s->mem), shown(s, parent));
    if (d.now == NULL)
        return;
    if (s->r->same_cluster && has_migrated_column(s->then, parent, s->now, d.now)) {
        d.kind = DEPENDENT_LOST;
        d.why_lost = "a column of that table was renamed, dropped or converted since";
    }
    add(s, d);
}

static void add_referrers(struct search *s, uint32_t id)
{
    const struct object *o = catalog_object_by_id(s->then, id);

    for (const struct ref_link *l = refs_to(s->then, id); l != NULL; l = l->next)
        add_referrer(s, l);
    for (const struct ref_link *l = o != NULL ? s->body_users[o - s->then->objects] : NULL;
         l != NULL; l = l->next)
        add_referrer(s, l);
}

/* A foreign key records only the columns of the unique index that it needs. */
static bool is_key_on(const struct ref_link *l, const struct table *t, const struct index *ix)
{
    const struct foreign_key *key = l->from->table != NULL && l->ref->part == PART_CONSTRAINT
                                        ? l->from->table->constraints[l->ref->at].foreign
                                        : NULL;
    bool is_on = key != NULL && key->parent == t->id && ix->unique && key->n == ix->n_parts;

    for (size_t i = 0; is_on && i < key->n; i++)
        is_on = index_has_part(ix, table_column_of_id(t, key->parent_columns[i]));
    return is_on;
}

/* All that names a lost index is lost too. So is a table whose partition key names any, because its
 * rows are loaded before the index comes back. */
static void add_index_referrers(struct search *s, const struct table *t, const struct index *ix,
                                bool is_lost)
{
    size_t first = s->found.n;

    for (const struct ref_link *l = refs_to(s->then, t->id); l != NULL; l = l->next) {
        if (ref_index(s->then, l->from, l->ref) == ix || is_key_on(l, t, ix))
            add_referrer(s, l);
    }
    for (struct dependent *d = s->found.items + first; d < s->found.items + s->found.n; d++) {
        if (!is_lost && (d->kind != DEPENDENT_OBJECT || d->object->table == NULL ||
                         object_is_matview(d->object)))
            continue;
        d->kind = DEPENDENT_LOST;
        d->why_lost = arena_printf(s->mem, "it names index %s, which %s", ix->name,
                                   is_lost ? "does not come back" : "comes back last");
    }
    if (t->replica_identity == REPLICA_INDEX && table_declared_identity(t) == ix)
        add(s,
            (struct dependent){.kind = DEPENDENT_LOST,
                               .object = catalog_object_by_id(s->then, t->id),
                               .why_lost = "its index was dropped",
                               .shown = arena_printf(s->mem, "the replica identity of table %s.%s",
                                                     t->schema_name, t->name)});
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *below = catalog_table_by_id(s->then, t->partitioning->items[i].table);

        if (partition_index(below, ix) != NULL && !restore_spec_has(s->r, below->id))
            add_index_referrers(s, below, partition_index(below, ix), is_lost);
    }
}

/* The script leaves out a restored table's key to a table above a restored partition, which holds
 * only once the partition is attached. */
static void add_own_key(struct search *s, const struct ref_link *l)
{
    const struct constraint *k = &l->from->table->constraints[l->ref->at];
    struct dependent d = dependent_in(s, l->from);

    if (k->parent_id != 0 || s->r->drop_foreign_keys)
        return;
    d.kind = DEPENDENT_CONSTRAINT;
    d.at = l->ref->at;
    d.shown = arena_printf(s->mem, "foreign key %s of %s", k->name, shown(s, l->from));
    if (d.now != NULL && s->r->same_cluster &&
        (d.now->id == l->from->id ||
         restore_origin(s->now, d.now->id) != restore_origin(s->then, l->from->id))) {
        d.kind = DEPENDENT_LOST;
        d.why_lost = "another table has that name";
    }
    add(s, d);
}

/* A partition takes along the foreign keys to the tables above it. */
static void add_keys_to_ancestors(struct search *s, const struct table *partition)
{
    for (const struct table *t = partition_parent(s->then, partition); t != NULL;
         t = partition_parent(s->then, t)) {
        if (restore_spec_has(s->r, t->id))
            continue;
        for (const struct ref_link *l = refs_to(s->then, t->id); l != NULL; l = l->next) {
            if (l->ref->part != PART_CONSTRAINT || l->from->table == NULL ||
                l->from->table->constraints[l->ref->at].foreign == NULL)
                continue;
            if (l->from->table == partition ||
                (s->r->dependents && restore_spec_has(s->r, l->from->id)))
                add_own_key(s, l);
            else
                add_referrer(s, l);
        }
    }
}

static const struct object *publication_today(const struct search *s, const struct object *was)
{
    const struct object *same = s->r->same_cluster ? catalog_object_by_id(s->now, was->id) : NULL;
    size_t n;
    const struct object *const *all = catalog_publications(s->now, &n);

    for (size_t i = 0; i < n; i++) {
        if (same != NULL ? all[i]->id == was->id : strcmp(was->name, all[i]->name) == 0)
            return all[i];
    }
    return NULL;
}

static void add_membership(struct search *s, const struct object *was, const struct object *member)
{
    /* In another cluster, or in a restored database, all publications have other ids. */
    const bool is_in_place = s->r->same_cluster && s->r->source_database == s->r->database;
    const struct object *now = publication_today(s, was);
    const char *why_lost = NULL;

    if (now == NULL && !is_in_place)
        return;
    if (now == NULL)
        why_lost = "that has been dropped";
    else if (now->id != was->id &&
             (is_in_place || !same_text(roles_name(s->then, NULL, was->owner),
                                        roles_name(s->now, NULL, now->owner))))
        why_lost = "that has been created anew";
    add(s, (struct dependent){
               .kind = why_lost != NULL ? DEPENDENT_LOST : DEPENDENT_MEMBERSHIP,
               .why_lost = why_lost,
               .object = was,
               .now = now,
               .item = member,
               .renamed.name = arena_strdup(s->mem, (now != NULL ? now : was)->name),
               .shown = arena_printf(s->mem, "the membership of %s in publication %s",
                                     member->table != NULL ? shown(s, member) : "the schema",
                                     was->name)});
}

/* Publications list their members by id, and so are not among the references. */
static void add_memberships(struct search *s, const struct object *member)
{
    size_t n;
    const struct object *const *all = catalog_publications(s->then, &n);

    for (size_t i = 0; i < n; i++) {
        if (publication_lists(all[i]->publication, member->id))
            add_membership(s, all[i], member);
    }
}

struct dependents restore_find_dependents(const struct restore_spec *r, const struct catalog *then,
                                          const struct catalog *now, struct arena *mem)
{
    struct search s = {r, then, now, mem, {0}, body_users(then, mem)};
    struct object *schemas = arena_alloc(mem, (r->n_schemas + 1) * sizeof *schemas);
    struct dependents all;

    for (size_t i = 0; r->n_schemas > 0 && i < r->n_skipped; i++)
        add_referrers(&s, r->skipped[i]);
    for (struct dependent *d = s.found.items; d < s.found.items + s.found.n; d++) {
        d->kind = DEPENDENT_LOST;
        d->why_lost = "it needs an object that is skipped";
    }
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        /* An extension may have been installed again since its users were dropped with it. */
        if (!restore_creates(r, then, o) &&
            (o->extension == NULL || !restore_has_schema(r, o->extension->schema)))
            continue;
        if (o->table != NULL)
            add_attachment(&s, o);
        add_referrers(&s, o->id);
        if (o->table != NULL)
            add_memberships(&s, o);
    }
    for (size_t i = 0; i < r->n_schemas; i++) /* a regnamespace literal names the schema itself */
        add_referrers(&s, r->schemas[i]);
    for (size_t i = 0; i < r->n_tables; i++) { /* after all attachments */
        const struct table *t = catalog_table_by_id(then, r->tables[i].source);

        if (t != NULL)
            add_keys_to_ancestors(&s, t);
    }
    for (size_t i = 0; i < s.found.n; i++) {
        const struct dependent *d = &s.found.items[i];

        if (d->is_index)
            add_index_referrers(&s, d->object->table, &d->object->table->indexes[d->at],
                                d->kind == DEPENDENT_LOST);
        else if (d->is_whole)
            add_referrers(&s, d->object->id);
    }
    for (size_t i = 0; i < r->n_schemas; i++) {
        schemas[i] =
            (struct object){.id = r->schemas[i], .name = catalog_schema_name(then, r->schemas[i])};
        add_memberships(&s, &schemas[i]);
    }
    all = (struct dependents){arena_alloc(mem, (s.found.n + 1) * sizeof *all.items), s.found.n};
    for (size_t i = 0; i < all.n; i++)
        all.items[i] = s.found.items[i];
    ARRAY_FINI(&s.found);
    return all;
}

const char *dependent_warning(const struct dependent *d, struct arena *mem)
{
    return arena_printf(mem, "%s is not restored%s%s", d->shown, d->why_lost != NULL ? ": " : "",
                        d->why_lost != NULL ? d->why_lost : "");
}

static bool has_replaced_schema(const struct catalog *before, const struct catalog *now)
{
    for (const struct object *o = now->objects; o < now->objects + now->n_objects; o++) {
        uint32_t id = o->kind == OBJECT_SCHEMA ? catalog_schema(before, o->name) : 0;

        if (id != 0 && id != catalog_schema(now, o->name))
            return true;
    }
    return false;
}

bool dependent_holds(const struct dependent *d, const struct restore_spec *r,
                     const struct catalog *then, const struct catalog *now, struct arena *mem)
{
    const struct search s = {r, then, now, mem, {0}, NULL};
    struct dependent later = *d;

    if (d->now == NULL)
        return false;
    later.now = catalog_object_by_id(now, d->now->id);
    return later.now != NULL && later.now->schema == d->now->schema &&
           strcmp(later.now->name, d->now->name) == 0 && !has_replaced_schema(d->found_in, now) &&
           !has_migrated_column(d->found_in, d->now, now, later.now) &&
           why_not_added(&s, &later) == NULL;
}

const struct object *dependent_counterpart(const struct restore_spec *r, const struct catalog *then,
                                           const struct catalog *now, const struct object *was,
                                           struct arena *mem)
{
    return dependent_in(&(struct search){r, then, now, mem, {0}, NULL}, was).now;
}
