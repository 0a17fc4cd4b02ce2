#include "sql/types/composite.h"

#include "sql/types/cast_int.h"
#include "sql/types/record_origin.h"
#include "sql/types/type_enum.h"

enum status composite_fields(enum sql_type type, const struct func_env *env, struct arena *mem,
                             struct record_field **out, size_t *out_n, struct err *err)
{
    const struct enum_defs *all = enum_defs_of(env);

    *out = all == NULL || all->fields_of == NULL
               ? NULL
               : all->fields_of(all, type_user_id(type), mem, out_n);
    if (*out != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "type with OID %u does not exist",
                  type_oid(type));
    return ST_REJECT;
}

enum status composite_make(enum sql_type type, const struct record_field *fields, size_t n,
                           const struct func_env *env, struct arena *mem, struct datum *out,
                           struct err *err)
{
    enum status st = record_make(fields, n, env, mem, out, err);

    if (st == ST_OK)
        out->type = type;
    return st;
}

/* Text */

static enum status malformed(struct bytes text, const char *why, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                  "malformed record literal: \"%.*s\"", (int)text.len, (const char *)text.ptr);
    return err != NULL ? err_detail(err, "%s", why) : ST_REJECT;
}

static bool next_is(const struct rd *r, char c)
{
    return r->ptr < r->end && *r->ptr == (uint8_t)c;
}

static bool take(struct rd *r, char c)
{
    bool found = next_is(r, c);

    r->ptr += found;
    return found;
}

/* Copies a field, without quotes and escapes, up to a comma or ")". False: there is none. */
static bool unquote_field(struct rd *r, uint8_t *out, size_t *out_len)
{
    bool quoted = false;

    *out_len = 0;
    while (r->ptr < r->end && (quoted || !(next_is(r, ',') || next_is(r, ')')))) {
        uint8_t c = *r->ptr++;

        if (c == '\\' && r->ptr < r->end)
            out[(*out_len)++] = *r->ptr++;
        else if (c != '"' || (quoted && take(r, '"')))
            out[(*out_len)++] = c;
        else
            quoted = !quoted;
    }
    return r->ptr < r->end;
}

static enum status read_field(const struct type_input *in, struct bytes text,
                              struct record_field *f, struct err *err)
{
    enum sql_type type = f->value.type;
    enum status st = datum_input_typmod(type, f->typmod, text, in->env, in->mem, &f->value, err);

    return st == ST_OK ? typmod_apply(type, f->typmod, CAST_ASSIGNMENT, in->mem, &f->value, err)
                       : st;
}

enum status composite_input(const struct type_input *in, struct datum *out, struct err *err)
{
    struct rd r = rd_of(text_trim(in->text));
    uint8_t *room = arena_alloc(in->mem, in->text.len + 1); /* for the texts of all fields */
    struct record_field *fields;
    size_t n, len;
    enum status st = ST_OK;

    TRY(composite_fields(out->type, in->env, in->mem, &fields, &n, err));
    if (!take(&r, '('))
        return malformed(in->text, "Missing left parenthesis.", err);
    for (size_t i = 0; i < n; i++) {
        if (i > 0 && !take(&r, ','))
            return malformed(in->text, "Too few columns.", err);
        if (next_is(&r, ',') || next_is(&r, ')'))
            continue;
        if (!unquote_field(&r, room, &len))
            return malformed(in->text, "Unexpected end of input.", err);
        TRY(read_field(in, bytes_of(room, len), &fields[i], err));
        room += len;
    }
    if (!take(&r, ')'))
        return malformed(in->text, "Too many columns.", err);
    if (rd_left(&r) > 0)
        return malformed(in->text, "Junk after right parenthesis.", err);
    TRY(composite_make(out->type, fields, n, in->env, in->mem, out, err));
out:
    return st;
}

/* Binary */

static enum status bad_wire(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                   "incorrect binary data format of a composite value");
}

static uint32_t get_word(struct rd *r)
{
    struct bytes word = rd_raw(r, 4);

    return r->bad ? 0 : (uint32_t)get_be(word);
}

static enum status receive_field(struct rd *r, const struct func_env *env, struct arena *mem,
                                 struct record_field *f, struct err *err)
{
    enum sql_type type = f->value.type;
    uint32_t oid = get_word(r), len = get_word(r);
    struct bytes content = rd_raw(r, len == UINT32_MAX ? 0 : len);
    enum status st = ST_OK;

    if (r->bad)
        return bad_wire(err);
    if (!type_accepts_oid(type, oid))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "binary data has type %u instead of expected %u (%s)", oid, type_oid(type),
                       type_called(type).s);
    if (len == UINT32_MAX)
        return ST_OK;
    TRY(datum_receive(type, content, env, mem, &f->value, err));
    TRY(typmod_apply(type, f->typmod, CAST_ASSIGNMENT, mem, &f->value, err));
out:
    return st;
}

enum status composite_receive(struct bytes wire, const struct func_env *env, struct arena *mem,
                              struct datum *out, struct err *err)
{
    struct rd r = rd_of(wire);
    uint32_t n_sent = get_word(&r);
    struct record_field *fields;
    size_t n;
    enum status st = ST_OK;

    TRY(composite_fields(out->type, env, mem, &fields, &n, err));
    if (!r.bad && n_sent != n)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "wrong number of columns: %u, expected %zu", n_sent, n);
    for (size_t i = 0; i < n; i++)
        TRY(receive_field(&r, env, mem, &fields[i], err));
    if (r.bad || rd_left(&r) > 0)
        return bad_wire(err);
    TRY(composite_make(out->type, fields, n, env, mem, out, err));
out:
    return st;
}

/* Casts */

enum status composite_cannot_cast(enum sql_type to, const char *why, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_CANNOT_COERCE, "cannot cast type record to %s",
                  to == TYPE_RECORD ? "this row type" : type_called(to).s);
    return err != NULL ? err_detail(err, "%s", why) : ST_REJECT;
}

/* A literal in ROW(...) is text by now, so text may become any type. */
enum status cast_to_composite(CAST_ARGS)
{
    enum sql_type type = out->type;
    struct record_field *fields, given;
    struct record_iter it;
    size_t n;
    enum status st = ST_OK;

    TRY(composite_fields(type, env, mem, &fields, &n, err));
    record_open(in, &it);
    if (it.n != n)
        return composite_cannot_cast(
            type, it.n < n ? "Input has too few columns." : "Input has too many columns.", err);
    for (struct record_field *f = fields; record_next(&it, mem, &given); f++) {
        enum sql_type from = given.value.type, to = f->value.type;
        const struct cast *cast =
            cast_find(from, to, from == TYPE_TEXT ? CAST_EXPLICIT : CAST_ASSIGNMENT);

        if (cast == NULL)
            return composite_cannot_cast(
                type,
                arena_printf(mem, "Cannot cast type %s to %s in column %zu.", type_called(from).s,
                             type_called(to).s, it.at),
                err);
        TRY(cast_run_to(to, cast, env, &given.value, mem, &f->value, err));
        TRY(typmod_apply(to, f->typmod, CAST_ASSIGNMENT, mem, &f->value, err));
    }
    TRY(composite_make(type, fields, n, env, mem, out, err));
out:
    return st;
}

static enum status cast_by_name(CAST_ARGS)
{
    struct record_field *wanted, *ordered;
    size_t n, n_given;
    const struct record_field *given = record_fields(in, mem, &n_given);
    struct record_place place;
    struct datum row;
    bool moves = false;
    enum status st = ST_OK;

    TRY(composite_fields(out->type, env, mem, &wanted, &n, err));
    ordered = arena_alloc(mem, (n + 1) * sizeof *ordered);
    for (size_t i = 0; i < n; i++) {
        if (n != n_given || !record_find_field(in, wanted[i].name, &place))
            return cast_to_composite(env, in, mem, out, err);
        ordered[i] = given[place.number];
        moves |= place.number != i;
    }
    if (moves && !record_is_reordered(in))
        return composite_cannot_cast(out->type, "Input has the columns in another order.", err);
    TRY(record_make(ordered, n, env, mem, &row, err));
    TRY(cast_to_composite(env, &row, mem, out, err));
out:
    return st;
}

const struct cast composite_cast_by_name = {TYPE_RECORD, TYPE_RECORD, .call = cast_by_name};
