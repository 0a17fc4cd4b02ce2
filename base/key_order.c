#include "base/key_order.h"

struct sort {
    const struct bytes *keys;
    uint64_t *heads; /* of each key: the 8 bytes after the prefix that all keys share */
};

static size_t shared_prefix(const struct bytes *keys, size_t n)
{
    size_t len = n > 0 ? keys[0].len : 0;

    for (size_t i = 1; i < n; i++) {
        size_t same = 0;

        if (bytes_starts(keys[i], bytes_of(keys[0].ptr, len)))
            continue;
        while (same < keys[i].len && keys[i].ptr[same] == keys[0].ptr[same])
            same++;
        len = same;
    }
    return len;
}

/* A short key is padded with zeros, so equal heads do not imply equal keys. */
static uint64_t head_of(struct bytes key, size_t from)
{
    uint64_t head = 0;

    if (key.len - from >= sizeof head)
        return be64_get(key.ptr + from);
    for (size_t i = 0; from + i < key.len; i++)
        head |= (uint64_t)key.ptr[from + i] << (56 - 8 * i);
    return head;
}

static bool is_before(const struct sort *s, size_t a, size_t b)
{
    if (s->heads[a] != s->heads[b])
        return s->heads[a] < s->heads[b];
    return bytes_cmp(s->keys[a], s->keys[b]) < 0;
}

/* Merges the sorted runs in[0, middle) and in[middle, n). */
static void merge(const struct sort *s, const size_t *in, size_t middle, size_t n, size_t *out)
{
    size_t left = 0, right = middle;

    while (left < middle && right < n) { /* without a branch on the result, which is random */
        bool takes_right = is_before(s, in[right], in[left]);

        *out++ = in[takes_right ? right : left];
        right += takes_right;
        left += !takes_right;
    }
    while (left < middle)
        *out++ = in[left++];
    while (right < n)
        *out++ = in[right++];
}

const size_t *key_order(const struct bytes *keys, size_t n, struct arena *mem)
{
    const struct sort s = {keys, arena_alloc(mem, n * sizeof *s.heads)};
    size_t *order = arena_alloc(mem, 2 * n * sizeof *order), *spare = order + n;
    size_t prefix = shared_prefix(keys, n);

    for (size_t i = 0; i < n; i++) {
        s.heads[i] = head_of(keys[i], prefix);
        order[i] = i;
    }
    for (size_t run = 1; run < n; run *= 2) {
        size_t *merged = spare;

        for (size_t at = 0; at < n; at += 2 * run) {
            size_t left = n - at;

            merge(&s, order + at, left < run ? left : run, left < 2 * run ? left : 2 * run,
                  merged + at);
        }
        spare = order;
        order = merged;
    }
    return order;
}
