#include "sql/func/func_byte_database.h"

#include "sql/func/func_int.h"
#include "sql/limits.h"
#include "sql/types/charset.h"
#include "sql/types/collator.h"
#include "sql/types/utf8.h"

#define ON_BYTES const struct func *f, FUNC_ARGS

static enum status with_raw_arguments(ON_BYTES)
{
    struct datum raw[FUNC_ARGS_MAX];

    for (size_t i = 0; i < n; i++) {
        raw[i] = args[i];
        if (!raw[i].null && type_info(raw[i].type)->category == 'S')
            raw[i].s = charset_bytes_of_text(raw[i].s, mem);
    }
    return f->call(env, raw, n, mem, out, err);
}

/* convert_to() and convert_from() convert nothing here, and only check the bytes. */
static enum status convert(ON_BYTES)
{
    const struct encoding *named = encoding_find(args[1].s);
    bool to_text = f->result == TYPE_TEXT;
    struct bytes raw = to_text ? args[0].s : charset_bytes_of_text(args[0].s, mem);
    enum status st = ST_OK;

    if (named == NULL) /* the function reports it */
        return f->call(env, args, n, mem, out, err);
    if (named == encoding_utf8())
        TRY(utf8_check(raw, err));
    if (raw.len > 0 && memchr(raw.ptr, 0, raw.len) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                       "invalid byte sequence for encoding \"%s\": 0x00", named->name);
    if (to_text)
        raw = charset_text_of_bytes(raw, mem);
    TRY(limit_value(env, mem, raw.len, err));
    *out = (struct datum){.type = f->result, .s = raw};
out:
    return st;
}

/* Some functions go by the charset of their environment, and a job has none. */
static enum status with_charset(ON_BYTES)
{
    const struct text_style style = {.charset = charset_of_bytes()};
    struct func_env of_bytes = env != NULL ? *env : (struct func_env){0};

    of_bytes.style = &style;
    return f->call(&of_bytes, args, n, mem, out, err);
}

static enum status chr(ON_BYTES)
{
    if (args[0].i > UINT8_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "requested character too large for encoding: %lld", (long long)args[0].i);
    return f->call(env, args, n, mem, out, err);
}

static size_t count_high_bytes(struct bytes text)
{
    size_t n = 0;

    for (size_t i = 0; i < text.len; i++)
        n += text.ptr[i] >= CHARSET_HIGH;
    return n;
}

static enum status unistr(ON_BYTES)
{
    enum status st = f->call(env, args, n, mem, out, err);

    return st == ST_OK && count_high_bytes(out->s) != count_high_bytes(args[0].s)
               ? charset_refuse_unicode(err)
               : st;
}

static enum status refuse_normal_form(ON_BYTES)
{
    FUNC_UNUSED;
    (void)f;
    (void)out;
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                   "Unicode normalization can only be performed if server encoding is UTF8");
}

static const struct variant {
    const char *name;
    enum status (*call)(ON_BYTES);
} variants[] = {{"octet_length", with_raw_arguments},
                {"bit_length", with_raw_arguments},
                {"md5", with_raw_arguments},
                {"hashtext", with_raw_arguments},
                {"hashtextextended", with_raw_arguments},
                {"digest", with_raw_arguments},
                {"hmac", with_raw_arguments},
                {"crypt", with_raw_arguments},
                {"uuid_generate_v3", with_raw_arguments},
                {"uuid_generate_v5", with_raw_arguments},
                {"convert_to", convert},
                {"convert_from", convert},
                {"decode", with_charset},
                {"getdatabaseencoding", with_charset},
                {"chr", chr},
                {"unistr", unistr},
                {"normalize", refuse_normal_form},
                {"is_normalized", refuse_normal_form}};

static const struct variant *variant_of(const struct func *f)
{
    for (size_t i = 0; i < sizeof variants / sizeof variants[0]; i++) {
        if (strcmp(f->name, variants[i].name) == 0)
            return &variants[i];
    }
    return NULL;
}

const struct func *func_for_byte_database(const struct func *f, struct arena *mem)
{
    struct func *copy;

    if (f->call == NULL || f->original != NULL || variant_of(f) == NULL)
        return f;
    copy = arena_alloc(mem, sizeof *copy);
    *copy = *f;
    copy->original = f;
    copy->collation = FUNC_ON_BYTES;
    return copy;
}

enum status func_call_on_bytes(ON_BYTES)
{
    return variant_of(f)->call(f, env, args, n, mem, out, err);
}

/* Casts */

static enum status read_text(const struct func_env *env, const struct datum *in, struct arena *mem,
                             struct datum *out, struct err *err)
{
    const struct text_style style = {.charset = charset_of_bytes()};
    struct func_env of_bytes = env != NULL ? *env : (struct func_env){0};

    of_bytes.style = &style;
    return datum_input(out->type, in->s, &of_bytes, mem, out, err);
}

const struct cast *cast_for_byte_database(enum sql_type from, enum sql_type to)
{
    static const struct cast casts[] = {
        {.from = TYPE_TEXT, .to = TYPE_BYTEA, .immutable = true, .call = read_text},
        {.from = TYPE_TEXT, .to = TYPE_CHAR, .immutable = true, .call = read_text},
        {.from = TYPE_TEXT, .to = TYPE_JSONB, .immutable = true, .call = read_text}};
    bool is_text = from == TYPE_UNKNOWN || (type_is_collatable(from) && !type_is_array(from));

    for (size_t i = 0; i < sizeof casts / sizeof casts[0]; i++) {
        if (casts[i].to == to && (is_text || (from == TYPE_JSON && to == TYPE_JSONB)))
            return &casts[i];
    }
    return NULL;
}

static enum status check_escapes(const struct func_env *env, const struct datum *in,
                                 struct arena *mem, struct datum *out, struct err *err)
{
    (void)env;
    (void)mem;
    *out = *in;
    return charset_escapes_unicode(in->s) ? charset_refuse_unicode(err) : ST_OK;
}

const struct cast cast_checking_escapes = {
    .from = TYPE_JSON, .to = TYPE_JSON, .immutable = true, .call = check_escapes};

bool func_reads_json_strings(const struct func *f, size_t arg)
{
    return f->user_args == NULL && arg < (size_t)f->n_args && f->args[arg] == TYPE_JSON &&
           strcmp(f->name, "json_typeof") != 0 && strcmp(f->name, "json_array_length") != 0;
}
