#include "sql/ddl/index_settings.h"

#include <stdlib.h>
#include <strings.h>

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/bind/routine.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/ddl/ddl_int.h"
#include "sql/exec/exec_guest.h"
#include "sql/parse/find_word.h"
#include "sql/settings/settings.h"

enum { NAMES_MAX = 500 }; /* a list ends with one more, which shows that it is too long */
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$"

/* Other settings, such as the role or a timeout, would change what a job may do. */
static bool is_recordable(const char *name)
{
    static const char *const formats[] = {"search_path", "IntervalStyle", "extra_float_digits",
                                          "bytea_output"};

    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (strcasecmp(name, formats[i]) == 0)
            return true;
    }
    return setting_affects_values(name);
}

static bool has_name(struct index_settings all, const char *name)
{
    for (size_t i = 0; i < all.n; i++) {
        if (strcasecmp(all.items[i].name, name) == 0)
            return true;
    }
    return false;
}

static void add_setting(struct index_settings *io, const char *name, const char *value,
                        struct arena *mem)
{
    if (io->n > NAMES_MAX || !is_recordable(name) || has_name(*io, name))
        return;
    ARENA_EXTEND(mem, io->items, io->n);
    io->items[io->n++] = (struct index_setting){name, value};
}

static bool is_computed_for(const struct table *t, const struct index *ix, uint16_t column)
{
    return t->columns[column].computed_sql != NULL &&
           (index_has_part(ix, column) || (ix->partial && ix->where == column));
}

static const char *record_name(const struct column *column, struct arena *mem)
{
    return arena_printf(mem, INDEX_SETTINGS_OBJECT "%u", column->id);
}

static const char *record_of(const struct catalog *c, const struct table *t, uint16_t column,
                             struct arena *mem)
{
    const struct object *o = t->columns[column].computed_sql != NULL
                                 ? catalog_object(c, t->id, record_name(&t->columns[column], mem))
                                 : NULL;

    return o != NULL ? o->comment : "";
}

/* Stops at the first entry that is malformed. */
static void add_record(struct index_settings *io, const char *record, struct arena *mem)
{
    for (;;) {
        size_t name_len = strspn(record, NAME_CHARACTERS), len;
        const char *name = arena_strndup(mem, record, name_len);
        char *colon;

        if (record[name_len] != '=')
            return;
        record += name_len + 1;
        if (*record == '-') {
            add_setting(io, name, NULL, mem);
            record++;
            continue;
        }
        len = strtoul(record, &colon, 10);
        if (*colon != ':' || len > strlen(colon + 1))
            return;
        add_setting(io, name, arena_strndup(mem, colon + 1, len), mem);
        record = colon + 1 + len;
    }
}

static struct index_settings read_records(const struct catalog *c, const struct table *t,
                                          const char *first, struct arena *mem)
{
    struct index_settings all = {0};

    add_record(&all, first, mem);
    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++) {
        if (t->columns[i].computed_sql != NULL)
            add_record(&all, record_of(c, t, i, mem), mem);
    }
    return all;
}

/* Recording */

/* Returns the index's expressions and the bodies that they reach, or "" if they call no function.
 * Built-in functions that read a setting are not immutable. */
static const char *code_of(struct change *c, const struct table *t, const struct index *ix)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct buf code = {0};

    for (const struct routine *r = bind_index_routines(&opts, t, ix); r != NULL; r = r->next)
        buf_printf(&code, "%s\n", r->object->function->body.sql);
    for (uint16_t i = 0; code.len > 0 && i < t->n_columns; i++) {
        if (is_computed_for(t, ix, i))
            buf_printf(&code, "%s\n", t->columns[i].computed_sql);
    }
    return buf_finish(&code, c->mem);
}

/* Only the settings that the code names are stored, because a session's others may be secrets. */
static struct index_settings settings_named_in(const char *code, struct arena *mem)
{
    struct index_settings all = {0};

    if (strcasestr(code, "tsvector") != NULL || strcasestr(code, "tsquery") != NULL ||
        strstr(code, "@@") != NULL)
        add_setting(&all, "default_text_search_config", NULL, mem);
    if (strcasestr(code, "current_schema") != NULL)
        add_setting(&all, "search_path", NULL, mem);
    if (!sql_text_has_word(code, "current_setting", NULL))
        return all;
    for (const char *at = code; (at = strchr(at, '\'')) != NULL;) {
        size_t len = strspn(++at, NAME_CHARACTERS);

        if (len > 0 && at[len] == '\'')
            add_setting(&all, arena_strndup(mem, at, len), NULL, mem);
    }
    return all;
}

/* Such a value is not recorded, so that the index follows a later ALTER DATABASE as writers do. */
static bool is_databases_value(const struct change *c, const char *name, const char *value)
{
    struct settings *fresh = settings_new(NULL, NULL);
    size_t n;
    const struct object *const *all =
        catalog_children(c->catalog, c->env->database, SETTING_PLAIN, &n);
    struct err why;
    bool is;

    for (size_t i = 0; i < n; i++) {
        if (all[i]->kind == OBJECT_SETTING &&
            strcasecmp(all[i]->name + strlen(SETTING_PLAIN), name) == 0 &&
            settings_start(fresh, name, all[i]->comment, &why) != ST_OK)
            break; /* sessions keep the default too */
    }
    is = same_text(settings_get(fresh, name, NULL), value);
    settings_free(fresh);
    return is;
}

static const char *session_record(struct change *c, const struct table *t, const struct index *ix)
{
    const struct func_catalog *session = c->env->env->catalog;
    const char *of_source = session->setting(session->arg, INDEX_SETTINGS_OF_SOURCE);
    struct index_settings all;
    struct buf record = {0};

    if (of_source != NULL)
        return arena_strdup(c->mem, of_source);
    all = settings_named_in(code_of(c, t, ix), c->mem);
    for (size_t i = 0; i < all.n; i++) {
        const char *value = session->setting(session->arg, all.items[i].name);

        if (value != NULL && !is_databases_value(c, all.items[i].name, value))
            buf_printf(&record, "%s=%zu:%s", all.items[i].name, strlen(value), value);
        else
            buf_printf(&record, "%s=-", all.items[i].name);
    }
    return buf_finish(&record, c->mem);
}

/* One change may build several indexes that share the column. */
static enum status put_record(struct change *c, const struct table *t, uint16_t column,
                              const char *record, struct err *err)
{
    struct catalog *so_far = NULL;
    enum status st = ST_OK;

    if (strcmp(record_of(c->catalog, t, column, c->mem), record) == 0)
        return ST_OK;
    TRY(ddl_catalog_so_far(c, &so_far, err));
    if (read_records(so_far, t, record, c->mem).n > NAMES_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "the indexes of table \"%s\" name more than %d settings", t->name, NAMES_MAX));
    if (strcmp(record_of(so_far, t, column, c->mem), record_of(c->catalog, t, column, c->mem)) == 0)
        st = ddl_put_text(c, OBJECT_COMMENT, t->id, record_name(&t->columns[column], c->mem),
                          record[0] != '\0' ? record : NULL, err);
out:
    catalog_unref(so_far);
    return st;
}

enum status index_settings_record(struct change *c, const struct table *t, const struct index *ix,
                                  const char **out_record, struct err *err)
{
    bool has_session = c->env->env != NULL && c->env->env->catalog != NULL;
    enum status st = ST_OK;

    if (!has_session || !table_has_computed(t)) {
        *out_record = index_settings_of(c->catalog, t, ix, c->mem);
        return ST_OK;
    }
    *out_record = session_record(c, t, ix);
    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++) {
        if (is_computed_for(t, ix, i))
            TRY(put_record(c, t, i, *out_record, err));
    }
out:
    return st;
}

static bool has_column(const struct table *t, uint32_t id)
{
    for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
        if (t->columns[i].id == id)
            return true;
    }
    return false;
}

static const char *record_of_expression(struct change *c, const struct table *t, const char *sql)
{
    for (uint16_t i = 0; t != NULL && i < t->n_columns; i++) {
        if (same_text(t->columns[i].computed_sql, sql))
            return record_of(c->catalog, t, i, c->mem);
    }
    return "";
}

/* A new partition is often made by another session than its table's index, and builds nothing. */
static enum status record_new_column(struct change *c, const struct table *was,
                                     const struct table *t, uint16_t column, struct err *err)
{
    const struct table *parent = was == NULL ? partition_parent(c->catalog, t) : NULL;
    const char *record = record_of_expression(c, parent, t->columns[column].computed_sql);

    if (record[0] != '\0')
        return put_record(c, t, column, record, err);
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (is_computed_for(t, &t->indexes[i], column))
            return index_settings_record(c, t, &t->indexes[i], &record, err);
    }
    return ST_OK;
}

enum status index_settings_follow(struct change *c, const struct table *was, const struct table *t,
                                  struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; was != NULL && i < was->n_columns; i++) {
        const struct column *k = &was->columns[i];

        if (k->computed_sql != NULL && !has_column(t, k->id))
            TRY(ddl_put_text(c, OBJECT_COMMENT, t->id, record_name(k, c->mem), NULL, err));
    }
    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++) {
        if (t->columns[i].computed_sql != NULL && !has_column(was, t->columns[i].id))
            TRY(record_new_column(c, was, t, i, err));
    }
out:
    return st;
}

/* Reading */

const char *index_settings_of(const struct catalog *c, const struct table *t,
                              const struct index *ix, struct arena *mem)
{
    const char *record = "";

    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++) {
        const char *own = is_computed_for(t, ix, i) ? record_of(c, t, i, mem) : "";

        if (strstr(record, own) == NULL)
            record = arena_printf(mem, "%s%s", record, own);
    }
    return record;
}

/* There, the path may be one that the database's owner has chosen: see guest_guard_path(). */
static bool is_superusers_in_others_database(const struct catalog *c, const struct table *t)
{
    const struct object *o = catalog_object_by_id(c, t->id);
    const struct object *database = o != NULL ? catalog_object_by_id(c, catalog_home(c, o)) : NULL;

    return roles_owner_of(c, t, NULL).superuser &&
           (o == NULL ||
            (database != NULL && database->owner != 0 && !roles_is_superuser(c, database->owner)));
}

struct index_settings index_settings_of_table(const struct catalog *c, const struct table *t,
                                              const char *first, struct arena *mem)
{
    struct index_settings all = read_records(c, t, first, mem);
    size_t n = 0;

    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].value != NULL && (strcasecmp(all.items[i].name, "search_path") != 0 ||
                                           !is_superusers_in_others_database(c, t)))
            all.items[n++] = all.items[i];
    }
    all.n = n;
    return all;
}

void index_settings_apply(struct index_settings all, const struct guest *guest)
{
    struct func_env env = {0};
    struct err why;

    if (guest == NULL)
        return;
    guest_serve(guest, &env);
    for (size_t i = 0; i < all.n; i++) /* if a value is no longer valid, the default stays */
        (void)env.catalog->set(env.catalog->arg, all.items[i].name, all.items[i].value, false,
                               &why);
}
