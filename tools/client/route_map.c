#include "route_map.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { UUID_BYTES = 16 };

/* The keys from this one on are led by `node`; 0 if that is not known. */
struct route_step {
    uint32_t node;
    uint16_t len;
    unsigned char key[];
};

static int hex_digit(char c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

/* Reads up to `size` bytes in hexadecimal, and returns how many. */
static size_t read_hex(const char **at, unsigned char *out, size_t size)
{
    size_t n = 0;

    for (; n < size && hex_digit((*at)[0]) >= 0 && hex_digit((*at)[1]) >= 0; *at += 2)
        out[n++] = (unsigned char)(hex_digit((*at)[0]) * 16 + hex_digit((*at)[1]));
    return n;
}

/* Reads a decimal number in [1, max]. Returns 0 if there is none. */
static uint64_t read_number(const char **at, uint32_t max)
{
    uint64_t n = 0;

    for (; **at >= '0' && **at <= '9' && n <= max; ++*at)
        n = n * 10 + (uint64_t)(**at - '0');
    return n <= max ? n : 0;
}

static bool skip_comma(const char **at)
{
    return *(*at)++ == ',';
}

static bool read_shape(const char **at, struct route_shape *out)
{
    for (out->n_parts = 0; **at != ','; out->n_parts++) {
        char letter = *(*at)++;
        uint64_t param;

        if (letter < 'A' || out->n_parts == ROUTE_PARTS_MAX ||
            (param = read_number(at, VALUES_MAX)) == 0)
            return false;
        out->parts[out->n_parts].descending = letter <= 'Z';
        out->parts[out->n_parts].kind = (char)(letter | 0x20);
        out->parts[out->n_parts].param = (uint16_t)(param - 1);
    }
    return true;
}

static bool read_boundary(const char **at, struct route_bytes *out)
{
    if (!skip_comma(at))
        return false;
    out->len = read_hex(at, out->bytes, sizeof out->bytes);
    return **at == ',' || **at == '\0';
}

static int compare(const unsigned char *a, size_t a_len, const struct route_bytes *b)
{
    int order = memcmp(a, b->bytes, a_len < b->len ? a_len : b->len);

    return order != 0 ? order : (a_len > b->len) - (a_len < b->len);
}

bool route_hint_parse(const char *text, struct route_hint *out)
{
    memset(&out->shape, 0, sizeof out->shape); /* shapes are compared as bytes */
    return skip_comma(&text) && (out->statement = read_number(&text, UINT32_MAX)) != 0 &&
           skip_comma(&text) && (out->node = (uint32_t)read_number(&text, UINT32_MAX)) != 0 &&
           skip_comma(&text) && read_shape(&text, &out->shape) &&
           read_boundary(&text, &out->start) && read_boundary(&text, &out->end) &&
           (out->end.len == 0 || compare(out->start.bytes, out->start.len, &out->end) < 0);
}

/* Returns the number of steps whose key is not above this one. */
static size_t count_through(const struct route_map *map, const struct route_bytes *key)
{
    size_t low = 0, high = map->n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (compare(map->steps[middle]->key, map->steps[middle]->len, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Adds a step at the key unless there is one, without changing any route. */
static bool cut_at(struct route_map *map, const struct route_bytes *key, size_t *out_index)
{
    size_t i = count_through(map, key);
    struct route_step *step;

    if (i > 0 && compare(map->steps[i - 1]->key, map->steps[i - 1]->len, key) == 0) {
        *out_index = i - 1;
        return true;
    }
    if (map->n == map->cap) {
        struct route_step **steps = realloc(map->steps, (2 * map->cap + 8) * sizeof *steps);

        if (steps == NULL)
            return false;
        map->steps = steps;
        map->cap = 2 * map->cap + 8;
    }
    step = malloc(sizeof *step + key->len);
    if (step == NULL)
        return false;
    step->node = i > 0 ? map->steps[i - 1]->node : 0;
    step->len = (uint16_t)key->len;
    memcpy(step->key, key->bytes, key->len);
    memmove(map->steps + i + 1, map->steps + i, (map->n++ - i) * sizeof *map->steps);
    map->steps[ *out_index = i] = step;
    return true;
}

bool route_map_fits(const struct route_map *map, const struct route_hint *hint)
{
    return memcmp(&map->shape, &hint->shape, sizeof map->shape) == 0;
}

void route_map_learn(struct route_map *map, const struct route_hint *hint)
{
    size_t first, end;

    if (map->n >= ROUTE_RANGES_MAX || !route_map_fits(map, hint)) {
        route_map_fini(map);
        memcpy(&map->shape, &hint->shape, sizeof map->shape);
    }
    if (!cut_at(map, &hint->start, &first))
        return;
    end = map->n;
    if (hint->end.len > 0 && !cut_at(map, &hint->end, &end))
        return;
    map->steps[first]->node = hint->node;
    for (size_t i = first + 1; i < end; i++)
        free(map->steps[i]);
    memmove(map->steps + first + 1, map->steps + end, (map->n - end) * sizeof *map->steps);
    map->n -= end - first - 1;
}

void route_map_fini(struct route_map *map)
{
    for (size_t i = 0; i < map->n; i++)
        free(map->steps[i]);
    free(map->steps);
    memset(map, 0, sizeof *map);
}

/* Keys. */

static void put_byte(struct route_bytes *key, unsigned byte)
{
    if (key->len < sizeof key->bytes)
        key->bytes[key->len++] = (unsigned char)byte;
}

static bool put_integer(struct route_bytes *key, int64_t value)
{
    for (int shift = 56; shift >= 0; shift -= 8)
        put_byte(key, (unsigned)(((uint64_t)value ^ UINT64_C(1) << 63) >> shift));
    return true;
}

static bool put_string(struct route_bytes *key, const void *bytes, size_t len)
{
    const unsigned char *p = bytes;

    for (size_t i = 0; i < len && i < ROUTE_KEY_MAX; i++) {
        put_byte(key, p[i]);
        if (p[i] == 0)
            put_byte(key, 0xff);
    }
    put_byte(key, 0);
    put_byte(key, 1);
    return true;
}

static bool put_uuid_text(struct route_bytes *key, const char *text)
{
    unsigned char uuid[UUID_BYTES];

    for (size_t n = 0, got; n < UUID_BYTES; n += got) {
        text += *text == '-' || *text == '{';
        got = read_hex(&text, uuid + n, UUID_BYTES - n);
        if (got == 0)
            return false;
    }
    return put_string(key, uuid, sizeof uuid);
}

static bool put_text(struct route_bytes *key, char kind, const char *text)
{
    int64_t us;

    if (kind == ROUTE_INTEGER)
        return put_integer(key, strtoll(text, NULL, 10));
    if (kind == ROUTE_TIMESTAMP)
        return timestamp_parse(text, &us) && put_integer(key, us);
    if (kind == ROUTE_UUID)
        return put_uuid_text(key, text);
    return kind == ROUTE_STRING && put_string(key, text, strlen(text));
}

/* Returns false if the value does not say what the server will make of it. */
static bool put_body(struct route_bytes *key, char kind, const struct mrd_value *v)
{
    char digits[24];

    if (v->type == MRD_TEXT || v->type == MRD_NUMERIC)
        return v->as.s.ptr != NULL && put_text(key, kind, v->as.s.ptr);
    if (v->type == MRD_BYTES)
        return (kind == ROUTE_STRING || kind == ROUTE_UUID) &&
               put_string(key, v->as.s.ptr, v->as.s.len);
    if (v->type == MRD_TIMESTAMP)
        return kind == ROUTE_TIMESTAMP && put_integer(key, v->as.i);
    if (v->type != MRD_INT64)
        return false;
    if (kind == ROUTE_INTEGER)
        return put_integer(key, v->as.i);
    (void)snprintf(digits, sizeof digits, "%" PRId64, v->as.i);
    return put_text(key, kind, digits);
}

static struct key_route route_of(const struct route_step *step)
{
    uint32_t hash = 0;

    for (size_t i = 0; i < step->len; i++)
        hash = hash * 257 + step->key[i];
    return (struct key_route){step->node, hash};
}

struct key_route route_map_find(const struct route_map *map, const struct mrd_value *values,
                                size_t n)
{
    struct route_bytes key;
    size_t i;

    key.len = 0;
    for (i = 0; i < map->shape.n_parts; i++) {
        size_t param = map->shape.parts[i].param, body;

        put_byte(&key, ROUTE_VALUE_TAG);
        body = key.len;
        if (param >= n || !put_body(&key, map->shape.parts[i].kind, &values[param]))
            return (struct key_route){0};
        for (; map->shape.parts[i].descending && body < key.len; body++)
            key.bytes[body] ^= 0xff;
    }
    i = count_through(map, &key);
    return i > 0 ? route_of(map->steps[i - 1]) : (struct key_route){0};
}
