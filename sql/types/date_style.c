/* Dates and timestamps as DateStyle SQL, Postgres and German have them. */
#include <stdio.h>

#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

enum { PART_MAX = 24 };

/* "Wed Dec 26", "Wed 26 Dec" */
static void put_day(const struct civil *c, bool day_first, char out[PART_MAX])
{
    const char *weekday = &"SunMonTueWedThuFriSat"[3 * civil_weekday(c)];
    const char *month = &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * (c->month - 1)];

    if (day_first)
        (void)snprintf(out, PART_MAX, "%.3s %02d %.3s", weekday, c->day, month);
    else
        (void)snprintf(out, PART_MAX, "%.3s %.3s %02d", weekday, month, c->day);
}

size_t styled_text(const struct datum *d, enum date_form form, enum date_order order,
                   const struct zone *zone, char out[TIMESTAMP_TEXT_MAX])
{
    int32_t zone_s = d->type == TYPE_TIMESTAMPTZ ? zone_offset(zone, d->i) : 0;
    bool day_first = form == DATE_FORM_GERMAN || order == DATE_ORDER_DMY;
    char mark = form == DATE_FORM_SQL ? '/' : form == DATE_FORM_GERMAN ? '.' : '-';
    char clock[TIMESTAMP_TEXT_MAX] = "", day[PART_MAX], shown_zone[PART_MAX] = "";
    struct civil c = {0};
    size_t clock_len = 0;
    const char *era;
    long long year;

    if (d->type == TYPE_DATE) {
        civil_set_days(&c, d->i);
    } else {
        c = civil_of(d->i, zone_s);
        clock_len = time_text(civil_time_us(&c), NULL, clock);
    }
    if (d->type == TYPE_TIMESTAMPTZ)
        (void)snprintf(shown_zone, sizeof shown_zone, " %s", zone_abbreviation(zone, d->i));
    era = c.year > 0 ? "" : " BC";
    year = c.year > 0 ? c.year : 1 - c.year;
    if (form != DATE_FORM_POSTGRES || d->type == TYPE_DATE)
        return (size_t)snprintf(out, TIMESTAMP_TEXT_MAX, "%02d%c%02d%c%04lld%s%.*s%.10s%s",
                                day_first ? c.day : c.month, mark, day_first ? c.month : c.day,
                                mark, year, clock_len > 0 ? " " : "", (int)clock_len, clock,
                                shown_zone, era);
    put_day(&c, day_first, day);
    return (size_t)snprintf(out, TIMESTAMP_TEXT_MAX, "%.10s %.*s %04lld%.10s%s", day,
                            (int)clock_len, clock, year, shown_zone, era);
}
