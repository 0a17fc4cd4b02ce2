/* A script: the objects, and then passes for their other parts. */
#include "sql/recovery/dump/dump.h"
#include "base/arena_array.h"

#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/deparse.h"
#include "sql/recovery/dump/dump_int.h"
#include "sql/types/type_name.h"
#include "sql/types/type_spelling.h"

const char *dump_ident(const char *name, struct arena *mem)
{
    struct buf out = {0};

    deparse_ident(&out, name);
    return buf_finish(&out, mem);
}

const char *dump_literal(const char *text, struct arena *mem)
{
    struct buf out = {0};

    deparse_literal(&out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(text)});
    return buf_finish(&out, mem);
}

void dump_emit(const struct dumper *d, enum dump_part part, const char *fmt, ...)
{
    va_list args;
    size_t size;
    char *sql;

    va_start(args, fmt);
    size = (size_t)vsnprintf(NULL, 0, fmt, args) + 1;
    va_end(args);
    sql = arena_alloc(d->mem, size);
    va_start(args, fmt);
    (void)vsnprintf(sql, size, fmt, args);
    va_end(args);
    d->o->emit(d->o->arg, &(struct dump_statement){.sql = sql, .part = part, .of = *d->current});
}

void dump_emit_buf(const struct dumper *d, struct buf *sql_take)
{
    d->o->emit(d->o->arg,
               &(struct dump_statement){.sql = buf_finish(sql_take, d->mem), .of = *d->current});
}

void dump_emit_as(const struct dumper *d, struct dump_statement statement, const char *sql)
{
    statement.sql = sql;
    d->o->emit(d->o->arg, &statement);
}

bool dump_is_printed(const struct dumper *d, uint32_t id)
{
    const struct object *o = catalog_object_by_id(d->catalog, id);

    return o != NULL && d->states[dump_index_of(d, o)] != DUMP_OUTSIDE;
}

const char *dump_name(const struct dumper *d, const struct object *o)
{
    if (o->kind == OBJECT_SCHEMA || o->extension != NULL)
        return dump_ident(o->name, d->mem);
    if (o->function == NULL)
        return names_show_full(d->catalog, o, d->mem);
    return arena_printf(d->mem, "%s(%s)", names_show_full(d->catalog, o, d->mem),
                        pg_function_text(&d->text, FACT_IDENTITY, pg_oid(o->id)));
}

const char *dump_keyword(const struct object *o)
{
    if (object_is_matview(o))
        return "MATERIALIZED VIEW";
    if (o->function != NULL && o->function->aggregate != NULL)
        return "AGGREGATE";
    return o->function != NULL && o->function->procedure ? "PROCEDURE"
                                                         : object_kinds[o->kind].keyword;
}

static const char *bare_type(const struct dumper *d, const struct column *c)
{
    enum sql_type type = column_declared_type(c);
    int32_t typmod = c->domain != 0 ? -1 : c->typmod;

    return names_show_types(d->catalog, d->o->env->path, type_spelling(type, typmod, d->mem),
                            d->mem);
}

const char *dump_type(const struct dumper *d, const struct column *c)
{
    const struct domain *domain = domain_of(d->catalog, c->domain);

    if (c->collation == (domain != NULL ? domain->collation : COLLATION_NONE))
        return bare_type(d, c);
    return arena_printf(d->mem, "%s COLLATE %s", bare_type(d, c),
                        collation_show(d->catalog, d->o->env->path, c->collation, d->mem));
}

const char *dump_comment(const struct dumper *d, uint32_t id, const char *key)
{
    const struct object *o = catalog_object(d->catalog, id, key);

    return o == NULL || o->kind != OBJECT_COMMENT ? NULL : dump_literal(o->comment, d->mem);
}

static struct dumper dumper_of(const struct dump_options *o)
{
    size_t n = o->catalog->n_objects + 1;

    return (struct dumper){.o = o,
                           .catalog = o->catalog,
                           .mem = o->mem,
                           .text = {.catalog = o->catalog, .env = o->env, .mem = o->mem},
                           .states = arena_zalloc(o->mem, n * sizeof(enum dump_state)),
                           .current = arena_zalloc(o->mem, sizeof(struct object *)),
                           .postponed = arena_zalloc(o->mem, n * sizeof(bool *)),
                           .awaited = arena_zalloc(o->mem, n * sizeof(bool *)),
                           .is_used_early = arena_zalloc(o->mem, n * sizeof(bool)),
                           .stands_in = arena_zalloc(o->mem, n * sizeof(bool)),
                           .late_indexes = arena_zalloc(o->mem, n * sizeof(uint64_t)),
                           .indexes = arena_zalloc(o->mem, n * sizeof(uint64_t))};
}

static void complete(const struct dumper *d, const struct object *o)
{
    dump_named_indexes(d, o, refs_of(d->catalog, o), false);
    if (o->table != NULL)
        dump_complete_table(d, o);
    else
        dump_complete_object(d, o);
}

static void put_comments(const struct dumper *d, const struct object *o)
{
    const char *text = dump_is_public_schema(o) ? NULL : dump_comment(d, o->id, "");
    size_t n;
    const struct column *columns = object_columns(o, &n);

    if (text != NULL)
        dump_emit(d, DUMP_DEFINITION, "COMMENT ON %s %s IS %s", dump_keyword(o), dump_name(d, o),
                  text);
    for (const struct column *c = columns; n > 0; c++, n--) {
        char key[16];

        (void)snprintf(key, sizeof key, "%u", c->id);
        text = c->hidden ? NULL : dump_comment(d, o->id, key);
        if (text != NULL)
            dump_emit(d, DUMP_DEFINITION, "COMMENT ON COLUMN %s.%s IS %s", dump_name(d, o),
                      dump_ident(c->name, d->mem), text);
    }
}

/* As after DETACH, or it could not be attached again. */
static bool is_left_with_parent(const struct dumper *d, const struct object *o,
                                const struct object *trigger)
{
    const struct table *t = o->table;

    while (trigger != NULL && trigger->trigger->inherited && dump_is_attached(d, t)) {
        t = partition_parent(d->catalog, t);
        trigger = catalog_object(d->catalog, t->id, trigger->name);
    }
    return trigger != NULL && trigger->trigger->inherited;
}

/* A view waits as a whole for what it names, so only the rules of tables have needs. */
static struct dump_statement about_rule(const struct dumper *d, const struct object *o,
                                        const struct object *rule)
{
    struct dump_statement s =
        dump_about(d, o, o->table != NULL ? refs_of(d->catalog, rule) : (struct refs){0});

    s.is_detail = rule->trigger != NULL;
    return s;
}

static void put_triggers(const struct dumper *d, const struct object *o)
{
    struct trigger_list all = triggers_of(d->catalog, o->id);

    for (size_t i = 0; i < all.n; i++) {
        if (!all.items[i]->trigger->inherited)
            dump_emit_as(d, about_rule(d, o, all.items[i]),
                         arena_strdup(d->mem, pg_trigger_text(&d->text, all.items[i])));
    }
}

const char *dump_trigger_action(const struct object *trigger, struct arena *mem)
{
    static const char *const states[] = {[TRIGGER_ON_ORIGIN] = "ENABLE",
                                         [TRIGGER_DISABLED] = "DISABLE",
                                         [TRIGGER_ON_REPLICA] = "ENABLE REPLICA",
                                         [TRIGGER_ALWAYS] = "ENABLE ALWAYS"};

    return arena_printf(mem, "%s TRIGGER %s", states[trigger->trigger->state],
                        dump_ident(trigger_name(trigger), mem));
}

const char *dump_trigger_state(const struct catalog *c, const struct object *table,
                               const struct object *trigger, struct arena *mem)
{
    return arena_printf(mem, "ALTER TABLE %s%s %s",
                        table->table != NULL && table->table->partitioning != NULL ? "ONLY " : "",
                        names_show_full(c, table, mem), dump_trigger_action(trigger, mem));
}

/* A later pass, because a partition gets its triggers when its parent does. */
static void complete_triggers(const struct dumper *d, const struct object *o)
{
    struct trigger_list all = triggers_of(d->catalog, o->id);

    for (size_t i = 0; i < all.n; i++) {
        const struct object *t = all.items[i];
        const char *name = dump_ident(trigger_name(t), d->mem), *text = dump_comment(d, t->id, "");

        if (is_left_with_parent(d, o, t))
            continue;
        if (t->trigger->state != TRIGGER_ON_ORIGIN)
            dump_emit_as(d, about_rule(d, o, t), dump_trigger_state(d->catalog, o, t, d->mem));
        if (text != NULL)
            dump_emit_as(d, about_rule(d, o, t),
                         arena_printf(d->mem, "COMMENT ON TRIGGER %s ON %s IS %s", name,
                                      dump_name(d, o), text));
    }
}

static void put_row_security(const struct dumper *d, const struct object *o)
{
    struct row_policies all = row_policies_of(d->catalog, o->id);

    if (o->table != NULL && o->table->row_security)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s ENABLE ROW LEVEL SECURITY", dump_name(d, o));
    if (o->table != NULL && o->table->force_row_security)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s FORCE ROW LEVEL SECURITY", dump_name(d, o));
    for (size_t i = 0; i < all.n; i++) {
        const char *text = dump_comment(d, all.items[i]->id, "");
        struct dump_statement creation = about_rule(d, o, all.items[i]);

        creation.policy = all.items[i];
        dump_emit_as(d, creation, pg_policy_text(&d->text, all.items[i]));
        if (text != NULL)
            dump_emit_as(d, about_rule(d, o, all.items[i]),
                         arena_printf(d->mem, "COMMENT ON POLICY %s ON %s IS %s",
                                      dump_ident(row_policy_name(all.items[i]), d->mem),
                                      dump_name(d, o), text));
    }
}

static void print_selected(const struct dumper *d)
{
    static void (*const passes[])(const struct dumper *, const struct object *) = {
        complete,         dump_attach, dump_foreign_keys, put_triggers, complete_triggers,
        put_row_security, dump_expiry, put_comments,      dump_owner,   dump_privileges};
    const struct catalog *c = d->catalog;
    const struct object **last = NULL;
    size_t n_last = 0;

    for (size_t i = 0; i < c->n_objects; i++) {
        const struct sequence *s = c->objects[i].sequence;

        if (s != NULL && s->owner != 0 && dump_is_printed(d, s->owner))
            d->states[i] = DUMP_WAITING;
        if (d->states[i] == DUMP_WAITING && dump_comes_last(d, &c->objects[i])) {
            d->states[i] = DUMP_OUTSIDE;
            ARENA_EXTEND(d->mem, last, n_last);
            last[n_last++] = &c->objects[i];
        }
    }
    dump_create_all(d);
    for (size_t k = 0; k < sizeof passes / sizeof passes[0]; k++) {
        for (size_t i = 0; i < c->n_objects; i++) {
            *d->current = &c->objects[i];
            if (d->states[i] != DUMP_OUTSIDE &&
                (c->objects[i].extension == NULL || passes[k] == put_comments))
                passes[k](d, &c->objects[i]);
        }
    }
    *d->current = NULL;
    if (n_last > 0)
        dump_objects(d->o, last, n_last);
}

void dump_objects(const struct dump_options *o, const struct object *const *objects, size_t n)
{
    const struct dumper d = dumper_of(o);

    for (size_t i = 0; i < n; i++)
        d.states[dump_index_of(&d, objects[i])] = DUMP_WAITING;
    print_selected(&d);
}

void dump_schema_properties(const struct dump_options *o, const struct object *schema)
{
    const struct dumper d = dumper_of(o);
    const struct catalog *c = o->catalog;

    put_comments(&d, schema);
    dump_owner(&d, schema);
    dump_privileges(&d, schema);
    for (const struct object *k = c->objects; k < c->objects + c->n_objects; k++) {
        *d.current = k;
        if (k->kind == OBJECT_DEFAULTS && catalog_defaults_scope(k) == schema->id &&
            !o->omit_privileges)
            dump_default_privileges(&d, k);
    }
}

/* Databases */

void dump_create_database(const struct dump_options *o, const char *name)
{
    const struct dumper d = dumper_of(o);

    dump_emit(&d, DUMP_DEFINITION, "CREATE DATABASE %s OWNER %s%s", dump_ident(name, o->mem),
              dump_role(&d, rights_database(o->catalog).owner), dump_encoding(o->catalog));
}

const char *dump_encoding(const struct catalog *c)
{
    return c->stores_bytes ? " ENCODING 'SQL_ASCII'" : "";
}

/* A path is stored as a list of quoted names, but an empty name can only be written as a string. */
static const char *path_as_written(const char *path, struct arena *mem)
{
    char *text = arena_strdup(mem, path);

    for (char *at = strchr(text, '"'); at != NULL; at = strchr(at + 1, '"')) {
        char *open = at;

        do
            at = strchr(at + (at == open ? 1 : 2), '"');
        while (at != NULL && at[1] == '"');
        if (at == NULL)
            break;
        if (at == open + 1)
            *open = *at = '\'';
    }
    return text;
}

const char *dump_setting_value(const char *name, const char *stored, struct arena *mem)
{
    return strcasecmp(name, "search_path") == 0 ? path_as_written(stored, mem)
                                                : dump_literal(stored, mem);
}

/* `target` is what follows ALTER. */
static void put_setting(const struct dumper *d, const char *target, const struct object *o)
{
    const char *name = strchr(o->name, ':') + 1;

    dump_emit(d, DUMP_DATABASE, "ALTER %s SET %s = %s", target, dump_ident(name, d->mem),
              dump_setting_value(name, o->comment, d->mem));
}

void dump_database_properties(const struct dump_options *o, uint32_t id, const char *name)
{
    const struct dumper d = dumper_of(o);
    const char *database = dump_ident(name, o->mem);

    dump_database_privileges(&d, database);
    for (size_t i = 0; i < o->catalog->n_objects; i++) {
        const struct object *setting = &o->catalog->objects[i];

        if (setting->kind == OBJECT_SETTING && setting->schema == id &&
            strncmp(setting->name, SETTING_PLAIN, strlen(SETTING_PLAIN)) == 0)
            put_setting(&d, arena_printf(o->mem, "DATABASE %s", database), setting);
    }
    for (size_t i = 0; i < o->catalog->n_objects; i++) {
        const struct object *setting = &o->catalog->objects[i];

        if (setting->kind != OBJECT_SETTING || role_setting_database(setting->name) != id)
            continue;
        *d.current = setting;
        put_setting(&d,
                    arena_printf(o->mem, "ROLE %s IN DATABASE %s", dump_role(&d, setting->schema),
                                 database),
                    setting);
    }
}

void dump_database_placement(const struct dump_options *o, uint32_t id, const char *name)
{
    const struct place place = place_of_database(id);
    const char *policy = place_own(o->catalog, &place);

    if (policy != NULL && !o->omit_placement)
        o->emit(o->arg, &(struct dump_statement){
                            .sql = arena_printf(o->mem, "ALTER DATABASE %s SET PLACEMENT (%s)",
                                                dump_ident(name, o->mem), policy)});
}

bool dump_is_content(const struct catalog *c, const struct object *o)
{
    if (catalog_is_temp(o->id))
        return false;
    if (o->extension != NULL)
        return !extension_is_staged(c, o);
    if (o->kind == OBJECT_SCHEMA) /* without a name it marks that "public" was dropped */
        return o->name[0] != '\0' && !is_staging_name(o->name);
    return object_has(o, OBJECT_IS_DUMPED) && !is_staging_name(catalog_schema_name(c, o->schema));
}

/* The first database's "public" has no descriptor until it is altered. */
static void put_public_schema(const struct dumper *d)
{
    static const char standard[] = "'standard public schema'";
    uint32_t id = catalog_schema(d->catalog, CATALOG_SCHEMA);
    const char *comment = id == 0 ? NULL : dump_comment(d, id, "");

    if (id == 0)
        dump_emit(d, DUMP_DEFINITION, "DROP SCHEMA " CATALOG_SCHEMA);
    else if (comment != NULL ? strcmp(comment, standard) != 0 : id != CATALOG_PUBLIC)
        dump_emit(d, DUMP_DEFINITION, "COMMENT ON SCHEMA " CATALOG_SCHEMA " IS %s",
                  comment != NULL ? comment : "NULL");
}

void dump_database_contents(const struct dump_options *o)
{
    const struct dumper d = dumper_of(o);
    const struct catalog *c = o->catalog;

    put_public_schema(&d);
    for (size_t i = 0; i < c->n_objects; i++) {
        if (dump_is_content(c, &c->objects[i]))
            d.states[i] = DUMP_WAITING;
    }
    for (size_t i = 0; i < o->n_skipped; i++)
        d.states[dump_index_of(&d, catalog_object_by_id(c, o->skipped[i]))] = DUMP_OUTSIDE;
    print_selected(&d);
    dump_publications(&d);
    for (size_t i = 0; i < c->n_objects; i++) { /* last, or they would apply to the above */
        if (c->objects[i].kind == OBJECT_DEFAULTS)
            dump_default_privileges(&d, &c->objects[i]);
    }
}
