#include "tools/meridian/pager.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

size_t pager_lines(void)
{
    struct winsize size = {0};

    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : SIZE_MAX;
}

size_t pager_columns(void)
{
    struct winsize size = {0};

    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : SIZE_MAX;
}

FILE *pager_open(void)
{
    const char *named = getenv("PAGER");

    (void)fflush(stdout); /* what came before stands before it */
    return popen(named != NULL && *named != '\0'
                     ? named
                     : "if command -v less >/dev/null; then exec less -FSRX; else exec more; fi",
                 "we");
}

void pager_close(FILE *pager)
{
    if (pager != NULL)
        (void)pclose(pager); /* who leaves early has seen enough */
}
