/* mrd_notification_next: what LISTEN and WATCH send to an ordinary connection. */
#include <poll.h>

#include "client_int.h"

enum mrd_status mrd_notification_next(struct mrd_conn *c, int timeout_ms,
                                      const struct mrd_notification **out)
{
    int64_t until_ms = monotonic_ms() + timeout_ms;
    enum mrd_status st = conn_ready(c);

    PQfreemem(c->notified);
    c->notified = NULL;
    while (st == MRD_OK && (c->notified = PQnotifies(c->pg)) == NULL) {
        struct pollfd input = {.fd = PQsocket(c->pg), .events = POLLIN};
        int64_t left_ms = until_ms - monotonic_ms();

        if (poll(&input, 1, timeout_ms < 0 ? -1 : left_ms > 0 ? (int)left_ms : 0) <= 0)
            st = MRD_DONE;
        else if (PQconsumeInput(c->pg) == 0)
            st = conn_failed(c, NULL);
    }
    if (st != MRD_OK)
        return st;
    c->notification =
        (struct mrd_notification){c->notified->relname, c->notified->extra, c->notified->be_pid};
    *out = &c->notification;
    return MRD_OK;
}
