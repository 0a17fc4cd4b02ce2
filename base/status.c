#include "base/status.h"

#include <stdint.h>
#include <string.h>

#include "base/err_text.h"

#define SQLSTATE(name, code, text) const char SQLSTATE_##name[6] = code;
#include "base/sqlstate.def"
#undef SQLSTATE

enum status err_set_at(struct err *err, enum status st, const char *sqlstate, const char *file,
                       int line, const char *fmt, ...)
{
    va_list ap;

    if (err == NULL)
        return st;
    err_clear(err);
    err->st = st;
    memcpy(err->sqlstate, sqlstate, 5);
    err->file = file;
    err->line = line;
    va_start(ap, fmt);
    err_put_textv(err, ERR_MESSAGE, fmt, ap);
    va_end(ap);
    return st;
}

enum status err_hint(struct err *err, const char *fmt, ...)
{
    va_list ap;

    if (err == NULL)
        return ST_REJECT;
    va_start(ap, fmt);
    err_put_textv(err, ERR_HINT, fmt, ap);
    va_end(ap);
    return err->st;
}

enum status err_detail(struct err *err, const char *fmt, ...)
{
    va_list ap;

    if (err == NULL)
        return ST_REJECT;
    va_start(ap, fmt);
    err_put_textv(err, ERR_DETAIL, fmt, ap);
    va_end(ap);
    return err->st;
}

enum status err_context(struct err *err, const char *fmt, ...)
{
    va_list ap;

    if (err == NULL)
        return ST_REJECT;
    va_start(ap, fmt);
    err_put_textv(err, ERR_CONTEXT, fmt, ap);
    va_end(ap);
    return err->st;
}

enum status err_position(struct err *err, int position)
{
    if (err == NULL)
        return ST_REJECT;
    err->position = position;
    return err->st;
}

static void put_name(char *out, size_t size, const char *name)
{
    size_t len = name == NULL ? 0 : strlen(name);

    if (len >= size)
        len = 0;
    memcpy(out, name == NULL ? "" : name, len);
    out[len] = '\0';
}

enum status err_table(struct err *err, const char *schema, const char *table, const char *column,
                      const char *constraint)
{
    if (err == NULL)
        return ST_REJECT;
    put_name(err->schema, sizeof err->schema, schema);
    put_name(err->table, sizeof err->table, table);
    put_name(err->column, sizeof err->column, column);
    put_name(err->constraint, sizeof err->constraint, constraint);
    return err->st;
}

void err_clear(struct err *err)
{
    memset(err, 0, sizeof *err);
    memcpy(err->sqlstate, SQLSTATE_OK, 6);
}

const char *status_name(enum status st)
{
    switch (st) {
    case ST_OK:
        return "ok";
    case ST_NOTFOUND:
        return "notfound";
    case ST_RETRY:
        return "retry";
    case ST_UNKNOWN:
        return "unknown";
    case ST_ABORT:
        return "abort";
    case ST_REJECT:
        return "reject";
    case ST_FATAL:
        return "fatal";
    }
    return "invalid";
}

const char *sqlstate_name(const char *code)
{
#define SQLSTATE(name, value, text)  \
    if (memcmp(code, value, 5) == 0) \
        return text;
#include "base/sqlstate.def"
#undef SQLSTATE
    return "unknown";
}
