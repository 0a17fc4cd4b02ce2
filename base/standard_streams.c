#include "base/standard_streams.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

bool standard_streams_reserve(void)
{
    /* open() returns the lowest free descriptor. The direction is the wrong one on purpose. */
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 &&
            open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) != fd)
            return false;
    return true;
}

void print_failure(const char *program, const struct err *err)
{
    (void)fprintf(stderr, "%s: %s\n", program, err->msg);
    if (err->detail[0] != '\0')
        (void)fprintf(stderr, "detail: %s\n", err->detail);
    if (err->hint[0] != '\0')
        (void)fprintf(stderr, "hint: %s\n", err->hint);
}
