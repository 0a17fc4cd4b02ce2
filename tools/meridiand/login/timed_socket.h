/*
 * timed_socket.h - a blocking TCP connection for a library whose calls must end in time.
 *
 * A thread watches the login's wait and shuts the socket down when it is over, which makes every
 * read and write on it fail. Thread: one owner.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_TIMED_SOCKET_H
#define MRD_TOOLS_MERIDIAND_LOGIN_TIMED_SOCKET_H

#include "base/status.h"
#include "tools/meridiand/login/login_wait.h"

struct timed_socket;

/* Connects to the first address of `host` that answers; ST_RETRY if none does. Only the lookup of
 * the name can outlast the wait. */
enum status timed_socket_open(const char *host, uint16_t port, struct login_wait wait,
                              struct timed_socket **out, struct err *err) MRD_CHECKED;
int timed_socket_fd(const struct timed_socket *s);
/* Leaves it to the caller to close that descriptor. The socket is still shut down in time. */
void timed_socket_disown_fd(struct timed_socket *s);
void timed_socket_close(struct timed_socket *s);

#endif
