#include "base/err_text.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What a thread keeps without a pin. All texts of one error fit. */
enum { RECENT_MAX = 16, RECENT_BYTES_MAX = 4 * ERR_TEXT_MAX };

/* A thread's texts are a list, the newest first. */
struct long_text {
    struct long_text *next;
    uint32_t id;
    enum err_part part;
    unsigned pins;
    size_t len;
    size_t cut; /* the length of the beginning that the error holds */
    char text[];
};

static const struct {
    size_t offset, size;
} parts[] = {
#define PART(member)                                                  \
    {                                                                 \
        offsetof(struct err, member), sizeof((struct err *)0)->member \
    }
    [ERR_MESSAGE] = PART(msg),     [ERR_DETAIL] = PART(detail),         [ERR_HINT] = PART(hint),
    [ERR_CONTEXT] = PART(context), [ERR_SCHEMA] = PART(schema),         [ERR_TABLE] = PART(table),
    [ERR_COLUMN] = PART(column),   [ERR_CONSTRAINT] = PART(constraint),
#undef PART
};

static pthread_key_t *list_key(void)
{
    static pthread_key_t key;

    return &key;
}

static void free_list(void *first)
{
    for (struct long_text *t = first, *next; t != NULL; t = next) {
        next = t->next;
        free(t);
    }
}

static void make_key(void)
{
    if (pthread_key_create(list_key(), free_list) != 0)
        abort();
}

static struct long_text *thread_texts(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, make_key);
    return pthread_getspecific(*list_key());
}

/* A context grows line by line, which must not push the error's message out of the list. */
static bool is_replaced(const struct long_text *t, const struct long_text *newest)
{
    return t != newest && t->id == newest->id && t->part == newest->part;
}

/* Makes `first` the thread's list, with at most n_kept texts that are not pinned. */
static void keep_texts(struct long_text *first, size_t n_kept)
{
    size_t room = RECENT_BYTES_MAX;

    for (struct long_text **at = &first, *t; (t = *at) != NULL;) {
        if (t->pins == 0 && (n_kept == 0 || t->len > room || is_replaced(t, first))) {
            *at = t->next;
            free(t);
            continue;
        }
        if (t->pins == 0) {
            n_kept--;
            room -= t->len;
        }
        at = &t->next;
    }
    if (pthread_setspecific(*list_key(), first) != 0)
        abort();
}

/* Cuts a text of `end` bytes before a character that is incomplete, because it is sent as UTF-8. */
static size_t cut_between_characters(char *text, size_t end)
{
    for (size_t at = end; at > 0 && end - at < 4; at--) {
        uint8_t lead = (uint8_t)text[at - 1];

        if ((lead & 0xc0) == 0x80)
            continue;
        if (lead >= 0xc0 && end - (at - 1) < (lead >= 0xf0 ? 4u : lead >= 0xe0 ? 3u : 2u))
            end = at - 1;
        break;
    }
    text[end] = '\0';
    return end;
}

/* Ids are unique in the process, so an error from another thread finds no text here. */
static uint32_t new_id(void)
{
    static _Atomic uint32_t last;
    uint32_t id;

    while ((id = atomic_fetch_add_explicit(&last, 1, memory_order_relaxed) + 1) == 0)
        continue;
    return id;
}

void err_put_textv(struct err *err, enum err_part part, const char *fmt, va_list ap)
{
    static const char more[] = "...";
    char none[1], *field = part == ERR_DATATYPE ? none : (char *)err + parts[part].offset;
    size_t size = part == ERR_DATATYPE ? sizeof none : parts[part].size, len, cut;
    struct long_text *t;
    va_list again;
    int n;

    va_copy(again, ap);
    n = vsnprintf(field, size, fmt, again);
    va_end(again);
    if (n < 0 || (size_t)n < size)
        return;
    cut = cut_between_characters(field, size - 1);
    len = n < ERR_TEXT_MAX ? (size_t)n : ERR_TEXT_MAX;
    t = malloc(sizeof *t + len + sizeof more); /* not xmalloc(): a memory guard must not fire */
    if (t == NULL)
        return;
    if (err->whole == 0)
        err->whole = new_id();
    *t = (struct long_text){
        .next = thread_texts(), .id = err->whole, .part = part, .len = len, .cut = cut};
    (void)vsnprintf(t->text, len + 1, fmt, ap);
    if (len < (size_t)n)
        memcpy(t->text + cut_between_characters(t->text, len), more, sizeof more);
    keep_texts(t, RECENT_MAX);
}

void err_put_text(struct err *err, enum err_part part, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    err_put_textv(err, part, fmt, ap);
    va_end(ap);
}

static const char *field_of(const struct err *err, enum err_part part)
{
    return part == ERR_DATATYPE ? "" : (const char *)err + parts[part].offset;
}

/* A part that has been overwritten or emptied since, perhaps to hide a value, has no long text. */
static struct long_text *find_text(const struct err *err, enum err_part part)
{
    const char *field = field_of(err, part);

    for (struct long_text *t = err->whole != 0 ? thread_texts() : NULL; t != NULL; t = t->next) {
        if (t->id == err->whole && t->part == part && strlen(field) == t->cut &&
            memcmp(field, t->text, t->cut) == 0)
            return t;
    }
    return NULL;
}

const char *err_text(const struct err *err, enum err_part part)
{
    const struct long_text *t = find_text(err, part);

    return t != NULL ? t->text : field_of(err, part);
}

/* Copies of an error share its id and may add texts, so all texts with the id are pinned. */
void err_pin(const struct err *err)
{
    for (struct long_text *t = err->whole != 0 ? thread_texts() : NULL; t != NULL; t = t->next)
        t->pins += t->id == err->whole;
}

void err_unpin(const struct err *err)
{
    for (struct long_text *t = err->whole != 0 ? thread_texts() : NULL; t != NULL; t = t->next)
        t->pins -= t->id == err->whole && t->pins > 0;
}

size_t err_pinned_bytes(void)
{
    size_t bytes = 0;

    for (const struct long_text *t = thread_texts(); t != NULL; t = t->next)
        bytes += t->pins > 0 ? t->len : 0;
    return bytes;
}

void err_forget_texts(void)
{
    keep_texts(thread_texts(), 0);
}
