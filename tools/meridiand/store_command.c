#include "tools/meridiand/store_command.h"

#include <dirent.h>
#include <fnmatch.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/arena.h"
#include "base/hex.h"
#include "base/standard_streams.h"
#include "storage/engine/sealed_file.h"
#include "storage/engine/staged_store.h"
#include "storage/rewrite.h"
#include "tools/meridiand/config_file.h"
#include "tools/meridiand/status/inspect.h"

enum { EXIT_USAGE = 64, EXIT_FAILED = 70 };

static const char usage[] =
    "usage: meridian store COMMAND [flags]\n"
    "\n"
    "Manages the encryption of one node's store. Run it as the user who owns the store.\n"
    "\n"
    "Commands:\n"
    "  keygen FILE                Create FILE with a new random store key. An existing file is\n"
    "                             never replaced.\n"
    "  keys                       List the ids of the given store keys. With --data, also check\n"
    "                             that they open the store. The node may be running.\n"
    "  rewrite                    Replace the store of a stopped node with a copy that has new\n"
    "                             data keys, encrypted with the first store key if there is one.\n"
    "  read FILE                  Print a replica that a scrub has saved. The node may be "
    "running.\n"
    "\n"
    "Flags:\n"
    "  --config FILE              Take the next four from a node's configuration file.\n"
    "  --data DIR                 The node's data directory.\n"
    "  --store-key FILE           The store keys, as for meridiand.\n"
    "  --store-key-command COMMAND\n"
    "                             A command that prints the store keys.\n"
    "  --compression CODEC        With rewrite, compress with lz4 (default) or zstd.\n"
    "  --decrypt                  With rewrite, make the copy unencrypted.\n"
    "\n"
    "Exit codes: 0 success; 64 invalid flags; 70 any other failure.\n";

struct settings {
    const char *data, *compression;
    struct key_source key;
};

struct request {
    struct arena mem;
    struct settings flags, file;
    const char *argument;
    enum page_codec codec;
    bool decrypts;
    struct keyring keys;
};

struct command {
    const char *name;
    bool takes_file, needs_data;
    enum status (*run)(struct request *rq, struct err *err);
};

/* -- commands -- */

static enum status keygen(struct request *rq, struct err *err)
{
    char id[KEYRING_ID_TEXT];
    enum status st = keyring_create(rq->argument, "store", id, err);

    if (st == ST_OK)
        (void)printf("Wrote key %s to %s.\nKeep a copy outside the node: a store cannot be opened "
                     "without its key.\n",
                     id, rq->argument);
    return st;
}

/* Leaves *out alone if the store is plain. */
static enum status read_data_keys(struct request *rq, struct data_keys **out, struct err *err)
{
    const struct data_keys_options opts = {.dir = rq->flags.data, .store_keys = &rq->keys};
    enum status st = inspect_check_directory(opts.dir, err);

    if (st == ST_OK && staged_store_is_pending(opts.dir)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "a rewrite of the store in \"%s\" has not finished", opts.dir);
        return err_hint(err, "If it was interrupted, run it again.");
    }
    return st != ST_OK || !data_keys_exist(opts.dir) ? st : data_keys_read(&opts, out, err);
}

static enum status list_keys(struct request *rq, struct err *err)
{
    struct data_keys *keys = NULL;
    char id[KEYRING_ID_TEXT];
    enum status st;

    TRY(keyring_add(&rq->keys, rq->flags.key, "store", err));
    if (rq->keys.n_keys == 0 && rq->flags.data == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "neither a store key nor a data directory is given");
    for (size_t i = 0; i < rq->keys.n_keys; i++)
        (void)printf("%s%s\n", hex_encode(bytes_of(rq->keys.keys[i].id, KEYRING_ID), id),
                     i == 0 ? " (first)" : "");
    if (rq->flags.data == NULL)
        return ST_OK;
    TRY(read_data_keys(rq, &keys, err));
    if (keys != NULL)
        (void)printf("The store is encrypted with key %s.\n", data_keys_store_key_id(keys, id));
    else
        (void)puts("The store is not encrypted.");
out:
    data_keys_close(keys);
    return st;
}

/* An operator's copies of saved replicas hold rows too, but a rewrite cannot know their format. */
static void warn_of_other_files(const char *dir)
{
    struct buf path = {0};
    const struct dirent *entry;
    DIR *files;

    buf_printf(&path, "%s/" SAVED_REPLICAS_DIR "%c", dir, '\0');
    files = opendir((const char *)path.ptr);
    while (files != NULL && (entry = readdir(files)) != NULL) {
        if (entry->d_name[0] != '.' && fnmatch(SAVED_REPLICAS_FILES, entry->d_name, 0) != 0)
            (void)fprintf(stderr,
                          "warning: \"%s/%s\" was not encrypted; remove it if it holds rows\n",
                          (const char *)path.ptr, entry->d_name);
    }
    if (files != NULL)
        (void)closedir(files); /* it was only read */
    buf_fini(&path);
}

static enum status rewrite(struct request *rq, struct err *err)
{
    const struct rewrite_options opts = {.dir = rq->flags.data,
                                         .store_keys = &rq->keys,
                                         .decrypts = rq->decrypts,
                                         .compression = rq->codec};
    struct rewrite_result result;
    enum status st;

    TRY(inspect_check_directory(opts.dir, err));
    TRY(keyring_add(&rq->keys, rq->flags.key, "store", err));
    TRY(store_rewrite(&opts, &result, err));
    if (result.store_key_id[0] != '\0')
        warn_of_other_files(opts.dir);
    (void)printf("Rewrote %" PRIu64 " records of %.1f MB.\n", result.n_rows,
                 (double)result.n_bytes / (1 << 20));
    if (result.store_key_id[0] != '\0')
        (void)printf("The store is encrypted with key %s.\n", result.store_key_id);
    else
        (void)puts("The store is not encrypted.");
out:
    return st;
}

static enum status read_file(struct request *rq, struct err *err)
{
    struct sealed_writer output = {.to = stdout, .path = "standard output"};
    struct data_keys *keys = NULL;
    enum status st;

    TRY(keyring_add(&rq->keys, rq->flags.key, "store", err));
    TRY(read_data_keys(rq, &keys, err));
    TRY(sealed_file_copy(rq->argument, keys, &output, err));
out:
    data_keys_close(keys);
    return st;
}

static const struct command commands[] = {
    {.name = "keygen", .takes_file = true, .run = keygen},
    {.name = "keys", .run = list_keys},
    {.name = "rewrite", .needs_data = true, .run = rewrite},
    {.name = "read", .takes_file = true, .needs_data = true, .run = read_file},
};

/* -- arguments -- */

/* Returns NULL for a name that is not one of the settings. */
static const char **find_setting(struct settings *s, const char *name)
{
    return strcmp(name, "data") == 0                ? &s->data
           : strcmp(name, "compression") == 0       ? &s->compression
           : strcmp(name, "store-key") == 0         ? &s->key.file
           : strcmp(name, "store-key-command") == 0 ? &s->key.command
                                                    : NULL;
}

static enum status take_config_line(void *arg, const struct config_line *line, struct err *err)
{
    struct request *rq = arg;
    const char **setting = find_setting(&rq->file, line->name);

    if (setting == NULL)
        return ST_OK;
    if (line->value == NULL || line->value[0] == '\0')
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s requires a value",
                       line->name);
    *setting = arena_strdup(&rq->mem, line->value);
    return ST_OK;
}

static enum status take_flags(struct request *rq, int argc, char **argv, struct err *err)
{
    static const struct option flags[] = {{"config", required_argument, NULL, 'c'},
                                          {"decrypt", no_argument, NULL, 'd'},
                                          {"data", required_argument, NULL, 's'},
                                          {"compression", required_argument, NULL, 's'},
                                          {"store-key", required_argument, NULL, 's'},
                                          {"store-key-command", required_argument, NULL, 's'},
                                          {0}};
    enum status st = ST_OK;
    int ch, i = 0;

    optind = opterr = 0;
    while (st == ST_OK && (ch = getopt_long(argc, argv, ":", flags, &i)) != -1) {
        if (ch == 'c')
            st = config_file_read(optarg, take_config_line, rq, err);
        else if (ch == 'd')
            rq->decrypts = true;
        else if (ch == 's')
            *find_setting(&rq->flags, flags[i].name) = optarg;
        else
            st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                         ch == ':' ? "flag \"%s\" requires a value" : "unknown flag \"%s\"",
                         argv[optind - 1]);
    }
    return st;
}

/* argv[0] is the command. Flags override the configuration file. */
static enum status parse(struct request *rq, const struct command *c, int argc, char **argv,
                         struct err *err)
{
    struct settings *s = &rq->flags;
    const char *problem = NULL;
    enum status st = take_flags(rq, argc, argv, err);

    if (st != ST_OK)
        return st;
    s->data = s->data != NULL ? s->data : rq->file.data;
    s->compression = s->compression != NULL ? s->compression : rq->file.compression;
    if (s->key.file == NULL && s->key.command == NULL)
        s->key = rq->file.key;
    rq->argument = argv[optind];
    if (argc - optind != c->takes_file)
        problem = argc == optind ? "FILE is required" : "too many arguments";
    else if (c->needs_data && s->data == NULL)
        problem = "--data or --config is required";
    else if (s->key.file != NULL && s->key.command != NULL)
        problem = "--store-key and --store-key-command exclude each other";
    else if (rq->decrypts && c->run != rewrite)
        problem = "only rewrite takes --decrypt";
    if (problem != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", problem);
    return s->compression == NULL ? ST_OK : page_codec_parse(s->compression, &rq->codec, err);
}

static const struct command *find_command(const char *name)
{
    for (size_t i = 0; name != NULL && i < sizeof commands / sizeof commands[0]; i++)
        if (strcmp(name, commands[i].name) == 0)
            return &commands[i];
    return NULL;
}

int store_command(int argc, char **argv)
{
    const struct command *c = find_command(argv[1]);
    struct request rq = {0};
    int code = EXIT_SUCCESS;
    struct err err;

    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0)
            return fputs(usage, stdout) < 0 ? EXIT_FAILED : EXIT_SUCCESS;
    arena_init(&rq.mem, 0);
    if (c == NULL)
        (void)err_set(&err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "the command must be keygen, keys, rewrite or read");
    if (c == NULL || parse(&rq, c, argc - 1, argv + 1, &err) != ST_OK) {
        if (err.hint[0] == '\0')
            (void)err_hint(&err, "meridian store --help lists the commands and flags");
        code = EXIT_USAGE;
    } else if (c->run(&rq, &err) != ST_OK) {
        code = EXIT_FAILED;
    } else if (fflush(stdout) != 0 || ferror(stdout)) {
        (void)err_set(&err, ST_REJECT, SQLSTATE_IO_ERROR, "could not write to standard output");
        code = EXIT_FAILED;
    }
    if (code != EXIT_SUCCESS)
        print_failure("meridian store", &err);
    keyring_fini(&rq.keys);
    arena_fini(&rq.mem);
    return code;
}
