/*
 * past_reach.h - whether anything that some functions may reach has changed since a past catalog.
 *
 * A function whose body is a string binds its statements only when they run, apart from the
 * statement that calls it. So the answer comes from the words of such bodies, and errs towards yes.
 * Pure functions over snapshots.
 */
#ifndef MRD_SQL_BIND_PAST_REACH_H
#define MRD_SQL_BIND_PAST_REACH_H

#include "sql/catalog/names.h"

struct past_changes {
    bool code; /* a function, view or label was changed, or a name may mean another object */
    bool rows; /* a table has lost a column or rows, or the code reads the clock */
};

struct past_call {
    uint32_t function;
    bool by_name; /* so a rename counts as a replacement */
};

struct past_reach {
    const struct catalog *then, *now;
    const struct search_path *path; /* may be NULL */
    const struct past_call *calls;
    size_t n_calls;
};

/* Uses mem only during the call. */
struct past_changes past_reach_changes(const struct past_reach *reach, struct arena *mem);

/* Returns whether the view's query was replaced, or it has become a security barrier. */
bool view_showed_more(const struct view_def *then, const struct view_def *now);
/* Errs towards yes. A past read has the clock of its time, so a condition on it shows rows that
 * have run out since. */
bool sql_may_read_clock(const char *sql);

#endif
