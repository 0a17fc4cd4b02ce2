#include "recovery/destination/s3_xml.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"

static const uint8_t *search(struct bytes text, const char *part)
{
    return text.len == 0 ? NULL : memmem(text.ptr, text.len, part, strlen(part));
}

bool s3_xml_next(struct bytes *io_rest, const char *tag, struct bytes *out)
{
    const uint8_t *start, *stop, *end;
    char opening[40], closing[40];

    (void)snprintf(opening, sizeof opening, "<%s>", tag);
    (void)snprintf(closing, sizeof closing, "</%s>", tag);
    start = search(*io_rest, opening);
    if (start == NULL)
        return false;
    start += strlen(opening);
    end = io_rest->ptr + io_rest->len;
    stop = search(bytes_of(start, (size_t)(end - start)), closing);
    if (stop == NULL)
        return false;
    *out = bytes_of(start, (size_t)(stop - start));
    stop += strlen(closing);
    *io_rest = bytes_of(stop, (size_t)(end - stop));
    return true;
}

/* Copies the text of a child element. False if there is none, or if it does not fit. */
static bool child_text(struct bytes element, const char *tag, char *out, size_t cap)
{
    struct bytes text;

    if (!s3_xml_next(&element, tag, &text) || text.len >= cap)
        return false;
    memcpy(out, text.ptr, text.len);
    out[text.len] = '\0';
    return true;
}

static void put_unescaped(struct buf *out, struct bytes text)
{
    static const struct {
        const char *name;
        char value;
    } entities[] = {{"&amp;", '&'},   {"&lt;", '<'},  {"&gt;", '>'},   {"&quot;", '"'},
                    {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}, {"&#43;", '+'}};
    enum { N_ENTITIES = sizeof entities / sizeof entities[0] };

    while (text.len > 0) {
        size_t i = 0, len;

        while (i < N_ENTITIES && !bytes_starts(text, bytes_str(entities[i].name)))
            i++;
        buf_put_u8(out, i < N_ENTITIES ? (uint8_t)entities[i].value : text.ptr[0]);
        len = i < N_ENTITIES ? strlen(entities[i].name) : 1;
        text = bytes_of(text.ptr + len, text.len - len);
    }
}

static bool read_attributes(struct bytes element, struct destination_object *object)
{
    enum { LAST_YEAR = 2200 }; /* a timestamp in nanoseconds ends in 2262 */
    struct tm utc = {0};
    char text[48], *end;

    if (!child_text(element, "Size", text, sizeof text))
        return false;
    object->size = strtoull(text, &end, 10);
    if (end == text || *end != '\0' || !child_text(element, "LastModified", text, sizeof text) ||
        strptime(text, "%Y-%m-%dT%H:%M:%S", &utc) == NULL || utc.tm_year < 0 ||
        utc.tm_year + 1900 > LAST_YEAR)
        return false;
    object->modified = timegm(&utc) * (tstamp)NS_PER_S;
    return true;
}

static bool add_entries(struct bytes rest, bool folders, struct bytes prefix,
                        struct destination_found *found)
{
    struct bytes element, key;

    while (s3_xml_next(&rest, folders ? "CommonPrefixes" : "Contents", &element)) {
        struct destination_object object = {.is_folder = folders};
        char name[DESTINATION_PATH_MAX + 1];
        size_t len;

        if (!folders && !read_attributes(element, &object))
            return false;
        if (!s3_xml_next(&element, folders ? "Prefix" : "Key", &key) || !bytes_starts(key, prefix))
            return false;
        len = key.len - prefix.len;
        if (len > 0 && key.ptr[key.len - 1] == '/')
            len--;
        if (len == 0 || len >= sizeof name) /* a folder's marker, or not an object of ours */
            continue;
        memcpy(name, key.ptr + prefix.len, len);
        name[len] = '\0';
        object.name = name;
        destination_found_add(found, object);
    }
    return true;
}

bool s3_xml_read_page(struct bytes page, struct bytes prefix, struct destination_found *found,
                      struct buf *out_token)
{
    struct bytes token;
    char truncated[8];

    if (search(page, "</ListBucketResult>") == NULL ||
        !child_text(page, "IsTruncated", truncated, sizeof truncated) ||
        !add_entries(page, false, prefix, found) || !add_entries(page, true, prefix, found))
        return false;
    if (strcmp(truncated, "false") == 0)
        return true;
    if (!s3_xml_next(&page, "NextContinuationToken", &token) || token.len == 0)
        return false;
    put_unescaped(out_token, token);
    return true;
}
