/* The statements that add a dependent to its object again. */
#include "base/text.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/sysviews/virtual_pg.h"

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

static const char *default_sql(const struct dependent *d, const struct pg_text_source *text)
{
    struct table of_view = {.name = d->object->name};
    const struct table *t = d->object->table != NULL ? d->object->table : &of_view;

    if (d->object->domain != NULL)
        return arena_printf(text->mem, "ALTER DOMAIN %s SET DEFAULT %s",
                            names_show_full(text->catalog, d->object, text->mem),
                            pg_domain_default_text(text, d->object->domain));
    of_view.columns = object_columns(d->object, &of_view.n_columns);
    return arena_printf(text->mem, "ALTER %s %s ALTER COLUMN %s SET DEFAULT %s",
                        t == &of_view ? "VIEW" : "TABLE ONLY",
                        names_show_full(text->catalog, d->object, text->mem),
                        dump_ident(t->columns[d->at].name, text->mem),
                        pg_default_text(text, t, &t->columns[d->at]));
}

static const char *attachment_sql(const struct dependent *d, const struct pg_text_source *text)
{
    const struct table *parent = d->now->table, *partition = d->item->table;
    const struct index *above[CATALOG_INDEXES_MAX];
    size_t n = dump_attached_indexes(d->object->table, partition, above);
    struct buf sql = {0};

    buf_printf(&sql, "ALTER TABLE %s ATTACH PARTITION %s %s;",
               names_show_full(text->catalog, d->object, text->mem),
               names_show_full(text->catalog, d->item, text->mem),
               pg_partition_bound_text(text, partition));
    for (size_t i = 0; parent->partitioning != NULL && i < n; i++) {
        const struct index *is =
            parent->id == d->object->id ? table_index_by_id(parent, above[i]->id) : NULL;

        if (is == NULL)
            is = table_index(parent, above[i]->name);
        if (is != NULL && is->link != 0)
            buf_printf(
                &sql, "ALTER INDEX %s ATTACH PARTITION %s;",
                names_show_index(parent, is, text->mem),
                names_show_index(partition, partition_index(partition, above[i]), text->mem));
    }
    return buf_finish(&sql, text->mem);
}

/* The index above it was created ON ONLY its table, because some partition lacks it. */
static void put_index_attachment(const struct dependent *d, const struct pg_text_source *text,
                                 struct buf *out)
{
    const struct table *t = d->object->table, *parent = partition_parent(text->catalog, t);
    const struct index *own = &t->indexes[d->at];

    if (own->parent_link != 0 && d->now->table->partition_of != 0)
        buf_printf(out, "ALTER INDEX IF EXISTS %s ATTACH PARTITION %s;",
                   names_show_index(parent, partition_parent_index(parent, own), text->mem),
                   names_show_index(t, own, text->mem));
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
    case DEPENDENT_LOST:
        return NULL;
    case DEPENDENT_MEMBERSHIP:
        return arena_printf(o->mem, "ALTER PUBLICATION %s ADD %s %s",
                            dump_ident(d->renamed.name, o->mem),
                            d->item->table != NULL ? "TABLE" : "TABLES IN SCHEMA",
                            d->item->table != NULL ? names_show_full(o->catalog, d->item, o->mem)
                                                   : dump_ident(d->item->name, o->mem));
    case DEPENDENT_ATTACHMENT:
        return attachment_sql(d, &text);
    case DEPENDENT_DEFAULT:
        return default_sql(d, &text);
    case DEPENDENT_DOMAIN_CHECK:
        return arena_printf(o->mem, "ALTER DOMAIN %s ADD CONSTRAINT %s %s",
                            names_show_full(o->catalog, d->object, o->mem),
                            dump_ident(d->object->domain->checks[d->at].name, o->mem),
                            pg_domain_check_text(&text, d->object->domain, d->at));
    case DEPENDENT_CONSTRAINT:
        name = dump_ident(t->constraints[d->at].name, o->mem);
        buf_printf(&p.sql, "ALTER TABLE %s ADD CONSTRAINT %s %s;",
                   names_show_full(o->catalog, d->object, o->mem), name,
                   pg_constraint_text(&text, t, &t->constraints[d->at]));
        p.comment = arena_printf(o->mem, "COMMENT ON CONSTRAINT %s ON ", name);
        picking.detach_partitions = false; /* that omits a partition's key to its own tree */
        break;
    case DEPENDENT_RULE:
        name = dump_ident(dependent_rule_name(d->item), o->mem);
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
    if (d->kind == DEPENDENT_INDEX && p.sql.len > 0)
        put_index_attachment(d, &text, &p.sql);
    return buf_finish(&p.sql, o->mem);
}
