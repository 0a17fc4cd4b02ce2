#include "placement/core/policy.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"

/* Words */

enum word_kind { WORD_END, WORD_NAME, WORD_NUMBER, WORD_SIGN };

struct reader {
    struct bytes text;
    size_t at;
    /* The word that comes next. */
    enum word_kind kind;
    struct bytes word;
    int position;
};

static bool is_alpha(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_pair(struct bytes text, size_t at, char first, char second)
{
    return at + 1 < text.len && text.ptr[at] == first && text.ptr[at + 1] == second;
}

/* As SQL has them: to the end of the line, or nested. 0: there is none, or it has no end. */
static size_t comment_len(struct bytes left)
{
    size_t n = 0, depth = 0;

    if (is_pair(left, 0, '-', '-')) {
        while (n < left.len && left.ptr[n] != '\n' && left.ptr[n] != '\r')
            n++;
        return n;
    }
    do {
        if (is_pair(left, n, '/', '*')) {
            depth++;
            n += 2;
        } else if (depth > 0 && is_pair(left, n, '*', '/')) {
            depth--;
            n += 2;
        } else {
            n++;
        }
    } while (depth > 0 && n < left.len);
    return depth == 0 && n > 1 ? n : 0;
}

static void skip_blanks(struct reader *r)
{
    for (;;) {
        struct bytes left = bytes_of(r->text.ptr + r->at, r->text.len - r->at);
        size_t n = comment_len(left);

        if (n == 0 && left.len > 0 &&
            (left.ptr[0] == ' ' || (left.ptr[0] >= '\t' && left.ptr[0] <= '\r')))
            n = 1;
        if (n == 0)
            return;
        r->at += n;
    }
}

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

/* Up to a comment. */
static size_t name_len(struct bytes left)
{
    size_t n = 0;

    if (!is_alpha(left.ptr[0]))
        return 0;
    while (n < left.len && (is_alpha(left.ptr[n]) || is_digit(left.ptr[n]) || left.ptr[n] == '_' ||
                            (left.ptr[n] == '-' && (n + 1 == left.len || left.ptr[n + 1] != '-'))))
        n++;
    return n;
}

static size_t number_len(struct bytes left)
{
    size_t n = 0;

    while (n < left.len && is_digit(left.ptr[n]))
        n++;
    return n;
}

static void next(struct reader *r)
{
    struct bytes left;
    size_t len;

    skip_blanks(r);
    left = bytes_of(r->text.ptr + r->at, r->text.len - r->at);
    r->position = (int)r->at + 1;
    if (left.len == 0) {
        r->kind = WORD_END;
        len = 0;
    } else if ((len = number_len(left)) > 0) {
        r->kind = WORD_NUMBER;
    } else if ((len = name_len(left)) > 0) {
        r->kind = WORD_NAME;
    } else {
        r->kind = WORD_SIGN;
        for (len = 1; len < left.len && (left.ptr[len] & 0xc0) == 0x80;) /* a whole character */
            len++;
    }
    r->word = bytes_of(left.ptr, len);
    r->at += len;
}

static bool is_word(const struct reader *r, const char *word)
{
    return r->kind != WORD_END && r->word.len == strlen(word) &&
           strncasecmp((const char *)r->word.ptr, word, r->word.len) == 0;
}

static bool take(struct reader *r, const char *word)
{
    bool is = is_word(r, word);

    if (is)
        next(r);
    return is;
}

static enum status wanted(const struct reader *r, const char *what, struct err *err)
{
    if (r->kind == WORD_END)
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s expected at the end", what);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s expected at \"%.*s\"", what,
                      r->word.len < 64 ? (int)r->word.len : 64, (const char *)r->word.ptr);
    return err_position(err, r->position);
}

static enum status refuse(int position, struct err *err, const char *fmt, ...) MRD_PRINTF(3, 4);

static enum status refuse(int position, struct err *err, const char *fmt, ...)
{
    char msg[sizeof err->msg];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(msg, sizeof msg, fmt, ap); /* names are short */
    va_end(ap);
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", msg);
    return err_position(err, position);
}

/* Clauses */

/* A number of things, at most `max` of them. */
static enum status read_count(struct reader *r, uint32_t max, uint32_t *out, struct err *err)
{
    uint32_t n = 0;

    if (r->kind != WORD_NUMBER)
        return wanted(r, "a number", err);
    for (size_t i = 0; i < r->word.len && n <= max; i++)
        n = 10 * n + (r->word.ptr[i] - '0');
    if (n == 0 || n > max)
        return refuse(r->position, err, "the number must be from 1 to %u, not %.*s", max,
                      r->word.len < 20 ? (int)r->word.len : 20, (const char *)r->word.ptr);
    next(r);
    *out = n;
    return ST_OK;
}

static const struct clause {
    const char *words[2]; /* the second may be NULL */
    size_t list;          /* its place in struct policy */
    uint32_t max;         /* in all regions together; 0: regions alone, without a number */
} clauses[] = {
    {{"voters", NULL}, offsetof(struct policy, voters), POLICY_VOTERS_MAX},
    {{"witnesses", NULL}, offsetof(struct policy, witnesses), POLICY_VOTERS_MAX - 1},
    {{"read", "replicas"}, offsetof(struct policy, replicas), POLICY_REPLICAS_MAX},
    {{"leaders", NULL}, offsetof(struct policy, leaders), 0},
    {{"residency", NULL}, offsetof(struct policy, residency), 0},
};
enum { N_CLAUSES = sizeof clauses / sizeof clauses[0], N_BEFORE_SURVIVE = 4 };

static struct policy_list *list_of(struct policy *p, const struct clause *c)
{
    return (struct policy_list *)(void *)((char *)p + c->list);
}

/* Small letters, as SQL has names without quotes. */
static bool get_name(struct bytes word, char out[static LOCALITY_NAME_MAX + 1])
{
    if (word.len > LOCALITY_NAME_MAX)
        return false;
    for (size_t i = 0; i < word.len; i++)
        out[i] = (char)(word.ptr[i] >= 'A' && word.ptr[i] <= 'Z' ? word.ptr[i] + 'a' - 'A'
                                                                 : word.ptr[i]);
    return locality_name_len(bytes_of(out, word.len)) == word.len;
}

/* "eu 2", or "eu" */
static enum status read_region(struct reader *r, const struct clause *c, struct policy_list *l,
                               struct err *err)
{
    struct policy_region region = {.position = r->position};
    enum status st = ST_OK;

    if (r->kind != WORD_NAME || !get_name(r->word, region.name))
        return wanted(r, "a region name", err);
    if (policy_find(l, region.name) != NULL)
        return refuse(r->position, err, "region \"%s\" is specified more than once", region.name);
    if (l->n == POLICY_REGIONS_MAX)
        return refuse(r->position, err, "more than %d regions", POLICY_REGIONS_MAX);
    next(r);
    if (c->max > 0)
        TRY(read_count(r, c->max, &region.n, err));
    l->at[l->n++] = region;
    if (policy_count(l) > c->max && c->max > 0)
        st = refuse(region.position, err, "more than %u %s%s%s", c->max, c->words[0],
                    c->words[1] != NULL ? " " : "", c->words[1] != NULL ? c->words[1] : "");
out:
    return st;
}

static enum status read_list(struct reader *r, const struct clause *c, struct policy_list *l,
                             struct err *err)
{
    enum status st = ST_OK;

    if (!take(r, "("))
        return wanted(r, "\"(\"", err);
    do {
        TRY(read_region(r, c, l, err));
    } while (take(r, ","));
    if (!take(r, ")"))
        st = wanted(r, "\",\" or \")\"", err);
out:
    return st;
}

/* "region", "2 nodes" */
static enum status read_survive(struct reader *r, struct policy *p, struct err *err)
{
    p->survive_position = r->position;
    p->n_survive = 1;
    if (r->kind == WORD_NUMBER) {
        enum status st = read_count(r, POLICY_VOTERS_MAX, &p->n_survive, err);

        if (st != ST_OK)
            return st;
    }
    for (int d = DOMAIN_NODE; d <= DOMAIN_REGION; d++) {
        char word[16];

        (void)snprintf(word, sizeof word, "%s%s", domain_name((enum failure_domain)d),
                       p->n_survive > 1 ? "s" : "");
        if (take(r, word)) {
            p->survive = (enum failure_domain)d;
            return ST_OK;
        }
    }
    return wanted(
        r, p->n_survive > 1 ? "nodes, zones or regions" : "node, zone, region or a number", err);
}

static const struct unit {
    const char *one, *many;
    uint32_t seconds;
} units[] = {{"day", "days", 86400},
             {"hour", "hours", 3600},
             {"minute", "minutes", 60},
             {"second", "seconds", 1}};

/* "90 minutes" */
static enum status read_history(struct reader *r, struct policy *p, struct err *err)
{
    const struct unit *u = units;
    uint32_t n = 0;
    enum status st;

    p->history_position = r->position;
    TRY(read_count(r, POLICY_HISTORY_MAX_S, &n, err));
    for (; !take(r, u->one) && !take(r, u->many); u++)
        if (u->seconds == 1)
            return wanted(r, "seconds, minutes, hours or days", err);
    if (n > POLICY_HISTORY_MAX_S / u->seconds)
        return refuse(p->history_position, err, "history cannot exceed %d days",
                      POLICY_HISTORY_MAX_S / 86400);
    p->history_s = n * u->seconds;
out:
    return st;
}

static enum status read_clause(struct reader *r, struct policy *p, struct err *err)
{
    int position = r->position;

    if (take(r, "survive"))
        return p->n_survive != 0 ? refuse(position, err, "survive is specified more than once")
                                 : read_survive(r, p, err);
    if (take(r, "history"))
        return p->history_s != 0 ? refuse(position, err, "history is specified more than once")
                                 : read_history(r, p, err);
    for (size_t i = 0; i < N_CLAUSES; i++) {
        const struct clause *c = &clauses[i];

        if (!take(r, c->words[0]))
            continue;
        if (c->words[1] != NULL && !take(r, c->words[1]))
            return wanted(r, c->words[1], err);
        if (list_of(p, c)->n > 0)
            return refuse(position, err, "%s is specified more than once", c->words[0]);
        return read_list(r, c, list_of(p, c), err);
    }
    return wanted(r, "voters, witnesses, read replicas, leaders, survive, residency or history",
                  err);
}

/* What no topology could keep */

static enum status check_resident(const struct policy *p, const struct policy_list *l,
                                  struct err *err)
{
    for (size_t i = 0; i < l->n && p->residency.n > 0; i++)
        if (policy_find(&p->residency, l->at[i].name) == NULL)
            return refuse(l->at[i].position, err, "region \"%s\" is outside the residency",
                          l->at[i].name);
    return ST_OK;
}

static enum status check(const struct policy *p, struct err *err)
{
    uint32_t votes = policy_count(&p->voters) + policy_count(&p->witnesses);
    enum status st = ST_OK;

    if (votes > POLICY_VOTERS_MAX)
        return refuse(p->witnesses.at[0].position, err,
                      "%u voters and witnesses exceed the limit of %d", votes, POLICY_VOTERS_MAX);
    for (size_t i = 0; i < p->leaders.n; i++)
        if (policy_find(&p->voters, p->leaders.at[i].name) == NULL)
            return refuse(p->leaders.at[i].position, err, "leader region \"%s\" has no voter",
                          p->leaders.at[i].name);
    TRY(check_resident(p, &p->voters, err));
    TRY(check_resident(p, &p->witnesses, err));
    TRY(check_resident(p, &p->replicas, err));
out:
    return st;
}

enum status policy_parse(struct bytes text, struct policy *out, struct err *err)
{
    struct reader r = {.text = text};
    struct policy p = {0};
    enum status st;

    next(&r);
    do {
        TRY(read_clause(&r, &p, err));
    } while (take(&r, ","));
    if (r.kind != WORD_END) {
        st = wanted(&r, "\",\" or the end", err);
        goto out;
    }
    if (p.voters.n == 0) {
        st = refuse(r.position, err, "the policy specifies no voters");
        goto out;
    }
    TRY(check(&p, err));
    *out = p;
out:
    return st;
}

const struct policy_region *policy_find(const struct policy_list *l, const char *region)
{
    for (size_t i = 0; i < l->n; i++)
        if (strcmp(l->at[i].name, region) == 0)
            return &l->at[i];
    return NULL;
}

uint32_t policy_count(const struct policy_list *l)
{
    uint32_t sum = 0;

    for (size_t i = 0; i < l->n; i++)
        sum += l->at[i].n;
    return sum;
}

/* Printing */

static void put_clause(const struct clause *c, const struct policy_list *l, struct buf *out)
{
    if (l->n == 0)
        return;
    buf_printf(out, "%s%s%s%s (", out->len > 0 ? ",\n" : "", c->words[0],
               c->words[1] != NULL ? " " : "", c->words[1] != NULL ? c->words[1] : "");
    for (size_t i = 0; i < l->n; i++) {
        buf_printf(out, "%s%s", i > 0 ? ", " : "", l->at[i].name);
        if (l->at[i].n > 0)
            buf_printf(out, " %u", l->at[i].n);
    }
    buf_printf(out, ")");
}

static void put_survive(const struct policy *p, struct buf *out)
{
    if (p->n_survive > 1)
        buf_printf(out, ",\nsurvive %u %ss", p->n_survive, domain_name(p->survive));
    else if (p->n_survive == 1)
        buf_printf(out, ",\nsurvive %s", domain_name(p->survive));
}

static void put_history(uint32_t seconds, struct buf *out)
{
    const struct unit *u = units;

    while (seconds % u->seconds != 0)
        u++;
    buf_printf(out, ",\nhistory %u %s", seconds / u->seconds,
               seconds == u->seconds ? u->one : u->many);
}

void policy_print(const struct policy *p, struct buf *out)
{
    ASSERT(out->len == 0 && p->voters.n > 0); /* which come first */
    for (size_t i = 0; i < N_CLAUSES; i++) {
        if (i == N_BEFORE_SURVIVE)
            put_survive(p, out);
        put_clause(&clauses[i],
                   (const struct policy_list *)(const void *)((const char *)p + clauses[i].list),
                   out);
    }
    if (p->history_s != 0)
        put_history(p->history_s, out);
    buf_printf(out, "\n");
}

size_t policy_rank(const struct policy *p, const char *region)
{
    const struct policy_region *r = policy_find(&p->leaders, region);

    return r == NULL ? p->leaders.n : (size_t)(r - p->leaders.at);
}

bool policy_list_within(const struct policy_list *inner, const struct policy_list *outer)
{
    for (size_t i = 0; i < inner->n; i++)
        if (policy_find(outer, inner->at[i].name) == NULL)
            return false;
    return true;
}

static bool same_list(const struct policy_list *a, const struct policy_list *b)
{
    bool same = a->n == b->n;

    for (size_t i = 0; same && i < a->n; i++)
        same = a->at[i].n == b->at[i].n && strcmp(a->at[i].name, b->at[i].name) == 0;
    return same;
}

bool policy_same(const struct policy *a, const struct policy *b)
{
    return same_list(&a->voters, &b->voters) && same_list(&a->witnesses, &b->witnesses) &&
           same_list(&a->replicas, &b->replicas) && same_list(&a->leaders, &b->leaders) &&
           same_list(&a->residency, &b->residency) && a->n_survive == b->n_survive &&
           a->survive == b->survive && a->history_s == b->history_s;
}

bool policy_is_inside(const struct policy *p, const struct policy_list *regions)
{
    return policy_list_within(&p->voters, regions) && policy_list_within(&p->witnesses, regions) &&
           policy_list_within(&p->replicas, regions);
}
