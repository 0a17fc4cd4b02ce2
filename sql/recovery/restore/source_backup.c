/* FROM a destination: a reader of its backups. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/recovery/restore/backup_catalog.h"
#include "sql/recovery/restore/source.h"

struct backups_source {
    struct restore_source source;
    struct backup_folder folder;
    struct backup_reader *reader;
    struct backup_scan *scan;
    bool time_by_table; /* SALVAGED_CONSISTENT */
};

struct salvaged_table restore_source_salvaged(const struct restore_source *s, const struct table *t)
{
    return salvaged_find(((const struct backups_source *)s)->reader,
                         t->n_levels > 0 ? t->levels[0].table : t->id);
}

static enum status backups_seek(struct restore_source *s, const struct table *t, struct bytes start,
                                struct bytes end, struct err *err)
{
    struct backups_source *b = (struct backups_source *)s;
    const struct key_span span = {start, end};

    (void)err;
    if (b->scan != NULL)
        backup_scan_close(b->scan);
    if (b->time_by_table && t != NULL)
        b->scan = backup_scan_open_at(b->reader, span, restore_source_salvaged(s, t).read_at);
    else
        b->scan = backup_scan_open(b->reader, span, BACKUP_SCAN_LIVE);
    return ST_OK;
}

static enum status backups_next(struct restore_source *s, struct bytes *out_key,
                                struct bytes *out_value, struct err *err)
{
    struct backup_record record;
    enum status st = backup_scan_next(((struct backups_source *)s)->scan, &record, err);

    if (st == ST_OK) {
        *out_key = record.key;
        *out_value = record.value;
    }
    return st;
}

static void backups_close(struct restore_source *s)
{
    struct backups_source *b = (struct backups_source *)s;

    if (b->scan != NULL)
        backup_scan_close(b->scan);
    if (b->reader != NULL)
        backup_reader_close(b->reader);
    catalog_unref(s->all);
    free(b);
}

static struct backups_source *source_new(const struct backup_folder *folder)
{
    static const struct restore_source_ops ops = {backups_seek, backups_next, backups_close};
    struct backups_source *b = xcalloc(1, sizeof *b);

    b->source.ops = &ops;
    b->folder = *folder;
    return b;
}

/* st is the result of opening the reader. */
static enum status finish_open(struct backups_source *b_take, enum status st,
                               struct restore_source **out, struct err *err)
{
    if (st == ST_OK)
        st = backup_check_consistent(b_take->reader, err);
    if (st == ST_OK)
        st = backup_catalog_load(b_take->reader, &b_take->source.all, err);
    if (st != ST_OK) {
        backups_close(&b_take->source);
        return st;
    }
    b_take->source.ts = backup_reader_time(b_take->reader);
    *out = &b_take->source;
    return ST_OK;
}

enum status restore_source_backup(const struct backup_folder *folder, tstamp ts,
                                  struct restore_source **out, struct err *err)
{
    struct backups_source *b = source_new(folder);

    return finish_open(b, backup_reader_open(&b->folder, ts, &b->reader, err), out, err);
}

enum status restore_source_latest(const struct backup_folder *folder, enum salvaged_rows rows,
                                  struct restore_source **out, struct err *err)
{
    struct backups_source *b = source_new(folder);

    b->time_by_table = rows == SALVAGED_CONSISTENT;
    return finish_open(b, backup_reader_open_latest(&b->folder, &b->reader, err), out, err);
}
