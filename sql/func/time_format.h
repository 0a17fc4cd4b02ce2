/*
 * time_format.h - the patterns of to_char(), to_date() and to_timestamp(): "YYYY-MM-DD HH24:MI".
 */
#ifndef MRD_SQL_TIME_FORMAT_H
#define MRD_SQL_TIME_FORMAT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "sql/types/datum.h"

/* In the order of the table in time_format.c. */
enum format_code {
    CODE_ERA_DOTS,
    CODE_ERA,
    CODE_PM_DOTS,
    CODE_PM,
    CODE_CC,
    CODE_DAY,
    CODE_DDD,
    CODE_DD,
    CODE_DY,
    CODE_D,
    CODE_FF,
    CODE_FX,
    CODE_HH24,
    CODE_HH12,
    CODE_IDDD,
    CODE_ID,
    CODE_IW,
    CODE_IYEAR,
    CODE_J,
    CODE_MI,
    CODE_MM,
    CODE_MONTH,
    CODE_MON,
    CODE_MS,
    CODE_OF,
    CODE_Q,
    CODE_RM,
    CODE_SSSS,
    CODE_SS,
    CODE_TZH,
    CODE_TZM,
    CODE_TZ,
    CODE_US,
    CODE_WW,
    CODE_W,
    CODE_Y_YYY,
    CODE_YEAR
};

enum letter_case { CASE_UPPER, CASE_FIRST, CASE_LOWER };

struct format_item {
    enum { FORMAT_CODE, FORMAT_SEPARATOR, FORMAT_CHAR } kind;
    enum format_code code;
    struct bytes text;      /* the code as written; or the character */
    enum letter_case shown; /* of words */
    int digits;             /* YYY: 3; FF3: 3 */
    bool fill;              /* FM: no padding */
    bool ordinal;           /* TH */
    bool translated;        /* TM */
};

struct format {
    struct format_item *items;
    size_t n;
};

enum { FORMAT_BYTES_MAX = 64 * 1024 };
/* 54000 if it is longer than that. */
enum status format_read(struct bytes text, struct arena *mem, struct format *out,
                        struct err *err) MRD_CHECKED;
/* 0A000 if it asks for names in the language of lc_time, and that is not English. */
struct func_env;
enum status format_check_language(const struct format *f, const struct func_env *env,
                                  struct err *err) MRD_CHECKED;
/* Is the code a number? */
bool format_is_number(enum format_code code);

/* func_from_char.c: text that agrees with the pattern in every character, as the date, time or timestamp that the pattern is for, and
 * the zone that it names. 22007, 22008 */
enum status format_read_exactly(struct bytes text, struct bytes pattern, struct arena *mem,
                                struct datum *out, int32_t *out_zone_s,
                                struct err *err) MRD_CHECKED;

extern const char *const format_months[12];
extern const char *const format_weekdays[7]; /* from Sunday */
extern const char *const format_roman[12];

#endif
