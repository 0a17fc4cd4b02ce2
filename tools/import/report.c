#include "tools/import/report.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "tools/import/journal.h"
#include "tools/import/text.h"
#include "tools/import/trust.h"
#include "tools/import/verify.h"

enum { REJECTS_SHOWN = 10 };

/* Names come from the source. A line break in one would end a comment of the script. */
void report_line(FILE *to, const char *fmt, ...)
{
    struct buf line = {0};
    va_list args;
    char *text;
    int len;

    va_start(args, fmt);
    len = vasprintf(&text, fmt, args);
    va_end(args);
    ASSERT(len >= 0);
    text_put_printable(&line, text);
    (void)fprintf(to, "%s\n", text_of(&line));
    (void)fflush(to);
    buf_fini(&line);
    free(text);
}

void report_schema(const struct import_plan *p)
{
    if (strcmp(p->options->schema, "public") != 0)
        (void)printf("CREATE SCHEMA IF NOT EXISTS %s;\n\n", p->sql_schema);
    for (size_t i = 0; i < p->tables.n; i++) {
        const struct target_table *t = p->tables.items[i];

        (void)fputs(t->create_sql, stdout);
        for (size_t k = 0; k < t->foreign_keys.n; k++)
            report_line(stdout, "-- after the load: %s;", t->foreign_keys.items[k].add_sql);
        (void)putchar('\n');
    }
    for (size_t i = 0; i < p->notes.n; i++)
        report_line(stdout, "-- note: %s", p->notes.items[i]);
}

void report_notes(const struct import_plan *p, size_t *io_n_printed)
{
    while (*io_n_printed < p->notes.n)
        report_line(stdout, "note: %s", p->notes.items[(*io_n_printed)++]);
    (void)fflush(stdout);
}

static void print_conversions(const struct target_table *t)
{
    for (size_t i = 0; i < t->n_columns; i++)
        for (enum rule rule = RULE_NONE + 1; rule < N_RULES; rule++)
            if (t->columns[i].n_converted[rule] > 0)
                report_line(stdout, "note: table %s: column %s: %s: %" PRId64, t->name,
                            t->columns[i].name, rule_description(rule),
                            (int64_t)t->columns[i].n_converted[rule]);
}

struct rejects {
    const struct import_plan *plan;
    const struct target_table *table;
};

static enum status print_rejects(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct rejects *r = arg;
    struct mrd_rows *rows;
    enum status st = journal_query_rejects(c, r->plan, r->table, REJECTS_SHOWN, &rows, err);

    while (st == ST_OK && mrd_next(rows) == MRD_OK) {
        char line[32] = "";

        if (!mrd_is_null(rows, 3))
            (void)snprintf(line, sizeof line, " (line %" PRId64 ")", mrd_get_int64(rows, 3));
        report_line(stdout, "rejected: %s: table %s, row %" PRId64 "%s: %s", mrd_get_text(rows, 0),
                    mrd_get_text(rows, 1), mrd_get_int64(rows, 2), line, mrd_get_text(rows, 4));
    }
    mrd_rows_close(rows);
    return st;
}

static void print_totals(const struct import_plan *p)
{
    int width = (int)strlen("table");

    for (size_t i = 0; i < p->tables.n; i++)
        if ((int)strlen(p->tables.items[i]->name) > width)
            width = (int)strlen(p->tables.items[i]->name);
    report_line(stdout, "%-*s %12s %9s %12s  %-16s  %s", width, "table", "source rows", "rejected",
                "table rows", "checksum", "result");
    for (size_t i = 0; i < p->tables.n; i++) {
        const struct target_table *t = p->tables.items[i];

        report_line(stdout, "%-*s %12" PRId64 " %9" PRId64 " %12" PRId64 "  %016" PRIx64 "  %s",
                    width, t->name, t->n_loaded + t->n_rejected, t->n_rejected, t->n_found,
                    t->found_checksum,
                    verify_matches(t)           ? "verified"
                    : t->n_found != t->n_loaded ? "ROW COUNT DIFFERS"
                                                : "CHECKSUM DIFFERS");
    }
}

enum status report_result(struct mrd_conn *c, const struct import_plan *p, struct err *err)
{
    int64_t n_rejected = 0;

    for (size_t i = 0; i < p->tables.n; i++)
        print_conversions(p->tables.items[i]);
    for (size_t i = 0; i < p->tables.n; i++) {
        struct rejects r = {p, p->tables.items[i]};

        n_rejected += r.table->n_rejected;
        if (r.table->n_rejected > 0 && trust_read(c, p, r.table, print_rejects, &r, err) != ST_OK)
            return err->st;
    }
    print_totals(p);
    if (n_rejected > 0)
        report_line(stdout, "Rejected rows: %" PRId64 ". They are in %s." JOURNAL_REJECTS ".",
                    n_rejected, p->options->schema);
    return ST_OK;
}

void report_error(const struct err *err)
{
    (void)fflush(stdout);
    report_line(stderr, "meridian import: %s%s%s", err->context,
                err->context[0] != '\0' ? ": " : "", err->msg);
    if (err->detail[0] != '\0')
        report_line(stderr, "DETAIL:  %s", err->detail);
    if (err->hint[0] != '\0')
        report_line(stderr, "HINT:  %s", err->hint);
}
