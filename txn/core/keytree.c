#include "txn/core/keytree.h"

#include <endian.h>

#include "base/check.h"

void keytree_init(struct keytree *t, void (*update)(struct keynode *node))
{
    *t = (struct keytree){.root = NULL, .seed = 0x9e3779b97f4a7c15u, .n = 0, .update = update};
}

static uint64_t mix(uint64_t x)
{
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
    return x ^ (x >> 31);
}

static inline uint64_t word_at(struct bytes key, size_t at)
{
    uint64_t word;

    memcpy(&word, key.ptr + at, sizeof word);
    return be64toh(word);
}

/* As bytes_cmp(). Most keys differ in their first two words, which saves the call of memcmp(). For
 * shorter keys the two overlap. */
static inline int compare_keys(struct bytes a, struct bytes b)
{
    const size_t word = sizeof(uint64_t), common = a.len < b.len ? a.len : b.len;

    if (common >= word) {
        size_t at = word_at(a, 0) != word_at(b, 0) ? 0 : common < 2 * word ? common - word : word;
        uint64_t x = word_at(a, at), y = word_at(b, at);

        if (x != y)
            return x < y ? -1 : 1;
    }
    return bytes_cmp(a, b);
}

static inline int order(struct bytes key, uint64_t rank, const struct keynode *n)
{
    int c = compare_keys(key, n->key);

    return c != 0 ? c : (rank > n->rank) - (rank < n->rank);
}

static void updated(const struct keytree *t, struct keynode *n)
{
    if (t->update != NULL)
        t->update(n);
}

/* Parts cur into what is before and what is behind (key, rank). Depth: that of the tree. */
static void split(const struct keytree *t, struct keynode *cur, const struct keynode *at,
                  struct keynode **out_left, struct keynode **out_right)
{
    if (cur == NULL) {
        *out_left = *out_right = NULL;
    } else if (order(at->key, at->rank, cur) < 0) {
        split(t, cur->left, at, out_left, &cur->left);
        *out_right = cur;
        updated(t, cur);
    } else {
        split(t, cur->right, at, &cur->right, out_right);
        *out_left = cur;
        updated(t, cur);
    }
}

static struct keynode *merge(const struct keytree *t, struct keynode *a, struct keynode *b)
{
    struct keynode *top;

    if (a == NULL || b == NULL)
        return a == NULL ? b : a;
    if (a->prio > b->prio) {
        a->right = merge(t, a->right, b);
        top = a;
    } else {
        b->left = merge(t, a, b->left);
        top = b;
    }
    updated(t, top);
    return top;
}

static struct keynode *insert_at(const struct keytree *t, struct keynode *cur, struct keynode *node)
{
    int c;

    if (cur == NULL || node->prio > cur->prio) {
        split(t, cur, node, &node->left, &node->right);
        updated(t, node);
        return node;
    }
    c = order(node->key, node->rank, cur);
    ASSERT(c != 0);
    if (c < 0)
        cur->left = insert_at(t, cur->left, node);
    else
        cur->right = insert_at(t, cur->right, node);
    updated(t, cur);
    return cur;
}

/* As insert_at() in a tree whose nodes keep nothing of their subtrees, so no way back is needed. */
static void insert_plain(struct keytree *t, struct keynode *node)
{
    struct keynode **at = &t->root, **left = &node->left, **right = &node->right, *cur;

    while (*at != NULL && (*at)->prio >= node->prio) {
        int c = order(node->key, node->rank, *at);

        ASSERT(c != 0);
        at = c < 0 ? &(*at)->left : &(*at)->right;
    }
    for (cur = *at; cur != NULL;) {
        if (order(node->key, node->rank, cur) < 0) {
            *right = cur;
            right = &cur->left;
            cur = cur->left;
        } else {
            *left = cur;
            left = &cur->right;
            cur = cur->right;
        }
    }
    *left = *right = NULL;
    *at = node;
}

void keytree_insert(struct keytree *t, struct keynode *node)
{
    t->seed += 0x9e3779b97f4a7c15u;
    node->prio = mix(t->seed);
    node->left = node->right = NULL;
    if (t->update == NULL)
        insert_plain(t, node);
    else
        t->root = insert_at(t, t->root, node);
    t->n++;
}

static struct keynode *remove_at(const struct keytree *t, struct keynode *cur, struct keynode *node)
{
    int c;

    ASSERT(cur != NULL);
    if (cur == node)
        return merge(t, cur->left, cur->right);
    c = order(node->key, node->rank, cur);
    if (c < 0)
        cur->left = remove_at(t, cur->left, node);
    else
        cur->right = remove_at(t, cur->right, node);
    updated(t, cur);
    return cur;
}

void keytree_remove(struct keytree *t, struct keynode *node)
{
    t->root = remove_at(t, t->root, node);
    node->left = node->right = NULL;
    t->n--;
}

static void refresh_at(const struct keytree *t, struct keynode *cur, const struct keynode *node)
{
    ASSERT(cur != NULL);
    if (cur != node)
        refresh_at(t, order(node->key, node->rank, cur) < 0 ? cur->left : cur->right, node);
    updated(t, cur);
}

void keytree_refresh(const struct keytree *t, struct keynode *node)
{
    refresh_at(t, t->root, node);
}

struct keynode *keytree_at_least(const struct keytree *t, struct bytes key)
{
    struct keynode *found = NULL;

    for (struct keynode *n = t->root; n != NULL;) {
        if (order(key, 0, n) <= 0) {
            found = n;
            n = n->left;
        } else {
            n = n->right;
        }
    }
    return found;
}

struct keynode *keytree_find(const struct keytree *t, struct bytes key)
{
    struct keynode *n = keytree_at_least(t, key);

    return n != NULL && bytes_eq(n->key, key) ? n : NULL;
}

struct keynode *keytree_below(const struct keytree *t, struct bytes key)
{
    struct keynode *found = NULL;

    for (struct keynode *n = t->root; n != NULL;) {
        if (order(key, 0, n) > 0) {
            found = n;
            n = n->right;
        } else {
            n = n->left;
        }
    }
    return found;
}

struct keynode *keytree_after(const struct keytree *t, struct bytes key, uint64_t rank)
{
    struct keynode *found = NULL;

    for (struct keynode *n = t->root; n != NULL;) {
        if (order(key, rank, n) < 0) {
            found = n;
            n = n->left;
        } else {
            n = n->right;
        }
    }
    return found;
}

/* Returns the end of what it has stored. */
static struct keynode **list_subtree(struct keynode *n, struct keynode **out)
{
    for (; n != NULL; n = n->right) {
        out = list_subtree(n->left, out);
        *out++ = n;
    }
    return out;
}

void keytree_list(const struct keytree *t, struct keynode **out)
{
    struct keynode **end = list_subtree(t->root, out);

    ASSERT(end == out + t->n);
}

uint64_t key_hash(struct bytes key)
{
    uint64_t h = 0x2545f4914f6cdd1du ^ key.len;
    size_t i = 0;
    uint64_t word;

    for (; i + sizeof word <= key.len; i += sizeof word) {
        memcpy(&word, key.ptr + i, sizeof word);
        h = mix(h ^ word);
    }
    if (i < key.len) {
        word = 0;
        memcpy(&word, key.ptr + i, key.len - i);
        h = mix(h ^ word);
    }
    return mix(h);
}
