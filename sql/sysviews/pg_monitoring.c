/*
 * Views about the server and its host, which monitoring agents and other tools query. Meridian has
 * no archiver or background writer, so those views are zero.
 */
#include "sql/sysviews/pg_int.h"
#include "sql/types/time_words.h"
#include "sql/types/zone.h"
#include "sql/types/zone_names.h"

/* clang-format off */
#define PG_STAT_BGWRITER(C)                                                                       \
    C(bg, checkpoints_timed, INT8) C(bg, checkpoints_req, INT8)                                   \
    C(bg, checkpoint_write_time, FLOAT8) C(bg, checkpoint_sync_time, FLOAT8)                      \
    C(bg, buffers_checkpoint, INT8) C(bg, buffers_clean, INT8) C(bg, maxwritten_clean, INT8)      \
    C(bg, buffers_backend, INT8) C(bg, buffers_backend_fsync, INT8) C(bg, buffers_alloc, INT8)    \
    C(bg, stats_reset, TIMESTAMPTZ)

#define PG_STAT_ARCHIVER(C)                                                                       \
    C(arch, archived_count, INT8) C(arch, last_archived_wal, TEXT)                                \
    C(arch, last_archived_time, TIMESTAMPTZ) C(arch, failed_count, INT8)                          \
    C(arch, last_failed_wal, TEXT) C(arch, last_failed_time, TIMESTAMPTZ)                         \
    C(arch, stats_reset, TIMESTAMPTZ)

#define PG_TIMEZONE_NAMES(C)                                                                      \
    C(tz, name, TEXT) C(tz, abbrev, TEXT) C(tz, utc_offset, INTERVAL) C(tz, is_dst, BOOL)

#define PG_TIMEZONE_ABBREVS(C) \
    C(abbr, abbrev, TEXT) C(abbr, utc_offset, INTERVAL) C(abbr, is_dst, BOOL)
/* clang-format on */

PG_TABLE(stat_bgwriter, PG_STAT_BGWRITER);
PG_TABLE(stat_archiver, PG_STAT_ARCHIVER);
PG_TABLE(timezone_names, PG_TIMEZONE_NAMES);
PG_TABLE(timezone_abbrevs, PG_TIMEZONE_ABBREVS);

static enum status fill_bgwriter(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    PG_ROW(out, stat_bgwriter)[pg_bg_stats_reset].i = from->env->node_start_us;
    return ST_OK;
}

static enum status fill_archiver(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct datum *row = PG_ROW(out, stat_archiver);

    (void)err;
    row[pg_arch_last_archived_time].null = row[pg_arch_last_failed_time].null = true;
    row[pg_arch_stats_reset].i = from->env->node_start_us;
    return ST_OK;
}

static void put_zone(struct virtual_rows *out, const struct zone *z, int64_t now_us)
{
    struct datum *row = PG_ROW(out, timezone_names);
    int32_t offset_s = zone_offset(z, now_us);

    pg_put_text(&row[pg_tz_name], arena_strdup(out->mem, z->name));
    pg_put_text(&row[pg_tz_abbrev], arena_strdup(out->mem, zone_abbreviation(z, now_us)));
    row[pg_tz_utc_offset].span = (struct interval){.us = offset_s * INT64_C(1000000)};
    row[pg_tz_is_dst].b = z->has_dst && offset_s == z->dst_s;
}

static enum status fill_zones(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    struct buf names = {0};
    struct zone z;

    (void)err;
    zone_list_names(&names);
    for (size_t at = 0; at < names.len; at += strlen((const char *)names.ptr + at) + 1) {
        if (zone_find((const char *)names.ptr + at, &z)) {
            put_zone(out, &z, from->env->txn_us);
            zone_fini(&z);
        }
    }
    buf_fini(&names);
    return ST_OK;
}

/* The name of a summer time has a D, or is one of the European ones. */
static bool is_summer_time(const char *name, struct arena *mem)
{
    return strstr(name, "dt") != NULL || strstr(name, "dst") != NULL ||
           strstr(" bst cest eest mest mesz ", arena_printf(mem, " %s ", name)) != NULL;
}

static enum status fill_abbreviations(const struct virtual_source *from, struct virtual_rows *out,
                                      struct err *err)
{
    const char *name;
    int32_t offset_s;

    (void)from, (void)err;
    for (size_t i = 0; (name = time_abbreviation_at(i, &offset_s)) != NULL; i++) {
        struct datum *row = PG_ROW(out, timezone_abbrevs);
        char *upper = arena_strdup(out->mem, name);

        for (char *c = upper; *c != '\0'; c++)
            *c = (char)(*c - 'a' + 'A');
        pg_put_text(&row[pg_abbr_abbrev], upper);
        row[pg_abbr_utc_offset].span = (struct interval){.us = offset_s * INT64_C(1000000)};
        row[pg_abbr_is_dst].b = is_summer_time(name, out->mem);
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(12903, 'v', stat_bgwriter, fill_bgwriter),
    PG_ENTRY(12904, 'v', stat_archiver, fill_archiver),
    PG_ENTRY(12907, 'v', timezone_names, fill_zones),
    PG_ENTRY(12908, 'v', timezone_abbrevs, fill_abbreviations),
};
const struct pg_tables pg_monitoring = {tables, sizeof tables / sizeof tables[0]};
