#include "sql/ddl/ddl_declared.h"

#include <limits.h>
#include <math.h>

#include "sql/catalog/declared_options.h"
#include "sql/catalog/later_indexes.h"
#include "sql/ddl/ddl_index_layout.h"
#include "sql/parse/index_options.h"
#include "sql/reject.h"
#include "sql/sysviews/virtual_pg.h"
#include "txn/admin/version.h"

enum value_kind { BOOLEAN, BOOLEAN_OR_AUTO, INTEGER, REAL };

/* PostgreSQL 15's options and their bounds, so that it can load a dump. */
static const struct known_option {
    const char *of; /* "table", or index methods */
    const char *name;
    enum value_kind kind;
    double least, most;
} known[] = {
    {"table btree hash gist", "fillfactor", INTEGER, 10, 100},
    {"table", "toast_tuple_target", INTEGER, 128, 8160},
    {"table", "parallel_workers", INTEGER, 0, 1024},
    {"table", "user_catalog_table", BOOLEAN, 0, 0},
    {"table", "vacuum_index_cleanup", BOOLEAN_OR_AUTO, 0, 0},
    {"table", "vacuum_truncate", BOOLEAN, 0, 0},
    {"table", "log_autovacuum_min_duration", INTEGER, -1, INT_MAX},
    {"table", "autovacuum_enabled", BOOLEAN, 0, 0},
    {"table", "autovacuum_analyze_threshold", INTEGER, 0, INT_MAX},
    {"table", "autovacuum_analyze_scale_factor", REAL, 0, 100},
    {"table", "autovacuum_vacuum_threshold", INTEGER, 0, INT_MAX},
    {"table", "autovacuum_vacuum_scale_factor", REAL, 0, 100},
    {"table", "autovacuum_vacuum_insert_threshold", INTEGER, -1, INT_MAX},
    {"table", "autovacuum_vacuum_insert_scale_factor", REAL, 0, 100},
    {"table", "autovacuum_vacuum_cost_delay", REAL, 0, 100},
    {"table", "autovacuum_vacuum_cost_limit", INTEGER, 1, 10000},
    {"table", "autovacuum_freeze_min_age", INTEGER, 0, 1e9},
    {"table", "autovacuum_freeze_max_age", INTEGER, 1e5, 2e9},
    {"table", "autovacuum_freeze_table_age", INTEGER, 0, 2e9},
    {"table", "autovacuum_multixact_freeze_min_age", INTEGER, 0, 1e9},
    {"table", "autovacuum_multixact_freeze_max_age", INTEGER, 1e4, 2e9},
    {"table", "autovacuum_multixact_freeze_table_age", INTEGER, 0, 2e9},
    {"btree", "deduplicate_items", BOOLEAN, 0, 0},
    {"btree", "vacuum_cleanup_index_scale_factor", REAL, 0, 1e10},
    {"btree", OPTION_INTERLEAVE, BOOLEAN, 0, 0},
    {"gist", "buffering", BOOLEAN_OR_AUTO, 0, 0},
    {"gin", "fastupdate", BOOLEAN, 0, 0},
    {"gin", "gin_pending_list_limit", INTEGER, 64, INT_MAX},
    {"brin", "pages_per_range", INTEGER, 1, 131072},
    {"brin", "autosummarize", BOOLEAN, 0, 0},
};
enum { N_KNOWN = sizeof known / sizeof known[0], VALUE_BYTES_MAX = 64 };
_Static_assert((int)N_KNOWN < (int)DECLARED_OPTIONS_MAX,
               "a descriptor holds these and 'protected'");

static bool records(const struct change *c)
{
    return version_allows(txn_cluster_version(c->env->space), FEATURE_DECLARED_OPTIONS);
}

/* Returns the value as it was written, or NULL if it is no constant or word. */
static const char *value_text(const struct expr *e, struct arena *mem)
{
    struct bytes text;

    if (e == NULL)
        return "true";
    if (e->kind == EXPR_COLUMN && e->column.n_names == 1)
        return e->column.names[0];
    if (e->kind != EXPR_CONST || e->konst.value.null)
        return NULL;
    if (e->konst.value.type == TYPE_BOOL)
        return e->konst.value.b ? "true" : "false";
    text = datum_text(&e->konst.value, mem);
    return arena_strndup(mem, (const char *)text.ptr, text.len);
}

static enum status check_value(const struct known_option *k, const char *text, int pos,
                               struct arena *mem, struct err *err)
{
    bool is_number = k->kind == INTEGER || k->kind == REAL;
    struct datum v;

    if (text != NULL && k->kind == BOOLEAN_OR_AUTO && strcasecmp(text, "auto") == 0)
        return ST_OK;
    if (text == NULL || strlen(text) > VALUE_BYTES_MAX ||
        datum_from_text(is_number ? TYPE_FLOAT8 : TYPE_BOOL, bytes_str(text), mem, &v, NULL) !=
            ST_OK)
        return reject_at(err, pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "invalid value for %s option \"%s\"", is_number ? "numeric" : "boolean",
                         k->name);
    if (k->kind == INTEGER)
        v.d = rint(v.d);
    if (!is_number || (v.d >= k->least && v.d <= k->most))
        return ST_OK;
    (void)reject_at(err, pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "value %s out of bounds for option \"%s\"", text, k->name);
    return err_detail(err, "Valid values are between \"%.0f\" and \"%.0f\".", k->least, k->most);
}

/* Returns a copy that has room for one more option. */
static struct declared_options *copy_of(const struct declared_options *d, struct arena *mem)
{
    struct declared_options *copy = arena_zalloc(mem, sizeof *copy);

    if (d != NULL)
        *copy = *d;
    copy->items = arena_alloc(mem, (copy->n + 1) * sizeof *copy->items);
    for (size_t i = 0; i < copy->n; i++)
        copy->items[i] = d->items[i];
    return copy;
}

void ddl_record_option(const struct change *c, const char *name, const char *value,
                       const struct declared_options **io)
{
    struct declared_options *d = copy_of(*io, c->mem);
    size_t n = 0;

    for (size_t i = 0; i < d->n; i++) {
        if (strcmp(d->items[i].name, name) != 0)
            d->items[n++] = d->items[i];
    }
    if (value != NULL)
        d->items[n++] = (struct declared_option){name, arena_strdup(c->mem, value)};
    d->n = n;
    *io = d;
}

static enum status set_option(const struct change *c, const char *of, const struct table_option *o,
                              bool resets, const struct declared_options **io, struct err *err)
{
    const char *name = o->name.name, *value = value_text(o->value, c->mem);
    const struct known_option *k = known;

    while (k < known + N_KNOWN && (strcmp(k->name, name) != 0 || strstr(k->of, of) == NULL))
        k++;
    if (k == known + N_KNOWN)
        return reject_at(err, o->name.pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "unrecognized parameter \"%s\"", name);
    if (!resets && check_value(k, value, o->name.pos, c->mem, err) != ST_OK)
        return ST_REJECT;
    if (records(c))
        ddl_record_option(c, k->name, resets ? NULL : value, io);
    return ST_OK;
}

/* The parser leaves an option of the TOAST table without a name. */
enum status ddl_declare_table_option(const struct change *c, struct table *io,
                                     const struct table_option *o, bool resets, struct err *err)
{
    if (strcmp(o->name.name, OPTION_LATER_INDEXES) == 0 && io->partition_of == 0) {
        if (records(c))
            ddl_record_option(c, OPTION_LATER_INDEXES, resets ? NULL : value_text(o->value, c->mem),
                              &io->declared);
        return ST_OK;
    }
    return o->name.name[0] == 0 ? ST_OK : set_option(c, "table", o, resets, &io->declared, err);
}

static bool is_own_option(const struct table_option *o)
{
    return strcmp(o->name.name, OPTION_CREATED_WITH_TABLE) == 0 ||
           strcmp(o->name.name, OPTION_TIME_ZONE) == 0;
}

enum status ddl_declare_index_options(const struct change *c, struct index *io,
                                      const struct table_options *options, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; options != NULL && i < options->n; i++) {
        if (!is_own_option(&options->items[i]))
            TRY(set_option(c, index_method_name(io), &options->items[i], false, &io->declared,
                           err));
    }
out:
    return st;
}

static bool ends_with(const char *name, const char *end)
{
    return strlen(name) >= strlen(end) && strcmp(name + strlen(name) - strlen(end), end) == 0;
}

/* PostgreSQL prints a class only if it is not the default of the method and the type. */
static bool is_default_class(const char *method, const char *name, enum sql_type type)
{
    if (strcmp(method, "brin") == 0)
        return ends_with(name, "_minmax_ops") || ends_with(name, "_inclusion_ops");
    if (strcmp(method, "gist") == 0)
        return strcmp(name, "gist_trgm_ops") != 0 && strcmp(name, "inet_ops") != 0;
    return strcmp(method, "gin") == 0 || strcmp(name, pg_opclass_name(type)) == 0;
}

enum status ddl_declare_index(const struct change *c, const struct create_index_stmt *s,
                              const struct table *t, struct index *io, struct err *err)
{
    const char *method = s->method != NULL ? s->method : "btree";
    struct declared_options *d = copy_of(io->declared, c->mem);
    bool any = false;

    /* PostgreSQL has no unique brin index, and Meridian makes an ordered one of it. */
    if ((strcmp(method, "gist") == 0 || strcmp(method, "brin") == 0) && !s->unique)
        d->method = arena_strdup(c->mem, method);
    if (d->method == NULL && strcmp(method, index_method_name(io)) != 0)
        return ST_OK;
    for (size_t i = 0; i < io->n_parts; i++) {
        const char *name = s->columns[i].opclass;

        if (name != NULL && !is_default_class(method, name, t->columns[io->parts[i].column].type))
            d->classes[i] = arena_strdup(c->mem, name);
        any |= d->classes[i] != NULL;
    }
    if (!records(c)) { /* the options are checked against the method all the same */
        struct index trial = *io;

        trial.declared = d;
        return ddl_declare_index_options(c, &trial, &s->storage, err);
    }
    if (any || d->method != NULL)
        io->declared = d;
    return ddl_declare_index_options(
        c, io, s->options.storage != NULL ? s->options.storage : &s->storage, err);
}

enum status ddl_alter_index_options(struct change *c, const struct table *t, const struct index *ix,
                                    const struct alter_action *x, struct err *err)
{
    struct table *copy = table_copy(c, t, 0);
    struct index *own = (struct index *)(uintptr_t)&copy->indexes[ix - t->indexes];
    bool sets_layout = false;
    enum status st = ST_OK;

    for (const struct table_option *o = x->options.items; o < x->options.items + x->options.n;
         o++) {
        TRY(set_option(c, index_method_name(ix), o, x->resets, &own->declared, err));
        sets_layout |= !x->resets && strcmp(o->name.name, OPTION_INTERLEAVE) == 0;
    }
    TRY(put_table(c, copy, err));
    if (sets_layout)
        TRY(ddl_follow_layout_option(c, copy, own, err));
out:
    return st;
}
