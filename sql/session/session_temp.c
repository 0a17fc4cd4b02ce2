/*
 * Temporary tables, views and sequences. Their descriptors and rows have keys that only this session has (txn_local_new): so they are
 * a part of its transactions, savepoints and rollback included, and the cluster knows nothing of them.
 */
#include <stdlib.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/names.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/session/explain_change.h"
#include "sql/session/session_int.h"
#include "txn/gateway/local.h"

enum { BUDGET_SHARE = 4 }; /* they spill at one of so many parts of a statement's memory */
#define DEFAULT_TEMP_STORAGE ((size_t)16 << 30)

/* CREATE says so itself. */
static const struct qual_name *made_name(const struct stmt *t, bool *out_temporary,
                                         enum on_commit *out_on_commit)
{
    *out_on_commit = ON_COMMIT_UNSET;
    *out_temporary = false;
    if (t->kind == STMT_CREATE_TABLE) {
        *out_temporary = t->create_table->temporary;
        *out_on_commit = t->create_table->on_commit;
        return &t->create_table->table;
    }
    if (t->kind == STMT_CREATE_TABLE_AS && t->create_as->kind != CREATE_AS_REFRESH) {
        *out_temporary = t->create_as->temporary;
        *out_on_commit = t->create_as->on_commit;
        return &t->create_as->name;
    }
    if (t->kind == STMT_CREATE_SEQUENCE) {
        *out_temporary = t->sequence->temporary;
        return &t->sequence->name;
    }
    if (t->kind == STMT_CREATE_VIEW) {
        *out_temporary = t->view->temporary;
        return &t->view->name;
    }
    return NULL;
}

static bool makes_temp(const struct stmt *t, enum on_commit *out_on_commit)
{
    bool temporary;
    const struct qual_name *name = made_name(t, &temporary, out_on_commit);

    return temporary ||
           (name != NULL && name->schema != NULL && strcmp(name->schema, CATALOG_TEMP_SCHEMA) == 0);
}

/* An unqualified name is created in pg_temp if that is the first schema of the search path. */
static bool path_makes_temp(const struct session *s, const struct stmt *t)
{
    const struct search_path *path = s->env.path;
    const char *first = names_path_schema(s->catalog, path, 0);
    enum on_commit on_commit;
    bool temporary;
    const struct qual_name *name = made_name(t, &temporary, &on_commit);

    for (size_t i = 0; name != NULL && name->schema == NULL && i < path->n; i++) {
        if (strcmp(path->schemas[i], CATALOG_TEMP_SCHEMA) == 0)
            return true;
        if (path->schemas[i] == first)
            break;
    }
    return false;
}

/* So does a view that looks at temporary objects, if only by that. A binding that notes its uses
 * edits the tree, so it gets a copy. Only the original has the positions for an error. */
static enum status looks_at_temp(struct session *s, const struct view_stmt *v, bool *out,
                                 struct err *err)
{
    struct stmt select = {.kind = STMT_SELECT, .select = v->select};
    struct stmt_list copy;
    struct bind_uses uses = {0};
    struct arena mem;
    struct bind_options opts = {.catalog = s->catalog, .env = &s->env, .mem = &mem};
    struct bound bound;
    enum status st;

    arena_init(&mem, s->pool.budget);
    st = bind_stmt(&opts, &select, &bound, err);
    arena_reset(&mem);
    opts.uses = &uses;
    if (st == ST_OK)
        st = sql_parse(bytes_str(deparse_select(v->select, &mem)), &mem, &copy, err);
    if (st == ST_OK)
        st = bind_stmt(&opts, copy.items[0], &bound, err);
    for (size_t i = 0; st == ST_OK && i < uses.n; i++)
        *out |= uses.items[i].object != NULL && catalog_is_temp(uses.items[i].object->id);
    arena_fini(&mem);
    if (*out)
        session_notice(s, SQLSTATE_OK, "NOTICE", "view \"%s\" will be a temporary view",
                       v->name.name);
    return st;
}

/* Returns the lost relation that DROP means by the name, or NULL. */
static const struct lost_temp *lost_by_name(const struct session *s, const struct qual_name *name)
{
    if ((name->schema != NULL && strcmp(name->schema, CATALOG_TEMP_SCHEMA) != 0) ||
        names_find(s->catalog, s->env.path, name) != NULL)
        return NULL;
    return lost_temp_named(s->catalog, name->name);
}

static size_t count_lost(const struct session *s, const struct stmt *stmt)
{
    size_t n = 0;

    if (stmt->kind != STMT_DROP ||
        (stmt->drop->drop != DROP_TABLE && stmt->drop->drop != DROP_VIEW))
        return 0;
    for (size_t i = 0; i < stmt->drop->names.n; i++)
        n += lost_by_name(s, &stmt->drop->names.items[i]) != NULL;
    return n;
}

/* How many of its subjects are temporary, by the catalog at hand; of those that are there. */
static size_t count_temp(const struct session *s, const struct stmt *stmt, size_t *out_all)
{
    struct stmt_subjects subjects = stmt_subjects(stmt);
    size_t n = count_lost(s, stmt);

    *out_all = n;
    for (size_t i = 0; subjects.are_relations && i < subjects.n; i++) {
        bool is_index;
        const struct object *o =
            ddl_find_relation_or_index(s->catalog, s->env.path, &subjects.names[i], &is_index);

        *out_all += o != NULL;
        n += o != NULL && catalog_is_temp(o->id);
    }
    return n;
}

/* A temporary function is always named with its schema. */
static size_t count_temp_functions(const struct function_stmt *f)
{
    size_t n = 0;

    for (size_t i = 0; i < f->n_names; i++) {
        const char *schema = f->names[i].name.schema;

        n += schema != NULL && strcmp(schema, CATALOG_TEMP_SCHEMA) == 0;
    }
    return n;
}

enum status session_is_temp(struct session *s, const struct stmt *stmt, bool *out, struct err *err)
{
    enum on_commit on_commit;
    size_t n, n_temp;
    enum status st = ST_OK;

    *out = makes_temp(stmt, &on_commit) || path_makes_temp(s, stmt);
    if (*out)
        return ST_OK;
    if (on_commit != ON_COMMIT_UNSET)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "ON COMMIT can only be used on temporary tables");
    if (s->local == NULL && stmt->kind != STMT_FUNCTION)
        return ST_OK;
    TRY(session_catalog(s, err));
    if (stmt->kind == STMT_CREATE_VIEW)
        return looks_at_temp(s, stmt->view, out, err);
    n_temp = count_temp(s, stmt, &n);
    if (stmt->kind == STMT_FUNCTION) {
        n_temp = count_temp_functions(stmt->function);
        n = stmt->function->n_names;
    }
    *out = n_temp > 0;
    if (n_temp > 0 && n_temp < n)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "%s of temporary and permanent objects in one statement is not supported",
                       stmt_tag(stmt));
out:
    return st;
}

bool session_asks_temp(const struct session *s, const struct stmt *stmt)
{
    const struct alter_table_stmt *a = stmt->alter_table;
    const struct alter_action *domain;
    bool takes = false;

    if (s->local == NULL)
        return false;
    if (stmt->kind == STMT_ALTER_TYPE) {
        if (stmt->type->change == TYPE_ATTRIBUTES)
            return true;
        domain = stmt->type->action;
        return domain != NULL &&
               (domain->kind == ALTER_ADD_CONSTRAINT || domain->kind == ALTER_SET_NOT_NULL ||
                domain->kind == ALTER_VALIDATE_CONSTRAINT);
    }
    if (stmt->kind == STMT_CREATE_TABLE)
        return stmt->create_table->n_likes > 0;
    if (stmt->kind != STMT_ALTER_TABLE)
        return stmt->kind == STMT_DROP || stmt->kind == STMT_FUNCTION ||
               stmt->kind == STMT_COLLATION;
    for (size_t i = 0; i < a->n_actions; i++)
        takes |= a->actions[i].kind == ALTER_DROP_COLUMN ||
                 a->actions[i].kind == ALTER_DROP_CONSTRAINT || a->actions[i].kind == ALTER_TYPE;
    return takes;
}

enum status session_drops_nothing(struct session *s, const struct stmt *stmt, bool *out,
                                  struct err *err)
{
    const struct drop_stmt *d = stmt->drop;
    const struct index *ix;
    enum status st = ST_OK;

    *out = stmt->kind == STMT_DROP && d->if_exists && drop_kind_is_relation(d->drop);
    if (!*out)
        return ST_OK;
    TRY(session_catalog(s, err));
    *out = count_lost(s, stmt) == 0;
    for (size_t i = 0; i < d->names.n; i++) {
        TRY(names_check_usage(s->catalog, s->env.path, d->names.items[i].schema, err));
        *out &= names_find(s->catalog, s->env.path, &d->names.items[i]) == NULL &&
                names_find_index(s->catalog, s->env.path, &d->names.items[i], &ix) == NULL;
    }
out:
    return st;
}

/* The transaction's catalog, with what there is of temporary objects now. */
static enum status show_temp(struct session *s, struct err *err)
{
    struct catalog *own;
    enum status st = catalog_with_checked_temp(s->catalog, s->local,
                                               (struct temp_check){.known = s->temp_fields},
                                               -++s->n_own_catalogs, &own, err);

    if (st != ST_OK)
        return st;
    session_replace_catalog(s, own);
    s->temp_changed = true;
    return ST_OK;
}

static enum status charge_tenants(void *tenancy, size_t bytes, struct err *err)
{
    return tenancy_charge_temp(tenancy, (int64_t)bytes, err);
}

size_t session_temp_storage(const struct session *s)
{
    return s->db->opts.temp_storage != 0 ? s->db->opts.temp_storage : DEFAULT_TEMP_STORAGE;
}

static enum status open_store(struct session *s, struct err *err)
{
    uint8_t first;
    struct buf key = {0};

    if (s->local !=
        NULL) /* it may have been opened behind the savepoint that the block is back at */
        return catalog_object_by_id(s->catalog, CATALOG_TEMP) != NULL ? ST_OK : show_temp(s, err);
    key_put_id(&key, CATALOG_LOCAL_DATABASE);
    first = key.ptr[0];
    buf_fini(&key);
    s->local = txn_local_new(first, s->pool.budget / BUDGET_SHARE);
    s->local->limits = (struct local_limits){session_temp_storage(s), charge_tenants, &s->tenancy};
    s->temp_rules = text_rules_now();
    if (s->next_temp_id == 0) {
        s->next_temp_id = CATALOG_TEMP + 1;
        s->temp_fields = temp_fields_new();
    }
    txn_use_local(s->txn, s->local);
    return show_temp(s, err);
}

static void note_on_commit(struct session *s, const struct stmt *stmt)
{
    enum on_commit how;
    const struct object *o;

    (void)makes_temp(stmt, &how);
    if (how != ON_COMMIT_DROP && how != ON_COMMIT_DELETE)
        return;
    o = catalog_object(s->catalog, CATALOG_TEMP,
                       stmt->kind == STMT_CREATE_TABLE ? stmt->create_table->table.name
                                                       : stmt->create_as->name.name);
    s->on_commit = xrealloc(s->on_commit, (s->n_on_commit + 1) * sizeof *s->on_commit);
    s->on_commit[s->n_on_commit++] = (struct on_commit_table){o->id, how == ON_COMMIT_DROP};
}

static enum status forget(struct session *s, const struct lost_temp *lost, struct err *err)
{
    enum status st = catalog_delete(s->txn, lost->id, err);

    return st == ST_OK ? catalog_forget(s->txn, lost->id, 0, err) : st;
}

/* Runs the statement. A lost relation goes when it is dropped, or when another takes its name. */
static enum status run_change(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                              struct err *err)
{
    enum on_commit on_commit;
    bool temporary;
    const struct qual_name *made = made_name(stmt, &temporary, &on_commit);
    const struct lost_temp *lost = made != NULL ? lost_temp_named(s->catalog, made->name) : NULL;
    struct drop_stmt drop;
    struct stmt rest = *stmt;
    struct arena mem;
    tstamp ts;
    enum status st = ST_OK;

    if (count_lost(s, stmt) == 0) {
        st = ddl_run(env, stmt, &ts, err);
        return st == ST_OK && lost != NULL && *env->changed ? forget(s, lost, err) : st;
    }
    arena_init(&mem, 0);
    drop = *stmt->drop;
    drop.names = (struct qual_name_list){ARENA_COPY(&mem, drop.names.items, drop.names.n, 0), 0};
    rest.drop = &drop;
    for (size_t i = 0; i < stmt->drop->names.n; i++) {
        lost = lost_by_name(s, &stmt->drop->names.items[i]);
        if (lost != NULL)
            TRY(forget(s, lost, err));
        else
            drop.names.items[drop.names.n++] = stmt->drop->names.items[i];
    }
    if (drop.names.n > 0)
        TRY(ddl_run(env, &rest, &ts, err));
    *env->changed = true;
out:
    arena_fini(&mem);
    return st;
}

static size_t temp_definition_bytes(const struct catalog *c)
{
    size_t bytes = 0;

    for (size_t i = c->n_objects; i-- > 0 && catalog_is_temp(c->objects[i].id);)
        bytes += c->objects[i].row_size;
    return bytes;
}

/* They stay in the node's memory while the session is idle, and in several copies. */
static enum status check_definitions(const struct session *s, size_t bytes_before, struct err *err)
{
    enum { BUDGET_PARTS = 4 };
    const size_t bytes = temp_definition_bytes(s->catalog), max = s->pool.budget / BUDGET_PARTS;

    if (bytes <= bytes_before || bytes <= max || max == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                  "the definitions of temporary objects would exceed the limit of %zu bytes", max);
    return err == NULL ? ST_REJECT : err_hint(err, "Drop some, or use DISCARD TEMP.");
}

static enum status change(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                          struct err *err)
{
    size_t n, bytes_before;
    enum status st = ST_OK;

    TRY(open_store(s, err));
    bytes_before = temp_definition_bytes(s->catalog);
    if (count_temp(s, stmt, &n) <
        n) /* what it needed was dropped just now, and the name means another one */
        return err_set(
            err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema has changed since the statement began");
    session_limit_waits(s);
    env->txn = s->txn;
    env->temp_id = &s->next_temp_id;
    env->temp_catalog = s->catalog;
    *env->changed = false;
    TRY(run_change(s, env, stmt, err));
    s->touched = true;
    if (!*env->changed)
        return ST_OK;
    TRY(show_temp(s, err));
    TRY(check_definitions(s, bytes_before, err));
    note_on_commit(s, stmt);
out:
    return st;
}

enum status session_change_temp(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                                struct err *err)
{
    bool alone = s->txn == NULL;
    enum status st = ST_OK;

    if (alone)
        TRY(session_begin(s, TXN_READ_WRITE, 0, 0, err));
    else
        TRY(session_renew(s, err));
    TRY(change(s, env, stmt, err));
    if (*env->changed) /* at COMMIT cursors are read, or over, before tables go */
        TRY(session_check_unused(s, stmt, err));
    if (alone)
        TRY(session_commit(s, err));
out:
    return session_check_timeout(s, st, err);
}

/* At COMMIT, and DISCARD */

static enum status drop(struct session *s, const struct table *t, struct err *err)
{
    struct qual_name name = {.schema = CATALOG_TEMP_SCHEMA, .name = t->name};
    struct drop_stmt drop = {.drop = DROP_TABLE, .cascade = true, .names = {&name, 1}};
    struct stmt stmt = {.kind = STMT_DROP, .drop = &drop};
    struct func_env as_server = s->env;
    bool changed;
    struct ddl_env env = {.space = s->db->opts.space,
                          .database = s->database,
                          .env = &as_server,
                          .memory = s->pool.budget,
                          .cancel = &s->cancel,
                          .changed = &changed};

    as_server.user = NULL; /* ON COMMIT DROP does not depend on the role at COMMIT */
    return change(s, &env, &stmt, err);
}

static bool is_emptied(const struct session *s, uint32_t id)
{
    for (size_t i = 0; i < s->n_on_commit; i++)
        if (s->on_commit[i].id == id)
            return !s->on_commit[i].drop;
    return false;
}

/* Rows that stay must not refer to others that go at each COMMIT. */
static enum status check_emptied(const struct session *s, struct err *err)
{
    for (size_t i = 0; i < s->n_on_commit; i++) {
        const struct table *t = catalog_table_by_id(s->catalog, s->on_commit[i].id);

        for (size_t k = 0; t != NULL && !s->on_commit[i].drop && k < t->n_references; k++) {
            const struct table *child = catalog_table_by_id(s->catalog, t->references[k].child);

            if (child == NULL || is_emptied(s, child->id)) /* others may have dropped its type */
                continue;
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "unsupported ON COMMIT and foreign key combination");
            return err == NULL ? ST_REJECT
                               : err_detail(err,
                                            "Table \"%s\" references \"%s\", but they do not have "
                                            "the same ON COMMIT setting.",
                                            child->name, t->name);
        }
    }
    return ST_OK;
}

enum status session_end_temp(struct session *s, struct err *err)
{
    size_t n = s->n_on_commit;
    enum status st = ST_OK;

    /* A read of the past does not see them. */
    if (s->txn == NULL || n == 0 || catalog_object_by_id(s->catalog, CATALOG_TEMP) == NULL)
        return ST_OK;
    TRY(check_emptied(s, err));
    s->n_on_commit = 0;
    for (size_t i = 0; i < n; i++) {
        struct on_commit_table o = s->on_commit[i];
        const struct table *t = catalog_table_by_id(s->catalog, o.id);

        if (t == NULL) /* dropped, or never committed: its id does not come again */
            continue;
        s->on_commit[s->n_on_commit++] = o;
        if (st == ST_OK)
            st = o.drop ? drop(s, t, err) : catalog_forget(s->txn, o.id, 0, err);
    }
out:
    return st;
}

static enum status check_nothing_deferred(const struct session *s, struct err *err)
{
    const struct catalog *c = s->catalog;

    for (size_t i = c->n_objects; i-- > 0 && catalog_is_temp(c->objects[i].id);) {
        const struct object *o = &c->objects[i];

        if (o->table != NULL && deferred_has_events(&s->deferred, o->id))
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                           "cannot DROP TABLE \"%s\" because it has pending trigger events",
                           o->name);
    }
    return ST_OK;
}

enum status session_discard_temp(struct session *s, struct err *err)
{
    struct drop_stmt drop = {.drop = DROP_TABLE};
    struct buf start = {0}, end = {0};
    enum status st = ST_OK;

    if (s->local == NULL)
        return ST_OK;
    if (s->txn == NULL) {
        txn_local_free(s->local);
        s->local = NULL;
        s->temp_changed = true;
        return ST_OK;
    }
    TRY(check_nothing_deferred(s, err));
    s->touched = true; /* a silent restart would bring the tables back */
    key_put_id(&start, CATALOG_LOCAL_DATABASE);
    key_put_id(&end, CATALOG_LOCAL_DATABASE + 1);
    TRY(txn_clear_local(s->txn, buf_bytes(&start), buf_bytes(&end), err));
    TRY(show_temp(s, err));
    TRY(session_check_unused(s, &(struct stmt){.kind = STMT_DROP, .drop = &drop}, err));
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}
