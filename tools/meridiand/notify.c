#include "tools/meridiand/notify.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Returns 0 or an errno. A name that begins with "@" is in the abstract namespace. */
static int send_datagram(const char *name, const char *text)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    size_t len = strlen(name);
    int fd, error = 0;

    if ((*name != '/' && *name != '@') || len >= sizeof to.sun_path)
        return EINVAL;
    memcpy(to.sun_path, name, len);
    if (*name == '@')
        to.sun_path[0] = '\0';
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    if (sendto(fd, text, strlen(text), MSG_NOSIGNAL, (const struct sockaddr *)&to,
               (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) < 0)
        error = errno;
    (void)close(fd); /* the datagram has left */
    return error;
}

void notify_supervisor(struct logger *log, const char *state)
{
    const char *name = getenv("NOTIFY_SOCKET");
    int error = name != NULL && *name != '\0' ? send_datagram(name, state) : 0;

    if (error != 0)
        log_event(log, LOG_WARN, "node.notify_failed", "socket=\"%s\" message=\"%s\"", name,
                  strerror(error));
}
