/*
 * Result rows in a client_encoding other than UTF-8. The frontend converts them and cannot fail, so
 * the session first checks that every character has an equivalent, and fails the statement if not.
 */
#include "base/memory_guard.h"
#include "sql/session/session_int.h"
#include "sql/types/cast.h"
#include "sql/types/charset.h"

/* Returns whether the text form of every value of the type is ASCII. */
static bool is_ascii_type(enum sql_type type)
{
    char category = type_info(type)->category;

    return type == TYPE_BYTEA || type == TYPE_BOOL || type == TYPE_INT4 || type == TYPE_INT8 ||
           category == 'D' || category == 'T';
}

struct value_check {
    const struct session *s;
    const struct datum *value;
    struct arena *mem;
    struct err *err;
};

static enum status check_value(void *arg)
{
    const struct value_check *c = arg;

    return charset_check(c->s->result_charset, datum_output(c->value, &c->s->env, c->mem), c->err);
}

enum status session_check_encoding(struct session *s, const struct datum *values, size_t n,
                                   struct err *err)
{
    struct arena mem;
    enum status st = ST_OK;

    if (!charset_converts(s->result_charset) ||
        (s->result_charset->passes_bytes && s->result_charset->encoding != encoding_utf8()))
        return ST_OK;
    arena_init(&mem, 0);
    for (size_t i = 0; st == ST_OK && i < n; i++) {
        if (!values[i].null && !is_ascii_type(values[i].type))
            st = memory_guard_run(&mem, check_value,
                                  &(struct value_check){s, &values[i], &mem, err}, err);
        arena_reset(&mem);
    }
    arena_fini(&mem);
    return st;
}

bool session_row_is_encodable(struct session *s, const struct datum *values, size_t n)
{
    return s->encoding_error.st == ST_OK &&
           session_check_encoding(s, values, n, &s->encoding_error) == ST_OK;
}

enum status session_encoding_outcome(struct session *s, enum status st, struct err *err)
{
    if (s->encoding_error.st == ST_OK)
        return st;
    if (err != NULL)
        *err = s->encoding_error;
    s->encoding_error.st = ST_OK;
    return ST_REJECT;
}
