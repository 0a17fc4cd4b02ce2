#include "sql/catalog/partition_image.h"

#include "sql/catalog/oids.h"

/* No row has a field with this id, so every row shows the column's `missing` value. */
#define TABLEOID_ID UINT32_MAX

static const struct column unused = {.name = "", .type = TYPE_BOOL, .typmod = -1, .hidden = true};

static struct column tableoid_column(uint32_t id)
{
    return (struct column){
        .id = id, .name = "tableoid", .type = TYPE_OID, .typmod = -1, .hidden = true};
}

static void note_width(void *arg, const struct object *partition)
{
    size_t *widest = arg;

    if (partition->table->n_columns > *widest)
        *widest = partition->table->n_columns;
}

const struct table *partition_layout(const struct catalog *c, const struct table *partitioned,
                                     struct arena *mem)
{
    struct table *layout = arena_alloc(mem, sizeof *layout);
    size_t widest = partitioned->n_columns;
    struct column *columns;

    partition_each(c, partitioned, note_width, &widest);
    columns = arena_alloc(mem, (widest + 1) * sizeof *columns);
    for (size_t i = 0; i < widest; i++)
        columns[i] = i < partitioned->n_columns ? partitioned->columns[i] : unused;
    columns[widest] = tableoid_column(0);
    *layout = *partitioned;
    layout->columns = columns;
    layout->n_columns = widest + 1;
    return layout;
}

/* Returns the place of a visible column, or -1. Most partitions have the order of their parent. */
static int find_place(const struct table *layout, const struct column *c, size_t guess)
{
    bool hit = !layout->columns[guess].hidden && strcmp(layout->columns[guess].name, c->name) == 0;
    int place = hit ? (int)guess : table_column(layout, c->name);

    return place >= 0 && layout->columns[place].type == c->type ? place : -1;
}

/* Fills image->places. Returns false unless both tables have the same visible columns. */
static bool place_columns(const struct table *layout, const struct table *t, uint16_t *places)
{
    size_t spare = 0, n = layout->n_columns;

    for (size_t i = 0; i < n; i++) {
        int place;

        if (i < t->n_columns && !t->columns[i].hidden) {
            place = find_place(layout, &t->columns[i], i);
        } else {
            while (spare < n && !layout->columns[spare].hidden)
                spare++;
            place = spare < n ? (int)spare++ : -1;
        }
        if (place < 0)
            return false;
        places[i] = (uint16_t)place;
    }
    return t->n_columns < n && places[n - 1] == n - 1;
}

static const struct index *placed_indexes(const struct table *t, const uint16_t *places,
                                          struct arena *mem)
{
    struct index *indexes = arena_alloc(mem, t->n_indexes * sizeof *indexes);

    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];
        struct index_part *parts = arena_alloc(mem, (ix->n_parts + 1) * sizeof *parts);
        uint16_t *included = arena_alloc(mem, (ix->n_included + 1) * sizeof *included);

        for (size_t k = 0; k < ix->n_parts; k++)
            parts[k] = (struct index_part){places[ix->parts[k].column], ix->parts[k].dir};
        for (size_t k = 0; k < ix->n_included; k++)
            included[k] = places[ix->included[k]];
        indexes[i] = *ix;
        indexes[i].parts = parts;
        indexes[i].included = included;
        indexes[i].where = ix->partial ? places[ix->where] : 0;
    }
    return indexes;
}

enum status partition_image(const struct catalog *c, const struct table *layout, uint32_t id,
                            struct arena *mem, const struct table **out, struct err *err)
{
    const struct table *t = catalog_table_by_id(c, id);
    size_t n = layout->n_columns;
    uint16_t *places = arena_alloc(mem, n * sizeof *places);
    struct column *columns = arena_alloc(mem, n * sizeof *columns);
    struct datum *oid = arena_alloc(mem, sizeof *oid);
    struct table *image = arena_alloc(mem, sizeof *image);

    if (t == NULL || !place_columns(layout, t, places))
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a partition does not have the columns of table \"%s\"", layout->name);
    *image = *t;
    for (size_t i = 0; i < n; i++) {
        columns[places[i]] = i < t->n_columns ? t->columns[i] : unused;
        image->reordered |= i > 0 && i < t->n_columns && places[i] < places[i - 1];
    }
    *oid = (struct datum){.type = TYPE_OID, .i = pg_oid(id)};
    columns[n - 1] = tableoid_column(TABLEOID_ID);
    columns[n - 1].missing = oid;
    columns[n - 1].since = image->missing_until = UINT32_MAX;
    image->columns = columns;
    image->n_columns = n;
    image->indexes = placed_indexes(t, places, mem);
    image->partition_of = 0; /* routing stands in for the partition constraint */
    image->original = t;
    image->places = places;
    *out = image;
    return ST_OK;
}

uint32_t image_partition_of_row(const struct table *image, const struct datum *row)
{
    return pg_id(row[image_tableoid(image)].i);
}

struct datum *image_to_original(const struct table *image, const struct datum *row,
                                struct arena *mem)
{
    size_t n = image->original->n_columns;
    struct datum *out = row != NULL ? arena_alloc(mem, n * sizeof *out) : NULL;

    for (size_t i = 0; row != NULL && i < n; i++)
        out[i] = row[image->places[i]];
    return out;
}

void image_from_original(const struct table *image, const struct datum *original, struct datum *out)
{
    for (size_t i = 0; i < image->original->n_columns; i++)
        out[image->places[i]] = original[i];
}

struct datum *image_row(const struct table *image, const struct datum *original, struct arena *mem)
{
    struct datum *out;

    if (original == NULL)
        return NULL;
    out = arena_alloc(mem, image->n_columns * sizeof *out);
    for (size_t i = 0; i < image->n_columns; i++)
        out[i] = datum_null(image->columns[i].type);
    image_from_original(image, original, out);
    return out;
}
