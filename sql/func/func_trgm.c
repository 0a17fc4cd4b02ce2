/* The functions and operators of pg_trgm. */
#include "sql/func/func_int.h"
#include "sql/textsearch/trigram.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

static float similarity_of(const struct datum *args, struct arena *mem)
{
    return trigrams_similarity(trigrams_of_text(args[0].s, mem), trigrams_of_text(args[1].s, mem));
}

static enum status similarity(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_real(similarity_of(args, mem), out);
}

static enum status distance(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_real(1 - similarity_of(args, mem), out);
}

static enum status is_similar(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(similarity_of(args, mem) >= func_search_settings(env).similarity, out);
}

static enum status show_limit(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_real((float)func_search_settings(env).similarity, out);
}

static enum status show_trgm(FUNC_ARGS)
{
    struct trigrams t = trigrams_of_text(args[0].s, mem);
    struct array_shape shape = array_shape_of(t.n);
    struct buf items = {0};
    uint8_t room[TRIGRAM_BYTES_MAX];

    FUNC_UNUSED;
    for (size_t i = 0; i < t.n; i++)
        array_put(&items, &(struct datum){.type = TYPE_TEXT, .s = trigram_text(t.items[i], room)});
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
