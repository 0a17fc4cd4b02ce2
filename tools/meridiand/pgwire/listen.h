/*
 * listen.h - "HOST:PORT" as people write it, and listening sockets. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_LISTEN_H
#define MRD_TOOLS_MERIDIAND_LISTEN_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "base/status.h"

/* "127.0.0.1:5433", "localhost:0", "[::1]:5433". 22023 if it is no address, 08006 if it cannot be bound. */
enum status listen_tcp(const char *address, int *out_fd, struct err *err) MRD_CHECKED;
enum { LISTEN_ADDRESSES_MAX = 8 };
/* The same for every address of a name, all with one port. It is enough that one can be bound: a
 * name may have addresses of other machines, or of a protocol that is turned off. */
enum status listen_tcp_all(const char *address, int out_fds[static LISTEN_ADDRESSES_MAX],
                           size_t *out_n, struct err *err) MRD_CHECKED;
/* A socket in the file system, open to every user of this machine. What a dead server left at `path` is replaced; 08006 if one lives. */
enum status listen_unix(const char *path, int *out_fd, struct err *err) MRD_CHECKED;
/* "127.0.0.1:5433" of a bound or peer address; "local" where it has none. */
void listen_print(const struct sockaddr_storage *sa, socklen_t len, char *out, size_t out_size);
/* Of this machine alone: 127.0.0.0/8, ::1, or a socket in the file system. */
bool listen_is_local(const struct sockaddr_storage *sa);
bool listen_is_local_fd(int fd); /* the address that it is bound to */
/* ST_OK only if "HOST:PORT" is well-formed and resolves to loopback addresses alone. Otherwise err
 * gives the reason. */
enum status listen_check_local(const char *address, struct err *err) MRD_CHECKED;
/* Whether the address ends with a colon and a number that is too large for a port. */
bool listen_port_is_too_large(const char *address);
/* Whether it ends with a colon and a valid port. */
bool listen_has_port(const char *address);
/* The address that fd is bound to. */
void listen_addr(int fd, char *out, size_t out_size);

#endif
