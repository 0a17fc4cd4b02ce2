/* json_agg and json_object_agg: the text between the brackets grows row by row. */
#include "sql/func/agg_int.h"
#include "sql/func/func_json.h"
#include "sql/types/json.h"

static enum status append_buf(struct text_state *s, struct buf *text_take, struct arena *mem,
                              const struct func_env *env, struct err *err)
{
    enum status st = text_append(s, buf_bytes(text_take), mem, env, err);

    buf_fini(text_take);
    s->any = true;
    return st;
}

enum status json_array_step(AGG_STEP)
{
    struct text_state *s = state;
    struct buf text = {0};

    if (s->any)
        buf_put(&text, ", ", 2);
    if (s->any && !args[0].null &&
        (type_is_array(type_array_behind(args[0].type)) || type_is_row(args[0].type)))
        buf_put(&text, "\n ", 2);
    json_put_datum(env, &args[0], mem, &text);
    return append_buf(s, &text, mem, env, err);
}

enum status json_object_step(AGG_STEP)
{
    struct text_state *s = state;
    struct buf text = {0};

    if (args[0].null)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "field name must not be null");
    if (s->any)
        buf_put(&text, ", ", 2);
    json_put_key(env, &args[0], mem, &text);
    buf_put(&text, " : ", 3);
    json_put_datum(env, &args[1], mem, &text);
    return append_buf(s, &text, mem, env, err);
}

static enum status finish(const char *open, const char *close, enum sql_type t, AGG_FINAL)
{
    const struct text_state *s = state;
    struct datum d = {.type = t};
    struct buf text = {0};
    enum status st = ST_OK;

    if (!s->any) {
        *out = datum_null(t);
        return ST_OK;
    }
    buf_put(&text, open, strlen(open));
    buf_put(&text, s->ptr, s->len);
    buf_put(&text, close, strlen(close));
    if (t == TYPE_JSONB) {
        TRY(json_normalize(buf_bytes(&text), env, mem, &d.s, err));
    } else {
        TRY(json_check_depth(buf_bytes(&text), err));
        d.s = arena_copy(mem, buf_bytes(&text));
    }
    *out = d;
out:
    buf_fini(&text);
    return st;
}

enum status json_array_final(AGG_FINAL)
{
    return finish("[", "]", TYPE_JSON, env, state, mem, out, err);
}

enum status jsonb_array_final(AGG_FINAL)
{
    return finish("[", "]", TYPE_JSONB, env, state, mem, out, err);
}

enum status json_object_final(AGG_FINAL)
{
    return finish("{ ", " }", TYPE_JSON, env, state, mem, out, err);
}

enum status jsonb_object_final(AGG_FINAL)
{
    return finish("{", "}", TYPE_JSONB, env, state, mem, out, err);
}
