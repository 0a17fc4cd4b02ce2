/* Functions and operators that combine or inspect tsqueries. */
#include "sql/func/func_int.h"
#include "sql/types/tsquery.h"
#include "sql/types/tsvector.h"

static enum status join(enum tsquery_kind kind, int64_t distance, const struct datum *args,
                        struct arena *mem, struct datum *out, struct err *err)
{
    struct tsquery_part left = {.query = tsquery_open(args[0].s, mem)};
    struct tsquery_part right = {.query = tsquery_open(args[1].s, mem)};

    return tsquery_make(tsquery_join(kind, distance, left, right, mem).query, mem, out, err);
}

static enum status both(FUNC_ARGS)
{
    FUNC_UNUSED;
    return join(TSQUERY_AND, 0, args, mem, out, err);
}

static enum status either(FUNC_ARGS)
{
    FUNC_UNUSED;
    return join(TSQUERY_OR, 0, args, mem, out, err);
}

static enum status phrase(FUNC_ARGS)
{
    FUNC_UNUSED;
    return join(TSQUERY_PHRASE, n == 3 ? args[2].i : 1, args, mem, out, err);
}

static enum status negate(FUNC_ARGS)
{
    struct tsquery node = {.kind = TSQUERY_NOT, .right = tsquery_open(args[0].s, mem)};

    FUNC_UNUSED;
    return tsquery_make(node.right == NULL ? NULL : tsquery_node(node, mem), mem, out, err);
}

static int64_t count_nodes(const struct tsquery *q)
{
    return q == NULL ? 0 : 1 + count_nodes(q->left) + count_nodes(q->right);
}

static enum status numnode(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, count_nodes(tsquery_open(args[0].s, mem)), out);
}

/* Returns NULL if nothing is left. */
static const struct tsquery *without_negations(const struct tsquery *q, struct arena *mem)
{
    struct tsquery node = *q;

    if (q->kind == TSQUERY_WORD || q->kind == TSQUERY_NOT)
        return q->kind == TSQUERY_WORD ? q : NULL;
    node.left = without_negations(q->left, mem);
    node.right = without_negations(q->right, mem);
    if (node.left != NULL && node.right != NULL)
        return tsquery_node(node, mem);
    return q->kind == TSQUERY_OR ? NULL : node.left != NULL ? node.left : node.right;
}

static enum status querytree(FUNC_ARGS)
{
    const struct tsquery *q = tsquery_open(args[0].s, mem);

    FUNC_UNUSED;
    if (q != NULL && (q = without_negations(q, mem)) == NULL)
        return func_put_text(bytes_str("T"), out);
    return func_put_text(tsquery_text(q, mem), out);
}

/* The distinct words of a query, in order. */
static enum status words_of(const struct datum *query, struct arena *mem, struct tsvector *out,
                            struct err *err)
{
    const struct tsquery *q = tsquery_open(query->s, mem);
    const struct tsquery **words = q == NULL ? NULL : tsquery_words(q, mem);
    struct tsvector v = {.n = q == NULL ? 0 : q->n_words};
    struct datum sorted;
    enum status st;

    v.items = arena_zalloc(mem, (v.n + 1) * sizeof *v.items);
    for (size_t i = 0; i < v.n; i++)
        v.items[i].word = words[i]->word;
    TRY(tsvector_make(v, 0, mem, &sorted, err));
    *out = tsvector_open(sorted.s, mem);
out:
    return st;
}

/* Operators do not count. */
static enum status contains(FUNC_ARGS)
{
    struct tsvector all, some;
    bool has = true;
    enum status st;

    FUNC_UNUSED;
    TRY(words_of(&args[0], mem, &all, err));
    TRY(words_of(&args[1], mem, &some, err));
    for (size_t i = 0; has && i < some.n; i++)
        has = tsvector_find(all, some.items[i].word, false).n > 0;
    st = func_put_truth(has, out);
out:
    return st;
}

static enum status contained(FUNC_ARGS)
{
    return contains(env, (struct datum[]){args[1], args[0]}, n, mem, out, err);
}

static const struct func functions[] = {
    FUNC_UNARY("numnode", TSQUERY, INT4, numnode),
    FUNC_UNARY("querytree", TSQUERY, TEXT, querytree),
    FUNC_BINARY("tsquery_phrase", TSQUERY, TSQUERY, TSQUERY, phrase),
    FUNC_TERNARY("tsquery_phrase", TSQUERY, TSQUERY, INT4, TSQUERY, phrase),
};
static const struct func operators[] = {
    FUNC_BINARY("&&", TSQUERY, TSQUERY, TSQUERY, both),
    FUNC_BINARY("||", TSQUERY, TSQUERY, TSQUERY, either),
    FUNC_BINARY("<->", TSQUERY, TSQUERY, TSQUERY, phrase),
    FUNC_BINARY("@>", TSQUERY, TSQUERY, BOOL, contains),
    FUNC_BINARY("<@", TSQUERY, TSQUERY, BOOL, contained),
};
static const struct func prefixes[] = {FUNC_UNARY("!!", TSQUERY, TSQUERY, negate)};

const struct func_table func_tsquery_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_tsquery_table = {operators, sizeof operators / sizeof operators[0]};
const struct func_table prefix_tsquery_table = {prefixes, sizeof prefixes / sizeof prefixes[0]};
