/*
 * Applies the lines of a configuration file to the options, and refuses those that would make a
 * node start with the wrong store.
 */
#include <string.h>
#include <sys/stat.h>

#include "base/utf8_valid.h"
#include "tools/meridiand/config_file.h"
#include "tools/meridiand/options_int.h"

struct file_state {
    struct options *o;
    const struct option_def *previous; /* the setting of the line before; NULL at the start */
    bool has_node;
    size_t node_section; /* in which the node id was set */
};

static const struct option_def *find_setting(const char *name)
{
    size_t n;
    const struct option_def *defs = options_table(&n);

    for (size_t i = 0; i < n; i++)
        if (option_has_setter(&defs[i]) && defs[i].set != options_read_file &&
            strcmp(name, defs[i].name) == 0)
            return &defs[i];
    return NULL;
}

static bool is_setting(const struct option_def *def, const char *name)
{
    return def != NULL && strcmp(def->name, name) == 0;
}

static bool is_directory(const char *path)
{
    struct stat info;

    return stat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

/* Release 0.1.0 took quotes, a "#" comment or the next indented line as the name of the data
 * directory. A node that has its store there must not start with an empty one elsewhere. */
static enum status check_misnamed_store(const char *dir, struct err *err)
{
    if (!is_directory(dir))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                  "earlier releases read this line as the data directory \"%s\", which exists",
                  dir);
    return err_hint(err, "If it holds this node's store, rename it to the intended name, or set "
                         "data to its whole name in single quotes. Otherwise move it away.");
}

static bool is_utf8(const char *text)
{
    size_t step = 1;

    for (size_t left = strlen(text); left > 0 && step != 0; left -= step, text += step)
        step = utf8_valid_step((const uint8_t *)text, left);
    return step != 0;
}

/* What suggests that the syntax of another file format has become part of a path, or NULL. */
static const char *stray_syntax(const char *path)
{
    static const char *const separators[] = {" =", "= ", " --", " //"};

    if (*path == '\0')
        return NULL;
    if (*path == '=' || *path == '>')
        return "begins with an operator";
    if (strchr(";,\\", path[strlen(path) - 1]) != NULL)
        return "ends with a separator";
    for (size_t i = 0; i < sizeof separators / sizeof separators[0]; i++)
        if (strstr(path, separators[i]) != NULL)
            return "seems to include another setting or a comment";
    return is_utf8(path) ? NULL : "is not valid UTF-8";
}

static enum status check_data(const struct config_line *line, struct err *err)
{
    const char *stray = line->quoted ? NULL : stray_syntax(line->value);

    if (stray != NULL && !is_directory(line->value)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "the name of the new data directory \"%s\" %s", line->value, stray);
        return err_hint(err, "Correct it, or put it in quotes if it is intended.");
    }
    return strcmp(line->value, line->verbatim_value) == 0
               ? ST_OK
               : check_misnamed_store(line->verbatim_value, err);
}

/* A misread name would audit nothing, without a word. */
static enum status check_role_name(const struct config_line *line, struct err *err)
{
    if (line->quoted || (strpbrk(line->value, ",;") == NULL && stray_syntax(line->value) == NULL))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                  "\"%s\" does not look like the name of one role", line->value);
    return err_hint(err, "Correct it, or put it in quotes if it is intended.");
}

/* Sections select nothing, so a file with one for each node would start the last of them. */
static enum status set_node(struct file_state *fs, const struct config_line *line, struct err *err)
{
    node_id earlier = fs->o->node;
    enum status st = options_set(fs->o, fs->previous, line->value, err);

    if (st == ST_OK && fs->has_node && line->section != fs->node_section &&
        fs->o->node != earlier) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "an earlier section configures node %u, and this one node %u", earlier,
                      fs->o->node);
        return err_hint(err, "Give each node a file of its own.");
    }
    fs->has_node = true;
    fs->node_section = line->section;
    return st;
}

/* Keeps the text of a setting, so that a reload can tell which ones have changed. */
static void remember(struct options *o, const char *name, const char *value)
{
    buf_put(&o->file_settings, name, strlen(name) + 1);
    buf_printf(&o->file_settings, "%s", value != NULL ? value : "");
    buf_put_u8(&o->file_settings, 0);
}

static enum status file_line(void *arg, const struct config_line *line, struct err *err)
{
    struct file_state *fs = arg;
    const struct option_def *def = find_setting(line->name);
    const struct option_def *above = line->indented ? fs->previous : NULL;
    enum status st = ST_OK;

    if (is_setting(above, "data"))
        TRY(check_misnamed_store(line->verbatim_text, err));
    if (def == NULL && (is_setting(above, "peer") || is_setting(above, "fault"))) {
        remember(fs->o, above->name, line->text);
        return options_set(fs->o, above, line->text, err); /* a further item of the list above */
    }
    if (def == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "unknown name \"%s\"",
                       line->name);
    if (line->value == NULL && def->arg != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s requires a value",
                       def->name);
    if (is_setting(def, "data") && line->value != NULL)
        TRY(check_data(line, err));
    if (is_setting(def, "audit") && line->value != NULL)
        TRY(check_role_name(line, err));
    fs->previous = def;
    remember(fs->o, def->name, line->value);
    st = is_setting(def, "node") ? set_node(fs, line, err)
                                 : options_set(fs->o, def, line->value, err);
out:
    return st;
}

enum status options_read_file(struct options *o, const char *path, struct err *err)
{
    return config_file_read(path, file_line, &(struct file_state){.o = o}, err);
}
