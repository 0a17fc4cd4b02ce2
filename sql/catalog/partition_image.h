/*
 * partition_image.h - partitions with their columns in the places that a statement uses.
 *
 * A statement on a partitioned table has one run of slots for the rows of all partitions. Its
 * *layout* is a copy of the table with hidden columns to fit any partition, and `tableoid` last.
 * The *image* of a partition is a copy of its descriptor with the columns in these places. Rows are
 * read and written through an image as through the partition itself. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_PARTITION_IMAGE_H
#define MRD_SQL_CATALOG_PARTITION_IMAGE_H

#include "sql/catalog/partition.h"

const struct table *partition_layout(const struct catalog *c, const struct table *partitioned,
                                     struct arena *mem);
/* `id` is that of a partition anywhere below the layout's table. */
enum status partition_image(const struct catalog *c, const struct table *layout, uint32_t id,
                            struct arena *mem, const struct table **out,
                            struct err *err) MRD_CHECKED;

static inline uint16_t image_tableoid(const struct table *image)
{
    return (uint16_t)(image->n_columns - 1);
}

/* Returns the id of the partition that a row was read from, or has been routed to. */
uint32_t image_partition_of_row(const struct table *image, const struct datum *row);
/* Returns a copy of the row with the columns of image->original; NULL for NULL. */
struct datum *image_to_original(const struct table *image, const struct datum *row,
                                struct arena *mem);
void image_from_original(const struct table *image, const struct datum *original,
                         struct datum *out);
/* The same into a new row, whose other columns are NULL; NULL for NULL. */
struct datum *image_row(const struct table *image, const struct datum *original, struct arena *mem);

#endif
