#include "sql/sysviews/history_tables.h"

#include <strings.h>

/* clang-format off */
#define SAMPLES(C)                                                                                 \
    C(time, TIMESTAMPTZ, STEP) C(node, INT8, KEY) C(interval_us, INT8, SUM)                        \
    C(statements, INT8, SUM) C(errors, INT8, SUM) C(retries, INT8, SUM) C(commits, INT8, SUM)      \
    C(lock_waits, INT8, SUM) C(cpu_us, INT8, SUM) C(log_syncs, INT8, SUM)                          \
    C(log_sync_us, INT8, SUM) C(statement_p50_us, INT8, MAX) C(statement_p99_us, INT8, MAX)        \
    C(commit_wait_p99_us, INT8, MAX) C(log_sync_p99_us, INT8, MAX) C(clock_bound_us, INT8, MAX)    \
    C(sessions, INT8, MAX) C(resident_bytes, INT8, MAX) C(disk_free_bytes, INT8, MIN)              \
    C(disk_size_bytes, INT8, MAX) C(cache_hits, INT8, SUM) C(cache_misses, INT8, SUM)              \
    C(cache_wait_p99_us, INT8, MAX) C(stream_lag_p99_us, INT8, MAX) C(watch_lag_us, INT8, MAX)     \
    C(watch_catch_up_lag_us, INT8, MAX) C(slot_lag_us, INT8, MAX) C(running_s, INT8, SUM)          \
    C(admission_s, INT8, SUM) C(lock_s, INT8, SUM) C(remote_s, INT8, SUM) C(leader_s, INT8, SUM)   \
    C(commit_s, INT8, SUM) C(round_trip_us, INT8, MAX)

#define TABLET_LOAD(C)                                                                             \
    C(time, TIMESTAMPTZ, STEP) C(node, INT8, KEY) C(tablet_id, INT8, KEY)                          \
    C(reads_per_s, INT8, MAX) C(writes_per_s, INT8, MAX)

#define EVENTS(C)                                                                                  \
    C(time, TIMESTAMPTZ, KEY) C(node, INT8, KEY) C(level, TEXT, KEY) C(event, TEXT, KEY)           \
    C(fields, TEXT, KEY) C(earliest, TIMESTAMPTZ, MIN) C(latest, TIMESTAMPTZ, MAX)

#define PROBLEMS(C)                                                                                \
    C(since, TIMESTAMPTZ, KEY) C(last_time, TIMESTAMPTZ, MAX) C(node, INT8, KEY)                   \
    C(reported_by, INT8, KEY) C(severity, TEXT, LAST) C(alert, TEXT, KEY) C(subject, TEXT, KEY)    \
    C(summary, TEXT, LAST) C(action, TEXT, LAST)

#define OF_A_ROLE(C)                                                                               \
    C(first_time, TIMESTAMPTZ, MIN) C(last_time, TIMESTAMPTZ, MAX) C(user_id, INT8, KEY)           \
    C(user_name, TEXT, KEY) C(database_name, TEXT, KEY)

#define STATEMENTS(C)                                                                              \
    OF_A_ROLE(C) C(fingerprint, TEXT, KEY) C(statement, TEXT, LAST) C(calls, INT8, SUM)            \
    C(rows, INT8, SUM) C(errors, INT8, SUM) C(retries, INT8, SUM) C(total_us, INT8, SUM)           \
    C(worst_p99_us, INT8, MAX) C(planning_us, INT8, SUM) C(execution_us, INT8, SUM)                \
    C(admission_us, INT8, SUM) C(lock_us, INT8, SUM) C(remote_us, INT8, SUM)                       \
    C(replication_us, INT8, SUM) C(commit_wait_us, INT8, SUM)

#define WAITS(C)                                                                                   \
    OF_A_ROLE(C) C(application_name, TEXT, KEY) C(node, INT8, KEY) C(wait, TEXT, KEY)              \
    C(statement, TEXT, KEY) C(seconds, INT8, SUM) C(longest_us, INT8, MAX)                         \
    C(table_name, TEXT, KEY) C(blocker_session, INT8, KEY) C(blocker_user, TEXT, KEY)              \
    C(blocker_state, TEXT, LAST) C(blocker_statement, TEXT, LAST)
/* clang-format on */

#define COLUMN(name, type, rule) {#name, TYPE_##type},
#define RULE(name, type, rule)   RULE_##rule,
#define COLUMNS(list)            ((const struct virtual_column[]){list(COLUMN)})
#define TABLE(table_name, list)                                          \
    .view = {.name = (table_name),                                       \
             .columns = COLUMNS(list),                                   \
             .n_columns = sizeof COLUMNS(list) / sizeof *COLUMNS(list)}, \
    .rules = (const enum history_rule[])                                 \
    {                                                                    \
        list(RULE)                                                       \
    }

const struct history_table history_tables[HISTORY_KINDS] = {
    {HISTORY_OF_SAMPLES, TABLE("samples", SAMPLES)},
    {HISTORY_OF_TABLET_LOAD, TABLE("tablet_load", TABLET_LOAD)},
    {HISTORY_OF_EVENTS, TABLE("events", EVENTS)},
    {HISTORY_OF_PROBLEMS, TABLE("problems", PROBLEMS)},
    {HISTORY_OF_STATEMENTS, TABLE("statements", STATEMENTS), .belongs_to_roles = true},
    {HISTORY_OF_WAITS, TABLE("waits", WAITS), .belongs_to_roles = true},
};

const struct history_table *history_table_find(const char *name, struct err *err)
{
    for (size_t i = 0; i < HISTORY_KINDS; i++)
        if (strcasecmp(history_tables[i].view.name, name) == 0)
            return &history_tables[i];
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "the history has no such table");
    if (err != NULL)
        (void)err_hint(err, "Use samples, tablet_load, events, problems, statements or waits.");
    return NULL;
}
