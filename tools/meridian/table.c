#include "tools/meridian/table.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/meridian/escape.h"

struct column {
    const char *name;
    int width;  /* in screen cells */
    bool right; /* numbers */
};

/* What lines are drawn with: each rule has a left end, a crossing and a right end. */
struct glyphs {
    const char *across, *down, *goes_on;
    const char *top[3], *middle[3], *bottom[3];
};

static const struct glyphs glyphs[] = {
    [TABLE_LINES_ASCII] = {"-", "|", "+", {"+", "+", "+"}, {"+", "+", "+"}, {"+", "+", "+"}},
    [TABLE_LINES_UNICODE] = {"─", "│", "↵", {"┌", "┬", "┐"}, {"├", "┼", "┤"}, {"└", "┴", "┘"}}};

/* An aligned table on its way out. */
struct grid {
    FILE *to;
    const struct column *cols;
    size_t n;
    enum table_border border;
    const struct glyphs *glyphs;
};

const struct table_options table_defaults = {.border = TABLE_BORDER_BETWEEN,
                                             .footer = true,
                                             .screen_width = SIZE_MAX,
                                             .field_separator = "|",
                                             .record_separator = "\n",
                                             .csv_separator = ","};

/* The widest line of a value. */
static int width_of(const char *s)
{
    int max = 0;

    for (;;) {
        size_t len = strcspn(s, "\n");
        int w = escape_line(NULL, s, len);

        max = w > max ? w : max;
        if (s[len] == '\0')
            return max;
        s += len + 1;
    }
}

static const char *value(struct mrd_rows *rows, size_t i, const struct table_options *o)
{
    return mrd_is_null(rows, i) ? o->null_text : mrd_get_text(rows, i);
}

static bool is_number(enum mrd_type t)
{
    return t == MRD_INT64 || t == MRD_DOUBLE || t == MRD_NUMERIC;
}

static struct column *measure(struct mrd_rows *rows, const struct table_options *o)
{
    size_t n = mrd_columns(rows);
    struct column *cols = xcalloc(n + 1, sizeof *cols);

    for (size_t i = 0; i < n; i++) {
        cols[i].name = mrd_column_name(rows, i);
        cols[i].width = width_of(cols[i].name);
        cols[i].right = is_number(mrd_column_type(rows, i));
    }
    while (mrd_next(rows) == MRD_OK)
        for (size_t i = 0; i < n; i++) {
            int w = width_of(value(rows, i, o));

            cols[i].width = w > cols[i].width ? w : cols[i].width;
        }
    mrd_rewind(rows);
    return cols;
}

static void pad(FILE *to, int n)
{
    if (n > 0)
        (void)fprintf(to, "%*s", n, "");
}

static void rule(const struct grid *g, const char *const joints[3])
{
    bool bare = g->border == TABLE_BORDER_NONE, around = g->border == TABLE_BORDER_AROUND;

    (void)fputs(around ? joints[0] : "", g->to);
    for (size_t i = 0; i < g->n; i++) {
        if (i > 0)
            (void)fputs(bare ? " " : joints[1], g->to);
        for (int k = 0; k < g->cols[i].width + (bare ? 0 : 2); k++)
            (void)fputs(g->glyphs->across, g->to);
    }
    (void)fprintf(g->to, "%s\n", around ? joints[2] : "");
}

static void begin_cell(const struct grid *g, size_t i)
{
    if (g->border != TABLE_BORDER_NONE)
        (void)fprintf(g->to, "%s ",
                      i > 0 || g->border == TABLE_BORDER_AROUND ? g->glyphs->down : "");
}

static void end_line(const struct grid *g)
{
    (void)fprintf(g->to, "%s\n", g->border == TABLE_BORDER_AROUND ? g->glyphs->down : "");
}

static void header(const struct grid *g)
{
    if (g->border == TABLE_BORDER_AROUND)
        rule(g, g->glyphs->top);
    for (size_t i = 0; i < g->n; i++) {
        int room = g->cols[i].width - width_of(g->cols[i].name);

        begin_cell(g, i);
        pad(g->to, room / 2);
        escape_text(g->to, g->cols[i].name);
        pad(g->to, room - room / 2 + 1);
    }
    end_line(g);
    rule(g, g->glyphs->middle);
}

/* One screen line of a row. Returns whether a value goes on: its next line is in rest[]. */
static bool row_line(const struct grid *g, const char **rest)
{
    bool more = false;

    for (size_t i = 0; i < g->n; i++) {
        const char *s = rest[i] == NULL ? "" : rest[i];
        size_t len = strcspn(s, "\n");
        int room = g->cols[i].width - escape_line(NULL, s, len);
        bool goes_on = s[len] == '\n', last = i + 1 == g->n && g->border != TABLE_BORDER_AROUND;

        begin_cell(g, i);
        if (g->cols[i].right)
            pad(g->to, room);
        (void)escape_line(g->to, s, len);
        if (!g->cols[i].right && (!last || goes_on))
            pad(g->to, room);
        (void)fputs(goes_on ? g->glyphs->goes_on : last ? "" : " ", g->to);
        rest[i] = goes_on ? s + len + 1 : NULL;
        more |= goes_on;
    }
    end_line(g);
    return more;
}

static void title(FILE *to, const struct table_options *o)
{
    if (o->title[0] != '\0' && !o->tuples_only && o->format != TABLE_CSV)
        (void)fprintf(to, "%s\n", o->title);
}

static bool has_footer(const struct table_options *o)
{
    return o->footer && !o->tuples_only && o->format != TABLE_CSV;
}

static void footer(FILE *to, size_t n_rows)
{
    (void)fprintf(to, "(%zu row%s)\n", n_rows, n_rows == 1 ? "" : "s");
}

static void print_grid(const struct grid *g, struct mrd_rows *rows, const struct table_options *o)
{
    const char **rest = xcalloc(g->n + 1, sizeof *rest);

    if (!o->tuples_only)
        header(g);
    while (mrd_next(rows) == MRD_OK) {
        for (size_t i = 0; i < g->n; i++)
            rest[i] = value(rows, i, o);
        while (g->n != 0 && row_line(g, rest))
            ;
    }
    if (g->border == TABLE_BORDER_AROUND)
        rule(g, g->glyphs->bottom);
    if (has_footer(o))
        footer(g->to, mrd_count(rows));
    free(rest);
}

static void print_records(FILE *to, const struct column *cols, struct mrd_rows *rows,
                          const struct table_options *o)
{
    size_t n = mrd_columns(rows), n_rows = 0;
    int name_width = 0;

    for (size_t i = 0; i < n; i++) {
        int w = width_of(cols[i].name);

        name_width = w > name_width ? w : name_width;
    }
    while (mrd_next(rows) == MRD_OK) {
        (void)fprintf(to, "-[ RECORD %zu ]\n", ++n_rows);
        for (size_t i = 0; i < n; i++) {
            const char *s = value(rows, i, o);

            escape_text(to, cols[i].name);
            pad(to, name_width - width_of(cols[i].name));
            for (;;) {
                size_t len = strcspn(s, "\n");

                (void)fputs(" | ", to);
                (void)escape_line(to, s, len);
                (void)fputs(s[len] == '\n' ? "+\n" : "\n", to);
                if (s[len] == '\0')
                    break;
                s += len + 1;
                pad(to, name_width);
            }
        }
    }
    if (n_rows == 0 && has_footer(o))
        footer(to, 0);
}

static size_t grid_width(const struct grid *g)
{
    size_t width = g->border == TABLE_BORDER_AROUND ? 1 : 0;

    for (size_t i = 0; i < g->n; i++)
        width += (size_t)g->cols[i].width + (g->border == TABLE_BORDER_NONE ? 1 : 3);
    return width;
}

static void print_aligned(FILE *to, struct mrd_rows *rows, const struct table_options *o)
{
    struct column *cols = measure(rows, o);
    struct grid g = {to, cols, mrd_columns(rows), o->border, &glyphs[o->lines]};

    if (o->expanded == TABLE_EXPANDED_ON ||
        (o->expanded == TABLE_EXPANDED_AUTO && grid_width(&g) > o->screen_width))
        print_records(to, cols, rows, o);
    else
        print_grid(&g, rows, o);
    (void)fputc('\n', to);
    free(cols);
}

/* CSV and unaligned text on their way out. */
struct lines {
    FILE *to;
    bool csv;
    const char *between_fields, *between_lines;
    bool begun;
};

/* The last line ends with a newline, whatever stands between them: so each is ended by the next. */
static void begin_line(struct lines *l)
{
    if (l->begun)
        (void)fputs(l->between_lines, l->to);
    l->begun = true;
}

static void put_field(struct lines *l, size_t i, const char *s)
{
    if (i == 0)
        begin_line(l);
    else
        (void)fputs(l->between_fields, l->to);
    if (!l->csv || (strpbrk(s, "\"\n\r") == NULL && strstr(s, l->between_fields) == NULL &&
                    strcmp(s, "\\.") != 0)) {
        (void)fputs(s, l->to);
        return;
    }
    (void)fputc('"', l->to);
    for (; *s != '\0'; s++) {
        if (*s == '"')
            (void)fputc('"', l->to);
        (void)fputc(*s, l->to);
    }
    (void)fputc('"', l->to);
}

static void put_row(struct lines *l, struct mrd_rows *rows, const struct table_options *o)
{
    bool expanded = o->expanded == TABLE_EXPANDED_ON;

    if (mrd_columns(rows) == 0 || (expanded && l->begun && !l->csv))
        begin_line(l);
    for (size_t i = 0; i < mrd_columns(rows); i++) {
        if (expanded)
            put_field(l, 0, mrd_column_name(rows, i));
        put_field(l, expanded ? 1 : i, value(rows, i, o));
    }
}

/* One line a row, or a value, as they come. */
static enum mrd_status print_lines(struct lines *l, struct mrd_rows *rows,
                                   const struct table_options *o)
{
    bool expanded = o->expanded == TABLE_EXPANDED_ON;
    size_t n_rows = 0;
    enum mrd_status st;

    for (size_t i = 0; i < mrd_columns(rows) && !o->tuples_only && !expanded; i++)
        put_field(l, i, mrd_column_name(rows, i));
    for (; (st = mrd_next(rows)) == MRD_OK; n_rows++)
        put_row(l, rows, o);
    if (has_footer(o) && !expanded && st == MRD_DONE) {
        begin_line(l);
        footer(l->to, n_rows);
    } else if (l->begun) {
        (void)fputc('\n', l->to);
    }
    return st;
}

enum mrd_status table_print(FILE *to, struct mrd_rows *rows, const struct table_options *o)
{
    title(to, o);
    switch (o->format) {
    case TABLE_ALIGNED:
        print_aligned(to, rows, o);
        break;
    case TABLE_CSV:
        return print_lines(&(struct lines){to, true, o->csv_separator, "\n", false}, rows, o);
    case TABLE_UNALIGNED:
        return print_lines(
            &(struct lines){to, false, o->field_separator, o->record_separator, false}, rows, o);
    }
    return MRD_DONE;
}
