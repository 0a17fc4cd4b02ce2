/*
 * Gives staged objects their names, and other objects the parts that depended on them. The indexes
 * and sequences of tables are renamed where needed.
 */
#include "base/arena_array.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/expiry_wait.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/owner_path.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/table_restore_late.h"
#include "sql/recovery/table_restore_names.h"

enum { ROUNDS = PARTITION_LEVELS_MAX + 1, TURNS = 2 * ROUNDS + 1 }; /* see round_of(), turn_of() */

/* Parts are added by statements, so those must use the names that restored relations have got. */
struct published {
    struct restore_run *run;
    struct new_name *names; /* in run->mem; only those that differ from the source's */
    size_t n_names;
    struct catalog *then; /* run->then with them, once all have moved; a reference */
    bool *is_late;        /* for each object of `then`: it has yet to be created */
};

struct move {
    struct published *p;
    const struct table *was; /* at the source */
    const char *staging;
    struct qual_name to;
};

static bool is_taken(const struct move *m, const char *schema_name, const char *name)
{
    const struct catalog *c = m->p->run->session->catalog;
    uint32_t schema = catalog_schema(c, schema_name);
    const struct index *ix;

    return schema != 0 &&
           (catalog_object(c, schema, name) != NULL || catalog_index(c, schema, name, &ix) != NULL);
}

/* With AS orders_old, orders_pkey becomes orders_old_pkey. A copy beside the original leaves other
 * names free too, since that may need them again. A name that is taken gets a number. */
static const char *free_name(const struct move *m, const char *name)
{
    struct arena *mem = &m->p->run->mem;
    size_t len = strlen(m->was->name);
    const char *stem = name, *candidate;

    if (strncmp(name, m->was->name, len) == 0 && name[len] == '_')
        stem = names_with_suffix(m->to.name, name + len, mem);
    else if (m->p->run->request.inert && strcmp(m->to.schema, m->was->schema_name) == 0)
        stem = names_with_suffix(name, "_copy", mem);
    candidate = stem;
    for (unsigned i = 1;
         strcmp(candidate, m->to.name) == 0 || is_taken(m, m->to.schema, candidate) ||
         (strcmp(candidate, name) != 0 && is_taken(m, m->staging, candidate));
         i++)
        candidate = names_with_suffix(stem, arena_printf(mem, "%u", i), mem);
    return candidate;
}

static enum status rename_staged(const struct move *m, const char *kind, const char *name,
                                 const char *new_name, struct err *err)
{
    struct arena *mem = &m->p->run->mem;

    if (strcmp(name, new_name) == 0)
        return ST_OK;
    if (strcmp(m->was->name, m->to.name) == 0) /* clients may use the names */
        restore_warn(m->p->run, "%s of table %s is restored as %s, because its name is taken", name,
                     m->was->name, new_name);
    return restore_sql(m->p->run,
                       arena_printf(mem, "ALTER %s %s.%s RENAME TO %s", kind, m->staging,
                                    dump_ident(name, mem), dump_ident(new_name, mem)),
                       err);
}

static void note_name(const struct move *m, uint32_t id, const char *name,
                      const char *const *indexes)
{
    struct published *p = m->p;

    ARENA_EXTEND(&p->run->mem, p->names, p->n_names);
    p->names[p->n_names++] = (struct new_name){id, {.schema = m->to.schema, .name = name}, indexes};
}

static enum status move_table(const struct move *m, struct err *err)
{
    const struct catalog *then = m->p->run->then;
    const struct table *t = m->was;
    struct arena *mem = &m->p->run->mem;
    const char **indexes = arena_alloc(mem, t->n_indexes * sizeof *indexes);
    const bool moves = strcmp(t->schema_name, m->to.schema) != 0;
    bool differs = moves || strcmp(t->name, m->to.name) != 0;
    const struct object *staged;
    uint64_t present = 0;
    enum status st;

    TRY(restore_find_staged(m->p->run, t->id, &staged, err));
    for (size_t i = table_has_row_id(t); i < t->n_indexes; i++) /* some may have been left out */
        present |= (uint64_t)(table_index(staged->table, t->indexes[i].name) != NULL) << i;
    for (size_t i = 0; i < t->n_indexes; i++) {
        const char *name = t->indexes[i].name;

        indexes[i] = (present >> i & 1) != 0 ? free_name(m, name) : name;
        differs |= strcmp(indexes[i], name) != 0;
        TRY(rename_staged(m, "INDEX", name, indexes[i], err));
    }
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const char *name;

        if (o->sequence == NULL || o->sequence->owner != t->id)
            continue;
        name = free_name(m, o->name);
        TRY(rename_staged(m, "SEQUENCE", o->name, name, err));
        if (moves || strcmp(name, o->name) != 0)
            note_name(m, o->id, name, NULL);
    }
    if (differs)
        note_name(m, t->id, m->to.name, indexes);
    TRY(rename_staged(m, "TABLE", t->name, m->to.name, err));
    TRY(restore_sql_with_warnings(m->p->run,
                                  arena_printf(mem, "ALTER %s %s.%s SET SCHEMA %s",
                                               t->query != NULL ? "MATERIALIZED VIEW" : "TABLE",
                                               m->staging, dump_ident(m->to.name, mem),
                                               dump_ident(m->to.schema, mem)),
                                  err));
out:
    return st;
}

/* A view, function or domain, unless it was left out. */
static enum status move_object(struct restore_run *run, const struct object *was, struct err *err)
{
    static const struct search_path none;
    struct arena *mem = &run->mem;
    const struct object *o;
    const struct catalog *now;
    const char *name;
    enum status st;

    TRY(session_catalog(run->session, err));
    now = run->session->catalog;
    o = restore_namesake(run->named, catalog_object_by_id(run->named, was->id), now, mem);
    if (o == NULL)
        return ST_OK;
    name = names_show_full(now, o, mem);
    if (o->function != NULL)
        name = arena_printf(mem, "%s(%s)", name,
                            function_types_text(now, &none, o->function, ",", mem));
    st = restore_sql(run,
                     arena_printf(mem, "ALTER %s %s SET SCHEMA %s",
                                  o->function != NULL ? "ROUTINE" : object_kinds[o->kind].keyword,
                                  name,
                                  dump_ident(catalog_schema_name(run->then, was->schema), mem)),
                     err);
out:
    return st;
}

/* Functions come first, while the types in their signatures have their staged names. */
static enum status move_objects(struct restore_run *run, enum object_kind kind, struct err *err)
{
    const struct restore_spec *r = &run->request;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_objects; i++) {
        const struct object *o = catalog_object_by_id(run->then, r->objects[i]);

        if (o->kind == kind && !restore_has_schema(r, o->schema))
            TRY(move_object(run, o, err));
    }
out:
    return st;
}

static enum status set_persistence(struct restore_run *run, uint32_t id, const char *schema,
                                   const char *word, struct err *err)
{
    const struct restore_spec *r = &run->request;
    enum status st = ST_OK;

    for (size_t i = 0; !r->inert && i < r->n_tables; i++) {
        const struct table *t = catalog_table_by_id(run->then, r->tables[i].source);

        if (t->schema == id && t->query == NULL && !t->unlogged)
            TRY(restore_sql(run,
                            arena_printf(&run->mem, "ALTER TABLE %s.%s SET %s", schema,
                                         dump_ident(t->name, &run->mem), word),
                            err));
    }
out:
    return st;
}

/* Ends the savepoint of a part. A refusal is undone and becomes a warning, which has no detail,
 * since that may show values. */
static enum status end_attempt(struct restore_run *run, enum status st, const struct dependent *d,
                               const char *outcome, struct err *err)
{
    if (st == ST_REJECT && strncmp(err->sqlstate, "57", 2) != 0) { /* not a cancellation */
        restore_warn(run, "%s %s: %s", d->shown, outcome, restore_reason(run, err));
        st = restore_sql(run, "ROLLBACK TO dependent", err);
    }
    return st == ST_OK ? restore_sql(run, "RELEASE dependent", err) : st;
}

/* If something in use holds the extension in the copy, the restored objects use it there. */
static enum status reclaim_extension(struct restore_run *run, const struct object *was,
                                     const char *schema, struct err *err)
{
    const struct catalog *now = run->session->catalog;
    const struct dependent d = {.shown = arena_printf(&run->mem, "extension %s", was->name)};
    const char *outcome = arena_printf(
        &run->mem, "stays in schema %s, whose drop would take the restored columns that use it",
        extension_schema_name(now, extension_installed(now, was->extension->of)));
    enum status st;

    TRY(restore_sql(run, "SAVEPOINT dependent", err));
    st = restore_sql_with_warnings(run,
                                   arena_printf(&run->mem, "ALTER EXTENSION %s SET SCHEMA %s",
                                                dump_ident(was->name, &run->mem), schema),
                                   err);
    st = end_attempt(run, st, &d, outcome, err);
out:
    return st;
}

/* A copy of the schema has installed them meanwhile. */
static enum status reclaim_extensions(struct restore_run *run, uint32_t schema, const char *name,
                                      struct err *err)
{
    const struct catalog *then = run->then;
    enum status st = ST_OK;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->extension == NULL || o->extension->schema != schema)
            continue;
        TRY(session_catalog(run->session, err));
        if (restore_reclaims_extension(&run->request, run->session->catalog, o))
            TRY(reclaim_extension(run, o, name, err));
    }
out:
    return st;
}

/* Publications of all tables take up a table when it becomes logged, but not when its schema gets
 * another name. A table that has its name cannot be altered while its extension's schema is staged,
 * so all schemas get theirs first. */
static enum status rename_schemas(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    const char **names = arena_alloc(&run->mem, (r->n_schemas + 1) * sizeof *names);
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_schemas; i++) {
        const char *staging = staging_schema(run->job, r->schemas[i], &run->mem);

        names[i] = dump_ident(restore_schema_name(r, run->then, r->schemas[i]), &run->mem);
        TRY(set_persistence(run, r->schemas[i], staging, "UNLOGGED", err));
        TRY(restore_sql(
            run, arena_printf(&run->mem, "ALTER SCHEMA %s RENAME TO %s", staging, names[i]), err));
    }
    for (size_t i = 0; i < r->n_schemas; i++) {
        TRY(set_persistence(run, r->schemas[i], names[i], "LOGGED", err));
        TRY(reclaim_extensions(run, r->schemas[i], names[i], err));
    }
out:
    return st;
}

/* The part is printed for the name that its table has today. */
static enum status print_part(const struct published *p, struct dependent d, const char **out,
                              struct err *err)
{
    struct restore_run *run = p->run;
    struct dump_options o = restore_dump_options(run);
    struct catalog *c = NULL;
    struct session_names saved;
    enum status st = ST_OK;

    if (d.kind == DEPENDENT_ATTACHMENT) { /* its table may have got indexes back */
        TRY(session_catalog(run->session, err));
        d.now = catalog_object_by_id(run->session->catalog, d.now->id);
    }
    if (d.renamed.schema != NULL) {
        struct new_name *names = ARENA_COPY(&run->mem, p->names, p->n_names, 1);

        names[p->n_names] = (struct new_name){d.object->id, d.renamed, NULL};
        TRY(staging_renamed_catalog(run->source->all, &run->request, names, p->n_names + 1, &c,
                                    err));
        d.object = catalog_object_by_id(c, d.object->id);
        d.item = d.item != NULL ? catalog_object_by_id(c, d.item->id) : NULL;
    } else {
        c = catalog_ref(p->then);
    }
    o.catalog = c;
    session_enter_catalog(run->session, c, &saved);
    *out = dependent_sql(&d, &o);
    session_leave_catalog(run->session, &saved);
out:
    catalog_unref(c);
    return st;
}

static enum status complete_partitions(const struct published *p, const struct dependent *d,
                                       struct err *err)
{
    struct restore_run *run = p->run;
    const char *sql;
    enum status st;

    TRY(session_catalog(run->session, err));
    sql = dependent_partitions_sql(d, &run->request, p->then, run->session->catalog,
                                   session_env(run->session), &run->mem);
    if (sql[0] != '\0')
        st = restore_sql(run, sql, err);
out:
    return st;
}

static enum status warn_if_not_valid(struct restore_run *run, const struct dependent *d,
                                     struct err *err)
{
    enum status st = session_catalog(run->session, err);
    const struct table *is =
        st == ST_OK ? catalog_table_by_id(run->session->catalog, d->now->id) : NULL;
    const struct constraint *k =
        is != NULL ? table_constraint(is, d->object->table->constraints[d->at].name) : NULL;

    if (k != NULL && k->not_valid)
        restore_warn(run, "%s is restored as NOT VALID, because of skip_check", d->shown);
    return st;
}

/* A restore adds a check whose function runs statements as NOT VALID. Rows may break it although
 * each passed when it was written, so it is kept even then. */
static enum status validate_check(struct restore_run *run, const struct dependent *d,
                                  struct err *err)
{
    const struct table *was = d->object->table;
    const struct constraint *k = &was->constraints[d->at];
    const struct qual_name name =
        d->renamed.schema != NULL
            ? d->renamed
            : (struct qual_name){.schema = was->schema_name, .name = was->name};
    enum status st = ST_OK;

    if (k->kind != CONSTRAINT_CHECK || k->not_valid)
        return ST_OK;
    if (run->request.skip_check) /* then its owner's code must not hold up the restore */
        return warn_if_not_valid(run, d, err);
    TRY(restore_sql(run, "SAVEPOINT dependent", err));
    st = restore_sql(run,
                     arena_printf(&run->mem, "ALTER TABLE %s.%s VALIDATE CONSTRAINT %s",
                                  dump_ident(name.schema, &run->mem),
                                  dump_ident(name.name, &run->mem), dump_ident(k->name, &run->mem)),
                     err);
    st = end_attempt(run, st, d, "is restored as NOT VALID", err);
out:
    return st;
}

static enum status check_policy(const struct published *p, const struct dependent *d,
                                struct err *err)
{
    struct restore_run *run = p->run;
    enum status st = session_catalog(run->session, err);
    const struct catalog *now = run->session->catalog;
    const struct object *is = st == ST_OK ? catalog_object(now, d->now->id, d->item->name) : NULL;

    return is == NULL ? st : restore_check_columns(p->then, d->item, now, is, &run->mem, err);
}

/* ALTER DOMAIN cannot validate values inside arrays and rows, but new ones can be checked. */
static enum status add_unvalidated(struct restore_run *run, const struct dependent *d,
                                   const char *sql, struct err *err)
{
    const char *why = restore_reason(run, err);
    enum status st;

    TRY(restore_sql(run, "ROLLBACK TO dependent", err));
    TRY(restore_sql(run, arena_printf(&run->mem, "%s NOT VALID", sql), err));
    restore_warn(run, "%s is restored as NOT VALID: %s", d->shown, why);
out:
    return st;
}

/* A part that no longer holds must not keep the rows from coming back. */
static enum status try_part(const struct published *p, const struct dependent *d, struct err *err)
{
    struct restore_run *run = p->run;
    const char *sql = NULL;
    enum status st, added;

    TRY(print_part(p, *d, &sql, err));
    if (sql == NULL || sql[0] == '\0')
        return ST_OK;
    TRY(restore_sql(run, "SAVEPOINT dependent", err));
    run->guard.part = d;
    if (d->kind == DEPENDENT_MEMBERSHIP || d->kind == DEPENDENT_ATTACHMENT)
        added = restore_sql_with_warnings(run, sql, err);
    else if (d->kind == DEPENDENT_INDEX)
        added = restore_build_index(run, sql, p->then, d->object->table,
                                    &d->object->table->indexes[d->at], d->now->id, err);
    else
        added = restore_index_sql(run, sql, p->then, d->object->table, NULL, err);
    if (added == ST_REJECT && d->kind == DEPENDENT_DOMAIN_CHECK &&
        !d->object->domain->checks[d->at].not_valid &&
        strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0)
        added = add_unvalidated(run, d, sql, err);
    if (added == ST_OK && d->kind == DEPENDENT_RULE && d->item->policy != NULL)
        added = check_policy(p, d, err);
    if (added == ST_OK)
        added = complete_partitions(p, d, err);
    TRY(end_attempt(run, added, d, "is not restored", err));
    if (added == ST_OK && d->kind == DEPENDENT_CONSTRAINT)
        TRY(validate_check(run, d, err));
out:
    run->guard.part = NULL;
    return st;
}

/* Adding a check runs its owner's code on the rows that are there. The printed names without a
 * schema must still be built-in ones, and no tenant chooses a superuser's path. */
static enum status add_part(const struct published *p, const struct dependent *d, struct err *err)
{
    struct session *s = p->run->session;
    const uint32_t owner = d->now != NULL ? d->now->owner : 0;
    struct setting_override saved;
    const char *path;
    enum status st;

    TRY(session_catalog(s, err));
    if ((d->kind != DEPENDENT_CONSTRAINT && d->kind != DEPENDENT_DOMAIN_CHECK) || owner == 0 ||
        roles_is_superuser(s->catalog, owner))
        return try_part(p, d, err);
    path = owner_path_text(s->catalog, s->database, owner, &p->run->mem);
    path = arena_printf(&p->run->mem, "pg_catalog%s%s", path[0] != '\0' ? ", " : "", path);
    TRY(settings_override(s->settings, "search_path", path, &saved, err));
    st = try_part(p, d, err);
    settings_end_override(s->settings, &saved, false);
out:
    return st;
}

/* A table's key or index would adopt an equal one that a partition has of its own. So those of
 * partitions are added last, from the top down. */
static int round_of(const struct catalog *then, const struct dependent *d)
{
    bool is_inherited = d->kind == DEPENDENT_CONSTRAINT || d->kind == DEPENDENT_INDEX;
    int depth = 0;

    for (const struct table *t = d->object->table; is_inherited && t->partition_of != 0; depth++)
        t = partition_parent(then, t);
    return depth;
}

/* Other parts may name an index, and an attached partition keeps only the inherited indexes and
 * defaults that its table has by then. Late objects precede turn ROUNDS. */
static int turn_of(const struct published *p, const struct dependent *d)
{
    if (d->kind == DEPENDENT_INDEX && !p->is_late[d->object - p->then->objects] &&
        !restore_needs_late(p->then, d->object,
                            refs_of_part(refs_of(p->then, d->object), PART_INDEX, d->at),
                            p->is_late))
        return round_of(p->then, d);
    return d->kind == DEPENDENT_DEFAULT ? ROUNDS : ROUNDS + 1 + round_of(p->then, d);
}

static bool references_above(const struct catalog *then, const struct table *t,
                             const struct table *partition)
{
    for (const struct constraint *k = t->constraints; k < t->constraints + t->n_constraints; k++) {
        for (const struct table *above = partition; k->foreign != NULL && above != NULL;
             above = partition_parent(then, above)) {
            if (above->id == k->foreign->parent)
                return true;
        }
    }
    return false;
}

/* An attached partition gets its table's foreign keys, so the partitions that those refer to are
 * attached before it. */
static enum status add_in_order(const struct published *p, struct dependents all, size_t at,
                                bool *is_added, struct err *err)
{
    const struct dependent *d = &all.items[at];
    enum status st;

    if (is_added[at])
        return ST_OK;
    is_added[at] = true;
    for (size_t i = 0; d->kind == DEPENDENT_ATTACHMENT && i < all.n; i++) {
        const struct dependent *other = &all.items[i];

        if (other->kind == DEPENDENT_ATTACHMENT && other->object != d->object &&
            references_above(p->then, d->object->table, other->object->table))
            TRY(add_in_order(p, all, i, is_added, err));
    }
    st = add_part(p, d, err);
out:
    return st;
}

static enum status add_late_object(const struct published *p, const struct object *o,
                                   struct err *err)
{
    struct restore_run *run = p->run;
    const struct catalog *names = restore_keeps_names(run) ? p->then : run->then;
    const struct dependent d = {
        .shown =
            arena_printf(&run->mem, "%s %s", object_noun(o),
                         names_show_full(names, catalog_object_by_id(names, o->id), &run->mem))};
    enum status st;

    TRY(restore_sql(run, "SAVEPOINT dependent", err));
    st = end_attempt(run, restore_create_late(run, p->then, o, err), &d, "is not restored", err);
out:
    return st;
}

/* Adds a part of a restored object, unless the staging area had it. */
static enum status add_own_part(const struct published *p, struct dependent d, struct err *err)
{
    struct restore_run *run = p->run;
    struct catalog *now = NULL;
    enum status st;

    TRY(session_catalog(run->session, err));
    now = catalog_ref(run->session->catalog);
    if (!restore_lacks_part(p->then, now, &d, &run->mem))
        goto out;
    TRY(add_part(p, &d, err));
    if (d.kind == DEPENDENT_RULE && d.item->policy != NULL)
        st = restore_close_missing_policy(run, p->then, d, err);
out:
    catalog_unref(now);
    return st;
}

/* Other late objects may name the indexes of a late materialized view, so those follow it at once.
 * One that needs an object which still waits has its turn later. */
static enum status add_indexes_of(const struct published *p, const struct object *o,
                                  struct dependents *io_own, const bool *waits, struct err *err)
{
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < io_own->n; i++) {
        const struct dependent d = io_own->items[i];

        if (d.object == o && d.kind == DEPENDENT_INDEX &&
            !restore_needs_late(p->then, o, refs_of_part(refs_of(p->then, o), PART_INDEX, d.at),
                                waits))
            TRY(add_own_part(p, d, err));
        else
            io_own->items[n++] = d;
    }
    io_own->n = n;
out:
    return st;
}

/* Each object follows those that it needs. In a cycle, one is tried all the same. */
static enum status add_late_objects(const struct published *p, struct dependents *io_own,
                                    struct err *err)
{
    const struct catalog *then = p->then;
    bool *waits = ARENA_COPY(&p->run->mem, p->is_late, then->n_objects, 1);
    enum status st = ST_OK;

    for (bool is_stuck = false, any_waits = true; any_waits;) {
        bool has_added = any_waits = false;

        for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
            any_waits |= waits[o - then->objects];
            if (!waits[o - then->objects] ||
                (!is_stuck && restore_needs_late(then, o, refs_of(then, o), waits)))
                continue;
            TRY(add_late_object(p, o, err));
            TRY(add_indexes_of(p, o, io_own, waits, err));
            waits[o - then->objects] = is_stuck = false;
            has_added = true;
        }
        is_stuck = !has_added;
    }
out:
    return st;
}

enum status restore_add_late_views(struct restore_run *run, struct err *err)
{
    const struct published p = {
        .run = run, .then = run->named, .is_late = restore_late_objects(run, run->named)};

    return add_late_objects(&p, &(struct dependents){0}, err);
}

/* Adds what the staging area could not have, and then what depended on the restored objects. */
static enum status add_remainder(struct published *p, struct err *err)
{
    struct restore_run *run = p->run;
    struct catalog *now = NULL;
    struct dependents own, all = {0};
    bool *is_added;
    enum status st;

    TRY(session_catalog(run->session, err));
    now = catalog_ref(run->session->catalog); /* the list points into it */
    if (run->request.dependents)
        all = restore_find_dependents(&run->request, p->then, now, &run->mem);
    is_added = arena_zalloc(&run->mem, all.n + 1);
    p->is_late = restore_late_objects(run, p->then);
    own = restore_late_parts(run, p->then, p->is_late);
    for (int turn = 0; turn < TURNS; turn++) {
        if (turn == ROUNDS)
            TRY(add_late_objects(p, &own, err));
        for (size_t i = 0; i < own.n; i++) {
            if (turn_of(p, &own.items[i]) == turn)
                TRY(add_own_part(p, own.items[i], err));
        }
        for (size_t i = 0; i < all.n; i++) {
            if (turn_of(p, &all.items[i]) == turn)
                TRY(add_in_order(p, all, i, is_added, err));
        }
    }
    /* Some were lost after the job began. The statement passes on only the new warnings. */
    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].kind == DEPENDENT_LOST)
            restore_warn(run, "%s", dependent_warning(&all.items[i], &run->mem));
    }
out:
    catalog_unref(now);
    return st;
}

bool restore_retries_indexes(const struct restore_run *run)
{
    const struct restore_spec *r = &run->request;

    return r->n_schemas > 0 && r->new_schema[0] == '\0';
}

bool restore_keeps_names(const struct restore_run *run)
{
    const struct restore_spec *r = &run->request;

    return r->n_schemas > 0 ? restore_retries_indexes(run)
                            : r->kind == RESTORE_TABLES && r->new_name[0] == '\0';
}

/* Returns the schema for a partition that cannot have its own place. */
static const char *spare_schema(struct restore_run *run, const struct table *t)
{
    const struct restore_spec *r = &run->request;

    if (r->n_schemas > 0)
        return restore_schema_name(r, run->then, r->schemas[0]);
    while (restore_is_outside_partition(r, t))
        t = catalog_table_by_id(run->then, t->partition_of);
    return t->schema_name;
}

/* It goes to its parent if that schema has a new name, or if its own place is not free. */
static enum status move_outside_partition(struct published *p, const struct table *t,
                                          struct err *err)
{
    struct restore_run *run = p->run;
    struct move m = {p,
                     t,
                     staging_schema(run->job, t->schema, &run->mem),
                     {.schema = t->schema_name, .name = t->name}};
    enum status st;

    TRY(session_catalog(run->session, err));
    if (!restore_keeps_names(run) || catalog_schema(run->session->catalog, m.to.schema) == 0 ||
        is_taken(&m, m.to.schema, m.to.name)) {
        m.to.schema = spare_schema(run, t);
        for (unsigned i = 1;
             is_taken(&m, m.to.schema, m.to.name) || (i > 1 && is_taken(&m, m.staging, m.to.name));
             i++)
            m.to.name = names_with_suffix(t->name, arena_printf(&run->mem, "_%u", i), &run->mem);
        restore_warn(run, "partition %s.%s is restored as %s.%s", t->schema_name, t->name,
                     m.to.schema, m.to.name);
    }
    TRY(move_table(&m, err));
out:
    return st;
}

/* See sql/catalog/expiry_wait.h. */
enum status restore_warn_of_waiting_expiry(struct restore_run *run, const struct catalog *before,
                                           struct err *err)
{
    enum status st = session_catalog(run->session, err);
    const struct catalog *now = run->session->catalog;

    for (size_t i = 0; st == ST_OK && i < now->n_tables; i++) {
        const struct table *is = now->tables[i], *was = catalog_table_by_id(before, is->id);

        if (is->ttl_column == 0 || (was != NULL && was->ttl_column != 0))
            continue;
        for (const struct expiry_wait *w = expiry_waits; w < expiry_waits + EXPIRY_WAITS; w++) {
            if (expiry_lack(w, now, is, &run->mem) == NULL)
                continue;
            restore_warn(run,
                         "the rows of table %s do not expire until %s are back; to end that, "
                         "use ALTER TABLE ... RESET (%s)",
                         names_show_full(now, catalog_object_by_id(now, is->id), &run->mem),
                         w->missing, w->option);
            break;
        }
    }
    return st;
}

enum status restore_publish_tables(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    size_t n;
    const uint32_t *schemas = staging_schemas(run->then, r, &run->mem, &n);
    struct published p = {.run = run};
    struct computing_tables computing;
    enum status st;

    TRY(restore_list_computing(run, &computing, err));
    TRY(move_objects(run, OBJECT_FUNCTION, err));
    TRY(move_objects(run, OBJECT_VIEW, err));
    TRY(move_objects(run, OBJECT_DOMAIN, err));
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct table *t = catalog_table_by_id(run->then, r->tables[i].source);
        const struct move m = {&p, t, staging_schema(run->job, t->schema, &run->mem),
                               restore_new_name(r, t)};

        if (!restore_has_schema(r, t->schema) && !restore_is_outside_partition(r, t) &&
            restore_stages_table(run, catalog_object_by_id(run->then, t->id)))
            TRY(move_table(&m, err));
    }
    TRY(rename_schemas(run, err));
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct table *t = catalog_table_by_id(run->then, r->tables[i].source);

        if (restore_is_outside_partition(r, t))
            TRY(move_outside_partition(&p, t, err));
    }
    for (size_t i = r->n_schemas; i < n; i++)
        TRY(restore_sql(run,
                        arena_printf(&run->mem, "DROP SCHEMA %s",
                                     staging_schema(run->job, schemas[i], &run->mem)),
                        err));
    TRY(restore_renew_indexes(run, computing, err));
    TRY(staging_renamed_catalog(run->source->all, r, p.names, p.n_names, &p.then, err));
    if (restore_keeps_names(run))
        TRY(add_remainder(&p, err));
out:
    catalog_unref(p.then);
    return st;
}
