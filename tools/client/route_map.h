/*
 * route_map.h - which node leads the keys of one statement, by the hints received so far.
 *
 * sql/session/route_protocol.h defines hints and keys. No I/O and no locks.
 */
#ifndef MRD_TOOLS_CLIENT_ROUTE_MAP_H
#define MRD_TOOLS_CLIENT_ROUTE_MAP_H

#include "client_int.h"
#include "sql/session/route_protocol.h"

enum { ROUTE_RANGES_MAX = 65536 }; /* with more, all are forgotten and learnt again */

struct route_shape {
    size_t n_parts;
    struct {
        char kind; /* a route_kind */
        bool descending;
        uint16_t param; /* from 0 */
    } parts[ROUTE_PARTS_MAX];
};

struct route_bytes {
    size_t len;
    unsigned char bytes[ROUTE_KEY_MAX];
};

struct route_hint {
    uint64_t statement; /* the number in its name */
    uint32_t node;
    struct route_shape shape;
    struct route_bytes start, end;
};

/* A zeroed one is empty. */
struct route_map {
    struct route_shape shape;
    struct route_step **steps; /* owned, in key order: each holds until the next one */
    size_t n, cap;
};

/* Parses a hint from the comma after its serial. Returns false if it is malformed. */
MRD_HIDDEN bool route_hint_parse(const char *text, struct route_hint *out);
/* Whether the hint's key has the map's shape. Otherwise learning it empties the map. */
MRD_HIDDEN bool route_map_fits(const struct route_map *map, const struct route_hint *hint);
/* The hint replaces what was known of its range. If memory is short, less is known afterwards. */
MRD_HIDDEN void route_map_learn(struct route_map *map, const struct route_hint *hint);
struct key_route {
    uint32_t leader; /* the node's id; 0: not known */
    uint32_t range;  /* a hash of where the key's range begins */
};
/* Returns the route of the key of these values. */
MRD_HIDDEN struct key_route route_map_find(const struct route_map *map,
                                           const struct mrd_value *values, size_t n);
MRD_HIDDEN void route_map_fini(struct route_map *map);

#endif
