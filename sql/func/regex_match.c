#include "sql/func/regex_match.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/memory_guard.h"
#include "sql/limits.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_decl.h"
#include "sql/types/utf8.h"

enum {
    /* Backtracking gives way to the DFA matcher after this much, where that can answer. */
    QUICK_STEPS = 100000,
    QUICK_HEAP_KIB = 256,
    /* Where it cannot, it may take some tenths of a second, and the statement's memory. */
    STEPS_MAX = 5000000,
    /* The DFA matcher recurses on the C stack, once for each nested lookaround. */
    DFA_DEPTH_MAX = REGEX_NESTING_MAX + 8,
    DFA_WORKSPACE_MIN = 4096, /* ints, of which a state takes six */
    DFA_WORKSPACE_MAX = 256 * 1024,
    IDLE_BYTES_MAX = 512 * 1024, /* that a session keeps between calls */
    END_CALLOUT = 1              /* regex_outline() has number 2, and all others 0 */
};

/* The forms in which a pattern is compiled, each when it is first needed. */
enum form {
    FORM_SEARCH,   /* as it is */
    FORM_ANYWHERE, /* anchored, after any text: the DFA matcher tests that in one pass */
    FORM_TO_END,   /* with a callout that accepts only one end: for the groups of a known match */
    N_FORMS
};

/* The pattern that was used last. It is nearly always the same for all rows. */
struct func_regex {
    bool is_scratch;    /* it lives for one call, which may be abandoned (base/memory_guard.h) */
    struct regex *user; /* during a call */
    struct memory_charge held; /* all that allocate() has handed out */
    size_t refused;            /* the size of the last allocation that was refused */
    pcre2_general_context *general;
    pcre2_compile_context *compiling;
    pcre2_match_context *matching;
    pcre2_match_data *whole, *groups; /* room for one pair of positions, and for all */
    struct bytes pattern;             /* owned */
    uint32_t flags;
    enum text_rules rules; /* under which it was translated */
    struct regex_traits traits;
    pcre2_code *code[N_FORMS];
    /* For regex_dissect(), in one allocation that `excerpts` owns; NULL until it is needed. */
    pcre2_code **excerpts; /* each is compiled when it is first needed */
    const struct regex_part *parts;
    size_t *positions;
    const uint8_t *outline;
    struct regex_ends *ends; /* while an excerpt is matched */
    size_t wanted_end;       /* for END_CALLOUT */
    size_t last_end;         /* the furthest end that END_CALLOUT has seen */
};

/* Memory */

struct allocation {
    _Alignas(max_align_t) size_t size;
};

/* Returns NULL beyond the budget, which the library reports as an error of its own. */
static void *allocate(size_t size, void *arg)
{
    struct func_regex *c = arg;
    size_t total = c->held.bytes + size;
    struct allocation *a;

    if (total > IDLE_BYTES_MAX &&
        (total > memory_statement_limit() || !arena_has_room(c->user->mem, total) ||
         !memory_pool_admits(c->held.bytes, size))) {
        c->refused = total;
        return NULL;
    }
    a = c->is_scratch ? scratch_alloc(sizeof *a + size) : xmalloc(sizeof *a + size);
    a->size = size;
    if (c->is_scratch)
        c->held.bytes = total; /* the guard charges the pool */
    else
        memory_charge_set(&c->held, total);
    return a + 1;
}

static void release(void *ptr, void *arg)
{
    struct func_regex *c = arg;
    struct allocation *a;

    if (ptr == NULL)
        return;
    a = (struct allocation *)ptr - 1;
    if (c->is_scratch)
        c->held.bytes -= a->size;
    else
        memory_charge_set(&c->held, c->held.bytes - a->size);
    scratch_free(a);
}

static enum status out_of_memory(const struct regex *re)
{
    if (re->compiled->refused > memory_statement_limit())
        return arena_refuse_budget(memory_statement_limit(), re->err);
    return re->mem->budget != 0 ? arena_refuse(re->mem, re->compiled->refused, re->err)
                                : memory_pool_refuse(re->err);
}

/* The DFA matcher advances all its states together, so one that is past the last position of
 * interest ends the search. */
static int note_end(struct regex_ends *ends, const pcre2_callout_block *b)
{
    size_t at = b->current_position;

    if (at > ends->most)
        return PCRE2_ERROR_NOMATCH;
    if (b->callout_number != END_CALLOUT)
        return 0;
    if (at < ends->least)
        return 1;
    ends->found = at;
    if (ends->all != NULL)
        ends->all[(at - ends->from) / 8] |= (uint8_t)(1 << (at - ends->from) % 8);
    return ends->wants_first ? PCRE2_ERROR_NOMATCH : 1;
}

/* The library takes more letters as equal than PostgreSQL does, and ignores the collation. The one
 * pair that only PostgreSQL has is the dotted capital I and i. */
static int check_repetition(const struct regex *re, const pcre2_callout_block *b)
{
    size_t n = strtoul((const char *)b->callout_string, NULL, 10), len;
    struct bytes group,
        text = bytes_of(b->subject + b->current_position, b->subject_length - b->current_position);

    if (n >= b->capture_top || b->offset_vector[2 * n] == PCRE2_UNSET)
        return 1;
    group = bytes_of(b->subject + b->offset_vector[2 * n],
                     b->offset_vector[2 * n + 1] - b->offset_vector[2 * n]);
    len = regex_repeats(group, text, re->traits.flags);
    if (len == REGEX_UNSET)
        return 1;
    for (size_t i = 0, k = 0; k < len; i += utf8_step(group, i), k += utf8_step(text, k)) {
        if ((utf8_get(group, i) == 0x130) == (utf8_get(text, k) == 0x130))
            continue;
        (void)err_set(re->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "a backreference cannot ignore the case of U+0130");
        if (re->err != NULL)
            (void)err_hint(re->err, "Apply lower() to the text.");
        return PCRE2_ERROR_CALLOUT;
    }
    return 0;
}

/* The library counts its steps anew at each position in the text, and a scan of the whole text as
 * one. So the statement's time is checked here. */
static int on_callout(pcre2_callout_block *b, void *arg)
{
    struct func_regex *c = arg;
    struct regex *re = c->user;

    if (b->callout_number == END_CALLOUT && c->ends == NULL) {
        c->last_end = b->current_position > c->last_end ? b->current_position : c->last_end;
        return b->current_position != c->wanted_end; /* 1: look for another way */
    }
    if (limit_work(re->env, &re->work, 16 + b->subject_length, re->err) != ST_OK)
        return PCRE2_ERROR_CALLOUT;
    if (b->callout_string != NULL)
        return check_repetition(re, b);
    return b->callout_number != 0 ? note_end(c->ends, b) : 0;
}

static void forget(struct func_regex *c)
{
    for (size_t i = 0; c->excerpts != NULL && i < c->parts[0].after * REGEX_EXCERPTS_PER_PART; i++)
        pcre2_code_free(c->excerpts[i]);
    release(c->excerpts, c);
    c->excerpts = NULL;
    for (int form = 0; form < N_FORMS; form++) {
        pcre2_code_free(c->code[form]);
        c->code[form] = NULL;
    }
    pcre2_match_data_free(c->whole); /* these keep the backtracking frames */
    pcre2_match_data_free(c->groups);
    c->whole = c->groups = NULL;
    release((void *)(uintptr_t)c->pattern.ptr, c);
    c->pattern = bytes_of(NULL, 0);
}

/* The contexts are far below IDLE_BYTES_MAX, so they are never refused. */
static void make_contexts(struct func_regex *c)
{
    c->general = pcre2_general_context_create(allocate, release, c);
    c->compiling = pcre2_compile_context_create(c->general);
    c->matching = pcre2_match_context_create(c->general);
    pcre2_set_newline(c->compiling, PCRE2_NEWLINE_LF);
    pcre2_set_callout(c->matching, on_callout, c);
}

struct func_regex *func_regex_new(void)
{
    return xcalloc(1, sizeof(struct func_regex));
}

void func_regex_free(struct func_regex *r)
{
    if (r == NULL)
        return;
    forget(r);
    pcre2_match_context_free(r->matching);
    pcre2_compile_context_free(r->compiling);
    pcre2_general_context_free(r->general);
    scratch_free(r);
}

/* Compiling */

static uint32_t options_of(uint32_t flags)
{
    return PCRE2_UTF | PCRE2_UCP | PCRE2_NEVER_BACKSLASH_C |
           ((flags & REGEX_ANY_CASE) != 0 ? PCRE2_CASELESS : 0) |
           ((flags & REGEX_STOP_AT_LINES) != 0 ? 0 : PCRE2_DOTALL) |
           ((flags & REGEX_ANCHOR_LINES) != 0 ? PCRE2_MULTILINE | PCRE2_ALT_CIRCUMFLEX
                                              : PCRE2_DOLLAR_ENDONLY);
}

/* The translation is well-formed, so the library refuses it only for limits of its own. */
static enum status not_compiled(const struct regex *re, int error)
{
    PCRE2_UCHAR reason[120];

    if (error == PCRE2_ERROR_HEAP_FAILED)
        return out_of_memory(re);
    if (error == PCRE2_ERROR_LOOKBEHIND_NOT_FIXED_LENGTH) {
        (void)err_set(re->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "a lookbehind of variable length is not supported in a regular expression");
        return re->err == NULL ? ST_REJECT
                               : err_hint(re->err, "Write an alternative for each length.");
    }
    (void)pcre2_get_error_message(error, reason, sizeof reason); /* a longer one is cut */
    (void)err_set(re->err, ST_REJECT, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                  "invalid regular expression: regular expression is too complex");
    return re->err == NULL ? ST_REJECT : err_detail(re->err, "PCRE2: %s.", (const char *)reason);
}

static enum status compile(struct regex *re, enum form form)
{
    static const struct {
        const char *before, *after;
        uint32_t options;
    } forms[] = {[FORM_SEARCH] = {"(?C)", "", 0},
                 [FORM_ANYWHERE] = {"(?s:.*?)(?C)(?:", ")", PCRE2_ANCHORED},
                 [FORM_TO_END] = {"(?:", ")(?C1)", PCRE2_ANCHORED | PCRE2_NO_AUTO_POSSESS}};
    struct func_regex *c = re->compiled;
    struct buf text = {0};
    PCRE2_SIZE offset;
    int error;
    enum status st = ST_OK;

    if (c->code[form] != NULL)
        return ST_OK;
    buf_put(&text, forms[form].before, strlen(forms[form].before));
    TRY(regex_translate(c->pattern, c->flags, &text, &c->traits, re->err));
    buf_put(&text, forms[form].after, strlen(forms[form].after));
    c->code[form] =
        pcre2_compile(text.ptr, text.len, options_of(c->traits.flags) | forms[form].options, &error,
                      &offset, c->compiling);
    if (c->code[form] == NULL)
        st = not_compiled(re, error);
out:
    buf_fini(&text);
    return st;
}

static enum status remember(struct regex *re, struct bytes pattern, uint32_t flags)
{
    struct func_regex *c = re->compiled;
    uint8_t *copy;

    forget(c);
    if (c->general == NULL)
        make_contexts(c);
    c->whole = pcre2_match_data_create(1, c->general);
    c->groups = pcre2_match_data_create(REGEX_GROUPS_MAX, c->general);
    copy = allocate(pattern.len, c);
    if (copy == NULL)
        return out_of_memory(re);
    if (pattern.len > 0)
        memcpy(copy, pattern.ptr, pattern.len);
    c->pattern = bytes_of(copy, pattern.len);
    c->flags = flags;
    c->rules = text_rules_now();
    return compile(re, FORM_SEARCH);
}

enum status regex_open(struct regex *re, const struct func_env *env, struct bytes pattern,
                       uint32_t flags, struct arena *mem, struct err *err)
{
    struct func_regex *c = env->regex;
    enum status st = ST_OK;

    *re = (struct regex){.env = env, .mem = mem, .err = err};
    if (c == NULL) {
        c = re->temporary = scratch_alloc(sizeof *c);
        *c = (struct func_regex){.is_scratch = true};
    }
    re->compiled = c;
    c->user = re;
    c->ends = NULL; /* the last call may have been abandoned */
    if (collation_is_ascii(env->collation))
        flags |= REGEX_ASCII;
    if (c->code[FORM_SEARCH] == NULL || c->flags != flags || c->rules != text_rules_now() ||
        !bytes_eq(c->pattern, pattern))
        st = remember(re, pattern, flags);
    re->traits = c->traits;
    return st;
}

void regex_close(struct regex *re)
{
    if (re->compiled != NULL && re->compiled->held.bytes > IDLE_BYTES_MAX)
        forget(re->compiled);
    func_regex_free(re->temporary);
    *re = (struct regex){0};
}

/* Matching. The functions that return an int return the library's result. */

static int backtrack(const struct regex *re, enum form form, struct bytes text, size_t from,
                     uint32_t steps, uint32_t heap_kib)
{
    struct func_regex *c = re->compiled;

    pcre2_set_match_limit(c->matching, steps);
    pcre2_set_depth_limit(c->matching, steps);
    pcre2_set_heap_limit(c->matching, heap_kib);
    return pcre2_match(c->code[form], text.ptr, text.len, from, PCRE2_NO_UTF_CHECK,
                       form == FORM_TO_END ? c->groups : c->whole, c->matching);
}

static uint32_t heap_limit_kib(void)
{
    size_t kib = memory_statement_limit() / 1024;

    return kib < UINT32_MAX ? (uint32_t)kib : UINT32_MAX;
}

static int run_dfa(const struct regex *re, const pcre2_code *code, struct bytes text, size_t from,
                   uint32_t options)
{
    struct func_regex *c = re->compiled;
    int small[DFA_WORKSPACE_MIN], *large, result;

    pcre2_set_match_limit(c->matching, UINT32_MAX); /* it would count the positions of the text */
    pcre2_set_depth_limit(c->matching, DFA_DEPTH_MAX);
    pcre2_set_heap_limit(c->matching, heap_limit_kib());
    options |= PCRE2_NO_UTF_CHECK;
    result = pcre2_dfa_match(code, text.ptr, text.len, from, options, c->whole, c->matching, small,
                             DFA_WORKSPACE_MIN);
    if (result != PCRE2_ERROR_DFA_WSSIZE)
        return result;
    large = allocate(DFA_WORKSPACE_MAX * sizeof *large, c);
    if (large == NULL)
        return PCRE2_ERROR_NOMEMORY;
    result = pcre2_dfa_match(code, text.ptr, text.len, from, options, c->whole, c->matching, large,
                             DFA_WORKSPACE_MAX);
    release(large, c);
    return result;
}

/* ST_OK for a match, ST_NOTFOUND for none, or the error. */
static enum status status_of(const struct regex *re, int result)
{
    if (result >= 0)
        return ST_OK;
    if (result == PCRE2_ERROR_NOMATCH)
        return ST_NOTFOUND;
    if (result == PCRE2_ERROR_CALLOUT) /* on_callout() has raised the error */
        return ST_REJECT;
    if (result == PCRE2_ERROR_NOMEMORY)
        return out_of_memory(re);
    if (result == PCRE2_ERROR_HEAPLIMIT)
        return arena_refuse_budget(memory_statement_limit(), re->err);
    if (result == PCRE2_ERROR_DFA_WSSIZE)
        return err_set(re->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "the regular expression needs too many states on this text");
    if (result != PCRE2_ERROR_MATCHLIMIT && result != PCRE2_ERROR_DEPTHLIMIT)
        return err_set(re->err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                       "matching a regular expression failed with PCRE2 error %d", result);
    (void)err_set(re->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "the regular expression needs more than %d steps on this text", STEPS_MAX);
    return re->err == NULL
               ? ST_REJECT
               : err_hint(re->err, "Only backreferences and captured groups have this "
                                   "limit. Write (?:...) for a group that is not used.");
}

static bool gave_up(int result)
{
    return result == PCRE2_ERROR_MATCHLIMIT || result == PCRE2_ERROR_DEPTHLIMIT ||
           result == PCRE2_ERROR_HEAPLIMIT;
}

/* A result of 0 means that all pairs are set for which there is room. */
static enum status take_positions(const struct regex *re, int result, pcre2_match_data *from,
                                  size_t at[2 * REGEX_GROUPS_MAX])
{
    size_t n = 2 * (result == 0 ? pcre2_get_ovector_count(from) : (size_t)result);

    if (result < 0)
        return status_of(re, result);
    for (size_t i = 0; i < 2 * REGEX_GROUPS_MAX; i++)
        at[i] = i < n ? pcre2_get_ovector_pointer(from)[i] : REGEX_UNSET;
    ASSERT(at[0] <= at[1]);
    return ST_OK;
}

/* Backtracking stops at the first match. This tries every way from its start, for the longest. */
static enum status extend_match(struct regex *re, struct bytes text,
                                size_t at[2 * REGEX_GROUPS_MAX])
{
    struct func_regex *c = re->compiled;
    enum status st;

    TRY(compile(re, FORM_TO_END));
    c->wanted_end = text.len;
    c->last_end = at[1];
    st = status_of(re, backtrack(re, FORM_TO_END, text, at[0], STEPS_MAX, heap_limit_kib()));
    at[1] = c->last_end;
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Dissection */

static enum status keep_outline(struct regex *re, struct bytes text, struct bytes parts)
{
    struct func_regex *c = re->compiled;
    size_t n = parts.len / sizeof *c->parts, n_positions = 2 * ((size_t)c->traits.n_groups + 1);
    size_t code_bytes = n * REGEX_EXCERPTS_PER_PART * sizeof(void *), n_levels = 0;
    const struct regex_part *all = (const void *)parts.ptr;

    for (size_t i = 1; i < n; i++)
        n_levels += all[i].kind == REGEX_GROUP || all[i].kind == REGEX_BACKREFERENCE;
    if (n_levels > REGEX_DISSECTED_MAX)
        return err_set(re->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a regular expression whose groups are used may have at most %d of them",
                       REGEX_DISSECTED_MAX);
    c->excerpts = allocate(code_bytes + n_positions * sizeof(size_t) + parts.len + text.len, c);
    if (c->excerpts == NULL)
        return out_of_memory(re);
    memset(c->excerpts, 0, code_bytes);
    c->positions = (size_t *)(void *)(c->excerpts + n * REGEX_EXCERPTS_PER_PART);
    c->parts = memcpy(c->positions + n_positions, parts.ptr, parts.len);
    c->outline = memcpy((uint8_t *)(c->positions + n_positions) + parts.len, text.ptr, text.len);
    return ST_OK;
}

static enum status make_outline(struct regex *re)
{
    struct buf text = {0}, parts = {0};
    enum status st =
        regex_outline(re->compiled->pattern, re->compiled->flags, &text, &parts, re->err);

    if (st == ST_OK)
        st = keep_outline(re, buf_bytes(&text), buf_bytes(&parts));
    buf_fini(&text);
    buf_fini(&parts);
    return st;
}

static enum status compile_excerpt(struct regex *re, const struct regex_excerpt *e)
{
    const uint32_t options = PCRE2_ANCHORED | PCRE2_NO_AUTO_POSSESS | PCRE2_NO_START_OPTIMIZE;
    struct func_regex *c = re->compiled;
    struct buf text = {0};
    PCRE2_SIZE offset;
    int error;

    buf_printf(&text, "(?:%.*s){%d,", (int)(e->end - e->begin), c->outline + e->begin, e->min);
    if (e->max != REGEX_UNBOUNDED)
        buf_printf(&text, "%d", e->max);
    buf_printf(&text, "}(?C%d)", END_CALLOUT);
    c->excerpts[e->id] = pcre2_compile(text.ptr, text.len, options_of(c->traits.flags) | options,
                                       &error, &offset, c->compiling);
    buf_fini(&text);
    return c->excerpts[e->id] != NULL ? ST_OK : not_compiled(re, error);
}

struct subject {
    struct regex *re;
    struct bytes text;
};

static enum status find_ends(void *arg, const struct regex_excerpt *e, struct regex_ends *io)
{
    const struct subject *s = arg;
    struct func_regex *c = s->re->compiled;
    enum status st;

    TRY(limit_work(s->re->env, &s->re->work, 64, s->re->err));
    if (c->excerpts[e->id] == NULL)
        TRY(compile_excerpt(s->re, e));
    io->found = REGEX_UNSET;
    c->ends = io;
    st = status_of(s->re, run_dfa(s->re, c->excerpts[e->id], s->text, io->from, 0));
    c->ends = NULL;
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* `how` is regex_dissect() or regex_dissect_best(). */
static enum status dissect(struct regex *re, struct bytes text,
                           enum status (*how)(const struct regex_dissection *, size_t, size_t),
                           size_t at[2 * REGEX_GROUPS_MAX])
{
    struct func_regex *c = re->compiled;
    struct subject subject = {re, text};
    enum status st = ST_OK;

    if (c->excerpts == NULL)
        TRY(make_outline(re));
    TRY(how(
        &(struct regex_dissection){c->parts, c->traits, text, c->positions, find_ends, &subject},
        at[0], at[1]));
    for (size_t i = 0; i < 2 * REGEX_GROUPS_MAX; i++)
        at[i] = i / 2 <= c->traits.n_groups ? c->positions[i] : REGEX_UNSET;
out:
    return st;
}

static bool verifies_matches(const struct regex *re)
{
    return re->traits.has_backreference && !(re->traits.greedy && re->traits.lazy) &&
           text_rules_are_dissected();
}

enum wanted_match { MATCH_ANY, MATCH_PREFERRED };

/* PostgreSQL's backreferences match less than the library's: a group forgets its text in each
 * repetition, and one that has none cannot even be repeated zero times. So the library proposes
 * matches, and those count that can be dissected. */
static enum status find_verified(struct regex *re, struct bytes text, size_t from,
                                 enum wanted_match wanted, size_t at[2 * REGEX_GROUPS_MAX])
{
    bool longest = wanted == MATCH_PREFERRED && !re->traits.lazy;
    enum status st;

    for (;; from = at[0] + utf8_step(text, at[0])) {
        TRY(take_positions(re, backtrack(re, FORM_SEARCH, text, from, STEPS_MAX, heap_limit_kib()),
                           re->compiled->whole, at));
        if (longest && at[1] < text.len)
            TRY(extend_match(re, text, at));
        st = dissect(re, text, regex_dissect_best, at);
        if (st == ST_NOTFOUND && !longest && at[1] < text.len) {
            at[1] = text.len;
            st = dissect(re, text, regex_dissect_best, at);
        }
        if (st != ST_NOTFOUND || at[0] == text.len)
            break;
    }
out:
    return st;
}

/* The calls */

enum status regex_test(struct regex *re, struct bytes text, bool *out)
{
    size_t at[2 * REGEX_GROUPS_MAX];
    int result;
    enum status st = ST_OK;

    /* Any match will do, so greedy and non-greedy quantifiers may be mixed. */
    if (re->traits.has_backreference && text_rules_are_dissected()) {
        st = find_verified(re, text, 0, MATCH_ANY, at);
        *out = st == ST_OK;
        goto out;
    }
    if (re->traits.has_backreference) {
        result = backtrack(re, FORM_SEARCH, text, 0, STEPS_MAX, heap_limit_kib());
    } else if (gave_up(result = backtrack(re, FORM_SEARCH, text, 0, QUICK_STEPS, QUICK_HEAP_KIB))) {
        TRY(compile(re, FORM_ANYWHERE));
        result = run_dfa(re, re->compiled->code[FORM_ANYWHERE], text, 0, PCRE2_DFA_SHORTEST);
    }
    st = status_of(re, result);
    *out = st == ST_OK;
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status regex_find(struct regex *re, struct bytes text, size_t from,
                       size_t at[2 * REGEX_GROUPS_MAX])
{
    int result;
    enum status st;

    if (verifies_matches(re))
        return find_verified(re, text, from, MATCH_PREFERRED, at);
    result = re->traits.has_backreference
                 ? backtrack(re, FORM_SEARCH, text, from, STEPS_MAX, heap_limit_kib())
                 : run_dfa(re, re->compiled->code[FORM_SEARCH], text, from,
                           re->traits.lazy ? PCRE2_DFA_SHORTEST : 0);
    st = take_positions(re, result, re->compiled->whole, at);
    if (st == ST_OK && re->traits.has_backreference && !re->traits.lazy && at[1] < text.len &&
        text_rules_are_corrected())
        st = extend_match(re, text, at);
    return st;
}

/* Takes the first way that leads to the end of the match. */
static enum status backtrack_to_end(struct regex *re, struct bytes text,
                                    size_t at[2 * REGEX_GROUPS_MAX])
{
    enum status st = ST_OK;

    TRY(compile(re, FORM_TO_END));
    re->compiled->wanted_end = at[1];
    st = take_positions(re, backtrack(re, FORM_TO_END, text, at[0], STEPS_MAX, heap_limit_kib()),
                        re->compiled->groups, at);
out:
    return st;
}

enum status regex_find_groups(struct regex *re, struct bytes text, size_t at[2 * REGEX_GROUPS_MAX])
{
    enum status st = re->traits.branched && text_rules_are_dissected()
                         ? dissect(re, text, regex_dissect, at)
                         : backtrack_to_end(re, text, at);

    if (st != ST_NOTFOUND)
        return st;
    return err_set(re->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "the groups of this regular expression cannot be determined");
}
