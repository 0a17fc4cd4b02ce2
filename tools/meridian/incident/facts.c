#include "tools/meridian/incident/facts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/text.h"

enum { CRASH_LEAD_S = 7 };

static void note_warning(void *arg, const struct mrd_error *notice)
{
    const char *text = notice->message; /* the queries repeat their warnings */
    struct facts *f = arg;

    for (size_t i = 0; i < f->n_warnings; i++)
        if (strcmp(f->warnings[i], text) == 0)
            return;
    ARENA_RESERVE(&f->mem, f->warnings, f->n_warnings, f->cap_warnings, 8);
    f->warnings[f->n_warnings++] = arena_strdup(&f->mem, text);
}

static const char *value_of(struct mrd_rows *rows, size_t column, struct arena *mem)
{
    if (mrd_is_null(rows, column))
        return "";
    if (mrd_column_type(rows, column) == MRD_TIMESTAMP)
        return arena_printf(mem, "%" PRId64, mrd_get_timestamp(rows, column));
    return arena_strdup(mem, mrd_get_text(rows, column));
}

static void take_rows(struct mrd_rows *rows, struct arena *mem, struct fact_table *out)
{
    out->n_columns = mrd_columns(rows);
    out->columns = arena_alloc(mem, out->n_columns * sizeof *out->columns);
    for (size_t i = 0; i < out->n_columns; i++)
        out->columns[i] = arena_strdup(mem, mrd_column_name(rows, i));
    out->rows = arena_alloc(mem, (mrd_count(rows) + 1) * sizeof *out->rows);
    while (mrd_next(rows) == MRD_OK) {
        const char **values = arena_alloc(mem, out->n_columns * sizeof *values);

        for (size_t i = 0; i < out->n_columns; i++)
            values[i] = value_of(rows, i, mem);
        out->rows[out->n++] = (struct fact){out, values};
    }
}

static const char *literal_of(int64_t us, struct arena *mem)
{
    return arena_printf(mem, "'%s.%06" PRId64 "+00'", format_time(us, "%F %T", mem),
                        us % SECONDS(1));
}

static bool load(struct facts *f, struct mrd_conn *conn, const char *name, int64_t from_us,
                 int64_t to_us, struct fact_table *out)
{
    const char *query = arena_printf(&f->mem, "SHOW HISTORY %s FROM %s TO %s", name,
                                     literal_of(from_us, &f->mem), literal_of(to_us, &f->mem));
    struct mrd_rows *rows = NULL;

    out->rows = arena_alloc(&f->mem, sizeof *out->rows);
    if (mrd_query(conn, query, &rows) == MRD_OK)
        take_rows(rows, &f->mem, out);
    else if (strcmp(mrd_error(conn)->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0)
        f->is_restricted = true;
    else
        return false;
    mrd_rows_close(rows);
    return true;
}

/* A crash or a pause is dated at the node's last record, which may be just before the range. */
static bool load_events(struct facts *f, struct mrd_conn *conn)
{
    int64_t from_us = f->from_us > SECONDS(CRASH_LEAD_S) ? f->from_us - SECONDS(CRASH_LEAD_S) : 0;
    size_t n = 0;

    if (!load(f, conn, "events", from_us, f->to_us, &f->events))
        return false;
    FACT_EACH (e, &f->events)
        if (fact_number(e, "time") > f->from_us || fact_is(e, "event", "node.crashed") ||
            fact_is(e, "event", "node.paused"))
            f->events.rows[n++] = *e;
    f->events.n = n;
    return true;
}

bool facts_load(struct facts *f, struct mrd_conn *conn)
{
    int64_t earlier_us = f->from_us > SECONDS(3600) ? f->from_us - SECONDS(3600) : 0;

    mrd_on_notice(conn, note_warning, f);
    return load(f, conn, "samples", f->from_us, f->to_us, &f->samples) && load_events(f, conn) &&
           load(f, conn, "problems", f->from_us, f->to_us, &f->problems) &&
           load(f, conn, "statements", f->from_us, f->to_us, &f->statements) &&
           load(f, conn, "waits", f->from_us, f->to_us, &f->waits) &&
           load(f, conn, "samples", earlier_us, f->from_us, &f->before.samples) &&
           load(f, conn, "statements", earlier_us, f->from_us, &f->before.statements) &&
           load(f, conn, "waits", earlier_us, f->from_us, &f->before.waits);
}

const char *fact_text(const struct fact *row, const char *column)
{
    for (size_t i = 0; i < row->table->n_columns; i++)
        if (strcmp(row->table->columns[i], column) == 0)
            return row->values[i];
    return "";
}

int64_t fact_number(const struct fact *row, const char *column)
{
    const char *text = fact_text(row, column);

    return text[0] != '\0' ? strtoll(text, NULL, 10) : -1;
}

bool fact_is(const struct fact *row, const char *column, const char *text)
{
    return strcmp(fact_text(row, column), text) == 0;
}

bool facts_agree(const struct fact *a, const struct fact *b, const char *column)
{
    return fact_is(a, column, fact_text(b, column));
}

/* A quoted value has no quotes of its own, but it may have blanks, or have been cut. */
const char *fact_field(const struct fact *event, const char *name, struct arena *mem)
{
    for (const char *at = fact_text(event, "fields"); *at != '\0'; at += strspn(at, "\" ")) {
        size_t name_len = strcspn(at, "=");
        const char *value = at + name_len + (at[name_len] == '=');
        bool is_quoted = *value == '"';
        size_t len = strcspn(value + is_quoted, is_quoted ? "\"" : " ");

        if (bytes_eq(bytes_of(at, name_len), bytes_str(name)))
            return arena_strndup(mem, value + is_quoted, len);
        at = value + is_quoted + len;
    }
    return "";
}

bool statement_is_change(const char *text)
{
    return text_in_list(bytes_of(text, strcspn(text, " ")),
                        "alter create drop grant reassign refresh reindex restore revoke truncate");
}

const char *format_time(int64_t us, const char *format, struct arena *mem)
{
    time_t seconds = us / SECONDS(1);
    char text[64] = "";
    struct tm parts;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    if (gmtime_r(&seconds, &parts) != NULL)
        (void)strftime(text, sizeof text, format, &parts); /* it fits */
#pragma GCC diagnostic pop
    return arena_strdup(mem, text);
}

const char *format_duration(double us, struct arena *mem)
{
    static const struct {
        double from_us, size_us;
        const char *name;
    } units[] = {{7.2e9, 3.6e9, "h"}, {1.2e8, 6e7, "min"}, {999.5e3, 1e6, "s"}, {999.5, 1e3, "ms"}};

    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (us >= units[i].from_us)
            return arena_printf(mem, us / units[i].size_us < 100 ? "%.3g %s" : "%.0f %s",
                                us / units[i].size_us, units[i].name);
    return us < 0 ? "\u2013" : us == 0 ? "0" : arena_printf(mem, "%.0f \u00b5s", us);
}
