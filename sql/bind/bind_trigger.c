/* Triggers in the binder: their conditions, their transition tables, and views as targets. */
#include <stdlib.h>

#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/kept.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/bind/triggers.h"
#include "sql/bind/variables.h"
#include "sql/catalog/partition.h"
#include "sql/func/func_record.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"

const struct func func_transition_rows = {.name = "transition_table",
                                          .n_args = 2,
                                          .args = {TYPE_INT8, TYPE_BOOL},
                                          .result = TYPE_RECORD,
                                          .volatility = FUNC_STABLE,
                                          .gives_rows = true};

static const struct table *table_of(const struct catalog *c, const struct object *relation,
                                    struct arena *mem)
{
    struct table *t;

    if (relation->table != NULL)
        return relation->table;
    t = arena_alloc(mem, sizeof *t);
    *t = (struct table){.id = relation->id,
                        .owner = relation->owner,
                        .acl = relation->acl,
                        .schema = relation->schema,
                        .schema_name = catalog_schema_name(c, relation->schema),
                        .name = relation->name,
                        .columns = relation->view->columns,
                        .n_columns = relation->view->n_columns};
    return t;
}

/* The same, but a view's columns have their domains and collations. */
static const struct table *declared_table_of(const struct bind_options *opts,
                                             const struct object *relation)
{
    struct table *t;

    if (relation->table != NULL)
        return relation->table;
    t = ARENA_COPY(opts->mem, table_of(opts->catalog, relation, opts->mem), 1, 0);
    t->columns = view_declared_columns(opts, relation);
    return t;
}

/* WHEN */

struct condition {
    struct binder b;
    struct bound scratch;
    struct block k;
    const struct table *table;
    struct rte *old, *fresh;
};

static struct rte *add_row(struct condition *c, const char *alias)
{
    struct rte *r = rte_of_table(&c->b, &c->k, c->table, alias);

    r->schema = NULL;
    c->k.query->rtes[c->k.query->n_rtes++] = r;
    scope_add_rte(&c->b, &c->k, r);
    return r;
}

static enum status bind_when(struct condition *c, const struct bind_options *opts,
                             const struct table *t, const struct expr *e, struct bx **out,
                             struct err *err)
{
    *c = (struct condition){
        .b = {.opts = opts, .mem = opts->mem}, .k = {.clause = CLAUSE_TRIGGER}, .table = t};
    c->b.out = &c->scratch;
    c->k.query = query_new(&c->b);
    c->old = add_row(c, "old");
    c->fresh = add_row(c, "new");
    return bind_condition(&c->b, &c->k, e, "WHEN", out, err);
}

/* Replaces the names of columns by their ids, or the other way round. */
struct renaming {
    const struct table *table;
    struct arena *mem;
    bool *named; /* by position; set for the columns that are met */
};

static void name_to_id(void *arg, struct expr_column *e)
{
    const struct renaming *r = arg;
    int column = e->n_names == 2 ? table_column(r->table, e->names[1]) : -1;

    if (column < 0)
        return;
    r->named[column] = true;
    e->names[1] = arena_printf(r->mem, "%u", r->table->columns[column].id);
}

/* A stored bare name is OLD or NEW, even if a column has got that name since. COALESCE keeps ROW()
 * from expanding the star. */
static void spell_as_row(const struct renaming *r, struct expr_column *name)
{
    struct expr *e = (struct expr *)((char *)name - offsetof(struct expr, column)), *row;
    const char *text = arena_printf(r->mem, "COALESCE(%s.*)", name->names[0]);

    if (sql_parse_kept_expr(text, r->mem, &row, NULL) == ST_OK)
        *e = *row;
}

static void id_to_name(void *arg, struct expr_column *e)
{
    const struct table *t = ((const struct renaming *)arg)->table;
    unsigned long id = e->n_names == 2 ? strtoul(e->names[1], NULL, 10) : 0;

    if (e->n_names == 1 && table_column(t, e->names[0]) >= 0) {
        spell_as_row(arg, e);
        return;
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].id == id)
            e->names[1] = t->columns[i].name;
    }
}

enum status bind_trigger_when(const struct bind_options *opts, const struct object *relation,
                              const struct trigger *t, struct bx **out, struct err *err)
{
    struct renaming names = {.table = table_of(opts->catalog, relation, opts->mem),
                             .mem = opts->mem};
    struct condition c;
    struct expr *e;
    enum status st;

    TRY(sql_parse_kept_expr(t->when_sql, opts->mem, &e, err));
    expr_each_column(e, id_to_name, &names);
    TRY(bind_when(&c, opts, names.table, e, out, err));
out:
    return st;
}

const char *trigger_when_as_written(const struct bind_options *opts, const struct object *relation,
                                    const struct trigger *t)
{
    struct renaming names = {.table = table_of(opts->catalog, relation, opts->mem),
                             .mem = opts->mem};
    struct bind_uses uses = {0};
    struct bind_options with_uses = *opts;
    struct condition c;
    struct expr *e;
    struct bx *bound;
    struct err why;

    if (sql_parse_kept_expr(t->when_sql, opts->mem, &e, &why) != ST_OK)
        return kept_unbound(t->when_sql, &why, opts->mem);
    expr_each_column(e, id_to_name, &names);
    with_uses.uses = &uses;
    if (bind_when(&c, &with_uses, names.table, e, &bound, &why) != ST_OK)
        return kept_unbound(deparse_expr(e, opts->mem), &why, opts->mem);
    kept_show_names(opts->catalog, opts->env, &uses, opts->mem);
    return deparse_expr(e, opts->mem);
}

static enum status refuse_reference(const char *message, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION, "%s", message);
}

static enum status check_references(const struct condition *c, const struct trigger *t,
                                    struct err *err)
{
    if (!t->for_each_row && (c->old->asked || c->fresh->asked))
        return refuse_reference("statement trigger's WHEN condition cannot reference column values",
                                err);
    if (c->old->asked && (t->events & TRIGGER_INSERT) != 0)
        return refuse_reference("INSERT trigger's WHEN condition cannot reference OLD values", err);
    if (c->fresh->asked && (t->events & TRIGGER_DELETE) != 0)
        return refuse_reference("DELETE trigger's WHEN condition cannot reference NEW values", err);
    /* A condition on NEW.* may be older than the column, and a dump or restore must keep it. */
    if (!routine_bodies_are_checked(c->b.opts->env))
        return ST_OK;
    for (size_t i = 0; t->timing == TRIGGER_BEFORE && i < c->table->n_columns; i++) {
        if (c->fresh->want[i] && c->table->columns[i].generated_sql != NULL)
            return refuse_reference(
                "BEFORE trigger's WHEN condition cannot reference NEW generated columns", err);
    }
    return ST_OK;
}

enum status bind_new_trigger_when(const struct bind_options *opts, const struct object *relation,
                                  const struct expr *when, struct trigger *io, struct err *err)
{
    const struct table *t = table_of(opts->catalog, relation, opts->mem);
    struct renaming names = {t, opts->mem, arena_zalloc(opts->mem, t->n_columns + 1)};
    uint32_t *ids = arena_alloc(opts->mem, (t->n_columns + 1) * sizeof *ids);
    struct bind_uses uses = {0};
    struct bind_options with_uses = *opts;
    struct condition c;
    struct expr *copy;
    struct bx *bound;
    enum status st;

    TRY(bind_when(&c, opts, t, when, &bound, err));
    TRY(check_references(&c, io, err));
    if (c.b.takes_field) { /* (new).a would break when the column is renamed */
        (void)bind_unsupported(err, when->pos, "a field of a row value in a WHEN condition");
        return err_hint(err, "Write NEW.column or OLD.column.");
    }
    with_uses.uses = &uses;
    TRY(kept_copy(when, opts->mem, &copy, err));
    TRY(bind_when(&c, &with_uses, t, copy, &bound, err));
    kept_settle(&uses, opts->mem);
    expr_each_column(copy, name_to_id, &names);
    io->when_sql = deparse_expr(copy, opts->mem);
    io->when_columns = (struct column_ids){ids, 0};
    for (size_t i = 0; i < t->n_columns; i++) {
        if (names.named[i])
            ids[io->when_columns.n++] = t->columns[i].id;
    }
out:
    return st;
}

enum status trigger_for_partition(const struct trigger *t, const struct table *from,
                                  const struct table *to, struct arena *mem, struct trigger *out,
                                  struct err *err)
{
    struct expr *e;
    enum status st = ST_OK;

    *out = *t;
    out->inherited = true;
    out->columns.items = partition_column_ids(from, t->columns.items, t->columns.n, to, mem);
    out->when_columns.items =
        partition_column_ids(from, t->when_columns.items, t->when_columns.n, to, mem);
    if (t->when_sql == NULL)
        return ST_OK;
    TRY(sql_parse_kept_expr(t->when_sql, mem, &e, err));
    expr_each_column(e, id_to_name, &(struct renaming){.table = from, .mem = mem});
    expr_each_column(e, name_to_id, &(struct renaming){to, mem, arena_alloc(mem, to->n_columns)});
    out->when_sql = deparse_expr(e, mem);
out:
    return st;
}

/* The triggers of a statement */

static void add_events(const struct bind_options *opts, const struct trigger *t,
                       struct bound_triggers *io)
{
    const struct object *function;

    io->old_tables |= t->old_table != NULL ? t->events : 0;
    io->new_tables |= t->new_table != NULL ? t->events : 0;
    if (!t->for_each_row || t->timing != TRIGGER_BEFORE)
        return;
    io->before_row |= t->events;
    /* Another session may have dropped the function of a temporary table's trigger. */
    function = t->function != 0 ? catalog_object_by_id(opts->catalog, t->function) : NULL;
    if (function != NULL && routine_may_query(opts->catalog, function, opts->mem))
        io->before_row_queries |= t->events;
}

/* The row triggers of a partitioned table fire as their copies on its partitions. */
static bool can_fire(const struct object *relation, const struct trigger *t)
{
    return t->state != TRIGGER_DISABLED &&
           !(t->for_each_row && relation->table != NULL && relation->table->partitioning != NULL);
}

enum status bind_triggers(const struct bind_options *opts, const struct object *relation,
                          unsigned events, const struct bound_triggers **out, struct err *err)
{
    struct trigger_list all = triggers_of(opts->catalog, relation->id);
    struct bound_triggers *bound;
    bool wanted = false;
    enum status st = ST_OK;

    *out = NULL;
    for (size_t i = 0; i < all.n; i++) {
        const struct trigger *t = all.items[i]->trigger;

        wanted |= can_fire(relation, t) && (t->events & events) != 0;
    }
    if (!wanted)
        return ST_OK;
    bound = arena_alloc(opts->mem, sizeof *bound);
    *bound =
        (struct bound_triggers){relation, declared_table_of(opts, relation),
                                .items = arena_zalloc(opts->mem, all.n * sizeof *bound->items)};
    for (size_t i = 0; i < all.n; i++) {
        const struct trigger *t = all.items[i]->trigger;

        if (!can_fire(relation, t))
            continue;
        if (t->when_sql != NULL)
            TRY(bind_trigger_when(opts, relation, t, &bound->items[bound->n].when, err));
        bound->items[bound->n++].object = all.items[i];
        add_events(opts, t, bound);
    }
    *out = bound;
out:
    return st;
}

struct assignment {
    const bool *assigned;
    bool found;
};

static void note_assigned(void *arg, const struct bx *e, unsigned level)
{
    struct assignment *a = arg;

    (void)level;
    a->found |= e->kind == BX_VAR && a->assigned[e->var.slot];
}

void triggers_add_generated(const struct bound_triggers *triggers, const struct table_rules *rules,
                            bool *io)
{
    for (size_t i = 0; i < rules->n_generated; i++) {
        /* A BEFORE trigger may change any column. */
        struct assignment a = {io, (triggers->before_row & TRIGGER_UPDATE) != 0};

        bx_walk(rules->generated[i].value, note_assigned, &a);
        io[rules->generated[i].column] |= a.found;
    }
}

unsigned dml_events(const struct dml *d)
{
    static const unsigned merging[] = {[MERGE_NOTHING] = 0,
                                       [MERGE_UPDATE] = TRIGGER_UPDATE,
                                       [MERGE_DELETE] = TRIGGER_DELETE,
                                       [MERGE_INSERT] = TRIGGER_INSERT};
    unsigned events = d->kind == DML_INSERT   ? TRIGGER_INSERT
                      : d->kind == DML_UPDATE ? TRIGGER_UPDATE
                      : d->kind == DML_DELETE ? TRIGGER_DELETE
                                              : 0;

    for (size_t i = 0; i < d->n_actions; i++)
        events |= merging[d->actions[i].act];
    return d->conflict == CONFLICT_UPDATE ? events | TRIGGER_UPDATE : events;
}

struct trigger_search {
    const struct catalog *catalog;
    bool found;
    bool volatile_check; /* a partition's check calls a volatile function */
};

static void note_triggers(void *arg, const struct object *partition)
{
    struct trigger_search *search = arg;
    struct refs refs = {0};

    if (partition->table->n_constraints > 0)
        refs = refs_of(search->catalog, partition);
    search->found = search->found || triggers_of(search->catalog, partition->id).n > 0;
    for (size_t i = 0; i < refs.n; i++) {
        const struct ref *r = &refs.items[i];
        const struct object *f = r->part == PART_CONSTRAINT && r->form == REF_CALL
                                     ? ref_target(search->catalog, partition, r)
                                     : NULL;

        /* A call may also refer to an extension. */
        search->volatile_check |=
            f != NULL && f->function != NULL && f->function->options.volatility == 'v';
    }
}

enum status bind_dml_triggers(struct binder *b, struct dml *d, struct err *err)
{
    const struct catalog *c = b->opts->catalog;
    const struct rte *r = d->query->rtes[0];
    struct bind_options opts = *b->opts;
    struct trigger_search below = {.catalog = c};
    bool *assigned;
    enum status st;

    partition_each(c, d->table, note_triggers, &below);
    d->partition_triggers = below.found;
    if (below.volatile_check) /* it is bound only when a row reaches its partition */
        binder_shared(b)->calls = FUNC_VOLATILE;
    opts.params = NULL;
    TRY(bind_triggers(&opts, catalog_object_by_id(c, d->table->id), dml_events(d), &d->triggers,
                      err));
    if (d->triggers == NULL && !d->partition_triggers)
        return ST_OK;
    binder_shared(b)->interpreted = binder_shared(b)->writes = true;
    d->assigned = assigned = arena_alloc(b->mem, r->n_columns + 1);
    for (size_t i = 0; i < r->n_columns; i++)
        assigned[i] = (r->uses[i] & RIGHT_UPDATE) != 0;
    if (d->triggers != NULL)
        triggers_add_generated(d->triggers, &d->rules, assigned);
out:
    return st;
}

/* INSTEAD OF */

bool view_has_instead(const struct catalog *c, const struct object *view, enum dml_kind kind)
{
    return (trigger_events_of(c, view->id, TRIGGER_INSTEAD) &
            dml_events(&(struct dml){.kind = kind})) != 0;
}

enum status bind_instead_target(struct binder *b, struct block *k, const struct qual_name *name,
                                const char *alias, unsigned rights, struct dml *d, struct err *err)
{
    struct rte *r;
    enum status st;

    TRY(bind_relation(b, k, name, alias, &r, err));
    TRY(bind_note_change(b, &(struct bind_change){r->object, r, rights, NULL, NULL}, name->pos,
                         err));
    d->instead = true;
    d->table = declared_table_of(b->opts, r->object);
    d->name = name->name;
    d->query = k->query;
    d->new_slot = query_slots(k->query, r->n_columns);
    d->columns = arena_alloc(b->mem, (r->n_columns + 1) * sizeof *d->columns);
    for (; d->n_columns < r->n_columns; d->n_columns++) {
        d->columns[d->n_columns] = (uint16_t)d->n_columns;
        r->want[d->n_columns] = true;
    }
    scope_add_rte(b, k, r);
    if (d->kind != DML_DELETE)
        TRY(bind_column_domains(b->opts, d->table, &d->rules, err));
out:
    return st;
}

/* Transition tables */

static bool is_named(const char *name, const struct qual_name *wanted)
{
    return name != NULL && wanted->schema == NULL && strcmp(name, wanted->name) == 0;
}

static struct bx *scan_call(struct binder *b, const struct object *trigger, bool is_new)
{
    struct bx *call = bx_new(b, BX_FUNC, TYPE_RECORD, 0);

    call->func.func = &func_transition_rows;
    call->func.n = 2;
    call->func.args = arena_alloc(b->mem, call->func.n * sizeof *call->func.args);
    call->func.args[0] = bx_const(b, (struct datum){.type = TYPE_INT8, .i = trigger->id}, 0);
    call->func.args[1] = bx_const(b, datum_bool(is_new), 0);
    return call;
}

enum status bind_transition_table(struct binder *b, struct block *k, const struct from_item *item,
                                  struct rte **out, struct err *err)
{
    const struct bind_params *params = b->opts->params;
    const struct object *o =
        params != NULL && params->variables != NULL ? params->variables->trigger : NULL;
    const struct qual_name *name = &item->table.name;
    const struct shape *shape;
    struct bx *call;
    struct rte *r;
    enum status st;

    if (o == NULL ||
        !(is_named(o->trigger->old_table, name) || is_named(o->trigger->new_table, name)))
        return ST_OK;
    call = scan_call(b, o, is_named(o->trigger->new_table, name));
    TRY(shape_of_relation(b, catalog_object_by_id(b->opts->catalog, o->schema), &call->typmod,
                          err));
    shape = shape_of(b, call);
    r = rte_new(b, k, RTE_CALLS, shape->n > 0 ? shape->n : 1);
    r->alias = item->alias.name != NULL ? item->alias.name : name->name;
    r->n_calls = 1;
    r->calls = memcpy(arena_alloc(b->mem, sizeof call), &call, sizeof call);
    r->widths = memcpy(arena_alloc(b->mem, sizeof shape->n), &shape->n, sizeof shape->n);
    r->names[0] = "";
    r->types[0] = TYPE_RECORD;
    r->hidden[0] = shape->n == 0;
    for (size_t i = 0; i < shape->n; i++) {
        const struct record_field *f = &shape->fields[i];

        r->names[i] = arena_strndup(b->mem, (const char *)f->name.ptr, f->name.len);
        r->types[i] = f->value.type;
        r->typmods[i] = f->typmod;
        r->decls[i] = f->decl;
    }
    *out = r;
out:
    return st;
}
