#include "sql/recovery/table_restore_script.h"

#include "base/arena_array.h"
#include "base/reason.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/dump/dump_own_rows.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/load.h"
#include "sql/recovery/restore/missing_roles.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/table_restore_late.h"

static void add_statement(void *arg, const struct dump_statement *statement)
{
    struct staged *g = arg;

    *ARRAY_PUSH(&g->script) = *statement;
}

/* A foreign key among the restored tables holds at the source, so it is added while they are empty
 * and never validated. */
enum stage script_stage_of(const struct staged *g, const struct dump_statement *statement)
{
    const struct restore_run *run = g->run;

    if (statement->part == DUMP_EXPIRY && run->request.inert)
        return NEVER;
    if (statement->part == DUMP_EXPIRY || statement->part == DUMP_DATABASE)
        return WITH_NAME;
    if (statement->part == DUMP_LATE_INDEX || statement->part == DUMP_AFTER_INDEX)
        return AFTER_ROWS;
    if (statement->part == DUMP_FOREIGN_KEY &&
        (statement->constraint->not_valid ||
         restore_must_validate(&run->request, run->then, statement->constraint->foreign)))
        return AFTER_ROWS;
    return BEFORE_ROWS;
}

static void print_database(struct staged *g, const struct dump_options *o)
{
    const struct restore_run *run = g->run;
    struct dump_options of_database = *o;
    const char *name = staging_database(run->job, o->mem);
    const char *owner = dump_role_name(run->named, rights_database(run->named).owner, o->mem);
    /* Only superusers can connect until the database gets its default privileges back. */
    const struct dump_statement access[] = {
        {.sql = arena_printf(o->mem, "REVOKE ALL ON DATABASE %s FROM PUBLIC, %s", name, owner)},
        {.sql = arena_printf(o->mem, "GRANT CONNECT, TEMP ON DATABASE %s TO PUBLIC", name),
         .part = DUMP_DATABASE},
        {.sql = arena_printf(o->mem, "GRANT ALL ON DATABASE %s TO %s", name, owner),
         .part = DUMP_DATABASE}};

    of_database.omit_privileges = run->request.inert;
    for (size_t i = 0; i < (run->request.inert ? 1 : sizeof access / sizeof access[0]); i++)
        add_statement(g, &access[i]);
    if (run->request.source_database != CATALOG_THE_DATABASE) /* its policy is the cluster's */
        dump_database_placement(o, run->request.source_database, name);
    dump_database_contents(o);
    /* Some settings were made early, and a dump lists them all in the order of their making. */
    add_statement(g, &(struct dump_statement){
                         .sql = arena_printf(o->mem, "ALTER DATABASE %s RESET ALL", name),
                         .part = DUMP_DATABASE});
    dump_database_properties(&of_database, run->request.source_database, name);
}

struct dump_options restore_dump_options(struct restore_run *run)
{
    const struct restore_spec *r = &run->request;

    return (struct dump_options){.env = session_env(run->session),
                                 .mem = &run->mem,
                                 .carry_residency = true,
                                 .rows_follow = true,
                                 .postpones_table_parts = run->postpones_parts,
                                 .postpones_domain_parts = run->postpones_parts,
                                 .states_grantors = true,
                                 .distrusts_code = r->skip_check,
                                 .detach_partitions = true,
                                 .attaches_later = r->dependents,
                                 .states_attached_indexes = true,
                                 .omit_privileges = r->inert && r->kind == RESTORE_TABLES,
                                 .omit_placement = r->drop_placement,
                                 .omit_outside_parents = r->drop_foreign_keys};
}

const struct object **restore_named_objects(struct restore_run *run, size_t *out_n)
{
    const struct restore_spec *r = &run->request;
    const struct object **all;

    *out_n = r->n_tables + r->n_objects;
    all = arena_alloc(&run->mem, (*out_n + 1) * sizeof *all);
    for (size_t i = 0; i < *out_n; i++)
        all[i] = catalog_object_by_id(run->named, i < r->n_tables ? r->tables[i].source
                                                                  : r->objects[i - r->n_tables]);
    return all;
}

/* The schema stays closed until the transaction that publishes it. RT10: a role does not bring back
 * another's default privileges. */
static void add_schema_statement(void *arg, const struct dump_statement *statement)
{
    const struct staged *g = arg;
    uint32_t role = g->run->request.role;

    if (role == 0 || statement->of == NULL || rights_owns(g->today, role, statement->of))
        add_statement(arg, &(struct dump_statement){.sql = statement->sql, .part = DUMP_DATABASE});
}

/* A function that is not restored has today's privileges. */
static bool may_execute(void *arg, uint32_t role, const struct object *function)
{
    const struct staged *g = arg;
    struct restore_run *run = g->run;
    const struct object *is = restore_namesake(run->named, function, g->today, &run->mem);
    const struct object *same = roles_find(g->today, NULL, roles_name(run->named, NULL, role));

    return (is != NULL && same != NULL
                ? rights_check(g->today, same->id, is, RIGHT_EXECUTE, NULL)
                : rights_check(run->named, role, function, RIGHT_EXECUTE, NULL)) == ST_OK;
}

/* A table that is not restored has its guards, or gets them back, under the name of today. */
static const char *guard_name(void *arg, const struct table *t)
{
    const struct staged *g = arg;
    struct restore_run *run = g->run;
    const struct object *was = catalog_object_by_id(run->then, t->id);
    const struct object *is =
        run->request.kind == RESTORE_TABLES && !restore_creates(&run->request, run->then, was)
            ? dependent_counterpart(&run->request, run->then, g->today, was, &run->mem)
            : NULL;

    return is != NULL ? is->name : t->name;
}

static bool is_copy(const struct restore_run *run)
{
    return run->request.kind == RESTORE_TABLES &&
           (run->request.new_schema[0] != '\0' || run->request.new_name[0] != '\0');
}

static void print_all(struct staged *g)
{
    struct restore_run *run = g->run;
    const struct restore_spec *r = &run->request;
    struct dump_options o = restore_dump_options(run);
    struct session_names saved;
    size_t n;
    const struct object **objects = restore_named_objects(run, &n);

    o.catalog = run->named;
    o.emit = add_statement;
    o.may_execute = may_execute;
    o.guard_name = guard_name;
    o.postpones_table_parts |= is_copy(run); /* see omit_detail() */
    o.skipped = r->skipped;
    o.n_skipped = r->n_skipped;
    o.arg = g;
    g->script.n = 0;
    session_enter_catalog(run->session, run->named, &saved);
    if (r->kind == RESTORE_DATABASE)
        print_database(g, &o);
    else
        dump_objects(&o, objects, n);
    o.emit = add_schema_statement;
    for (size_t i = 0; i < r->n_schemas; i++)
        dump_schema_properties(&o, catalog_object_by_id(run->named, r->schemas[i]));
    session_leave_catalog(run->session, &saved);
}

static uint64_t index_bit(const struct dump_statement *statement)
{
    return statement->index == NULL ? 0
                                    : UINT64_C(1) << (statement->index - statement->table->indexes);
}

static bool has_stricter_domain(struct restore_run *run, const struct catalog *today,
                                const struct column *k)
{
    /* A domain that is copied has its old rules, but may be based on one of today. */
    for (uint32_t id = k->domain; domain_of(run->then, id) != NULL;
         id = domain_of(run->then, id)->over) {
        const struct object *was = catalog_object_by_id(run->then, id), *is;

        if (restore_creates(&run->request, run->then, was))
            continue;
        is = restore_namesake(run->then, was, today, &run->mem);
        return is != NULL && restore_domain_is_stricter(run->then, id, today, is->id);
    }
    return false;
}

/* A column of today's domain must not hold values that it refuses, since they would pass into other
 * tables unchecked. So this gives such columns their base types in `run->named`. */
static enum status drop_stricter_domains(const struct staged *g, const struct object *was,
                                         struct err *err)
{
    struct restore_run *run = g->run;
    struct catalog *all = catalog_of_database(run->named, 0);
    struct object edited = *catalog_object_by_id(all, was->id);
    struct table t = *edited.table;
    struct column *columns = ARENA_COPY(&run->mem, t.columns, t.n_columns, 0);
    bool has_changed = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < t.n_columns; i++) {
        if (columns[i].hidden || !has_stricter_domain(run, g->today, &was->table->columns[i]))
            continue;
        if (run->phase == PHASE_CREATE)
            restore_warn(run,
                         "column \"%s\" of the copy of table %s has the base type of its domain, "
                         "which has become stricter",
                         columns[i].name, names_show_full(run->then, was, &run->mem));
        columns[i].domain = 0;
        columns[i].domain_items = false;
        has_changed = true;
    }
    t.columns = columns;
    edited.table = &t;
    if (has_changed)
        st = staging_edit(&run->named, &run->request, &edited, err);
    catalog_unref(all);
    return st;
}

enum status script_print(struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    const struct restore_spec *r = &run->request;
    bool is_outdated;
    enum status st;

    TRY(session_catalog(run->session, err));
    g->today = catalog_ref(run->session->catalog);
    if (r->kind == RESTORE_DATABASE)
        run->named = catalog_ref(run->then);
    else
        TRY(staging_catalog(run->source->all, r, run->job, g->today, &run->named, err));
    TRY(staging_mend(&run->named, r, err));
    for (size_t i = 0; is_copy(run) && r->inert && r->skip_check && i < r->n_tables; i++) {
        const struct object *was = catalog_object_by_id(run->then, r->tables[i].source);

        if (!object_is_matview(was))
            TRY(drop_stricter_domains(g, was, err));
    }
    if (restore_retries_indexes(run))
        g->bodies = staged_bodies_find(run->then, r, run->job, &run->mem);
    TRY(staged_bodies_edit(g->bodies, r, &run->named, err));
    TRY(restore_omit_missing_roles(&run->named, r->source_database, g->today, err));
    run->omitted_indexes = arena_zalloc(&run->mem, (run->named->n_objects + 1) * sizeof(uint64_t));
    run->late_indexes = arena_zalloc(&run->mem, (run->named->n_objects + 1) * sizeof(uint64_t));
    for (size_t i = 0; i < run->named->n_objects; i++)
        run->omitted_indexes[i] = restore_skipped_indexes(r, run->named->objects[i].table);
    print_all(g);
    for (const struct dump_statement *s = g->script.items; s < g->script.items + g->script.n; s++) {
        if (s->part == DUMP_LATE_INDEX && dump_creates_index(s))
            run->late_indexes[s->of - run->named->objects] |= index_bit(s);
    }
    restore_choose_late(run, g->today);
    is_outdated = run->postpones_parts;
    TRY(restore_mend_generated(run, g->today, &is_outdated, err));
    if (is_outdated)
        print_all(g);
out:
    return st;
}

/* These may be left out, since they hold nothing that could not be computed again. */
static bool is_optional(const struct object *o)
{
    return object_query(o) != NULL || o->function != NULL;
}

bool restore_stages_table(const struct restore_run *run, const struct object *o)
{
    return o->table != NULL && restore_includes(&run->request, run->then, o) &&
           !run->omitted[catalog_object_by_id(run->named, o->id) - run->named->objects];
}

/* The checkpoint does not say what an earlier attempt has left out. */
enum status script_recall_omitted(struct restore_run *run, struct err *err)
{
    const struct catalog *named = run->named;
    enum status st = session_catalog(run->session, err);

    for (size_t i = 0; st == ST_OK && i < named->n_objects; i++)
        run->omitted[i] =
            (is_optional(&named->objects[i]) || object_is_type(&named->objects[i])) &&
            restore_namesake(named, &named->objects[i], run->session->catalog, &run->mem) == NULL;
    return st;
}

static struct refs refs_of_index(const struct restore_run *run,
                                 const struct dump_statement *statement)
{
    return refs_of_part(refs_of(run->named, statement->of), PART_INDEX,
                        (size_t)(statement->index - statement->table->indexes));
}

bool script_is_omitted(const void *arg, const struct dump_statement *statement)
{
    const struct staged *g = arg;
    size_t at;

    if (statement->of == NULL)
        return false;
    at = (size_t)(statement->of - g->run->named->objects);
    return g->run->omitted[at] || (g->run->omitted_indexes[at] & index_bit(statement)) != 0 ||
           restore_lacks_need(g->run, statement->of, statement->needs) ||
           (statement->index != NULL &&
            restore_lacks_need(g->run, statement->of, refs_of_index(g->run, statement)));
}

static bool passes_own_rows(const struct restore_run *run, const struct dump_statement *statement)
{
    const struct refs some = refs_of_index(run, statement);
    const struct copied_objects copied = restore_copied_objects(&run->request, run->named);

    for (size_t i = 0; i < some.n; i++) {
        if (dump_mixed_type(&copied, statement->of, &some.items[i]) != 0)
            return true;
    }
    return false;
}

static bool is_nodes_fault(const struct err *why)
{
    return why->reason == REASON_CLUSTER_MODE ||
           (why->reason != REASON_RAISED_BY_ROUTINE && strchr("5X", why->sqlstate[0]) != NULL);
}

/* An index cannot be built if the table's owner may not execute its function, or if that runs
 * statements which fail today. That must not keep the rows from coming back. Nor can one be built
 * yet whose function's body names the schema that is being restored, nor one that passes a copy's
 * rows to the original's function. Returns false for any other error. */
bool script_omit_index(const struct staged *g, const struct dump_statement *statement,
                       const struct err *why)
{
    bool lacks_name = strncmp(why->sqlstate, "42", 2) == 0 ||
                      strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0;
    bool statements_fail =
        statement->part == DUMP_LATE_INDEX &&
        (!is_nodes_fault(why) || strcmp(why->sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) == 0);

    if (!dump_creates_index(statement) ||
        (strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) != 0 &&
         strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0 &&
         strcmp(why->sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) != 0 && !statements_fail &&
         !(lacks_name && (g->run->request.n_schemas > 0 || is_optional(statement->of) ||
                          passes_own_rows(g->run, statement)))))
        return false;
    g->run->omitted_indexes[statement->of - g->run->named->objects] |= index_bit(statement);
    if (!restore_retries_index(g->run, statement->table->id,
                               (size_t)(statement->index - statement->table->indexes)))
        restore_warn(g->run, "index %s is not restored: %s", statement->index->name,
                     restore_reason(g->run, why));
    return true;
}

static bool creates_object(const struct staged *g, const struct dump_statement *statement)
{
    for (const struct dump_statement *s = statement; s-- > g->script.items;) {
        if (s->of == statement->of)
            return false;
    }
    return true;
}

/* Refuses a policy, view or function that today's tables have given another meaning. */
static enum status check_created(const struct staged *g, const struct dump_statement *statement,
                                 struct err *err)
{
    struct restore_run *run = g->run;
    const struct object *was = statement->policy != NULL ? statement->policy : statement->of, *is;
    const struct catalog *now;
    enum status st;

    if (run->request.kind != RESTORE_TABLES || was == NULL || statement->is_stand_in ||
        (was->policy == NULL && !(is_optional(was) && creates_object(g, statement))))
        return ST_OK;
    TRY(session_catalog(run->session, err));
    now = run->session->catalog;
    is = restore_namesake(run->named, statement->of, now, &run->mem);
    if (is != NULL && was->policy != NULL)
        is = catalog_object(now, is->id, was->name);
    if (is == NULL)
        goto out;
    TRY(restore_check_columns(run->named, was, now, is, &run->mem, err));
    if (object_is_matview(was))
        st = restore_check_stored_types(was->table, is->table, err);
out:
    return st;
}

enum status script_run_part(struct restore_run *run, void *arg, struct err *err)
{
    struct script_part *part = arg;
    const struct staged *g = part->g;
    enum status st = ST_OK;

    for (size_t i = part->from; i < part->to; i++) {
        const struct dump_statement *statement = &g->script.items[i];
        bool is_placement;

        if (script_stage_of(g, statement) != part->stage || script_is_omitted(g, statement) ||
            statement->sql[0] == '\0')
            continue;
        is_placement = strstr(statement->sql, " SET PLACEMENT (") != NULL;
        st = is_placement ? restore_sql_with_warnings(run, statement->sql, err)
                          : restore_index_sql(run, statement->sql, run->named, statement->table,
                                              statement->index, err);
        if (st == ST_OK)
            st = check_created(g, statement, err);
        part->failed = st == ST_REJECT ? statement : NULL;
        if (st == ST_REJECT && is_placement)
            (void)err_hint(err, "To restore without placement policies, add WITH (placement = "
                                "'drop').");
        TRY(st);
    }
out:
    return st;
}

static void omit(struct restore_run *run, const struct object *o, const char *why)
{
    run->omitted[o - run->named->objects] = true;
    restore_warn(run, "%s %s is not restored: %s", object_noun(o),
                 names_show_full(run->then, catalog_object_by_id(run->then, o->id), &run->mem),
                 why);
}

static void close_policy(struct restore_run *run, struct dump_statement *statement, const char *why)
{
    statement->sql = restore_closed_policy(run, run->named, statement->policy, why);
    statement->policy = NULL;
    statement->needs = (struct refs){0};
}

/* It is created at once, since only the first attempt looks for captures. */
static void close_captured_policy(struct restore_run *run, struct dump_statement *statement,
                                  const char *why)
{
    close_policy(run, statement, why);
    statement->part = DUMP_DEFINITION;
}

/* An earlier release may have added a column that a comparison of whole rows does not take. A
 * policy is then printed with internal names. */
static bool cannot_compare_rows(const struct err *why)
{
    return strcmp(why->sqlstate, SQLSTATE_RESERVED_NAME) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_UNDEFINED_FUNCTION) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0;
}

/* A policy of a copy may not bind, as when it passes the row to a function. In a database, only a
 * view that was left out is such a cause. */
static bool close_failed_policy(const struct staged *g, const struct dump_statement *failed,
                                const struct err *why)
{
    const char *cause = g->run->request.kind == RESTORE_TABLES ? "42" : SQLSTATE_UNDEFINED_TABLE;

    if (failed->policy == NULL ||
        (strncmp(why->sqlstate, cause, strlen(cause)) != 0 && !cannot_compare_rows(why) &&
         !(is_copy(g->run) && script_does_not_bind(why))))
        return false;
    close_policy(
        g->run, &g->script.items[failed - g->script.items],
        arena_printf(&g->run->mem, "its condition fails with %s: %s", why->sqlstate, why->msg));
    return true;
}

static struct capture capture_in(struct restore_run *run, const struct object *o)
{
    return restore_find_capture(&run->request, run->then, catalog_object_by_id(run->then, o->id),
                                run->session->catalog, &run->mem);
}

static void omit_if_types_differ(struct restore_run *run, const struct object *matview)
{
    const struct dump_options then = {.catalog = run->then, .mem = &run->mem};
    const struct restore_check c = {
        .request = &run->request, .then = &then, .now = run->session->catalog};
    struct err why;

    if (restore_check_needs(&c, catalog_object_by_id(run->then, matview->id), &why) != ST_OK)
        omit(run, matview, why.msg);
}

/* It goes by the same catalog as the guard, which lets these objects pass. */
static void omit_if_extension_is_missing(struct restore_run *run, const struct object *o)
{
    const struct dump_options then = {.catalog = run->then, .mem = &run->mem};
    const struct restore_check c = {
        .request = &run->request, .then = &then, .now = run->guard.before};
    const struct object *was = catalog_object_by_id(run->then, o->id);
    const struct object *missing = was != NULL ? restore_missing_extension(&c, was) : NULL;

    if (missing != NULL)
        omit(run, o, arena_printf(&run->mem, "extension %s is not installed", missing->name));
}

/* With another column, a policy or view might show what it hid. */
enum status script_close_captured(const struct staged *g, struct err *err)
{
    static const char why[] = "a column that it uses was renamed";
    struct restore_run *run = g->run;
    enum status st = session_catalog(run->session, err);

    for (size_t i = 0; st == ST_OK && run->request.kind == RESTORE_TABLES && i < g->script.n; i++) {
        struct dump_statement *s = &g->script.items[i];

        if (s->of != NULL && is_optional(s->of) && !script_is_omitted(g, s))
            omit_if_extension_is_missing(run, s->of);
        if (s->policy != NULL && capture_in(run, s->policy).is_column)
            close_captured_policy(run, s, why);
        else if (s->policy != NULL && capture_in(run, s->policy).is_gone)
            close_captured_policy(run, s, "a column that it uses was replaced");
        else if (s->of != NULL && is_optional(s->of) && !script_is_omitted(g, s) &&
                 capture_in(run, s->of).is_column)
            omit(run, s->of, why);
        else if (s->of != NULL && object_is_matview(s->of) && !script_is_omitted(g, s))
            omit_if_types_differ(run, s->of);
    }
    return st;
}

/* Replacing the definitions that it uses can also make one too deep, too large or unsupported, or
 * one of its literals invalid. */
bool script_does_not_bind(const struct err *why)
{
    return strncmp(why->sqlstate, "42", 2) == 0 || strncmp(why->sqlstate, "54", 2) == 0 ||
           strncmp(why->sqlstate, "22", 2) == 0 || why->reason == REASON_STATEMENT_MEMORY ||
           strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0;
}

/* A view can do without a trigger or a default, but not without its owner or privileges. */
static bool omit_part(const struct staged *g, const struct dump_statement *failed,
                      const struct err *why)
{
    static const char *const parts[] = {"CREATE TRIGGER ", "COMMENT ON TRIGGER "};
    bool is_part = bytes_starts(bytes_str(failed->sql), bytes_str("ALTER VIEW ")) &&
                   strstr(failed->sql, " SET DEFAULT ") != NULL;
    struct restore_run *run = g->run;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        is_part |= bytes_starts(bytes_str(failed->sql), bytes_str(parts[i]));
    if (!is_part)
        return false;
    restore_warn(
        run, "a trigger or default of view %s is not restored: %s",
        names_show_full(run->then, catalog_object_by_id(run->then, failed->of->id), &run->mem),
        why->msg);
    g->script.items[failed - g->script.items].sql = "";
    return true;
}

/* A copy has types of its own, which the originals' functions and domains do not take, and it is
 * the way to the rows if a detail no longer binds. And a trigger's condition on whole rows may not
 * bind with the columns that were added after it. What completes an omitted detail then finds
 * nothing. */
static bool omit_detail(const struct staged *g, const struct dump_statement *failed,
                        const struct err *why)
{
    bool is_conditional_trigger =
        (bytes_starts(bytes_str(failed->sql), bytes_str("CREATE TRIGGER ")) ||
         bytes_starts(bytes_str(failed->sql), bytes_str("CREATE CONSTRAINT TRIGGER "))) &&
        strstr(failed->sql, " WHEN (") != NULL;
    bool follows_omitted = false;

    if (!failed->is_detail)
        return false;
    for (const struct dump_statement *s = g->script.items; s < failed; s++)
        follows_omitted |= s->is_detail && s->sql[0] == '\0';
    follows_omitted = follows_omitted && strcmp(why->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0;
    if (is_copy(g->run) ? script_does_not_bind(why) && !follows_omitted
                        : is_conditional_trigger && cannot_compare_rows(why))
        restore_warn(
            g->run, "the %s cannot have %s: %s", is_copy(g->run) ? "copy" : "restored table",
            restore_on_one_line(g->run, failed->sql), restore_on_one_line(g->run, why->msg));
    else if (!follows_omitted)
        return false;
    g->script.items[failed - g->script.items].sql = "";
    return true;
}

/* A type holds no rows, so it is left out with the view or function that it needs. A table that
 * uses the type still fails the restore. */
static bool is_type_of_omitted(const struct restore_run *run, const struct object *o)
{
    const struct refs all = refs_of(run->named, o);

    for (size_t i = 0; object_is_type(o) && i < all.n; i++) {
        const struct object *needed = ref_target(run->named, o, &all.items[i]);

        if (needed != NULL && run->omitted[needed - run->named->objects])
            return true;
    }
    return false;
}

/* A view or function whose text no longer binds, as after an overload has made a call ambiguous,
 * must not keep the rows from coming back. Returns false if the error is of another kind. */
bool script_omit_failed(struct script_part *part, const struct err *why)
{
    const struct staged *g = part->g;
    struct restore_run *run = g->run;
    const struct object *o = part->failed != NULL ? part->failed->of : NULL;

    if (o != NULL &&
        (script_omit_index(g, part->failed, why) || close_failed_policy(g, part->failed, why))) {
        part->failed = NULL;
        return true;
    }
    if (part->failed != NULL && (o == NULL || !is_optional(o)) &&
        omit_detail(g, part->failed, why)) {
        part->failed = NULL;
        return true;
    }
    if (o == NULL || !(is_optional(o) || is_type_of_omitted(run, o)) || !script_does_not_bind(why))
        return false;
    if (creates_object(g, part->failed))
        omit(run, o, why->msg);
    else if (!omit_part(g, part->failed, why))
        return false;
    part->failed = NULL;
    return true;
}

/* A role's setting is left out if the role is gone, or if the cluster's version does not allow it.
 * Returns false for any other error. */
bool script_omit_role_setting(struct script_part *part, const struct err *why)
{
    struct restore_run *run = part->g->run;
    const struct object *o = part->failed != NULL ? part->failed->of : NULL;

    if (o == NULL || o->kind != OBJECT_SETTING ||
        strcmp(why->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        return false;
    run->omitted[o - run->named->objects] = true;
    part->failed = NULL;
    restore_warn(run, "setting %s of role %s is not restored: %s", strchr(o->name, ':') + 1,
                 roles_name(run->named, NULL, o->schema), why->msg);
    return true;
}
