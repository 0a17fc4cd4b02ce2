/*
 * cluster_id.h - the random id that tells a cluster from any other, also from one of the same name.
 *
 * placement/upgrade/cluster_rows.h returns the id of the running cluster. Pure values.
 */
#ifndef MRD_BASE_CLUSTER_ID_H
#define MRD_BASE_CLUSTER_ID_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

enum { CLUSTER_ID_BYTES = 16, CLUSTER_ID_TEXT = 2 * CLUSTER_ID_BYTES + 1 };

/* All zeros: not known. */
struct cluster_id {
    uint8_t bytes[CLUSTER_ID_BYTES];
};

enum status cluster_id_generate(struct cluster_id *out, struct err *err) MRD_CHECKED;
bool cluster_id_is_known(const struct cluster_id *id);
bool cluster_id_equal(const struct cluster_id *a, const struct cluster_id *b);
/* Writes 32 lower-case hexadecimal digits and returns `out`. */
const char *cluster_id_format(const struct cluster_id *id, char out[static CLUSTER_ID_TEXT]);
/* The first 63 bits, which stand for PostgreSQL's system identifier. */
int64_t cluster_id_number(const struct cluster_id *id);

#endif
