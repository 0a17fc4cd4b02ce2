#include "tools/meridian/home.h"

#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"

static const char *home_of(const char *user)
{
    const char *home = *user == '\0' ? getenv("HOME") : NULL;
    const struct passwd *entry;

    if (home != NULL && *home != '\0')
        return home;
    entry = *user == '\0' ? getpwuid(geteuid()) : getpwnam(user);
    return entry != NULL ? entry->pw_dir : NULL;
}

void home_expand(struct buf *path)
{
    char *user, *rest;
    const char *home;

    if (path->ptr[0] != '~')
        return;
    rest = xstrdup((const char *)path->ptr + 1);
    user = strsep(&rest, "/");
    home = home_of(user);
    if (home != NULL) {
        buf_reset(path);
        buf_printf(path, "%s/%s%c", home, rest != NULL ? rest : "", '\0');
    }
    free(user);
}
