/* Full-text search: making documents and queries, matching, ranking and headlines. */
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/textsearch/headline.h"
#include "sql/textsearch/queries.h"
#include "sql/textsearch/rank.h"
#include "sql/types/ts_config.h"
#include "sql/types/type_ops.h"

#define DEFAULT_SIMILARITY 0.3

struct search_settings func_search_settings(const struct func_env *env)
{
    return env != NULL && env->search != NULL
               ? *env->search
               : (struct search_settings){TS_CONFIG_ENGLISH, DEFAULT_SIMILARITY};
}

/* A call, with the configuration taken from its arguments if it names one. */
struct call {
    struct ts_context context;
    const struct datum *args;
    size_t n;
};

static struct call call_of(const struct func_env *env, const struct datum *args, size_t n,
                           struct arena *mem, struct err *err)
{
    bool named = args[0].type == TYPE_REGCONFIG;
    uint32_t config = named ? (uint32_t)args[0].i : func_search_settings(env).config;

    return (struct call){{config, env, mem, err}, args + named, n - named};
}

static enum status current_config(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_REGCONFIG, func_search_settings(env).config, out);
}

static enum status config_is_visible(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = ts_config_name((uint32_t)args[0].i) != NULL ? datum_bool(true) : datum_null(TYPE_BOOL);
    return ST_OK;
}

/* Documents */

/* What is taken from JSON: a bit for each enum json_kind, and this one. */
enum { JSON_KEYS = 1 << (JSON_OBJECT + 1) };

static enum status read_json_filter(struct bytes list, unsigned *out, struct err *err)
{
    static const struct {
        const char *name;
        unsigned bits;
    } names[] = {{"\"key\"", JSON_KEYS},
                 {"\"string\"", 1 << JSON_STRING},
                 {"\"numeric\"", 1 << JSON_NUMBER},
                 {"\"boolean\"", 1 << JSON_BOOL},
                 {"\"all\"", JSON_KEYS | 1 << JSON_STRING | 1 << JSON_NUMBER | 1 << JSON_BOOL}};
    struct json_iter it = json_items(list);
    bool is_array = json_kind(list) == JSON_ARRAY;

    *out = 0;
    for (bool first = true; is_array ? json_next(&it) : first; first = false) {
        struct bytes name = is_array ? it.value : list;
        unsigned bits = 0;

        for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
            bits |= bytes_eq(name, bytes_str(names[i].name)) ? names[i].bits : 0;
        if (bits == 0) {
            (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                          "wrong flag in flag array: %.*s", (int)name.len, (const char *)name.ptr);
            return err_hint(
                err, "The flags are \"string\", \"numeric\", \"boolean\", \"key\" and \"all\".");
        }
        *out |= bits;
    }
    return ST_OK;
}

/* Leaves a position free after it, so that no phrase reaches into the next scalar. */
static enum status add_scalar(const struct ts_context *c, struct ts_document *d, struct bytes v)
{
    size_t before = d->n;
    enum status st = ST_OK;

    if (json_kind(v) == JSON_STRING)
        TRY(json_unquote(v, c->mem, &v, c->err));
    TRY(limit_time(c->env, c->err));
    TRY(ts_document_add(c, d, v));
    d->n_positions += d->n > before;
out:
    return st;
}

static enum status add_json(const struct ts_context *c, struct ts_document *d, struct bytes v,
                            unsigned wanted)
{
    enum status st = ST_OK;

    for (struct json_walk w = {.rest = v}; json_step(&w);) {
        if (w.key.len > 0 && (wanted & JSON_KEYS) != 0)
            TRY(add_scalar(c, d, w.key));
        if (!json_closes(&w) && (wanted >> json_kind(w.token) & 1) != 0)
            TRY(add_scalar(c, d, w.token));
    }
out:
    return st;
}

static bool is_json(const struct datum *d)
{
    return d->type == TYPE_JSON || d->type == TYPE_JSONB;
}

static enum status to_tsvector(FUNC_ARGS)
{
    struct call c = call_of(env, args, n, mem, err);
    struct ts_document d = {0};
    unsigned wanted = 1 << JSON_STRING;
    enum status st = ST_OK;

    if (c.n == 2)
        TRY(read_json_filter(c.args[1].s, &wanted, err));
    if (is_json(&c.args[0]))
        TRY(add_json(&c.context, &d, json_trim(c.args[0].s), wanted));
    else
        TRY(ts_document_add(&c.context, &d, c.args[0].s));
    st = ts_document_finish(&c.context, &d, out);
out:
    return st;
}

static const struct func_columns token_columns = {2, {"tokid", "token"}, {TYPE_INT4, TYPE_TEXT}};

static enum status parse(ROWS_ARGS)
{
    const struct ts_tokens *tokens;
    const struct ts_token *t;
    enum status st = ST_OK;

    if (!bytes_eq(s->args[0].s, bytes_str("default")) &&
        !bytes_eq(s->args[0].s, bytes_str("pg_catalog.default")))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "text search parser \"%.*s\" does not exist", (int)s->args[0].s.len,
                       (const char *)s->args[0].s.ptr);
    if (s->n_rows == 0) {
        s->held = arena_alloc(s->keep, sizeof *tokens);
        TRY(ts_tokenize(s->args[1].s, s->env, s->keep, s->held, err));
    }
    tokens = s->held;
    if (s->n_rows == tokens->n)
        return ST_NOTFOUND;
    t = &tokens->items[s->n_rows];
    st = func_put_row(
        &token_columns,
        (struct datum[]){{.type = TYPE_INT4, .i = t->kind}, {.type = TYPE_TEXT, .s = t->text}},
        s->env, mem, out, err);
out:
    return st;
}

/* Queries */

static enum status query_of(enum ts_syntax syntax, struct call c, struct datum *out)
{
    return ts_query_of(&c.context, syntax, c.args[0].s, out);
}

static enum status to_tsquery(FUNC_ARGS)
{
    return query_of(TS_SYNTAX_TSQUERY, call_of(env, args, n, mem, err), out);
}

static enum status plain_to_tsquery(FUNC_ARGS)
{
    return query_of(TS_SYNTAX_PLAIN, call_of(env, args, n, mem, err), out);
}

static enum status phrase_to_tsquery(FUNC_ARGS)
{
    return query_of(TS_SYNTAX_PHRASE, call_of(env, args, n, mem, err), out);
}

static enum status web_to_tsquery(FUNC_ARGS)
{
    return query_of(TS_SYNTAX_WEB, call_of(env, args, n, mem, err), out);
}

/* Matching */

static enum status matches(FUNC_ARGS)
{
    struct call c = call_of(env, args, n, mem, err);
    bool swapped = args[0].type == TYPE_TSQUERY, found;
    struct datum document = args[swapped], query = args[!swapped];
    enum status st = ST_OK;

    if (document.type != TYPE_TSVECTOR)
        TRY(to_tsvector(env, &args[0], 1, mem, &document, err));
    if (query.type != TYPE_TSQUERY)
        TRY(plain_to_tsquery(env, &args[1], 1, mem, &query, err));
    TRY(ts_match(&c.context, tsvector_open(document.s, mem), tsquery_open(query.s, mem), &found));
    st = func_put_truth(found, out);
out:
    return st;
}

/* A negative weight keeps its default. */
static enum status read_weights(const struct datum *array, struct arena *mem, float *io,
                                struct err *err)
{
    struct array_iter it;
    struct datum weight;

    array_open(array, &it);
    if (it.shape.n_dims != 1 || it.n < TS_WEIGHTS)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "array of weight must have one dimension and %d items", TS_WEIGHTS);
    for (size_t i = 0; array_next(&it, mem, &weight); i++) {
        if (weight.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "array of weight must not contain nulls");
        if (i < TS_WEIGHTS && weight.d > 1)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "weight out of range");
        if (i < TS_WEIGHTS && weight.d >= 0)
            io[i] = (float)weight.d;
    }
    return ST_OK;
}

static enum status rank_by(__typeof__(ts_rank) *method, struct call c, struct datum *out)
{
    struct ts_ranking r = {.weights = {0.1F, 0.2F, 0.4F, 1}};
    size_t at = type_is_array(c.args[0].type);
    float value;
    enum status st = ST_OK;

    if (at == 1)
        TRY(read_weights(&c.args[0], c.context.mem, r.weights, c.context.err));
    r.document = tsvector_open(c.args[at].s, c.context.mem);
    r.query = tsquery_open(c.args[at + 1].s, c.context.mem);
    r.normalization = c.n > at + 2 ? (unsigned)c.args[at + 2].i : 0;
    TRY(method(&c.context, &r, &value));
    st = func_put_real(value, out);
out:
    return st;
}

static enum status rank(FUNC_ARGS)
{
    return rank_by(ts_rank, call_of(env, args, n, mem, err), out);
}

static enum status rank_covers(FUNC_ARGS)
{
    return rank_by(ts_rank_covers, call_of(env, args, n, mem, err), out);
}

/* Headlines */

struct marking {
    const struct ts_context *context;
    const struct tsquery *query;
    struct headline_options options;
    struct buf out, string;
};

/* Replaces each string by its headline. */
static enum status mark_json(struct marking *m, struct bytes v)
{
    enum status st = ST_OK;

    for (struct json_walk w = {.rest = v}; json_step(&w);) {
        struct bytes text;

        json_put_lead(&m->out, &w);
        if (json_closes(&w) || json_kind(w.token) != JSON_STRING) {
            buf_put(&m->out, w.token.ptr, w.token.len);
            continue;
        }
        buf_reset(&m->string);
        TRY(limit_time(m->context->env, m->context->err));
        TRY(json_unquote(w.token, m->context->mem, &text, m->context->err));
        TRY(headline_put(m->context, text, m->query, &m->options, &m->string));
        json_put_string(&m->out, buf_bytes(&m->string));
    }
out:
    return st;
}

static enum status headline(FUNC_ARGS)
{
    struct call c = call_of(env, args, n, mem, err);
    struct marking m = {.context = &c.context, .query = tsquery_open(c.args[1].s, mem)};
    struct datum result = {.type = is_json(&c.args[0]) ? c.args[0].type : TYPE_TEXT};
    enum status st;

    TRY(headline_options_read(c.n == 3 ? c.args[2].s : bytes_str(""), mem, &m.options, err));
    if (is_json(&result))
        TRY(mark_json(&m, json_trim(c.args[0].s)));
    else
        TRY(headline_put(&c.context, c.args[0].s, m.query, &m.options, &m.out));
    TRY(limit_value(env, mem, m.out.len, err));
    result.s = arena_copy(mem, buf_bytes(&m.out));
    if (result.type == TYPE_JSONB)
        TRY(json_normalize(result.s, env, mem, &result.s, err));
    *out = result;
out:
    buf_fini(&m.out);
    buf_fini(&m.string);
    return st;
}

#define ENTRY(fname, how, r, fn, ...)                                                              \
    {                                                                                              \
        .name = (fname), .n_args = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), \
        .args = {__VA_ARGS__}, .result = TYPE_##r, .volatility = FUNC_##how, .call = (fn)          \
    }
/* Without a configuration, the result depends on default_text_search_config. */
#define CONFIGURED(fname, r, fn, ...)         \
    ENTRY(fname, STABLE, r, fn, __VA_ARGS__), \
        ENTRY(fname, IMMUTABLE, r, fn, TYPE_REGCONFIG, __VA_ARGS__)
#define HEADLINE(t)                                                 \
    CONFIGURED("ts_headline", t, headline, TYPE_##t, TYPE_TSQUERY), \
        CONFIGURED("ts_headline", t, headline, TYPE_##t, TYPE_TSQUERY, TYPE_TEXT)
#define RANK(fname, fn)                                                                         \
    FUNC_BINARY(fname, TSVECTOR, TSQUERY, FLOAT4, fn),                                          \
        FUNC_TERNARY(fname, TSVECTOR, TSQUERY, INT4, FLOAT4, fn),                               \
        FUNC_TERNARY(fname, ARRAY_OF(FLOAT4), TSVECTOR, TSQUERY, FLOAT4, fn),                   \
        ENTRY(fname, IMMUTABLE, FLOAT4, fn, TYPE_ARRAY_OF(FLOAT4), TYPE_TSVECTOR, TYPE_TSQUERY, \
              TYPE_INT4)

static const struct func functions[] = {
    CONFIGURED("to_tsvector", TSVECTOR, to_tsvector, TYPE_TEXT),
    CONFIGURED("to_tsvector", TSVECTOR, to_tsvector, TYPE_JSON),
    CONFIGURED("to_tsvector", TSVECTOR, to_tsvector, TYPE_JSONB),
    CONFIGURED("json_to_tsvector", TSVECTOR, to_tsvector, TYPE_JSON, TYPE_JSONB),
    CONFIGURED("jsonb_to_tsvector", TSVECTOR, to_tsvector, TYPE_JSONB, TYPE_JSONB),
    CONFIGURED("to_tsquery", TSQUERY, to_tsquery, TYPE_TEXT),
    CONFIGURED("plainto_tsquery", TSQUERY, plain_to_tsquery, TYPE_TEXT),
    CONFIGURED("phraseto_tsquery", TSQUERY, phrase_to_tsquery, TYPE_TEXT),
    CONFIGURED("websearch_to_tsquery", TSQUERY, web_to_tsquery, TYPE_TEXT),
    HEADLINE(TEXT),
    HEADLINE(JSON),
    HEADLINE(JSONB),
    RANK("ts_rank", rank),
    RANK("ts_rank_cd", rank_covers),
    {.name = "get_current_ts_config",
     .result = TYPE_REGCONFIG,
     .volatility = FUNC_STABLE,
     .call = current_config},
    ENTRY("pg_ts_config_is_visible", STABLE, BOOL, config_is_visible, TYPE_OID),
    {.name = "ts_parse",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_RECORD,
     .columns = &token_columns,
     .gives_rows = true,
     .next = parse},
};
static const struct func operators[] = {
    FUNC_BINARY("@@", TSVECTOR, TSQUERY, BOOL, matches),
    FUNC_BINARY("@@", TSQUERY, TSVECTOR, BOOL, matches),
    FUNC_BINARY("@@@", TSVECTOR, TSQUERY, BOOL, matches),
    FUNC_BINARY("@@@", TSQUERY, TSVECTOR, BOOL, matches),
    ENTRY("@@", STABLE, BOOL, matches, TYPE_TEXT, TYPE_TSQUERY),
    ENTRY("@@", STABLE, BOOL, matches, TYPE_TEXT, TYPE_TEXT),
};

const struct func_table func_text_search_table = {functions,
                                                  sizeof functions / sizeof functions[0]};
const struct func_table oper_text_search_table = {operators,
                                                  sizeof operators / sizeof operators[0]};
