/* What functions and types of pg_catalog ask for: definitions as PostgreSQL writes them, names and oids, comments, settings. */
#include "base/err_text.h"
#include "base/text.h"
#include "sql/bind/routine.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/lost_rows.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/catalog/temp_pins.h"
#include "sql/catalog/trigger.h"
#include "sql/func/func_poly.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/services/activity/wait_graph.h"
#include "sql/session/called_routines.h"
#include "sql/session/routine_frame.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "sql/sysviews/pg_loading.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/sysviews/reg_names.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/sysviews/virtual_scope.h"
#include "sql/types/array.h"
#include "sql/types/type_name.h"

/* Answers */

static struct bytes not_null(const char *text)
{
    return text == NULL ? (struct bytes){0} : bytes_str(text);
}

/* `text` defines constraint `at` of the table or domain. NOT DEFERRABLE changes nothing, also in
 * PostgreSQL, but lets the load warn that a domain's check has lost its validity. */
static struct bytes with_validity(const struct pg_text_source *source, const struct object *o,
                                  size_t at, const char *text)
{
    return bytes_str(pg_dump_check_time(source->catalog, source->env, o, at) == CHECK_NEVER
                         ? arena_printf(source->mem, "%s%s NOT VALID", text,
                                        o->domain != NULL ? " NOT DEFERRABLE" : "")
                         : text);
}

static struct bytes tell_constraint(const struct session *s, const struct func_question *q,
                                    const struct pg_text_source *source)
{
    const struct table *t;
    const struct index *ix = pg_index(s->catalog, q->oid, &t);
    const struct object *o;

    if (ix != NULL)
        return bytes_str(pg_key_text(source, t, ix));
    t = pg_part_table(s->catalog, q->oid);
    for (size_t i = 0; t != NULL && i < t->n_constraints; i++)
        if (pg_part_oid(s->catalog, t, t->constraints[i].id) == q->oid)
            return with_validity(source, catalog_object_by_id(s->catalog, t->id), i,
                                 pg_constraint_text(source, t, &t->constraints[i]));
    o = catalog_object_by_id(s->catalog, pg_part_owner(s->catalog, q->oid));
    for (size_t k = 0; o != NULL && o->domain != NULL && k < o->domain->n_checks; k++)
        if (pg_domain_check_oid(s->catalog, o, k) == q->oid)
            return with_validity(source, o, k, pg_domain_check_text(source, o->domain, k));
    return (struct bytes){0};
}

static struct bytes tell_index(const struct session *s, const struct func_question *q,
                               const struct pg_text_source *source)
{
    const struct table *t;
    const struct index *ix = pg_index(s->catalog, q->oid, &t);

    return ix == NULL || q->part < 0 || (size_t)q->part > ix->n_parts
               ? (struct bytes){0}
               : bytes_str(pg_index_text(source, t, ix, (size_t)q->part));
}

static struct bytes truth(bool b)
{
    return bytes_str(b ? "t" : "f");
}

static struct bytes tell_index_has(const struct session *s, const struct func_question *q)
{
    const struct table *t;
    const struct index *ix = pg_index(s->catalog, q->oid, &t);
    bool of_column = ix != NULL && q->part > 0 && (size_t)q->part <= ix->n_parts;
    bool ordered = ix != NULL && !index_is_inverted(ix);
    enum key_dir dir = of_column ? ix->parts[q->part - 1].dir : KEY_ASC;
    const struct {
        const char *name;
        bool of_column, has;
    } all[] = {{"clusterable", false, false},
               {"index_scan", false, true},
               {"bitmap_scan", false, false},
               {"backward_scan", false, ordered},
               {"asc", true, !key_is_desc(dir)},
               {"desc", true, key_is_desc(dir)},
               {"nulls_first", true, key_has_nulls_first(dir)},
               {"nulls_last", true, !key_has_nulls_first(dir)},
               {"orderable", true, ordered},
               {"distance_orderable", true, false},
               {"returnable", true, ordered},
               {"search_array", true, ordered},
               {"search_nulls", true, ordered}};

    for (size_t i = 0; ix != NULL && (of_column || q->part == 0) && i < sizeof all / sizeof all[0];
         i++)
        if (all[i].of_column == of_column && bytes_eq(q->about, bytes_str(all[i].name)))
            return truth(all[i].has);
    return (struct bytes){0};
}

/* Those of the system always are. */
static bool type_is_visible(const struct session *s, int64_t oid)
{
    uint32_t id = type_user_id(type_by_oid((uint32_t)oid));
    const struct object *o = catalog_object_by_id(s->catalog, id != 0 ? id : pg_id(oid));

    if (id != 0 && o != NULL && !object_is_type(o))
        return names_shown(s->catalog, s->env.path, o).schema == NULL;
    return o == NULL || !object_is_type(o) ||
           names_find_type(s->catalog, s->env.path, &(struct qual_name){.name = o->name}) == o;
}

/* Of a simple query its whole text, else that of the portal's statement. */
static const char *running_text(const struct session *s)
{
    return s->text != NULL ? s->text : s->running != NULL ? s->running->prepared->text : NULL;
}

static struct bytes tell_comment(const struct session *s, const struct func_question *q,
                                 struct arena *mem)
{
    struct virtual_wanted wanted = {
        .flags = KEY_OID | KEY_COMMENTED, .values = &(struct datum){.i = q->oid}, .n_values = 1};
    struct virtual_source from = {.catalog = s->catalog,
                                  .scope = virtual_scope_of(s->catalog, &wanted, mem)};
    struct pg_place place;

    for (size_t i = 0; i <= scope_n_objects(&from); i++) {
        const char *text = pg_comment(&from, i, &place);

        if (text != NULL && place.oid == q->oid && place.position == q->part &&
            (q->about.len == 0 ||
             bytes_eq(q->about, bytes_str(virtual_pg_by_oid(place.class)->name))))
            return bytes_str(text);
    }
    return (struct bytes){0};
}

static struct bytes tell_expr(const struct session *s, const struct func_question *q,
                              const struct pg_text_source *source)
{
    const struct object *o = catalog_object_by_id(s->catalog, pg_id(q->oid));

    return o == NULL || o->table == NULL ? q->about
                                         : pg_expr_text_again(source, o->table, q->about);
}

/* Returns "t" or "f"; for a whole view without a writable column, "d": it allows only DELETE. */
static struct bytes tell_updatable(const struct object *o, int64_t position,
                                   const struct pg_text_source *source)
{
    struct pg_updatable updatable = o == NULL ? (struct pg_updatable){0} : pg_updatable(source, o);

    if (!updatable.rows || o->table != NULL)
        return truth(updatable.rows);
    if (position == 0)
        return bytes_str(updatable.any_column ? "t" : "d");
    return truth((size_t)position <= o->view->n_columns && updatable.columns[position - 1]);
}

/* By today's catalog, whatever time is read. */
/* Today's privileges are looked up by the names of the past, and cover no values that are gone. */
static bool hides_past_values(const struct session *s, const struct object *now, uint32_t role)
{
    const struct table *then = catalog_table_by_id(s->catalog, now->id);

    if (s->as_of == 0 || then == NULL || now->table == NULL)
        return false;
    if (table_has_reused_name(then, now->table))
        return true;
    return (table_has_lost_rows(s->catalog, then, s->who.by) ||
            table_showed_more(then, now->table)) &&
           !(rights_owns(s->who.by, role, now) &&
             rights_owns(s->who.by, role, catalog_object_by_id(s->catalog, now->id)));
}

static struct bytes tell_row_security(const struct session *s, const struct func_question *q)
{
    uint32_t id = pg_id(q->oid), role = q->part != 0 ? (uint32_t)q->part : s->env.user->role;
    const struct object *o =
        s->who.by == NULL ? NULL
                          : catalog_object_by_id(catalog_is_temp(id) ? s->catalog : s->who.by, id);

    if (o == NULL)
        return (struct bytes){0};
    return truth(row_security_applies(s->who.by, role, o) ||
                 (q->part != 0 && hides_past_values(s, o, role))); /* see rights_policies_apply() */
}

static struct bytes tell_reset(const struct session *s, const struct func_question *q,
                               struct arena *mem)
{
    const char *name = arena_strndup(mem, (const char *)q->about.ptr, q->about.len);

    return settings_get(s->settings, name, NULL) == NULL ? (struct bytes){0}
                                                         : truth(!settings_outlasts_reset(name));
}

static struct bytes tell_of_collation(const struct session *s, const struct func_question *q)
{
    struct named_collation k;
    unsigned collator;

    if (q->oid == 0 || !collation_by_id(s->catalog, (uint32_t)q->oid, &k))
        return (struct bytes){0};
    if (q->fact == FACT_COLLATION_VISIBLE)
        return truth(
            collation_lookup(s->catalog, s->env.path, &(struct qual_name){.name = k.name}) == k.id);
    return collation_collator(s->catalog, k.id, &collator, NULL) == ST_OK && collator != 0
               ? bytes_str(collator_version(collator))
               : (struct bytes){0};
}

static struct bytes answer(const struct session *s, const struct func_question *q,
                           struct arena *mem)
{
    struct pg_text_source source = {s->catalog, &s->env, mem, q->pretty};
    const struct object *o = catalog_object_by_id(s->catalog, pg_id(q->oid));
    struct pg_relation r;

    switch (q->fact) {
    case FACT_INDEX:
        return tell_index(s, q, &source);
    case FACT_CONSTRAINT:
        return tell_constraint(s, q, &source);
    case FACT_COMMENT:
        return tell_comment(s, q, mem);
    case FACT_EXPR:
        return tell_expr(s, q, &source);
    case FACT_ROW_SECURITY:
        return tell_row_security(s, q);
    case FACT_TRIGGER:
        return not_null(o == NULL || o->trigger == NULL ? NULL : pg_trigger_text(&source, o));
    case FACT_PARTITION_KEY:
        return not_null(o == NULL || o->table == NULL ? NULL
                                                      : pg_partition_key_text(&source, o->table));
    case FACT_PARTITION_CONSTRAINT:
        return not_null(
            o == NULL || o->table == NULL ? NULL : pg_partition_constraint_text(&source, o->table));
    case FACT_VIEW:
        return o == NULL || object_query(o) == NULL
                   ? (struct bytes){0}
                   : bytes_str(pg_view_text(&source, object_query(o)));
    case FACT_VISIBLE:
        return pg_relation(s->catalog, s->env.path, q->oid, &r) ? truth(r.visible)
                                                                : (struct bytes){0};
    case FACT_TYPE_VISIBLE:
        return truth(type_is_visible(s, q->oid));
    case FACT_COLLATION_VISIBLE:
    case FACT_COLLATION_VERSION:
        return tell_of_collation(s, q);
    case FACT_INDEX_HAS:
        return tell_index_has(s, q);
    case FACT_QUERY:
        return not_null(running_text(s) == NULL ? NULL : arena_strdup(mem, running_text(s)));
    case FACT_DATABASES:
        return not_null(q->oid == PG_OID_TABLESPACE ? pg_oids_in(&source, PG_OID_DATABASES) : NULL);
    case FACT_RESET:
        return tell_reset(s, q, mem);
    case FACT_UPDATABLE:
        return tell_updatable(o, q->part, &source);
    case FACT_INSTEAD:
        return truth(o != NULL &&
                     (trigger_events_of(source.catalog, o->id, TRIGGER_INSTEAD) & q->part) != 0);
    case FACT_ARGUMENTS:
    case FACT_IDENTITY:
    case FACT_RESULT:
    case FACT_FUNCTION:
    case FACT_BODY:
    case FACT_FUNCTION_VISIBLE:
        return not_null(pg_function_text(&source, q->fact, q->oid));
    }
    return (struct bytes){0};
}

static enum status tell(void *arg, const struct func_question *q, struct arena *mem,
                        struct bytes *out)
{
    struct session *s = arg;

    if (q->fact != FACT_ROW_SECURITY) /* that is asked for the detail of an error, too */
        catalog_note_all(s->catalog);
    *out = s->catalog == NULL ? (struct bytes){0} : answer(s, q, mem);
    return out->ptr == NULL ? ST_NOTFOUND : ST_OK;
}

static struct func_partitions partitions(void *arg, int64_t oid, bool below, struct arena *mem)
{
    struct session *s = arg;

    catalog_note_all(s->catalog);
    return s->catalog == NULL ? (struct func_partitions){0}
                              : pg_partitions(s->catalog, oid, below, mem);
}

struct pid_list {
    struct buf *items;
    size_t n;
};

/* A transaction that belongs to no session is 0, as a prepared one is in PostgreSQL. */
static void add_pid(void *arg, const struct activity_session *by)
{
    struct pid_list *list = arg;

    array_put(list->items, &(struct datum){.type = TYPE_INT4, .i = by == NULL ? 0 : by->id});
    list->n++;
}

static size_t blockers(void *arg, int64_t pid, struct buf *out)
{
    const struct session *s = arg;
    struct activity_question q = {.what = ACTIVITY_SESSIONS | ACTIVITY_LOCKS};
    struct activity_view v = {0};
    const struct activity_session *waiter;
    struct pid_list list = {.items = out};
    struct arena mem;

    arena_init(&mem, 0);
    if (s->env.activities != NULL)
        activities_ask(s->env.activities, 0, &q, &mem, &v);
    waiter = activity_of_id(&v, (uint32_t)pid);
    if (waiter != NULL)
        wait_graph_each_blocker(&v, waiter, add_pid, &list);
    arena_fini(&mem);
    return list.n;
}

static enum status identify(void *arg, const struct func_address *at, struct arena *mem,
                            struct func_identity *out, struct err *err)
{
    struct session *s = arg;

    return pg_identify(&(struct pg_text_source){s->catalog, &s->env, mem, false}, at, out, err);
}

static enum status locate(void *arg, const struct func_identity *what, struct arena *mem,
                          struct func_address *out, struct err *err)
{
    struct session *s = arg;

    return pg_locate(&(struct pg_text_source){s->catalog, &s->env, mem, false}, what, out, err);
}

/* regclass and its like */

static enum status no_such(const char *sqlstate, const char *what, const char *name,
                           struct err *err)
{
    return err_set(err, ST_REJECT, sqlstate, "%s \"%s\" does not exist", what, name);
}

static enum status class_oid(const struct session *s, const struct qual_name *name, int64_t *out,
                             struct err *err)
{
    const struct object *o;
    const struct table *t;
    const struct index *ix;

    *out = virtual_pg_oid(name->schema, name->name);
    if (*out != 0)
        return ST_OK;
    o = names_find(s->catalog, s->env.path, name);
    if (o == NULL)
        o = names_find_composite(s->catalog, s->env.path, name);
    t = o != NULL ? NULL : names_find_index(s->catalog, s->env.path, name, &ix);
    if (t == NULL && index_pin_is_name(name))
        return names_missing(&(struct qual_name){.name = name->name}, err);
    if (o == NULL && t == NULL)
        return name->schema != NULL && catalog_schema(s->catalog, name->schema) == 0
                   ? no_such(SQLSTATE_INVALID_SCHEMA_NAME, "schema", name->schema, err)
                   : names_missing(name, err);
    *out = o != NULL ? pg_oid(o->id) : pg_part_oid(s->catalog, t, ix->id);
    return ST_OK;
}

static enum status proc_oid(const struct session *s, const struct qual_name *name, int64_t *out,
                            struct err *err)
{
    *out = pg_proc_named(bytes_str(name->name));
    if (*out != 0)
        return ST_OK;
    /* A dump has the name alone, and must be restorable. */
    if (pg_function_is_overloaded(s->catalog, s->env.path, name) &&
        routine_bodies_are_checked(&s->env)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_FUNCTION,
                      "more than one function named \"%s\"", name->name);
        return err_hint(err, "Add the types of its arguments, and cast to regprocedure.");
    }
    *out = pg_function_named(s->catalog, s->env.path, name, NULL);
    return *out != 0 ? ST_OK : no_such(SQLSTATE_UNDEFINED_FUNCTION, "function", name->name, err);
}

static int64_t namespace_oid(const struct session *s, const char *name)
{
    return strcmp(name, "pg_catalog") == 0           ? PG_OID_CATALOG
           : strcmp(name, "information_schema") == 0 ? PG_OID_INFO
                                                     : pg_oid(catalog_schema(s->catalog, name));
}

static int64_t role_oid(const struct session *s, const char *name)
{
    const struct object *o = roles_find(s->catalog, s->env.user, name);

    return o == NULL ? 0 : pg_role_oid(o->id);
}

static enum status oid_of(void *arg, enum sql_type reg, struct bytes text, int64_t *out,
                          struct err *err)
{
    struct session *s = arg;
    struct qual_name name;
    struct arena mem;
    int64_t oid = 0;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (reg == TYPE_REGTYPE) {
        TRY(session_type_named(s, text, &mem, &oid, err));
    } else if (reg == TYPE_REGPROCEDURE || reg == TYPE_REGOPER || reg == TYPE_REGOPERATOR) {
        TRY(session_signature(s, reg, text, &mem, &oid, err));
    } else {
        TRY(session_split_name(s, text, &mem, &name, err));
        if (reg == TYPE_REGCLASS) {
            TRY(class_oid(s, &name, &oid, err));
        } else if (reg == TYPE_REGPROC) {
            TRY(proc_oid(s, &name, &oid, err));
        } else if (reg == TYPE_REGNAMESPACE) {
            oid = namespace_oid(s, name.name);
            if (oid == 0)
                st = no_such(SQLSTATE_INVALID_SCHEMA_NAME, "schema", name.name, err);
        } else if (reg == TYPE_REGCOLLATION) {
            oid = collation_lookup(s->catalog, s->env.path, &name);
            if (oid == 0)
                st = no_such(SQLSTATE_UNDEFINED_OBJECT, "collation", name.name, err);
        } else {
            oid = role_oid(s, name.name);
            if (oid == 0)
                st = no_such(SQLSTATE_UNDEFINED_OBJECT, "role", name.name, err);
        }
    }
    *out = oid;
out:
    arena_fini(&mem);
    return st;
}

static enum status name_of(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                           struct bytes *out)
{
    const struct session *s = arg;

    return s->catalog != NULL ? reg_name(s->catalog, &s->env, reg, oid, mem, out) : ST_NOTFOUND;
}

/* Settings */

/* Returns NULL for other settings. */
static const char *transaction_mode(struct session *s, const char *name)
{
    if (strcasecmp(name, "transaction_isolation") == 0)
        return isolation_name(session_isolation(s));
    if (strcasecmp(name, "transaction_read_only") == 0)
        return session_is_read_only(s) ? "on" : "off";
    return NULL;
}

static const char *setting(void *arg, const char *name)
{
    struct session *s = arg;
    const char *mode = transaction_mode(s, name);

    return mode != NULL ? mode : settings_get(s->settings, name, NULL);
}

static enum status view_rows(void *arg, const char *view, const struct func_columns *columns,
                             struct arena *mem, struct func_view_rows *out, struct err *err)
{
    const struct session *s = arg;
    const struct virtual_source from = {.catalog = s->catalog, .env = &s->env};

    return virtual_pg_rows(&from, view, columns, mem, out, err);
}

struct setting_visit {
    struct session *session;
    void (*fn)(void *arg, const char *name, const char *value, const char *what);
    void *arg;
};

/* The transaction's modes override the stored values. */
static void visit_setting(void *arg, const char *name, const char *stored, const char *what)
{
    const struct setting_visit *v = arg;
    const char *mode = transaction_mode(v->session, name);

    v->fn(v->arg, name, mode != NULL ? mode : stored, what);
}

static void each_setting(void *arg,
                         void (*fn)(void *fn_arg, const char *name, const char *value,
                                    const char *what),
                         void *fn_arg)
{
    struct session *s = arg;

    settings_each(s->settings, visit_setting, &(struct setting_visit){s, fn, fn_arg});
}

enum status session_follow_mode(struct session *s, const char *name, struct err *err)
{
    const char *mode = transaction_mode(s, name);
    const char *wanted = settings_get(s->settings, name, NULL);

    if (mode == NULL || strcasecmp(mode, wanted) == 0)
        return ST_OK;
    if (strcmp(wanted, "off") == 0 || isolation_of_name(wanted) > session_isolation(s))
        return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                       "%s must be set before any query", name);
    s->no_writes |= strcmp(wanted, "on") == 0;
    return ST_OK;
}

static enum status set(void *arg, const char *name, const char *value, bool local, struct err *err)
{
    struct session *s = arg;
    enum status st;

    if (s->env.user->on_behalf != NULL) /* it would outlast the owner's part of the statement */
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "cannot set parameter \"%s\" while acting as the owner of a table", name);
    routine_mark_attempt(s);
    st = session_set_config(s, name, value, local, err);
    return st == ST_OK && value != NULL ? session_follow_mode(s, name, err) : st;
}

static bool builds_at_commit(void *arg, uint32_t table, uint32_t index)
{
    const struct session *s = arg;

    return pending_builds_has_new(&s->pending_builds, table, index);
}

static const struct func_user *act_as(void *arg, const struct func_user *user)
{
    struct session *s = arg;
    const struct func_user *before = s->env.user;

    s->env.user = user;
    return before;
}

static void warn(void *arg, const char *text)
{
    session_notice(arg, SQLSTATE_WARNING, "WARNING", "%s", text);
}

static const char *show_types(void *arg, const char *text, struct arena *mem)
{
    const struct session *s = arg;

    return s->catalog == NULL ? text : names_show_types(s->catalog, s->env.path, text, mem);
}

void session_name_types(struct session *s, struct err *err)
{
    session_name_conflict(s, err);
    if (err == NULL || (strstr(err_text(err, ERR_MESSAGE), TYPE_BY_ID) == NULL &&
                        strstr(err_text(err, ERR_DETAIL), TYPE_BY_ID) == NULL))
        return;
    if (session_catalog(s, NULL) ==
        ST_OK) /* a schema change knows more than the statement before it */
        names_show_error(s->catalog, s->env.path, err);
}

void session_open_facts(struct session *s)
{
    s->facts = (struct func_catalog){.oid_of = oid_of,
                                     .seeded = &s->state_report.seeded,
                                     .note_call = session_note_called,
                                     .name_of = name_of,
                                     .tell = tell,
                                     .may = session_may,
                                     .identify = identify,
                                     .locate = locate,
                                     .txn_number = session_txn_number,
                                     .show_types = show_types,
                                     .setting = setting,
                                     .view_rows = view_rows,
                                     .each_setting = each_setting,
                                     .each_cursor = session_each_cursor,
                                     .each_prepared = session_each_prepared,
                                     .set = set,
                                     .stop = session_stop_other,
                                     .warn = warn,
                                     .act_as = act_as,
                                     .builds_at_commit = builds_at_commit,
                                     .audit_statistics = session_audit_statistics,
                                     .reset_statements = session_reset_statements,
                                     .reset_usage = session_reset_usage,
                                     .size = session_size,
                                     .check_storage = session_check_growth,
                                     .charge_load = session_charge_load,
                                     .cache_call = session_cache_call,
                                     .partitions = partitions,
                                     .blockers = blockers,
                                     .arg = s};
    s->env.catalog = &s->facts;
    s->env.node_start_us = s->db->opts.start_us;
    s->env.runs = &s->pool;
    s->env.executor = &executor;
    s->env.activities = s->db->activities;
    s->env.quotas = s->db->quotas;
    s->env.objectives = s->db->objectives;
    s->env.topology = s->db->opts.topology;
    s->env.status = &s->db->opts.status;
}
