/*
 * time_words.h - dates, times and intervals as text, cut into fields, and the words that may stand there.
 *
 * PostgreSQL takes nearly any order of fields, so that a field's kind is seen by its characters first, and its meaning
 * by what came before it. For datetime_in.c and interval_in.c alone. Constant tables, pure functions.
 */
#ifndef MRD_SQL_TIME_WORDS_H
#define MRD_SQL_TIME_WORDS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum field_kind {
    FIELD_NUMBER,     /* 2024, 12.5 */
    FIELD_DATE,       /* 2024-02-29, 1/5/2024, europe/berlin */
    FIELD_TIME,       /* 12:30:15.5 */
    FIELD_SIGNED,     /* +02, -3:30, -5 */
    FIELD_WORD,       /* january */
    FIELD_SIGNED_WORD /* -infinity */
};

enum { TIME_FIELDS_MAX = 25, TIME_ROOM = 256 };

struct time_field {
    enum field_kind kind;
    char *s; /* in lower case; its reader may cut it */
};

struct time_fields {
    int n;
    struct time_field field[TIME_FIELDS_MAX];
    char room[TIME_ROOM];
};

/* False if a character has no place in any of them, or if there is too much. `room`: how many bytes of fields there may be. */
bool time_split(struct bytes text, int room, struct time_fields *out);

/* What a field may be labelled as ("y2024 m02"), and the units of intervals. */
enum time_unit {
    UNIT_NONE,
    UNIT_MICROSECOND,
    UNIT_MILLISECOND,
    UNIT_SECOND,
    UNIT_MINUTE,
    UNIT_HOUR,
    UNIT_DAY,
    UNIT_WEEK,
    UNIT_MONTH,
    UNIT_QUARTER,
    UNIT_YEAR,
    UNIT_DECADE,
    UNIT_CENTURY,
    UNIT_MILLENNIUM,
    UNIT_JULIAN,
    UNIT_TIME, /* the T between date and time */
    /* Only extract() knows these. */
    UNIT_DOW,
    UNIT_ISODOW,
    UNIT_DOY,
    UNIT_ISOYEAR,
    UNIT_EPOCH,
    UNIT_TIMEZONE,
    UNIT_TIMEZONE_HOUR,
    UNIT_TIMEZONE_MINUTE
};

enum word_kind {
    WORD_NONE,
    WORD_IGNORED, /* "at", "on" */
    WORD_MONTH,
    WORD_WEEKDAY,
    WORD_UNIT,
    WORD_PM, /* value: 0 for am */
    WORD_BC, /* value: 0 for ad */
    WORD_NOW,
    WORD_DAY, /* value: days from today */
    WORD_MIDNIGHT,
    WORD_EPOCH,
    WORD_INFINITY, /* value: its sign */
    WORD_DST       /* an hour more than the zone before it */
};

enum word_kind time_word(const char *s, int *out_value);
/* Abbreviations are offsets, not places: CET is +01 in summer, too. Seconds east of UTC. */
bool time_abbreviation(const char *s, int32_t *out_zone_s);
/* Returns number i of them, in lower case; NULL after the last. */
const char *time_abbreviation_at(size_t i, int32_t *out_zone_s);
/* Of intervals, extract() and date_trunc(); UNIT_NONE if there is none of this name. */
enum time_unit time_unit_of(struct bytes name);

#endif
