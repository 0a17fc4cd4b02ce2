/*
 * table.h - rows for people: aligned tables, expanded records, CSV. Thread: the rows' owner.
 */
#ifndef MRD_TOOLS_MERIDIAN_TABLE_H
#define MRD_TOOLS_MERIDIAN_TABLE_H

#include <stdio.h>

#include "meridian.h"

enum table_format { TABLE_ALIGNED, TABLE_CSV, TABLE_UNALIGNED };
/* One line a value. AUTO: where an aligned table is wider than the screen. */
enum table_expanded { TABLE_EXPANDED_OFF, TABLE_EXPANDED_ON, TABLE_EXPANDED_AUTO };
/* Lines of an aligned table. */
enum table_border { TABLE_BORDER_NONE, TABLE_BORDER_BETWEEN, TABLE_BORDER_AROUND };
enum table_lines { TABLE_LINES_ASCII, TABLE_LINES_UNICODE };

enum { TABLE_TEXT_MAX = 256 };

struct table_options {
    enum table_format format;
    enum table_expanded expanded;
    enum table_border border;
    enum table_lines lines;
    bool tuples_only; /* no header, no footer */
    bool footer;      /* how many rows there were */
    size_t screen_width;
    char null_text[TABLE_TEXT_MAX];
    char title[TABLE_TEXT_MAX]; /* empty: none; CSV has none */
    char field_separator[TABLE_TEXT_MAX], record_separator[TABLE_TEXT_MAX]; /* unaligned */
    char csv_separator[TABLE_TEXT_MAX];
};

/* psql's. */
extern const struct table_options table_defaults;

/* Prints all rows that are left. MRD_DONE, or the error of a stream. */
enum mrd_status table_print(FILE *to, struct mrd_rows *rows, const struct table_options *o);

#endif
