/* range_agg and range_intersect_agg. Their state holds the bytes of a multirange. */
#include "sql/func/agg_int.h"
#include "sql/types/multirange.h"

static enum sql_type multirange_for(enum sql_type type)
{
    return type_is_range(type) ? multirange_type_of(type) : type;
}

static struct datum value_of(const struct array_state *s)
{
    return (struct datum){.type = multirange_for(s->type),
                          .s = s->items.len == 0 ? bytes_str("")
                                                 : bytes_of(s->items.ptr, s->items.len)};
}

/* The ranges are only collected. The final step sorts and merges them. */
enum status range_agg_step(AGG_STEP)
{
    struct array_state *s = state;
    struct buf item = {0};
    enum status st;

    if (type_is_range(args[0].type))
        buf_put_bytes(&item, args[0].s);
    else
        buf_put(&item, args[0].s.ptr, args[0].s.len);
    st = item.len == 0 ? ST_OK : text_append(&s->items, buf_bytes(&item), mem, env, err);
    buf_fini(&item);
    s->type = args[0].type;
    s->n++;
    return st;
}

enum status range_agg_final(AGG_FINAL)
{
    const struct array_state *s = state;
    struct datum all;

    (void)env;
    *out = datum_null(TYPE_UNKNOWN);
    if (s->n == 0)
        return ST_OK;
    all = value_of(s);
    return multirange_make(all.type, multirange_of(&all, mem), mem, out, err);
}

/* It works in an arena of its own, because that of the group is not freed between rows. */
enum status range_intersect_step(AGG_STEP)
{
    struct array_state *s = state;
    struct multirange common;
    struct arena scratch;
    struct datum value;
    enum status st = ST_OK;

    arena_init(&scratch, 0);
    common = multirange_of(&args[0], &scratch);
    s->type = args[0].type;
    value = value_of(s);
    if (s->n++ > 0)
        common = multirange_intersect(multirange_of(&value, &scratch), common, &scratch);
    TRY(multirange_make(value.type, common, &scratch, &value, err));
    s->items.len = 0;
    if (value.s.len > 0)
        TRY(text_append(&s->items, value.s, mem, env, err));
out:
    arena_fini(&scratch);
    return st;
}

enum status range_intersect_final(AGG_FINAL)
{
    const struct array_state *s = state;
    struct multirange common;
    enum status st = range_agg_final(env, state, mem, out, err);

    if (st != ST_OK || !type_is_range(s->type))
        return st;
    common = multirange_of(out, mem);
    if (common.n == 0) {
        common.items[0] = range_unbounded(s->type);
        common.items[0].empty = true;
    }
    return range_make(s->type, common.items[0], mem, out, err);
}
