#include "sql/func/func_effects.h"

static _Thread_local bool are_forbidden;

bool func_effects_forbid(bool forbids)
{
    bool before = are_forbidden;

    are_forbidden = forbids;
    return before;
}

enum status func_effects_check(const char *what, struct err *err)
{
    return are_forbidden ? err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                                   "cannot %s in EXPLAIN", what)
                         : ST_OK;
}
