#include "tests/mutants/choose.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mutant.h"

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker names the bounds of a section */
extern struct mutant_site __start_mutants[], __stop_mutants[];

static char option[128];

void mutant_choose(const char *name)
{
    bool exists = false;

    for (struct mutant_site *site = __start_mutants; site != __stop_mutants; site++) {
        site->is_on = strcmp(site->name, name) == 0;
        exists |= site->is_on;
    }
    if (!exists) {
        (void)fprintf(stderr, "this program has no mutant named %s\n", name);
        exit(2);
    }
    (void)snprintf(option, sizeof option, " --mutant %s", name);
}

const char *mutant_option(void)
{
    return option;
}

__attribute__((constructor)) static void choose_from_environment(void)
{
    const char *name = getenv("MUTANT");

    if (name != NULL)
        mutant_choose(name);
}
