#include "tools/build_info/build_info.h"

#include <stdio.h>

#include "base/version.h"

void build_info_print(const char *program)
{
    (void)printf("%s %s\ncommit %s\ncluster versions %d to %d\n", program, version_release(),
                 build_commit, VERSION_OLDEST, VERSION_LATEST);
}
