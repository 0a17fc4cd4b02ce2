#include "sql/types/time_words.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static const struct {
    const char *word;
    enum word_kind kind;
    int value;
} words[] = {
    {"at", WORD_IGNORED, 0},
    {"on", WORD_IGNORED, 0},
    {"jan", WORD_MONTH, 1},
    {"january", WORD_MONTH, 1},
    {"feb", WORD_MONTH, 2},
    {"february", WORD_MONTH, 2},
    {"mar", WORD_MONTH, 3},
    {"march", WORD_MONTH, 3},
    {"apr", WORD_MONTH, 4},
    {"april", WORD_MONTH, 4},
    {"may", WORD_MONTH, 5},
    {"jun", WORD_MONTH, 6},
    {"june", WORD_MONTH, 6},
    {"jul", WORD_MONTH, 7},
    {"july", WORD_MONTH, 7},
    {"aug", WORD_MONTH, 8},
    {"august", WORD_MONTH, 8},
    {"sep", WORD_MONTH, 9},
    {"sept", WORD_MONTH, 9},
    {"september", WORD_MONTH, 9},
    {"oct", WORD_MONTH, 10},
    {"october", WORD_MONTH, 10},
    {"nov", WORD_MONTH, 11},
    {"november", WORD_MONTH, 11},
    {"dec", WORD_MONTH, 12},
    {"december", WORD_MONTH, 12},
    {"sun", WORD_WEEKDAY, 0},
    {"sunday", WORD_WEEKDAY, 0},
    {"mon", WORD_WEEKDAY, 1},
    {"monday", WORD_WEEKDAY, 1},
    {"tue", WORD_WEEKDAY, 2},
    {"tues", WORD_WEEKDAY, 2},
    {"tuesday", WORD_WEEKDAY, 2},
    {"wed", WORD_WEEKDAY, 3},
    {"weds", WORD_WEEKDAY, 3},
    {"wednesday", WORD_WEEKDAY, 3},
    {"thu", WORD_WEEKDAY, 4},
    {"thur", WORD_WEEKDAY, 4},
    {"thurs", WORD_WEEKDAY, 4},
    {"thursday", WORD_WEEKDAY, 4},
    {"fri", WORD_WEEKDAY, 5},
    {"friday", WORD_WEEKDAY, 5},
    {"sat", WORD_WEEKDAY, 6},
    {"saturday", WORD_WEEKDAY, 6},
    {"y", WORD_UNIT, UNIT_YEAR},
    {"m", WORD_UNIT, UNIT_MONTH},
    {"d", WORD_UNIT, UNIT_DAY},
    {"h", WORD_UNIT, UNIT_HOUR},
    {"mm", WORD_UNIT, UNIT_MINUTE},
    {"s", WORD_UNIT, UNIT_SECOND},
    {"j", WORD_UNIT, UNIT_JULIAN},
    {"jd", WORD_UNIT, UNIT_JULIAN},
    {"julian", WORD_UNIT, UNIT_JULIAN},
    {"t", WORD_UNIT, UNIT_TIME},
    {"dow", WORD_UNIT, UNIT_DOW},
    {"doy", WORD_UNIT, UNIT_DOY},
    {"isodow", WORD_UNIT, UNIT_ISODOW},
    {"isoyear", WORD_UNIT, UNIT_ISOYEAR},
    {"am", WORD_PM, 0},
    {"pm", WORD_PM, 1},
    {"ad", WORD_BC, 0},
    {"bc", WORD_BC, 1},
    {"now", WORD_NOW, 0},
    {"yesterday", WORD_DAY, -1},
    {"today", WORD_DAY, 0},
    {"tomorrow", WORD_DAY, 1},
    {"allballs", WORD_MIDNIGHT, 0},
    {"epoch", WORD_EPOCH, 0},
    {"infinity", WORD_INFINITY, 1},
    {"-infinity", WORD_INFINITY, -1},
    {"dst", WORD_DST, 0},
};

enum word_kind time_word(const char *s, int *out_value)
{
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(words[i].word, s) == 0) {
            *out_value = words[i].value;
            return words[i].kind;
        }
    }
    return WORD_NONE;
}

static const struct {
    const char *name;
    int minutes;
} known[] = {
    {"z", 0},      {"zulu", 0},    {"ut", 0},       {"utc", 0},     {"uct", 0},     {"gmt", 0},
    {"wet", 0},    {"wetdst", 60}, {"bst", 60},     {"cet", 60},    {"met", 60},    {"mez", 60},
    {"wat", 60},   {"cest", 120},  {"cetdst", 120}, {"mest", 120},  {"mesz", 120},  {"metdst", 120},
    {"eet", 120},  {"sast", 120},  {"ist", 120},    {"idt", 180},   {"eest", 180},  {"eetdst", 180},
    {"eat", 180},  {"msk", 180},   {"pkt", 300},    {"npt", 345},   {"ict", 420},   {"hkt", 480},
    {"sgt", 480},  {"awst", 480},  {"pht", 480},    {"jst", 540},   {"kst", 540},   {"acst", 570},
    {"aest", 600}, {"acdt", 630},  {"aedt", 660},   {"nzst", 720},  {"nzt", 720},   {"nzdt", 780},
    {"ndt", -150}, {"adt", -180},  {"brt", -180},   {"art", -180},  {"nst", -210},  {"ast", -240},
    {"clt", -180}, {"edt", -240},  {"est", -300},   {"cdt", -300},  {"cst", -360},  {"mdt", -360},
    {"mst", -420}, {"pdt", -420},  {"pst", -480},   {"akdt", -480}, {"akst", -540}, {"hst", -600},
};

const char *time_abbreviation_at(size_t i, int32_t *out_zone_s)
{
    if (i >= sizeof known / sizeof known[0])
        return NULL;
    *out_zone_s = known[i].minutes * 60;
    return known[i].name;
}

bool time_abbreviation(const char *s, int32_t *out_zone_s)
{
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(known[i].name, s) == 0) {
            *out_zone_s = known[i].minutes * 60;
            return true;
        }
    }
    return false;
}

static const struct {
    const char *name;
    enum time_unit unit;
} units[] = {
    {"microsecon", UNIT_MICROSECOND},
    {"us", UNIT_MICROSECOND},
    {"usec", UNIT_MICROSECOND},
    {"usecs", UNIT_MICROSECOND},
    {"usecond", UNIT_MICROSECOND},
    {"useconds", UNIT_MICROSECOND},
    {"millisecon", UNIT_MILLISECOND},
    {"ms", UNIT_MILLISECOND},
    {"msec", UNIT_MILLISECOND},
    {"msecs", UNIT_MILLISECOND},
    {"msecond", UNIT_MILLISECOND},
    {"mseconds", UNIT_MILLISECOND},
    {"s", UNIT_SECOND},
    {"sec", UNIT_SECOND},
    {"secs", UNIT_SECOND},
    {"second", UNIT_SECOND},
    {"seconds", UNIT_SECOND},
    {"m", UNIT_MINUTE},
    {"min", UNIT_MINUTE},
    {"mins", UNIT_MINUTE},
    {"minute", UNIT_MINUTE},
    {"minutes", UNIT_MINUTE},
    {"h", UNIT_HOUR},
    {"hr", UNIT_HOUR},
    {"hrs", UNIT_HOUR},
    {"hour", UNIT_HOUR},
    {"hours", UNIT_HOUR},
    {"d", UNIT_DAY},
    {"day", UNIT_DAY},
    {"days", UNIT_DAY},
    {"w", UNIT_WEEK},
    {"week", UNIT_WEEK},
    {"weeks", UNIT_WEEK},
    {"mon", UNIT_MONTH},
    {"mons", UNIT_MONTH},
    {"month", UNIT_MONTH},
    {"months", UNIT_MONTH},
    {"qtr", UNIT_QUARTER},
    {"quarter", UNIT_QUARTER},
    {"y", UNIT_YEAR},
    {"yr", UNIT_YEAR},
    {"yrs", UNIT_YEAR},
    {"year", UNIT_YEAR},
    {"years", UNIT_YEAR},
    {"dec", UNIT_DECADE},
    {"decs", UNIT_DECADE},
    {"decade", UNIT_DECADE},
    {"decades", UNIT_DECADE},
    {"c", UNIT_CENTURY},
    {"cent", UNIT_CENTURY},
    {"century", UNIT_CENTURY},
    {"centuries", UNIT_CENTURY},
    {"mil", UNIT_MILLENNIUM},
    {"mils", UNIT_MILLENNIUM},
    {"millennia", UNIT_MILLENNIUM},
    {"millennium", UNIT_MILLENNIUM},
    {"timezone", UNIT_TIMEZONE},
    {"timezone_h", UNIT_TIMEZONE_HOUR},
    {"timezone_m", UNIT_TIMEZONE_MINUTE},
};

enum time_unit time_unit_of(struct bytes name)
{
    enum { COMPARED = 10 }; /* "microseconds", "millisecond" ... */

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t len = strlen(units[i].name);

        if ((name.len == len || (len == COMPARED && name.len > len)) &&
            strncasecmp(units[i].name, (const char *)name.ptr, len) == 0)
            return units[i].unit;
    }
    return UNIT_NONE;
}

/* Cutting. */

struct cutter {
    const char *p, *end;
    char *out, *out_end;
};

static bool at_digit(const struct cutter *c)
{
    return c->p < c->end && isdigit((unsigned char)*c->p);
}

static bool at_alpha(const struct cutter *c)
{
    return c->p < c->end && isalpha((unsigned char)*c->p);
}

static bool at_one_of(const struct cutter *c, const char *set)
{
    return c->p < c->end && *c->p != '\0' && strchr(set, *c->p) != NULL;
}

static void keep(struct cutter *c)
{
    if (c->out < c->out_end)
        *c->out++ = (char)tolower((unsigned char)*c->p);
    c->p++;
}

static void keep_digits(struct cutter *c)
{
    while (at_digit(c))
        keep(c);
}

static void keep_alphas(struct cutter *c)
{
    while (at_alpha(c))
        keep(c);
}

static enum field_kind cut_digits(struct cutter *c)
{
    char separator[2] = {0};
    enum field_kind kind;

    keep_digits(c);
    if (at_one_of(c, ":")) {
        while (at_digit(c) || at_one_of(c, ":."))
            keep(c);
        return FIELD_TIME;
    }
    if (!at_one_of(c, "-/."))
        return FIELD_NUMBER;
    separator[0] = *c->p;
    keep(c);
    if (!at_digit(c)) {
        while (at_digit(c) || at_alpha(c) || at_one_of(c, separator))
            keep(c);
        return FIELD_DATE;
    }
    kind = separator[0] == '.' ? FIELD_NUMBER : FIELD_DATE; /* a second point makes it a date */
    keep_digits(c);
    if (at_one_of(c, separator)) {
        kind = FIELD_DATE;
        while (at_digit(c) || at_one_of(c, separator))
            keep(c);
    }
    return kind;
}

/* A word; with signs or digits in it, a date or the name of a zone. */
static enum field_kind cut_alphas(struct cutter *c)
{
    const char *start = c->out;
    int value;
    bool more;

    keep_alphas(c);
    more = at_one_of(c, "-/.");
    if (at_digit(c) || at_one_of(c, "+")) {
        *c->out = '\0';
        more = time_word(start, &value) == WORD_NONE;
    }
    if (!more)
        return FIELD_WORD;
    while (at_digit(c) || at_alpha(c) || at_one_of(c, "+-/_.:"))
        keep(c);
    return FIELD_DATE;
}

static bool cut_signed(struct cutter *c, enum field_kind *out)
{
    keep(c);
    while (c->p < c->end && isspace((unsigned char)*c->p))
        c->p++;
    if (at_digit(c)) {
        while (at_digit(c) || at_one_of(c, ":.-"))
            keep(c);
        *out = FIELD_SIGNED;
        return true;
    }
    *out = FIELD_SIGNED_WORD;
    if (!at_alpha(c))
        return false;
    keep_alphas(c);
    return true;
}

bool time_split(struct bytes text, int room, struct time_fields *out)
{
    struct cutter c = {(const char *)text.ptr, (const char *)text.ptr + text.len, out->room,
                       out->room + room - 1};

    out->n = 0;
    while (c.p < c.end) {
        struct time_field f = {FIELD_NUMBER, c.out};

        if (isspace((unsigned char)*c.p)) {
            c.p++;
            continue;
        }
        if (at_digit(&c)) {
            f.kind = cut_digits(&c);
        } else if (at_one_of(&c, ".")) {
            keep(&c);
            keep_digits(&c);
        } else if (at_alpha(&c)) {
            f.kind = cut_alphas(&c);
        } else if (at_one_of(&c, "+-")) {
            if (!cut_signed(&c, &f.kind))
                return false;
        } else if (ispunct((unsigned char)*c.p)) {
            c.p++; /* parts fields, and says nothing */
            continue;
        } else {
            return false;
        }
        if (c.out == c.out_end || out->n == TIME_FIELDS_MAX)
            return false;
        *c.out++ = '\0';
        out->field[out->n++] = f;
    }
    return true;
}
