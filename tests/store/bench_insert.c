/*
 * bench_insert DIR [MEGABYTES] - one thread inserts rows of 1 KB in the order of their keys into an empty engine, and makes them durable.
 *
 * No copy of a tablet can be faster: the figure to compare tests/chaos/placement.tcl copy with.
 */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/keycodec.h"
#include "base/rng.h"
#include "base/units.h"
#include "storage/engine/engine.h"

enum { ROW_BYTES = 1024, WORD_BYTES = 32, BATCH = 250, CACHE_BYTES = 256 << 20 };

/* As repeat(md5(...), 32). */
static void make_value(struct rng *rng, char out[static ROW_BYTES])
{
    for (size_t i = 0; i < WORD_BYTES; i++)
        out[i] = "0123456789abcdef"[rng_below(rng, 16)];
    for (size_t i = WORD_BYTES; i < ROW_BYTES; i += WORD_BYTES)
        memcpy(out + i, out, WORD_BYTES);
}

static enum status insert_batch(struct engine *e, int64_t first, struct rng *rng, struct err *err)
{
    static const uint8_t version[ENGINE_VERSION];
    struct engine_txn *x = NULL;
    struct buf key = {0};
    char value[ROW_BYTES];
    enum status st;

    TRY(engine_begin(e, &x, err));
    for (int64_t i = first; i < first + BATCH; i++) {
        buf_reset(&key);
        key_put_id(&key, 1);
        key_put_int(&key, i, KEY_ASC);
        buf_put(&key, version, sizeof version);
        make_value(rng, value);
        TRY(engine_put(x, ENGINE_DATA, buf_bytes(&key), bytes_of(value, sizeof value), err));
    }
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
out:
    engine_abort(x);
    buf_fini(&key);
    return st;
}

static enum status measure(const char *dir, int64_t n_rows, struct err *err)
{
    struct engine_options opts = {.dir = dir, .cache_bytes = CACHE_BYTES};
    struct engine *e = NULL;
    struct rng rng;
    int64_t began;
    double took_s;
    enum status st;

    rng_seed(&rng, 1);
    TRY(engine_wt_open(&opts, &e, err));
    began = mono_now();
    for (int64_t i = 0; i < n_rows; i += BATCH)
        TRY(insert_batch(e, i, &rng, err));
    TRY(engine_checkpoint(e, err));
    took_s = (double)(mono_now() - began) / NS_PER_S;
    (void)printf("%lld rows in %.1f s: %.1f MB/s\n", (long long)n_rows, took_s,
                 (double)n_rows * ROW_BYTES / 1e6 / took_s);
out:
    engine_close(e);
    return st;
}

int main(int argc, char **argv)
{
    int64_t mb = 500;
    struct err err;

    if (argc < 2 || argc > 3 ||
        (argc == 3 && units_number("MEGABYTES", argv[2], 1, 100000, &mb, NULL) != ST_OK)) {
        (void)fputs("usage: bench_insert DIR [MEGABYTES]\n", stderr);
        return 64;
    }
    if (measure(argv[1], 1000 * mb, &err) == ST_OK)
        return 0;
    (void)fprintf(stderr, "bench_insert: %s\n", err.msg);
    return 1;
}
