#include "recovery/format/folder.h"

#include <ctype.h>
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "base/units.h"

const char *backup_time_text(tstamp ts, char out[static BACKUP_TIME_TEXT])
{
    int ns = (int)(ts % NS_PER_S);
    time_t seconds = ts / NS_PER_S - (ns < 0);
    struct tm utc;
    size_t len = strftime(out, BACKUP_TIME_TEXT, "%Y-%m-%d %H:%M:%S", gmtime_r(&seconds, &utc));

    ns += ns < 0 ? NS_PER_S : 0;
    if (ns % NS_PER_US == 0)
        (void)snprintf(out + len, BACKUP_TIME_TEXT - len, ".%06d+00", ns / NS_PER_US);
    else
        (void)snprintf(out + len, BACKUP_TIME_TEXT - len, ".%09d+00", ns);
    return out;
}

static bool parse_calendar_time(const char *text, tstamp *out)
{
    enum { FIRST_YEAR = 1971, LAST_YEAR = 2261 };
    struct tm time = {0}, zone = {0}, normalized;
    const char *rest = strptime(text, "%Y-%m-%d", &time);
    int64_t ns = 0;

    if (rest == NULL || (*rest != ' ' && *rest != 'T') ||
        (rest = strptime(rest + 1, "%H:%M:%S", &time)) == NULL)
        return false;
    if (*rest == '.')
        for (int64_t unit = NS_PER_S / 10; isdigit((unsigned char)*++rest); unit /= 10)
            ns += (*rest - '0') * unit;
    if (*rest != '\0' && ((rest = strptime(rest, "%z", &zone)) == NULL || *rest != '\0'))
        return false;
    if (time.tm_year + 1900 < FIRST_YEAR || time.tm_year + 1900 > LAST_YEAR)
        return false;
    normalized = time;
    *out = (timegm(&normalized) - zone.tm_gmtoff) * NS_PER_S + ns;
    return normalized.tm_mday == time.tm_mday;
}

enum status backup_time_parse(const char *text, tstamp *out, struct err *err)
{
    if (units_number("time", text, 1, TSTAMP_MAX, out, NULL) == ST_OK ||
        parse_calendar_time(text, out))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT, "\"%s\" is not a timestamp",
                  text);
    return err_hint(err, "Write it as \"2026-01-31 12:00:00+00\", or in nanoseconds since 1970.");
}
