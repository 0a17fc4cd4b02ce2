/* Types that the system catalogs are made of: oid and its aliases (regclass and its like), name, "char", int2vector, oidvector. */
#include "sql/types/type_catalog.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory_guard.h"
#include "base/text.h"
#include "sql/limits.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/charset.h"
#include "sql/types/ts_config.h"
#include "sql/types/type_ops.h"

struct bytes datum_output_exact(const struct datum *d, const struct func_env *env,
                                struct arena *mem)
{
    struct func_env own = env != NULL ? *env : (struct func_env){0};
    struct text_style style = own.style != NULL ? *own.style : (struct text_style){0};

    style.is_exact = true;
    own.style = &style;
    return datum_output(d, &own, mem);
}

bool type_output_is_exact(const struct func_env *env)
{
    const struct func_catalog *session = env != NULL ? env->catalog : NULL;
    bool is_dump;

    if (env != NULL && env->style != NULL && env->style->is_exact)
        return true;
    if (session == NULL || session->setting == NULL)
        return false;
    memory_guard_pause();
    is_dump = same_text(session->setting(session->arg, "application_name"), "pg_dump") &&
              same_text(session->setting(session->arg, "transaction_read_only"), "on");
    memory_guard_resume();
    return is_dump;
}

/* oid */

static enum status oid_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct datum v = {.type = TYPE_INT8};
    struct type_input number = *in;
    struct err why;
    enum status st = type_int8.input(&number, &v, &why);

    if (st != ST_OK && strcmp(why.sqlstate, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE) != 0)
        return type_bad_text(out->type, in->text, err);
    if (st != ST_OK || v.i < INT32_MIN || v.i > UINT32_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "value \"%.*s\" is out of range for type %s", (int)in->text.len,
                       (const char *)in->text.ptr, type_info(out->type)->name);
    out->i = (uint32_t)v.i;
    return ST_OK;
}

static struct bytes oid_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    return type_int8.output(d, env, mem);
}

static void oid_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)d->i, 4);
}

static enum status oid_receive(struct bytes wire, struct arena *mem, struct datum *out,
                               struct err *err)
{
    (void)mem;
    (void)err;
    out->i = (int64_t)get_be(wire);
    return ST_OK;
}

/* The aliases: a number is one, "-" is 0, all else is a name that the session looks up. */

static bool is_number(struct bytes t)
{
    for (size_t i = 0; i < t.len; i++)
        if (!isdigit(t.ptr[i]))
            return false;
    return t.len > 0;
}

static enum status reg_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct bytes t = text_trim(in->text);
    enum status st = ST_OK;

    if (is_number(t))
        return oid_in(in, out, err);
    if (t.len == 1 && t.ptr[0] == '-') {
        out->i = 0;
        return ST_OK;
    }
    if (in->env == NULL || in->env->catalog == NULL) {
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "names cannot be looked up here as %s", type_info(out->type)->name);
        return err == NULL ? st
                           : err_hint(err, "An index expression can name only tables and other "
                                           "objects of users, but no index. Store names as text.");
    }
    memory_guard_pause();
    if (out->type == TYPE_REGCLASS && in->env->new_table != NULL &&
        in->env->new_table->is_named(in->env->new_table->arg, t))
        out->i = in->env->new_table->oid;
    else
        st = in->env->catalog->oid_of(in->env->catalog->arg, out->type, t, &out->i, err);
    memory_guard_resume();
    return st;
}

static struct bytes reg_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    enum { WORK_PER_NAME = 1024 };
    struct bytes name;
    bool named;

    if (d->i == 0)
        return bytes_str("-");
    limit_count_guarded(env, WORK_PER_NAME);
    memory_guard_pause();
    named = env != NULL && env->catalog != NULL &&
            env->catalog->name_of(env->catalog->arg, d->type, d->i, mem, &name) == ST_OK;
    memory_guard_resume();
    return named ? name : oid_out(d, env, mem);
}

#define OID_OPS                                                                                   \
    .form = FORM_INT, .send = oid_send, .receive = oid_receive, .cmp = int_cmp, .hash = int_hash, \
    .key_class = TYPE_OID, .put_key = int_put_key, .get_key = int_get_key
#define REG(T, called, number)                                                           \
    {                                                                                    \
        .info = {T, called, number, 4, 'N'}, .input = reg_in, .output = reg_out, OID_OPS \
    }

const struct type_ops type_of_oid = {.info = {TYPE_OID, "oid", 26, 4, 'N'},
                                     .preferred = true,
                                     .input = oid_in,
                                     .output = oid_out,
                                     OID_OPS};
const struct type_ops type_xid = {
    .info = {TYPE_XID, "xid", 28, 4, 'N'}, .input = oid_in, .output = oid_out, OID_OPS};
const struct type_ops type_regclass = REG(TYPE_REGCLASS, "regclass", 2205);
const struct type_ops type_regtype = REG(TYPE_REGTYPE, "regtype", 2206);
const struct type_ops type_regproc = REG(TYPE_REGPROC, "regproc", 24);
const struct type_ops type_regprocedure = REG(TYPE_REGPROCEDURE, "regprocedure", 2202);
const struct type_ops type_regoper = REG(TYPE_REGOPER, "regoper", 2203);
const struct type_ops type_regoperator = REG(TYPE_REGOPERATOR, "regoperator", 2204);
const struct type_ops type_regnamespace = REG(TYPE_REGNAMESPACE, "regnamespace", 4089);
const struct type_ops type_regcollation = REG(TYPE_REGCOLLATION, "regcollation", 4191);
const struct type_ops type_regrole = REG(TYPE_REGROLE, "regrole", 4096);

/* regconfig needs no catalog, because all configurations are built in. */

static enum status regconfig_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct bytes t = text_trim(in->text);
    uint32_t oid;
    enum status st;

    if (is_number(t) || bytes_eq(t, bytes_str("-")))
        return reg_in(in, out, err);
    st = ts_config_find(t, &oid, err);
    out->i = oid;
    return st;
}

static struct bytes regconfig_out(const struct datum *d, const struct func_env *env,
                                  struct arena *mem)
{
    const char *name = ts_config_name((uint32_t)d->i);

    (void)env;
    return name != NULL ? bytes_str(name) : reg_out(d, NULL, mem);
}

const struct type_ops type_regconfig = {.info = {TYPE_REGCONFIG, "regconfig", 3734, 4, 'N'},
                                        .input = regconfig_in,
                                        .output = regconfig_out,
                                        OID_OPS};

/* name: text of at most 63 bytes */

static enum status name_in(const struct type_input *in, struct datum *out, struct err *err)
{
    enum status st = type_text.input(in, out, err);

    if (st == ST_OK)
        out->s = type_cut_name(out->s);
    return st;
}

struct bytes type_cut_name(struct bytes s)
{
    enum { NAME_BYTES_MAX = 63 };

    if (s.len <= NAME_BYTES_MAX)
        return s;
    s.len = NAME_BYTES_MAX;
    while (s.len > 0 && (s.ptr[s.len] & 0xc0) == 0x80) /* no half character */
        s.len--;
    return s;
}

static enum status name_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    enum status st = type_text.receive(wire, mem, out, err);

    if (st == ST_OK)
        out->s = type_cut_name(out->s);
    return st;
}

static struct bytes text_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    return type_text.output(d, env, mem);
}

#define STRING_OPS                                                        \
    .form = FORM_BYTES, .cmp = bytes_datum_cmp, .hash = bytes_datum_hash, \
    .put_key = bytes_put_key, .get_key = bytes_get_key

const struct type_ops type_name_text = {.info = {TYPE_NAME, "name", 19, -1, 'S'},
                                        .input = name_in,
                                        .output = text_out,
                                        .send = bytes_send,
                                        .receive = name_receive,
                                        .key_class = TYPE_NAME,
                                        STRING_OPS};

/* "char": one byte; the zero byte is an empty text, one that is no character is \ooo */

static bool is_octal_escape(struct bytes t)
{
    bool is = t.len == 4 && t.ptr[0] == '\\';

    for (size_t i = 1; is && i < t.len; i++)
        is = t.ptr[i] >= '0' && t.ptr[i] <= '7';
    return is;
}

static enum status char_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct bytes t = in->text;
    uint8_t byte;

    (void)err;
    if (in->env != NULL && in->env->style != NULL && charset_passes_bytes(in->env->style->charset))
        t = charset_bytes_of_text(t, in->mem);
    if (is_octal_escape(t)) {
        byte = (uint8_t)((t.ptr[1] - '0') << 6 | (t.ptr[2] - '0') << 3 | (t.ptr[3] - '0'));
        t = arena_copy(in->mem, bytes_of(&byte, 1));
    }
    out->s = bytes_of(t.ptr, t.len > 0 && t.ptr[0] != 0);
    return ST_OK;
}

static struct bytes char_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    if (d->s.len > 0 && d->s.ptr[0] >= 0x80)
        return bytes_str(arena_printf(mem, "\\%03o", d->s.ptr[0]));
    return text_out(d, env, mem);
}

static void char_send(const struct datum *d, struct buf *out)
{
    buf_put_u8(out, d->s.len > 0 ? d->s.ptr[0] : 0);
}

static enum status char_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    (void)mem;
    (void)err;
    out->s = bytes_of(wire.ptr, wire.ptr[0] != 0);
    return ST_OK;
}

const struct type_ops type_one_char = {.info = {TYPE_CHAR, "\"char\"", 18, 1, 'Z'},
                                       .spellings = {"char"},
                                       .input = char_in,
                                       .output = char_out,
                                       .send = char_send,
                                       .receive = char_receive,
                                       .key_class = TYPE_CHAR,
                                       STRING_OPS};

/* int2vector, oidvector: the bytes of an array that counts from 0, with a text of its own */

static struct datum as_array(const struct datum *d)
{
    struct datum array = *d;

    array.type = type_array_behind(d->type);
    return array;
}

static enum status vector_in(const struct type_input *in, struct datum *out, struct err *err)
{
    enum sql_type array = type_array_behind(out->type);
    struct array_shape shape;
    struct buf items = {0};
    struct datum item;
    struct bytes rest = text_trim(in->text);
    size_t n = 0;
    enum status st = ST_OK;

    for (; rest.len > 0; n++) {
        struct type_input one = *in;
        size_t len = 0;

        while (len < rest.len && !isspace(rest.ptr[len]))
            len++;
        one.text = bytes_of(rest.ptr, len);
        item = (struct datum){.type = type_item_of(array)};
        TRY(type_ops(item.type)->input(&one, &item, err));
        array_put(&items, &item);
        rest = text_trim(bytes_of(rest.ptr + len, rest.len - len));
    }
    shape = array_shape_of(n);
    shape.lower[0] = 0;
    TRY(array_make(array, &shape, &items, in->env, in->mem, &item, err));
    out->s = item.s;
out:
    buf_fini(&items);
    return st;
}

static struct bytes vector_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct datum array = as_array(d), item;
    struct array_iter it;
    struct buf out = {0};
    struct bytes text;

    array_open(&array, &it);
    while (array_next(&it, mem, &item)) {
        text = datum_output(&item, env, mem);
        buf_put(&out, " ", out.len > 0);
        buf_put(&out, text.ptr, text.len);
    }
    text = arena_copy(mem, buf_bytes(&out));
    buf_fini(&out);
    return text;
}

static void vector_send(const struct datum *d, struct buf *out)
{
    struct datum array = as_array(d);

    datum_to_binary(&array, out);
}

static enum status vector_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    struct datum array;
    enum status st = datum_from_binary(type_array_behind(out->type), wire, mem, &array, err);

    if (st == ST_OK)
        out->s = array.s;
    return st;
}

static int vector_cmp(const struct datum *a, const struct datum *b)
{
    struct datum x = as_array(a), y = as_array(b);

    return datum_cmp(&x, &y);
}

static uint64_t vector_hash(const struct datum *d)
{
    struct datum array = as_array(d);

    return datum_hash(&array);
}

static void vector_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct datum array = as_array(d);

    type_ops(array.type)->put_key(out, &array, dir);
}

static enum status vector_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    out->s = in;
    return array_check(type_array_behind(out->type), in, mem, err);
}

#define VECTOR(T, called, number)                                                                \
    {                                                                                            \
        .info = {T, called, number, -1, 'A'}, .form = FORM_BYTES, .input = vector_in,            \
        .output = vector_out, .send = vector_send, .receive = vector_receive, .cmp = vector_cmp, \
        .hash = vector_hash, .key_class = T, .key_inexact = true, .put_key = vector_put_key,     \
        .get_key = key_skip_bytes, .unpack = vector_unpack                                       \
    }

const struct type_ops type_int2vector = VECTOR(TYPE_INT2VECTOR, "int2vector", 22);
const struct type_ops type_oidvector = VECTOR(TYPE_OIDVECTOR, "oidvector", 30);
