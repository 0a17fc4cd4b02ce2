#include "sql/recovery/restore/dependents.h"

#include "base/array.h"
#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/sysviews/virtual_pg.h"

struct search {
    const struct restore_spec *r;
    const struct catalog *then, *now;
    struct arena *mem;
    struct {
        ARRAY_OF(struct dependent)
    } found;
};

/* Types are compared by their qualified names, since their ids may have changed. */
const struct object *restore_namesake(const struct catalog *then, const struct object *o,
                                      const struct catalog *now, struct arena *mem)
{
    static const struct search_path none;
    uint32_t schema = catalog_schema(now, catalog_schema_name(then, o->schema));
    const struct object *found, *const *overloads;
    size_t n;

    if (schema == 0)
        return NULL;
    if (o->function == NULL) {
        found = catalog_object(now, schema, o->name);
        return found != NULL && found->kind == o->kind ? found : NULL;
    }
    overloads = catalog_functions(now, schema, o->name, &n);
    for (size_t i = 0; i < n; i++) {
        if (strcmp(function_types_text(now, &none, overloads[i]->function, ",", mem),
                   function_types_text(then, &none, o->function, ",", mem)) == 0)
            return overloads[i];
    }
    return NULL;
}

/* Finding */

static void add(struct search *s, struct dependent d)
{
    for (const struct dependent *k = s->found.items; k < s->found.items + s->found.n; k++) {
        if (k->kind == d.kind && k->object == d.object && k->item == d.item && k->at == d.at)
            return;
    }
    *ARRAY_PUSH(&s->found) = d;
}

static const char *shown(const struct search *s, const struct object *o)
{
    return arena_printf(s->mem, "%s %s", object_noun(o), names_show_full(s->then, o, s->mem));
}

static const char *rule_name(const struct object *rule)
{
    return rule->policy != NULL ? row_policy_name(rule) : trigger_name(rule);
}

static void add_rule(struct search *s, const struct object *rule, struct dependent d)
{
    if (catalog_object(s->now, d.now->id, rule->name) != NULL ||
        (rule->trigger != NULL && rule->trigger->inherited))
        return;
    d.kind = DEPENDENT_RULE;
    d.item = rule;
    d.shown = arena_printf(s->mem, "%s %s of %s", rule->policy != NULL ? "policy" : "trigger",
                           rule_name(rule), shown(s, d.object));
    add(s, d);
}

/* What a partition has inherited comes back with the part of its parent. */
static void add_part(struct search *s, const struct ref *r, struct dependent d)
{
    const struct table *was = d.object->table, *is = d.now->table;
    const char *name = ddl_part_name(d.object, r), *noun;
    int column = table_column(is, name);

    if (r->part == PART_INDEX) {
        if (table_index(is, name) != NULL || was->indexes[r->at].parent_link != 0)
            return;
        d.kind = DEPENDENT_INDEX;
        noun = "index";
    } else if (r->part == PART_CONSTRAINT) {
        if (table_constraint(is, name) != NULL || was->constraints[r->at].parent_id != 0)
            return;
        d.kind = DEPENDENT_CONSTRAINT;
        noun = was->constraints[r->at].foreign != NULL ? "foreign key" : "constraint";
    } else if (r->part == PART_DEFAULT) {
        if (column < 0 || is->columns[column].default_sql != NULL)
            return;
        d.kind = DEPENDENT_DEFAULT;
        noun = "the default of column";
    } else {
        if (column >= 0)
            return;
        d.kind = DEPENDENT_COLUMN;
        noun = "column";
    }
    d.at = r->at;
    d.shown = arena_printf(s->mem, "%s %s of %s", noun, name, shown(s, d.object));
    add(s, d);
}

static void add_referrer(struct search *s, const struct ref_link *l)
{
    bool is_rule = l->from->policy != NULL || l->from->trigger != NULL;
    const struct object *o = is_rule ? catalog_object_by_id(s->then, l->from->schema) : l->from;
    struct dependent d = {.object = o};

    if (l->ref->strength != REF_NORMAL || restore_spec_has(s->r, o->id) ||
        !dump_is_content(s->then, o))
        return;
    d.now = restore_namesake(s->then, o, s->now, s->mem);
    if (d.now == NULL) {
        bool was_renamed = s->r->same_cluster && catalog_object_by_id(s->now, o->id) != NULL;

        d.shown = shown(s, o);
        if (!is_rule && !was_renamed &&
            (object_query(o) != NULL || o->function != NULL || o->domain != NULL))
            add(s, d);
    } else if (is_rule) {
        add_rule(s, l->from, d);
    } else if (o->table != NULL && l->ref->part >= PART_COLUMN && l->ref->part <= PART_INDEX) {
        add_part(s, l->ref, d);
    }
}

static void add_referrers(struct search *s, uint32_t id)
{
    for (const struct ref_link *l = refs_to(s->then, id); l != NULL; l = l->next)
        add_referrer(s, l);
}

/* Publications list their members by id, and so are not among the references. */
static void add_memberships(struct search *s, const struct object *member)
{
    size_t n, n_now;
    const struct object *const *all = catalog_publications(s->then, &n);
    const struct object *const *now = catalog_publications(s->now, &n_now);

    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; publication_lists(all[i]->publication, member->id) && k < n_now; k++) {
            if (strcmp(all[i]->name, now[k]->name) != 0)
                continue;
            add(s, (struct dependent){.kind = DEPENDENT_MEMBERSHIP,
                                      .object = all[i],
                                      .now = now[k],
                                      .item = member,
                                      .shown = arena_printf(
                                          s->mem, "the membership of %s in publication %s",
                                          member->table != NULL ? shown(s, member) : "the schema",
                                          all[i]->name)});
        }
    }
}

struct dependents restore_find_dependents(const struct restore_spec *r, const struct catalog *then,
                                          const struct catalog *now, struct arena *mem)
{
    struct search s = {r, then, now, mem, {0}};
    struct object *schema = arena_alloc(mem, sizeof *schema);
    struct dependents all;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (!restore_creates(r, then, o))
            continue;
        add_referrers(&s, o->id);
        if (o->table != NULL)
            add_memberships(&s, o);
    }
    for (size_t i = 0; i < s.found.n; i++) {
        if (s.found.items[i].kind == DEPENDENT_OBJECT)
            add_referrers(&s, s.found.items[i].object->id);
    }
    *schema = (struct object){.id = r->schema, .name = catalog_schema_name(then, r->schema)};
    if (r->schema != 0)
        add_memberships(&s, schema);
    all = (struct dependents){arena_alloc(mem, (s.found.n + 1) * sizeof *all.items), s.found.n};
    for (size_t i = 0; i < all.n; i++)
        all.items[i] = s.found.items[i];
    ARRAY_FINI(&s.found);
    return all;
}

/* Printing */

/* Picks the statements of one part from the script of its object. */
struct picker {
    const struct dependent *d;
    const char *comment; /* how its COMMENT statement begins; or NULL */
    const char *state;   /* how the statement ends that disables a trigger; or NULL */
    struct buf sql;
};

static void pick(void *arg, const struct dump_statement *statement)
{
    struct picker *p = arg;
    const struct bytes sql = bytes_str(statement->sql);

    if ((p->d->kind == DEPENDENT_INDEX &&
         statement->index == &p->d->object->table->indexes[p->d->at]) ||
        (p->comment != NULL && bytes_starts(sql, bytes_str(p->comment))) ||
        (p->state != NULL && bytes_starts(sql, bytes_str("ALTER TABLE ")) &&
         sql.len > strlen(p->state) &&
         strcmp(statement->sql + sql.len - strlen(p->state), p->state) == 0))
        buf_printf(&p->sql, "%s;", statement->sql);
}

const char *dependent_sql(const struct dependent *d, const struct dump_options *o)
{
    const struct pg_text_source text = {.catalog = o->catalog, .env = o->env, .mem = o->mem};
    const struct table *t = d->object->table;
    struct dump_options picking = *o;
    struct picker p = {.d = d};
    const char *name;

    switch (d->kind) {
    case DEPENDENT_OBJECT:
    case DEPENDENT_COLUMN:
        return NULL;
    case DEPENDENT_MEMBERSHIP:
        return arena_printf(o->mem, "ALTER PUBLICATION %s ADD %s %s",
                            dump_ident(d->object->name, o->mem),
                            d->item->table != NULL ? "TABLE" : "TABLES IN SCHEMA",
                            d->item->table != NULL ? names_show_full(o->catalog, d->item, o->mem)
                                                   : dump_ident(d->item->name, o->mem));
    case DEPENDENT_DEFAULT:
        return arena_printf(o->mem, "ALTER TABLE ONLY %s ALTER COLUMN %s SET DEFAULT %s",
                            names_show_full(o->catalog, d->object, o->mem),
                            dump_ident(t->columns[d->at].name, o->mem),
                            pg_default_text(&text, t, &t->columns[d->at]));
    case DEPENDENT_CONSTRAINT:
        name = dump_ident(t->constraints[d->at].name, o->mem);
        buf_printf(&p.sql, "ALTER TABLE %s ADD CONSTRAINT %s %s;",
                   names_show_full(o->catalog, d->object, o->mem), name,
                   pg_constraint_text(&text, t, &t->constraints[d->at]));
        p.comment = arena_printf(o->mem, "COMMENT ON CONSTRAINT %s ON ", name);
        break;
    case DEPENDENT_RULE:
        name = dump_ident(rule_name(d->item), o->mem);
        buf_printf(&p.sql, "%s;",
                   (d->item->policy != NULL ? pg_policy_text : pg_trigger_text)(&text, d->item));
        p.comment = arena_printf(o->mem, "COMMENT ON %s %s ON ",
                                 d->item->policy != NULL ? "POLICY" : "TRIGGER", name);
        p.state = d->item->trigger != NULL ? arena_printf(o->mem, " TRIGGER %s", name) : NULL;
        break;
    case DEPENDENT_INDEX:
        break;
    }
    picking.emit = pick;
    picking.arg = &p;
    dump_objects(&picking, &d->object, 1);
    return buf_finish(&p.sql, o->mem);
}
