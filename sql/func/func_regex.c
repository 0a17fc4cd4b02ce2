/*
 * Regular expressions: ~ ~* !~ !~*, regexp_like, regexp_replace and their like. PCRE2 matches; what PostgreSQL's own dialect writes otherwise is
 * translated. Where several matches begin at one place Perl takes the first that it finds, and PostgreSQL the longest, or the shortest if
 * the quantifiers say so: regexp_replace asks PCRE2's other matcher, which sees them all.
 */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <ctype.h>
#include <pcre2.h>
#include <stdlib.h>

#include "base/check.h"
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/func/regex_posix.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum {
    STEPS_MAX = 2000000, /* of the matcher: some tenths of a second */
    STATES_MAX = 4096,   /* room for those in which the other matcher is at once */
    GROUPS_MAX = 32      /* whose texts can be asked for, and the match itself */
};

enum flag {
    ANY_CASE = 1,
    EXPANDED = 2,      /* white space and comments say nothing */
    STOP_AT_LINES = 4, /* neither . nor [^...] is a newline */
    ANCHOR_LINES = 8,  /* ^ and $ are at each line, too */
    LITERAL = 16,      /* every sign stands for itself */
    BASIC = 32,        /* POSIX's two dialects */
    EXTENDED = 64,
    DIALECTS = LITERAL | BASIC | EXTENDED
};

/* A pattern behind its directors and embedded options, and the flags with these. */
struct pattern {
    struct bytes text;
    uint32_t flags;
};

/* The pattern that was used last: nearly always it is the same for all rows. */
struct func_regex {
    char *pattern;
    size_t len;
    uint32_t flags;
    struct pattern plain; /* of these */
    struct buf advanced;  /* its text, where that was in one of POSIX's dialects */
    pcre2_code *code;
    pcre2_match_data *match;
    pcre2_match_context *limits;
    /* For the groups of a match whose end is known; NULL until they are wanted. */
    pcre2_code *to_end;
    pcre2_match_data *groups;
};

struct func_regex *func_regex_new(void)
{
    struct func_regex *l = xcalloc(1, sizeof *l);

    l->limits = pcre2_match_context_create(NULL);
    pcre2_set_match_limit(l->limits, STEPS_MAX);
    return l;
}

static void forget(struct func_regex *l)
{
    free(l->pattern);
    buf_fini(&l->advanced);
    l->advanced = (struct buf){0};
    pcre2_code_free(l->code);
    pcre2_match_data_free(l->match);
    pcre2_code_free(l->to_end);
    pcre2_match_data_free(l->groups);
    l->to_end = NULL;
    l->groups = NULL;
    l->pattern = NULL;
    l->code = NULL;
    l->match = NULL;
}

void func_regex_free(struct func_regex *l)
{
    if (l == NULL)
        return;
    forget(l);
    pcre2_match_context_free(l->limits);
    free(l);
}

/* One letter of the flags of a function, or of a pattern's embedded options (manual, table 9.24). False: there is no such. */
static bool take_flag(uint8_t letter, uint32_t *io)
{
    enum { LINES = STOP_AT_LINES | ANCHOR_LINES };
    static const struct {
        uint8_t letter;
        uint32_t off, on;
    } known[] = {{'i', 0, ANY_CASE},
                 {'c', ANY_CASE, 0},
                 {'x', 0, EXPANDED},
                 {'t', EXPANDED, 0},
                 {'n', 0, LINES},
                 {'m', 0, LINES},
                 {'s', LINES, 0},
                 {'p', LINES, STOP_AT_LINES},
                 {'w', LINES, ANCHOR_LINES},
                 {'q', DIALECTS, LITERAL},
                 {'b', DIALECTS, BASIC},
                 {'e', DIALECTS, EXTENDED}};

    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (known[i].letter == letter) {
            *io = (*io & ~known[i].off) | known[i].on;
            return true;
        }
    }
    return false;
}

static enum status bad_flag(uint8_t letter, const char *sqlstate, struct err *err)
{
    return err_set(err, ST_REJECT, sqlstate, "invalid regular expression option: \"%c\"",
                   letter < 0x80 ? letter : '?');
}

static bool skip_prefix(struct bytes *io, const char *prefix)
{
    size_t n = strlen(prefix);

    if (!bytes_starts(*io, bytes_str(prefix)))
        return false;
    *io = bytes_of(io->ptr + n, io->len - n);
    return true;
}

/* Behind ***= all is literal, behind ***: in PostgreSQL's own dialect, and (?letters) are flags. */
static enum status read_prefixes(struct pattern *p, struct err *err)
{
    if ((p->flags & LITERAL) != 0 || skip_prefix(&p->text, "***=")) {
        p->flags = (p->flags & ~DIALECTS) | LITERAL;
        return ST_OK;
    }
    if (skip_prefix(&p->text, "***:"))
        p->flags &= ~DIALECTS;
    if ((p->flags & DIALECTS) != 0 || p->text.len < 3 || !isalpha(p->text.ptr[2]) ||
        !skip_prefix(&p->text, "(?"))
        return ST_OK;
    while (!skip_prefix(&p->text, ")")) {
        uint8_t letter = p->text.len > 0 ? p->text.ptr[0] : '(';

        if (!take_flag(letter, &p->flags))
            return bad_flag(letter, SQLSTATE_INVALID_REGULAR_EXPRESSION, err);
        p->text = bytes_of(p->text.ptr + 1, p->text.len - 1);
    }
    return ST_OK;
}

static uint32_t options_of(uint32_t flags)
{
    return PCRE2_UTF | PCRE2_UCP | ((flags & ANY_CASE) != 0 ? PCRE2_CASELESS : 0) |
           ((flags & (EXPANDED | LITERAL)) == EXPANDED ? PCRE2_EXTENDED : 0) |
           ((flags & STOP_AT_LINES) != 0 ? 0 : PCRE2_DOTALL) |
           ((flags & ANCHOR_LINES) != 0 ? PCRE2_MULTILINE | PCRE2_ALT_CIRCUMFLEX
                                        : PCRE2_DOLLAR_ENDONLY);
}

static void copy_byte(struct bytes *io, struct buf *out)
{
    buf_put_u8(out, io->ptr[0]);
    *io = bytes_of(io->ptr + 1, io->len - 1);
}

/* What follows a backslash. PostgreSQL's borders of words are \y \Y \m \M, and \Z the end; \b is a backspace, \B a backslash; \u and \U are code points. */
static void translate_escape(struct bytes *io, struct buf *out)
{
    static const char *const words[][2] = {{"y", "\\b"},         {"Y", "\\B"}, {"m", "\\b(?=\\w)"},
                                           {"M", "\\b(?<=\\w)"}, {"Z", "\\z"}, {"b", "\\x08"},
                                           {"B", "\\\\"}};
    size_t digits = io->len == 0 ? 0 : io->ptr[0] == 'u' ? 4 : io->ptr[0] == 'U' ? 8 : 0;

    for (size_t k = 0; k < sizeof words / sizeof words[0]; k++) {
        if (skip_prefix(io, words[k][0])) {
            buf_put(out, words[k][1], strlen(words[k][1]));
            return;
        }
    }
    if (digits > 0 && io->len > digits) {
        buf_printf(out, "\\x{%.*s}", (int)digits, (const char *)io->ptr + 1);
        *io = bytes_of(io->ptr + 1 + digits, io->len - 1 - digits);
        return;
    }
    buf_put_u8(out, '\\');
    if (io->len > 0)
        copy_byte(io, out);
}

/* What follows the opening bracket of a set, up to its end. */
static void translate_set(struct bytes *io, uint32_t flags, struct buf *out)
{
    bool negated = skip_prefix(io, "^"), stops = negated && (flags & STOP_AT_LINES) != 0;
    bool in_class = false;

    buf_printf(out, "%s[%s", stops ? "(?:(?!\\n)" : "", negated ? "^" : "");
    if (skip_prefix(io, "]"))
        buf_put_u8(out, ']');
    while (io->len > 0 && (in_class || io->ptr[0] != ']')) {
        if ((flags & ANY_CASE) != 0 &&
            (skip_prefix(io, "[:upper:]") || skip_prefix(io, "[:lower:]"))) {
            buf_printf(out, "[:alpha:]");
        } else if (skip_prefix(io, "\\")) {
            translate_escape(io, out);
        } else {
            in_class = bytes_starts(*io, bytes_str("[:")) || (in_class && io->ptr[0] != ']');
            copy_byte(io, out);
        }
    }
    if (skip_prefix(io, "]"))
        buf_printf(out, "]%s", stops ? ")" : "");
}

/* As PCRE2 reads it. */
static struct bytes translated(struct pattern p, struct arena *mem)
{
    struct buf out = {0};
    struct bytes copy;

    while (p.text.len > 0) {
        if ((p.flags & LITERAL) != 0) {
            if (ispunct(p.text.ptr[0]))
                buf_put_u8(&out, '\\');
            copy_byte(&p.text, &out);
        } else if (skip_prefix(&p.text, "\\")) {
            translate_escape(&p.text, &out);
        } else if (skip_prefix(&p.text, "[")) {
            translate_set(&p.text, p.flags, &out);
        } else {
            copy_byte(&p.text, &out);
        }
    }
    copy = arena_copy(mem, buf_bytes(&out));
    buf_fini(&out);
    return copy;
}

/* With callouts before each item, or where that makes it too large, at each place that a match is tried from. */
static pcre2_code *compile_watched(struct bytes text, uint32_t options, struct arena *mem,
                                   int *out_error)
{
    PCRE2_SIZE at;
    pcre2_code *code =
        pcre2_compile(text.ptr, text.len, options | PCRE2_AUTO_CALLOUT, out_error, &at, NULL);

    if (code != NULL || *out_error != PCRE2_ERROR_PATTERN_TOO_LARGE)
        return code;
    return pcre2_compile(
        (PCRE2_SPTR)arena_printf(mem, "(?C)%.*s", (int)text.len, (const char *)text.ptr),
        PCRE2_ZERO_TERMINATED, options, out_error, &at, NULL);
}

/* The library counts its steps anew at each place in the text, and a run over all of it as one: so the statement's time is looked after here. */
struct watch {
    const struct func_env *env;
    uint64_t work;
    struct err *err;
};

static int look_at_time(pcre2_callout_block *b, void *arg)
{
    struct watch *w = arg;

    return limit_work(w->env, &w->work, 16 + b->subject_length, w->err) == ST_OK
               ? 0
               : PCRE2_ERROR_CALLOUT;
}

static enum status make_advanced(struct func_regex *l, struct err *err)
{
    if ((l->plain.flags & (BASIC | EXTENDED)) == 0)
        return ST_OK;
    if (!((l->plain.flags & BASIC) != 0 ? regex_from_basic : regex_from_extended)(l->plain.text,
                                                                                  &l->advanced))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                       "invalid regular expression: quantifier operand invalid");
    l->plain.text = buf_bytes(&l->advanced);
    return ST_OK;
}

static enum status compile(struct func_regex *l, struct bytes pattern, uint32_t flags,
                           struct arena *mem, struct err *err)
{
    PCRE2_UCHAR why[120];
    int code;

    if (l->code != NULL && l->len == pattern.len && l->flags == flags &&
        memcmp(l->pattern, pattern.ptr, pattern.len) == 0)
        return ST_OK;
    forget(l);
    l->pattern = xmalloc(pattern.len + 1);
    memcpy(l->pattern, pattern.ptr, pattern.len);
    l->len = pattern.len;
    l->flags = flags;
    l->plain = (struct pattern){bytes_of(l->pattern, l->len), flags};
    if (read_prefixes(&l->plain, err) != ST_OK || make_advanced(l, err) != ST_OK)
        return ST_REJECT;
    l->code = compile_watched(translated(l->plain, mem), options_of(l->plain.flags), mem, &code);
    if (l->code == NULL) {
        pcre2_get_error_message(code, why, sizeof why);
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                       "invalid regular expression: %s", (const char *)why);
    }
    l->match = pcre2_match_data_create(1, NULL);
    return ST_OK;
}

/* error: what a matcher has returned. */
static enum status gave_up(int error, struct err *err)
{
    if (error == PCRE2_ERROR_CALLOUT) /* look_at_time has said why */
        return ST_REJECT;
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                   "the regular expression needs more than %d steps on this text", STEPS_MAX);
}

static enum status match_with(struct func_regex *l, const struct func_env *env,
                              const struct datum *args, uint32_t flags, struct arena *mem,
                              bool *out, struct err *err)
{
    enum status st = compile(l, args[1].s, flags, mem, err);
    struct watch watch = {.env = env, .err = err};
    int found;

    if (st != ST_OK)
        return st;
    pcre2_set_callout(l->limits, look_at_time, &watch);
    found = pcre2_match(l->code, args[0].s.ptr, args[0].s.len, 0, PCRE2_NO_UTF_CHECK, l->match,
                        l->limits);
    if (found < 0 && found != PCRE2_ERROR_NOMATCH)
        return gave_up(found, err);
    *out = found >= 0;
    return ST_OK;
}

static enum status matches(const struct func_env *env, const struct datum *args, uint32_t flags,
                           bool wanted, struct arena *mem, struct datum *out, struct err *err)
{
    struct func_regex *own = env->regex == NULL ? func_regex_new() : NULL;
    bool yes = false;
    enum status st = match_with(own != NULL ? own : env->regex, env, args, flags, mem, &yes, err);

    func_regex_free(own);
    *out = (struct datum){.type = TYPE_BOOL, .b = yes == wanted};
    return st;
}

enum status func_regex_like(const struct func_env *env, struct bytes text, struct bytes pattern,
                            const char *flags, struct arena *mem, bool *out, struct err *err)
{
    bool plain = strchr(flags, 'q') != NULL;
    const struct datum args[] = {{.type = TYPE_TEXT, .s = text}, {.type = TYPE_TEXT, .s = pattern}};
    uint32_t how = plain ? LITERAL : strchr(flags, 's') != NULL ? 0 : STOP_AT_LINES;
    struct datum yes;
    enum status st = ST_OK;

    how |= strchr(flags, 'i') != NULL ? ANY_CASE : 0;
    how |= strchr(flags, 'm') != NULL ? ANCHOR_LINES : 0;
    TRY(matches(env, args, how, true, mem, &yes, err));
    *out = yes.b;
out:
    return st;
}

#define MATCH(fname, flags, wanted)                              \
    static enum status fname(FUNC_ARGS)                          \
    {                                                            \
        FUNC_UNUSED;                                             \
        return matches(env, args, flags, wanted, mem, out, err); \
    }
MATCH(match, 0, true)
MATCH(match_any_case, ANY_CASE, true)
MATCH(no_match, 0, false)
MATCH(no_match_any_case, ANY_CASE, false)

/* Flags, of which the last word counts. out_all: there is a g; NULL: there must be none. As an argument, e means what b does:
 * so it is in PostgreSQL, whatever its manual says. */
static enum status read_flags(struct bytes text, uint32_t *out, bool *out_all, struct err *err)
{
    *out = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == 'g' && out_all != NULL)
            *out_all = true;
        else if (!take_flag(text.ptr[i] == 'e' ? 'b' : text.ptr[i], out))
            return bad_flag(text.ptr[i], SQLSTATE_INVALID_PARAMETER_VALUE, err);
    }
    return ST_OK;
}

static enum status like_with_flags(FUNC_ARGS)
{
    uint32_t flags;
    enum status st = read_flags(args[2].s, &flags, NULL, err);

    FUNC_UNUSED;
    return st == ST_OK ? matches(env, args, flags, true, mem, out, err) : st;
}

/* regexp_replace */

struct replacing {
    const struct func_env *env;
    struct func_regex *l;
    struct bytes text, with;
    uint32_t flags;
    bool shortest;                 /* of the matches that begin at one place */
    bool groups;                   /* the replacement names some */
    uint32_t n_groups;             /* that the pattern has; of each_match() */
    size_t start;                  /* bytes that are left alone */
    int64_t number;                /* of the match that is replaced; 0: all */
    PCRE2_SIZE at[2 * GROUPS_MAX]; /* of the match and its groups */
};

/* Behind a quantifier, if one begins at i; else i. *out_choice: it may take more or less. */
static size_t quantifier_end(struct bytes p, size_t i, bool *out_choice)
{
    size_t end = i + 1;

    *out_choice = p.ptr[i] == '*' || p.ptr[i] == '+' || p.ptr[i] == '?';
    if (*out_choice)
        return end;
    if (p.ptr[i] != '{' || end == p.len || p.ptr[end] < '0' || p.ptr[end] > '9')
        return i;
    for (; end < p.len && p.ptr[end] != '}'; end++)
        *out_choice |= p.ptr[end] == ',';
    return end < p.len ? end + 1 : end;
}

/* PostgreSQL takes the longest match or the shortest by the first quantifier that has a choice. Where they do not agree, that says
 * more than PCRE2 can be told. */
static enum status find_preference(struct pattern of, bool *out_shortest, struct err *err)
{
    struct bytes p = (of.flags & LITERAL) != 0 ? bytes_of(NULL, 0) : of.text;
    bool greedy = false, lazy = false, in_set = false, choice;

    for (size_t i = 0; i < p.len; i++) {
        size_t end;

        if (p.ptr[i] == '\\') {
            i++;
            continue;
        }
        in_set = p.ptr[i] == '[' || (in_set && p.ptr[i] != ']');
        greedy |= !in_set && p.ptr[i] == '|';
        if (in_set || (i > 0 && p.ptr[i] == '?' && p.ptr[i - 1] == '('))
            continue;
        end = quantifier_end(p, i, &choice);
        if (end == i)
            continue;
        i = end - 1;
        if (end < p.len && p.ptr[end] == '?') {
            lazy |= choice;
            i++;
        } else {
            greedy |= choice;
        }
    }
    *out_shortest = lazy;
    if (!greedy || !lazy)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "greedy and non-greedy parts in one regular expression are not supported here");
}

static int ends_there(pcre2_callout_block *b, void *end)
{
    return b->current_position != *(const PCRE2_SIZE *)end; /* 1: look for another way */
}

/* The same expression, with a question at its end. */
static enum status compile_to_end(struct func_regex *l, struct arena *mem, struct err *err)
{
    struct bytes text = translated(l->plain, mem);
    uint32_t options = options_of(l->plain.flags);
    const char *whole = arena_printf(mem, "(?:%.*s%s)(?C1)", (int)text.len, (const char *)text.ptr,
                                     (options & PCRE2_EXTENDED) != 0 ? "\n" : "");
    PCRE2_SIZE at;
    int code;

    if (l->to_end != NULL)
        return ST_OK;
    l->to_end = pcre2_compile((PCRE2_SPTR)whole, strlen(whole), options | PCRE2_NO_AUTO_POSSESS,
                              &code, &at, NULL);
    if (l->to_end == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                       "invalid regular expression: its groups cannot be told");
    l->groups = pcre2_match_data_create(GROUPS_MAX, NULL);
    return ST_OK;
}

/* found: what the matcher has returned, the number of groups that are set; 0: all that there is room for. The rest is not written. */
static void take_groups(struct replacing *r, pcre2_match_data *from, int found)
{
    uint32_t n = found == 0 ? pcre2_get_ovector_count(from) : (uint32_t)found;

    for (uint32_t i = 0; i < 2 * GROUPS_MAX; i++)
        r->at[i] = i < 2 * n ? pcre2_get_ovector_pointer(from)[i] : PCRE2_UNSET;
}

/* What the groups hold when the match ends where it does. Where several ways lead there, (a|ab)(b?) in "ab", it is the first one, and not
 * as in PostgreSQL the one whose first groups are longest. */
static enum status find_groups(struct replacing *r, struct arena *mem, struct err *err)
{
    PCRE2_SIZE end = r->at[1];
    enum status st = compile_to_end(r->l, mem, err);
    int found;

    if (st != ST_OK)
        return st;
    pcre2_set_callout(r->l->limits, ends_there, &end);
    found = pcre2_match(r->l->to_end, r->text.ptr, r->text.len, r->at[0],
                        PCRE2_NO_UTF_CHECK | PCRE2_ANCHORED, r->l->groups, r->l->limits);
    if (found < 0)
        return gave_up(found, err);
    take_groups(r, r->l->groups, found);
    return ST_OK;
}

/* The next match from `from` on. With a reference back to a group it is Perl's choice: the other matcher has no groups. */
static enum status find_match(struct replacing *r, size_t from, struct arena *mem, bool *out,
                              struct err *err)
{
    int states[STATES_MAX];
    uint32_t how = PCRE2_NO_UTF_CHECK | (r->shortest ? PCRE2_DFA_SHORTEST : 0);
    struct watch watch = {.env = r->env, .work = LIMIT_WORK - 1, .err = err};
    int found;

    pcre2_set_callout(r->l->limits, look_at_time, &watch);
    found = pcre2_dfa_match(r->l->code, r->text.ptr, r->text.len, from, how, r->l->match,
                            r->l->limits, states, STATES_MAX);
    if (found == PCRE2_ERROR_DFA_UITEM)
        found = pcre2_match(r->l->code, r->text.ptr, r->text.len, from, PCRE2_NO_UTF_CHECK,
                            r->l->match, r->l->limits);
    *out = found >= 0;
    if (found == PCRE2_ERROR_NOMATCH)
        return ST_OK;
    if (found < 0)
        return gave_up(found, err);
    take_groups(r, r->l->match, found);
    return r->groups ? find_groups(r, mem, err) : ST_OK;
}

/* Number of the group that \1 to \9 or \& at i names; -1: it is a text like any other. */
static int named_group(struct bytes with, size_t i)
{
    uint8_t c = with.ptr[i] == '\\' && i + 1 < with.len ? with.ptr[i + 1] : 0;

    return c == '&' ? 0 : c >= '1' && c <= '9' ? c - '0' : -1;
}

static void put_replacement(const struct replacing *r, struct buf *out)
{
    for (size_t i = 0; i < r->with.len; i++) {
        int k = named_group(r->with, i);

        if (k < 0)
            buf_put_u8(out, r->with.ptr[i]);
        else if (r->at[2 * k] != PCRE2_UNSET)
            buf_put(out, r->text.ptr + r->at[2 * k], r->at[2 * k + 1] - r->at[2 * k]);
        i +=
            k >= 0 || (r->with.ptr[i] == '\\' && i + 1 < r->with.len && r->with.ptr[i + 1] == '\\');
    }
}

static size_t next_character(struct bytes s, size_t i)
{
    i++;
    while (i < s.len && (s.ptr[i] & 0xc0) == 0x80)
        i++;
    return i;
}

static enum status replace_matches(struct replacing *r, struct arena *mem, struct buf *out,
                                   struct err *err)
{
    size_t copied = 0;
    uint64_t work = 0;
    bool found;
    enum status st = ST_OK;

    for (size_t from = r->start; from <= r->text.len;) {
        struct arena_mark mark = arena_mark(mem);

        TRY(limit_work(r->env, &work, 64 + r->with.len, err));
        TRY(find_match(r, from, mem, &found, err));
        arena_cut(mem, &mark);
        if (!found)
            break;
        from = r->at[0] == r->at[1] ? next_character(r->text, r->at[1]) : r->at[1];
        if (r->number > 1) {
            r->number--;
            continue;
        }
        buf_put(out, r->text.ptr + copied, r->at[0] - copied);
        put_replacement(r, out);
        copied = r->at[1];
        TRY(limit_value(r->env, mem, out->len, err));
        if (r->number == 1)
            break;
    }
    buf_put(out, r->text.ptr + copied, r->text.len - copied);
    TRY(limit_value(r->env, mem, out->len, err));
out:
    return st;
}

static enum status replace(struct replacing *r, const struct datum *args, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct func_regex *own = r->env->regex == NULL ? func_regex_new() : NULL;
    struct buf made = {0};
    enum status st = ST_OK;

    r->l = own != NULL ? own : r->env->regex;
    r->text = args[0].s;
    r->with = args[2].s;
    for (size_t i = 0; i < r->with.len; i++) {
        r->groups |= named_group(r->with, i) > 0;
        i += r->with.ptr[i] == '\\';
    }
    TRY(compile(r->l, args[1].s, r->flags, mem, err));
    TRY(find_preference(r->l->plain, &r->shortest, err));
    TRY(replace_matches(r, mem, &made, err));
    *out = (struct datum){.type = TYPE_TEXT, .s = arena_copy(mem, buf_bytes(&made))};
out:
    buf_fini(&made);
    func_regex_free(own);
    return st;
}

/* (text, pattern, replacement [, flags]) */
static enum status replace_flags(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = 1};
    bool all = false;
    enum status st = ST_OK;

    if (n > 3)
        TRY(read_flags(args[3].s, &r.flags, &all, err));
    r.number = !all;
    TRY(replace(&r, args, mem, out, err));
out:
    if (st != ST_OK && n > 3 && args[3].s.len > 0 && args[3].s.ptr[0] >= '0' &&
        args[3].s.ptr[0] <= '9')
        return err_hint(err,
                        "If you meant to use regexp_replace() with a start parameter, cast the "
                        "fourth argument to integer explicitly.");
    return st;
}

static enum status wrong_value(const char *name, int64_t v, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "invalid value for parameter \"%s\": %lld", name, (long long)v);
}

/* (text, pattern, replacement, start [, number [, flags]]) */
static enum status replace_from(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = n > 4 ? args[4].i : 1};
    bool all;
    enum status st = ST_OK;

    if (args[3].i <= 0)
        return wrong_value("start", args[3].i, err);
    if (r.number < 0)
        return wrong_value("n", r.number, err);
    if (n > 5)
        TRY(read_flags(args[5].s, &r.flags, &all, err));
    for (int64_t i = 1; i < args[3].i && r.start <= args[0].s.len; i++)
        r.start = next_character(args[0].s, r.start);
    TRY(replace(&r, args, mem, out, err));
out:
    return st;
}

/* Looking at matches */

/* Calls fn for each match from r->start on, until it gives ST_NOTFOUND. args: the text and the pattern. */
static enum status each_match(struct replacing *r, const struct datum *args, struct arena *mem,
                              enum status (*fn)(struct replacing *r, void *arg, struct err *err),
                              void *arg, struct err *err)
{
    struct func_regex *own = r->env->regex == NULL ? func_regex_new() : NULL;
    uint64_t work = 0;
    bool found = true;
    enum status st = ST_OK;

    r->l = own != NULL ? own : r->env->regex;
    r->text = args[0].s;
    TRY(compile(r->l, args[1].s, r->flags, mem, err));
    TRY(find_preference(r->l->plain, &r->shortest, err));
    (void)pcre2_pattern_info(r->l->code, PCRE2_INFO_CAPTURECOUNT, &r->n_groups); /* it is known */
    r->groups &= r->n_groups > 0;
    if (r->groups && r->n_groups >= GROUPS_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "a regular expression may capture at most %d groups", GROUPS_MAX - 1));
    for (size_t from = r->start; from <= r->text.len;) {
        TRY(limit_work(r->env, &work, 64, err));
        TRY(find_match(r, from, mem, &found, err));
        if (!found)
            break;
        from = r->at[0] == r->at[1] ? next_character(r->text, r->at[1]) : r->at[1];
        TRY(fn(r, arg, err));
    }
out:
    func_regex_free(own);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static struct datum piece(const struct replacing *r, size_t from, size_t to)
{
    if (from == PCRE2_UNSET)
        return datum_null(TYPE_TEXT);
    return (struct datum){.type = TYPE_TEXT, .s = bytes_of(r->text.ptr + from, to - from)};
}

/* Stops at match number r->number, which is 0 then. */
static enum status count_down(struct replacing *r, void *arg, struct err *err)
{
    (void)arg;
    (void)err;
    return --r->number == 0 ? ST_NOTFOUND : ST_OK;
}

/* (text, pattern [, start [, number ...]]), with flags as argument number `flags_at`. r->number is 0 if there is such a match. */
static enum status find_nth(struct replacing *r, const struct datum *args, size_t n,
                            size_t flags_at, struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    if (n > 2 && flags_at > 2 && args[2].i <= 0)
        return wrong_value("start", args[2].i, err);
    if (n > 3 && flags_at > 3 && args[3].i <= 0)
        return wrong_value("n", args[3].i, err);
    if (n > 3 && flags_at > 3)
        r->number = args[3].i;
    if (n > flags_at)
        TRY(read_flags(args[flags_at].s, &r->flags, NULL, err));
    for (int64_t i = 1; n > 2 && flags_at > 2 && i < args[2].i && r->start <= args[0].s.len; i++)
        r->start = next_character(args[0].s, r->start);
    TRY(each_match(r, args, mem, count_down, NULL, err));
out:
    return st;
}

static enum status regexp_count(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = -1};
    enum status st = find_nth(&r, args, n, 3, mem, err);

    return st == ST_OK ? func_put_int(TYPE_INT4, -1 - r.number, out) : st;
}

/* Where the group begins and ends; NULL: there is none. A pattern without groups is its own first one. */
static const PCRE2_SIZE *group_at(const struct replacing *r, int64_t group)
{
    if (r->number != 0 || group > (r->n_groups > 0 ? r->n_groups : 1))
        return NULL;
    group = r->n_groups > 0 ? group : 0;
    return r->at[2 * group] == PCRE2_UNSET ? NULL : &r->at[2 * group];
}

/* (text, pattern, start, number, flags, group) */
static enum status regexp_substr(FUNC_ARGS)
{
    int64_t group = n > 5 ? args[5].i : 0;
    struct replacing r = {.env = env, .number = 1, .groups = group > 0};
    const PCRE2_SIZE *at;
    enum status st =
        group < 0 ? wrong_value("subexpr", group, err) : find_nth(&r, args, n, 4, mem, err);

    at = st == ST_OK ? group_at(&r, group) : NULL;
    *out = at == NULL ? datum_null(TYPE_TEXT) : piece(&r, at[0], at[1]);
    return st;
}

/* (text, pattern, start, number, 1 for the end, flags, group) */
static enum status regexp_instr(FUNC_ARGS)
{
    int64_t group = n > 6 ? args[6].i : 0, end = n > 4 ? args[4].i : 0;
    struct replacing r = {.env = env, .number = 1, .groups = group > 0};
    const PCRE2_SIZE *at;
    enum status st = ST_OK;

    if (group < 0 || (end != 0 && end != 1))
        return wrong_value(group < 0 ? "subexpr" : "endoption", group < 0 ? group : end, err);
    TRY(find_nth(&r, args, n, 5, mem, err));
    at = group_at(&r, group);
    st = func_put_int(TYPE_INT4,
                      at == NULL ? 0 : 1 + (int64_t)utf8_count(bytes_of(r.text.ptr, at[end])), out);
out:
    return st;
}

/* substring(text FROM pattern) */
static enum status first_group(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = 1, .groups = true};
    enum status st = find_nth(&r, args, n, 2, mem, err);
    const PCRE2_SIZE *at = st == ST_OK ? group_at(&r, 1) : NULL;

    *out = at == NULL ? datum_null(TYPE_TEXT) : piece(&r, at[0], at[1]);
    return st;
}

/* The groups of the match at hand as an array, or the whole match if it has none. */
static enum status put_groups(const struct replacing *r, struct arena *mem, struct datum *out,
                              struct err *err)
{
    struct array_shape shape = array_shape_of(r->n_groups > 0 ? r->n_groups : 1);
    struct buf items = {0};

    for (uint32_t i = r->n_groups > 0; i <= r->n_groups; i++) {
        struct datum text = piece(r, r->at[2 * i], r->at[2 * i + 1]);

        array_put(&items, &text);
    }
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, r->env, mem, out, err);
}

static enum status regexp_match(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = 1, .groups = true};
    enum status st = find_nth(&r, args, n, 2, mem, err);

    *out = datum_null(TYPE_ARRAY_OF(TEXT));
    return st == ST_OK && r.number == 0 ? put_groups(&r, mem, out, err) : st;
}

static enum status regexp_matches(ROWS_ARGS)
{
    struct replacing r = {.env = s->env, .number = 1, .groups = true, .start = s->at};
    bool all = false;
    enum status st = ST_OK;

    if (s->n_args > 2)
        TRY(read_flags(s->args[2].s, &r.flags, &all, err));
    if (s->n_rows > 0 && !all)
        return ST_NOTFOUND;
    TRY(each_match(&r, s->args, mem, count_down, NULL, err));
    if (r.number != 0)
        return ST_NOTFOUND;
    s->at = r.at[0] == r.at[1] ? next_character(r.text, r.at[1]) : r.at[1];
    TRY(put_groups(&r, mem, out, err));
out:
    return st;
}

struct splitting {
    struct buf items;
    size_t n, from;
};

static void add_piece(struct splitting *s, const struct replacing *r, size_t to)
{
    struct datum text = piece(r, s->from, to);

    array_put(&s->items, &text);
    s->n++;
}

/* An empty match at either end, or right behind another match, splits nothing. */
static enum status split_here(struct replacing *r, void *arg, struct err *err)
{
    struct splitting *s = arg;

    if (r->at[0] == r->text.len || r->at[1] == s->from)
        return ST_OK;
    add_piece(s, r, r->at[0]);
    s->from = r->at[1];
    return limit_length(r->env, s->items.len, err);
}

static enum status regexp_split(FUNC_ARGS)
{
    struct replacing r = {.env = env};
    struct splitting s = {0};
    struct array_shape shape;
    enum status st = ST_OK;

    if (n > 2)
        TRY(read_flags(args[2].s, &r.flags, NULL, err));
    TRY(each_match(&r, args, mem, split_here, &s, err));
    add_piece(&s, &r, r.text.len);
    shape = array_shape_of(s.n);
    TRY(array_make(TYPE_ARRAY_OF(TEXT), &shape, &s.items, env, mem, out, err));
out:
    buf_fini(&s.items);
    return st;
}

#define OP(sign, fn)                                                                               \
    {                                                                                              \
        .name = sign, .n_args = 2, .args = {TYPE_TEXT, TYPE_TEXT}, .result = TYPE_BOOL, .call = fn \
    }

static const struct func opers[] = {
    OP("~", match),
    OP("~*", match_any_case),
    OP("!~", no_match),
    OP("!~*", no_match_any_case),
};

#define REPLACE(n, fn, ...)                                                                       \
    {                                                                                             \
        .name = "regexp_replace", .n_args = n,                                                    \
        .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, ##__VA_ARGS__}, .result = TYPE_TEXT, .call = fn \
    }

#define T TYPE_TEXT
#define I TYPE_INT4
/* A text, a pattern, and so many of the rest that they are n. */
#define FN(fname, n, r, fn, ...)                                                         \
    {                                                                                    \
        .name = fname, .n_args = n, .args = {T, T, __VA_ARGS__}, .result = r, .call = fn \
    }
#define FROM_2(fname, ...) FN(fname, 2, __VA_ARGS__), FN(fname, 3, __VA_ARGS__)
#define FROM_4(fname, ...) \
    FN(fname, 4, __VA_ARGS__), FN(fname, 5, __VA_ARGS__), FN(fname, 6, __VA_ARGS__)
#define MATCHES(n)                                                                               \
    {                                                                                            \
        .name = "regexp_matches", .n_args = n, .args = {T, T, T}, .result = TYPE_ARRAY_OF(TEXT), \
        .gives_rows = true, .next = regexp_matches                                               \
    }

static const struct func table[] = {
    REPLACE(3, replace_flags),
    REPLACE(4, replace_flags, TYPE_TEXT),
    REPLACE(4, replace_from, TYPE_INT4),
    REPLACE(5, replace_from, TYPE_INT4, TYPE_INT4),
    REPLACE(6, replace_from, TYPE_INT4, TYPE_INT4, TYPE_TEXT),
    OP("regexp_like", match),
    FROM_2("regexp_count", TYPE_INT4, regexp_count, I, T),
    FN("regexp_count", 4, TYPE_INT4, regexp_count, I, T),
    FROM_2("regexp_substr", T, regexp_substr, I),
    FROM_4("regexp_substr", T, regexp_substr, I, I, T, I),
    FROM_2("regexp_instr", TYPE_INT4, regexp_instr, I),
    FROM_4("regexp_instr", TYPE_INT4, regexp_instr, I, I, I, T),
    FN("regexp_instr", 7, TYPE_INT4, regexp_instr, I, I, I, T, I),
    FROM_2("regexp_match", TYPE_ARRAY_OF(TEXT), regexp_match, T),
    FROM_2("regexp_split_to_array", TYPE_ARRAY_OF(TEXT), regexp_split, T),
    FN("substring", 2, T, first_group, T),
    MATCHES(2),
    MATCHES(3),
    {.name = "regexp_like",
     .n_args = 3,
     .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_BOOL,
     .call = like_with_flags},
};

const struct func_table oper_regex_table = {opers, sizeof opers / sizeof opers[0]};
const struct func_table func_regex_table = {table, sizeof table / sizeof table[0]};
