/*
 * alter_rows DIR OLD NEW [KEY_FILE] - replaces text in a stopped node's rows, bypassing its log.
 *
 * The two texts have the same length. Prints the number of versions that it changed.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/keyring.h"
#include "storage/engine/engine.h"

static enum status alter(struct engine *e, struct bytes old, const char *text, unsigned *out_n,
                         struct err *err)
{
    struct engine_cursor *c = NULL;
    struct engine_txn *x = NULL;
    struct buf value = {0};
    enum status st;

    TRY(engine_begin(e, &x, err));
    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    for (st = engine_seek(c, bytes_str("\x01"), err); st == ST_OK; st = engine_next(c, err)) {
        uint8_t *at;

        buf_assign(&value, engine_value(c));
        at = value.len > 0 ? memmem(value.ptr, value.len, old.ptr, old.len) : NULL;
        if (at == NULL)
            continue;
        memcpy(at, text, old.len);
        TRY(engine_put(x, ENGINE_DATA, engine_key(c), buf_bytes(&value), err));
        ++*out_n;
    }
    if (st == ST_NOTFOUND) {
        st = engine_commit(x, ENGINE_NOSYNC, err);
        x = NULL;
    }
out:
    engine_cursor_close(c);
    engine_abort(x);
    buf_fini(&value);
    return st;
}

int main(int argc, char **argv)
{
    struct engine *e = NULL;
    struct keyring keys;
    struct err err;
    unsigned n = 0;
    enum status st;

    if (argc < 4 || argc > 5 || strlen(argv[2]) != strlen(argv[3])) {
        (void)fputs("usage: alter_rows DIR OLD NEW [KEY_FILE]\n", stderr);
        return EXIT_FAILURE;
    }
    st = keyring_load(argv[4], &keys, &err);
    if (st == ST_OK)
        st =
            engine_wt_open(&(struct engine_options){.dir = argv[1], .store_keys = &keys}, &e, &err);
    if (st == ST_OK)
        st = alter(e, bytes_str(argv[2]), argv[3], &n, &err);
    engine_close(e);
    if (st == ST_OK)
        (void)printf("%u\n", n);
    else
        (void)fprintf(stderr, "alter_rows: %s\n", err.msg);
    return st == ST_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
