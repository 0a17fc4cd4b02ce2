#include "sql/recovery/table_restore_late.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/exec/exec_write.h"
#include "sql/parse/find_word.h"
#include "sql/recovery/restore/body_users.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/digest.h"
#include "sql/recovery/restore/load.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/session_dump.h"
#include "sql/session/guest_session.h"

/* A drop of the restored objects takes the index along if it uses one, or names such an index. */
static bool is_dependent_index(const struct restore_run *run, const struct catalog *then,
                               const struct object *table, const struct index *ix)
{
    const struct restore_spec *r = &run->request;
    const size_t at = (size_t)(ix - table->table->indexes);
    const struct refs some = refs_of_part(refs_of(then, table), PART_INDEX, at);
    struct uses in_bodies = {.lists = true};
    bool is_dependent = false;

    if (!r->dependents || restore_creates(r, then, table))
        return false;
    for (const struct ref *k = some.items; k < some.items + some.n; k++) {
        const struct object *needed = ref_target(then, table, k);

        if (needed != NULL && (k->form == REF_INDEX_NAME || restore_creates(r, then, needed)))
            return true;
    }
    /* Quoted bodies bind only with the names of the source. */
    body_needs_of_part(run->then, catalog_table_by_id(run->then, table->id), PART_INDEX, at,
                       &in_bodies);
    for (size_t i = 0; i < in_bodies.n; i++)
        is_dependent |= restore_creates(
            r, run->then, catalog_object_by_id(run->then, (uint32_t)in_bodies.rows[i]));
    uses_fini(&in_bodies);
    return is_dependent;
}

/* Returns whether `f` has a quoted body with the name of a restored relation other than `own`. */
static bool may_read_restored(const struct restore_run *run, const struct object *f, uint32_t own)
{
    const struct restore_spec *r = &run->request;

    if (f->function == NULL || f->function->form != BODY_STRING)
        return false;
    for (size_t i = 0; i < r->n_tables + r->n_objects; i++) {
        const struct object *o = catalog_object_by_id(
            run->then, i < r->n_tables ? r->tables[i].source : r->objects[i - r->n_tables]);

        if (o->id != own && (o->table != NULL || o->view != NULL) &&
            sql_text_has_word(f->function->body.sql, o->name, NULL))
            return true;
    }
    return false;
}

bool restore_retries_index(const struct restore_run *run, uint32_t table, size_t at)
{
    struct uses in_bodies = {.lists = true};
    bool retries = restore_retries_indexes(run);

    if (retries || !restore_keeps_names(run))
        return retries;
    body_needs_of_part(run->then, catalog_table_by_id(run->then, table), PART_INDEX, at,
                       &in_bodies);
    for (size_t i = 0; i < in_bodies.n; i++)
        retries |= may_read_restored(
            run, catalog_object_by_id(run->then, (uint32_t)in_bodies.rows[i]), table);
    uses_fini(&in_bodies);
    return retries;
}

static size_t named_position(const struct restore_run *run, const struct object *o)
{
    return (size_t)(catalog_object_by_id(run->named, o->id) - run->named->objects);
}

/* With `today`, a dependent index counts only if it is missing there. */
static bool names_late_index(struct restore_run *run, const struct catalog *then,
                             const struct object *o, struct refs some, const struct catalog *today)
{
    for (const struct ref *k = some.items; k < some.items + some.n; k++) {
        const struct index *ix = ref_index(then, o, k);
        const struct object *t = ix != NULL ? ref_target(then, o, k) : NULL;

        if (ix != NULL &&
            ((run->late_indexes[named_position(run, t)] >> (ix - t->table->indexes) & 1) != 0 ||
             (is_dependent_index(run, then, t, ix) &&
              (today == NULL || ref_index(today, o, k) == NULL))))
            return true;
    }
    return false;
}

bool restore_needs_late(const struct catalog *then, const struct object *o, struct refs some,
                        const bool *is_late)
{
    for (const struct ref *k = some.items; k < some.items + some.n; k++) {
        const struct object *needed = ref_target(then, o, k);

        if (needed != NULL && needed != o && is_late[needed - then->objects])
            return true;
    }
    return false;
}

/* Returns the references without which an object that may be late cannot be created. */
static struct refs essential_refs(const struct catalog *then, const struct object *o)
{
    if (o->domain != NULL)
        return refs_of_part(refs_of(then, o), PART_OBJECT, 0);
    if (object_is_matview(o))
        return refs_of_part(refs_of(then, o), PART_QUERY, 0);
    return o->view != NULL || o->function != NULL ? refs_of(then, o) : (struct refs){0};
}

static bool *find_late(struct restore_run *run, const struct catalog *then,
                       const struct catalog *today)
{
    const struct restore_spec *r = &run->request;
    bool *is_late = arena_zalloc(&run->mem, then->n_objects + 1);

    for (bool has_grown = restore_keeps_names(run) || r->n_schemas > 0; has_grown;) {
        has_grown = false;
        for (size_t i = 0; i < r->n_tables + r->n_objects; i++) {
            const struct object *o = catalog_object_by_id(
                then, i < r->n_tables ? r->tables[i].source : r->objects[i - r->n_tables]);
            const struct refs some = essential_refs(then, o);

            if (!restore_keeps_names(run) && o->view == NULL)
                continue;
            if (!is_late[o - then->objects] && (names_late_index(run, then, o, some, today) ||
                                                restore_needs_late(then, o, some, is_late)))
                is_late[o - then->objects] = has_grown = true;
        }
    }
    return is_late;
}

/* An earlier attempt may have seen another catalog, so what it has left out decides. */
bool *restore_late_objects(struct restore_run *run, const struct catalog *then)
{
    bool *is_late = find_late(run, then, NULL);

    for (size_t i = 0; i < then->n_objects; i++)
        is_late[i] = is_late[i] && run->omitted[named_position(run, &then->objects[i])];
    return is_late;
}

bool restore_lacks_need(const struct restore_run *run, const struct object *o, struct refs some)
{
    const struct catalog *named = run->named;

    for (size_t i = 0; i < some.n; i++) {
        const struct index *ix = ref_index(named, o, &some.items[i]);
        const struct object *t = ix != NULL ? ref_target(named, o, &some.items[i]) : NULL;

        if (ix != NULL &&
            (run->omitted_indexes[t - named->objects] >> (ix - t->table->indexes) & 1) != 0)
            return true;
    }
    return restore_needs_late(named, o, some, run->is_late);
}

void restore_choose_late(struct restore_run *run, const struct catalog *today)
{
    const struct catalog *named = run->named;
    struct dependents parts;

    run->is_late = find_late(run, named, today);
    run->omitted = ARENA_COPY(&run->mem, run->is_late, named->n_objects, 1);
    parts = restore_late_parts(run, named, run->is_late);
    for (const struct dependent *d = parts.items; d < parts.items + parts.n; d++) {
        const struct object *part;
        const struct refs some = check_refs_of_dependent(named, d, &part);

        for (size_t i = 0; i < some.n; i++) {
            const struct index *ix = ref_index(named, part, &some.items[i]);
            const struct object *t = ix != NULL ? ref_target(named, part, &some.items[i]) : NULL;

            if (ix != NULL && is_dependent_index(run, named, t, ix) &&
                ref_index(today, d->object, &some.items[i]) == NULL)
                run->omitted_indexes[t - named->objects] |= UINT64_C(1) << (ix - t->table->indexes);
        }
        run->postpones_parts |= d->kind != DEPENDENT_INDEX && d->kind != DEPENDENT_RULE &&
                                restore_lacks_need(run, d->object, some);
    }
}

/* Makes a generated column an ordinary one in `run->named`. */
static enum status keep_values(struct restore_run *run, uint32_t table, size_t column,
                               struct err *err)
{
    struct catalog *all = catalog_of_database(run->named, 0);
    struct object edited = *catalog_object_by_id(all, table);
    struct table t = *edited.table;
    struct column *columns = ARENA_COPY(&run->mem, t.columns, t.n_columns, 0);
    enum status st;

    columns[column].generated_sql = NULL;
    t.columns = columns;
    edited.table = &t;
    st = staging_edit(&run->named, &run->request, &edited, err);
    catalog_unref(all);
    return st;
}

enum status restore_mend_generated(struct restore_run *run, const struct catalog *today,
                                   bool *io_has_changed, struct err *err)
{
    const struct catalog *then = run->then;
    enum status st = ST_OK;

    for (const struct object *was = then->objects; was < then->objects + then->n_objects; was++) {
        size_t n_columns = restore_stages_table(run, was) ? was->table->n_columns : 0;

        for (size_t i = 0; i < n_columns; i++) {
            const struct column *column = &was->table->columns[i];
            const struct object *o = catalog_object_by_id(run->named, was->id);
            const struct refs some = column->generated_sql != NULL
                                         ? refs_of_part(refs_of(run->named, o), PART_GENERATED, i)
                                         : (struct refs){0};

            if (!names_late_index(run, run->named, o, some, today) &&
                !restore_needs_late(run->named, o, some, run->is_late))
                continue;
            restore_warn(run,
                         "column \"%s\" of table %s keeps its values but is no longer generated, "
                         "because it names an index that is built after the rows",
                         column->name, names_show_full(then, was, &run->mem));
            TRY(keep_values(run, was->id, i, err));
            *io_has_changed = true;
        }
    }
out:
    return st;
}

/* Late parts */

struct listing {
    struct restore_run *run;
    const struct catalog *then;
    const bool *is_late;
    struct dependents all;
};

static void list(struct listing *l, struct dependent d, const char *noun, const char *name)
{
    struct restore_run *run = l->run;
    const struct object *was = catalog_object_by_id(run->then, d.object->id);

    d.shown = arena_printf(&run->mem, "%s%s", noun, name);
    if (d.kind != DEPENDENT_INDEX)
        d.shown = arena_printf(&run->mem, "%s of %s %s", d.shown, object_noun(was),
                               names_show_full(run->then, was, &run->mem));
    ARENA_EXTEND(&run->mem, l->all.items, l->all.n);
    l->all.items[l->all.n++] = d;
}

static bool may_wait(const struct listing *l, const struct object *o, struct refs some)
{
    for (size_t i = 0; i < some.n; i++) {
        if (ref_index(l->then, o, &some.items[i]) != NULL)
            return true;
    }
    return restore_needs_late(l->then, o, some, l->is_late);
}

static void list_indexes(struct listing *l, const struct object *o)
{
    const struct table *t = o->table;

    for (size_t i = 1; i < t->n_indexes; i++) {
        if (!restore_skips_index(&l->run->request, t, &t->indexes[i]) &&
            (l->is_late[o - l->then->objects] || restore_retries_index(l->run, o->id, i) ||
             may_wait(l, o, refs_of_part(refs_of(l->then, o), PART_INDEX, i))))
            list(l, (struct dependent){.kind = DEPENDENT_INDEX, .object = o, .at = i}, "index ",
                 t->indexes[i].name);
    }
}

static void list_expressions(struct listing *l, const struct object *o)
{
    const struct refs all = refs_of(l->then, o);

    for (size_t i = 0; i < all.n; i += refs_of_part(all, all.items[i].part, all.items[i].at).n) {
        const struct ref *r = &all.items[i];
        struct dependent d = {.kind = DEPENDENT_DEFAULT, .object = o, .at = r->at};

        if (!may_wait(l, o, refs_of_part(all, r->part, r->at)))
            continue;
        if (r->part == PART_CONSTRAINT) {
            d.kind = o->table != NULL ? DEPENDENT_CONSTRAINT : DEPENDENT_DOMAIN_CHECK;
            list(l, d, "constraint ", ddl_part_name(o, r));
        } else if (r->part == PART_DEFAULT && o->table != NULL) {
            list(l, d, "the default of column ", ddl_part_name(o, r));
        } else if (r->part == PART_DEFAULT) {
            list(l, d, "the default", "");
        }
    }
}

struct dependents restore_late_parts(struct restore_run *run, const struct catalog *then,
                                     const bool *is_late)
{
    struct listing l = {run, then, is_late, {0}};

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        bool is_rule = o->policy != NULL || (o->trigger != NULL && !o->trigger->inherited);
        const struct object *whole = is_rule ? catalog_object_by_id(then, o->schema) : o;

        if ((whole->table == NULL && whole->domain == NULL) ||
            !restore_creates(&run->request, then, whole))
            continue;
        if (is_rule && may_wait(&l, o, refs_of(then, o)))
            list(&l, (struct dependent){.kind = DEPENDENT_RULE, .object = whole, .item = o},
                 o->policy != NULL ? "policy " : "trigger ", dependent_rule_name(o));
        if (o->table != NULL)
            list_indexes(&l, o);
        if (!is_rule)
            list_expressions(&l, o);
    }
    return l.all;
}

static bool has_domain_check(const struct domain *d, const char *name)
{
    for (size_t i = 0; i < d->n_checks; i++) {
        if (strcmp(d->checks[i].name, name) == 0)
            return true;
    }
    return false;
}

/* What a partition inherits comes with the part of its parent. */
bool restore_lacks_part(const struct catalog *then, const struct catalog *now, struct dependent *io,
                        struct arena *mem)
{
    const struct table *was = io->object->table, *is;

    io->found_in = now;
    io->now = restore_namesake(then, io->object, now, mem);
    if (io->now == NULL)
        return false;
    is = io->now->table;
    if (io->kind == DEPENDENT_RULE)
        return catalog_object(now, io->now->id, io->item->name) == NULL;
    if (io->kind == DEPENDENT_DOMAIN_CHECK)
        return !has_domain_check(io->now->domain, io->object->domain->checks[io->at].name);
    if (is == NULL)
        return io->now->domain->default_sql == NULL;
    if (io->kind == DEPENDENT_DEFAULT)
        return is->columns[table_column(is, was->columns[io->at].name)].default_sql == NULL;
    if (io->kind == DEPENDENT_CONSTRAINT)
        return table_constraint(is, was->constraints[io->at].name) == NULL &&
               (was->constraints[io->at].parent_id == 0 || is->partition_of == 0);
    return table_index(is, was->indexes[io->at].name) == NULL &&
           (!dependent_index_is_inherited(then, was, &was->indexes[io->at]) ||
            is->partition_of == 0);
}

const char *restore_closed_policy(struct restore_run *run, const struct catalog *then,
                                  const struct object *policy, const char *why)
{
    restore_warn(
        run, "policy %s of table %s admits no rows, because %s", row_policy_name(policy),
        names_show_full(run->then, catalog_object_by_id(run->then, policy->schema), &run->mem),
        why);
    return arena_printf(
        &run->mem, "CREATE POLICY %s ON %s%s USING (false)",
        dump_ident(row_policy_name(policy), &run->mem),
        names_show_full(then, catalog_object_by_id(then, policy->schema), &run->mem),
        policy->policy->restrictive ? " AS RESTRICTIVE" : "");
}

enum status restore_close_missing_policy(struct restore_run *run, const struct catalog *then,
                                         struct dependent d, struct err *err)
{
    enum status st = session_catalog(run->session, err);

    if (st != ST_OK || !restore_lacks_part(then, run->session->catalog, &d, &run->mem))
        return st;
    return restore_sql(run, restore_closed_policy(run, then, d.item, "what it names is missing"),
                       err);
}

enum status restore_give_up_parts(struct restore_run *run, struct err *err)
{
    const struct dependents all = restore_late_parts(run, run->named, run->is_late);
    enum status st = ST_OK;

    for (size_t i = 0; i < all.n; i++) {
        struct dependent *d = &all.items[i];
        const struct object *part;

        /* One that has failed for a reason of its own has its warning. */
        if (d->kind == DEPENDENT_INDEX &&
            !restore_lacks_need(run, d->object, check_refs_of_dependent(run->named, d, &part)))
            continue;
        TRY(session_catalog(run->session, err));
        if (d->kind == DEPENDENT_RULE && d->item->policy != NULL)
            TRY(restore_close_missing_policy(run, run->named, *d, err));
        else if (restore_lacks_part(run->named, run->session->catalog, d, &run->mem))
            restore_warn(run, "%s is not restored: it names an index that is not", d->shown);
    }
out:
    return st;
}

/* Late objects */

static void append_statement(void *sql, const struct dump_statement *statement)
{
    if (statement->index == NULL)
        buf_printf(sql, "%s;", statement->sql);
}

/* RT10: the guard takes the restored definitions for bound, but this one finds its names now. */
static enum status run_guarded(struct restore_run *run, const char *sql, struct err *err)
{
    enum status st;

    run->guard.has_bound = false;
    run->guard.checked_from = 0;
    st = restore_index_sql(run, sql, NULL, NULL, NULL, err);
    run->guard.has_bound = true;
    return st;
}

/* The script does the same for the objects that it creates. */
static enum status check_meaning(struct restore_run *run, const struct object *was, struct err *err)
{
    const struct dump_options then = {.catalog = run->then, .mem = &run->mem};
    const struct restore_check c = {.request = &run->request,
                                    .then = &then,
                                    .now = run->session->catalog,
                                    .before = run->guard.before};
    const struct object *missing = restore_missing_extension(&c, was);

    if (missing != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "extension %s is not installed",
                       missing->name);
    if (restore_find_capture(c.request, run->then, was, c.now, &run->mem).is_column)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                       "a column that it uses was renamed");
    return object_is_matview(was) ? restore_check_needs(&c, was, err) : ST_OK;
}

/* RT5, RT9. One transaction cannot wait for tablets to move. */
static enum status load_matview(struct restore_run *run, const struct table *from,
                                const struct table *to, struct err *err)
{
    struct session *s = run->session;
    const struct restore_load_options o = {.space = run->db->opts.space,
                                           .known = s->catalog,
                                           .faults = run->db->opts.faults,
                                           .guests = guest_sessions(run->db, s->database),
                                           .stop = job_task_stop_flag(run->task),
                                           .request = &run->request,
                                           .source = run->source,
                                           .from = from,
                                           .to = to->id};
    const struct restore_comparison c = {
        o.space, o.stop, o.source, {run->source->all, s->catalog, from, to, o.request}, s->txn};
    struct restore_loaded loaded;
    enum status st;

    TRY(restore_check_stored_types(from, to, err));
    if (from->unpopulated)
        return ST_OK;
    TRY(residency_check_new(o.space, s->catalog, &s->env, to, err));
    TRY(restore_load_in(&o, s->txn, &loaded, err));
    TRY(restore_compare_digests(&c, err));
    run->n_rows += loaded.n_rows;
    if (loaded.has_stale_oids)
        restore_warn_of_oids(run, from);
out:
    return st;
}

enum status restore_create_late(struct restore_run *run, struct catalog *then,
                                const struct object *o, struct err *err)
{
    struct dump_options options = restore_dump_options(run);
    struct session_names saved;
    const struct object *was = catalog_object_by_id(run->then, o->id), *is;
    struct buf sql = {0};
    enum status st;

    TRY(session_catalog(run->session, err));
    TRY(check_meaning(run, was, err));
    options.catalog = then;
    options.emit = append_statement;
    options.arg = &sql;
    session_enter_catalog(run->session, then, &saved);
    dump_objects(&options, &o, 1);
    session_leave_catalog(run->session, &saved);
    TRY(run_guarded(run, buf_finish(&sql, &run->mem), err));
    TRY(session_catalog(run->session, err));
    is = restore_namesake(then, o, run->session->catalog, &run->mem);
    if (is != NULL && o->domain == NULL)
        TRY(restore_check_columns(then, o, run->session->catalog, is, &run->mem, err));
    if (is != NULL && object_is_matview(o))
        st = load_matview(run, was->table, is->table, err);
out:
    return st;
}
