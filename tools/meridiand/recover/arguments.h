/* arguments.h - the command line of `meridian recover`. */
#ifndef MRD_TOOLS_MERIDIAND_RECOVER_ARGUMENTS_H
#define MRD_TOOLS_MERIDIAND_RECOVER_ARGUMENTS_H

#include <stdio.h>

#include "base/arena.h"
#include "base/array.h"

enum recover_verb {
    RECOVER_VERB_HELP,
    RECOVER_VERB_INSPECT,
    RECOVER_VERB_PLAN,
    RECOVER_VERB_EXPORT
};

struct recover_words {
    ARRAY_OF(const char *)
};

struct recover_arguments {
    struct arena mem;
    enum recover_verb verb;
    struct recover_words directories, reports, destinations, lose; /* without repetitions */
    struct recover_words key_files, key_commands;                  /* of the store keys */
    const char *to, *out, *plan;                                   /* NULL if absent */
    bool full;
};

/* argv[0] is "recover". *out needs recover_arguments_fini() in any case. */
enum status recover_arguments_parse(int argc, char **argv, struct recover_arguments *out,
                                    struct err *err) MRD_CHECKED;
void recover_arguments_fini(struct recover_arguments *a);
void recover_arguments_help(FILE *to);

#endif
