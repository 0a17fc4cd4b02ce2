#include "sql/types/collator.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unicode/uchar.h>
#include <unicode/ucol.h>
#include <unicode/uiter.h>
#include <unicode/uloc.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>
#include <xxhash.h>

#include "base/check.h"
#include "sql/limits_work.h"
#include "sql/types/array.h"

enum {
    REPLACEMENT_CHARACTER = 0xfffd,
    GRAPHEME_JOINER = 0x034f, /* collations ignore it, but no mark is moved across it */
    FIRST_MARK = 0x0300,
    ASCII_MAX = 0x7f,
    DECOMPOSED_MAX = 32, /* UTF-16 units; Unicode promises at most 18 */
    MARKS_MAX = 64,      /* in a row */
    BUCKETS = 4096,
    SHORT_TEXT = 256, /* bytes of a text that is converted on the stack */
    KEY_GUESS = 2,    /* bytes of a sort key for each byte of its text */
    KEY_GUESS_EXTRA = 16,
    LONG_TEXT = 16384,     /* UTF-16 units of a text whose sort key may be cut */
    KEY_START = 64 * 1024, /* bytes of such a key that are made; far more than an index takes */
    COMPARE_WORK = 8,      /* how much more a byte costs than in a comparison of bytes */
    /* It is below every byte that could continue the last level of a sort key. */
    TIE_BREAK = 0x01,
    OTHER_RELEASE = 0x55 /* begins the keys of collator_pretend_other_release() */
};

struct collator {
    UCollator *icu;
    uint32_t charged_to;
    unsigned next; /* in its bucket, or 0 */
    bool deterministic;
    /* With reordered scripts or digits, ICU's comparison may disagree with its sort keys. */
    bool compares_keys;
    char locale[COLLATOR_LOCALE_MAX + 1];
    char version[U_MAX_VERSION_STRING_LENGTH + sizeof ".other"];
};

/* A cache of pure functions, so all nodes of a process may share it. An entry is written once,
 * before its number is returned, and is then read without the lock. */
static struct {
    pthread_mutex_t mu;
    const struct collator *items[COLLATORS_MAX + 1];
    unsigned buckets[BUCKETS]; /* by the hash of the locale */
    unsigned n, n_charged;
    bool is_other_release;
} opened = {.mu = PTHREAD_MUTEX_INITIALIZER};

static unsigned *bucket_of(const char *locale)
{
    return &opened.buckets[XXH3_64bits(locale, strlen(locale)) % BUCKETS];
}

static enum status check_room_locked(uint32_t role, struct err *err)
{
    bool is_charged = role != COLLATOR_UNCHARGED;
    unsigned n_own = 0;

    if (opened.n == COLLATORS_MAX || (is_charged && opened.n_charged == COLLATORS_CHARGED_MAX))
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "this node has used too many different ICU locales since its start");
    for (unsigned i = 1; is_charged && i <= opened.n; i++)
        n_own += opened.items[i]->charged_to == role;
    if (n_own < COLLATORS_PER_ROLE)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "the collations of one role can have at most %d different ICU locales",
                  COLLATORS_PER_ROLE);
    return err_hint(err, "Those of dropped collations count until the node restarts.");
}

static enum status add_locked(const char *locale, bool deterministic, uint32_t role,
                              struct err *err)
{
    UErrorCode why = U_ZERO_ERROR;
    UVersionInfo version;
    char text[U_MAX_VERSION_STRING_LENGTH];
    struct collator *c;
    UCollator *icu;

    if (check_room_locked(role, err) != ST_OK)
        return ST_REJECT;
    if (strlen(locale) > COLLATOR_LOCALE_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "an ICU locale can have at most %d bytes", COLLATOR_LOCALE_MAX);
    icu = ucol_open(locale, &why);
    if (U_FAILURE(why))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "could not open collator for locale \"%s\": %s", locale, u_errorName(why));
    c = xcalloc(1, sizeof *c);
    c->icu = icu;
    c->deterministic = deterministic;
    memcpy(c->locale, locale, strlen(locale));
    ucol_getVersion(icu, version);
    u_versionToString(version, text);
    (void)snprintf(c->version, sizeof c->version, "%s%s", text,
                   opened.is_other_release ? ".other" : "");
    c->compares_keys = ucol_getReorderCodes(icu, NULL, 0, &why) != 0; /* it only counts */
    c->charged_to = role;
    c->next = *bucket_of(locale);
    opened.items[++opened.n] = c;
    opened.n_charged += role != COLLATOR_UNCHARGED;
    *bucket_of(locale) = opened.n;
    return ST_OK;
}

enum status collator_open(const char *locale, bool deterministic, uint32_t role, unsigned *out,
                          struct err *err)
{
    enum status st = ST_OK;
    unsigned i;

    pthread_mutex_lock(&opened.mu);
    i = *bucket_of(locale);
    while (i != 0 && (opened.items[i]->deterministic != deterministic ||
                      strcmp(opened.items[i]->locale, locale) != 0))
        i = opened.items[i]->next;
    if (i == 0) {
        st = add_locked(locale, deterministic, role, err);
        i = opened.n;
    }
    pthread_mutex_unlock(&opened.mu);
    if (st == ST_OK)
        *out = i;
    return st;
}

const char *collator_locale(unsigned collator)
{
    return opened.items[collator]->locale;
}

bool collator_is_deterministic(unsigned collator)
{
    return collator == 0 || opened.items[collator]->deterministic;
}

const char *collator_version(unsigned collator)
{
    return opened.items[collator]->version;
}

void collator_each_locale(void (*fn)(void *arg, const char *tag), void *arg)
{
    fn(arg, "und");
    for (int32_t i = 0; i < uloc_countAvailable(); i++) {
        char tag[ULOC_FULLNAME_CAPACITY];
        UErrorCode why = U_ZERO_ERROR;

        (void)uloc_toLanguageTag(uloc_getAvailable(i), tag, sizeof tag, true, &why);
        if (why == U_ZERO_ERROR)
            fn(arg, tag);
    }
}

void collator_pretend_other_release(void)
{
    opened.is_other_release = true;
}

/* `out` has room for as many units as the text has bytes. Returns their number. */
static int32_t to_utf16(struct bytes text, UChar *out)
{
    UErrorCode why = U_ZERO_ERROR;
    int32_t n = 0;

    if (text.len > 0)
        (void)u_strFromUTF8WithSub(out, (int32_t)text.len, &n, (const char *)text.ptr,
                                   (int32_t)text.len, REPLACEMENT_CHARACTER, NULL, &why);
    ASSERT(U_SUCCESS(why));
    return n;
}

/* Letter case */

/* Returns the length of the result, which is complete only if that is at most `room`. */
static int32_t map_case(const struct collator *c, enum text_case to, const UChar *in, int32_t n,
                        UChar *out, int32_t room)
{
    UErrorCode why = U_ZERO_ERROR;
    int32_t len = to == TEXT_LOWER   ? u_strToLower(out, room, in, n, c->locale, &why)
                  : to == TEXT_UPPER ? u_strToUpper(out, room, in, n, c->locale, &why)
                                     : u_strToTitle(out, room, in, n, NULL, c->locale, &why);

    ASSERT(U_SUCCESS(why) || why == U_BUFFER_OVERFLOW_ERROR);
    return len;
}

struct bytes collator_in_case(unsigned collator, struct bytes text, enum text_case to,
                              struct arena *mem)
{
    UChar *in = arena_alloc(mem, (text.len + 1) * sizeof *in), *mapped;
    int32_t n = to_utf16(text, in), len = n, room;
    UErrorCode why = U_ZERO_ERROR;
    char *out;

    if (n == 0)
        return text;
    do {
        room = len;
        mapped = arena_alloc(mem, (size_t)room * sizeof *mapped);
        len = map_case(opened.items[collator], to, in, n, mapped, room);
    } while (len > room);
    (void)u_strToUTF8(NULL, 0, &room, mapped, len, &why); /* it only counts */
    out = arena_alloc(mem, (size_t)room + 1);
    why = U_ZERO_ERROR;
    (void)u_strToUTF8(out, room + 1, NULL, mapped, len, &why);
    ASSERT(U_SUCCESS(why));
    return bytes_of(out, (size_t)room);
}

/* Order */

/* Adds the text's length in NFKD, which is about the number of ICU's weights for it. */
static enum status count_decomposed(const struct func_env *env, struct bytes text, uint64_t *io_n,
                                    struct err *err)
{
    UErrorCode why = U_ZERO_ERROR;
    const UNormalizer2 *nfkd = unorm2_getNFKDInstance(&why);
    enum status st = ST_OK;

    ASSERT(U_SUCCESS(why));
    for (size_t at = 0; at < text.len && *io_n <= COLLATED_CHARS_MAX; at += utf8_step(text, at)) {
        UChar parts[DECOMPOSED_MAX];
        int32_t n = -1;

        why = U_ZERO_ERROR;
        if (text.ptr[at] > ASCII_MAX)
            n = unorm2_getDecomposition(nfkd, (UChar32)utf8_get(text, at), parts, DECOMPOSED_MAX,
                                        &why);
        TRY(limit_work(env, io_n, n > 0 ? (uint64_t)u_countChar32(parts, n) : 1, err));
    }
out:
    return st;
}

enum status collated_check(const struct func_env *env, const struct datum *d, struct err *err)
{
    struct array_iter items;
    struct datum item;
    enum status st = ST_OK;
    uint64_t n = 0;

    if (!collated_needs_check(d))
        return ST_OK;
    if (type_is_array(d->type)) {
        array_open(d, &items);
        while (array_next(&items, NULL, &item))
            TRY(count_decomposed(env, item.null ? (struct bytes){0} : item.s, &n, err));
    } else {
        TRY(count_decomposed(env, d->s, &n, err));
    }
    if (n <= COLLATED_CHARS_MAX)
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "an ICU collation cannot compare a value of more than %d characters",
                  COLLATED_CHARS_MAX);
    st = err_hint(err, "Characters count as they are decomposed in NFKD. Compare the start of the "
                       "text with left(), or use COLLATE \"C\".");
out:
    return st;
}

static bool continues_marks(UChar32 c)
{
    return c >= FIRST_MARK && (c == GRAPHEME_JOINER ||
                               u_getIntPropertyValue(c, UCHAR_LEAD_CANONICAL_COMBINING_CLASS) != 0);
}

/* ICU sorts a run of combining marks in quadratic time, and cannot be stopped. So a joiner is put
 * into long runs, as in Unicode's stream-safe text format. The text's own joiners count as marks,
 * which keeps different texts different. */
static struct bytes with_short_runs(struct bytes s, struct arena *mem)
{
    static const uint8_t joiner[] = {0xcd, 0x8f};
    size_t at = 0, copied = 0, n_marks = 0;
    struct buf out = {0};

    while (s.len >= 2 * (size_t)MARKS_MAX && at < s.len) {
        n_marks = continues_marks((UChar32)utf8_get(s, at)) ? n_marks + 1 : 0;
        at += utf8_step(s, at);
        if (n_marks < MARKS_MAX)
            continue;
        buf_put(&out, s.ptr + copied, at - copied);
        buf_put(&out, joiner, sizeof joiner);
        copied = at;
        n_marks = 0;
    }
    if (copied == 0)
        return s;
    buf_put(&out, s.ptr + copied, s.len - copied);
    s = arena_copy(mem, buf_bytes(&out));
    buf_fini(&out);
    return s;
}

/* Returns what counts of the value: char(n) has no padding, and citext no case. */
static struct bytes comparable(const struct datum *d, struct arena *mem)
{
    struct bytes s = d->s;

    while (type_kind(d->type) == TYPE_BPCHAR && s.len > 0 && s.ptr[s.len - 1] == ' ')
        s.len--;
    return with_short_runs(type_kind(d->type) == TYPE_CITEXT ? utf8_lower(s, mem) : s, mem);
}

static int compare(const struct collator *c, struct bytes a, struct bytes b)
{
    UErrorCode why = U_ZERO_ERROR;
    UCollationResult order;

    if (bytes_eq(a, b))
        return 0;
    limit_note_work(COMPARE_WORK * (a.len + b.len));
    order = ucol_strcollUTF8(c->icu, (const char *)a.ptr, (int32_t)a.len, (const char *)b.ptr,
                             (int32_t)b.len, &why);
    ASSERT(U_SUCCESS(why)); /* it fails only without memory */
    return order == UCOL_EQUAL && c->deterministic ? bytes_cmp(a, b) : (int)order;
}

/* Appends the first `room` bytes of the sort key if it has so many, and returns whether it did. ICU
 * stops there, while the whole key of a large value takes seconds and cannot be cancelled. */
static bool put_key_start(struct buf *out, const struct collator *c, const UChar *text, int32_t n,
                          int32_t room)
{
    UErrorCode why = U_ZERO_ERROR;
    uint32_t state[2] = {0, 0};
    UCharIterator units;
    int32_t len;

    uiter_setString(&units, text, n);
    len = ucol_nextSortKeyPart(c->icu, &units, state, buf_reserve(out, (size_t)room), room, &why);
    ASSERT(U_SUCCESS(why));
    if (len == room)
        out->len += (size_t)room;
    return len == room;
}

static void put_sort_key(struct buf *out, const struct collator *c, const UChar *text, int32_t n)
{
    int32_t len = KEY_GUESS * n + KEY_GUESS_EXTRA, room;

    do {
        room = len;
        len = ucol_getSortKey(c->icu, text, n, buf_reserve(out, (size_t)room), room);
    } while (len > room);
    ASSERT(len > 0);
    out->len += (size_t)len - 1; /* without its terminator */
}

/* Appends bytes that are ordered as collated_cmp() orders the values. Indexes store them. If there
 * are more than `enough`, it may stop there, and then returns false. */
static bool put_order(struct buf *out, const struct datum *d, int32_t enough)
{
    const struct collator *c = opened.items[type_user_id(d->type)];
    UChar small[SHORT_TEXT], *wide = small;
    struct arena mem;
    struct bytes text;
    bool is_whole;
    int32_t n;

    arena_init(&mem, 0);
    text = comparable(d, &mem);
    limit_note_work(COMPARE_WORK * text.len);
    small[0] = 0;
    if (text.len > SHORT_TEXT)
        wide = arena_alloc(&mem, text.len * sizeof *wide);
    n = to_utf16(text, wide);
    if (opened.is_other_release)
        buf_put_u8(out, OTHER_RELEASE);
    is_whole = n <= LONG_TEXT || enough == INT32_MAX || !put_key_start(out, c, wide, n, enough);
    if (is_whole)
        put_sort_key(out, c, wide, n);
    if (is_whole && c->deterministic) {
        buf_put_u8(out, TIE_BREAK);
        buf_put(out, text.ptr, text.len);
    }
    arena_fini(&mem);
    return is_whole;
}

/* Makes the whole keys of long texts only if their starts do not decide. */
static int compare_keys(const struct datum *a, const struct datum *b, int32_t enough)
{
    struct buf of_a = {0}, of_b = {0};
    bool is_whole = put_order(&of_a, a, enough);
    int order;

    is_whole &= put_order(&of_b, b, enough);
    if (!is_whole) {
        of_a.len = of_a.len < (size_t)enough ? of_a.len : (size_t)enough;
        of_b.len = of_b.len < (size_t)enough ? of_b.len : (size_t)enough;
    }
    order = bytes_cmp(buf_bytes(&of_a), buf_bytes(&of_b));
    buf_fini(&of_a);
    buf_fini(&of_b);
    return order != 0 || is_whole ? order : compare_keys(a, b, INT32_MAX);
}

int collated_cmp(const struct datum *a, const struct datum *b)
{
    struct arena mem;
    int order;

    DCHECK(type_user_id(a->type) == type_user_id(b->type));
    if (opened.items[type_user_id(a->type)]->compares_keys)
        return bytes_eq(a->s, b->s) ? 0 : compare_keys(a, b, KEY_START);
    arena_init(&mem, 0);
    order = compare(opened.items[type_user_id(a->type)], comparable(a, &mem), comparable(b, &mem));
    arena_fini(&mem);
    return order;
}

uint64_t collated_hash(const struct datum *d)
{
    struct buf order = {0};
    uint64_t h;

    (void)put_order(&order, d, KEY_START);
    h = XXH3_64bits(order.ptr, order.len < KEY_START ? order.len : KEY_START);
    buf_fini(&order);
    return h;
}

void collated_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct buf order = {0};

    (void)put_order(&order, d, KEY_START);
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
}
