/* The texts of meridiand --help and --help-testing, made from the table of flags. */
#include <string.h>

#include "tools/meridiand/options_int.h"

enum { HELP_COLUMN = 29, LINE_WIDTH = 100 };

static void print_flag(FILE *to, const struct option_def *def)
{
    const char *word = def->help;
    int column = fprintf(to, "  --%s%s%s", def->name, def->arg != NULL ? " " : "",
                         def->arg != NULL ? def->arg : "");

    column += fprintf(to, "%*s", column < HELP_COLUMN - 1 ? HELP_COLUMN - 1 - column : 1, "");
    while (*word != '\0') {
        int len = (int)strcspn(word, " ");

        if (column + 1 + len > LINE_WIDTH)
            column = fprintf(to, "\n%*s", HELP_COLUMN - 1, "") - 1;
        column += fprintf(to, " %.*s", len, word);
        word += len + (word[len] == ' ');
    }
    (void)fputc('\n', to);
}

static void print_groups(FILE *to, bool testing)
{
    size_t n = 0;
    const struct option_def *defs = options_table(&n);
    bool listed = false;

    for (size_t i = 0; i < n; i++) {
        if (defs[i].name == NULL)
            listed = (strcmp(defs[i].help, OPTIONS_TESTING_HEADING) == 0) == testing;
        if (listed && defs[i].name == NULL)
            (void)fprintf(to, "\n%s:\n", defs[i].help);
        else if (listed)
            print_flag(to, &defs[i]);
    }
}

void options_help(FILE *to)
{
    (void)fputs("usage: meridiand --node N --data DIR [--peer N=HOST:PORT ...] [flags]\n\n"
                "Runs one node of a Meridian cluster and serves SQL to PostgreSQL clients.\n",
                to);
    print_groups(to, false);
    (void)fputs(
        "\n"
        "SIZE is a number with a unit: B, KB, MB, GB or TB, in powers of 1024 (512MB, "
        "1.5GiB).\n"
        "TIME is a number with a unit: ns, us, ms, s, min, h, d or w (500ms, 1h30min, "
        "7 days).\n\n"
        "Exit codes: 0 stopped by SIGTERM or SIGINT, or removed from the cluster; 64 "
        "invalid flags or\nconfiguration file; 70 fatal error (the log gives the reason).\n",
        to);
}

void options_help_testing(FILE *to)
{
    (void)fputs("usage: meridiand --node N --data DIR [flags]\n\n"
                "These flags are for tests and benchmarks. Do not use them in production.\n",
                to);
    print_groups(to, true);
}
