/*
 * exec_spans.h - stretches of an index that a scan is to read: they are added in any order, united, and then read by their numbers.
 *
 * A few lie in an array. Many, as a subquery may name them, are sorted and kept where they can go to disk. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_SPANS_H
#define MRD_SQL_EXEC_SPANS_H

#include "base/bytes.h"
#include "base/key_span.h"
#include "base/status.h"

struct node;

/* Zeroed memory has none. */
struct spans {
    size_t n;
    struct key_span *few; /* in the node's keep_mem */
    size_t cap;
    struct many_spans *many; /* NULL: they are few */
};

enum status spans_add(struct node *n, struct spans *s, struct key_span span,
                      struct err *err) MRD_CHECKED; /* copies it */
/* In order, and one of those that overlap or touch. None is added afterwards. */
enum status spans_unite(struct spans *s, struct err *err) MRD_CHECKED;
/* *io becomes what both have. All are united. */
enum status spans_intersect(struct node *n, struct spans *io, struct spans *other,
                            struct err *err) MRD_CHECKED;
/* Good until the next one. */
enum status spans_at(struct spans *s, size_t i, struct key_span *out, struct err *err) MRD_CHECKED;
void spans_clear(struct spans *s);

#endif
