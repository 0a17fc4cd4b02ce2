/* CREATE TABLE with PARTITION BY or PARTITION OF, and what such tables cannot have. */
#include "sql/ddl/ddl_partition.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_exclusion.h"
#include "sql/ddl/ddl_operator_class.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/index_options.h"
#include "sql/reject.h"

static enum status unsupported(const char *message, const char *hint, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", message);
    return err_hint(err, "%s", hint);
}

enum status ddl_find_parent(struct change *c, const struct create_table_stmt *s,
                            const struct table **out_parent, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    const struct object *o;
    enum status st;

    *out_parent = NULL;
    if (s->partition_by == NULL && s->bound == NULL)
        return ST_OK;
    if (catalog_is_temp(c->schema))
        return unsupported("a temporary table cannot be partitioned or be a partition",
                           "Create a permanent table.", err);
    if (s->bound == NULL)
        return cluster_require(c->env->space, FEATURE_PARTITIONS, &how, err);
    TRY(ddl_check_schema(c->catalog, &s->parent, err));
    TRY(names_check_usage(c->catalog, c->env->env->path, s->parent.schema, err));
    o = ddl_find(c, &s->parent);
    if (o == NULL)
        return names_missing(&s->parent, err);
    if (!ddl_is_free(c))
        TRY(ddl_check_owner(c, o, err));
    if (o->table == NULL || o->table->partitioning == NULL)
        return err_set(err, ST_REJECT,
                       o->table == NULL ? SQLSTATE_WRONG_OBJECT_TYPE
                                        : SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "\"%s\" is not partitioned", o->name);
    *out_parent = o->table;
out:
    return st;
}

/* Columns */

static enum status add_options(struct building *b, const struct column_def *def, struct err *err)
{
    int column = table_column(b->t, def->name.name);
    enum status st = ST_OK;

    if (column < 0)
        return reject_no_column(def->name.name, 0, err);
    for (const struct column_constraint *k = def->constraints;
         k != def->constraints + def->n_constraints; k++) {
        if (k->kind == COLUMN_IDENTITY || k->kind == COLUMN_GENERATED ||
            (k->kind == COLUMN_DEFAULT && b->columns[column].generated_sql != NULL))
            return unsupported("a partition cannot change how a column is generated",
                               "Declare it in the partitioned table.", err);
        TRY(ddl_add_column_option(b, &b->columns[column], k, err));
    }
out:
    return st;
}

enum status ddl_inherit_columns(struct building *b, const struct table *parent,
                                const struct create_table_stmt *s, struct err *err)
{
    const struct table_like like = {.table = s->parent, .parts = LIKE_DEFAULTS | LIKE_GENERATED};
    enum status st;

    b->t->partition_of = parent->id;
    TRY(ddl_like_columns(b, &like, err));
    for (size_t i = 0; i < s->n_columns; i++) {
        for (size_t k = 0; k < i; k++) {
            if (strcmp(s->columns[k].name.name, s->columns[i].name.name) == 0)
                return reject_repeated_column(s->columns[i].name.name, 0, err);
        }
        TRY(add_options(b, &s->columns[i], err));
    }
out:
    return st;
}

/* The key */

struct key_mentions {
    const struct table *table;
    size_t n;
    const char *unknown, *generated; /* names of such columns; or NULL */
};

static void note_mention(void *arg, struct expr_column *e)
{
    struct key_mentions *m = arg;
    const char *name = e->names[e->n_names - 1];
    int column = table_column(m->table, name);

    m->n++;
    if (column < 0)
        m->unknown = name;
    else if (m->table->columns[column].generated_sql != NULL)
        m->generated = name;
}

static enum status add_key_part(struct building *b, const struct create_table_stmt *s,
                                const struct index_column *key, uint32_t *out, struct err *err)
{
    struct expr *e = key->expr;
    uint32_t written = COLLATION_NONE;
    const struct computed_part part = {.expr = e, .options = s->options, .partitions = true};
    struct key_mentions m = {.table = b->t};
    uint16_t column;
    enum status st;

    expr_each_column(e, note_mention, &m);
    if (m.unknown != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                       "column \"%s\" named in partition key does not exist", m.unknown);
    if (m.generated != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "cannot use generated column \"%s\" in partition key", m.generated);
    TRY(ddl_add_computed(b->c, b->t, part, &column, err));
    if (m.n == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "cannot use constant expression as partition key");
    TRY(row_check_key_type(&b->columns[column], err));
    TRY(ddl_collate(b->c, TYPE_TEXT, key->collation, &written, err));
    TRY(ddl_check_partition_collation(b->c, s->partition_by->strategy, written, err));
    if (type_is_record(b->columns[column].type))
        return unsupported("a partition key cannot be of a composite type",
                           "Partition by its fields.", err);
    if (s->partition_by->strategy == PARTITION_HASH && !partition_can_hash(b->columns[column].type))
        return unsupported("hash partitioning is not supported for a key of this type",
                           "Use a number, text, bytea, uuid, boolean, date or time.", err);
    *out = b->columns[column].id;
out:
    return st;
}

const struct table_options *ddl_options_besides_key(const struct create_table_stmt *s,
                                                    struct arena *mem)
{
    struct table_options *rest = arena_zalloc(mem, sizeof *rest);

    rest->items = arena_alloc(mem, (s->options.n + 1) * sizeof *rest->items);
    for (size_t i = 0; i < s->options.n; i++) {
        if (s->partition_by == NULL || strcmp(s->options.items[i].name.name, OPTION_TIME_ZONE) != 0)
            rest->items[rest->n++] = s->options.items[i];
    }
    return rest;
}

enum status ddl_set_partition_key(struct building *b, const struct create_table_stmt *s,
                                  struct err *err)
{
    const struct partition_by *by = s->partition_by;
    uint32_t *columns = arena_alloc(b->c->mem, by->n_columns * sizeof *columns);
    const struct partitioning p = {by->strategy, columns, .n_columns = by->n_columns};
    enum status st = ST_OK;

    if (by->n_columns > CATALOG_KEY_PARTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "cannot partition using more than %d columns", CATALOG_KEY_PARTS_MAX);
    if (by->strategy == PARTITION_LIST && by->n_columns > 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "cannot use \"list\" partition strategy with more than one column");
    for (size_t i = 0; i < by->n_columns; i++) {
        TRY(add_key_part(b, s, &by->columns[i], &columns[i], err));
        TRY(ddl_check_operator_class(by->columns[i].opclass,
                                     b->t->columns[table_column_of_id(b->t, columns[i])].type, true,
                                     err));
    }
    b->t->partitioning = partitioning_with(&p, NULL, 0, b->c->mem);
out:
    return st;
}

/* Every version of a table */

/* PT2: equal keys of a unique index then lie in one partition, whose own index compares them. */
static enum status check_unique(const struct table *t, const struct index *ix, struct err *err)
{
    const char *kind = ix == table_primary_key(t) ? "PRIMARY KEY" : "UNIQUE";

    for (size_t i = 0; i < t->partitioning->n_columns; i++) {
        uint16_t column = table_column_of_id(t, t->partitioning->columns[i]);

        if (t->columns[column].hidden) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "unsupported %s constraint with partition key definition", kind);
            return err_hint(err, "Partition by columns instead of expressions.");
        }
        if (!index_has_part(ix, column)) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "unique constraint on partitioned table must include all partitioning "
                          "columns");
            return err_hint(err, "Add column \"%s\" to the %s constraint of table \"%s\".",
                            t->columns[column].name, kind, t->name);
        }
    }
    return ST_OK;
}

/* Returns the name of a feature that needs the table to have rows, or NULL. */
static const char *row_feature(const struct table *t)
{
    return t->changes               ? "a change stream"
           : t->cache_lease_ns != 0 ? "a cache lease"
           : t->ttl_column != 0     ? "a ttl"
           : t->history_ns != 0     ? "a history setting"
                                    : NULL;
}

enum status ddl_follow_partitioning(struct change *c, struct table *t, struct err *err)
{
    struct index *indexes;
    enum status st;

    if (t->n_levels > 0 || t->has_inner)
        return unsupported("partitioning and interleaving cannot be combined",
                           "Use a plain foreign key instead of INTERLEAVE IN PARENT.", err);
    TRY(ddl_check_published_tree(c, t, err));
    ddl_inherit_references(c, t);
    if (t->partitioning == NULL)
        return ST_OK;
    if (row_feature(t) != NULL)
        return partitioned_refuse(t, row_feature(t), err);
    indexes = arena_alloc(c->mem, t->n_indexes * sizeof *indexes);
    t->indexes = memcpy(indexes, t->indexes, t->n_indexes * sizeof *indexes);
    for (size_t i = table_has_row_id(t); i < t->n_indexes; i++) {
        TRY(ddl_check_exclusion(c, t, &indexes[i], err));
        if (index_is_unique(&indexes[i]))
            TRY(check_unique(t, &indexes[i], err));
        if (indexes[i].link == 0)
            indexes[i].link = indexes[i].id;
    }
out:
    return st;
}
