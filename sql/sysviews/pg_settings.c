/* pg_settings. As in PostgreSQL, a value that has a unit is shown as a number of that unit. */
#include "sql/settings/inert.h"
#include "sql/settings/settings.h"
#include "sql/sysviews/pg_int.h"

PG_TABLE(settings, PG_SETTINGS);

static const char *in_unit(const char *value, const char *unit, struct arena *mem)
{
    long long n;

    return unit != NULL && setting_in_unit(value, unit, &n) ? arena_printf(mem, "%lld", n)
                                                            : arena_strdup(mem, value);
}

static void put_setting(void *arg, const char *name, const char *value, const char *what)
{
    struct virtual_rows *out = arg;
    struct datum *row = PG_ROW(out, settings);
    struct setting_facts facts = settings_describe(name);
    const char *level = facts.context;
    bool is_fixed = strcmp(level, "internal") == 0;
    const char *now = in_unit(value, facts.unit, out->mem);
    const char *boot = is_fixed ? now : in_unit(facts.boot_value, facts.unit, out->mem);

    pg_put_text(&row[pg_settings_name], arena_strdup(out->mem, name));
    pg_put_text(&row[pg_settings_setting], now);
    pg_put_text(&row[pg_settings_unit], facts.unit);
    pg_put_text(&row[pg_settings_category],
                is_fixed ? "Preset Options" : "Client Connection Defaults");
    pg_put_text(&row[pg_settings_short_desc], what == NULL ? NULL : arena_strdup(out->mem, what));
    pg_put_text(&row[pg_settings_context], facts.context);
    pg_put_text(&row[pg_settings_vartype], facts.type);
    pg_put_text(&row[pg_settings_source], strcmp(now, boot) == 0 ? "default" : "session");
    pg_put_text(&row[pg_settings_boot_val], boot);
    row[pg_settings_sourceline].null = true;
}

static enum status fill_settings(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    if (from->env->catalog != NULL)
        from->env->catalog->each_setting(from->env->catalog->arg, put_setting, out);
    return ST_OK;
}

static const struct pg_table tables[] = {PG_ENTRY(12104, 'v', settings, fill_settings)};
const struct pg_tables pg_setting_views = {tables, sizeof tables / sizeof tables[0]};
