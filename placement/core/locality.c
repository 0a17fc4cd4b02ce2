#include "placement/core/locality.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"

static bool is_letter(uint8_t c)
{
    return c >= 'a' && c <= 'z';
}

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static bool is_joint(uint8_t c)
{
    return c == '-' || c == '_';
}

size_t locality_name_len(struct bytes text)
{
    size_t n = 0;

    if (text.len == 0 || !is_letter(text.ptr[0]))
        return 0;
    while (n < text.len && (is_letter(text.ptr[n]) || is_digit(text.ptr[n]) ||
                            (is_joint(text.ptr[n]) && !is_joint(text.ptr[n - 1]))))
        n++;
    if (is_joint(text.ptr[n - 1])) /* "eu-" ends before it, and so does "eu--" */
        n--;
    return n <= LOCALITY_NAME_MAX ? n : 0;
}

static const char *const keys[] = {"region", "zone", "rack"};
enum { N_KEYS = sizeof keys / sizeof keys[0] };

static char *part(struct locality *l, size_t i)
{
    char *const parts[N_KEYS] = {l->region, l->zone, l->rack};

    return parts[i];
}

/* "key=name" */
static enum status parse_part(struct bytes text, struct locality *out, struct err *err)
{
    for (size_t i = 0; i < N_KEYS; i++) {
        size_t len = strlen(keys[i]);
        struct bytes name;

        if (!bytes_starts(text, bytes_str(keys[i])) || text.len == len || text.ptr[len] != '=')
            continue;
        name = bytes_of(text.ptr + len + 1, text.len - len - 1);
        if (*part(out, i) != '\0')
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "locality specifies \"%s\" more than once", keys[i]);
        if (name.len == 0 || locality_name_len(name) != name.len) {
            (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                          "\"%.*s\" is not a valid %s name", (int)name.len, (const char *)name.ptr,
                          keys[i]);
            return err_hint(err,
                            "Use lower-case letters, digits and single hyphens, as in eu-west-1, "
                            "and at most %d characters.",
                            LOCALITY_NAME_MAX);
        }
        memcpy(part(out, i), name.ptr, name.len);
        return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "locality key must be region, zone or rack, not \"%.*s\"", (int)text.len,
                   (const char *)text.ptr);
}

enum status locality_parse(const char *text, struct locality *out, struct err *err)
{
    struct locality l = {0};
    enum status st = ST_OK;

    for (const char *at = text;; at++) {
        size_t len = strcspn(at, ",");

        TRY(parse_part(bytes_of(at, len), &l, err));
        at += len;
        if (*at == '\0')
            break;
    }
    if (*l.region == '\0' || *l.zone == '\0') {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "locality \"%s\" does not specify a %s", text,
                      *l.region == '\0' ? "region" : "zone");
        st = err_hint(err, "Specify a region and a zone, as in region=eu,zone=eu-1. A zone is a "
                           "set of nodes that share power and network.");
        goto out;
    }
    *out = l;
out:
    return st;
}

void locality_print(const struct locality *l, char out[static LOCALITY_TEXT_MAX + 1])
{
    int len = 0;

    *out = '\0';
    if (*l->region != '\0')
        len = snprintf(out, LOCALITY_TEXT_MAX + 1, "region=%s,zone=%s%s%s", l->region, l->zone,
                       *l->rack != '\0' ? ",rack=" : "", l->rack);
    ASSERT(len <= LOCALITY_TEXT_MAX);
}

const char *domain_name(enum failure_domain d)
{
    static const char *const names[] = {"node", "zone", "region"};

    return names[d];
}

bool locality_same(const struct locality *a, const struct locality *b, enum failure_domain d)
{
    ASSERT(d != DOMAIN_NODE);
    return strcmp(a->region, b->region) == 0 &&
           (d == DOMAIN_REGION || strcmp(a->zone, b->zone) == 0);
}
