/*
 * Applies the placement that a dump carries (sql/catalog/dump_options.h). Each option becomes
 * ordinary statements with their usual privilege checks. They commit together with CREATE TABLE, so
 * a restored table never exists without its residency, and an empty table accepts no row before
 * its residency is in force.
 */
#include "sql/session/session_restore.h"

#include "base/arena_array.h"
#include "placement/core/policy.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/placement.h"
#include "sql/parse/parse.h"
#include "sql/session/session_int.h"

enum { TAG_MAX = 64 };

struct placed_table {
    struct stmt stmt; /* the CREATE TABLE without the options below */
    struct create_table_stmt create;
    struct create_as_stmt view; /* of a materialized one; `create` then has its name and options */
    const struct table_option *own, *inherited, *setup, *parent;
    struct qual_name name; /* with its schema */
    struct arena *mem;
};

static enum status text_of(const char *option, const struct expr *value, struct bytes *out,
                           struct err *err)
{
    if (value == NULL || value->kind != EXPR_CONST || value->konst.value.null ||
        value->konst.value.type != TYPE_UNKNOWN)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "option \"%s\" requires a string", option);
    *out = value->konst.value.s;
    return ST_OK;
}

static enum status policy_of(const char *option, const struct expr *value, struct policy *out,
                             struct err *err)
{
    struct bytes text = {0};
    enum status st = text_of(option, value, &text, err);

    return st == ST_OK ? policy_parse(text, out, err) : st;
}

/* Positions inside an option's value mean nothing in the client's statement. */
static enum status blame_option(enum status st, const char *option, struct err *err)
{
    if (st == ST_REJECT && err != NULL) {
        err->position = 0;
        (void)err_context(err, "option \"%s\"; SET include_placement = off restores without it",
                          option);
    }
    return st;
}

/* Runs `inner` as a part of the client's statement `outer`. */
static enum status run_inside(struct session *s, const struct stmt *outer, struct stmt inner,
                              struct err *err)
{
    char tag[TAG_MAX];

    inner.pos = outer->pos;
    inner.begin = outer->begin;
    inner.len = outer->len;
    return session_ddl(s, &inner, tag, sizeof tag, err);
}

static enum status set_policy(struct session *s, const struct stmt *outer, struct placed_name of,
                              const struct policy *policy, struct err *err)
{
    struct placement_stmt placement = {.of = of, .policy = policy};

    return run_inside(s, outer, (struct stmt){.kind = STMT_PLACEMENT, .placement = &placement},
                      err);
}

static bool database_has(const struct catalog *c, const struct policy *policy)
{
    struct place database = place_of_catalog(c), whose;
    const char *text = place_policy(c, &database, &whose);
    struct policy own;

    return text != NULL && policy_parse(bytes_str(text), &own, NULL) == ST_OK &&
           policy_same(&own, policy);
}

static bool has_option(const struct table_options *all, const char *name)
{
    for (size_t i = 0; i < all->n; i++) {
        if (strcmp(all->items[i].name.name, name) == 0)
            return true;
    }
    return false;
}

/* Without the policy, changes = on has given the table a history that would override it. */
static enum status reset_history(struct session *s, const struct placed_table *t, struct err *err)
{
    struct table_option history = {.name.name = "history"};
    struct alter_action reset = {
        .kind = ALTER_SET_OPTIONS, .resets = true, .options = {&history, 1}};
    struct alter_table_stmt alter = {.table = t->name, .actions = &reset, .n_actions = 1};

    if (!has_option(&t->create.options, "changes") || has_option(&t->create.options, "history"))
        return ST_OK;
    return run_inside(s, &t->stmt, (struct stmt){.kind = STMT_ALTER_TABLE, .alter_table = &alter},
                      err);
}

static enum status set_table_policy(struct session *s, const struct placed_table *t,
                                    struct err *err)
{
    const struct table_option *o = t->own != NULL ? t->own : t->inherited;
    struct policy policy;
    enum status st;

    if (o == NULL)
        return ST_OK;
    st = policy_of(o->name.name, o->value, &policy, err);
    if (st == ST_OK && (o == t->own || !database_has(s->catalog, &policy)))
        st = set_policy(s, &t->stmt, (struct placed_name){PLACED_TABLE, t->name}, &policy, err);
    if (st == ST_OK && policy.history_s != 0)
        st = reset_history(s, t, err);
    return blame_option(st, o->name.name, err);
}

/* Returns the key that the statement adds, if it does nothing else. */
static const struct table_constraint *added_key(const struct stmt *stmt)
{
    const struct alter_action *x = stmt->alter_table->actions;

    if (stmt->alter_table->n_actions != 1 || x->kind != ALTER_ADD_CONSTRAINT ||
        x->constraint.kind == TABLE_CHECK || x->constraint.kind == TABLE_FOREIGN_KEY)
        return NULL;
    return &x->constraint;
}

/* Points a statement of placement_setup at the new table, whatever table it names. */
static enum status retarget(const struct placed_table *t, const struct stmt *stmt, struct err *err)
{
    if (stmt->kind == STMT_CREATE_INDEX)
        stmt->create_index->table = t->name;
    else if (stmt->kind == STMT_ALTER_TABLE && added_key(stmt) != NULL)
        stmt->alter_table->table = t->name;
    else if (stmt->kind == STMT_PLACEMENT && stmt->placement->of.kind == PLACED_TABLE)
        stmt->placement->of.name = t->name;
    else if (stmt->kind == STMT_PLACEMENT && stmt->placement->of.kind == PLACED_INDEX)
        stmt->placement->of.name.schema = t->name.schema;
    else
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "option \"%s\" may only add keys and indexes and set their placement",
                       OPTION_PLACEMENT_SETUP);
    return ST_OK;
}

static enum status parse_setup(const struct placed_table *t, struct stmt_list *out, struct err *err)
{
    struct bytes text = {0};
    enum status st = ST_OK;

    if (t->setup == NULL)
        return ST_OK;
    TRY(text_of(OPTION_PLACEMENT_SETUP, t->setup->value, &text, err));
    TRY(sql_parse(text, t->mem, out, err));
    for (size_t i = 0; i < out->n; i++)
        TRY(retarget(t, out->items[i], err));
out:
    return blame_option(st, OPTION_PLACEMENT_SETUP, err);
}

/* An index may only be placed under its new table. */
static enum status check_placed_index(const struct session *s, const struct placed_table *t,
                                      const struct placed_name *of, struct err *err)
{
    const struct object *o = names_find(s->catalog, s->env.path, &t->name);

    if (of->kind != PLACED_INDEX || (o != NULL && table_index(o->table, of->name.name) != NULL))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "index \"%s\" for table \"%s\" does not exist", of->name.name, t->name.name);
}

static void warn_not_interleaved(struct session *s, const struct placed_table *t, const char *why)
{
    session_notice(s, SQLSTATE_WARNING, "WARNING",
                   "table \"%s\" is restored without its interleaving, because %s",
                   t->create.table.name, why);
}

/* Sets *out to NULL, with a warning, if the parent has not been restored with its key. */
static enum status find_parent(struct session *s, const struct placed_table *t,
                               struct references **out, struct err *err)
{
    struct bytes text = {0};
    struct stmt_list list;
    const struct object *o;
    enum status st = ST_OK;

    TRY(text_of(OPTION_INTERLEAVE_IN_PARENT, t->parent->value, &text, err));
    text = bytes_str(arena_printf(t->mem, "CREATE TABLE t () INTERLEAVE IN PARENT %.*s",
                                  (int)text.len, (const char *)text.ptr));
    TRY(sql_parse(text, t->mem, &list, err));
    *out = list.items[0]->create_table->interleave;
    o = names_find(s->catalog, s->env.path, &(*out)->table);
    if (o == NULL || o->table == NULL || table_primary_key(o->table) == NULL) {
        warn_not_interleaved(s, t, "its parent or the parent's primary key is missing");
        *out = NULL;
    }
out:
    return blame_option(st, OPTION_INTERLEAVE_IN_PARENT, err);
}

/* Moves the primary key from the setup into CREATE TABLE, and leaves out the policies that the
 * table gets from its parent. */
static void interleave(struct placed_table *t, struct references *parent, struct stmt_list *setup)
{
    struct create_table_stmt *create = &t->create;
    size_t n = 0;

    create->interleave = parent;
    create->options.items[create->options.n++] = *t->parent;
    t->own = t->inherited = NULL;
    for (size_t i = 0; i < setup->n; i++) {
        struct stmt *stmt = setup->items[i];

        if (stmt->kind == STMT_ALTER_TABLE && added_key(stmt)->kind == TABLE_PRIMARY_KEY) {
            create->constraints = ARENA_COPY(t->mem, create->constraints, create->n_constraints, 1);
            create->constraints[create->n_constraints++] = *added_key(stmt);
        } else if (stmt->kind != STMT_PLACEMENT || stmt->placement->of.kind != PLACED_TABLE) {
            setup->items[n++] = stmt;
        }
    }
    setup->n = n;
}

static enum status run_create(struct session *s, struct placed_table *t, struct err *err)
{
    struct stmt stmt = t->stmt;

    t->view.options = t->create.options;
    if (stmt.kind == STMT_CREATE_TABLE)
        stmt.create_table = &t->create;
    else
        stmt.create_as = &t->view;
    return run_inside(s, &t->stmt, stmt, err);
}

static enum status create_placed(struct session *s, const void *arg, struct err *err)
{
    struct placed_table copy = *(const struct placed_table *)arg, *t = &copy;
    struct stmt_list setup = {NULL, 0};
    struct references *parent = NULL;
    enum status st;

    TRY(parse_setup(t, &setup, err));
    if (t->parent != NULL)
        TRY(find_parent(s, t, &parent, err));
    if (parent != NULL)
        interleave(t, parent, &setup);
    TRY(run_create(s, t, err));
    for (size_t i = 0; i < setup.n; i++) {
        if (setup.items[i]->kind != STMT_PLACEMENT)
            TRY(blame_option(run_inside(s, &t->stmt, *setup.items[i], err), OPTION_PLACEMENT_SETUP,
                             err));
    }
    TRY(set_table_policy(s, t, err));
    for (size_t i = 0; i < setup.n; i++) {
        if (setup.items[i]->kind != STMT_PLACEMENT)
            continue;
        TRY(check_placed_index(s, t, &setup.items[i]->placement->of, err));
        TRY(blame_option(run_inside(s, &t->stmt, *setup.items[i], err), OPTION_PLACEMENT_SETUP,
                         err));
    }
out:
    return st;
}

static void take_options(struct placed_table *t, const struct table_options *all)
{
    struct table_options *rest = &t->create.options;

    *rest = (struct table_options){arena_alloc(t->mem, all->n * sizeof *all->items), 0};
    for (const struct table_option *o = all->items; o < all->items + all->n; o++) {
        if (strcmp(o->name.name, OPTION_PLACEMENT) == 0)
            t->own = o;
        else if (strcmp(o->name.name, OPTION_INHERITED_PLACEMENT) == 0)
            t->inherited = o;
        else if (strcmp(o->name.name, OPTION_PLACEMENT_SETUP) == 0)
            t->setup = o;
        else if (strcmp(o->name.name, OPTION_INTERLEAVE_IN_PARENT) == 0 &&
                 t->stmt.kind == STMT_CREATE_TABLE)
            t->parent = o;
        else
            rest->items[rest->n++] = *o;
    }
}

/* Sets t->name. Returns false if CREATE TABLE is going to fail or be skipped because of it. */
static bool name_is_free(const struct session *s, struct placed_table *t)
{
    const struct qual_name *name = &t->create.table;
    uint32_t schema = name->schema != NULL  ? catalog_schema(s->catalog, name->schema)
                      : t->create.temporary ? CATALOG_TEMP
                                            : names_creation_schema(s->catalog, s->env.path);

    if (schema == 0)
        return false;
    t->name = (struct qual_name){
        .schema = schema == CATALOG_TEMP
                      ? CATALOG_TEMP_SCHEMA
                      : arena_strdup(t->mem, catalog_schema_name(s->catalog, schema)),
        .name = name->name};
    return !t->create.if_not_exists || catalog_object(s->catalog, schema, name->name) == NULL;
}

static void report_ignored(struct session *s, const char *kind, const char *name)
{
    session_notice(s, SQLSTATE_OK, "NOTICE",
                   "placement of %s \"%s\" is ignored because include_placement is off", kind,
                   name);
}

static enum status create_table(struct session *s, const struct stmt *stmt, struct err *err)
{
    const struct table_options *options =
        stmt->kind == STMT_CREATE_TABLE ? &stmt->create_table->options : &stmt->create_as->options;
    struct arena mem;
    struct placed_table t = {.stmt = *stmt, .mem = &mem};
    bool placed;
    enum status st = ST_OK;

    arena_init(&mem, s->pool.budget);
    if (stmt->kind == STMT_CREATE_TABLE) {
        t.create = *stmt->create_table;
    } else {
        t.view = *stmt->create_as;
        t.create.table = t.view.name;
        t.create.if_not_exists = t.view.if_not_exists;
    }
    take_options(&t, options);
    placed = t.create.options.n < options->n;
    if (placed && !dump_includes_placement(&s->env)) {
        report_ignored(s, "table", t.create.table.name);
        if (t.parent != NULL)
            warn_not_interleaved(s, &t, "include_placement is off");
        placed = false;
    }
    if (placed)
        TRY(session_catalog(s, err));
    st = placed && name_is_free(s, &t) ? session_atomic_ddl(s, create_placed, &t, err)
                                       : run_create(s, &t, err);
out:
    arena_fini(&mem);
    return st;
}

static bool is_column(const struct table *t, const struct index *ix, size_t part, const char *name)
{
    const struct column *c = &t->columns[ix->parts[part].column];

    return name == NULL ? c->computed_sql != NULL : !c->hidden && strcmp(c->name, name) == 0;
}

/* Compares the kind of the index and its columns, but not the text of expressions. */
static bool is_same_index(const struct table *t, const struct index *ix,
                          const struct create_index_stmt *wanted)
{
    bool same = index_is_unique(ix) == wanted->unique && ix->n_parts == wanted->n_columns &&
                ix->partial == (wanted->where != NULL) && ix->n_included == wanted->include.n;

    for (size_t i = 0; same && i < ix->n_parts; i++) {
        const struct expr *e = wanted->columns[i].expr;

        same = is_column(t, ix, ix->exclusion != NULL ? ix->exclusion->declared[i] : i,
                         e->kind == EXPR_COLUMN ? e->column.names[e->column.n_names - 1] : NULL);
    }
    return same;
}

static bool is_same_key(const struct table *t, const struct index *ix,
                        const struct table_constraint *wanted)
{
    bool same = (wanted->kind == TABLE_PRIMARY_KEY ? ix == table_primary_key(t) : ix->constraint) &&
                ix->n_parts == wanted->columns.n && ix->n_included == wanted->include.n;

    if (ix->exclusion != NULL || wanted->exclusion != NULL)
        return ix->exclusion != NULL && wanted->exclusion != NULL &&
               is_same_index(t, ix, wanted->exclusion);
    for (size_t i = 0; same && i < ix->n_parts; i++)
        same = is_column(t, ix, i, wanted->columns.items[i].name);
    return same;
}

/* A restore in one transaction goes on to alter the table, which pending checks would prevent. */
static enum status check_key_now(struct session *s, const struct table *t, const struct index *ix,
                                 struct err *err)
{
    size_t n_set = s->deferred.n_set;
    enum status st;

    if (!ix->deferrable || !deferred_looks_at(&s->deferred, t->id))
        return ST_OK;
    deferred_set(&s->deferred, &(struct reference){.child = t->id, .constraint = ix->id}, false);
    st = session_settle_deferred(s, false, err);
    s->deferred.n_set = n_set;
    return st;
}

/* Runs pg_dump's statement for a key or an index, unless placement_setup has created it. */
static enum status add_index(struct session *s, const struct stmt *stmt, struct err *err)
{
    const struct table_constraint *key = stmt->kind == STMT_ALTER_TABLE ? added_key(stmt) : NULL;
    const char *name = key != NULL ? key->name : stmt->create_index->name;
    const struct object *o;
    const struct index *ix;
    enum status st = session_catalog(s, err);

    if (st != ST_OK)
        return st;
    o = names_find(s->catalog, s->env.path,
                   key != NULL ? &stmt->alter_table->table : &stmt->create_index->table);
    ix = o == NULL || o->table == NULL ? NULL : table_index(o->table, name);
    if (ix == NULL || !(key != NULL ? is_same_key(o->table, ix, key)
                                    : is_same_index(o->table, ix, stmt->create_index)))
        return run_inside(s, stmt, *stmt, err);
    session_notice(s, SQLSTATE_DUPLICATE_TABLE, "NOTICE",
                   "relation \"%s\" already exists, skipping", name);
    return check_key_now(s, o->table, ix, err);
}

enum status session_restore_interleaving(struct session *s, const struct stmt *stmt, bool *out_done,
                                         struct err *err)
{
    const struct alter_action *x =
        stmt->kind == STMT_ALTER_TABLE && stmt->alter_table->n_actions == 1
            ? stmt->alter_table->actions
            : NULL;
    struct alter_action actions[2];
    struct alter_table_stmt validate;
    const struct constraint *k;
    const struct object *o;
    enum status st = ST_OK;

    *out_done = false;
    if (x == NULL || x->kind != ALTER_ADD_CONSTRAINT || x->constraint.kind != TABLE_FOREIGN_KEY ||
        x->constraint.name == NULL || routine_bodies_are_checked(&s->env))
        return ST_OK;
    TRY(session_catalog(s, err));
    o = names_find(s->catalog, s->env.path, &stmt->alter_table->table);
    k = o != NULL && o->table != NULL ? table_constraint(o->table, x->constraint.name) : NULL;
    *out_done = k != NULL && is_awaited_interleaving(k);
    if (!*out_done || x->constraint.options.not_valid)
        return ST_OK;
    actions[0] = actions[1] = *x;
    actions[0].name.name = actions[1].name.name = x->constraint.name;
    actions[0].kind = ALTER_VALIDATE_CONSTRAINT;
    actions[1].kind = ALTER_CONSTRAINT;
    validate = *stmt->alter_table;
    validate.actions = actions;
    validate.n_actions = x->constraint.options.deferrable ? 2 : 1;
    st =
        run_inside(s, stmt, (struct stmt){.kind = STMT_ALTER_TABLE, .alter_table = &validate}, err);
out:
    return st;
}

static enum status place_database(struct session *s, const struct stmt *stmt, struct err *err)
{
    const struct role_stmt *r = stmt->role;
    struct policy policy;
    enum status st;

    if (!dump_includes_placement(&s->env)) {
        report_ignored(s, "database", r->database);
        return ST_OK;
    }
    st = policy_of(OPTION_PLACEMENT, r->setting->values.items[0], &policy, err);
    if (st == ST_OK)
        st = set_policy(s, stmt, (struct placed_name){PLACED_DATABASE, {.name = r->database}},
                        &policy, err);
    return blame_option(st, OPTION_PLACEMENT, err);
}

static bool has_placing_option(const struct table_options *all)
{
    for (size_t i = 0; i < all->n; i++) {
        const char *name = all->items[i].name.name;

        if (strcmp(name, OPTION_PLACEMENT) == 0 || strcmp(name, OPTION_INHERITED_PLACEMENT) == 0 ||
            strcmp(name, OPTION_PLACEMENT_SETUP) == 0 ||
            strcmp(name, OPTION_INTERLEAVE_IN_PARENT) == 0)
            return true;
    }
    return false;
}

bool session_is_restore_ddl(const struct stmt *stmt)
{
    if (stmt->kind == STMT_CREATE_TABLE)
        return has_placing_option(&stmt->create_table->options);
    if (stmt->kind == STMT_CREATE_TABLE_AS) /* a dump's has no rows, and so no count to report */
        return stmt->create_as->kind == CREATE_AS_MATVIEW && stmt->create_as->no_data &&
               has_placing_option(&stmt->create_as->options);
    if (stmt->kind == STMT_CREATE_INDEX)
        return stmt->create_index->name != NULL && stmt->create_index->options.created_with_table;
    if (stmt->kind == STMT_ALTER_TABLE) {
        const struct table_constraint *key = added_key(stmt);

        return key != NULL && key->name != NULL && key->options.created_with_table;
    }
    return stmt->kind == STMT_ROLE && stmt->role->setting != NULL &&
           stmt->role->of == SETTING_OF_DATABASE && stmt->role->setting->set == SET_VALUE &&
           stmt->role->setting->values.n == 1 &&
           strcmp(stmt->role->setting->name, OPTION_PLACEMENT) == 0;
}

enum status session_restore_ddl(struct session *s, const struct stmt *stmt, struct err *err)
{
    if (stmt->kind == STMT_CREATE_TABLE || stmt->kind == STMT_CREATE_TABLE_AS)
        return create_table(s, stmt, err);
    return stmt->kind == STMT_ROLE ? place_database(s, stmt, err) : add_index(s, stmt, err);
}
