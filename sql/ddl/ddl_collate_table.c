/* The collations of columns, indexes and partition keys. */
#include "base/arena_array.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/bind.h"
#include "sql/bind/collated.h"
#include "sql/bind/routine.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/partition.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_int.h"
#include "sql/expr/routine_call.h"
#include "sql/parse/parse.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_name.h"
#include "txn/admin/version.h"

static enum status refuse_type(enum sql_type type, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "collations are not supported by type %s", type_called(type).s);
}

enum status ddl_collate(const struct change *c, enum sql_type type, const struct qual_name *name,
                        uint32_t *io_collation, struct err *err)
{
    uint32_t chosen;

    if (name == NULL)
        return ST_OK;
    if (collation_find(c->catalog, c->env->env->path, name, &chosen, err) != ST_OK)
        return ST_REJECT;
    if (!type_is_collatable(type))
        return refuse_type(type, err);
    /* A descriptor can hold a collation only from the version of the corrected rules on. */
    if (text_rules_are_corrected() &&
        (chosen != COLLATION_DEFAULT || *io_collation != COLLATION_NONE || type == TYPE_NAME))
        *io_collation = chosen;
    return ST_OK;
}

/* Indexes */

struct gathering {
    struct index_locale *locales; /* room for INDEX_LOCALES_MAX */
    size_t n;
    bool is_full;
    const struct routine **called; /* room for ROUTINES_MAX; of the present expression, each once */
    size_t n_called;
};

static void gather(struct gathering *g, unsigned collator, uint32_t parts)
{
    struct index_locale l = {collator_locale(collator), collator_version(collator),
                             collator_is_deterministic(collator), parts};
    size_t i = 0;

    while (i < g->n && g->locales[i].locale != l.locale) /* each collator has its own string */
        i++;
    g->is_full |= i == INDEX_LOCALES_MAX;
    if (i < g->n)
        g->locales[i].parts |= parts;
    else if (!g->is_full)
        g->locales[g->n++] = l;
}

static void gather_in_node(void *gathering, const struct bx *e, unsigned level)
{
    const struct routine *r = e->kind == BX_FUNC ? e->func.func->routine : NULL;
    struct gathering *g = gathering;
    size_t i = 0;

    (void)level;
    if (bx_collator(e) != 0)
        gather(g, bx_collator(e), 0);
    if (r == NULL || r->value == NULL)
        return;
    while (i < g->n_called && g->called[i] != r)
        i++;
    if (i == g->n_called && i < ROUTINES_MAX)
        g->called[g->n_called++] = r;
}

/* Which rows have an entry, and with which values, may depend on a collator too. */
static void gather_in_column(struct change *c, const struct table *t, uint16_t column,
                             struct gathering *g)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct expr *e;
    struct bx *bound;

    /* Whoever fills the index reports an expression that cannot be bound. */
    if (t->columns[column].computed_sql == NULL ||
        sql_parse_kept_expr(t->columns[column].computed_sql, c->mem, &e, NULL) != ST_OK ||
        bind_over_row(&opts, t, e, TYPE_UNKNOWN, -1, &bound, NULL) != ST_OK)
        return;
    g->called = arena_alloc(c->mem, ROUTINES_MAX * sizeof *g->called);
    g->n_called = 0;
    bx_walk(bound, gather_in_node, g);
    for (size_t i = 0; i < g->n_called; i++) /* functions may call each other in a cycle */
        bx_walk(g->called[i]->value, gather_in_node, g);
}

/* Returns whether a field of the type, at any depth, takes different texts as equal. */
static bool has_nondeterministic_field(const struct catalog *c, enum sql_type type)
{
    struct uses types = {.lists = true}; /* each once: the paths to it can be countless */
    struct named_collation k;
    bool found = false;

    if (type_is_record(type) && type_user_id(type) != 0)
        uses_add(&types, type_user_id(type));
    for (size_t at = 0; at < types.n && !found; at++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)types.rows[at]);
        size_t n = 0;
        const struct column *fields = o != NULL ? object_columns(o, &n) : NULL;

        for (size_t i = 0; i < n; i++) {
            if (fields[i].hidden)
                continue;
            found |= collation_by_id(c, fields[i].collation, &k) && !k.def.deterministic;
            if (type_is_record(fields[i].type) && type_user_id(fields[i].type) != 0)
                uses_add(&types, type_user_id(fields[i].type));
        }
    }
    uses_fini(&types);
    return found;
}

static enum status collator_of_part(const struct change *c, const struct table *t,
                                    const struct index *ix, size_t part, unsigned *out,
                                    struct err *err)
{
    const struct column *column = &t->columns[ix->parts[part].column];
    uint32_t collation = index_part_collation(t, ix, part);
    bool by_bytes = ix->collations != NULL && (ix->collations->by_bytes >> part & 1) != 0;

    *out = 0;
    if ((index_is_unique(ix) || ix->exclusion != NULL) &&
        has_nondeterministic_field(c->catalog, column->type))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "a unique key cannot have a field with a nondeterministic collation");
    if (collation != COLLATION_NONE && !type_is_collatable(column->type))
        return refuse_type(column->type, err);
    if (collation == COLLATION_CONFLICT)
        return bind_refuse_conflict((struct type_decl){0}, 0, err);
    if (collation_collator(c->catalog, collation, out, err) != ST_OK)
        return ST_REJECT;
    if (by_bytes && !collator_is_deterministic(*out))
        return err_set(
            err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "nondeterministic collations are not supported for pattern operator classes");
    if (by_bytes || index_is_inverted(ix))
        *out = 0;
    return ST_OK;
}

static bool says_nothing(const struct index_collations *all)
{
    static const uint32_t none[CATALOG_KEY_PARTS_MAX];

    return all->n_locales == 0 && all->by_bytes == 0 &&
           memcmp(all->declared, none, sizeof none) == 0;
}

enum status ddl_collate_index(struct change *c, const struct table *t, struct index *io,
                              struct err *err)
{
    struct index_locale locales[INDEX_LOCALES_MAX];
    struct index_collations all =
        io->collations != NULL ? *io->collations : (struct index_collations){0};
    struct gathering g = {.locales = locales};
    unsigned collator;
    enum status st = ST_OK;

    for (size_t i = 0; i < io->n_parts; i++) {
        TRY(collator_of_part(c, t, io, i, &collator, err));
        if (collator != 0)
            gather(&g, collator, UINT32_C(1) << i);
        gather_in_column(c, t, io->parts[i].column, &g);
    }
    if (io->partial)
        gather_in_column(c, t, io->where, &g);
    if (g.is_full)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "an index can use at most %d collations", INDEX_LOCALES_MAX);
    all.locales = ARENA_COPY(c->mem, g.locales, g.n, 1);
    all.n_locales = g.n;
    index_collations_open(&all);
    io->collations =
        says_nothing(&all) ? NULL : memcpy(arena_alloc(c->mem, sizeof all), &all, sizeof all);
out:
    return st;
}

/* Casts that do nothing leave a plain column, which cannot keep a COLLATE below them. */
static const struct qual_name *written_collation(const struct index_column *part,
                                                 const struct column *column)
{
    const struct expr *e = part->expr;

    if (part->collation != NULL || column->computed_sql != NULL)
        return part->collation;
    while (e->kind == EXPR_CAST)
        e = e->cast.arg;
    return e->kind == EXPR_COLLATE ? &e->collate.collation : NULL;
}

enum status ddl_collate_new_index(struct change *c, const struct create_index_stmt *s,
                                  const struct table *t, struct index *io, struct err *err)
{
    struct index_collations *written = arena_zalloc(c->mem, sizeof *written);
    enum status st = ST_OK;

    for (size_t i = 0; i < io->n_parts; i++) {
        const struct index_column *part = &s->columns[i];
        const struct column *column = &t->columns[io->parts[i].column];
        const struct qual_name *name = written_collation(part, column);
        uint32_t collation = column->collation;

        /* Release 0.2.0 ignored COLLATE on other types, and its dumps must load. */
        if (type_is_collatable(column->type) || ddl_checks_bodies(c))
            TRY(ddl_collate(c, column->type, name, &collation, err));
        if (name != NULL)
            written->declared[i] = collation;
        if (part->opclass != NULL && strstr(part->opclass, "_pattern_") != NULL)
            written->by_bytes |= UINT32_C(1) << i;
    }
    /* Until then there are only the basic collations, which all order alike. */
    if (version_allows(txn_cluster_version(c->env->space), FEATURE_COLLATIONS))
        io->collations = written;
    TRY(ddl_collate_index(c, t, io, err));
out:
    return st;
}

/* Whole tables */

enum status ddl_collate_anew(struct building *b, struct err *err)
{
    struct index *first = &b->indexes[0];
    enum status st = ST_OK;

    for (size_t i = 0; i < b->t->n_indexes; i++)
        TRY(ddl_collate_index(b->c, b->t, &b->indexes[i], err));
    if (!index_has_sort_keys(first))
        return ST_OK;
    TRY(ddl_check_room(b->t, err));
    first->primary = b->has_pk = false;
    first->declared_primary = true;
    b->indexes[b->t->n_indexes++] = *first;
    *first = (struct index){.name = "", .primary = true};
out:
    return st;
}

enum status ddl_check_partition_collation(const struct change *c, enum partition_strategy strategy,
                                          uint32_t collation, struct err *err)
{
    unsigned collator;

    if (collation == COLLATION_CONFLICT)
        return bind_refuse_conflict((struct type_decl){0}, 0, err);
    if (collation_collator(c->catalog, collation, &collator, err) != ST_OK)
        return ST_REJECT;
    if (strategy == PARTITION_RANGE ? collator == 0 : collator_is_deterministic(collator))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  strategy == PARTITION_RANGE
                      ? "a range partition key cannot have an ICU collation"
                      : "a partition key cannot have a nondeterministic collation");
    return err_hint(err, "Partition by another column.");
}

enum status ddl_refuse_referenced_collation(const char *column, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "a foreign key cannot refer to column \"%s\" under a nondeterministic collation",
                  column);
    return err_hint(err, "Refer to another key of the table, such as an id.");
}

/* Rows with equal keys must be in one partition. */
static enum status check_partitioning(const struct change *c, const struct table *t,
                                      struct err *err)
{
    const struct partitioning *p = t->partitioning;
    enum status st = ST_OK;

    for (size_t k = 0; k < p->n_columns; k++) {
        uint16_t column = table_column_of_id(t, p->columns[k]);

        TRY(ddl_check_partition_collation(c, p->strategy, t->columns[column].collation, err));
        for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
            for (size_t i = 0; index_is_unique(ix) && i < ix->n_parts; i++) {
                if (ix->parts[i].column == column &&
                    !collator_is_deterministic(index_collator(ix, i)))
                    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                   "a unique index cannot give the partition key a "
                                   "nondeterministic collation");
            }
        }
    }
out:
    return st;
}

static enum status check_indexes(const struct change *c, const struct table *t, struct err *err)
{
    unsigned collator;
    enum status st = ST_OK;

    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        for (size_t i = 0; !index_is_stale(ix) && i < ix->n_parts; i++) {
            TRY(collator_of_part(c, t, ix, i, &collator, err));
            if (collator != index_collator(ix, i) || (collator != 0 && ix->primary)) /* L2 */
                return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                               "this statement cannot give index \"%s\" another collation",
                               ix->name);
        }
    }
out:
    return st;
}

enum status ddl_check_collations(struct change *c, const struct table *t, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    bool has_any = false;
    enum status st = ST_OK;

    for (const struct column *column = t->columns; column < t->columns + t->n_columns; column++) {
        has_any |= !collation_is_basic(column->collation);
        if (column->collation != COLLATION_CONFLICT || column->hidden)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INDETERMINATE_COLLATION,
                      "no collation was derived for column \"%s\" with collatable type %s",
                      column->name, type_called(column->type).s);
        return err_hint(err, "Use the COLLATE clause to set the collation explicitly.");
    }
    for (size_t i = 0; i < t->n_indexes; i++)
        has_any |= t->indexes[i].collations != NULL;
    if (!has_any)
        return ST_OK;
    TRY(cluster_require(c->env->space, FEATURE_COLLATIONS, &how, err));
    TRY(check_indexes(c, t, err));
    if (t->partitioning != NULL)
        TRY(check_partitioning(c, t, err));
out:
    return st;
}
