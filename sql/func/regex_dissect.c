#include "sql/func/regex_dissect.h"

#include <string.h>

#include "sql/types/utf8.h"

/* The excerpts that belong to one part. */
enum role {
    ROLE_WHOLE,   /* with its quantifier, or with the plain parts that follow a plain one */
    ROLE_REST,    /* up to the end of its branch */
    ROLE_ONCE,    /* without its quantifier */
    ROLE_BUT_LAST /* all its repetitions but one */
};

struct span {
    size_t from, to;
};

/* Two patterns that follow each other, and the ways to divide a span between them. */
struct division {
    struct regex_excerpt left, right;
    struct span span;
    struct buf ends;                  /* of `left`, as bits */
    size_t n_tried;                   /* positions */
    enum regex_preference preference; /* of `left` */
};

static enum status dissect_group(const struct regex_dissection *d, size_t i, struct span s);

static struct regex_excerpt excerpt(const struct regex_dissection *d, size_t i, enum role role,
                                    size_t end)
{
    return (struct regex_excerpt){i * REGEX_EXCERPTS_PER_PART + role, d->parts[i].begin, end, 1, 1};
}

/* Returns ST_NOTFOUND unless the excerpt matches exactly this span. */
static enum status matches(const struct regex_dissection *d, struct regex_excerpt e, struct span s)
{
    struct regex_ends ends = {s.from, s.to, s.to, .wants_first = true};
    enum status st = d->find_ends(d->arg, &e, &ends);

    return st == ST_OK && ends.found == REGEX_UNSET ? ST_NOTFOUND : st;
}

/* Unsets the groups from part `first` to the end of part `last`. */
static void unset_groups(const struct regex_dissection *d, size_t first, size_t last)
{
    for (size_t n = d->parts[first].groups_before + 1; n <= d->parts[last].groups_after; n++)
        d->groups[2 * n] = d->groups[2 * n + 1] = REGEX_UNSET;
}

static bool prefers_less(const struct regex_dissection *d, enum regex_preference p)
{
    return p == REGEX_INDIFFERENT ? d->traits.lazy && !d->traits.greedy : p == REGEX_PREFERS_LESS;
}

/* Finds the next position at which the left pattern can end, in the order of preference. */
static enum status next_end(const struct regex_dissection *d, struct division *v, size_t *out)
{
    size_t len = v->span.to - v->span.from;
    enum status st = ST_OK;

    if (v->ends.len == 0) {
        struct regex_ends ends = {v->span.from, v->span.from, v->span.to,
                                  .all = memset(buf_extend(&v->ends, len / 8 + 1), 0, len / 8 + 1)};

        TRY(d->find_ends(d->arg, &v->left, &ends));
    }
    for (st = ST_NOTFOUND; st == ST_NOTFOUND && v->n_tried <= len; v->n_tried++) {
        size_t at = prefers_less(d, v->preference) ? v->n_tried : len - v->n_tried;

        *out = v->span.from + at;
        if ((v->ends.ptr[at / 8] >> at % 8 & 1) != 0)
            st = ST_OK;
    }
out:
    return st;
}

/* Finds the next such position from which the right pattern matches the rest. */
static enum status next_middle(const struct regex_dissection *d, struct division *v, size_t *out)
{
    enum status st;

    while ((st = next_end(d, v, out)) == ST_OK &&
           (st = matches(d, v->right, (struct span){*out, v->span.to})) == ST_NOTFOUND)
        continue;
    return st;
}

/* Backreferences */

static uint32_t lower(uint32_t c, uint32_t flags)
{
    return c >= 0x80 && (flags & REGEX_ASCII) != 0 ? c : utf8_char_in_case(c, false);
}

size_t regex_repeats(struct bytes group, struct bytes text, uint32_t flags)
{
    size_t at = 0;

    if ((flags & REGEX_ANY_CASE) == 0)
        return bytes_starts(text, group) ? group.len : REGEX_UNSET;
    for (size_t i = 0; i < group.len; i += utf8_step(group, i), at += utf8_step(text, at)) {
        if (at == text.len || lower(utf8_get(group, i), flags) != lower(utf8_get(text, at), flags))
            return REGEX_UNSET;
    }
    return at;
}

static bool is_at_most(size_t n, int max)
{
    return max == REGEX_UNBOUNDED || n <= (size_t)max;
}

static enum status check_backreference(const struct regex_dissection *d, const struct regex_part *p,
                                       struct span s)
{
    const size_t *group = &d->groups[2 * p->number];
    size_t n = 0;

    if (group[0] == REGEX_UNSET)
        return ST_NOTFOUND;
    if (group[0] == group[1])
        return s.from == s.to ? ST_OK : ST_NOTFOUND;
    for (size_t len; s.from < s.to; s.from += len, n++) {
        len = regex_repeats(bytes_of(d->text.ptr + group[0], group[1] - group[0]),
                            bytes_of(d->text.ptr + s.from, s.to - s.from), d->traits.flags);
        if (len == REGEX_UNSET)
            return ST_NOTFOUND;
    }
    return n >= (size_t)p->min && is_at_most(n, p->max) ? ST_OK : ST_NOTFOUND;
}

/* Repeated groups. The last repetition sets the groups. */

/* A search, with backtracking, for the ends of all repetitions. */
struct repetitions {
    size_t part;
    struct span span;
    struct buf starts; /* of the repetitions so far, as an array of size_t */
    struct buf dead;   /* a bit for each position from which none lead to the end */
};

/* Returns whether repetition number n may be this one. It is empty only if the minimum needs it. */
static bool may_repeat(const struct regex_part *p, const struct repetitions *r, size_t n,
                       struct span s)
{
    size_t min = (size_t)p->min, at = s.to - r->span.from;

    if (s.to == r->span.to)
        return n >= min;
    return is_at_most(n + 1, p->max) && (r->dead.ptr[at / 8] >> at % 8 & 1) == 0 &&
           (s.to > s.from || (n < min && min - n >= r->span.to - s.to));
}

/* Moves io->to, which is REGEX_UNSET at first, to the next end that the repetition can have. */
static enum status next_repetition(const struct regex_dissection *d, const struct repetitions *r,
                                   struct span *io)
{
    const struct regex_part *p = &d->parts[r->part];
    const struct regex_excerpt once = excerpt(d, r->part, ROLE_ONCE, p->atom_end);
    bool is_lazy = prefers_less(d, p->atom_preference);
    enum status st;

    do {
        struct regex_ends ends = {io->from, io->from, r->span.to, .wants_first = is_lazy};

        if (io->to == (is_lazy ? ends.most : ends.least))
            return ST_NOTFOUND;
        if (io->to != REGEX_UNSET && is_lazy)
            ends.least = io->to + 1;
        else if (io->to != REGEX_UNSET)
            ends.most = io->to - 1;
        st = d->find_ends(d->arg, &once, &ends);
        if (st != ST_OK || ends.found == REGEX_UNSET)
            return st == ST_OK ? ST_NOTFOUND : st;
        io->to = ends.found;
        if (!may_repeat(p, r, r->starts.len / sizeof(size_t) + 1, *io))
            st = ST_NOTFOUND;
        else if (p->has_backreference || io->to == r->span.to)
            st = dissect_group(d, r->part, *io);
    } while (st == ST_NOTFOUND);
    return st;
}

static enum status dissect_repetitions(const struct regex_dissection *d, size_t i, struct span all)
{
    const struct regex_part *p = &d->parts[i];
    struct repetitions r = {.part = i, .span = all};
    struct span s = {all.from, REGEX_UNSET};
    size_t n_bytes = (all.to - all.from) / 8 + 1;
    bool may_be_absent = p->min == 0 && all.from == all.to;
    enum status st;

    if (may_be_absent && p->atom_preference == REGEX_PREFERS_LESS)
        return ST_OK;
    memset(buf_extend(&r.dead, n_bytes), 0, n_bytes);
    for (;;) {
        st = next_repetition(d, &r, &s);
        if (st == ST_OK && s.to < all.to) {
            buf_put(&r.starts, &s.from, sizeof s.from);
            s = (struct span){s.to, REGEX_UNSET};
        } else if (st == ST_NOTFOUND && r.starts.len > 0) {
            if (p->min <= 1 && p->max == REGEX_UNBOUNDED) /* else it depends on the count */
                r.dead.ptr[(s.from - all.from) / 8] |= (uint8_t)(1 << (s.from - all.from) % 8);
            s.to = s.from;
            r.starts.len -= sizeof s.from;
            memcpy(&s.from, r.starts.ptr + r.starts.len, sizeof s.from);
        } else {
            break;
        }
    }
    buf_fini(&r.starts);
    buf_fini(&r.dead);
    return st == ST_NOTFOUND && may_be_absent ? ST_OK : st;
}

/* PostgreSQL reads x{m,n} as x{m-1,n-1}x, so the last repetition gets what the others leave. */
static enum status dissect_last_repetition(const struct regex_dissection *d, size_t i,
                                           struct span s)
{
    const struct regex_part *p = &d->parts[i];
    struct division v = {excerpt(d, i, ROLE_BUT_LAST, p->atom_end),
                         excerpt(d, i, ROLE_ONCE, p->atom_end), .span = s,
                         .preference = p->preference};
    enum status st;

    v.left.min = p->min - 1;
    v.left.max = p->max == REGEX_UNBOUNDED ? p->max : p->max - 1;
    st = next_middle(d, &v, &s.from);
    buf_fini(&v.ends);
    return st == ST_OK ? dissect_group(d, i, s) : st;
}

/* The outline */

static enum status dissect_piece(const struct regex_dissection *d, size_t i, struct span s)
{
    const struct regex_part *p = &d->parts[i];

    if (p->kind == REGEX_PLAIN)
        return ST_OK;
    if (p->kind == REGEX_BACKREFERENCE)
        return check_backreference(d, p, s);
    if (p->min == 1 && p->max == 1)
        return dissect_group(d, i, s);
    return p->min > 0 && !p->has_backreference ? dissect_last_repetition(d, i, s)
                                               : dissect_repetitions(d, i, s);
}

/* Gives the span to the pieces of the branch from piece i on. Adjacent plain ones count as one. */
static enum status dissect_pieces(const struct regex_dissection *d, size_t branch, size_t i,
                                  struct span s)
{
    const struct regex_part *parts = d->parts;
    size_t after = parts[branch].after, last = i, middle = s.from, next;
    struct division v = {.span = s};
    enum status st;

    if (i == after)
        return ST_OK;
    while (parts[i].kind == REGEX_PLAIN && last + 1 < after && parts[last + 1].kind == REGEX_PLAIN)
        last++;
    next = parts[last].after;
    if (next == after)
        return dissect_piece(d, i, s);
    for (size_t k = i; k <= last && v.preference == REGEX_INDIFFERENT; k++)
        v.preference = parts[k].preference;
    v.left = excerpt(d, i, ROLE_WHOLE, parts[last].end);
    v.right = excerpt(d, next, ROLE_REST, parts[branch].end);
    while ((st = next_middle(d, &v, &middle)) == ST_OK) {
        st = dissect_piece(d, i, (struct span){s.from, middle});
        if (st == ST_OK)
            st = dissect_pieces(d, branch, next, (struct span){middle, s.to});
        if (st != ST_NOTFOUND)
            break;
        unset_groups(d, i, branch);
    }
    buf_fini(&v.ends);
    return st;
}

/* Of its branches, the first one that matches gets the span. */
static enum status dissect_group(const struct regex_dissection *d, size_t i, struct span s)
{
    const struct regex_part *p = &d->parts[i];
    bool has_one = d->parts[i + 1].after == p->after;
    enum status st = ST_NOTFOUND;

    unset_groups(d, i, i);
    for (size_t b = i + 1; st == ST_NOTFOUND && b < p->after; b = d->parts[b].after) {
        st = has_one ? ST_OK : matches(d, excerpt(d, b, ROLE_WHOLE, d->parts[b].end), s);
        if (st == ST_OK)
            st = dissect_pieces(d, b, b + 1, s);
    }
    if (st == ST_OK && p->number != 0) {
        d->groups[2 * p->number] = s.from;
        d->groups[2 * p->number + 1] = s.to;
    }
    return st;
}

enum status regex_dissect(const struct regex_dissection *d, size_t from, size_t to)
{
    d->groups[0] = from;
    d->groups[1] = to;
    return dissect_group(d, 0, (struct span){from, to});
}

enum status regex_dissect_best(const struct regex_dissection *d, size_t from, size_t most)
{
    struct division v = {excerpt(d, 0, ROLE_WHOLE, d->parts[0].end), .span = {from, most}};
    size_t to = from;
    enum status st;

    while ((st = next_end(d, &v, &to)) == ST_OK && (st = regex_dissect(d, from, to)) == ST_NOTFOUND)
        continue;
    buf_fini(&v.ends);
    return st;
}
