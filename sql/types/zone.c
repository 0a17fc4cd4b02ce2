#include "sql/types/zone.h"

#include <ctype.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/memory_guard.h"
#include "sql/types/text_rules.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone_names.h"

#define ZONE_DIR "/usr/share/zoneinfo"
#define US_PER_S INT64_C(1000000)

enum {
    ZONE_FILE_MAX = 256 * 1024,
    ZONE_LIST_BYTES_MAX = 64 * 1024,
    ZONE_DEPTH_MAX = 4, /* of directories */
    ZONE_CHANGES_MAX = 10000,
    ZONE_HOURS_MAX = 167, /* of an offset or of a rule's time: a week */
    SECONDS_PER_DAY = 86400
};

/* POSIX rules */

static bool take_number(const char **p, int most, int *out)
{
    int v = 0;

    if (!isdigit((unsigned char)**p))
        return false;
    for (; isdigit((unsigned char)**p); (*p)++) {
        v = v * 10 + (**p - '0');
        if (v > most)
            return false;
    }
    *out = v;
    return true;
}

/* [+-]hh[:mm[:ss]] */
static bool take_time(const char **p, int32_t *out_s)
{
    int sign = **p == '-' ? -1 : 1;
    int h, m = 0, s = 0;

    if (**p == '-' || **p == '+')
        (*p)++;
    if (!take_number(p, ZONE_HOURS_MAX, &h))
        return false;
    if (**p == ':' && ((*p)++, !take_number(p, 59, &m)))
        return false;
    if (**p == ':' && ((*p)++, !take_number(p, 59, &s)))
        return false;
    *out_s = sign * (h * 3600 + m * 60 + s);
    return true;
}

/* "CET", "<+0330>" */
static void take_abbreviation(const char **p, struct zone_abbreviation *out)
{
    bool quoted = **p == '<';
    size_t len = 0;

    for (*p += quoted; quoted ? **p != '\0' && **p != '>' : isalpha((unsigned char)**p); (*p)++)
        if (len < ZONE_ABBREVIATION_MAX - 1 && (unsigned char)**p < 0x80)
            out->s[len++] = (char)toupper((unsigned char)**p);
    out->s[len] = '\0';
    *p += quoted && **p == '>';
}

static bool take_day(const char **p, struct zone_day *d)
{
    *d = (struct zone_day){.kind = ZONE_DAY_FROM_0, .time_s = 2 * 3600};
    if (toupper((unsigned char)**p) == 'M') {
        (*p)++;
        d->kind = ZONE_DAY_OF_MONTH;
        if (!take_number(p, 12, &d->month) || d->month == 0 || *(*p)++ != '.' ||
            !take_number(p, 5, &d->week) || d->week == 0 || *(*p)++ != '.' ||
            !take_number(p, 6, &d->day))
            return false;
    } else {
        if (toupper((unsigned char)**p) == 'J') {
            (*p)++;
            d->kind = ZONE_DAY_FROM_1;
        }
        if (!take_number(p, 365, &d->day) || (d->kind == ZONE_DAY_FROM_1 && d->day == 0))
            return false;
    }
    return **p != '/' || ((*p)++, take_time(p, &d->time_s));
}

/* std offset [dst [offset] [,start,end]]; west is positive there. */
static bool parse_rule(const char *p, struct zone *z)
{
    const char *days = ",M3.2.0,M11.1.0"; /* what POSIX leaves open: those of the United States */

    take_abbreviation(&p, &z->std_called);
    if (!take_time(&p, &z->std_s))
        return false;
    z->std_s = -z->std_s;
    z->ruled = true;
    if (*p == '\0')
        return true;
    take_abbreviation(&p, &z->dst_called);
    z->has_dst = true;
    z->dst_s = z->std_s + 3600;
    if (*p != ',' && *p != '\0') {
        if (!take_time(&p, &z->dst_s))
            return false;
        z->dst_s = -z->dst_s;
    }
    if (*p != '\0')
        days = p;
    return *days++ == ',' && take_day(&days, &z->to_dst) && *days++ == ',' &&
           take_day(&days, &z->to_std) && *days == '\0';
}

/* When the rule's day comes in a year, by the clocks there, as seconds since the epoch. */
static int64_t day_in_year(const struct zone_day *d, int64_t year)
{
    struct civil c = {.year = year, .month = 1, .day = 1};
    int64_t us = 0;
    int day = d->day;

    if (d->kind == ZONE_DAY_OF_MONTH) {
        c.month = d->month;
        day = (d->day - civil_weekday(&c) + 7) % 7 + 7 * (d->week - 1);
        for (; day > 27; day -= 7) { /* the fifth may be one too many */
            struct civil then = c;

            then.day += day;
            if (civil_to_timestamp(&then, 0, &us, NULL) == ST_OK &&
                civil_of(us, 0).month == c.month)
                break;
        }
    } else if (d->kind == ZONE_DAY_FROM_1) {
        bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

        day += (leap && d->day >= 60) - 1; /* 29 February is never counted */
    }
    c.day += day;
    if (civil_to_timestamp(&c, 0, &us, NULL) != ST_OK)
        return 0; /* beyond all timestamps */
    return us / US_PER_S + d->time_s;
}

static int32_t offset_by_rule(const struct zone *z, int64_t s)
{
    int64_t year, dst, std;

    if (!z->has_dst)
        return z->std_s;
    year = civil_of(s * US_PER_S, z->std_s).year;
    dst = day_in_year(&z->to_dst, year) - z->std_s;
    std = day_in_year(&z->to_std, year) - z->dst_s;
    if (dst < std)
        return s >= dst && s < std ? z->dst_s : z->std_s;
    return s >= std && s < dst ? z->std_s : z->dst_s; /* south of the equator */
}

/* Files (RFC 8536) */

struct counts {
    uint32_t utc, std, leaps, changes, types, chars;
};

static uint32_t be32(struct rd *r)
{
    struct bytes b = rd_raw(r, 4);

    return b.len < 4 ? 0
                     : (uint32_t)b.ptr[0] << 24 | (uint32_t)b.ptr[1] << 16 |
                           (uint32_t)b.ptr[2] << 8 | b.ptr[3];
}

static bool read_header(struct rd *r, struct counts *c)
{
    struct bytes magic = rd_raw(r, 4);
    uint8_t version = rd_u8(r);

    (void)rd_raw(r, 15);
    *c = (struct counts){be32(r), be32(r), be32(r), be32(r), be32(r), be32(r)};
    return !r->bad && memcmp(magic.ptr, "TZif", 4) == 0 && version >= '2' &&
           c->changes <= ZONE_CHANGES_MAX && c->types > 0 && c->types <= 256 &&
           c->chars <= ZONE_FILE_MAX && c->leaps <= ZONE_CHANGES_MAX && c->std <= 256 &&
           c->utc <= 256;
}

/* Scratch memory, because a function that has loaded a zone may be abandoned. */
static void *zeroed(size_t size)
{
    return memset(scratch_alloc(size), 0, size);
}

/* The second block, with times of 64 bits; then the rule. */
static bool read_changes(struct rd *r, const struct counts *c, struct zone *z)
{
    struct bytes which, types, chars;
    char rule[ZONE_NAME_MAX] = "";

    z->at = zeroed((c->changes + 1) * sizeof *z->at);
    z->offsets = zeroed((c->changes + 1) * sizeof *z->offsets);
    z->called = zeroed((c->changes + 1) * sizeof *z->called);
    z->n = c->changes;
    for (size_t i = 0; i < z->n; i++) {
        uint64_t high = be32(r);

        z->at[i] = (int64_t)(high << 32 | be32(r));
    }
    which = rd_raw(r, c->changes);
    types = rd_raw(r, (size_t)c->types * 6);
    chars = rd_raw(r, c->chars);
    (void)rd_raw(r, (size_t)c->leaps * 12 + c->std + c->utc);
    if (r->bad)
        return false;
    for (size_t i = 0; i <= z->n; i++) { /* the last round is type 0: what was before all changes */
        size_t type = i == z->n ? 0 : which.ptr[i];
        struct rd t = rd_of(bytes_of(types.ptr + 6 * type, 6));
        int32_t offset;
        size_t name;

        if (type >= c->types)
            return false;
        offset = (int32_t)be32(&t);
        name = types.ptr[6 * type + 5];
        if (offset < -ZONE_HOURS_MAX * 3600 || offset > ZONE_HOURS_MAX * 3600 || name >= chars.len)
            return false;
        (void)snprintf(z->called[i == z->n ? 0 : i + 1].s, ZONE_ABBREVIATION_MAX, "%.*s",
                       (int)(chars.len - name), (const char *)chars.ptr + name);
        *(i == z->n ? &z->first_s : &z->offsets[i]) = offset;
    }
    if (rd_left(r) < 2 || rd_left(r) - 2 >= sizeof rule || rd_u8(r) != '\n')
        return false;
    memcpy(rule, r->ptr, rd_left(r) - 1);
    return rule[0] == '\0' || parse_rule(rule, z);
}

static bool parse_file(struct bytes file, struct zone *z)
{
    struct rd r = rd_of(file);
    struct counts c;

    if (!read_header(&r, &c))
        return false;
    (void)rd_raw(&r, (size_t)c.changes * 5 + (size_t)c.types * 6 + c.chars + (size_t)c.leaps * 8 +
                         c.std + c.utc);
    return read_header(&r, &c) && read_changes(&r, &c, z);
}

/* The entry of a directory that is `name` in any case; appended to path. */
static bool find_in(char *path, size_t size, const char *name, size_t len)
{
    size_t at = strlen(path);
    struct dirent *e;
    bool found = false;
    DIR *dir;

    if (name[0] == '.' || at + len + 2 > size)
        return false;
    (void)snprintf(path + at, size - at, "/%.*s", (int)len, name);
    if (access(path, F_OK) == 0)
        return true;
    path[at] = '\0';
    dir = opendir(path);
    while (!found && dir != NULL && (e = readdir(dir)) != NULL) {
        found = strlen(e->d_name) == len && strncasecmp(e->d_name, name, len) == 0;
        if (found)
            (void)snprintf(path + at, size - at, "/%.*s", (int)len, e->d_name);
    }
    if (dir != NULL)
        (void)closedir(dir);
    return found;
}

static bool load_file(const char *name, struct zone *z)
{
    char path[sizeof ZONE_DIR + ZONE_NAME_MAX] = ZONE_DIR;
    struct buf bytes = {0};
    FILE *f;
    bool ok;

    for (const char *p = name; *p != '\0'; p += *p == '/') {
        size_t len = strcspn(p, "/");

        if (len == 0 || !find_in(path, sizeof path, p, len))
            return false;
        p += len;
    }
    (void)buf_reserve(&bytes, ZONE_FILE_MAX); /* a memory guard must not find the file open */
    f = fopen(path, "re");
    if (f != NULL) {
        bytes.len = fread(bytes.ptr, 1, ZONE_FILE_MAX, f);
        (void)fclose(f); /* it was only read */
    }
    ok = f != NULL && parse_file(buf_bytes(&bytes), z);
    buf_fini(&bytes);
    (void)snprintf(z->name, sizeof z->name, "%.*s", ZONE_NAME_MAX - 1, path + sizeof ZONE_DIR);
    return ok;
}

/* Names */

/* `path` is a directory, or else a file to list. "posix" and "right" repeat the whole tree. */
static void list_path(char *path, size_t size, int depth, struct buf *out)
{
    size_t at = strlen(path);
    DIR *dir = opendir(path);
    const struct dirent *e;

    if (dir == NULL) {
        if (depth > 0 && out->len + ZONE_NAME_MAX < ZONE_LIST_BYTES_MAX)
            buf_put(out, path + sizeof ZONE_DIR, at + 1 - sizeof ZONE_DIR);
        return;
    }
    while (depth < ZONE_DEPTH_MAX && (e = readdir(dir)) != NULL) {
        if (e->d_name[0] == '.' || strcmp(e->d_name, "posix") == 0 ||
            strcmp(e->d_name, "right") == 0)
            continue;
        if ((size_t)snprintf(path + at, size - at, "/%s", e->d_name) < size - at)
            list_path(path, size, depth + 1, out);
    }
    (void)closedir(dir); /* it was only read */
}

void zone_list_names(struct buf *out)
{
    char path[sizeof ZONE_DIR + ZONE_NAME_MAX] = ZONE_DIR;

    (void)buf_reserve(out, ZONE_LIST_BYTES_MAX); /* a memory guard must not find a directory open */
    list_path(path, sizeof path, 0, out);
}

/* "<-05>+05": what PostgreSQL shows for a number of hours. */
static void name_offset(struct zone *z)
{
    int32_t s = abs(z->std_s);
    const char *name = z->name;
    char rest[16] = "";

    if (s % 3600 != 0)
        (void)snprintf(rest, sizeof rest, ":%02d", s / 60 % 60);
    if (s % 60 != 0)
        (void)snprintf(rest + 3, sizeof rest - 3, ":%02d", s % 60);
    (void)snprintf(z->name, sizeof z->name, "<%c%02d%s>%c%02d%s", z->std_s < 0 ? '-' : '+',
                   s / 3600, rest, z->std_s < 0 ? '+' : '-', s / 3600, rest);
    take_abbreviation(&name, &z->std_called);
}

/* Hours east of UTC: "-5", "5.5". */
static bool parse_hours(const char *name, struct zone *z)
{
    char *end;
    double hours = strtod(name, &end);

    if (end == name || *end != '\0' || strpbrk(name, "xXnN") != NULL ||
        !(hours >= -ZONE_HOURS_MAX && hours <= ZONE_HOURS_MAX))
        return false;
    z->std_s = (int32_t)(hours * 3600);
    z->ruled = true;
    name_offset(z);
    return true;
}

/* "interval -08:00": what SET TIME ZONE INTERVAL hands over. */
static bool parse_interval(const char *name, struct zone *z)
{
    const char *p = name + strlen("interval ");

    if (strncasecmp(name, "interval ", strlen("interval ")) != 0 || !take_time(&p, &z->std_s) ||
        *p != '\0')
        return false;
    z->ruled = true;
    name_offset(z);
    return true;
}

static bool fits_name(const char *name)
{
    return *name != '\0' && strlen(name) < ZONE_NAME_MAX;
}

bool zone_find(const char *name, struct zone *out)
{
    struct zone z = {0};
    size_t len = strlen(name);
    bool ok;

    if (!fits_name(name))
        return false;
    if (strcasecmp(name, "UTC") == 0 || strcasecmp(name, "GMT") == 0) {
        /* Also where there is no tzdata. */
        for (size_t i = 0; i < len; i++)
            z.name[i] = (char)toupper((unsigned char)name[i]);
        *out = z;
        return true;
    }
    ok = load_file(name, &z);
    if (!ok) {
        zone_fini(&z);
        ok = parse_rule(name, &z);
        memcpy(z.name, name, len + 1);
    }
    if (ok)
        *out = z;
    else
        zone_fini(&z);
    return ok;
}

bool zone_load(const char *name, struct zone *out)
{
    struct zone z = {0};

    if (!fits_name(name) || (!parse_hours(name, &z) && !parse_interval(name, &z)))
        return zone_find(name, out);
    *out = z;
    return true;
}

void zone_fini(struct zone *z)
{
    scratch_free(z->at);
    scratch_free(z->offsets);
    scratch_free(z->called);
    *z = (struct zone){0};
}

/* Offsets */

static bool is_ruled_at(const struct zone *z, int64_t s)
{
    return z->ruled && (z->n == 0 || s >= z->at[z->n - 1]);
}

/* How many came by then. */
static size_t count_changes(const struct zone *z, int64_t s)
{
    size_t lo = 0, hi = z->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (z->at[mid] <= s)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static int32_t offset_at(const struct zone *z, int64_t s)
{
    size_t n;

    if (is_ruled_at(z, s))
        return offset_by_rule(z, s);
    n = count_changes(z, s);
    return n == 0 ? z->first_s : z->offsets[n - 1];
}

static int64_t seconds_of(int64_t us)
{
    return us / US_PER_S - (us % US_PER_S < 0);
}

int32_t zone_offset(const struct zone *z, int64_t ts)
{
    if (z == NULL || ts < TIMESTAMP_MIN || ts > TIMESTAMP_MAX) /* an infinity has no zone */
        return 0;
    return offset_at(z, seconds_of(ts));
}

const char *zone_abbreviation(const struct zone *z, int64_t ts)
{
    int64_t s = seconds_of(ts);

    if (z != NULL && is_ruled_at(z, s))
        return offset_by_rule(z, s) == z->std_s ? z->std_called.s : z->dst_called.s;
    if (z == NULL || z->called == NULL)
        return z == NULL || z->name[0] == '\0' ? "UTC" : z->name;
    return z->called[count_changes(z, s)].s;
}

int32_t zone_offset_of_local(const struct zone *z, int64_t local)
{
    int64_t s = seconds_of(local);
    int32_t before, after;

    if (z == NULL)
        return 0;
    before = offset_at(z, s - SECONDS_PER_DAY);
    after = offset_at(z, s + SECONDS_PER_DAY);
    return before == after || offset_at(z, s - after) != after ? before : after;
}

/* As in PostgreSQL, an abbreviation keeps its last meaning while the place uses another, and has its
 * first one before it came into use. If tzdata does not know it, it means the place's own time. */
static void keep_offsets_of(const char *name, struct zone *z)
{
    size_t first = 0;
    int32_t offset;

    while (first < z->n && strcasecmp(z->called[first + 1].s, name) != 0)
        first++;
    if (first == z->n)
        return;
    z->first_s = offset = z->offsets[first];
    for (size_t i = 0; i < z->n; i++) {
        if (strcasecmp(z->called[i + 1].s, name) == 0)
            offset = z->offsets[i];
        z->offsets[i] = offset;
    }
}

bool zone_of_abbreviation(const char *name, struct zone *out)
{
    static const char *const places[][2] = {{"art", "America/Argentina/Buenos_Aires"},
                                            {"clt", "America/Santiago"},
                                            {"msk", "Europe/Moscow"},
                                            {"sgt", "Asia/Singapore"}};

    for (size_t i = 0; text_rules_are_corrected() && i < sizeof places / sizeof places[0]; i++) {
        if (strcmp(name, places[i][0]) == 0 && zone_find(places[i][1], out)) {
            keep_offsets_of(name, out);
            return true;
        }
    }
    return false;
}
