#include "sql/func/func_effects.h"

_Thread_local bool thread_forbids_effects;

enum status func_effects_check(const char *what, struct err *err)
{
    if (!thread_forbids_effects)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION, "cannot %s in EXPLAIN",
                   what);
}
