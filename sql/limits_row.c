/* The limits that look into values. They are apart from limits.c, which the types call. */
#include "sql/limits.h"
#include "sql/limits_change.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"

static size_t *change_allowance(void)
{
    static _Thread_local size_t bytes;

    return &bytes;
}

void limit_allow_change(size_t bytes)
{
    *change_allowance() = bytes;
}

size_t limit_change_allowance(void)
{
    return *change_allowance();
}

static size_t bytes_behind(const struct datum *d)
{
    if (d->null)
        return 0;
    if (type_ops(d->type)->form == FORM_BYTES)
        return d->s.len;
    return type_ops(d->type)->form == FORM_NUMERIC ? numeric_size(d->n) : 0;
}

static enum status limit_copy(size_t bytes, struct err *err)
{
    if (bytes <= MEMORY_POOL_EXEMPT)
        return ST_OK;
    if (bytes > memory_statement_limit() + limit_change_allowance())
        return arena_refuse_budget(memory_statement_limit(), err);
    return memory_pool_admits(0, bytes) ? ST_OK : memory_pool_refuse(err);
}

enum status limit_row(const struct datum *row, size_t n, struct err *err)
{
    size_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += bytes_behind(&row[i]);
    return limit_copy(bytes, err);
}

enum status limit_slots(const struct datum *slots, const unsigned *which, size_t n, struct err *err)
{
    size_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += bytes_behind(&slots[which[i]]);
    return limit_copy(bytes, err);
}
