/* The functions on which PostgreSQL defines some of its views. Here they read those views. */
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/type_ops.h"

#define TEXTS TYPE_ARRAY_OF(TEXT)

static const struct func_columns settings = {
    17,
    {"name", "setting", "unit", "category", "short_desc", "extra_desc", "context", "vartype",
     "source", "min_val", "max_val", "enumvals", "boot_val", "reset_val", "sourcefile",
     "sourceline", "pending_restart"},
    {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT,
     TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TEXTS, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_INT4,
     TYPE_BOOL}};
static const struct func_columns cursors = {
    6,
    {"name", "statement", "is_holdable", "is_binary", "is_scrollable", "creation_time"},
    {TYPE_TEXT, TYPE_TEXT, TYPE_BOOL, TYPE_BOOL, TYPE_BOOL, TYPE_TIMESTAMPTZ}};
static const struct func_columns statements = {
    7,
    {"name", "statement", "prepare_time", "parameter_types", "from_sql", "generic_plans",
     "custom_plans"},
    {TYPE_TEXT, TYPE_TEXT, TYPE_TIMESTAMPTZ, TYPE_ARRAY_OF(REGTYPE), TYPE_BOOL, TYPE_INT8,
     TYPE_INT8}};
static const struct func_columns zones = {4,
                                          {"name", "abbrev", "utc_offset", "is_dst"},
                                          {TYPE_TEXT, TYPE_TEXT, TYPE_INTERVAL, TYPE_BOOL}};
static const struct func_columns abbreviations = {
    3, {"abbrev", "utc_offset", "is_dst"}, {TYPE_TEXT, TYPE_INTERVAL, TYPE_BOOL}};
static const struct func_columns versions = {
    8,
    {"name", "version", "superuser", "trusted", "relocatable", "schema", "requires", "comment"},
    {TYPE_NAME, TYPE_TEXT, TYPE_BOOL, TYPE_BOOL, TYPE_BOOL, TYPE_NAME, TYPE_ARRAY_OF(NAME),
     TYPE_TEXT}};

static enum status next_of_view(const char *view, ROWS_ARGS)
{
    const struct func_catalog *session = s->env->catalog;
    struct func_view_rows *rows = s->held;
    enum status st = ST_OK;

    if (session == NULL)
        return ST_NOTFOUND;
    if (s->n_rows == 0) {
        s->held = rows = arena_zalloc(s->keep, sizeof *rows);
        memory_guard_pause();
        st = session->view_rows(session->arg, view, s->func->columns, s->keep, rows, err);
        memory_guard_resume();
    }
    if (st != ST_OK || s->n_rows == rows->n)
        return st != ST_OK ? st : ST_NOTFOUND;
    return func_put_row(s->func->columns, rows->items[s->n_rows], s->env, mem, out, err);
}

#define NEXT(view)                                    \
    static enum status next_##view(ROWS_ARGS)         \
    {                                                 \
        return next_of_view(#view, s, mem, out, err); \
    }
NEXT(pg_settings)
NEXT(pg_cursors)
NEXT(pg_prepared_statements)
NEXT(pg_timezone_names)
NEXT(pg_timezone_abbrevs)
NEXT(pg_available_extension_versions)

#define OF_VIEW(fname, row, view)                                                      \
    {                                                                                  \
        .name = (fname), .result = TYPE_RECORD, .columns = &(row), .gives_rows = true, \
        .volatility = FUNC_STABLE, .next = next_##view                                 \
    }

static const struct func table[] = {
    OF_VIEW("pg_show_all_settings", settings, pg_settings),
    OF_VIEW("pg_cursor", cursors, pg_cursors),
    OF_VIEW("pg_prepared_statement", statements, pg_prepared_statements),
    OF_VIEW("pg_timezone_names", zones, pg_timezone_names),
    OF_VIEW("pg_timezone_abbrevs", abbreviations, pg_timezone_abbrevs),
    OF_VIEW("pg_available_extension_versions", versions, pg_available_extension_versions),
};

const struct func_table func_views_table = {table, sizeof table / sizeof table[0]};
