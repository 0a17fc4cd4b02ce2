/* T48: the list of the stubs that are no longer the newest versions of their keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/mvcc/mvcc.h"
#include "storage/mvcc/mvcc_stubs.h"
#include "tests/unit/storage/row_store.h"

enum { SMALL = 0, DELETED = -1, LEN = 9000000 };

/* `id` is that of a large value, SMALL or DELETED. */
static void write_row(struct row_store *s, const char *key, tstamp ts, int id)
{
    struct buf value = {0};
    struct engine_txn *x;

    if (id > 0)
        large_put_stub(&value, (struct large_stub){(uint64_t)id, LEN});
    else
        memset(buf_extend(&value, LARGE_STUB_BYTES), LARGE_FIRST_BYTE, LARGE_STUB_BYTES);
    OK(engine_begin(s->e, &x, NULL));
    OK(id == DELETED ? mvcc_tombstone(x, bytes_str(key), ts, NULL)
                     : mvcc_put(x, bytes_str(key), ts, buf_bytes(&value), NULL));
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    buf_fini(&value);
}

static void take_next(struct row_store *s, struct replaced_stub *io, const char *key, uint64_t id)
{
    OK(mvcc_next_stub(s->e, io, NULL));
    assert_true(bytes_eq(io->key, bytes_str(key)));
    assert_int_equal(io->stub.id, id);
    assert_int_equal(io->stub.len, LEN);
    OK(mvcc_unlist_stub(s->e, io, NULL));
}

static void replaced_stubs_are_listed_across_a_restart(void **state)
{
    struct row_store *s = row_store_open(ROWS_IN_WIREDTIGER);
    struct replaced_stub r = {0};

    (void)state;
    OK(mvcc_enable_heads(s->e, NULL));
    write_row(s, "current", 10, 1);
    write_row(s, "current", 10, 1); /* a replay */
    write_row(s, "deleted", 10, 2);
    write_row(s, "deleted", 20, DELETED);
    write_row(s, "late", 20, SMALL);
    write_row(s, "late", 10, 3);
    write_row(s, "shrunk", 10, 4);
    write_row(s, "shrunk", 20, SMALL);
    write_row(s, "shrunk", 30, SMALL);
    row_store_reopen(s);
    take_next(s, &r, "deleted", 2);
    take_next(s, &r, "late", 3);
    take_next(s, &r, "shrunk", 4);
    assert_int_equal(mvcc_next_stub(s->e, &r, NULL), ST_NOTFOUND);
    buf_reset(&r.entry);
    assert_int_equal(mvcc_next_stub(s->e, &r, NULL), ST_NOTFOUND);
    buf_fini(&r.entry);
    row_store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replaced_stubs_are_listed_across_a_restart),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
