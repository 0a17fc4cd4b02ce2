/* Q14: backfills that sort, with something happening between any two of their transactions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/rng.h"
#include "tests/unit/sql/sqltest.h"
#include "txn/jobs/job_scratch.h"

enum { ROWS = 21000 };

struct world {
    struct sqltest t;
    struct sqltest other; /* the writer's session and its output */
    struct rng rng;
    unsigned n_steps;
    long done;           /* the job's progress */
    unsigned n_setbacks; /* of the progress */
    uint64_t written_calls;
    void (*between)(struct world *w);
    bool has_acted;
};

static const char *run(struct world *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static const char *run(struct world *w, const char *format, ...)
{
    char sql[256];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(sql, sizeof sql, format, args);
    va_end(args);
    return sqltest_run(&w->other, w->other.s, sql);
}

/* Jobs get so little memory that they sort in several runs, or without a directory in rounds. */
static int set_up(void **state)
{
    static struct world w;
    struct sql_database_options opts = {.statement_memory = 2 * 1024 * 1024, .spill_dir = "."};
    struct sqltest *t = &w.t;

    w = (struct world){0};
    rng_seed(&w.rng, 5);
    sqltest_open(t);
    t->tags = false;
    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int, b int, tags int[])", "");
    expect(t,
           "INSERT INTO w SELECT g, g * 7919 % 21001, g % 100, ARRAY[g % 7, 10 + g % 11] "
           "FROM generate_series(1, 21000) g",
           "");
    session_close(t->s);
    sql_database_close(t->db);
    jobs_free(t->jobs);
    opts.space = t->space;
    opts.jobs = t->jobs =
        jobs_new(&(struct jobs_options){.space = t->space, .tt = t->tt, .node = 1});
    assert_int_equal(sql_database_open(&opts, &t->db, NULL), ST_OK);
    t->s = sqltest_session(t);
    w.other = (struct sqltest){.s = sqltest_session(t)};
    memspace_written.horizon = 0;
    *state = &w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    session_close(w->other.s);
    buf_fini(&w->other.out);
    sqltest_close(&w->t);
    return 0;
}

static bool is_writing(const struct world *w)
{
    return memspace_written.n_calls > w->written_calls;
}

static long last_job(struct world *w, const char *column)
{
    return strtol(
        run(w,
            "SELECT %s FROM meridian.jobs WHERE kind = 'index build' ORDER BY job_id DESC LIMIT 1",
            column),
        NULL, 10);
}

static void after_commit(void *arg)
{
    struct world *w = arg;
    long done = last_job(w, "CASE WHEN state = 'running' THEN done ELSE -1 END");

    if (done <= 0)
        return;
    w->n_steps++;
    w->n_setbacks += done < w->done;
    w->done = done;
    if (w->between != NULL)
        w->between(w);
}

static void build(struct world *w, const char *sql, void (*between)(struct world *w),
                  const char *want)
{
    w->between = between;
    w->has_acted = false;
    w->done = w->n_steps = w->n_setbacks = 0;
    w->written_calls = memspace_written.n_calls;
    memspace_after_commit(w->t.space, after_commit, w);
    expect(&w->t, sql, want);
    memspace_after_commit(w->t.space, NULL, NULL);
    assert_true(is_writing(w));
    expect(&w->t, "CHECK TABLE w", "");
}

/* Every kind of write, on rows whose entries are read, written or neither. `a` stays unique. */
static void write_rows(struct world *w)
{
    static int fresh = 100000;

    for (int i = 0; i < 4; i++) {
        int k = 1 + (int)rng_below(&w->rng, ROWS - 10);

        assert_string_equal(run(w, "DELETE FROM w WHERE k = %d", k), "");
        assert_string_equal(run(w, "UPDATE w SET a = %d WHERE k = %d", fresh++, k + 1), "");
        assert_string_equal(
            run(w, "UPDATE w SET b = b + 1, tags = tags[2:] || 99 WHERE k = %d", k + 2), "");
        assert_string_equal(run(w, "UPDATE w SET k = %d WHERE k = %d", -fresh++, k + 3), "");
        assert_string_equal(run(w, "UPDATE w SET a = NULL WHERE k = %d", k + 4), "");
        assert_string_equal(run(w, "UPDATE w SET a = -a WHERE k = %d", k + 5), "");
        assert_string_equal(run(w, "UPDATE w SET a = -a WHERE k = %d", k + 5), "");
        assert_string_equal(run(w, "INSERT INTO w VALUES (%d, %d, 1, '{1}')", k, fresh++), "");
    }
}

static void indexes_are_right_beside_writers(void **state)
{
    build(*state, "CREATE INDEX ON w (a DESC) INCLUDE (b)", write_rows, "");
    build(*state, "CREATE INDEX ON w ((a / 3)) WHERE b % 2 = 0", write_rows, "");
    build(*state, "CREATE INDEX ON w USING gin (tags)", write_rows, "");
}

static void unique_index_is_right_beside_writers(void **state)
{
    build(*state, "CREATE UNIQUE INDEX w_a ON w (a) INCLUDE (b)", write_rows, "");
}

/* Another row has that value, and its entry is among the last. */
static void take_a_late_key(struct world *w)
{
    if (is_writing(w) && !w->has_acted)
        assert_string_equal(run(w, "INSERT INTO w VALUES (-1, 20999)"), "");
    w->has_acted = is_writing(w);
}

static void drop_the_duplicate(struct world *w)
{
    if (is_writing(w))
        assert_string_equal(run(w, "DELETE FROM w WHERE k = -1"), "");
}

static void duplicates_are_found(void **state)
{
    static const char sql[] = "CREATE UNIQUE INDEX w_a ON w (a)";
    static const char refusal[] =
        "ERROR 23505 could not create unique index \"w_a\" Key (a)=(20999) is duplicated.";

    build(*state, sql, take_a_late_key, refusal);
    build(*state, sql, NULL, refusal);
    build(*state, sql, drop_the_duplicate, "");
}

static void progress_rises_to_the_number_of_rows(void **state)
{
    struct world *w = *state;

    build(w, "CREATE INDEX ON w (a)", NULL, "");
    assert_int_equal(w->n_setbacks, 0);
    assert_int_equal(last_job(w, "done"), ROWS);
    build(w, "CREATE INDEX ON w (a) WHERE b > 100", NULL, "");
    assert_int_equal(last_job(w, "done"), ROWS);
}

/* The task that continues has nothing but the job's row. */
static void replace_the_task(struct world *w)
{
    long id = last_job(w, "job_id");

    if (w->has_acted || w->done < ROWS * 6 / 10)
        return;
    w->has_acted = true;
    assert_string_equal(run(w, "PAUSE JOB %ld", id), "");
    assert_string_equal(run(w, "RESUME JOB %ld", id), "");
}

static void another_task_repeats_the_round(void **state)
{
    struct world *w = *state;

    build(w, "CREATE UNIQUE INDEX ON w (a)", replace_the_task, "");
    assert_int_equal(w->n_setbacks, 1);
    assert_int_equal(last_job(w, "done"), ROWS);
}

static void cancel_the_job(struct world *w)
{
    if (is_writing(w))
        assert_string_equal(run(w, "CANCEL JOB %ld", last_job(w, "job_id")), "");
}

static void cancelled_job_leaves_no_index(void **state)
{
    struct world *w = *state;

    build(w, "CREATE INDEX ON w (a)", cancel_the_job, "ERROR 57014 job 1 was cancelled");
    expect(&w->t, "SELECT index_name FROM meridian.indexes", "w_pkey");
}

/* Raises the horizon above all commits so far. */
static void collect(struct world *w)
{
    struct txn *t;
    tstamp ts;

    assert_int_equal(txn_begin(w->t.space, &(struct txn_options){0}, &t, NULL), ST_OK);
    assert_int_equal(txn_delete(t, bytes_str("\x7f"), NULL), ST_OK);
    assert_int_equal(txn_commit_wait(t, &ts, NULL), ST_OK);
    memspace_written.horizon = ts;
    txn_free(t);
}

static void collect_after_the_first_read(struct world *w)
{
    if (w->n_steps == 1)
        collect(w);
}

static void round_that_outlives_the_history_starts_over(void **state)
{
    struct world *w = *state;
    uint64_t refused = memspace_written.n_refused;

    build(w, "CREATE INDEX ON w (a)", collect_after_the_first_read, "");
    assert_int_equal(memspace_written.n_refused, refused + 1);
    build(w, "CREATE UNIQUE INDEX ON w (a)", collect, ""); /* no round ever succeeds */
    assert_int_equal(last_job(w, "done"), ROWS);
}

static void index_is_built_without_a_temporary_file(void **state)
{
    struct world *w = *state;

    jobs_set_spill_dir(w->t.jobs, NULL);
    build(w, "CREATE UNIQUE INDEX ON w (a)", write_rows, "");
    assert_int_equal(w->n_setbacks, 0);
    jobs_set_spill_dir(w->t.jobs, "/nonexistent");
    expect(&w->t, "CREATE INDEX ON w (b)", "");
    expect(&w->t, "CHECK TABLE w", "");
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(indexes_are_right_beside_writers),
        T(unique_index_is_right_beside_writers),
        T(duplicates_are_found),
        T(progress_rises_to_the_number_of_rows),
        T(another_task_repeats_the_round),
        T(cancelled_job_leaves_no_index),
        T(round_that_outlives_the_history_starts_over),
        T(index_is_built_without_a_temporary_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
