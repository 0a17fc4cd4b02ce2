#include "tools/meridiand/recover/arguments.h"

#include "tools/meridiand/config_file.h"

static const char usage[] =
    "usage: meridian recover COMMAND [flags]\n"
    "\n"
    "Saves the data of a cluster that has lost a majority of its nodes for good. The stopped\n"
    "survivors write a last backup, which a new cluster restores with RESTORE CLUSTER. If the "
    "lost\n"
    "nodes can be started again, do that instead: it loses nothing.\n"
    "\n"
    "Commands:\n"
    "  inspect                    List the replicas of a survivor. Changes nothing.\n"
    "  plan                       Choose the newest consistent time, and show what would be lost.\n"
    "                             Changes nothing.\n"
    "  export --plan HASH         Write the backup of that plan. The stores given with --data can\n"
    "                             never run again.\n"
    "\n"
    "Flags:\n"
    "  --data DIR                 The data directory of a stopped survivor. Repeatable.\n"
    "  --config FILE              Take --data, --destination and the store keys from a node's\n"
    "                             configuration file.\n"
    "  --store-key FILE           The keys of encrypted stores, as for meridiand. Repeatable.\n"
    "  --store-key-command COMMAND\n"
    "                             A command that prints such keys. Repeatable.\n"
    "  --out FILE                 With inspect, save the survivor's report to FILE.\n"
    "  --report FILE              The report of a survivor on another machine. Repeatable.\n"
    "  --destination \"NAME LOCATION ...\"\n"
    "                             The place for backups, as for meridiand. Earlier backups in it\n"
    "                             are used. Repeatable.\n"
    "  --to NAME                  The destination to use, if there are several.\n"
    "  --full                     Write a full backup, and ignore the earlier ones.\n"
    "  --lose TABLE               Restore TABLE empty, so that it does not hold back the others.\n"
    "                             Repeatable.\n"
    "\n"
    "Exit codes: 0 success; 1 failure, or no plan is possible; 2 other survivors still have to\n"
    "export; 64 invalid flags.\n";

void recover_arguments_help(FILE *to)
{
    (void)fputs(usage, to);
}

static void add_word(struct recover_arguments *a, struct recover_words *words, const char *word)
{
    for (size_t i = 0; i < words->n; i++)
        if (strcmp(words->items[i], word) == 0)
            return;
    *ARRAY_PUSH(words) = arena_strdup(&a->mem, word);
}

static enum status take_config_line(void *arg, const struct config_line *line, struct err *err)
{
    struct recover_arguments *a = arg;

    (void)err;
    if (line->value != NULL && strcmp(line->name, "data") == 0)
        add_word(a, &a->directories, line->value);
    else if (line->value != NULL && strcmp(line->name, "destination") == 0)
        add_word(a, &a->destinations, line->value);
    else if (line->value != NULL && strcmp(line->name, "store-key") == 0)
        add_word(a, &a->key_files, line->value);
    else if (line->value != NULL && strcmp(line->name, "store-key-command") == 0)
        add_word(a, &a->key_commands, line->value);
    return ST_OK;
}

static enum status take_flag(struct recover_arguments *a, const char *name, const char *value,
                             struct err *err)
{
    bool inspects = a->verb == RECOVER_VERB_INSPECT;
    const struct {
        const char *name;
        bool allowed;
        struct recover_words *list;
        const char **single;
    } flags[] = {{"--data", true, &a->directories, NULL},
                 {"--config", true, NULL, NULL},
                 {"--store-key", true, &a->key_files, NULL},
                 {"--store-key-command", true, &a->key_commands, NULL},
                 {"--out", inspects, NULL, &a->out},
                 {"--report", true, &a->reports, NULL},
                 {"--destination", true, &a->destinations, NULL},
                 {"--to", !inspects, NULL, &a->to},
                 {"--lose", !inspects, &a->lose, NULL},
                 {"--plan", a->verb == RECOVER_VERB_EXPORT, NULL, &a->plan}};

    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (strcmp(flags[i].name, name) != 0 || !flags[i].allowed)
            continue;
        if (value == NULL || value[0] == '\0')
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s requires a value", name);
        if (flags[i].list != NULL)
            add_word(a, flags[i].list, value);
        else if (flags[i].single != NULL)
            *flags[i].single = value;
        else
            return config_file_read(value, take_config_line, a, err);
        return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "this command does not take \"%s\"",
                   name);
}

static enum status check_complete(const struct recover_arguments *a, struct err *err)
{
    const char *problem = NULL;

    if (a->verb == RECOVER_VERB_EXPORT && a->plan == NULL)
        problem = "export requires --plan with the hash that \"meridian recover plan\" prints";
    else if (a->verb == RECOVER_VERB_EXPORT && a->destinations.n == 0)
        problem = "export requires --destination";
    else if (a->verb == RECOVER_VERB_EXPORT && a->directories.n == 0)
        problem = "export requires --data, the directory of a survivor on this machine";
    else if (a->directories.n + a->reports.n == 0)
        problem = "no survivor is given: use --data, --config or --report";
    else if (a->out != NULL && a->directories.n + a->reports.n > 1)
        problem = "--out saves the report of one survivor, but several are given";
    return problem == NULL ? ST_OK : err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s", problem);
}

enum status recover_arguments_parse(int argc, char **argv, struct recover_arguments *out,
                                    struct err *err)
{
    static const char *const verbs[] = {[RECOVER_VERB_INSPECT] = "inspect",
                                        [RECOVER_VERB_PLAN] = "plan",
                                        [RECOVER_VERB_EXPORT] = "export"};
    enum status st;

    *out = (struct recover_arguments){.verb = RECOVER_VERB_HELP};
    arena_init(&out->mem, 0);
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0)
            return ST_OK;
    for (int v = RECOVER_VERB_INSPECT; argc > 1 && v <= RECOVER_VERB_EXPORT; v++)
        if (strcmp(argv[1], verbs[v]) == 0)
            out->verb = (enum recover_verb)v;
    if (out->verb == RECOVER_VERB_HELP)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "the command must be inspect, plan or export");
    for (int i = 2; i < argc; i++) {
        size_t len = strcspn(argv[i], "=");
        const char *name = arena_strndup(&out->mem, argv[i], len);

        if (out->verb != RECOVER_VERB_INSPECT && strcmp(argv[i], "--full") == 0)
            out->full = true;
        else
            TRY(take_flag(out, name, argv[i][len] == '=' ? argv[i] + len + 1 : argv[++i], err));
    }
    st = check_complete(out, err);
out:
    return st;
}

void recover_arguments_fini(struct recover_arguments *a)
{
    ARRAY_FINI(&a->directories);
    ARRAY_FINI(&a->reports);
    ARRAY_FINI(&a->destinations);
    ARRAY_FINI(&a->lose);
    ARRAY_FINI(&a->key_files);
    ARRAY_FINI(&a->key_commands);
    arena_fini(&a->mem);
}
