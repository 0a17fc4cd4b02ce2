/*
 * route_protocol.h - the hints by which a client learns where to send a prepared statement.
 *
 * A client asks for them by preparing a statement whose name begins with ROUTE_NAME_PREFIX. Other
 * servers treat that name like any other. libmeridian includes this header too, so it depends on
 * nothing. docs/internals/server.md describes the protocol.
 */
#ifndef MRD_SQL_SESSION_ROUTE_PROTOCOL_H
#define MRD_SQL_SESSION_ROUTE_PROTOCOL_H

#define ROUTE_NAME_PREFIX "meridian.route."

/* A ParameterStatus with the id of the session's node, sent after the first such Parse. */
#define ROUTE_NODE_PARAMETER "meridian_node"

/*
 * A ParameterStatus that follows an execution whose key another node leads:
 *
 *     SERIAL,NAME,NODE,SHAPE,START,END         7,12,3,i1S2,108000000000000064,
 *
 * SERIAL counts the session's hints. NAME is the statement's name without the prefix. SHAPE lists
 * the parameters that make up the key, each as a route_kind (in upper case if it is descending)
 * and its number from 1. NODE leads the keys in [START, END). Both are hexadecimal, and an empty
 * END is above all keys. Clients ignore further fields.
 *
 * A key is the concatenation of its parameters' codes, cut at ROUTE_KEY_MAX. The code is that of
 * base/keycodec.h: ROUTE_VALUE_TAG and a body, whose bytes are inverted if it is descending.
 */
#define ROUTE_HINT_PARAMETER "meridian_route"

enum route_kind {
    ROUTE_INTEGER = 'i',   /* 8 bytes, big-endian, with the sign bit flipped */
    ROUTE_TIMESTAMP = 't', /* microseconds since 1970, as an integer */
    ROUTE_STRING = 's',    /* its bytes, with 0xff after each 0x00; then 0x00 0x01 */
    ROUTE_UUID = 'u'       /* its 16 bytes, as a string */
};

enum {
    ROUTE_VALUE_TAG = 0x10,
    ROUTE_PARTS_MAX = 8, /* parameters in a key */
    ROUTE_KEY_MAX = 256  /* bytes */
};

#endif
