/*
 * facts.h - the rows of SHOW HISTORY for an incident, and for the hour before it.
 *
 * Times are microseconds since 1970. Everything is allocated in the facts' arena.
 */
#ifndef MRD_TOOLS_MERIDIAN_INCIDENT_FACTS_H
#define MRD_TOOLS_MERIDIAN_INCIDENT_FACTS_H

#include "base/arena.h"
#include "tools/client/meridian.h"

#define SECONDS(n) ((n)*INT64_C(1000000))

struct fact_table {
    const char **columns;
    size_t n_columns;
    struct fact *rows; /* by their first column, a time */
    size_t n;
};

struct fact {
    const struct fact_table *table;
    const char **values;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): `row` is declared here */
#define FACT_EACH(row, table) \
    for (const struct fact *row = (table)->rows; row != (table)->rows + (table)->n; row++)
/* NOLINTEND(bugprone-macro-parentheses) */

struct facts {
    struct arena mem;
    int64_t from_us, to_us;
    struct fact_table samples, events, problems, statements, waits;
    struct {
        struct fact_table samples, statements, waits;
    } before;
    bool is_restricted; /* the role may see only its own statements and waits */
    const char **warnings;
    size_t n_warnings, cap_warnings;
};

/* Fills the tables for f->from_us to f->to_us. After a failure, mrd_error() has the reason. */
bool facts_load(struct facts *f, struct mrd_conn *conn);

/* Null becomes "" and -1. A time is a number. */
const char *fact_text(const struct fact *row, const char *column);
int64_t fact_number(const struct fact *row, const char *column);
bool fact_is(const struct fact *row, const char *column, const char *text);
/* Returns whether two rows have the same value in the column. */
bool facts_agree(const struct fact *a, const struct fact *b, const char *column);
/* Returns the value of a field of an event, without its quotes, or "". */
const char *fact_field(const struct fact *event, const char *name, struct arena *mem);

/* Returns whether the text of a statement changes the schema, roles or the cluster. */
bool statement_is_change(const char *text);

/* For display. `format` is that of strftime(); times are in UTC. */
const char *format_time(int64_t us, const char *format, struct arena *mem);
const char *format_duration(double us, struct arena *mem);

#endif
