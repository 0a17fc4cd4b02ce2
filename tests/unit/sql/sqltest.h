/*
 * sqltest.h - SQL in, text out: a session on memspace for unit tests.
 *
 * expect() runs a text and compares all that came out: one line a row, columns joined by '|', NULL as ~,
 * then the tag; notices as "NOTICE: ..." (not those of a job's progress, which come where the machine is slow); an error
 * as "ERROR sqlstate message [position] detail".
 */
#ifndef MRD_TESTS_SQLTEST_H
#define MRD_TESTS_SQLTEST_H

#include "placement/core/topology.h"
#include "sql/database/database.h"
#include "tests/unit/sql/memspace.h"
#include "txn/jobs/jobs.h"

struct sqltest {
    struct txn_space *space;
    struct tt *tt;
    struct jobs *jobs; /* without a thread: who waits for a job runs it */
    struct sql_database *db;
    struct session *s;
    struct session *running; /* whose rows come in */
    struct topology_source topology;
    const char *nodes; /* as a file of placement/core/topology.h; NULL: there are none */
    struct buf out;
    bool tags; /* off: rows only */
};

void sqltest_open(struct sqltest *t);
void sqltest_close(struct sqltest *t);
/* The same for cmocka: *state is the struct. */
int sqltest_set_up(void **state);
int sqltest_tear_down(void **state);
void sqltest_restart(struct sqltest *t); /* another server on the same rows */
/* Another session of the same database. */
struct session *sqltest_session(struct sqltest *t);
struct session *sqltest_session_of(struct sqltest *t, const char *user); /* trusted */
/* Runs and returns what came out, without the last line end; good until the next call. */
const char *sqltest_run(struct sqltest *t, struct session *s, const char *sql);
const struct sql_sink *sqltest_sink(struct sqltest *t, struct sql_sink *sink);

void sqltest_expect(struct sqltest *t, struct session *s, const char *sql, const char *want,
                    const char *file, int line);
#define expect(t, sql, want) sqltest_expect((t), (t)->s, (sql), (want), __FILE__, __LINE__)
#define expect_in(t, session, sql, want) \
    sqltest_expect((t), (session), (sql), (want), __FILE__, __LINE__)
/* Rows only, without the tag. */
#define expect_rows(t, sql, want)                                       \
    do {                                                                \
        (t)->tags = false;                                              \
        sqltest_expect((t), (t)->s, (sql), (want), __FILE__, __LINE__); \
        (t)->tags = true;                                               \
    } while (0)

#endif
