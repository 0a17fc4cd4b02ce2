/* What a restore of tables leaves out, or finds changed, without having to refuse. */
#include <strings.h>

#include "sql/bind/bind.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/later_builtins.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/parse/find_word.h"
#include "sql/recovery/dump/dump_own_rows.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/heirs.h"
#include "sql/recovery/restore/history_search.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/recovery/restore/rows.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/restore/successors.h"

static void warn_of_dependents(const struct restore_check *c)
{
    const struct dependents all =
        restore_find_dependents(c->request, c->then->catalog, c->now, c->then->mem);

    for (const struct dependent *d = all.items; d < all.items + all.n; d++) {
        if (!c->request->dependents || d->kind == DEPENDENT_LOST)
            c->warn(c->arg, dependent_warning(d, c->then->mem));
    }
}

struct drop_search {
    const struct restore_check *c;
    uint32_t id;
    struct catalog *before; /* the database just before the drop; a reference, or NULL */
};

static bool is_before_drop(void *arg, struct catalog *all)
{
    struct drop_search *s = arg;

    if (all->version <= s->c->request->ts)
        return true; /* nothing was added between the source's time and the drop */
    if (catalog_object_by_id(all, s->id) == NULL)
        return false;
    s->before = catalog_of_database(all, s->c->request->source_database);
    return true;
}

static bool is_listed(struct dependents all, const struct dependent *d)
{
    for (size_t i = 0; i < all.n; i++) {
        if (strcmp(all.items[i].shown, d->shown) == 0)
            return true;
    }
    return false;
}

/* It may have been dropped and restored since the restored time, and then has another id. */
static bool has_restored_namesake(const struct restore_check *c, const struct catalog *later,
                                  const struct object *o)
{
    const struct object *was = restore_namesake(later, o, c->then->catalog, c->then->mem);

    return was != NULL && was->id != o->id && restore_creates(c->request, c->then->catalog, was);
}

static void warn_of_later_partitions(const struct restore_check *c, const struct catalog *before)
{
    for (size_t i = 0; i < before->n_tables; i++) {
        const struct table *t = before->tables[i];

        if (restore_spec_has(c->request, t->partition_of) && !restore_spec_has(c->request, t->id) &&
            catalog_object_by_id(c->now, t->id) == NULL &&
            !has_restored_namesake(c, before, catalog_object_by_id(before, t->id)))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "partition %s.%s is not restored: it is newer than the "
                                         "restored time",
                                         t->schema_name, t->name));
    }
}

enum status restore_warn_of_later_dependents(const struct restore_check *c, struct err *err)
{
    const struct restore_spec *r = c->request;
    struct drop_search s = {.c = c};
    struct dependents then, later;
    tstamp ts;
    enum status st;

    if (r->kind != RESTORE_TABLES || !r->same_cluster || r->n_tables == 0 ||
        catalog_object_by_id(c->now, r->tables[0].source) != NULL)
        return ST_OK;
    s.id = r->tables[0].source;
    st = restore_search_history(
        c->space, c->how, &(struct history_search){is_before_drop, r->source_database, .arg = &s},
        &ts, err);
    if (s.before == NULL)
        return st == ST_NOTFOUND ? ST_OK : st;
    then = restore_find_dependents(r, c->then->catalog, c->now, c->then->mem);
    later = restore_find_dependents(r, s.before, c->now, c->then->mem);
    for (const struct dependent *d = later.items; d < later.items + later.n; d++) {
        if (!is_listed(then, d) && !has_restored_namesake(c, s.before, d->object))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "%s is not restored: it is newer than the restored time",
                                         d->shown));
    }
    for (const struct dependent *d = then.items; r->dependents && d < then.items + then.n; d++) {
        if (d->kind == DEPENDENT_RULE && catalog_object_by_id(s.before, d->item->id) == NULL &&
            !is_listed(later, d))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "%s comes back too, although it had been dropped earlier",
                                         d->shown));
    }
    warn_of_later_partitions(c, s.before);
    catalog_unref(s.before);
    return ST_OK;
}

/* The script leaves them out: see is_finished(). */
static void warn_of_indexes(const struct restore_check *c, const struct object *o)
{
    const struct table *t = o->table;

    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        if (ix->link != 0 && !dump_index_is_built(c->then->catalog, t, ix))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "index %s of table %s is not restored, because it was "
                                         "being built",
                                         ix->name, check_shown(c, o)));
    }
}

/* See staging_mend(). */
static void warn_of_mending(const struct restore_check *c, const struct object *o)
{
    const struct table *t = o->table;

    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].generated_sql != NULL &&
            generated_needs_own_table(c->then->catalog, t, i, c->then->mem))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "column \"%s\" of table %s keeps its values but is no "
                                         "longer generated, because it depends on that table",
                                         t->columns[i].name, check_shown(c, o)));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (staging_shares_name(t, &t->constraints[i]))
            c->warn(c->arg,
                    arena_printf(c->then->mem,
                                 "constraint %s of table %s is renamed, because a key has its name",
                                 t->constraints[i].name, check_shown(c, o)));
    }
}

static const char *part_shown(const struct restore_check *c, const struct object *o,
                              const struct ref *r)
{
    if (r->part == PART_CONSTRAINT)
        return arena_printf(c->then->mem, "constraint %s", ddl_part_name(o, r));
    if (o->table == NULL)
        return "the default";
    return arena_printf(c->then->mem, "the %s of column %s",
                        r->part == PART_DEFAULT ? "default" : "expression",
                        o->table->columns[r->at].name);
}

static void warn_of_mixed_part(const struct restore_check *c, const struct object *o,
                               const struct ref *r, uint32_t type)
{
    const struct catalog *then = c->then->catalog;
    const struct object *taker = ref_target(then, o, r);
    const char *why = type == o->id
                          ? "takes only rows of today's table"
                          : arena_printf(c->then->mem, "uses the original of type %s",
                                         check_shown(c, catalog_object_by_id(then, type)));

    c->warn(c->arg, arena_printf(c->then->mem, "%s of %s %s is not restored, because %s %s %s",
                                 part_shown(c, o, r), object_noun(o), check_shown(c, o),
                                 object_noun(taker), check_shown(c, taker), why));
}

/* The script leaves them out. */
static void warn_of_own_rows(const struct restore_check *c, const struct object *o)
{
    const struct copied_objects copied = restore_copied_objects(c->request, c->then->catalog);
    const struct refs all = refs_of(c->then->catalog, o);
    const struct table *t = o->table;

    for (const struct ref *r = all.items; all.n > 0 && r < all.items + all.n; r++) {
        bool is_left_out =
            r->part == PART_DEFAULT || r->part == PART_GENERATED || r->part == PART_CONSTRAINT;
        uint32_t type = is_left_out ? dump_mixed_type(&copied, o, r) : 0;

        if (type != 0)
            warn_of_mixed_part(c, o, r, type);
    }
    for (size_t i = 0; t != NULL && !c->request->drop_foreign_keys && i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->foreign != NULL && dump_key_mixes_types(&copied, k->foreign))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "foreign key %s of table %s is not restored, because the "
                                         "table that it references has the original of its type",
                                         k->name, check_shown(c, o)));
    }
}

static void warn_of_foreign_keys(const struct restore_check *c, const struct object *o)
{
    const struct table *t = o->table;

    for (const struct constraint *k = t->constraints; k < t->constraints + t->n_constraints; k++) {
        if (k->foreign != NULL && !restore_spec_has(c->request, k->foreign->parent))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "the copy of table %s lacks foreign key %s%s; WITH (live) "
                                         "would keep that as it was",
                                         check_shown(c, o), k->name,
                                         k->foreign->interleaved ? " and is not interleaved" : ""));
    }
}

static void warn_of_columns(const struct restore_check *c, const struct row_mapping *m)
{
    for (size_t i = 0; i < m->from->n_columns; i++) {
        if (!m->from->columns[i].hidden && !m->wanted[i])
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "column \"%s\" of table \"%s\" was dropped and is not "
                                         "restored; restore a copy to get its values",
                                         m->from->columns[i].name, m->to->name));
    }
    for (size_t i = 0; i < m->to->n_columns; i++) {
        const struct column *column = &m->to->columns[i];

        if (!column->hidden && column->generated_sql == NULL && m->sources[i] < 0)
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "column \"%s\" of table \"%s\" is newer than the restored "
                                         "rows and gets its default",
                                         column->name, m->to->name));
    }
}

/* A function that is declared immutable may read settings, or have been replaced. */
static void warn_of_generated(const struct restore_check *c, const struct row_mapping *m)
{
    const struct refs all = refs_of(c->now, catalog_object_by_id(c->now, m->to->id));

    for (size_t i = 0; i < m->to->n_columns; i++) {
        if (m->sources[i] >= 0 && refs_run_code(c->now, refs_of_part(all, PART_GENERATED, i)))
            c->warn(c->arg,
                    arena_printf(c->then->mem,
                                 "generated column \"%s\" of table \"%s\" is computed again, "
                                 "with today's functions and this session's time zone; a "
                                 "copy keeps the stored values",
                                 m->to->columns[i].name, m->to->name));
    }
}

/* Strings stay as they are, which is right if the schema is to get its old name back. */
static void warn_of_old_schema_name(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;
    const char *old = catalog_schema_name(then, c->request->schemas[0]);

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct function_def *f = o->function;
        bool names_it;

        if (f == NULL || o->schema != c->request->schemas[0])
            continue;
        names_it = f->form == BODY_STRING && sql_text_has_word(f->body.sql, old, ".");
        for (size_t i = 0; i < f->n_settings; i++)
            names_it |= strcasecmp(f->settings[i].name, "search_path") == 0 &&
                        sql_text_has_word(f->settings[i].value, old, ", ");
        if (names_it)
            c->warn(c->arg,
                    arena_printf(c->then->mem,
                                 "the copy of function %s still uses schema %s, by its body or "
                                 "its search_path",
                                 check_shown(c, o), old));
    }
}

bool restore_reclaims_extension(const struct restore_spec *r, const struct catalog *now,
                                const struct object *was)
{
    const struct object *is = extension_installed(now, was->extension->of);

    return !r->inert && is != NULL && extension_is_lent(now, is);
}

static bool is_needed(const struct restore_check *c, const struct object *extension)
{
    const struct catalog *then = c->then->catalog;

    for (const struct ref_link *l = refs_to(then, extension->id); l != NULL; l = l->next) {
        if (restore_creates(c->request, then, l->from))
            return true;
    }
    return false;
}

/* Dropping the schema that has it today would take the restored columns of its types along. */
static void warn_of_shared_extensions(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct object *is =
            o->extension != NULL ? extension_installed(c->now, o->extension->of) : NULL;

        if (is == NULL || restore_spec_has(c->request, o->id))
            continue;
        if (restore_has_schema(c->request, o->extension->schema)
                ? !restore_reclaims_extension(c->request, c->now, o)
                : extension_is_lent(c->now, is) && is_needed(c, o))
            c->warn(c->arg,
                    arena_printf(c->then->mem,
                                 "extension %s is not copied, so dropping schema %s would drop the "
                                 "restored columns and indexes that use it; ALTER EXTENSION ... "
                                 "SET SCHEMA moves it",
                                 o->name, extension_schema_name(c->now, is)));
    }
}

/* The expiry may have been the accident. */
static void warn_of_expiry(const struct restore_check *c, const struct row_mapping *m)
{
    const struct table *was = m->from, *is = m->to;

    if (is->ttl_column == 0 || (was->ttl_column != 0 && was->ttl_us <= is->ttl_us &&
                                m->sources[table_column_of_id(is, is->ttl_column)] ==
                                    table_column_of_id(was, was->ttl_column)))
        return;
    c->warn(c->arg, arena_printf(c->then->mem,
                                 "table \"%s\" has another ttl than at that time, which may delete "
                                 "the restored rows at once",
                                 is->name));
}

static void warn_of_oids(const struct restore_check *c, const struct object *o)
{
    for (int i = 0; i < (int)o->table->n_columns; i++) {
        const struct column *column = &o->table->columns[i];

        if (column->hidden || !bind_literal_names(column->type))
            continue;
        if (oids_are_pinned(c->request, c->then->catalog, o->table, i))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "column \"%s\" of table %s keeps its old OIDs, because a "
                                         "key, a check or a generated column depends on them",
                                         column->name, check_shown(c, o)));
    }
}

static bool is_or_lists(const struct column *k, enum sql_type type)
{
    return k->type == type || k->type == type_array_of(type);
}

static bool may_name_table(const struct column *k)
{
    return is_or_lists(k, TYPE_REGCLASS) || is_or_lists(k, TYPE_REGTYPE);
}

/* Roles and operators keep their OIDs in a restore. */
static bool may_name_object(const struct column *k)
{
    return bind_literal_names(k->type) && !is_or_lists(k, TYPE_REGROLE) &&
           !is_or_lists(k, TYPE_REGOPER) && !is_or_lists(k, TYPE_REGOPERATOR);
}

/* Returns a column whose values, or their fields, may name a restored object; or NULL. */
static const struct column *naming_column(const struct restore_check *c, const struct table *t)
{
    const struct restore_spec *r = c->request;
    bool (*may_name)(const struct column *) =
        r->n_schemas > 0 || r->n_objects > 0 || r->dependents ? may_name_object : may_name_table;

    for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
        if (!k->hidden && (may_name(k) || row_type_contains(c->now, k->type, may_name)))
            return k;
    }
    return NULL;
}

/* The rows of tables in use are not looked at. */
static void warn_of_outside_oids(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;

    for (size_t i = 0; c->request->same_cluster && i < c->now->n_tables; i++) {
        const struct table *t = c->now->tables[i];
        const struct column *k = naming_column(c, t);

        if (k == NULL || t->partition_of != 0 || catalog_table_by_id(then, t->id) == NULL ||
            restore_spec_has(c->request, t->id))
            continue;
        c->warn(c->arg, arena_printf(c->then->mem,
                                     "restored objects get new OIDs; reg* values in tables that "
                                     "stay, such as column \"%s\" of %s.%s, keep the old ones",
                                     k->name, t->schema_name, t->name));
        return;
    }
}

/* A missing label is refused before. */
static bool has_other_order(const struct enum_def *then, const struct enum_def *now)
{
    const struct enum_label *before = NULL;

    for (size_t i = 0; i < then->n_labels; i++) {
        const struct enum_label *label = enum_label(now, bytes_str(then->labels[i].name));

        if (label != NULL && before != NULL && label < before)
            return true;
        before = label != NULL ? label : before;
    }
    return false;
}

/* Would today's function or enum give other results? */
static bool has_changed(const struct restore_check *c, const struct object *then,
                        const struct object *now)
{
    if (then->function != NULL) {
        now = restore_namesake(c->then->catalog, then, c->now, c->then->mem);
        return now == NULL || !function_computes_the_same(then->function, now->function);
    }
    return then->labels != NULL && !(c->request->same_cluster && then->id == now->id) &&
           has_other_order(then->labels, now->labels);
}

/* Only advice: a position that cannot be read gives no warning. */
static void warn_of_sequence(const struct restore_check *c, const struct object *then,
                             const struct object *now)
{
    struct sequence_state was;
    struct err why;

    if (restore_sequence_read(c->source, then, &was, &why) == ST_OK &&
        restore_sequence_is_behind(c->space, c->now, c->request->role, now, &was))
        c->warn(c->arg, arena_printf(c->then->mem,
                                     "sequence %s is behind its position at the source, %lld; "
                                     "advance it with setval()",
                                     check_shown(c, then), (long long)was.last));
}

struct needs {
    const struct restore_check *c;
    bool *seen;        /* for each object of the source's catalog */
    bool of_generated; /* the needs are those of generated columns */
};

static void warn_of_need(void *arg, const struct object *needed)
{
    const struct needs *n = arg;
    const struct restore_check *c = n->c;
    bool *seen = &n->seen[needed - c->then->catalog->objects];
    const struct object *now = *seen ? NULL : check_counterpart(c, needed);

    *seen = true;
    if (now == NULL || restore_creates(c->request, c->then->catalog, needed))
        return;
    if (needed->sequence != NULL)
        warn_of_sequence(c, needed, now);
    else if (c->request->kind == RESTORE_TABLES && has_changed(c, needed, now))
        c->warn(c->arg, arena_printf(c->then->mem, "%s %s has changed; %s",
                                     object_kind_name(needed->kind), check_shown(c, needed),
                                     n->of_generated ? "restored rows keep their generated values "
                                                       "until their inputs are updated"
                                                     : "the restored objects use today's"));
    else if (needed->domain != NULL || needed->composite != NULL)
        dump_each_need(c->then, needed, warn_of_need, arg);
}

/* References lead only to the functions that an expression calls itself, and not to the types of
 * the columns that it reads. */
static void warn_of_generated_needs(struct needs *n, const struct object *table)
{
    const struct dump_options *then = n->c->then;
    const struct bind_options opts = {.catalog = then->catalog, .env = then->env, .mem = then->mem};
    const struct table *t = table->table;
    const struct refs all = refs_of(then->catalog, table);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct column *input = r->id == t->id ? table_find_column(t, r->column) : NULL;
        const struct object *o =
            catalog_object_by_id(then->catalog, input != NULL ? type_user_id(input->type) : r->id);

        if (r->part == PART_GENERATED && o != NULL && (o->function != NULL || object_is_type(o)))
            warn_of_need(n, o);
    }
    for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
        const struct routine *r =
            k->generated_sql != NULL ? bind_column_routines(&opts, t, k) : NULL;

        for (; r != NULL; r = r->next)
            warn_of_need(n, catalog_object_by_id(then->catalog, r->object->id));
    }
}

/* A sequence that has passed to another table has outlived the one that owned it. */
static void warn_of_twin(const struct restore_check *c, const struct feeding *f)
{
    const struct object *is = catalog_object_by_id(c->now, f->sequence->id);

    if (is != NULL && f->n_columns > 0 && !restore_has_schema(c->request, f->sequence->schema) &&
        catalog_object_by_id(c->now, f->columns[0].table->id) == NULL)
        c->warn(c->arg,
                arena_printf(c->then->mem,
                             "sequence %s still exists, and table %s gets a second one "
                             "that hands out the same values; to share it again, set the "
                             "default of column \"%s\"",
                             names_show_full(c->now, is, c->then->mem),
                             check_shown(c, f->columns[0].table), f->columns[0].column->name));
}

static void warn_of_feedings(struct needs *n)
{
    const struct restore_check *c = n->c;
    const struct restore_spec *r = c->request;
    size_t n_feedings;
    const struct feeding *all = feedings_of(r, c->then->catalog, c->then->mem, &n_feedings);

    for (const struct feeding *f = all; f < all + n_feedings; f++) {
        if (!restore_includes(r, c->then->catalog, f->sequence))
            warn_of_need(n, f->sequence);
        else if (r->kind == RESTORE_TABLES && r->same_cluster && !r->inert)
            warn_of_twin(c, f);
    }
}

/* The restore creates them anew, so they come after the built-in objects. */
static void warn_of_builtin_names(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (precedes_builtin(o))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "%s %s is hidden by a built-in one after the restore; "
                                         "qualify its name in function bodies and statements",
                                         object_noun(o), check_shown(c, o)));
    }
}

static void warn_of_captures(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct object *whole =
            object_has(o, OBJECT_IS_TABLE_RULE) ? catalog_object_by_id(then, o->schema) : o;
        struct capture found;

        if (whole == NULL || !restore_spec_has(c->request, whole->id))
            continue;
        found = restore_find_capture(c->request, then, o, c->now, c->then->mem);
        /* The job leaves out a view or function that would get another column, and closes
         * such a policy. */
        if (found.shown != NULL && !(found.is_gone && o->policy != NULL) &&
            !(found.is_column && (object_query(o) != NULL || o->function != NULL)))
            c->warn(c->arg,
                    arena_printf(
                        c->then->mem,
                        "%s %s uses %s, which was %s; it gets the one that has that name today",
                        object_noun(whole), check_shown(c, whole), found.shown,
                        found.is_gone ? "replaced" : "renamed"));
    }
}

static bool is_restored_from(const struct restore_check *c, uint32_t is, uint32_t was)
{
    return is != was && restore_origin(c->now, is) == restore_origin(c->then->catalog, was);
}

static bool has_restored_schema(const struct restore_check *c, const struct table *was)
{
    const struct catalog *then = c->then->catalog;

    if (catalog_schema(c->now, was->schema_name) == was->schema)
        return false;
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct object *is =
            o->table != NULL && o->schema == was->schema ? check_counterpart(c, o) : NULL;

        if (is != NULL && is_restored_from(c, is->id, o->id))
            return true;
    }
    return false;
}

static bool has_pedigree(const struct restore_check *c, uint32_t is, uint32_t was)
{
    return pedigree_meets(pedigree_of(c->now, is), pedigree_of(c->then->catalog, was));
}

/* Only tables and enums have a pedigree, and only if they were restored at cluster version 3. */
static void warn_of_matching_by_name(const struct restore_check *c)
{
    const struct restore_spec *r = c->request;
    const struct dependents all =
        r->dependents ? restore_find_dependents(r, c->then->catalog, c->now, c->then->mem)
                      : (struct dependents){0};
    bool is_unrelated = false;

    for (size_t i = 0; r->kind == RESTORE_REPLACE && i < r->n_tables; i++)
        is_unrelated |= !has_pedigree(c, r->tables[i].current, r->tables[i].source);
    for (const struct dependent *d = all.items; d < all.items + all.n; d++)
        is_unrelated |= d->now != NULL && d->object->table != NULL &&
                        is_restored_from(c, d->now->id, d->object->id) &&
                        !has_pedigree(c, d->now->id, d->object->id);
    if (is_unrelated)
        c->warn(c->arg, "tables were created anew since that time, so their columns are matched by "
                        "name; check for renames and conversions in between");
    if (r->kind == RESTORE_TABLES &&
        has_restored_schema(c, catalog_table_by_id(c->then->catalog, r->tables[0].source)))
        c->warn(c->arg, "the schema was restored since that time, so what the definitions use is "
                        "found by name; check for renames in between");
}

/* They were not dropped, so they are no dependents that could come back. */
static void warn_of_users_of_original(const struct restore_check *c, uint32_t id)
{
    const struct object *original = catalog_object_by_id(c->now, id);
    struct arena *mem = c->then->mem;

    for (const struct ref_link *l = original != NULL ? refs_to(c->now, id) : NULL; l != NULL;
         l = l->next) {
        bool is_rule = l->from->policy != NULL || l->from->trigger != NULL;
        const struct object *user =
            is_rule ? catalog_object_by_id(c->now, l->from->schema) : l->from;
        const struct object *was = catalog_object_by_id(c->then->catalog, user->id);

        if (l->ref->strength != REF_NORMAL || was == NULL ||
            restore_creates(c->request, c->then->catalog, was))
            continue;
        c->warn(c->arg, arena_printf(mem,
                                     "what uses the renamed original %s, such as %s %s, does not "
                                     "pass to the restored table",
                                     names_show_full(c->now, original, mem), object_noun(user),
                                     names_show_full(c->now, user, mem)));
        return;
    }
}

static void warn_of_table(const struct restore_check *c, const struct object *o)
{
    const struct restore_spec *r = c->request;

    warn_of_oids(c, o);
    if (r->kind != RESTORE_REPLACE) {
        warn_of_indexes(c, o);
        warn_of_mending(c, o);
        warn_of_own_rows(c, o);
    }
    if (c->warns_of_foreign_keys)
        warn_of_foreign_keys(c, o);
}

void check_warn(const struct restore_check *c)
{
    const struct restore_spec *r = c->request;
    const struct catalog *then = c->then->catalog;
    struct needs needs = {.c = c,
                          .seen = arena_zalloc(c->then->mem, (then->n_objects + 1) * sizeof(bool))};

    if (r->destination[0] == '\0' && catalog_mode(c->source->all).kind == CLUSTER_MODE_STANDBY)
        c->warn(c->arg, "this cluster was a standby at that time, so the old primary's backups may "
                        "have later rows; restore from their destination to get those");
    for (size_t i = 0; r->dependents && r->same_cluster && i < r->n_tables; i++)
        if (catalog_table_by_id(then, r->tables[i].source)->partition_of == 0)
            warn_of_users_of_original(c, r->tables[i].source);
    if (r->kind == RESTORE_DATABASE)
        warn_of_builtin_names(c);
    else if (r->same_cluster && r->n_schemas == 0)
        warn_of_matching_by_name(c);
    if (r->kind == RESTORE_TABLES) {
        warn_of_captures(c);
        check_warn_of_meanings(c);
    }
    if (r->kind != RESTORE_DATABASE)
        check_warn_of_attributes(c);
    if (r->kind == RESTORE_TABLES)
        warn_of_shared_extensions(c);
    if (r->n_schemas > 0 && !r->inert && r->new_schema[0] != '\0')
        warn_of_old_schema_name(c);
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->table != NULL && restore_includes(r, then, o))
            warn_of_table(c, o);
    }
    /* Each object gets one warning, so the one that says more comes first. */
    needs.of_generated = true;
    for (size_t i = 0; r->kind != RESTORE_REPLACE && i < r->n_tables; i++)
        warn_of_generated_needs(&needs, catalog_object_by_id(then, r->tables[i].source));
    needs.of_generated = false;
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct object *o = catalog_object_by_id(then, r->tables[i].source);
        struct row_mapping m;

        restore_each_need(c, o, warn_of_need, &needs);
        if (r->kind != RESTORE_REPLACE)
            continue;
        check_map_columns(c, i, &m);
        warn_of_expiry(c, &m);
        if (restore_spec_has(r, o->table->partition_of))
            continue;
        warn_of_columns(c, &m);
        warn_of_generated(c, &m);
    }
    for (size_t i = 0; r->kind == RESTORE_TABLES && i < r->n_objects; i++) {
        const struct object *o = catalog_object_by_id(then, r->objects[i]);

        if (object_is_type(o))
            dump_each_need(c->then, o, warn_of_need, &needs);
        if (o->domain != NULL)
            warn_of_own_rows(c, o);
    }
    if (r->kind != RESTORE_DATABASE)
        warn_of_feedings(&needs);
    if (r->kind == RESTORE_TABLES && c->keeps_names) {
        warn_of_dependents(c);
        warn_of_outside_oids(c);
    }
}
