#include "sql/func/regex_syntax.h"

#include <ctype.h>

#include "sql/func/regex_posix.h"
#include "sql/func/regex_reader.h"
#include "sql/types/text_rules.h"

enum {
    DIALECTS = REGEX_LITERAL | REGEX_BASIC | REGEX_EXTENDED,
    LINES = REGEX_STOP_AT_LINES | REGEX_ANCHOR_LINES
};

/* What a quantifier would apply to. */
enum operand { OPERAND_NONE, OPERAND_CHARACTER, OPERAND_SUBEXPRESSION };

struct quantifier {
    int min, max;
    bool has_preference; /* all but {m} have */
    bool lazy;
};

static const char bad_operand[] = "quantifier operand invalid";
static const char bad_parentheses[] = "parentheses () not balanced";

static enum status read_prefixes(struct regex_reader *r);
static enum status read_alternatives(struct regex_reader *r);

static enum status read_pattern(struct regex_reader *r, struct buf *advanced)
{
    enum status st = ST_OK;

    TRY(read_prefixes(r));
    if ((r->traits.flags & REGEX_LITERAL) != 0) {
        while (r->rest.len > 0)
            regex_emit_letter(r, regex_next_char(r));
        return ST_OK;
    }
    if ((r->traits.flags & DIALECTS) != 0) {
        bool basic = (r->traits.flags & REGEX_BASIC) != 0;

        if (!(basic ? regex_from_basic : regex_from_extended)(r->rest, advanced))
            return regex_invalid(r, bad_operand);
        r->rest = buf_bytes(advanced);
    }
    TRY(read_alternatives(r));
    if (r->rest.len > 0)
        return regex_invalid(r, bad_parentheses);
out:
    return st;
}

enum status regex_translate(struct bytes pattern, uint32_t flags, struct buf *out,
                            struct regex_traits *out_traits, struct err *err)
{
    struct regex_reader r = {.rest = pattern, .out = out, .traits = {.flags = flags}, .err = err};
    struct buf advanced = {0};
    enum status st = read_pattern(&r, &advanced);

    buf_fini(&advanced);
    if (st == ST_OK)
        *out_traits = r.traits;
    return st;
}

/* The outline */

static size_t n_parts(const struct regex_reader *r)
{
    return r->parts != NULL ? r->parts->len / sizeof(struct regex_part) : 0;
}

static struct regex_part *part_at(const struct regex_reader *r, size_t i)
{
    return (struct regex_part *)(void *)r->parts->ptr + i;
}

/* Returns the index of a new part that begins here. */
static size_t open_part(struct regex_reader *r, enum regex_part_kind kind)
{
    const struct regex_part p = {kind, .begin = r->out->len, .min = 1, .max = 1,
                                 .groups_before = r->traits.n_groups};
    size_t i = n_parts(r);

    if (r->parts != NULL)
        buf_put(r->parts, &p, sizeof p);
    return i;
}

static void close_part(struct regex_reader *r, size_t i)
{
    if (r->parts == NULL)
        return;
    part_at(r, i)->after = n_parts(r);
    part_at(r, i)->end = r->out->len;
    part_at(r, i)->groups_after = r->traits.n_groups;
}

/* Tells the part of the current piece what its atom has turned out to be. */
static void mark_piece(struct regex_reader *r, enum regex_part_kind kind, uint32_t number)
{
    if (r->parts == NULL)
        return;
    part_at(r, n_parts(r) - 1)->kind = kind;
    part_at(r, n_parts(r) - 1)->number = number;
}

/* Where a piece's atom has ended, and what the reader had counted before it. */
struct piece {
    size_t part, atom_end;
    uint32_t n_backreferences;
    enum regex_preference preference;
};

static void close_piece(struct regex_reader *r, struct piece at, struct quantifier q)
{
    size_t i = at.part;
    enum regex_preference of_atom = r->preference, own = of_atom;
    struct regex_part *p;

    if (q.has_preference)
        own = q.lazy ? REGEX_PREFERS_LESS : REGEX_PREFERS_MORE;
    if (q.max == 0)
        own = REGEX_INDIFFERENT;
    r->preference = at.preference != REGEX_INDIFFERENT ? at.preference : own;
    if (q.max == 0)
        r->n_backreferences = at.n_backreferences;
    if (r->parts == NULL)
        return;
    p = part_at(r, i);
    p->min = q.min;
    p->max = q.max;
    p->atom_end = at.atom_end;
    p->preference = own;
    p->atom_preference = of_atom;
    p->has_backreference = r->n_backreferences > at.n_backreferences;
    if (q.max == 0 || (!p->has_backreference && r->traits.n_groups == p->groups_before)) {
        p->kind = REGEX_PLAIN;
        r->parts->len = (i + 1) * sizeof *p;
    }
    close_part(r, i);
}

enum status regex_outline(struct bytes pattern, uint32_t flags, struct buf *out,
                          struct buf *out_parts, struct err *err)
{
    struct regex_reader r = {
        .rest = pattern, .out = out, .parts = out_parts, .traits = {.flags = flags}, .err = err};
    struct buf advanced = {0};
    size_t whole = open_part(&r, REGEX_GROUP);
    enum status st = read_pattern(&r, &advanced);

    close_part(&r, whole);
    buf_fini(&advanced);
    return st;
}

static void emit_callout(struct regex_reader *r)
{
    regex_emit(r, r->parts != NULL && r->n_lookarounds == 0 ? "(?C2)" : "(?C)");
}

/* Flags */

bool regex_apply_flag(uint8_t letter, uint32_t *io_flags)
{
    static const struct {
        uint8_t letter;
        uint32_t off, on;
    } known[] = {{'i', 0, REGEX_ANY_CASE},
                 {'c', REGEX_ANY_CASE, 0},
                 {'x', 0, REGEX_EXPANDED},
                 {'t', REGEX_EXPANDED, 0},
                 {'n', 0, LINES},
                 {'m', 0, LINES},
                 {'s', LINES, 0},
                 {'p', LINES, REGEX_STOP_AT_LINES},
                 {'w', LINES, REGEX_ANCHOR_LINES},
                 {'q', DIALECTS, REGEX_LITERAL},
                 {'b', DIALECTS, REGEX_BASIC},
                 {'e', DIALECTS, REGEX_EXTENDED}};

    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (known[i].letter == letter) {
            *io_flags = (*io_flags & ~known[i].off) | known[i].on;
            return true;
        }
    }
    return false;
}

/* After ***= the rest is literal, and after ***: an advanced expression. (?letters) are flags. */
static enum status read_prefixes(struct regex_reader *r)
{
    uint32_t *flags = &r->traits.flags;

    if ((*flags & REGEX_LITERAL) != 0 || regex_accept(r, "***=")) {
        *flags = (*flags & ~DIALECTS) | REGEX_LITERAL;
        return ST_OK;
    }
    if (regex_accept(r, "***:"))
        *flags &= ~DIALECTS;
    if ((*flags & DIALECTS) != 0 || r->rest.len < 3 || !isalpha(r->rest.ptr[2]) ||
        !regex_accept(r, "(?"))
        return ST_OK;
    while (!regex_accept(r, ")")) {
        if (!regex_apply_flag(regex_peek(r), flags))
            return regex_invalid(r, "invalid embedded option");
        (void)regex_next_char(r); /* the letter */
    }
    return ST_OK;
}

/* Space and comments */

static void skip_past(struct regex_reader *r, uint32_t last)
{
    while (r->rest.len > 0 && regex_next_char(r) != last)
        continue;
}

static void skip_space(struct regex_reader *r)
{
    while ((r->traits.flags & REGEX_EXPANDED) != 0) {
        if (regex_accept(r, "#"))
            skip_past(r, '\n');
        else if (isspace(regex_peek(r)))
            (void)regex_next_char(r); /* the space */
        else
            break;
    }
}

static void skip_ignored(struct regex_reader *r)
{
    for (skip_space(r); regex_accept(r, "(?#"); skip_space(r))
        skip_past(r, ')');
}

/* Quantifiers */

/* A brace begins a bound only before a digit. */
static bool accept_bound(struct regex_reader *r)
{
    struct bytes start = r->rest;

    if (!regex_accept(r, "{"))
        return false;
    skip_space(r);
    if (isdigit(regex_peek(r)))
        return true;
    r->rest = start;
    return false;
}

/* REGEX_UNBOUNDED if no digit follows. A count that is too large stays so. */
static int read_count(struct regex_reader *r)
{
    int n = REGEX_UNBOUNDED;

    for (skip_space(r); isdigit(regex_peek(r)) && n <= REGEX_REPEAT_MAX; skip_space(r))
        n = (n == REGEX_UNBOUNDED ? 0 : n * 10) + (int)(regex_next_char(r) - '0');
    return n;
}

static enum status read_bound(struct regex_reader *r, struct quantifier *q)
{
    q->min = q->max = read_count(r);
    q->has_preference = regex_accept(r, ",");
    if (q->has_preference)
        q->max = read_count(r);
    if (r->rest.len == 0)
        return regex_invalid(r, "braces {} not balanced");
    if (!regex_accept(r, "}") || q->min > REGEX_REPEAT_MAX || q->max > REGEX_REPEAT_MAX ||
        (q->max != REGEX_UNBOUNDED && q->max < q->min))
        return regex_invalid(r, "invalid repetition count(s)");
    return ST_OK;
}

/* ST_NOTFOUND if none follows. */
static enum status read_quantifier(struct regex_reader *r, struct quantifier *q)
{
    enum status st = ST_OK;

    *q = (struct quantifier){.max = REGEX_UNBOUNDED, .has_preference = true};
    skip_ignored(r);
    if (regex_accept(r, "+"))
        q->min = 1;
    else if (regex_accept(r, "?"))
        q->max = 1;
    else if (accept_bound(r))
        TRY(read_bound(r, q));
    else if (!regex_accept(r, "*"))
        return ST_NOTFOUND;
    q->lazy = regex_accept(r, "?");
out:
    return st;
}

/* The operand has been written from `start` on. */
static void emit_quantifier(struct regex_reader *r, struct quantifier q, enum operand operand,
                            size_t start)
{
    /* PCRE2's DFA matcher counts the repetitions of x+, and so needs a state for each count.
     * For xx* it needs one. */
    if (operand == OPERAND_CHARACTER && q.min == 1 && q.max == REGEX_UNBOUNDED) {
        size_t len = r->out->len - start;
        uint8_t *copy = buf_extend(r->out, len);

        memcpy(copy, r->out->ptr + start, len);
        q.min = 0;
    }
    if (q.max == REGEX_UNBOUNDED)
        buf_printf(r->out, "{%d,}", q.min);
    else
        buf_printf(r->out, "{%d,%d}", q.min, q.max);
    regex_emit(r, q.lazy ? "?" : "");
    emit_callout(r);
    r->traits.branched |= operand == OPERAND_SUBEXPRESSION;
    r->traits.lazy |= q.has_preference && q.lazy;
    r->traits.greedy |= q.has_preference && !q.lazy;
}

/* Atoms */

/* Parses what follows an opening parenthesis. Within a lookaround, groups do not capture. */
static enum status read_group(struct regex_reader *r, enum operand *out)
{
    static const char *const lookarounds[] = {"?=", "?!", "?<=", "?<!"};
    const char *kind = "?:";
    bool looks = false;
    uint32_t number = 0;
    enum status st = ST_OK;

    for (size_t i = 0; !looks && i < sizeof lookarounds / sizeof lookarounds[0]; i++) {
        looks = regex_accept(r, lookarounds[i]);
        kind = looks ? lookarounds[i] : kind;
    }
    if (!looks && !regex_accept(r, "?:") && r->n_lookarounds == 0) {
        number = ++r->traits.n_groups;
        kind = "";
    }
    if (r->depth == REGEX_NESTING_MAX)
        return regex_invalid(r, "regular expression is too complex");
    mark_piece(r, REGEX_GROUP, number);
    buf_printf(r->out, "(%s", kind);
    r->open_groups[r->depth++] = number;
    r->n_lookarounds += looks;
    TRY(read_alternatives(r));
    r->n_lookarounds -= looks;
    r->depth--;
    if (!regex_accept(r, ")"))
        return regex_invalid(r, bad_parentheses);
    regex_emit(r, ")");
    *out = looks ? OPERAND_NONE : OPERAND_SUBEXPRESSION;
out:
    return st;
}

static enum status emit_backreference(struct regex_reader *r, uint32_t number)
{
    bool closed = number <= r->traits.n_groups;

    for (unsigned i = 0; i < r->depth; i++)
        closed &= r->open_groups[i] != number;
    if (!closed || r->n_lookarounds > 0)
        return regex_invalid(r, "invalid backreference number");
    mark_piece(r, REGEX_BACKREFERENCE, number);
    if (r->parts != NULL)
        regex_emit(r, "(?s:.*(?C2))");
    else if ((r->traits.flags & REGEX_ANY_CASE) != 0 && text_rules_are_dissected())
        buf_printf(r->out, "(?:(?C'%u')\\g{%u})", number, number);
    else
        buf_printf(r->out, "\\g{%u}", number);
    r->n_backreferences++;
    r->traits.has_backreference = r->traits.branched = true;
    return ST_OK;
}

static enum status read_escaped_atom(struct regex_reader *r, enum operand *out)
{
    struct regex_escape escape;
    enum status st = ST_OK;

    TRY(regex_read_escape(r, &escape));
    switch (escape.kind) {
    case ESCAPE_CHARACTER:
        regex_emit_letter(r, escape.value);
        break;
    case ESCAPE_CLASS:
        regex_emit_class(r, escape.class);
        break;
    case ESCAPE_CONSTRAINT:
        regex_emit(r, escape.text);
        *out = OPERAND_NONE;
        break;
    case ESCAPE_BACKREFERENCE:
        TRY(emit_backreference(r, escape.value));
        *out = OPERAND_SUBEXPRESSION;
        break;
    }
out:
    return st;
}

static enum status read_atom(struct regex_reader *r, enum operand *out)
{
    struct regex_escape edge = {0};

    if (regex_accept(r, "^"))
        edge.text = "^";
    else if (regex_accept(r, "$"))
        edge.text = "$";
    else if (regex_accept(r, "[[:<:]]"))
        (void)regex_class_escape(r, 'm', &edge); /* it exists */
    else if (regex_accept(r, "[[:>:]]"))
        (void)regex_class_escape(r, 'M', &edge); /* likewise */
    if (edge.text != NULL) {
        regex_emit(r, edge.text);
        *out = OPERAND_NONE;
        return ST_OK;
    }
    *out = OPERAND_CHARACTER;
    if (regex_accept(r, "*") || regex_accept(r, "+") || regex_accept(r, "?") || accept_bound(r))
        return regex_invalid(r, bad_operand);
    if (regex_accept(r, "("))
        return read_group(r, out);
    if (regex_accept(r, "["))
        return regex_read_brackets(r);
    if (regex_accept(r, "\\"))
        return read_escaped_atom(r, out);
    if (regex_accept(r, "."))
        regex_emit(r, ".");
    else
        regex_emit_letter(r, regex_next_char(r));
    return ST_OK;
}

/* An atom with its quantifier. Any other quantifier is then met where an atom should be. */
static enum status read_piece(struct regex_reader *r)
{
    size_t start = r->out->len;
    struct piece at = {open_part(r, REGEX_PLAIN), 0, r->n_backreferences, r->preference};
    enum operand operand = OPERAND_NONE;
    struct quantifier q;
    enum status st;

    r->preference = REGEX_INDIFFERENT;
    TRY(read_atom(r, &operand));
    if (operand == OPERAND_NONE) /* a lookaround takes no text */
        r->preference = REGEX_INDIFFERENT;
    at.atom_end = r->out->len;
    st = operand == OPERAND_NONE ? ST_NOTFOUND : read_quantifier(r, &q);
    if (st == ST_OK)
        emit_quantifier(r, q, operand, start);
    else
        q = (struct quantifier){.min = 1, .max = 1};
    close_piece(r, at, q);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Up to a closing parenthesis, or the end. Callouts count against the size of the compiled
 * pattern, so a long list of alternatives has them only at intervals. */
static enum status read_alternatives(struct regex_reader *r)
{
    enum { CALLOUT_INTERVAL = 64 };
    size_t n_bars = 0, branch = open_part(r, REGEX_BRANCH);
    enum status st = ST_OK;

    for (skip_ignored(r); r->rest.len > 0 && regex_peek(r) != ')'; skip_ignored(r)) {
        if (regex_accept(r, "|")) {
            close_part(r, branch);
            regex_emit(r, "|");
            if (n_bars++ % CALLOUT_INTERVAL == 0)
                emit_callout(r);
            branch = open_part(r, REGEX_BRANCH);
            r->traits.greedy = r->traits.branched = true;
            r->preference = REGEX_PREFERS_MORE;
        } else {
            TRY(read_piece(r));
        }
    }
    close_part(r, branch);
out:
    return st;
}
