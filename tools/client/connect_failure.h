/*
 * connect_failure.h - why a connection could not be opened, for the programs of this repository.
 * It is not part of libmeridian's interface.
 */
#ifndef MRD_TOOLS_CLIENT_CONNECT_FAILURE_H
#define MRD_TOOLS_CLIENT_CONNECT_FAILURE_H

#include "meridian.h"

enum connect_failure {
    CONNECT_OK,
    CONNECT_NO_PASSWORD,
    CONNECT_WRONG_PASSWORD,
    CONNECT_CUT_OFF, /* the node accepted the connection and then closed it */
    CONNECT_TIMED_OUT,
    CONNECT_MALFORMED, /* the connection string */
    CONNECT_OTHER
};

/* Like mrd_connect(). */
enum connect_failure conn_try(const char *where, struct mrd_conn **out, struct mrd_error *err)
    __attribute__((visibility("hidden")));

#endif
