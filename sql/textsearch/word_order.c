#include "sql/textsearch/word_order.h"

#include <stdlib.h>

#include "sql/types/text_rules.h"

enum { INSERTION_MAX = 6, MEDIAN_OF_THREE_MAX = 40, DEPTH_MAX = 64 };

static int by_word(const void *a, const void *b)
{
    return bytes_cmp((*(const struct tsquery *const *)a)->word,
                     (*(const struct tsquery *const *)b)->word);
}

static void swap(const struct tsquery **w, size_t i, size_t k, size_t n)
{
    for (; n > 0; n--, i++, k++) {
        const struct tsquery *first = w[i];

        w[i] = w[k];
        w[k] = first;
    }
}

static size_t median(const struct tsquery **w, size_t a, size_t b, size_t c)
{
    if (by_word(&w[a], &w[b]) < 0)
        return by_word(&w[b], &w[c]) < 0 ? b : by_word(&w[a], &w[c]) < 0 ? c : a;
    return by_word(&w[b], &w[c]) > 0 ? b : by_word(&w[a], &w[c]) < 0 ? a : c;
}

static size_t choose_pivot(const struct tsquery **w, size_t n)
{
    size_t middle = n / 2, last = n - 1, d = n / 8;

    if (n == INSERTION_MAX + 1)
        return middle;
    if (n <= MEDIAN_OF_THREE_MAX)
        return median(w, 0, middle, last);
    return median(w, median(w, 0, d, 2 * d), median(w, middle - d, middle, middle + d),
                  median(w, last - 2 * d, last - d, last));
}

static bool is_sorted(const struct tsquery **w, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        if (by_word(&w[i - 1], &w[i]) > 0)
            return false;
    }
    return true;
}

/* The quicksort of Bentley and McIlroy ("Engineering a Sort Function", 1993), which gathers the
 * items that equal the pivot at both ends, and then moves them to the middle. Only a contrived
 * input goes deeper than DEPTH_MAX. */
static void sort(const struct tsquery **w, size_t n, unsigned depth)
{
    size_t a = 1, b = 1, c = n - 1, d = n - 1, moved;
    int order;

    if (is_sorted(w, n))
        return;
    if (n <= INSERTION_MAX) {
        for (size_t i = 1; i < n; i++)
            for (size_t k = i; k > 0 && by_word(&w[k - 1], &w[k]) > 0; k--)
                swap(w, k - 1, k, 1);
        return;
    }
    if (depth == DEPTH_MAX) {
        qsort(w, n, sizeof(void *), by_word);
        return;
    }
    swap(w, 0, choose_pivot(w, n), 1);
    for (;; swap(w, b++, c--, 1)) {
        for (; b <= c && (order = by_word(&w[b], &w[0])) <= 0; b++) {
            if (order == 0)
                swap(w, a++, b, 1);
        }
        for (; b <= c && (order = by_word(&w[c], &w[0])) >= 0; c--) {
            if (order == 0)
                swap(w, c, d--, 1);
        }
        if (b > c)
            break;
    }
    moved = a < b - a ? a : b - a;
    swap(w, 0, b - moved, moved);
    moved = d - c < n - 1 - d ? d - c : n - 1 - d;
    swap(w, b, n - moved, moved);
    sort(w, b - a, depth + 1);
    sort(w + n - (d - c), d - c, depth + 1);
}

void ts_sort_words(const struct tsquery **words, size_t n)
{
    if (text_rules_are_collated())
        sort(words, n, 0);
    else
        qsort(words, n, sizeof(void *), by_word);
}
