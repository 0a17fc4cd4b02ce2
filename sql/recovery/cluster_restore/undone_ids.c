#include "sql/recovery/cluster_restore/undone_ids.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/types/type_enum.h"

static const struct table *with_counters(const struct table *earlier, const struct table *undone,
                                         uint32_t version, struct arena *mem)
{
    struct table *t = ARENA_COPY(mem, earlier, 1, 0);
    struct column *columns = ARENA_COPY(mem, t->columns, t->n_columns, 0);

    t->version = version;
    t->columns = columns;
    if (undone->next_column_id > t->next_column_id)
        t->next_column_id = undone->next_column_id;
    if (undone->next_index_id > t->next_index_id)
        t->next_index_id = undone->next_index_id;
    for (struct column *c = columns; c < columns + t->n_columns; c++) {
        for (size_t i = 0; i < undone->n_columns; i++) {
            const struct column *later = &undone->columns[i];

            if (later->id == c->id && later->n_conversions > c->n_conversions)
                c->n_conversions = later->n_conversions + 1;
        }
    }
    return t;
}

/* An undone label may have taken the name of one that was renamed. */
static const struct enum_def *with_labels(const struct enum_def *earlier,
                                          const struct enum_def *undone, struct arena *mem)
{
    struct enum_def *e = ARENA_COPY(mem, undone, 1, 0);
    struct enum_label *labels = ARENA_COPY(mem, e->labels, e->n_labels, 0);

    e->labels = labels;
    for (struct enum_label *l = labels; l < labels + e->n_labels; l++) {
        const struct enum_label *own = enum_label_of(earlier, l->code);

        if (own != NULL)
            l->name = own->name;
        else if (enum_label(earlier, bytes_str(l->name)) != NULL)
            l->name = arena_printf(mem, "undone label %u", l->id);
    }
    return e;
}

void keep_undone_ids(struct object *io, const struct object *undone, struct arena *mem)
{
    io->version = undone->version + 1;
    if (io->table != NULL && undone->table != NULL)
        io->table = with_counters(io->table, undone->table, io->version, mem);
    if (io->labels != NULL && undone->labels != NULL)
        io->labels = with_labels(io->labels, undone->labels, mem);
}
