#include "base/standard_streams.h"

#include <fcntl.h>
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
