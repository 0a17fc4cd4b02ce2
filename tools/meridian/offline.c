#include "tools/meridian/offline.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/local/local_cluster.h"

enum { EXIT_NO_SERVER = 70 };

int offline_run(const char *mode, int argc, char **argv)
{
    char path[4096], name[] = "meridiand", word[32], **arguments;
    struct err err;

    if (local_find_server(path, sizeof path, &err) != ST_OK) {
        (void)fprintf(stderr, "meridian %s: %s\n", mode, err.msg);
        return EXIT_NO_SERVER;
    }
    (void)snprintf(word, sizeof word, "%s", mode);
    arguments = xcalloc(argc + 3, sizeof *arguments);
    arguments[0] = name;
    arguments[1] = word;
    memcpy(arguments + 2, argv, argc * sizeof *argv);
    (void)execv(path, arguments);
    (void)fprintf(stderr, "meridian %s: meridiand: %s\n", mode, strerror(errno));
    free(arguments);
    return EXIT_NO_SERVER;
}
