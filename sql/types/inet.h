/*
 * inet.h - the values of inet and cidr: an IPv4 or IPv6 address and the length of its prefix.
 *
 * A datum's bytes, which are also stored, are the prefix length and then 4 or 16 bytes of address.
 * A cidr has no bits set behind its prefix. Pure functions.
 */
#ifndef MRD_SQL_TYPES_INET_H
#define MRD_SQL_TYPES_INET_H

#include "sql/types/datum.h"

enum { INET_V4_BYTES = 4, INET_V6_BYTES = 16 };

struct inet {
    int len;    /* INET_V4_BYTES or INET_V6_BYTES */
    int prefix; /* in bits */
    uint8_t bytes[INET_V6_BYTES];
};

struct inet inet_of(const struct datum *d);
struct datum datum_inet(enum sql_type type, const struct inet *a, struct arena *mem);

/* Returns byte i of the netmask. */
static inline uint8_t inet_mask_byte(int prefix, int i)
{
    int bits = prefix - 8 * i;

    return (uint8_t)(bits >= 8 ? 0xff : bits <= 0 ? 0 : 0xff << (8 - bits));
}

/* Returns the address with the bits behind the prefix cleared. */
struct inet inet_network_of(struct inet a);
/* Returns how many leading bits two addresses of one family share, at most the shorter prefix. */
int inet_common_bits(const struct inet *a, const struct inet *b);

/* inet_text.c */

/* Returns false if the text is not valid for the type. Does not check the host bits of a cidr. */
bool inet_parse(enum sql_type type, struct bytes text, struct inet *out);

enum inet_style {
    INET_HOST,        /* 10.1.0.0 */
    INET_PLAIN,       /* with the prefix length, unless it covers the whole address */
    INET_FULL,        /* 10.1.0.0/16 */
    INET_ABBREVIATED, /* 10.1/16 */
};
struct bytes inet_text(const struct inet *a, enum inet_style style, struct arena *mem);

#endif
