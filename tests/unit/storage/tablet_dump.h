/*
 * tablet_dump.h - what two replicas at the same slot must have in common.
 */
#ifndef MRD_TESTS_UNIT_STORAGE_TABLET_DUMP_H
#define MRD_TESTS_UNIT_STORAGE_TABLET_DUMP_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/mvcc/mvcc_iter.h"
#include "storage/tablet/tablet_int.h"

static inline void dump_outcomes(struct tablet *t, struct bytes row, struct buf *out)
{
    struct rd r = rd_of(row);
    struct outcome o;

    assert_int_equal(rd_u8(&r), OUTCOMES_FORMAT);
    (void)rd_u64(&r); /* the row's timestamp */
    while (rd_left(&r) > 0) {
        assert_true(tablet_next_outcome(&r, &o));
        if (outcome_ts(&o) >= tablet_keep_from(tablet_applied_ts(t)))
            buf_put(out, &o, sizeof o);
    }
}

static inline void dump_versions(struct engine_cursor *c, struct buf *out)
{
    struct mvcc_iter it = {.c = c};
    struct buf value = {0};

    for (enum status st = mvcc_iter_seek(&it, bytes_of("", 0), TSTAMP_MAX, NULL); st == ST_OK;
         st = mvcc_iter_next(&it, NULL)) {
        mvcc_encode(out, it.v.key, it.v.ts);
        mvcc_encode_value(&value, &it.v);
        buf_put_bytes(out, buf_bytes(&value));
    }
    buf_fini(&value);
}

/* Appends all state and all versions in DATA, whatever their layout. Outcomes are listed one by one
 * (A1). The base of the log is left out, because only a replica that had a snapshot has one. */
static inline void tablet_dump(struct tablet *t, struct buf *out)
{
    struct state_key base = tablet_state_key(t->group, STATE_BASE);
    struct state_key outcomes = tablet_state_key(t->group, STATE_OUTCOMES);
    struct engine_cursor *c;

    assert_int_equal(tablet_store_state(t, NULL), ST_OK);
    assert_int_equal(engine_cursor_open(t->engine, ENGINE_DATA, &c, NULL), ST_OK);
    for (enum status st = engine_seek(c, bytes_of("", 0), NULL);
         st == ST_OK && engine_key(c).ptr[0] == 0x00; st = engine_next(c, NULL)) {
        if (bytes_starts(engine_key(c), bytes_of("\x00\xfc", 2)))
            continue;
        if (bytes_starts(engine_key(c), state_key_bytes(&outcomes))) {
            dump_outcomes(t, engine_value(c), out);
        } else if (!bytes_eq(engine_key(c), state_key_bytes(&base))) {
            buf_put_bytes(out, engine_key(c));
            buf_put_bytes(out, engine_value(c));
        }
    }
    dump_versions(c, out);
    engine_cursor_close(c);
}

#endif
