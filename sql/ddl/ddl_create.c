/* CREATE TABLE. */
#include <stdio.h>

#include "base/check.h"
#include "sql/bind/kept.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_declared.h"
#include "sql/ddl/ddl_exclusion.h"
#include "sql/ddl/ddl_index_layout.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/ddl_trigger.h"
#include "sql/parse/ast_walk.h"
#include "sql/reject.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_name.h"

static enum status check_key_columns(const struct building *b, const struct key_def *def,
                                     struct index_part *out, struct err *err)
{
    const struct ident_list *names = &def->columns;
    /* Release 0.2.0 could add such a constraint, so its restore must work. */
    bool may_repeat = !ddl_checks_bodies(b->c);

    for (size_t i = 0; i < names->n; i++) {
        int col = table_column(b->t, names->items[i].name);

        if (col < 0)
            return reject_at(err, names->items[i].pos, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" named in key does not exist", names->items[i].name);
        for (size_t j = 0; j < i; j++) {
            if (out[j].column == col && !may_repeat)
                return reject_at(err, names->items[i].pos, SQLSTATE_DUPLICATE_COLUMN,
                                 "column \"%s\" appears twice in %s constraint",
                                 names->items[i].name, def->primary ? "primary key" : "unique");
        }
        if (row_check_key_type(&b->t->columns[col], err) != ST_OK)
            return err_position(err, names->items[i].pos);
        out[i] = (struct index_part){(uint16_t)col, KEY_ASC};
    }
    return ST_OK;
}

static enum status check_one_key(const struct building *b, bool primary, int pos, struct err *err)
{
    if (!primary || (!b->has_pk && table_primary_key(b->t) == NULL))
        return ST_OK;
    return reject_at(err, pos, SQLSTATE_INVALID_TABLE_DEFINITION,
                     "multiple primary keys for table \"%s\" are not allowed", b->t->name);
}

static enum status included_columns(const struct building *b, const struct ident_list *names,
                                    const uint16_t **out, struct err *err)
{
    uint16_t *included = arena_alloc(b->c->mem, (names->n + 1) * sizeof *included);

    for (size_t i = 0; i < names->n; i++) {
        int column = table_column(b->t, names->items[i].name);

        if (column < 0)
            return reject_at(err, names->items[i].pos, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" named in key does not exist", names->items[i].name);
        included[i] = (uint16_t)column;
    }
    *out = included;
    return ST_OK;
}

static enum status name_key(const struct building *b, const struct key_def *def, const char **out,
                            struct err *err)
{
    struct arena *mem = b->c->mem;
    struct ident items[CATALOG_KEY_PARTS_MAX];
    struct ident_list all = {items, def->columns.n + def->include.n};

    for (size_t i = 0; i < all.n; i++)
        items[i] =
            i < def->columns.n ? def->columns.items[i] : def->include.items[i - def->columns.n];
    if (def->name == NULL)
        *out =
            free_index_name(b->c, b->t, b->t->name, def->primary ? NULL : joined_names(mem, &all),
                            def->primary ? "pkey" : "key");
    else if (index_name_taken(b->c, b->t, def->name))
        return reject_relation_exists(def->name, 0, err);
    else
        *out = def->name;
    return def->name == NULL ? ST_OK : ddl_constraint_name_free(b->t, def->name, err);
}

enum status ddl_add_key(struct building *b, const struct key_def *def, struct err *err)
{
    size_t n = def->columns.n;
    struct index_part *parts = arena_alloc(b->c->mem, (n + 1) * sizeof *parts);
    bool late = def->options->deferrable;
    const uint16_t *included = NULL;
    const char *name = NULL;
    struct index ix;
    enum status st = ST_OK;

    TRY(ddl_check_options("UNIQUE", def->options, err));
    if (n + def->include.n > CATALOG_KEY_PARTS_MAX)
        return reject_at(err, def->pos, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "an index may have at most %d columns", CATALOG_KEY_PARTS_MAX);
    if (b->t->version == 0) /* a new table */
        TRY(check_one_key(b, def->primary, def->pos, err));
    TRY(check_key_columns(b, def, parts, err));
    TRY(check_one_key(b, def->primary, def->pos, err));
    TRY(included_columns(b, &def->include, &included, err));
    TRY(name_key(b, def, &name, err));
    ix = (struct index){.name = name,
                        .unique = !late,
                        .deferrable = late,
                        .deferred = def->options->deferred,
                        .constraint = true,
                        .state = INDEX_PUBLIC,
                        .parts = parts,
                        .n_parts = n,
                        .nulls_same = def->options->nulls_same,
                        .included = included,
                        .n_included = def->include.n};
    TRY(ddl_collate_index(b->c, b->t, &ix, err));
    TRY(ddl_declare_index_options(b->c, &ix, def->options->storage, err));
    /* The primary key is index 0 whatever came before it in the text. Rows cannot go by a deferrable
     * one, nor by sort keys (L2). */
    ix.primary = def->primary && !late && !index_has_sort_keys(&ix);
    ix.declared_primary = def->primary && !ix.primary;
    if (!ix.primary)
        TRY(ddl_check_room(b->t, err));
    b->has_pk |= ix.primary;
    b->indexes[ix.primary ? 0 : b->t->n_indexes++] = ix;
    for (size_t i = 0; def->primary && i < n; i++)
        b->columns[parts[i].column].not_null = true;
out:
    return st;
}

enum status ddl_set_default(struct building *b, struct column *c, struct expr *e, struct err *err)
{
    struct bind_options opts = ddl_storing_options(b->c, b->c->named);

    if (expr_names_column(e, NULL))
        return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot use column reference in DEFAULT expression");
    if (e->kind == EXPR_CONST && e->konst.value.null && c->domain == 0) { /* as in PostgreSQL */
        c->default_sql = NULL;
        return ST_OK;
    }
    return kept_value(&opts, e, c->type, c->typmod, &c->default_sql, err);
}

/* What is said of one column must go together. */
enum status ddl_check_column(const char *table, const struct column_def *def, struct err *err)
{
    enum sql_type type;
    bool serial = ddl_serial_type(&def->type, &type);
    enum column_constraint_kind said = serial ? COLUMN_NOT_NULL : COLUMN_DEFAULT;
    size_t n_defaults = serial, n_generated = 0, n_identities = 0;
    const char *why = NULL;

    for (size_t i = 0; i < def->n_constraints; i++) {
        const struct column_constraint *k = &def->constraints[i];
        bool null =
            k->kind == COLUMN_NULL || k->kind == COLUMN_NOT_NULL || k->kind == COLUMN_IDENTITY;

        n_defaults += k->kind == COLUMN_DEFAULT;
        n_generated += k->kind == COLUMN_GENERATED;
        n_identities += k->kind == COLUMN_IDENTITY;
        if (null && said != COLUMN_DEFAULT && (said == COLUMN_NULL) != (k->kind == COLUMN_NULL))
            why = "conflicting NULL/NOT NULL declarations";
        else if (n_defaults > 1)
            why = "multiple default values specified";
        else if (n_generated > 1)
            why = "multiple generation clauses specified";
        else if (n_identities > 1)
            why = "multiple identity specifications";
        else if (n_defaults > 0 && n_identities > 0)
            why = "both default and identity specified";
        else if (n_identities > 0 && n_generated > 0)
            why = "both identity and generation expression specified";
        else if (n_defaults > 0 && n_generated > 0)
            why = "both default and generation expression specified";
        if (why != NULL)
            return reject_at(err, serial ? 0 : k->pos, SQLSTATE_SYNTAX_ERROR,
                             "%s for column \"%s\" of table \"%s\"", why, def->name.name, table);
        said = null ? k->kind : said;
    }
    return ST_OK;
}

enum status ddl_add_column_option(struct building *b, struct column *c,
                                  const struct column_constraint *k, struct err *err)
{
    struct ident id = {c->name, k->pos};
    struct ident_list one = {&id, 1};

    switch (k->kind) {
    case COLUMN_NOT_NULL:
        c->not_null = true;
        return ST_OK;
    case COLUMN_NULL:
        return ST_OK;
    case COLUMN_GENERATED:
        c->generated_sql = ""; /* until ddl_add_values(); no other may be generated from it */
        return ST_OK;
    case COLUMN_IDENTITY:
        c->identity = k->always ? IDENTITY_ALWAYS : IDENTITY_BY_DEFAULT;
        c->not_null = true;
        return ST_OK;
    case COLUMN_DEFAULT:
        return ST_OK; /* ddl_add_values() */
    case COLUMN_PRIMARY_KEY:
    case COLUMN_UNIQUE:
        return ddl_add_key(
            b,
            &(struct key_def){
                k->kind == COLUMN_PRIMARY_KEY, k->name, one, {NULL, 0}, &k->options, k->pos},
            err);
    case COLUMN_CHECK:
        return ST_OK; /* ddl_add_column_checks() */
    case COLUMN_REFERENCES:
        return ST_OK; /* ddl_add_column_references() */
    }
    return ST_OK;
}

enum status ddl_column_type(const struct change *c, const struct type_name *name,
                            struct column *out, struct err *err)
{
    struct named_type t;
    enum status st = names_type(c->catalog, c->env->env->path, name, &t, err);

    if (st == ST_OK)
        st = names_check_column_type(out->name != NULL ? out->name : "?", t.type, err);
    if (st == ST_OK)
        st = ddl_check_type_usage(c, named_type_declared(&t), err);
    if (st != ST_OK)
        return st;
    out->type = t.type;
    out->typmod = t.typmod;
    out->domain = t.domain;
    out->domain_items = t.domain_items;
    out->collation = t.collation;
    return ST_OK;
}

enum status ddl_add_column(struct building *b, const struct column_def *def, struct err *err)
{
    struct column *c = &b->columns[b->t->n_columns];
    enum status st = ST_OK;

    if (table_column(b->t, def->name.name) >= 0)
        return reject_repeated_column(def->name.name, def->name.pos, err);
    *c = (struct column){.id = b->t->next_column_id++, .name = def->name.name, .typmod = -1};
    if (ddl_serial_type(&def->type, &c->type))
        c->not_null = true;
    else
        TRY(ddl_column_type(b->c, &def->type, c, err));
    if (c->type == TYPE_UNKNOWN)
        return reject_at(err, def->type.pos, SQLSTATE_INVALID_TABLE_DEFINITION,
                         "column \"%s\" has pseudo-type unknown", c->name);
    TRY(ddl_collate(b->c, c->type, def->collation, &c->collation, err));
    b->t->n_columns++;
    for (size_t i = 0; i < def->n_constraints; i++)
        TRY(ddl_add_column_option(b, c, &def->constraints[i], err));
out:
    return st;
}

static enum status check_no_inherit(const struct building *b, const struct constraint_options *o,
                                    struct err *err)
{
    if (!o->no_inherit || (!b->gets_partition_key && b->t->partitioning == NULL))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                  "cannot add NO INHERIT constraint to partitioned table \"%s\"", b->t->name);
    return err_hint(err, "Leave out NO INHERIT, or add the check to single partitions.");
}

enum status ddl_add_constraint(struct building *b, const struct table_constraint *k,
                               struct err *err)
{
    enum status st = ST_OK;

    switch (k->kind) {
    case TABLE_PRIMARY_KEY:
    case TABLE_UNIQUE:
        return ddl_add_key(b,
                           &(struct key_def){k->kind == TABLE_PRIMARY_KEY, k->name, k->columns,
                                             k->include, &k->options, k->pos},
                           err);
    case TABLE_EXCLUDE:
        return ddl_add_exclusion(b, k, err);
    case TABLE_CHECK:
        TRY(ddl_check_options("CHECK", &k->options, err));
        TRY(check_no_inherit(b, &k->options, err));
        return ddl_add_check(b->c, b->t, k->name, k->expr,
                             k->options.not_valid && b->t->version > 0, err);
    case TABLE_FOREIGN_KEY:
        return ddl_add_foreign_key(
            b, &(struct foreign_def){k->name, k->columns, k->references, &k->options, k->pos}, err);
    }
out:
    return st;
}

enum status ddl_add_column_checks(struct building *b, const struct column_def *def, struct err *err)
{
    for (size_t k = 0; k < def->n_constraints; k++) {
        const struct column_constraint *con = &def->constraints[k];
        enum status st;

        if (con->kind != COLUMN_CHECK)
            continue;
        st = check_no_inherit(b, &con->options, err);
        if (st == ST_OK)
            st = ddl_add_check(b->c, b->t, con->name, con->expr, false, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static enum status set_generated(struct building *b, struct column *c, const struct expr *e,
                                 struct err *err)
{
    struct bind_uses uses = {0};
    struct bind_options opts = {.catalog = b->c->catalog, .env = b->c->env->env, .mem = b->c->mem};
    struct expr *copy;
    struct bx *bound;
    enum status st = ST_OK;

    TRY(bind_generated(&opts, b->t, c, e, &bound, err));
    TRY(kept_copy(e, opts.mem, &copy, err));
    opts.uses = &uses;
    TRY(bind_generated(&opts, b->t, c, copy, &bound, err));
    kept_settle(&uses, opts.mem);
    c->generated_sql = ddl_bare_sql(copy, opts.mem);
out:
    return st;
}

enum status ddl_add_values(struct building *b, const struct column_def *def, struct err *err)
{
    struct column *c = &b->columns[table_column(b->t, def->name.name)];
    static const struct sequence_options plain;
    enum sql_type type;
    enum status st = ST_OK;

    if (ddl_serial_type(&def->type, &type))
        TRY(ddl_own_sequence(b->c, b->t, c, &plain, err));
    for (size_t i = 0; i < def->n_constraints; i++) {
        const struct column_constraint *k = &def->constraints[i];

        if (k->kind == COLUMN_IDENTITY)
            TRY(ddl_own_sequence(b->c, b->t, c, &k->sequence, err));
        if (k->kind == COLUMN_DEFAULT)
            TRY(ddl_set_default(b, c, k->expr, err));
        if (k->kind != COLUMN_GENERATED)
            continue;
        TRY(set_generated(b, c, k->expr, err));
    }
out:
    return st;
}

enum status ddl_add_column_references(struct building *b, const struct column_def *def,
                                      struct err *err)
{
    struct ident name = def->name;

    for (size_t i = 0; i < def->n_constraints; i++) {
        const struct column_constraint *k = &def->constraints[i];
        struct foreign_def f = {k->name, {&name, 1}, k->references, &k->options, k->pos};
        enum status st = ST_OK;

        if (k->kind == COLUMN_REFERENCES)
            st = ddl_add_foreign_key(b, &f, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static size_t count_constraints(const struct create_table_stmt *s)
{
    size_t n = s->n_constraints + (s->interleave != NULL);

    for (size_t i = 0; i < s->n_columns; i++)
        n += s->columns[i].n_constraints;
    return n;
}

void ddl_add_row_id(struct building *b)
{
    struct index_part *part = arena_alloc(b->c->mem, sizeof *part);

    b->columns[b->t->n_columns] = (struct column){.id = b->t->next_column_id++,
                                                  .name = "rowid",
                                                  .type = TYPE_BYTEA,
                                                  .typmod = -1,
                                                  .not_null = true,
                                                  .hidden = true};
    *part = (struct index_part){(uint16_t)b->t->n_columns++, KEY_ASC};
    b->indexes[0] = (struct index){.name = free_index_name(b->c, b->t, b->t->name, NULL, "rowid"),
                                   .unique = true,
                                   .primary = true,
                                   .constraint = true,
                                   .state = INDEX_PUBLIC,
                                   .parts = part,
                                   .n_parts = 1};
}

static enum status build(struct building *b, const struct create_table_stmt *s,
                         const struct table *parent, struct err *err)
{
    enum status st = ST_OK;
    bool is_empty;

    b->gets_partition_key = s->partition_by != NULL;
    if (parent != NULL)
        TRY(ddl_inherit_columns(b, parent, s, err));
    for (size_t i = 0, k = 0; parent == NULL && i <= s->n_columns; i++) {
        for (; k < s->n_likes && s->likes[k].n_columns == i; k++)
            TRY(ddl_like_columns(b, &s->likes[k], err));
        if (i < s->n_columns)
            TRY(ddl_add_column(b, &s->columns[i], err));
    }
    /* A check finds tableoid by way of a column, so a table needs one by now. */
    is_empty = b->t->n_columns == 0 && parent == NULL && s->partition_by == NULL;
    if (is_empty)
        ddl_add_row_id(b);
    for (size_t i = 0; i < s->n_columns; i++)
        TRY(ddl_add_values(b, &s->columns[i], err));
    for (size_t i = 0; i < s->n_columns; i++)
        TRY(ddl_add_column_checks(b, &s->columns[i], err));
    for (size_t i = 0; i < s->n_likes; i++)
        TRY(ddl_like_rest(b, &s->likes[i], err));
    for (size_t i = 0; i < s->n_constraints; i++) {
        if (s->constraints[i].kind != TABLE_FOREIGN_KEY)
            TRY(ddl_add_constraint(b, &s->constraints[i], err));
    }
    for (size_t i = 0; i < s->n_columns; i++)
        TRY(ddl_add_column_references(b, &s->columns[i], err));
    for (size_t i = 0; i < s->n_constraints; i++) {
        if (s->constraints[i].kind == TABLE_FOREIGN_KEY)
            TRY(ddl_add_constraint(b, &s->constraints[i], err));
    }
    if (s->partition_by != NULL)
        TRY(ddl_set_partition_key(b, s, err));
    if (parent != NULL)
        TRY(ddl_inherit(b, parent, 0, err));
    if (s->interleave != NULL)
        TRY(ddl_interleave(b, s, err));
    if (!b->has_pk && !is_empty)
        ddl_add_row_id(b);
    TRY(ddl_lay_out_indexes(b, err));
    for (size_t i = 0; i < b->t->n_indexes; i++)
        b->indexes[i].id = b->t->next_index_id++;
out:
    return st;
}

static bool is_named(void *building, struct bytes text)
{
    const struct building *b = building;
    struct qual_name name;

    /* The relations of pg_catalog come before all schemas of the path. */
    return names_split(text, b->c->mem, &name, NULL) == ST_OK &&
           (name.schema != NULL || b->c->named->views->find(NULL, name.name) == NULL) &&
           names_would_find(b->c->named, b->c->env->env->path, &name, b->t);
}

static enum status build_with_own_name(struct building *b, const struct create_table_stmt *s,
                                       const struct table *parent, struct err *err)
{
    const struct func_new_table self = {pg_oid(b->t->id), is_named, b};
    enum status st;

    b->c->func_env.new_table = &self;
    st = build(b, s, parent, err);
    b->c->func_env.new_table = NULL;
    return st;
}

enum status ddl_create_table(struct change *c, const void *stmt, struct err *err)
{
    const struct create_table_stmt *s = stmt;
    struct building b = {.c = c};
    const struct table *parent;
    size_t n_like, n_constraints;
    bool skip;
    enum status st = ST_OK;

    for (size_t i = 0; !s->if_not_exists && i < s->n_columns; i++)
        TRY(ddl_check_column(s->table.name, &s->columns[i], err));
    st = ddl_check_new(c, &s->table, s->if_not_exists, &skip, err);
    if (st != ST_OK && c->schema == 0)
        return err_position(err, s->table.pos);
    TRY(st);
    if (skip)
        return ST_OK;
    for (size_t i = 0; s->if_not_exists && i < s->n_columns; i++)
        TRY(ddl_check_column(s->table.name, &s->columns[i], err));
    TRY(ddl_count_like(c, s, &n_like, &n_constraints, err));
    TRY(ddl_find_parent(c, s, &parent, err));
    n_like += (parent != NULL ? parent->n_columns : 0) +
              (s->partition_by != NULL ? s->partition_by->n_columns : 0);
    for (size_t i = 0; i < s->n_constraints; i++)
        n_like += ddl_exclusion_columns(&s->constraints[i]);
    n_constraints += parent != NULL ? parent->n_constraints : 0;
    if (s->n_columns + n_like > CATALOG_COLUMNS_MAX - 1)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "tables can have at most %d columns", CATALOG_COLUMNS_MAX - 1);
    b.t = arena_zalloc(c->mem, sizeof *b.t);
    b.columns = arena_zalloc(c->mem, (s->n_columns + n_like + 1) * sizeof *b.columns);
    b.indexes = arena_zalloc(c->mem, (CATALOG_INDEXES_MAX + 1) * sizeof *b.indexes);
    b.t->schema = c->schema;
    b.t->owner = c->owner;
    b.t->acl = ddl_new_acl(c, OBJECT_TABLE, c->schema);
    b.t->schema_name = catalog_schema_name(c->catalog, c->schema);
    b.t->name = s->table.name;
    b.t->columns = b.columns;
    b.t->indexes = b.indexes;
    n_constraints += count_constraints(s) + 1;
    b.t->constraints = arena_alloc(c->mem, n_constraints * sizeof *b.t->constraints);
    b.t->n_indexes = 1;
    b.indexes[0].name = ""; /* until the primary key is known */
    b.t->next_column_id = 1;
    b.t->next_index_id = 1;
    TRY(ddl_take_id(c, &b.t->id, err));
    c->changed = true;
    ddl_set_unlogged(c, b.t, s->unlogged);
    TRY(ddl_set_options(c, b.t, ddl_options_besides_key(s, c->mem), false, err));
    TRY(build_with_own_name(&b, s, parent, err));
    TRY(ddl_check_column_types(c, b.t->columns, b.t->n_columns, err)); /* the copied ones */
    ddl_own_indexes(c, b.t);
    TRY(ddl_set_ttl(b.t, &s->options, false, err));
    TRY(ddl_tell_parents(c, NULL, b.t, err));
    TRY(put_table(c, b.t, err));
    TRY(ddl_like_texts(c, s, b.t, err));
    if (parent != NULL) {
        TRY(ddl_add_member(c, parent, b.t, s->bound, err));
        TRY(ddl_inherit_triggers(c, parent, b.t, err));
    }
out:
    return st;
}
