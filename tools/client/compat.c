/*
 * Entry points for programs that were compiled with earlier headers.
 *
 * Two builds were released as 0.1.0, and struct mrd_error has the field `context` only in the
 * second. Neither had symbol versions, so a call of mrd_connect does not reveal the size of the
 * caller's struct. It therefore gets the fields that both have. No other function writes into a
 * caller's struct mrd_error.
 */
#include <string.h>

#include "meridian.h"

#undef mrd_connect
enum mrd_status mrd_connect(const char *where, struct mrd_conn **out, struct mrd_error *err);

enum mrd_status mrd_connect(const char *where, struct mrd_conn **out, struct mrd_error *err)
{
    struct mrd_error whole = {.status = MRD_LOST};
    enum mrd_status st = mrd_connect_v2(where, out, &whole);

    if (err != NULL)
        memcpy(err, &whole, offsetof(struct mrd_error, context));
    return st;
}
