#include "tools/meridiand/status/inspect.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sql/sysviews/status_tables.h"
#include "storage/engine/engine.h"
#include "tools/meridiand/status/group_info.h"

static void print_row(void *arg, const char *const *values, size_t n)
{
    for (size_t i = 0; i < n; i++)
        (void)fprintf(arg, "%s%s", i == 0 ? "" : "\t", values[i]);
    (void)fputc('\n', arg);
}

enum status inspect_check_directory(const char *dir, struct err *err)
{
    char path[4096];
    struct stat st;
    int n = snprintf(path, sizeof path, "%s/WiredTiger", dir);

    if (n < 0 || (size_t)n >= sizeof path || stat(path, &st) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "\"%s\" is not the data directory of a node", dir);
    /* Opening runs recovery, which creates files that the node must be able to use afterwards. */
    if (st.st_uid != geteuid()) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "the store in \"%s\" belongs to another user (uid %u)", dir, st.st_uid);
        return err_hint(err, "Run the command as that user, for example with \"sudo -u\".");
    }
    return ST_OK;
}

enum status inspect_directory(const char *dir, struct key_source store_key, const char *topic,
                              struct err *err)
{
    const char *names[STATUS_COLUMNS_MAX];
    const struct virtual_table *view;
    struct keyring keys = {.admits_unencrypted = true};
    struct engine_options opts = {.dir = dir, .store_keys = &keys};
    struct engine *engine = NULL;
    enum status st;

    if (!group_info_has(topic))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "unknown topic \"%s\"",
                       topic);
    TRY(inspect_check_directory(dir, err));
    TRY(keyring_add(&keys, store_key, "store", err));
    TRY(engine_wt_open(&opts, &engine, err));
    view = status_table_by_topic(topic)->view;
    for (size_t i = 0; i < view->n_columns; i++)
        names[i] = view->columns[i].name;
    print_row(stdout, names, view->n_columns);
    TRY(group_info_offline(engine, topic, print_row, stdout, err));
out:
    keyring_fini(&keys);
    if (engine != NULL)
        engine_close(engine);
    return st;
}
