/* The text forms of inet and cidr, with the short forms that PostgreSQL accepts. */
#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "sql/types/inet.h"

enum { GROUPS = INET_V6_BYTES / 2, NO_PREFIX = -1 };

/* Reading. */

static int peek(const struct rd *r)
{
    return rd_left(r) > 0 ? *r->ptr : 0;
}

static bool accept(struct rd *r, char c)
{
    bool found = peek(r) == c;

    r->ptr += found;
    return found;
}

static int take_hex_digit(struct rd *r)
{
    int c = tolower(*r->ptr++);

    return isdigit(c) ? c - '0' : c - 'a' + 10;
}

static bool read_decimal(struct rd *r, int max, int *out)
{
    if (!isdigit(peek(r)))
        return false;
    for (*out = 0; isdigit(peek(r)) && *out <= max; r->ptr++)
        *out = *out * 10 + (*r->ptr - '0');
    return *out <= max;
}

/* The numbers in an IPv6 address have no leading zeros. */
static bool read_strict_decimal(struct rd *r, int max, int *out)
{
    const uint8_t *start = r->ptr;

    return read_decimal(r, max, out) && (*start != '0' || r->ptr == start + 1);
}

/* Returns the number of bytes read, or 0. Only an inet may end in a dot. */
static int read_dotted(struct rd *r, enum sql_type type, uint8_t *out)
{
    int n = 0, octet;

    do {
        if (n > 0 && type == TYPE_INET && !isdigit(peek(r)))
            break;
        if (n == INET_V4_BYTES || !read_decimal(r, UINT8_MAX, &octet))
            return 0;
        out[n++] = (uint8_t)octet;
    } while (accept(r, '.'));
    return n;
}

/* The digits of 0x0a01. Returns the number of bytes, or 0. */
static int read_hex(struct rd *r, uint8_t *out)
{
    int n = 0;

    for (; isxdigit(peek(r)); n++) {
        if (n == 2 * INET_V4_BYTES)
            return 0;
        out[n / 2] |= (uint8_t)(take_hex_digit(r) << (n % 2 == 0 ? 4 : 0));
    }
    return (n + 1) / 2;
}

/* A cidr without a prefix length gets that of its address class, or of the bytes it names. */
static int classful_prefix(uint8_t first, int n_bytes)
{
    int prefix = first >= 240 ? 32 : first >= 224 ? 8 : first >= 192 ? 24 : first >= 128 ? 16 : 8;

    if (first == 224 && n_bytes == 1)
        return 4;
    return prefix > 8 * n_bytes ? prefix : 8 * n_bytes;
}

static bool read_v4(struct rd *r, enum sql_type type, struct inet *out)
{
    bool hex = type == TYPE_CIDR && rd_left(r) > 2 && r->ptr[0] == '0' && tolower(r->ptr[1]) == 'x';
    int n;

    r->ptr += hex ? 2 : 0;
    n = hex ? read_hex(r, out->bytes) : read_dotted(r, type, out->bytes);
    if (n == 0 || (accept(r, '/') && !read_decimal(r, 8 * INET_V4_BYTES, &out->prefix)))
        return false;
    if (out->prefix == NO_PREFIX)
        out->prefix = type == TYPE_CIDR ? classful_prefix(out->bytes[0], n) : 8 * INET_V4_BYTES;
    return type == TYPE_CIDR || out->prefix / 8 <= n;
}

/* Reads a group, or an IPv4 address in place of the last two. Returns its bytes, or 0. */
static int read_group(struct rd *r, int room, uint8_t *out)
{
    struct rd start = *r;
    int value = 0, n = 0;

    for (; n < 4 && isxdigit(peek(r)); n++)
        value = value << 4 | take_hex_digit(r);
    if (n == 0 || room < (peek(r) == '.' ? INET_V4_BYTES : 2))
        return 0;
    if (peek(r) != '.') {
        out[0] = (uint8_t)(value >> 8);
        out[1] = (uint8_t)value;
        return 2;
    }
    *r = start;
    n = 0;
    do {
        if (n == INET_V4_BYTES || !read_strict_decimal(r, UINT8_MAX, &value))
            return 0;
        out[n++] = (uint8_t)value;
    } while (accept(r, '.'));
    return peek(r) == ':' ? 0 : INET_V4_BYTES;
}

static bool read_v6(struct rd *r, struct inet *out)
{
    int n = 0, gap = -1; /* the position of "::" */

    if (accept(r, ':') && peek(r) != ':')
        return false;
    for (bool more = true; more;) {
        int len;

        if (gap < 0 && accept(r, ':')) {
            gap = n;
            if (!isxdigit(peek(r)))
                break;
        }
        len = read_group(r, INET_V6_BYTES - n, out->bytes + n);
        if (len == 0)
            return false;
        n += len;
        more = accept(r, ':');
    }
    if ((gap < 0) != (n == INET_V6_BYTES))
        return false;
    if (gap >= 0) {
        memmove(out->bytes + INET_V6_BYTES - (n - gap), out->bytes + gap, (size_t)(n - gap));
        memset(out->bytes + gap, 0, (size_t)(INET_V6_BYTES - n));
    }
    out->prefix = 8 * INET_V6_BYTES;
    return !accept(r, '/') || read_strict_decimal(r, 8 * INET_V6_BYTES, &out->prefix);
}

bool inet_parse(enum sql_type type, struct bytes text, struct inet *out)
{
    bool v6 = text.len > 0 && memchr(text.ptr, ':', text.len) != NULL;
    struct rd r = rd_of(text);

    *out = (struct inet){.len = v6 ? INET_V6_BYTES : INET_V4_BYTES, .prefix = NO_PREFIX};
    return (v6 ? read_v6(&r, out) : read_v4(&r, type, out)) && rd_left(&r) == 0;
}

/* Writing. */

static void put_dotted(struct buf *out, const uint8_t *bytes, int n)
{
    for (int i = 0; i < n; i++)
        buf_printf(out, "%s%u", i > 0 ? "." : "", bytes[i]);
}

static unsigned group_at(const struct inet *a, int i)
{
    return (unsigned)a->bytes[2 * i] << 8 | a->bytes[2 * i + 1];
}

/* Returns the length of the first longest run of zeros among n groups. */
static int longest_zeros(const struct inet *a, int n, int *out_start)
{
    int best = 0;

    *out_start = 0;
    for (int i = 0, run = 0; i < n; i++) {
        run = group_at(a, i) == 0 ? run + 1 : 0;
        if (run > best) {
            best = run;
            *out_start = i + 1 - run;
        }
    }
    return best;
}

/* Writes the groups that hold the first n_bytes. A run of min_gap zeros or more becomes "::". */
static void put_v6(struct buf *out, const struct inet *a, int n_bytes, int min_gap)
{
    int n = n_bytes <= 4 ? 2 : (n_bytes + 1) / 2, start;
    int gap = longest_zeros(a, n, &start);
    bool ends_in_v4 = start == 0 && (gap == 6 || (gap == 5 && group_at(a, 5) == 0xffff));

    for (int i = 0; i < n; i++) {
        if (gap >= min_gap && i == start) {
            i += gap - 1;
            buf_printf(out, i == n - 1 ? "::" : ":");
        } else if (ends_in_v4 && i == GROUPS - 2) {
            buf_put_u8(out, ':');
            put_dotted(out, a->bytes + 2 * i, n == GROUPS ? n_bytes - 2 * i : 2);
            return;
        } else {
            buf_printf(out, "%s%x", i > 0 ? ":" : "", group_at(a, i));
        }
    }
}

struct bytes inet_text(const struct inet *a, enum inet_style style, struct arena *mem)
{
    bool abbreviated = style == INET_ABBREVIATED;
    int n_bytes = !abbreviated ? a->len : a->prefix == 0 ? 1 : (a->prefix + 7) / 8;
    struct buf out = {0};

    if (a->len == INET_V4_BYTES)
        put_dotted(&out, a->bytes, n_bytes);
    else
        put_v6(&out, a, n_bytes, abbreviated ? 1 : 2);
    if (style != INET_HOST && (style != INET_PLAIN || a->prefix != 8 * a->len))
        buf_printf(&out, "/%d", a->prefix);
    return buf_finish_bytes(&out, mem);
}
