#include "sql/ddl/ddl_exclusion.h"

#include "base/arena_array.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/exclusion.h"
#include "sql/ddl/ddl_extension.h"
#include "sql/reject.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/range.h"
#include "sql/types/type_name.h"

enum operator_rank { RANK_EQUAL, RANK_OVERLAP, RANK_UNEQUAL, RANKS };

static enum operator_rank rank_of(const struct qual_name *op)
{
    return strcmp(op->name, "=") == 0                                   ? RANK_EQUAL
           : strcmp(op->name, "&&") == 0                                ? RANK_OVERLAP
           : strcmp(op->name, "<>") == 0 || strcmp(op->name, "!=") == 0 ? RANK_UNEQUAL
                                                                        : RANKS;
}

static enum status choose_method(const struct create_index_stmt *s, enum exclusion_method *out,
                                 struct err *err)
{
    if (s->method == NULL || strcmp(s->method, "btree") == 0)
        *out = EXCLUSION_BTREE;
    else if (strcmp(s->method, "gist") == 0)
        *out = EXCLUSION_GIST;
    else if (strcmp(s->method, "hash") == 0)
        *out = EXCLUSION_HASH;
    else
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "access method \"%s\" does not support exclusion constraints", s->method);
    return ddl_check_index_method(s, err);
}

/* A dump names the schema of an extension whose type has operators of its own. */
static bool has_operators(const struct catalog *c, const char *schema)
{
    return schema == NULL || strcmp(schema, "pg_catalog") == 0 ||
           extension_is_visible(c, NULL, extension_by_id(CITEXT_MARK_ID), schema) ||
           extension_is_visible(c, NULL, extension_by_id(HSTORE_MARK_ID), schema);
}

static enum status check_operator(const struct catalog *c, const struct exclusion *x,
                                  const struct qual_name *op, struct err *err)
{
    if (!has_operators(c, op->schema))
        return reject_at(err, op->pos, SQLSTATE_UNDEFINED_FUNCTION,
                         "operator does not exist: %s.%s", op->schema, op->name);
    if (rank_of(op) == RANK_EQUAL || (rank_of(op) != RANKS && x->method == EXCLUSION_GIST))
        return ST_OK;
    if (x->method == EXCLUSION_GIST)
        (void)reject_at(err, op->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "operator %s is not supported in exclusion constraints", op->name);
    else
        (void)reject_at(err, op->pos, SQLSTATE_WRONG_OBJECT_TYPE,
                        "access method \"%s\" cannot exclude rows by operator %s",
                        exclusion_method_name(x), op->name);
    return err_hint(err, "Use =, or with USING gist also && and <>.");
}

enum status ddl_sort_exclusion(struct change *c, const struct create_index_stmt *s,
                               struct index *io, const struct create_index_stmt **out,
                               struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    struct create_index_stmt *sorted = ARENA_COPY(c->mem, s, 1, 0);
    struct exclusion *x = arena_zalloc(c->mem, sizeof *x);
    uint8_t n = 0;
    enum status st;

    if (s->n_columns > CATALOG_KEY_PARTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "cannot use more than %d columns in an index", CATALOG_KEY_PARTS_MAX);
    TRY(cluster_require(c->env->space, FEATURE_EXCLUSION_CONSTRAINTS, &how, err));
    TRY(ddl_check_options("EXCLUDE", &s->options, err));
    TRY(choose_method(s, &x->method, err));
    for (size_t i = 0; i < s->n_columns; i++) {
        TRY(check_operator(c->catalog, x, s->columns[i].op, err));
        x->n_equal += rank_of(s->columns[i].op) == RANK_EQUAL;
        x->n_overlap += rank_of(s->columns[i].op) == RANK_OVERLAP;
    }
    sorted->columns = arena_alloc(c->mem, s->n_columns * sizeof *sorted->columns);
    for (enum operator_rank rank = RANK_EQUAL; rank < RANKS; rank++) {
        for (size_t i = 0; i < s->n_columns; i++) {
            if (rank_of(s->columns[i].op) != rank)
                continue;
            x->declared[i] = n;
            sorted->columns[n++] = s->columns[i];
        }
    }
    io->exclusion = x;
    *out = sorted;
out:
    return st;
}

enum status ddl_check_exclusion(const struct change *c, const struct table *t,
                                const struct index *ix, struct err *err)
{
    const struct exclusion *x = ix->exclusion;
    const struct extension *e = exclusion_extension(t, ix);

    if (x == NULL)
        return ST_OK;
    if (t->partitioning != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "exclusion constraints are not supported on partitioned tables");
        return err_hint(err, "Add the constraint to each partition.");
    }
    for (size_t i = 0; i < ix->n_parts; i++) {
        const enum sql_type type = t->columns[ix->parts[i].column].type;

        if (ix->classes[i] == TERMS_NONE &&
            (i < x->n_equal || i >= x->n_equal + x->n_overlap || type_is_range(type)))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "exclusion constraints do not support operator %s for type %s",
                      exclusion_operator(x, i), type_called(type).s);
        return err_hint(err, "They support = and <> for ordered types, and && for range types.");
    }
    if (e == NULL || extension_installed(c->catalog, e) != NULL)
        return ddl_check_extension_use(c, t, e, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                  "only range types have an operator class for access method \"gist\"");
    return err_hint(err, "Run CREATE EXTENSION %s.", e->name);
}

const char *ddl_exclusion_name(struct change *c, const struct table *building,
                               const struct table *t, const struct index *ix)
{
    const char **columns = pg_index_columns(t, ix, c->mem);
    struct ident names[CATALOG_KEY_PARTS_MAX];
    struct ident_list list = {names, ix->n_parts + ix->n_included};

    for (size_t i = 0; i < list.n; i++)
        names[i].name = columns[i < ix->n_parts ? ix->exclusion->declared[i] : i];
    return free_index_name(c, building, t->name, joined_names(c->mem, &list), "excl");
}

enum status ddl_add_exclusion(struct building *b, const struct table_constraint *k, struct err *err)
{
    struct index ix = {.name = k->name,
                       .deferrable = k->options.deferrable,
                       .deferred = k->options.deferred,
                       .constraint = true,
                       .state = INDEX_PUBLIC};
    enum status st;

    TRY(ddl_check_room(b->t, err));
    TRY(ddl_define_index(b->c, k->exclusion, b->t, &ix, err));
    if (k->name == NULL)
        ix.name = ddl_exclusion_name(b->c, b->t, b->t, &ix);
    else if (index_name_taken(b->c, b->t, k->name))
        return reject_relation_exists(k->name, 0, err);
    else
        TRY(ddl_constraint_name_free(b->t, k->name, err));
    b->indexes[b->t->n_indexes++] = ix;
out:
    return st;
}
