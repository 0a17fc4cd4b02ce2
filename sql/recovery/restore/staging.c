#include "sql/recovery/restore/staging.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/arena_array.h"
#include "base/array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/change.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/database_ancestry.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/snapshot.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/parse/parse.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/recovery/restore/successors.h"
#include "txn/admin/version.h"

const char *staging_database(uint64_t job, struct arena *mem)
{
    return arena_printf(mem, RESTORE_STAGING_PREFIX "%" PRIu64, job);
}

const char *staging_schema(uint64_t job, uint32_t schema, struct arena *mem)
{
    return arena_printf(mem, "%s_%u", staging_database(job, mem), schema);
}

/* The source's catalog */

struct edits {
    ARRAY_OF(struct catalog_edit)
};

static uint32_t schema_of(const struct object *o)
{
    return o->extension != NULL ? o->extension->schema : o->schema;
}

/* Returns n if the id is not there. */
static size_t position_of(const uint32_t *ids, size_t n, uint32_t id)
{
    size_t i = 0;

    while (i < n && ids[i] != id)
        i++;
    return i;
}

const uint32_t *staging_schemas(const struct catalog *source, const struct restore_spec *r,
                                struct arena *mem, size_t *out_n)
{
    uint32_t *ids = arena_alloc(mem, (r->n_schemas + r->n_tables + r->n_objects + 1) * sizeof *ids);
    size_t n = 0;

    for (; n < r->n_schemas; n++)
        ids[n] = r->schemas[n];
    for (size_t i = 0; i < r->n_tables + r->n_objects; i++) {
        uint32_t id = i < r->n_tables ? r->tables[i].source : r->objects[i - r->n_tables];

        ids[n] = schema_of(catalog_object_by_id(source, id));
        n += position_of(ids, n, ids[n]) == n;
    }
    *out_n = n;
    return ids;
}

static void add_edit(struct edits *edits, const struct object *o, struct arena *mem)
{
    struct buf row = {0};

    object_encode(&row, o);
    *ARRAY_PUSH(edits) =
        (struct catalog_edit){.id = o->id, .row = arena_copy(mem, buf_bytes(&row))};
    buf_fini(&row);
}

static enum status apply_edits(struct catalog *source_all, const struct restore_spec *r,
                               struct edits *edits_take, struct catalog **out, struct err *err)
{
    struct catalog *edited = NULL;
    enum status st =
        catalog_edited(source_all, edits_take->items, edits_take->n, NULL, &edited, err);

    if (st == ST_OK)
        *out = catalog_of_database(edited, r->source_database);
    catalog_unref(edited);
    ARRAY_FINI(edits_take);
    return st;
}

static uint32_t first_unused_id(const struct catalog *all)
{
    return CATALOG_FIRST_ID + (all->n_objects > 0 ? all->objects[all->n_objects - 1].id : 0);
}

static void add_schema(struct edits *edits, const struct restore_spec *r, uint32_t id,
                       const char *name, struct arena *mem)
{
    const struct object schema = {
        .kind = OBJECT_SCHEMA,
        .id = id,
        .version = 1,
        .schema = r->source_database == CATALOG_THE_DATABASE ? 0 : r->source_database,
        .name = name};

    add_edit(edits, &schema, mem);
}

static void rename_restored_schema(struct edits *edits, const struct catalog *source_all,
                                   uint32_t id, uint64_t job, struct arena *mem)
{
    struct object schema = rights_schema(source_all, id);

    schema.name = staging_schema(job, id, mem);
    schema.version++;
    add_edit(edits, &schema, mem);
}

static int by_id(const void *a, const void *b)
{
    uint32_t x = ((const struct catalog_edit *)a)->id, y = ((const struct catalog_edit *)b)->id;

    return (x > y) - (x < y);
}

struct naming {
    struct catalog *then; /* of the request's database */
    const struct restore_spec *request;
    uint64_t job;
    struct arena *mem;
    const struct object *object;
};

static const char *staged_literal(void *arg, struct bytes text)
{
    const struct naming *n = arg;
    const struct ref literal = {.form = REF_INDEX_NAME,
                                .name = arena_strndup(n->mem, (const char *)text.ptr, text.len)};
    const struct index *ix = ref_index(n->then, n->object, &literal);
    const struct object *o = ref_target(n->then, n->object, &literal);

    if (o == NULL || !restore_creates(n->request, n->then, o))
        return NULL;
    return arena_printf(n->mem, "%s.%s", staging_schema(n->job, o->schema, n->mem),
                        dump_ident(ix != NULL ? ix->name : o->name, n->mem));
}

/* A literal stores an index by its name, so it does not follow the table into the staging area.
 * Returns whether it has changed *io. */
static bool follow_indexes(struct naming n, struct object *io)
{
    uint32_t part_of = object_has(io, OBJECT_IS_TABLE_RULE) ? io->schema : io->id;
    const struct object *whole = catalog_object_by_id(n.then, part_of);

    n.object = catalog_object_by_id(n.then, io->id);
    return whole != NULL && n.object != NULL && restore_creates(n.request, n.then, whole) &&
           ddl_rename_literals(n.then, n.object, staged_literal, &n, n.mem, io);
}

/* An extension that is not restored is named by the schema that it has today. That gets the id
 * *io_id. Returns false for any other object. */
static bool follow_extension(struct edits *edits, const struct naming *n,
                             const struct catalog *today, struct object o, uint32_t *io_id)
{
    const struct object *is = o.extension != NULL && catalog_object_by_id(n->then, o.id) != NULL &&
                                      !restore_creates(n->request, n->then, &o)
                                  ? extension_installed(today, o.extension->of)
                                  : NULL;
    struct installation moved;

    if (is == NULL ||
        strcmp(extension_schema_name(today, is), extension_schema_name(n->then, &o)) == 0)
        return false;
    moved = (struct installation){o.extension->of, o.extension->database,
                                  is->extension->schema != 0 ? (*io_id)++ : 0};
    o.extension = &moved;
    add_edit(edits, &o, n->mem);
    if (moved.schema != 0) /* pg_catalog has no row */
        add_schema(edits, n->request, moved.schema, extension_schema_name(today, is), n->mem);
    return true;
}

enum status staging_catalog(struct catalog *source_all, const struct restore_spec *r, uint64_t job,
                            const struct catalog *today, struct catalog **out, struct err *err)
{
    uint32_t first_id = first_unused_id(source_all), next_id;
    const uint32_t *schemas;
    struct edits edits = {0};
    struct arena mem;
    const struct naming naming = {catalog_of_database(source_all, r->source_database), r, job,
                                  .mem = &mem};
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    schemas = staging_schemas(source_all, r, &mem, &n);
    next_id = first_id + (uint32_t)n;
    for (size_t i = 0; i < source_all->n_objects; i++) {
        struct object o = source_all->objects[i];
        bool is_restated = follow_indexes(naming, &o);
        struct installation moved;
        uint32_t schema;

        if (follow_extension(&edits, &naming, today, o, &next_id))
            continue;
        /* A restored schema itself gets the staging name, so that literals name it. Its old
         * name goes to a new one, for an extension that stays. */
        if (restore_has_schema(r, schema_of(&o))
                ? o.extension == NULL || restore_creates(r, source_all, &o)
                : !restore_creates(r, source_all, &o)) {
            if (is_restated)
                add_edit(&edits, &o, &mem);
            continue;
        }
        schema = first_id + (uint32_t)position_of(schemas, n, schema_of(&o));
        if (o.extension != NULL) {
            moved = (struct installation){o.extension->of, o.extension->database, schema};
            o.extension = &moved;
        } else {
            o.schema = schema;
        }
        add_edit(&edits, &o, &mem);
    }
    for (size_t i = 0; i < n; i++)
        add_schema(&edits, r, first_id + (uint32_t)i,
                   i < r->n_schemas ? catalog_schema_name(source_all, schemas[i])
                                    : staging_schema(job, schemas[i], &mem),
                   &mem);
    for (size_t i = 0; i < r->n_schemas; i++)
        rename_restored_schema(&edits, source_all, r->schemas[i], job, &mem);
    qsort(edits.items, edits.n, sizeof *edits.items, by_id);
    st = apply_edits(source_all, r, &edits, out, err);
    catalog_unref(naming.then);
    arena_fini(&mem);
    return st;
}

static const struct table *with_index_names(const struct table *t, const char *const *names,
                                            struct arena *mem)
{
    struct table *copy = ARENA_COPY(mem, t, 1, 0);
    struct index *indexes = ARENA_COPY(mem, t->indexes, t->n_indexes, 0);

    for (size_t i = 0; i < t->n_indexes; i++)
        indexes[i].name = names[i];
    copy->indexes = indexes;
    return copy;
}

struct renaming {
    const struct catalog *then;
    const struct new_name *names;
    size_t n_names;
    const struct object *object; /* whose literals are read */
    struct arena *mem;
};

static const char *renamed_literal(void *arg, struct bytes text)
{
    const struct renaming *r = arg;
    const struct ref literal = {.form = REF_INDEX_NAME,
                                .name = arena_strndup(r->mem, (const char *)text.ptr, text.len)};
    const struct index *ix = ref_index(r->then, r->object, &literal);
    const struct object *o = ref_target(r->then, r->object, &literal);

    for (const struct new_name *n = r->names; ix != NULL && n < r->names + r->n_names; n++) {
        if (n->id == o->id && n->indexes != NULL)
            return arena_printf(r->mem, "%s.%s", dump_ident(n->name.schema, r->mem),
                                dump_ident(n->indexes[ix - o->table->indexes], r->mem));
    }
    return NULL;
}

struct edited_objects {
    ARRAY_OF(struct object)
};

static bool has_object(const struct edited_objects *all, uint32_t id)
{
    for (size_t i = 0; i < all->n; i++) {
        if (all->items[i].id == id)
            return true;
    }
    return false;
}

/* A literal stores an index by its name. Adds the objects that have one, and restates them. */
static void follow_renamed_indexes(const struct catalog *source_all, struct renaming r,
                                   struct edited_objects *io)
{
    for (const struct new_name *n = r.names; n < r.names + r.n_names; n++) {
        for (const struct ref_link *l = refs_to(r.then, n->id); l != NULL; l = l->next) {
            if (l->ref->form == REF_INDEX_NAME && !has_object(io, l->from->id))
                *ARRAY_PUSH(io) = *catalog_object_by_id(source_all, l->from->id);
        }
    }
    for (struct object *o = io->items; o < io->items + io->n; o++) {
        r.object = catalog_object_by_id(r.then, o->id);
        (void)ddl_rename_literals(r.then, r.object, renamed_literal, &r, r.mem,
                                  o); /* o stays if none */
    }
}

enum status staging_renamed_catalog(struct catalog *source_all, const struct restore_spec *r,
                                    const struct new_name *names, size_t n, struct catalog **out,
                                    struct err *err)
{
    struct catalog *then = catalog_of_database(source_all, r->source_database);
    uint32_t next_id = first_unused_id(source_all), *schemas;
    struct edited_objects objects = {0};
    struct edits edits = {0};
    struct arena mem;
    enum status st;

    if (n == 0) {
        *out = then;
        return ST_OK;
    }
    arena_init(&mem, 0);
    schemas = arena_alloc(&mem, n * sizeof *schemas);
    for (size_t i = 0; i < n; i++)
        *ARRAY_PUSH(&objects) = *catalog_object_by_id(source_all, names[i].id);
    follow_renamed_indexes(source_all, (struct renaming){then, names, n, .mem = &mem}, &objects);
    for (size_t i = 0; i < n; i++) {
        struct object *o = &objects.items[i];

        schemas[i] = catalog_schema(then, names[i].name.schema);
        for (size_t k = 0; schemas[i] == 0 && k < i; k++)
            schemas[i] = strcmp(names[k].name.schema, names[i].name.schema) == 0 ? schemas[k] : 0;
        if (schemas[i] == 0) {
            schemas[i] = next_id++;
            add_schema(&edits, r, schemas[i], names[i].name.schema, &mem);
        }
        o->name = names[i].name.name;
        o->schema = schemas[i];
        if (names[i].indexes != NULL)
            o->table = with_index_names(o->table, names[i].indexes, &mem);
    }
    for (size_t i = 0; i < objects.n; i++)
        add_edit(&edits, &objects.items[i], &mem);
    ARRAY_FINI(&objects);
    qsort(edits.items, edits.n, sizeof *edits.items, by_id);
    st = apply_edits(source_all, r, &edits, out, err);
    catalog_unref(then);
    arena_fini(&mem);
    return st;
}

bool staging_shares_name(const struct table *t, const struct constraint *k)
{
    const struct index *ix = table_index(t, k->name);

    return ix != NULL && ix->constraint;
}

/* Returns whether *io differs from the table. */
static bool mend(const struct catalog *c, const struct table *t, struct arena *mem,
                 struct table *io)
{
    struct column *columns = arena_alloc(mem, (t->n_columns + 1) * sizeof *columns);
    struct constraint *constraints = arena_alloc(mem, (t->n_constraints + 1) * sizeof *constraints);
    bool differs = false;

    for (size_t i = 0; i < t->n_columns; i++) {
        columns[i] = t->columns[i];
        if (columns[i].generated_sql != NULL && generated_needs_own_table(c, t, i, mem)) {
            columns[i].generated_sql = NULL;
            differs = true;
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        constraints[i] = t->constraints[i];
        if (staging_shares_name(t, &constraints[i])) {
            constraints[i].name = names_with_suffix(constraints[i].name, "_restored", mem);
            differs = true;
        }
    }
    io->columns = columns;
    io->constraints = constraints;
    return differs;
}

enum status staging_mend(struct catalog **io_named, const struct restore_spec *r, struct err *err)
{
    struct catalog *named = *io_named, *all = catalog_of_database(named, 0);
    struct edits edits = {0};
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    for (const struct object *o = named->objects; o < named->objects + named->n_objects; o++) {
        struct object edited;
        struct table t;

        if (o->table == NULL || !restore_includes(r, named, o))
            continue;
        t = *o->table;
        edited = *catalog_object_by_id(all, o->id);
        edited.table = &t;
        if (mend(named, o->table, &mem, &t))
            add_edit(&edits, &edited, &mem);
    }
    if (edits.n > 0) {
        TRY(apply_edits(all, r, &edits, io_named, err));
        catalog_unref(named);
    }
out:
    catalog_unref(all);
    arena_fini(&mem);
    return st;
}

enum status staging_edit(struct catalog **io_named, const struct restore_spec *r,
                         const struct object *edited, struct err *err)
{
    struct catalog *named = *io_named, *all = catalog_of_database(named, 0);
    struct edits edits = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    add_edit(&edits, edited, &mem);
    st = apply_edits(all, r, &edits, io_named, err);
    if (st == ST_OK)
        catalog_unref(named);
    catalog_unref(all);
    arena_fini(&mem);
    return st;
}

/* An enum that was renamed or moved is not the one that the script names. */
static bool is_same_enum(const struct catalog *then, const struct object *was,
                         const struct catalog *now, const struct object *is)
{
    return strcmp(is->name, was->name) == 0 && strcmp(catalog_schema_name(now, is->schema),
                                                      catalog_schema_name(then, was->schema)) == 0;
}

/* Returns another enum of its pedigree that the restored rows will have, or NULL. */
static const struct object *enum_heir(const struct catalog *then, const struct object *was,
                                      const struct restore_spec *r, const struct catalog *now,
                                      struct arena *mem)
{
    const struct object *namesake = restore_namesake(then, was, now, mem);

    for (size_t i = 0; i < now->enums.n; i++) {
        uint32_t id = now->enums.items[i].id;
        bool is_used = r->kind == RESTORE_TABLES && namesake != NULL && namesake->id == id;

        if (id == was->id || !pedigree_meets(pedigree_of(then, was->id), pedigree_of(now, id)))
            continue;
        for (size_t k = 0; r->kind == RESTORE_REPLACE && k < r->n_tables; k++) {
            const struct table *t = catalog_table_by_id(now, r->tables[k].current);

            is_used |= t != NULL && table_may_hold_type(now, t, id);
        }
        if (is_used)
            return catalog_object_by_id(now, id);
    }
    return NULL;
}

/* Returns today's labels of an enum that the request uses and does not restore, or NULL. */
static const struct enum_def *labels_today(const struct catalog *then, const struct object *was,
                                           const struct restore_spec *r, const struct catalog *now,
                                           struct arena *mem)
{
    const struct object *is;

    if (r->kind == RESTORE_DATABASE || r->n_tables + r->n_objects == 0 ||
        restore_spec_has(r, was->id))
        return NULL;
    is = enum_heir(then, was, r, now, mem);
    if (is != NULL)
        return pedigree_labels(pedigree_of(then, was->id), was->labels, pedigree_of(now, is->id),
                               is->labels, mem);
    is = catalog_object_by_id(now, was->id);
    return r->kind == RESTORE_TABLES && is != NULL && is_same_enum(then, was, now, is) ? is->labels
                                                                                       : NULL;
}

enum status staging_follow_renames(struct catalog **io_source_all, const struct restore_spec *r,
                                   struct catalog *now_all, struct err *err)
{
    struct catalog *then = *io_source_all, *now = catalog_of_database(now_all, r->database);
    struct catalog *used = catalog_of_database(then, r->source_database);
    struct edits edits = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    for (size_t i = 0; i < then->n_objects; i++) {
        struct object o = then->objects[i];
        const struct object *is = catalog_object_by_id(now_all, o.id);

        if (o.role != NULL && is != NULL && strcmp(o.name, is->name) != 0)
            o.name = is->name;
        else if (o.labels == NULL || catalog_object_by_id(used, o.id) == NULL ||
                 (o.labels = labels_today(then, &o, r, now, &mem)) == NULL)
            continue;
        add_edit(&edits, &o, &mem);
    }
    if (edits.n > 0) {
        TRY(catalog_edited(then, edits.items, edits.n, NULL, io_source_all, err));
        catalog_unref(then);
    }
out:
    catalog_unref(used);
    catalog_unref(now);
    ARRAY_FINI(&edits);
    arena_fini(&mem);
    return st;
}

/* Schema changes */

struct change_script {
    struct ddl_env env;
    struct buf sql;
    struct arena mem;
};

static void script_init(struct change_script *s, const struct ddl_env *env, struct txn *t,
                        const struct restore_spec *r)
{
    static const struct func_user superuser = {.role = CATALOG_SUPERUSER,
                                               .superuser = true,
                                               .current = ROLES_SUPERUSER,
                                               .session = ROLES_SUPERUSER};
    static const struct func_env as_superuser = {.user = &superuser};

    *s = (struct change_script){.env = *env};
    s->env.env = &as_superuser;
    s->env.txn = t;
    s->env.database = r->kind == RESTORE_DATABASE ? CATALOG_THE_DATABASE : r->database;
    arena_init(&s->mem, 0);
}

/* Runs the script if st is ST_OK, and frees it. */
static enum status script_finish(struct change_script *s, enum status st, struct err *err)
{
    const struct txn_patience how = {.cancel = s->env.cancel};
    struct stmt_list list;
    tstamp ts;

    if (st != ST_OK || s->sql.len == 0)
        goto out;
    TRY(sql_parse(buf_bytes(&s->sql), &s->mem, &list, err));
    for (size_t i = 0; i < list.n; i++)
        TRY(ddl_run(&s->env, list.items[i], &ts, err));
    TRY(catalog_seal(s->env.cache, s->env.space, s->env.txn, &how, err));
out:
    buf_fini(&s->sql);
    arena_fini(&s->mem);
    return st;
}

static enum status put_drops(struct change_script *s, const struct restore_spec *r, uint64_t job,
                             struct err *err)
{
    const struct txn_patience how = {.cancel = s->env.cancel};
    const char *database = staging_database(job, &s->mem);
    const char *prefix = arena_printf(&s->mem, "%s_", database);
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    enum status st;

    TRY(txn_schema_latest(s->env.space, &how, &lease, err));
    TRY(catalog_cache_current(s->env.cache, &how, &lease, &all, err));
    if (r->kind == RESTORE_DATABASE && catalog_database(all, database) != 0)
        buf_printf(&s->sql, "DROP DATABASE %s;", database);
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (o->kind == OBJECT_SCHEMA && strncmp(o->name, prefix, strlen(prefix)) == 0 &&
            catalog_home(all, o) == s->env.database)
            buf_printf(&s->sql, "DROP SCHEMA %s CASCADE;", o->name);
    }
out:
    catalog_unref(all);
    return st;
}

enum status staging_drop(const struct ddl_env *env, struct txn *t, const struct restore_spec *r,
                         uint64_t job, struct err *err)
{
    struct change_script s;

    script_init(&s, env, t, r);
    return script_finish(&s, put_drops(&s, r, job, err), err);
}

/* Other settings could disturb the job, and are set last. */
static void put_early_settings(struct change_script *s, const struct catalog *c, uint32_t id,
                               const char *database)
{
    size_t n;
    const struct object *const *all = catalog_children(c, id, SETTING_PLAIN, &n);

    for (size_t i = 0; i < n; i++) {
        const char *name = all[i]->name + strlen(SETTING_PLAIN);

        if (all[i]->kind == OBJECT_SETTING &&
            (setting_affects_values(name) || strcasecmp(name, "search_path") == 0))
            buf_printf(&s->sql, "ALTER DATABASE %s SET %s = %s;", database,
                       dump_ident(name, &s->mem),
                       dump_setting_value(name, all[i]->comment, &s->mem));
    }
}

static void put_database(struct change_script *s, struct catalog *source_all,
                         const struct restore_spec *r, uint64_t job)
{
    struct catalog *c = catalog_of_database(source_all, r->source_database);
    uint32_t id = rights_database(c).owner; /* release 0.2.0 allowed pg_database_owner */
    const char *owner =
        dump_role_name(c, id != ROLES_DATABASE_OWNER_ID ? id : CATALOG_SUPERUSER, &s->mem);
    const char *name = staging_database(job, &s->mem);

    buf_printf(&s->sql, "CREATE DATABASE %s OWNER %s%s;", name, owner, dump_encoding(c));
    buf_printf(&s->sql, "REVOKE ALL ON DATABASE %s FROM PUBLIC, %s;", name, owner);
    put_early_settings(s, c, r->source_database, name);
    catalog_unref(c);
}

static void put_schemas(struct change_script *s, const struct catalog *source_all,
                        const struct restore_spec *r, uint64_t job)
{
    size_t n;
    const uint32_t *schemas = staging_schemas(source_all, r, &s->mem, &n);

    for (size_t i = 0; i < n; i++)
        buf_printf(&s->sql, "CREATE SCHEMA %s;", staging_schema(job, schemas[i], &s->mem));
}

enum status staging_create(const struct ddl_env *env, struct txn *t, struct catalog *source_all,
                           const struct restore_spec *r, uint64_t job, struct err *err)
{
    struct change_script s;
    enum status st;

    script_init(&s, env, t, r);
    st = put_drops(&s, r, job, err);
    if (r->kind == RESTORE_DATABASE)
        put_database(&s, source_all, r, job);
    else
        put_schemas(&s, source_all, r, job);
    return script_finish(&s, st, err);
}

struct origins {
    const struct catalog *named;
    const struct restore_spec *request;
};

/* No statement can name the owner of an extension, so the script has left it to the superuser. */
static enum status complete_extension(struct change *c, const struct origins *all,
                                      const struct object *was, struct err *err)
{
    const struct restore_spec *r = all->request;
    const struct object *is = extension_installed(c->catalog, was->extension->of);
    const char *name = roles_name(all->named, NULL, was->owner);
    const struct object *owner = name != NULL ? roles_find(c->catalog, NULL, name) : NULL;
    enum status st = ST_OK;

    if (is == NULL || !(r->kind == RESTORE_DATABASE || restore_spec_has(r, was->id)))
        return ST_OK;
    if (r->inert && r->kind != RESTORE_DATABASE)
        TRY(ddl_put_text(c, OBJECT_COMMENT, is->id, LENT_EXTENSION_OBJECT, r->new_schema, err));
    if (owner != NULL)
        st = ddl_give_to(c, is, owner->id, err);
out:
    return st;
}

static bool has_pedigree(const struct restore_spec *r, const struct catalog *named,
                         const struct object *o)
{
    if (o->labels != NULL)
        return r->kind == RESTORE_DATABASE || restore_spec_has(r, o->id);
    return o->table != NULL && restore_includes(r, named, o);
}

static enum status put_origins(struct change *c, const void *arg, struct err *err)
{
    const struct origins *all = arg;
    const struct catalog *named = all->named;
    bool is_current =
        version_allows(txn_cluster_version(c->env->space), FEATURE_SELECTIVE_RECOVERY);
    enum status st = ST_OK;

    for (const struct object *o = named->objects; o < named->objects + named->n_objects; o++) {
        const struct object *staged = has_pedigree(all->request, named, o)
                                          ? restore_namesake(named, o, c->catalog, c->mem)
                                          : NULL;

        if (o->extension != NULL)
            TRY(complete_extension(c, all, o, err));
        if (!all->request->same_cluster)
            continue;
        if (staged != NULL && is_current)
            TRY(ddl_put_text(c, OBJECT_COMMENT, staged->id, PEDIGREE_OBJECT,
                             pedigree_text(named, o, staged, c->mem), err));
        if (all->request->inert)
            continue;
        if (o->sequence != NULL && is_current && restore_includes(all->request, named, o))
            staged = restore_namesake(named, o, c->catalog, c->mem);
        if (staged != NULL && o->labels == NULL)
            TRY(ddl_put_text(c, OBJECT_COMMENT, staged->id, ORIGIN_OBJECT,
                             arena_printf(c->mem, "%u", restore_origin(named, o->id)), err));
    }
    if (all->request->kind == RESTORE_DATABASE && !all->request->inert && is_current &&
        all->request->same_cluster)
        TRY(ddl_put_text(
            c, OBJECT_COMMENT, c->env->database, ANCESTRY_OBJECT,
            database_ancestry_text(named, all->request->source_database, all->request->ts, c->mem),
            err));
out:
    return st;
}

enum status staging_change(const struct ddl_env *env, struct txn *t, const struct restore_spec *r,
                           uint32_t database,
                           enum status (*fn)(struct change *, const void *, struct err *),
                           const void *arg, struct err *err)
{
    const struct txn_patience how = {.cancel = env->cancel};
    struct change_script s;
    bool changed = false;
    tstamp ts;
    enum status st;

    script_init(&s, env, t, r);
    s.env.database = database;
    s.env.changed = &changed;
    st = ddl_change(&s.env, fn, arg, NULL, &ts, err);
    if (st == ST_OK && changed)
        st = catalog_seal(env->cache, env->space, t, &how, err);
    return script_finish(&s, st, err);
}

enum status staging_record_origins(const struct ddl_env *env, struct txn *t,
                                   const struct catalog *named, const struct restore_spec *r,
                                   uint32_t database, struct err *err)
{
    return staging_change(env, t, r, database, put_origins, &(struct origins){named, r}, err);
}

static enum status put_unchanged(struct change *c, const void *id, struct err *err)
{
    const struct table *t = catalog_table_by_id(c->catalog, *(const uint32_t *)id);

    return t == NULL ? ST_OK : put_table(c, table_copy(c, t, 0), err);
}

enum status staging_renew_version(const struct ddl_env *env, struct txn *t,
                                  const struct restore_spec *r, uint32_t database, uint32_t table,
                                  struct err *err)
{
    return staging_change(env, t, r, database, put_unchanged, &table, err);
}

enum status staging_publish_database(const struct ddl_env *env, struct txn *t,
                                     const struct restore_spec *r, uint64_t job, struct err *err)
{
    struct change_script s;

    script_init(&s, env, t, r);
    buf_printf(&s.sql, "ALTER DATABASE %s RENAME TO %s", staging_database(job, &s.mem),
               dump_ident(r->new_name, &s.mem));
    return script_finish(&s, ST_OK, err);
}
