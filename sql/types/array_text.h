/*
 * array_text.h - arrays as text and on the wire, for type_array.c and datum.c.
 */
#ifndef MRD_SQL_ARRAY_TEXT_H
#define MRD_SQL_ARRAY_TEXT_H

#include "sql/types/array.h"
#include "sql/types/type_ops.h"

/* type_ops.input; in array_in.c. 22P02, 2202E, 54000, and what the items' type says. */
enum status array_in(const struct type_input *in, struct datum *out, struct err *err) MRD_CHECKED;

/* datum_send() and datum_receive(); in type_array.c. */
void array_send(const struct datum *d, const struct func_env *env, struct buf *out);
enum status array_receive(struct bytes wire, const struct func_env *env, struct arena *mem,
                          struct datum *out, struct err *err) MRD_CHECKED;

/* Frees what the items since the mark have left in `mem`, once that is worth it. */
static inline void array_release_items(struct arena *mem, const struct arena_mark *mark)
{
    if (mem->used - mark->used > (size_t)1024 * 1024)
        arena_cut(mem, mark);
}

#endif
