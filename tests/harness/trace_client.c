/*
 * Sends a statement in each of libmeridian's ways under one trace context, and then some that must
 * not have it. Prints "ok".
 *
 * usage: trace_client URL TRACEPARENT
 */
#include <stdio.h>
#include <stdlib.h>

#include "meridian.h"

static void expect(struct mrd_conn *c, enum mrd_status st, enum mrd_status wanted)
{
    if (st == wanted)
        return;
    (void)fprintf(stderr, "status %d: %s\n", (int)st, c != NULL ? mrd_error(c)->message : "");
    exit(1);
}

static void run_prepared(struct mrd_conn *c, const char *sql, const struct mrd_value *values,
                         size_t n)
{
    struct mrd_stmt *s;

    expect(c, mrd_prepare(c, sql, &s), MRD_OK);
    expect(c, mrd_stmt_run(s, values, n, NULL), MRD_OK);
    mrd_stmt_close(s);
}

static void run_pipelined(struct mrd_conn *c)
{
    const struct mrd_value one = mrd_int64(1);
    struct mrd_rows *rows;
    struct mrd_stmt *s;

    expect(c, mrd_prepare(c, "SELECT $1::int AS pipelined", &s), MRD_OK);
    for (int i = 0; i < 2; i++)
        expect(c, mrd_stmt_send(s, &one, 1), MRD_OK);
    for (int i = 0; i < 2; i++) {
        expect(c, mrd_receive(c, -1, &rows), MRD_OK);
        mrd_rows_close(rows);
    }
    mrd_stmt_close(s);
}

static bool discard(void *arg, const char *data, size_t len)
{
    (void)arg, (void)data, (void)len;
    return true;
}

static void run_all(struct mrd_conn *c)
{
    const struct mrd_value values[] = {mrd_bytes("secret", 6), mrd_int64(180)};

    expect(c, mrd_run(c, "SELECT 1 AS text -- a comment", NULL), MRD_OK);
    expect(c, mrd_run_values(c, "SELECT $1::int AS with_values", values + 1, 1, NULL), MRD_OK);
    run_prepared(c, "SELECT 1 AS prepared", NULL, 0);
    run_prepared(c, "UPDATE t SET v = $1 WHERE k = $2", values, 2);
    run_pipelined(c);
    expect(c, mrd_copy(c, "COPY (SELECT 1) TO STDOUT", &(struct mrd_copy){.write = discard}, NULL),
           MRD_OK);
}

int main(int argc, char **argv)
{
    struct mrd_error err;
    struct mrd_pool *pool;
    struct mrd_conn *c;

    if (argc != 3)
        return 2;
    expect(NULL, mrd_pool_open(argv[1], &pool, &err), MRD_OK);
    expect(NULL, mrd_pool_acquire(pool, NULL, NULL, 0, &c, &err), MRD_OK);
    expect(c, mrd_trace(c, argv[2]), MRD_OK);
    run_all(c);
    expect(c, mrd_trace(c, NULL), MRD_OK);
    run_prepared(c, "SELECT 1 AS ended", NULL, 0);
    expect(c, mrd_trace(c, argv[2]), MRD_OK);
    expect(c, mrd_trace(c, "00-0-0-01"), MRD_MISUSE);
    run_prepared(c, "SELECT 1 AS refused", NULL, 0);
    expect(c, mrd_trace(c, argv[2]), MRD_OK);
    mrd_pool_release(c);
    expect(NULL, mrd_pool_acquire(pool, NULL, NULL, 0, &c, &err), MRD_OK);
    run_prepared(c, "SELECT 1 AS released", NULL, 0);
    mrd_pool_release(c);
    mrd_pool_close(pool);
    return puts("ok") < 0;
}
