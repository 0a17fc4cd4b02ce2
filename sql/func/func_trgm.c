/* The functions and operators of pg_trgm. */
#include <ctype.h>
#include <stdlib.h>

#include "sql/func/func_int.h"
#include "sql/textsearch/trigram.h"
#include "sql/types/array.h"
#include "sql/types/legacy_crc.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_ops.h"

static enum status similarity(FUNC_ARGS)
{
    float found = 0;
    enum status st = trigrams_similarity(env, args[0].s, args[1].s, mem, &found, err);

    FUNC_UNUSED;
    return st != ST_OK ? st : func_put_real(found, out);
}

static enum status distance(FUNC_ARGS)
{
    float found = 0;
    enum status st = trigrams_similarity(env, args[0].s, args[1].s, mem, &found, err);

    FUNC_UNUSED;
    return st != ST_OK ? st : func_put_real(1 - found, out);
}

static enum status is_similar(FUNC_ARGS)
{
    float found = 0;
    enum status st = trigrams_similarity(env, args[0].s, args[1].s, mem, &found, err);

    FUNC_UNUSED;
    return st != ST_OK ? st : func_put_truth(found >= func_search_settings(env).similarity, out);
}

static enum status show_limit(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_real((float)func_search_settings(env).similarity, out);
}

static bool is_shown(uint8_t c)
{
    return c == ' ' || (c < 0x80 && isalnum(c));
}

static int by_signed_bytes(const void *a, const void *b)
{
    const int8_t *x = a, *y = b;
    int i = x[0] != y[0] ? 0 : x[1] != y[1] ? 1 : 2;

    return x[i] - y[i];
}

/* PostgreSQL has three bytes for a trigram, so it takes those of a checksum for a longer one. */
static void put_short_trigrams(struct trigrams t, struct arena *mem, struct buf *out, size_t *out_n)
{
    uint8_t(*all)[3] = arena_alloc(mem, (t.n + 1) * sizeof *all), room[TRIGRAM_BYTES_MAX];

    for (size_t i = 0; i < t.n; i++) {
        struct bytes text = trigram_text(t.items[i], room);
        uint32_t sum = legacy_crc32(text);

        for (int k = 0; k < 3; k++)
            all[i][k] = (uint8_t)(text.len == 3 ? text.ptr[k] : sum >> 8 * k);
    }
    qsort(all, t.n, sizeof *all, by_signed_bytes);
    *out_n = 0;
    for (size_t i = 0; i < t.n; i++) {
        struct datum item = {.type = TYPE_TEXT, .s = bytes_of(all[i], 3)};
        const uint8_t *c = all[i];

        if (i > 0 && memcmp(c, all[i - 1], 3) == 0)
            continue;
        if (!is_shown(c[0]) || !is_shown(c[1]) || !is_shown(c[2]))
            item.s = bytes_str(arena_printf(mem, "0x%02x%02x%02x", c[0], c[1], c[2]));
        array_put(out, &item);
        ++*out_n;
    }
}

static enum status show_trgm(FUNC_ARGS)
{
    struct trigrams t;
    struct array_shape shape;
    struct buf items = {0};
    uint8_t room[TRIGRAM_BYTES_MAX];

    FUNC_UNUSED;
    if (trigrams_within_limits(env, args[0].s, mem, &t, err) != ST_OK)
        return ST_REJECT;
    if (text_rules_are_dissected()) {
        put_short_trigrams(t, mem, &items, &t.n);
    } else {
        for (size_t i = 0; i < t.n; i++)
            array_put(&items,
                      &(struct datum){.type = TYPE_TEXT, .s = trigram_text(t.items[i], room)});
    }
    shape = array_shape_of(t.n);
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, env, mem, out, err);
}

static const struct func functions[] = {
    FUNC_BINARY("similarity", TEXT, TEXT, FLOAT4, similarity),
    FUNC_UNARY("show_trgm", TEXT, ARRAY_OF(TEXT), show_trgm),
    {.name = "show_limit", .result = TYPE_FLOAT4, .volatility = FUNC_STABLE, .call = show_limit},
};
static const struct func operators[] = {
    FUNC_BINARY("<->", TEXT, TEXT, FLOAT4, distance),
    {.name = "%",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_BOOL,
     .volatility = FUNC_STABLE,
     .call = is_similar},
};

const struct func_table func_trgm_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_trgm_table = {operators, sizeof operators / sizeof operators[0]};
