/*
 * The stored form: the bytes of all words as a 32-bit number after that of the nodes, and then the
 * nodes as in PostgreSQL's binary form: each operator before its right and then its left operand.
 */
#include "sql/types/tsquery.h"

#include "base/text.h"
#include "sql/types/legacy_crc.h"
#include "sql/types/text_rules.h"
#include "sql/types/tsvector.h"
#include "sql/types/type_catalog.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum { HEADER_BYTES = 8, COUNT_BYTES = 4, TAG_WORD = 1, TAG_OPERATOR = 2 };

const struct tsquery *tsquery_node(struct tsquery node, struct arena *mem)
{
    const struct tsquery *sides[] = {node.left, node.right};

    node.depth = 0;
    node.n_words = node.kind == TSQUERY_WORD;
    for (int i = 0; i < 2; i++) {
        if (sides[i] == NULL)
            continue;
        node.depth = sides[i]->depth < node.depth ? node.depth : sides[i]->depth + 1;
        node.n_words += sides[i]->n_words;
    }
    return memcpy(arena_alloc(mem, sizeof node), &node, sizeof node);
}

static void list_words(const struct tsquery *q, const struct tsquery **out)
{
    if (q->kind == TSQUERY_WORD) {
        *out = q;
        return;
    }
    list_words(q->right, out);
    if (q->left != NULL)
        list_words(q->left, out + q->right->n_words);
}

const struct tsquery **tsquery_words(const struct tsquery *q, struct arena *mem)
{
    const struct tsquery **words = arena_alloc(mem, q->n_words * sizeof(void *));

    list_words(q, words);
    return words;
}

struct tsquery_part tsquery_join(enum tsquery_kind kind, int64_t distance, struct tsquery_part left,
                                 struct tsquery_part right, struct arena *mem)
{
    struct tsquery node = {.kind = kind, .left = left.query, .right = right.query};
    int64_t gap = left.after + distance + right.before;

    if (kind != TSQUERY_PHRASE && left.query != NULL && right.query != NULL)
        return (struct tsquery_part){.query = tsquery_node(node, mem)};
    if (kind != TSQUERY_PHRASE)
        return left.query != NULL || (right.query == NULL && left.before > right.before) ? left
                                                                                         : right;
    if (left.query == NULL)
        return (struct tsquery_part){right.query, gap, right.query == NULL ? gap : right.after};
    if (right.query == NULL)
        return (struct tsquery_part){left.query, left.before, gap};
    node.distance = gap;
    return (struct tsquery_part){tsquery_node(node, mem), left.before, right.after};
}

/* The stored form */

/* Returns NULL, and sets r->bad, if the bytes are no tree. */
static const struct tsquery *take_node(struct rd *r, size_t depth, struct arena *mem)
{
    uint8_t tag = rd_u8(r);
    struct tsquery node = {0};

    if (tag == TAG_WORD) {
        node.weights = rd_u8(r);
        node.prefix = rd_u8(r) != 0;
        node.word = ts_word_take(r);
        r->bad |= node.weights >> TS_WEIGHTS != 0 || utf8_check(node.word, NULL) != ST_OK;
        return r->bad ? NULL : tsquery_node(node, mem);
    }
    node.kind = (enum tsquery_kind)rd_u8(r);
    r->bad |= tag != TAG_OPERATOR || node.kind == TSQUERY_WORD || node.kind > TSQUERY_PHRASE ||
              depth == TSQUERY_DEPTH_MAX;
    if (node.kind == TSQUERY_PHRASE)
        node.distance = (int64_t)get_be(rd_raw(r, 2));
    if (!r->bad)
        node.right = take_node(r, depth + 1, mem);
    if (!r->bad && node.kind != TSQUERY_NOT)
        node.left = take_node(r, depth + 1, mem);
    return r->bad ? NULL : tsquery_node(node, mem);
}

const struct tsquery *tsquery_open(struct bytes stored, struct arena *mem)
{
    struct rd r = rd_of(stored);

    (void)rd_raw(&r, HEADER_BYTES);
    return r.bad || rd_left(&r) == 0 ? NULL : take_node(&r, 0, mem);
}

struct writer {
    struct buf out;
    uint64_t n_nodes, word_bytes;
    struct err *err;
};

static enum status put_node(struct writer *w, const struct tsquery *q)
{
    enum status st = ST_OK;

    w->n_nodes++;
    if (q->kind == TSQUERY_WORD) {
        buf_put(&w->out, (uint8_t[]){TAG_WORD, q->weights, q->prefix}, 3);
        buf_put(&w->out, q->word.ptr, q->word.len);
        buf_put_u8(&w->out, 0);
        w->word_bytes += q->word.len + 1;
        return ts_word_check_length(q->word, w->err);
    }
    if (q->distance < 0 || q->distance > TSQUERY_DISTANCE_MAX)
        return err_set(w->err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "distance in phrase operator must be an integer value between zero and %d "
                       "inclusive",
                       TSQUERY_DISTANCE_MAX);
    buf_put(&w->out, (uint8_t[]){TAG_OPERATOR, (uint8_t)q->kind}, 2);
    if (q->kind == TSQUERY_PHRASE)
        put_be(&w->out, (uint64_t)q->distance, 2);
    TRY(put_node(w, q->right));
    if (q->left != NULL)
        TRY(put_node(w, q->left));
out:
    return st;
}

enum status tsquery_make(const struct tsquery *q, struct arena *mem, struct datum *out,
                         struct err *err)
{
    struct writer w = {.err = err};
    enum status st = ST_OK;

    if (q != NULL && q->depth > TSQUERY_DEPTH_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                       "tsquery has more than %d levels of operators", TSQUERY_DEPTH_MAX);
    (void)buf_extend(&w.out, HEADER_BYTES);
    if (q != NULL)
        TRY(put_node(&w, q));
    if (w.word_bytes > TS_TEXT_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "the words of a tsquery may have at most %d bytes", TS_TEXT_MAX));
    be64_put(w.out.ptr, w.n_nodes << 32 | w.word_bytes);
    *out = (struct datum){.type = TYPE_TSQUERY, .s = arena_copy(mem, buf_bytes(&w.out))};
out:
    buf_fini(&w.out);
    return st;
}

/* Text */

static void print_word(struct buf *out, const struct tsquery *q)
{
    ts_word_print(out, q->word);
    buf_put(out, ":", q->prefix || q->weights != 0);
    buf_put(out, "*", q->prefix);
    for (unsigned weight = TS_WEIGHTS; weight-- > 0;)
        if ((q->weights >> weight & 1) != 0)
            buf_put_u8(out, (uint8_t)ts_weight_letter(weight));
}

/* In parentheses if it binds less tightly than `least`. */
static void print_node(struct buf *out, const struct tsquery *q, int least, bool keeps_tree)
{
    static const int binding[] = {[TSQUERY_OR] = 1,
                                  [TSQUERY_AND] = 2,
                                  [TSQUERY_PHRASE] = 3,
                                  [TSQUERY_NOT] = 4,
                                  [TSQUERY_WORD] = 4};
    int own = binding[q->kind];

    if (q->kind == TSQUERY_WORD) {
        print_word(out, q);
        return;
    }
    buf_put(out, "( ", own < least ? 2 : 0);
    if (q->left != NULL)
        print_node(out, q->left, own, keeps_tree);
    if (q->kind == TSQUERY_NOT)
        buf_put_u8(out, '!');
    else if (q->kind != TSQUERY_PHRASE)
        buf_put(out, q->kind == TSQUERY_AND ? " & " : " | ", 3);
    else if (q->distance == 1)
        buf_put(out, " <-> ", 5);
    else
        buf_printf(out, " <%d> ", (int)q->distance);
    print_node(out, q->right, own + (q->kind == TSQUERY_PHRASE || (keeps_tree && q->left != NULL)),
               keeps_tree);
    buf_put(out, " )", own < least ? 2 : 0);
}

static struct bytes print_query(const struct tsquery *q, bool keeps_tree, struct arena *mem)
{
    struct buf out = {0};

    if (q != NULL)
        print_node(&out, q, 0, keeps_tree);
    return buf_finish_bytes(&out, mem);
}

struct bytes tsquery_text(const struct tsquery *q, struct arena *mem)
{
    return print_query(q, false, mem);
}

static enum status tsquery_in(const struct type_input *in, struct datum *out, struct err *err)
{
    enum status st = utf8_check(in->text, err);

    return st == ST_OK ? tsquery_parse(in->text, NULL, in->mem, out, err) : st;
}

static struct bytes tsquery_out(const struct datum *d, const struct func_env *env,
                                struct arena *mem)
{
    return print_query(tsquery_open(d->s, mem), type_output_is_exact(env), mem);
}

/* PostgreSQL's binary form */

static void tsquery_send(const struct datum *d, struct buf *out)
{
    if (d->s.len < HEADER_BYTES)
        return;
    buf_put(out, d->s.ptr, COUNT_BYTES);
    buf_put(out, d->s.ptr + HEADER_BYTES, d->s.len - HEADER_BYTES);
}

static enum status tsquery_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                   struct err *err)
{
    struct rd r = rd_of(wire);
    const struct tsquery *q = get_be(rd_raw(&r, COUNT_BYTES)) == 0 ? NULL : take_node(&r, 0, mem);

    if (r.bad || rd_left(&r) > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "incorrect binary data format for type tsquery");
    return tsquery_make(q, mem, out, err);
}

/* Comparison. PostgreSQL ignores weights and :*, and orders words by a checksum. */

static void put_sorted_node(struct buf *out, const struct tsquery *q)
{
    if (q->kind == TSQUERY_WORD) {
        buf_put_u8(out, UINT8_MAX);
        put_be(out, legacy_crc32(q->word) ^ INT32_MAX, 4); /* descending, as a signed number */
        buf_put(out, q->word.ptr, q->word.len);
        buf_put_u8(out, 0);
        return;
    }
    buf_put_u8(out, (uint8_t)(TSQUERY_PHRASE - q->kind));
    put_sorted_node(out, q->right);
    if (q->left != NULL)
        put_sorted_node(out, q->left);
    if (q->kind == TSQUERY_PHRASE)
        put_be(out, (uint64_t)(UINT16_MAX - q->distance), 2);
}

/* Returns a value whose bytes compare as the query does. Earlier text rules use the stored form. */
static struct datum sorted_form(const struct datum *d, struct arena *mem)
{
    const struct tsquery *q = text_rules_are_dissected() ? tsquery_open(d->s, mem) : NULL;
    struct buf out = {0};

    if (q == NULL)
        return *d;
    buf_put(&out, d->s.ptr, HEADER_BYTES);
    put_sorted_node(&out, q);
    return (struct datum){.type = d->type, .s = buf_finish_bytes(&out, mem)};
}

static int tsquery_cmp(const struct datum *a, const struct datum *b)
{
    struct arena mem;
    int order;

    arena_init(&mem, 0);
    order = bytes_cmp(sorted_form(a, &mem).s, sorted_form(b, &mem).s);
    arena_fini(&mem);
    return order;
}

static uint64_t tsquery_hash(const struct datum *d)
{
    struct arena mem;
    struct datum sorted;
    uint64_t hash;

    arena_init(&mem, 0);
    sorted = sorted_form(d, &mem);
    hash = bytes_datum_hash(&sorted);
    arena_fini(&mem);
    return hash;
}

static void tsquery_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct arena mem;
    struct datum sorted;

    arena_init(&mem, 0);
    sorted = sorted_form(d, &mem);
    bytes_put_key(out, &sorted, dir);
    arena_fini(&mem);
}

const struct type_ops type_tsquery = {
    .info = {TYPE_TSQUERY, "tsquery", 3615, -1, 'U'},
    .form = FORM_BYTES,
    .input = tsquery_in,
    .output = tsquery_out,
    .send = tsquery_send,
    .receive = tsquery_receive,
    .cmp = tsquery_cmp,
    .hash = tsquery_hash,
    .key_class = TYPE_TSQUERY,
    .put_key = tsquery_put_key,
    .get_key = bytes_get_key,
};
