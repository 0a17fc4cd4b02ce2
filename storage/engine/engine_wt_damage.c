#include "storage/engine/engine_wt_damage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "storage/engine/data_keys.h"
#include "storage/engine/engine_wt_mark.h"

void damage_init(struct damage *d, const char *dir, uint32_t node)
{
    *d = (struct damage){.dir = xstrdup(dir), .node = node};
    pthread_mutex_init(&d->mu, NULL);
}

void damage_fini(struct damage *d)
{
    pthread_mutex_destroy(&d->mu);
    free(d->dir);
}

/* Copies the last store file that `text` names: a path or a message ends with its subject. */
static void find_file(const char *text, char out[static DAMAGE_NAME_MAX])
{
    static const char *const names[] = {
        "data.wt",           "log.wt",        "meta.wt",     "WiredTiger.wt",
        "WiredTiger.turtle", LOG_FILE_PREFIX, DATA_KEYS_FILE};

    for (const char *at = text; *at != '\0'; at++) {
        for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
            size_t len = strlen(names[i]);

            if (strncmp(at, names[i], len) == 0)
                (void)snprintf(out, DAMAGE_NAME_MAX, "%.*s",
                               (int)(len + strspn(at + len, "0123456789")), at);
        }
    }
}

void damage_note(struct damage *d, const char *text, const char *reason)
{
    pthread_mutex_lock(&d->mu);
    if (d->file[0] == '\0') {
        find_file(text, d->file);
        d->reason = reason;
    }
    pthread_mutex_unlock(&d->mu);
}

enum status damage_raise_noted(struct damage *d, struct err *err)
{
    enum status st = ST_OK;

    pthread_mutex_lock(&d->mu);
    if (d->file[0] != '\0')
        st = damage_raise(d, d->file, err, "%s", d->reason);
    pthread_mutex_unlock(&d->mu);
    return st;
}

enum status damage_raise(const struct damage *d, const char *file, struct err *err, const char *fmt,
                         ...)
{
    char reason[128], node[16] = "OLD";
    va_list ap;

    if (err == NULL)
        return ST_FATAL;
    va_start(ap, fmt);
    (void)vsnprintf(reason, sizeof reason, fmt, ap); /* all reasons are shorter */
    va_end(ap);
    if (d->node != 0)
        (void)snprintf(node, sizeof node, "%u", d->node);
    (void)err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "store file \"%s\" is damaged: %s", file,
                  reason);
    (void)err_detail(err,
                     "The store in \"%s\" may have lost data that it acknowledged, so it must not "
                     "vote or serve.",
                     d->dir);
    return err_hint(err,
                    "Do not repair %s. Start an empty store under a new node id with --join, then "
                    "run: meridian node replace %s NEW. Without another replica, restore a dump.",
                    file, node);
}
