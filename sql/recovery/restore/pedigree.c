#include "sql/recovery/restore/pedigree.h"

#include <stdlib.h>

#include "base/text.h"

struct part_record {
    uint32_t id;                          /* in the object that has the record */
    uint32_t first_object, first_id;      /* where it was created */
    uint32_t converted_in, n_conversions; /* the last table in which USING ran, or 0; how often */
};

static uint32_t read_number(const char **io_text)
{
    char *end;
    uint32_t n = (uint32_t)strtoul(*io_text, &end, 10);

    *io_text = end;
    return n;
}

static bool read_record(const char **io_text, struct part_record *out)
{
    out->id = read_number(io_text);
    out->first_object = read_number(io_text);
    out->first_id = read_number(io_text);
    out->converted_in = read_number(io_text);
    out->n_conversions = read_number(io_text);
    return out->id != 0;
}

struct pedigree pedigree_of(const struct catalog *c, uint32_t object)
{
    const struct object *o = catalog_object(c, object, PEDIGREE_OBJECT);
    struct pedigree l = {.object = object, .first = object, .parts = ""};

    if (o != NULL) {
        l.parts = o->comment;
        l.first = read_number(&l.parts);
    }
    return l;
}

/* A part without a record was created in this object. */
static struct part_record record_of(struct pedigree l, uint32_t part)
{
    struct part_record r;

    while (read_record(&l.parts, &r)) {
        if (r.id == part)
            return r;
    }
    return (struct part_record){.id = part, .first_object = l.object, .first_id = part};
}

/* A restored column counts its conversions from 0. */
static struct part_record record_of_column(struct pedigree l, const struct column *c)
{
    struct part_record r = record_of(l, c->id);

    if (c->n_conversions > 0) {
        r.converted_in = l.object;
        r.n_conversions = c->n_conversions;
    }
    return r;
}

uint32_t pedigree_find(struct pedigree from, uint32_t part, struct pedigree to)
{
    const struct part_record wanted = record_of(from, part);
    struct part_record r;

    if (wanted.first_object == to.object)
        return wanted.first_id;
    while (read_record(&to.parts, &r)) {
        if (r.first_object == wanted.first_object && r.first_id == wanted.first_id)
            return r.id;
    }
    return 0;
}

bool pedigree_is_converted(struct pedigree from, const struct column *was, struct pedigree to,
                           const struct column *is)
{
    const struct part_record a = record_of_column(from, was), b = record_of_column(to, is);

    return a.converted_in != b.converted_in || a.n_conversions != b.n_conversions;
}

static void put_record(struct buf *text, uint32_t new_id, struct part_record r)
{
    buf_printf(text, " %u %u %u %u %u", new_id, r.first_object, r.first_id, r.converted_in,
               r.n_conversions);
}

const char *pedigree_text(const struct catalog *then, const struct object *was,
                          const struct object *staged, struct arena *mem)
{
    const struct pedigree l = pedigree_of(then, was->id);
    struct buf text = {0};

    buf_printf(&text, "%u", l.first);
    for (size_t i = 0; was->table != NULL && i < was->table->n_columns; i++) {
        const struct column *c = &was->table->columns[i];
        int at = c->hidden ? -1 : table_column(staged->table, c->name);

        if (at >= 0)
            put_record(&text, staged->table->columns[at].id, record_of_column(l, c));
    }
    for (size_t i = 0; was->labels != NULL && i < was->labels->n_labels; i++) {
        const struct enum_label *label = &was->labels->labels[i];
        const struct enum_label *is = enum_label(staged->labels, bytes_str(label->name));

        if (is != NULL)
            put_record(&text, is->id, record_of(l, label->id));
    }
    return buf_finish(&text, mem);
}

const struct enum_def *pedigree_labels(struct pedigree from, const struct enum_def *was,
                                       struct pedigree to, const struct enum_def *is,
                                       struct arena *mem)
{
    struct enum_def *renamed = arena_alloc(mem, sizeof *renamed);
    struct enum_label *labels = arena_alloc(mem, (was->n_labels + 1) * sizeof *labels);

    for (size_t i = 0; i < was->n_labels; i++) {
        uint32_t id = pedigree_find(from, was->labels[i].id, to);

        labels[i] = was->labels[i];
        for (size_t k = 0; k < is->n_labels; k++) {
            if (is->labels[k].id == id)
                labels[i].name = is->labels[k].name;
        }
    }
    *renamed = *was;
    renamed->labels = labels;
    return renamed;
}
