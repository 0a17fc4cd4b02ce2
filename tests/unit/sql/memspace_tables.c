/* Replaces txn/tables/table_locks.h for memspace.c, whose transactions never wait. */
#include "txn/tables/table_locks.h"

enum status txn_lock_tables(struct txn *t, const struct table_lock *locks, size_t n,
                            bool *out_stale, struct err *err)
{
    (void)t, (void)locks, (void)n, (void)err;
    *out_stale = false;
    return ST_OK;
}

bool txn_space_has_barriers(struct txn_space *s)
{
    (void)s;
    return false;
}

enum status txn_exclude_tables(struct txn *t, const struct table_lock *locks, size_t n,
                               enum table_queueing queueing, bool *out_passed_over, struct err *err)
{
    (void)t, (void)locks, (void)n, (void)queueing, (void)err;
    if (out_passed_over != NULL)
        *out_passed_over = false;
    return ST_OK;
}

void txn_record_table_lock(struct txn *t, struct table_lock lock)
{
    (void)t, (void)lock;
}

bool txn_has_table_lock(const struct txn *t, struct table_lock lock)
{
    (void)t, (void)lock;
    return false;
}

size_t txn_table_mark(const struct txn *t)
{
    (void)t;
    return 0;
}

void txn_unlock_tables(struct txn *t, size_t mark)
{
    (void)t, (void)mark;
}

void txn_unlock_weak_tables(struct txn *t, size_t mark)
{
    (void)t, (void)mark;
}

void txn_give_way_at_tables(struct txn *t)
{
    (void)t;
}

bool txn_has_strong_table_lock(const struct txn *t)
{
    (void)t;
    return false;
}

void txn_set_repeatable(struct txn *t, bool can_repeat)
{
    (void)t, (void)can_repeat;
}
