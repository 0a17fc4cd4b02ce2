/*
 * ALTER TABLE. All actions of a statement change one private copy of the table, in the order of PostgreSQL's passes; then the
 * rows that are there are asked, or written anew, in the same transaction (ddl_rows.c).
 */
#include "sql/ddl/ddl_alter.h"
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/catalog/oversized.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/roles.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/ddl/ddl_exclusion.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_policy.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/ddl/ddl_trigger.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/types/text_size.h"
#include "sql/types/width.h"

enum status alter_no_column(const struct alter *a, const char *name, struct err *err)
{
    return reject_no_column_of(name, a->b.t->name, 0, err);
}

enum status alter_find_column(const struct alter *a, const char *name, struct column **out,
                              struct err *err)
{
    int c = table_column(a->b.t, name);

    *out = c < 0 ? NULL : &a->b.columns[c];
    return c < 0 ? alter_no_column(a, name, err) : ST_OK;
}

const struct table *alter_table_now(const struct alter *a, uint32_t id)
{
    return id == a->b.t->id ? a->b.t : ddl_latest(a->b.c, catalog_table_by_id(a->b.c->catalog, id));
}

void alter_set_value(struct alter *a, const struct column *c, struct bx *value)
{
    struct new_value *v = &a->values[a->n_values++];

    *v = (struct new_value){c->id, value};
    a->rewrite = true;
}

/* ADD COLUMN */

/* A restore stores these values in every row, which it can do only within the slack. The other
 * half is for their framing. */
static bool may_stay_missing(const struct table *t, const struct datum *added)
{
    size_t width = 0;
    uint64_t text = 0;

    for (size_t i = 0; i <= t->n_columns; i++) {
        const struct datum *v = i < t->n_columns ? t->columns[i].missing : added;

        if (v == NULL)
            continue;
        width += datum_width(v);
        if (text_size_add(v, ROW_TEXT_SLACK, &text, NULL) != ST_OK)
            return false;
    }
    return width <= TXN_VALUE_SLACK_BYTES / 2 && text <= ROW_TEXT_SLACK;
}

/* A domain copies the default of the one that it is created over. */
static bool inherits_code(const struct catalog *catalog, const struct column *c)
{
    const struct object *o = c->domain != 0 ? catalog_object_by_id(catalog, c->domain) : NULL;

    for (; o != NULL && c->default_sql == NULL && c->identity == IDENTITY_NONE;
         o = o->domain->over != 0 ? catalog_object_by_id(catalog, o->domain->over) : NULL) {
        if (o->owner != 0 && !roles_is_superuser(catalog, o->owner))
            return true;
    }
    return false;
}

enum status alter_eval_default(const struct alter *a, const struct column *c, const struct bx *e,
                               struct eval ev, struct datum *out, struct err *err)
{
    const struct catalog *catalog = a->b.c->catalog;
    struct owner_env as_owner;
    enum status st;

    if (!inherits_code(catalog, c))
        return bx_eval(e, &ev, out, err);
    owner_env_init(&as_owner, catalog, a->b.t, ev.env);
    ev.env = &as_owner.env;
    const struct acting acting = owner_env_enter(&as_owner);
    st = bx_eval(e, &ev, out, err);
    acting_end(acting);
    return st;
}

/* What rows that are there have in a new column: its default as it is now. Only one that differs from row to row makes them be
 * written anew. */
static enum status fill_column(struct alter *a, struct column *c, struct err *err)
{
    struct change *ch = a->b.c;
    struct bind_options opts = {.catalog = ch->catalog, .env = ch->env->env, .mem = ch->mem};
    struct eval ev = {.env = ch->env->env, .mem = ch->mem};
    const char *sql = ddl_new_default(ch, c);
    struct datum *v = arena_alloc(ch->mem, sizeof *v);
    struct expr *e;
    struct bx *bound;
    bool has_used_slack;
    enum status st = ST_OK;

    if (sql == NULL)
        sql = column_default_sql(ch->catalog, c);
    if (sql == NULL)
        return ST_OK;
    TRY(sql_parse_kept_expr(sql, ch->mem, &e, err));
    TRY(bind_value(&opts, e, c->type, c->typmod, &bound, err));
    if (bx_contains(bound, BX_VOLATILE)) {
        alter_set_value(a, c, bound);
        return ST_OK;
    }
    TRY(alter_eval_default(a, c, bound, ev, v, err));
    if (v->null)
        return ST_OK;
    TRY(oversized_is_marked(ch->txn, a->b.t->id, ch->mem, &has_used_slack, err));
    if (has_used_slack || !may_stay_missing(a->b.t, v)) {
        alter_set_value(a, c, bound);
    } else {
        c->missing = v;
        c->since = a->b.t->missing_until = a->old->version + 1;
    }
out:
    return st;
}

enum status alter_bind_check(const struct alter *a, const struct constraint *k, bool *out_used,
                             struct bx **out, struct err *err)
{
    const struct change *c = a->b.c;
    struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct expr *e;
    enum status st = sql_parse_kept_expr(k->check_sql, c->mem, &e, err);

    return st == ST_OK ? bind_check(&opts, a->b.t, e, out_used, out, err) : st;
}

/* Do the checks from number `first` on look at columns that were there before? Those differ from row to row. */
static enum status checks_old_columns(struct alter *a, size_t first, bool *out, struct err *err)
{
    const struct table *t = a->b.t;
    bool *used = arena_alloc(a->b.c->mem, t->n_columns * sizeof *used);
    struct bx *cond;
    enum status st = ST_OK;

    *out = false;
    for (size_t i = first; i < t->n_constraints; i++) {
        TRY(alter_bind_check(a, &t->constraints[i], used, &cond, err));
        for (size_t k = 0; k < t->n_columns; k++)
            *out |= used[k] && t->columns[k].id < a->old->next_column_id;
    }
out:
    return st;
}

static enum status add_column(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct table *t = a->b.t;
    struct column *c = &a->b.columns[t->n_columns];
    size_t n_indexes = t->n_indexes, n_constraints = t->n_constraints;
    bool had_pk = a->b.has_pk, differ;
    struct object changed;
    enum status st = ST_OK;

    if (table_column(t, x->name.name) >= 0) {
        if (!x->if_exists)
            return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_COLUMN,
                           "column \"%s\" of relation \"%s\" already exists", x->name.name,
                           t->name);
        ddl_notice(a->b.c->env, SQLSTATE_DUPLICATE_COLUMN, "NOTICE",
                   "column \"%s\" of relation \"%s\" already exists, skipping", x->name.name,
                   t->name);
        return ST_OK;
    }
    if (t->n_columns >= CATALOG_COLUMNS_MAX - 1)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "tables can have at most %d columns", CATALOG_COLUMNS_MAX - 1);
    TRY(ddl_check_column(t->name, x->column, err));
    TRY(ddl_add_column(&a->b, x->column, err));
    TRY(ddl_add_values(&a->b, x->column, err));
    changed = object_of_table(t);
    TRY(ddl_check_generated_cycle(a->b.c, &changed, err));
    a->rewrite |= c->generated_sql != NULL;
    TRY(fill_column(a, c, err));
    TRY(ddl_add_column_checks(&a->b, x->column, err));
    a->rewrite |= t->n_indexes != n_indexes || a->b.has_pk != had_pk;
    TRY(checks_old_columns(a, n_constraints, &differ, err));
    a->ask |= differ;
    a->ask_one |=
        (c->not_null && c->missing == NULL) || c->domain != 0 || t->n_constraints != n_constraints;
out:
    return st;
}

/* ADD CONSTRAINT, VALIDATE CONSTRAINT */

static enum status add_constraint(struct alter *a, const struct alter_action *x, struct err *err)
{
    enum status st = ST_OK;

    TRY(ddl_add_constraint(&a->b, &x->constraint, err));
    if (x->constraint.kind == TABLE_CHECK)
        a->ask |= !a->b.t->constraints[a->b.t->n_constraints - 1].not_valid;
    else if (x->constraint.kind == TABLE_FOREIGN_KEY)
        a->ask |= !x->constraint.options.not_valid;
    else
        a->rewrite = true;
out:
    return st;
}

/* When it is checked from now on. */
static enum status alter_constraint(struct alter *a, const struct alter_action *x, struct err *err)
{
    const struct constraint *k = table_constraint(a->b.t, x->name.name);
    struct foreign_key *copy;

    if (k == NULL && table_index(a->b.t, x->name.name) == NULL)
        return alter_no_constraint(a, x->name.name, err);
    if (k == NULL || k->foreign == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "constraint \"%s\" of relation \"%s\" is not a foreign key constraint",
                       x->name.name, a->b.t->name);
    copy = arena_alloc(a->b.c->mem, sizeof *copy);
    *copy = *k->foreign;
    copy->deferrable = x->constraint.options.deferrable;
    copy->deferred = x->constraint.options.deferred;
    ((struct constraint *)(uintptr_t)k)->foreign = copy; /* our own */
    return ST_OK;
}

static enum status validate_constraint(struct alter *a, const struct alter_action *x,
                                       struct err *err)
{
    struct table *t = a->b.t;
    const struct constraint *k = table_constraint(t, x->name.name);

    if (k == NULL && table_index(t, x->name.name) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "constraint \"%s\" of relation \"%s\" is not a foreign key or check "
                       "constraint",
                       x->name.name, t->name);
    if (k == NULL)
        return alter_no_constraint(a, x->name.name, err);
    a->ask |= k->not_valid;
    ((struct constraint *)(uintptr_t)k)->not_valid = false; /* our own */
    return ST_OK;
}

/* ALTER COLUMN */

static enum status set_default(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct column *c;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    if (c->identity != IDENTITY_NONE) {
        st = err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                     "column \"%s\" of relation \"%s\" is an identity column", c->name,
                     a->b.t->name);
        return x->kind == ALTER_SET_DEFAULT
                   ? st
                   : err_hint(err, "Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY instead.");
    }
    if (c->generated_sql != NULL) {
        st = err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                     "column \"%s\" of relation \"%s\" is a generated column", c->name,
                     a->b.t->name);
        return x->kind == ALTER_SET_DEFAULT ? st
                                            : err_hint(err, "Use ALTER TABLE ... ALTER COLUMN ... "
                                                            "DROP EXPRESSION instead.");
    }
    if (x->kind == ALTER_DROP_DEFAULT)
        c->default_sql = NULL;
    else
        TRY(ddl_set_default(&a->b, c, x->expr, err));
out:
    return st;
}

/* What has been generated stays. */
static enum status drop_expression(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct column *c;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    if (c->generated_sql == NULL && !x->if_exists)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "column \"%s\" of relation \"%s\" is not a stored generated column", c->name,
                       a->b.t->name);
    if (c->generated_sql == NULL)
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "column \"%s\" of relation \"%s\" is not a stored generated column, skipping",
                   c->name, a->b.t->name);
    c->generated_sql = NULL;
out:
    return st;
}

static enum status set_not_null(struct alter *a, const struct alter_action *x, struct err *err)
{
    bool want = x->kind == ALTER_SET_NOT_NULL;
    const struct index *pk;
    struct column *c;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    pk = table_primary_key(a->b.t);
    if (!want && pk != NULL && index_has_part(pk, (uint16_t)(c - a->b.columns)))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "column \"%s\" is in a primary key", c->name);
    if (!want && a->b.t->replica_identity == REPLICA_INDEX &&
        table_identity_index(a->b.t) != NULL &&
        index_has_part(table_identity_index(a->b.t), (uint16_t)(c - a->b.columns)))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "column \"%s\" is in index used as replica identity", c->name);
    if (!want && c->identity != IDENTITY_NONE)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "column \"%s\" of relation \"%s\" is an identity column", c->name,
                       a->b.t->name);
    a->ask |= want && !c->not_null;
    c->not_null = want;
out:
    return st;
}

/* Foreign keys of new columns come after everything that others add. */
/* What is said of how something is stored has to be there. */
static enum status check_stored(const struct table *t, const struct alter_action *x,
                                struct err *err)
{
    if (x->name.name != NULL && table_column(t, x->name.name) < 0)
        return reject_no_column_of(x->name.name, t->name, 0, err);
    if (x->new_name != NULL && table_index(t, x->new_name) == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "index \"%s\" for table \"%s\" does not exist", x->new_name, t->name);
    return ST_OK;
}

/* A statement that does nothing but set the history is small, and is how a full disk is freed. */
static bool only_sets_history(const struct alter *a, const struct alter_action *x)
{
    return a->b.c->env->txn == NULL && a->s->n_actions == 1 && x->options.n == 1 &&
           strcmp(x->options.items[0].name.name, "history") == 0;
}

static enum status set_options(struct alter *a, const struct alter_action *x, struct err *err)
{
    enum status st = check_stored(a->b.t, x, err);

    if (st == ST_OK && x->sets_replica_identity)
        return ddl_set_replica_identity(a->b.c, a->b.t, x, err);
    if (x->sets_logging && catalog_is_temp(a->b.t->id))
        ddl_notice(a->b.c->env, SQLSTATE_WARNING, "WARNING",
                   "cannot change logged status of table \"%s\" because it is temporary",
                   a->b.t->name);
    if (x->sets_logging)
        ddl_set_unlogged(a->b.c, a->b.t, x->unlogged);
    if (only_sets_history(a, x))
        txn_frees_room(a->b.c->txn);
    if (st == ST_OK)
        st = ddl_set_options(a->b.c, a->b.t, &x->options, x->resets, err);
    if (st == ST_OK && a->b.t->n_levels > 0 && a->b.t->history_ns != 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "table \"%s\" is interleaved and uses the history setting of its parent",
                       a->b.t->name);
    return st != ST_OK ? st : ddl_set_ttl(a->b.t, &x->options, x->resets, err);
}

/* Why it can be no constraint; NULL: it can. */
static const char *why_not(const struct table *t, const struct index *ix)
{
    if (!ix->unique)
        return "is not unique";
    if (ix->partial)
        return "is a partial one";
    for (size_t i = 0; i < ix->n_parts; i++) {
        if (t->columns[ix->parts[i].column].computed_sql != NULL)
            return "contains expressions";
        if (ix->parts[i].dir != KEY_ASC ||
            index_part_collation(t, ix, i) != t->columns[ix->parts[i].column].collation ||
            (ix->collations != NULL && ix->collations->by_bytes != 0))
            return "does not have default sorting behavior";
        for (size_t k = 0; k < i; k++)
            if (ix->parts[k].column == ix->parts[i].column)
                return "has a column twice";
    }
    return NULL;
}

/* Rows go by a hidden id still. */
static enum status be_primary(struct alter *a, struct index *ix, struct err *err)
{
    if (table_primary_key(a->b.t) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "multiple primary keys for table \"%s\" are not allowed", a->b.t->name);
    if (ix->nulls_same)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "primary keys cannot use NULLS NOT DISTINCT indexes");
    ix->declared_primary = true;
    for (size_t i = 0; i < ix->n_parts; i++) {
        struct column *c = &a->b.columns[ix->parts[i].column];

        a->ask |= !c->not_null;
        c->not_null = true;
    }
    return ST_OK;
}

/* An index that is there becomes a constraint, and takes its name. */
static enum status use_index(struct alter *a, const struct alter_action *x, struct err *err)
{
    const struct index *found = table_index(a->b.t, x->new_name);
    struct index *ix = found == NULL ? NULL : &a->b.indexes[found - a->b.t->indexes];
    const char *why = ix == NULL ? NULL : why_not(a->b.t, ix);

    if (ix == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "index \"%s\" does not exist",
                       x->new_name);
    if (ix->constraint || ix->primary || ix->declared_primary || ix->state != INDEX_PUBLIC)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       ix->state == INDEX_PUBLIC
                           ? "index \"%s\" is already associated with a constraint"
                           : "index \"%s\" is not valid",
                       ix->name);
    if (why != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "index \"%s\" %s", ix->name,
                       why);
    if (strcmp(x->name.name, ix->name) != 0) {
        if (index_name_taken(a->b.c, a->b.t, x->name.name) ||
            table_constraint(a->b.t, x->name.name) != NULL)
            return reject_relation_exists(x->name.name, 0, err);
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index \"%s\" to \"%s\"",
                   ix->name, x->name.name);
        ix->name = x->name.name;
    }
    if (ddl_constraint_name_free(a->b.t, ix->name, err) != ST_OK)
        return ST_REJECT;
    ix->constraint = true;
    return x->constraint.kind == TABLE_PRIMARY_KEY ? be_primary(a, ix, err) : ST_OK;
}

static enum status add_references(struct alter *a, const struct alter_action *x, struct err *err)
{
    int column = table_column(a->b.t, x->name.name);
    size_t n = a->b.t->n_constraints;
    enum status st = ST_OK;

    if (column < 0 || a->b.columns[column].id < a->old->next_column_id)
        return ST_OK; /* it was there: IF NOT EXISTS */
    TRY(ddl_add_column_references(&a->b, x->column, err));
    a->ask_one |= a->b.t->n_constraints != n;
out:
    return st;
}

/* All actions */

/* PostgreSQL's order. */
enum pass {
    PASS_DROP,
    PASS_TYPE,
    PASS_COLUMN,
    PASS_CHECK,
    PASS_NOT_NULL,
    PASS_KEY,
    PASS_FOREIGN, /* and defaults */
    PASS_REST,
    PASSES
};

static enum pass pass_of(const struct alter_action *x)
{
    switch (x->kind) {
    case ALTER_DROP_COLUMN:
    case ALTER_DROP_CONSTRAINT:
    case ALTER_DROP_DEFAULT:
    case ALTER_DROP_NOT_NULL:
    case ALTER_DROP_EXPRESSION:
    case ALTER_DROP_IDENTITY:
        return PASS_DROP;
    case ALTER_TYPE:
        return PASS_TYPE;
    case ALTER_ADD_COLUMN:
        return PASS_COLUMN;
    case ALTER_ADD_CONSTRAINT:
        return x->constraint.kind == TABLE_CHECK         ? PASS_CHECK
               : x->constraint.kind == TABLE_FOREIGN_KEY ? PASS_FOREIGN
                                                         : PASS_KEY;
    case ALTER_SET_NOT_NULL:
        return PASS_NOT_NULL;
    case ALTER_SET_DEFAULT:
    case ALTER_ADD_IDENTITY:
        return PASS_FOREIGN;
    case ALTER_SET_IDENTITY:
    case ALTER_SET_OPTIONS:
    case ALTER_ROW_SECURITY:
    case ALTER_TRIGGERS:
    case ALTER_USE_INDEX:
    case ALTER_VALIDATE_CONSTRAINT:
    case ALTER_CONSTRAINT:
    case ALTER_REINDEX:
    case ALTER_RENAME:
    case ALTER_RENAME_COLUMN:
    case ALTER_RENAME_CONSTRAINT:
    case ALTER_ATTACH_PARTITION:
    case ALTER_DETACH_PARTITION:
    case ALTER_ATTACH_INDEX:
        break;
    }
    return PASS_REST;
}

static enum status apply(struct alter *a, const struct alter_action *x, struct err *err)
{
    switch (x->kind) {
    case ALTER_ADD_COLUMN:
        return add_column(a, x, err);
    case ALTER_DROP_COLUMN:
        return alter_drop_column(a, x, err);
    case ALTER_ADD_CONSTRAINT:
        return add_constraint(a, x, err);
    case ALTER_DROP_CONSTRAINT:
        return alter_drop_constraint(a, x, err);
    case ALTER_VALIDATE_CONSTRAINT:
        return validate_constraint(a, x, err);
    case ALTER_CONSTRAINT:
        return alter_constraint(a, x, err);
    case ALTER_SET_DEFAULT:
    case ALTER_DROP_DEFAULT:
        return set_default(a, x, err);
    case ALTER_SET_NOT_NULL:
    case ALTER_DROP_NOT_NULL:
        return set_not_null(a, x, err);
    case ALTER_TYPE:
        return alter_type(a, x, err);
    case ALTER_DROP_EXPRESSION:
        return drop_expression(a, x, err);
    case ALTER_ADD_IDENTITY:
        return alter_add_identity(a, x, err);
    case ALTER_SET_IDENTITY:
        return alter_set_identity(a, x, err);
    case ALTER_DROP_IDENTITY:
        return alter_drop_identity(a, x, err);
    case ALTER_SET_OPTIONS:
        return set_options(a, x, err);
    case ALTER_ROW_SECURITY:
        return ddl_set_row_security(a->b.c, a->b.t, x->row_security, err);
    case ALTER_TRIGGERS:
        return ddl_enable_triggers(a->b.c, a->b.t, x, a->s->table.only, err);
    case ALTER_USE_INDEX:
        return use_index(a, x, err);
    case ALTER_REINDEX:
    case ALTER_RENAME:
    case ALTER_RENAME_COLUMN:
    case ALTER_RENAME_CONSTRAINT:
    case ALTER_ATTACH_PARTITION:
    case ALTER_DETACH_PARTITION:
    case ALTER_ATTACH_INDEX:
        break;
    }
    return reject_at(err, x->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "this ALTER TABLE is not supported");
}

/* The table's copy, with room for what the actions add. */
static void copy_table(struct alter *a, struct change *c)
{
    const struct table *old = a->old;
    const struct table *parent = a->from.parent;
    size_t more = 1 + (parent != NULL ? parent->n_columns + parent->n_constraints : 0);

    for (size_t i = 0; i < a->s->n_actions; i++)
        more += 2 + ddl_exclusion_columns(&a->s->actions[i].constraint) +
                (a->s->actions[i].column != NULL ? a->s->actions[i].column->n_constraints : 0);
    a->b = (struct building){
        .c = c,
        .t = arena_alloc(c->mem, sizeof *a->b.t),
        .columns = arena_alloc(c->mem, (old->n_columns + more) * sizeof *a->b.columns),
        .indexes = arena_zalloc(c->mem, (CATALOG_INDEXES_MAX + 1) * sizeof *a->b.indexes),
        .has_pk = !old->columns[old->indexes[0].parts[0].column].hidden};
    *a->b.t = *old;
    memcpy(a->b.columns, old->columns, old->n_columns * sizeof *a->b.columns);
    memcpy(a->b.indexes, old->indexes, old->n_indexes * sizeof *a->b.indexes);
    a->b.t->columns = a->b.columns;
    a->b.t->indexes = a->b.indexes;
    a->b.t->constraints = ARENA_COPY(c->mem, old->constraints, old->n_constraints, more);
    a->values = arena_alloc(c->mem, (more + 1) * sizeof *a->values);
}

/* What its order is made of: the hidden row id, or a primary key without it. */
static enum status settle_order(struct alter *a, struct err *err)
{
    struct table *t = a->b.t;
    bool hidden = false;
    uint32_t id;
    enum status st = ddl_collate_anew(&a->b, err);

    if (st != ST_OK)
        return st;
    for (size_t i = t->n_columns; i-- > 0;) {
        bool row_id = t->columns[i].hidden && t->columns[i].computed_sql == NULL;

        if (row_id && a->b.has_pk)
            ddl_remove_column(a->b.c, t, i);
        else
            hidden |= row_id;
    }
    if (!a->b.has_pk && !hidden)
        ddl_add_row_id(&a->b);
    st = ddl_take_index_ids(a->b.c, t, t->n_indexes, &id, err);
    for (size_t i = 0; st == ST_OK && i < t->n_indexes; i++)
        a->b.indexes[i].id = id++;
    return st;
}

/* Builds the indexes from number `first` on. */
static enum status fill_inherited(struct alter *a, size_t first, struct err *err)
{
    struct table *t = a->b.t;
    uint32_t id;
    enum status st;

    TRY(ddl_take_index_ids(a->b.c, t, t->n_indexes - first, &id, err));
    for (size_t i = first; i < t->n_indexes; i++)
        a->b.indexes[i].id = id++;
    TRY(ddl_cut_new(a->b.c, a->old, t, err));
    for (size_t i = first; i < t->n_indexes; i++)
        TRY(ddl_fill_all(a->b.c, t, &t->indexes[i], err));
out:
    return st;
}

static size_t count_rules(const struct table *t)
{
    size_t n = t->n_constraints;

    for (size_t i = 0; i < t->n_columns; i++)
        n += t->columns[i].not_null;
    return n;
}

static enum status inherit(struct alter *a, struct err *err)
{
    struct table *t = a->b.t;
    size_t n_indexes = t->n_indexes, n_rules = count_rules(t);
    bool had_pk = a->b.has_pk;
    enum status st;

    TRY(ddl_inherit(&a->b, a->from.parent, a->from.first, err));
    a->ask |= count_rules(t) != n_rules;
    a->rewrite |= a->b.has_pk != had_pk || (t->n_indexes != n_indexes && a->s->n_actions > 0);
    if (!a->rewrite && t->n_indexes != n_indexes)
        TRY(fill_inherited(a, n_indexes, err));
out:
    return st;
}

static enum status ask_rows(struct alter *a, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < a->b.t->n_indexes; i++) /* the type of a part may have changed */
        TRY(ddl_check_exclusion(a->b.c, a->b.t, &a->b.indexes[i], err));
    if (a->rewrite)
        TRY(ddl_absorb_builds(a->b.c, a->b.t, err));
    if (a->rewrite)
        TRY(ddl_check_family(a->b.c, a->old, err));
    if (a->rewrite)
        TRY(settle_order(a, err));
    TRY(ddl_cut_new(a->b.c, a->old, a->b.t, err));
    if (a->rewrite || a->ask || a->ask_one)
        TRY(ddl_ask_rows(a, err));
    for (size_t i = 0; a->rewrite && i < a->b.t->n_columns; i++)
        a->b.columns[i].missing = NULL; /* every row has them now */
out:
    return st;
}

/* What stands under the ids of indexes that are no more. */
static enum status forget_indexes(const struct alter *a, struct err *err)
{
    const struct table *t = a->b.t, *old = a->old;

    for (size_t i = 0; i < old->n_indexes; i++) {
        bool stays = false;
        enum status st = ST_OK;

        for (size_t k = 0; k < t->n_indexes; k++)
            stays |= t->indexes[k].id == old->indexes[i].id;
        if (!stays)
            st = ddl_forget(a->b.c, old, old->indexes[i].id, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static enum status alter(struct change *c, struct alter a, struct err *err)
{
    const struct table *t = a.old;
    const struct alter_table_stmt *s = a.s;
    enum status st = ST_OK;

    TRY(ddl_check_no_events(c, t, "ALTER TABLE", err));
    TRY(ddl_check_not_rewritten(c, t, err));
    copy_table(&a, c);
    for (size_t i = 0; i < s->n_actions; i++) {
        if (s->actions[i].kind == ALTER_TYPE)
            TRY(alter_type_check(&a, &s->actions[i], err));
    }
    for (enum pass pass = PASS_DROP; pass < PASSES; pass++) {
        for (size_t i = 0; i < s->n_actions; i++) {
            if (pass_of(&s->actions[i]) == pass)
                TRY(apply(&a, &s->actions[i], err));
            if (pass == PASS_FOREIGN && s->actions[i].kind == ALTER_ADD_COLUMN)
                TRY(add_references(&a, &s->actions[i], err));
        }
        if (pass == PASS_TYPE)
            TRY(alter_types_end(&a, err));
    }
    if (a.from.parent != NULL)
        TRY(inherit(&a, err));
    if (a.rows_left != NULL && s->actions[0].kind == ALTER_TYPE) {
        TRY(alter_rewrite_by_job(&a, err));
        if (c->job != 0)
            return ST_OK;
        a.rows_left = NULL;
    }
    TRY(ask_rows(&a, err));
    TRY(ddl_put_sequences(c, err));
    TRY(forget_indexes(&a, err));
    TRY(ddl_tell_parents(c, t, a.b.t, err));
    TRY(put_table(c, a.b.t, err));
    for (const struct alter_action *x = a.s->actions; x < a.s->actions + a.s->n_actions; x++) {
        if (x->kind == ALTER_USE_INDEX)
            TRY(ddl_follow_index_names(
                c, (struct index_move){t->schema, t->id, x->new_name, NULL, x->name.name}, err));
    }
out:
    return st;
}

enum status ddl_alter_actions(struct change *c, const struct table *t,
                              const struct alter_table_stmt *s, size_t *io_rows_left,
                              struct err *err)
{
    return alter(c, (struct alter){.old = t, .s = s, .rows_left = io_rows_left}, err);
}

enum status ddl_alter_unlocked(struct change *c, const struct table *t,
                               const struct alter_table_stmt *s, struct err *err)
{
    return alter(c, (struct alter){.old = t, .s = s, .unlocked = true}, err);
}

enum status ddl_alter_inheriting(struct change *c, const struct table *t,
                                 const struct alter_table_stmt *s, struct inheritance from,
                                 struct err *err)
{
    return alter(c, (struct alter){.old = t, .s = s, .from = from}, err);
}

enum status ddl_rewrite_rows(struct change *c, const struct table *t, struct err *err)
{
    static const struct alter_table_stmt no_actions;

    return alter(c, (struct alter){.old = t, .s = &no_actions, .rewrite = true}, err);
}
