#include "tools/placement/drill.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/units.h"
#include "meridian.h"
#include "placement/core/drill.h"
#include "placement/core/drill_part.h"
#include "tools/placement/json.h"

enum placement_exit placement_drill_check(const struct world *w)
{
    struct drill d;
    struct err err;

    if (drill_parse(w->drill.kill, w->drill.length, w->drill.abort_if, &d, &err) == ST_OK)
        return PLACEMENT_OK;
    world_complain(w, &err);
    return PLACEMENT_USAGE;
}

/* The report: rows of a name and a value */

/* NULL: it has no such row. */
static const char *text_of(struct mrd_rows *report, const char *name)
{
    mrd_rewind(report);
    while (mrd_next(report) == MRD_OK)
        if (strcmp(mrd_get_text(report, 0), name) == 0)
            return mrd_get_text(report, 1);
    return NULL;
}

/* -1: it is none. */
static int64_t as_number(const char *text)
{
    int64_t n;

    return text != NULL && units_number("", text, 0, INT64_MAX, &n, NULL) == ST_OK ? n : -1;
}

static int64_t of_phase(struct mrd_rows *report, const char *phase, const char *what)
{
    char name[32];

    (void)snprintf(name, sizeof name, "%s_%s", phase, what);
    return as_number(text_of(report, name));
}

static void print_time(int width, int64_t us)
{
    struct buf text = {0};

    drill_print_time(us * NS_PER_US, &text);
    (void)printf("%*.*s", width, (int)text.len, (const char *)text.ptr);
    buf_fini(&text);
}

static void print_fact(struct mrd_rows *report, const char *title, const char *name)
{
    int64_t us = as_number(text_of(report, name));

    (void)printf("%-42s", title);
    if (us < 0)
        (void)printf("%8s", "not seen");
    else
        print_time(8, us);
    (void)putchar('\n');
}

static void print_clients(struct mrd_rows *report)
{
    static const char *const phases[] = {"before", "cut", "after"};

    (void)printf("\n%-8s%10s%8s%10s%10s%10s\n", "clients", "requests", "errors", "p50", "p99",
                 "longest");
    for (size_t i = 0; i < sizeof phases / sizeof *phases; i++) {
        int64_t n = of_phase(report, phases[i], "requests");

        if (n < 0)
            continue;
        (void)printf("%-8s%10" PRId64 "%8" PRId64, phases[i], n,
                     of_phase(report, phases[i], "errors"));
        if (n > 0) {
            print_time(10, of_phase(report, phases[i], "p50_us"));
            print_time(10, of_phase(report, phases[i], "p99_us"));
            print_time(10, of_phase(report, phases[i], "longest_us"));
        }
        (void)putchar('\n');
    }
}

static void print_report(struct mrd_rows *report)
{
    (void)printf("\nDrill: kill %s", text_of(report, "kill"));
    (void)printf(" (nodes %s)", text_of(report, "nodes"));
    (void)printf(", abort if %s\n", text_of(report, "abort_if"));
    print_clients(report);
    (void)putchar('\n');
    if (text_of(report, "cut_us") != NULL) {
        print_fact(report, "The nodes were cut off for", "cut_us");
        print_fact(report, "All tablets had a leader again after", "failover_us");
        print_fact(report, "Once restored, replicas caught up after", "recovery_us");
        (void)printf("%-42s%8s\n\n", "Sessions that ended with those nodes",
                     text_of(report, "sessions_ended"));
    }
    (void)printf("Outcome: %s", text_of(report, "outcome"));
    if (text_of(report, "reason") != NULL)
        (void)printf(": %s", text_of(report, "reason"));
    (void)puts(".");
}

static void json_report(struct mrd_rows *report)
{
    struct json j = {0};

    json_open(&j, NULL, '{');
    mrd_rewind(report);
    while (mrd_next(report) == MRD_OK) {
        const char *name = mrd_get_text(report, 0), *value = mrd_get_text(report, 1);

        if (as_number(value) >= 0 && strcmp(name, "nodes") != 0) /* a list, also of one */
            json_number(&j, name, as_number(value));
        else
            json_text(&j, name, value);
    }
    json_close(&j, '}');
}

static enum placement_exit show_report(struct world *w)
{
    struct mrd_rows *report;
    enum placement_exit rc;
    const char *outcome;

    if (mrd_query(w->conn, "SHOW CLUSTER drill", &report) != MRD_OK)
        return world_no_answer(mrd_error(w->conn)->message);
    outcome = text_of(report, "outcome");
    if (outcome == NULL) {
        mrd_rows_close(report);
        return world_no_answer(
            "the node that has the report is unreachable; the report is also in its log");
    }
    rc = strcmp(outcome, "passed") == 0    ? PLACEMENT_OK
         : strcmp(outcome, "aborted") == 0 ? PLACEMENT_ABORTED
                                           : PLACEMENT_UNDONE;
    if (w->json)
        json_report(report);
    else
        print_report(report);
    mrd_rows_close(report);
    return rc;
}

/* The statement */

static struct mrd_cancel *running; /* for the signal handler, which takes no argument */

static void on_signal(int signal)
{
    (void)signal;
    mrd_cancel_now(running);
}

static void on_progress(void *arg, const struct mrd_error *notice)
{
    (void)arg;
    (void)puts(notice->message);
    (void)fflush(stdout);
}

static void put_clause(struct mrd_conn *c, const char *words, const char *text, struct buf *out)
{
    char *literal = text == NULL ? NULL : mrd_quote(c, text);

    if (literal != NULL)
        buf_printf(out, " %s %s", words, literal);
    free(literal);
}

/* The first Ctrl-C cancels it. A second one ends the tool, which the servers take for the same. */
static enum mrd_status run(struct world *w)
{
    struct sigaction cancel = {.sa_handler = on_signal, .sa_flags = SA_RESETHAND}, was;
    struct buf sql = {0};
    enum mrd_status st;

    buf_printf(&sql, "ALTER CLUSTER DRILL");
    put_clause(w->conn, "KILL", w->drill.kill, &sql);
    put_clause(w->conn, "FOR", w->drill.length, &sql);
    put_clause(w->conn, "ABORT IF", w->drill.abort_if, &sql);
    buf_put_u8(&sql, 0);
    if (!w->json)
        mrd_on_notice(w->conn, on_progress, NULL);
    running = mrd_cancel_new(w->conn);
    (void)sigaction(SIGINT, &cancel, &was); /* cannot fail for this signal, as below */
    st = mrd_run(w->conn, (const char *)sql.ptr, NULL);
    (void)sigaction(SIGINT, &was, NULL);
    mrd_cancel_free(running);
    buf_fini(&sql);
    return st;
}

enum placement_exit placement_drill(struct world *w)
{
    enum mrd_status st = run(w);
    const struct mrd_error *e = mrd_error(w->conn);

    if (st == MRD_OK || strcmp(e->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        return show_report(w);
    if (st != MRD_ERROR) {
        (void)world_no_answer(e->message);
        (void)fprintf(stderr, "The nodes restore their links automatically after %d s.\n",
                      DRILL_HOLD_MS / 1000);
        return PLACEMENT_NO_ANSWER;
    }
    (void)fprintf(stderr, "meridian placement: %s\n", e->message);
    if (*e->detail != '\0')
        (void)fprintf(stderr, "%s\n", e->detail);
    if (*e->hint != '\0')
        (void)fprintf(stderr, "%s\n", e->hint);
    return PLACEMENT_BROKEN;
}
