#include "tools/import/verify.h"

#include "tools/import/error.h"
#include "tools/import/journal.h"
#include "tools/import/text.h"
#include "tools/import/trust.h"
#include "tools/import/workers.h"

struct verification {
    struct import_plan *plan;
    struct workers workers;
    _Atomic size_t next_table;
};

struct scan {
    struct verification *all;
    struct target_table *table;
    struct buf value;
};

static bool hash_row(void *arg, const char *data, size_t len)
{
    struct scan *s = arg;
    const char *end = data + len - 1; /* the line end */
    uint64_t hash = 0;

    for (size_t i = 0; i < s->table->n_columns && data <= end; i++) {
        const char *tab = memchr(data, '\t', (size_t)(end - data));
        struct bytes field = bytes_of(data, (size_t)((tab != NULL ? tab : end) - data));

        data += field.len + 1;
        if (bytes_eq(field, bytes_str("\\N")) ||
            s->table->columns[i].n_converted[RULE_GENERATED_VALUE_COMPUTED] > 0) {
            value_hash_null(&hash);
            continue;
        }
        buf_reset(&s->value);
        text_put_unescaped(&s->value, field);
        /* No imported value is refused here, so any other one makes the checksums differ. */
        if (value_hash(s->table->columns[i].conversion.type, buf_bytes(&s->value), &hash) != NULL)
            hash++;
    }
    s->table->found_checksum += hash;
    s->table->n_found++;
    s->all->workers.n_rows_done++;
    return true;
}

static enum status scan_table(struct mrd_conn *c, void *arg, struct err *err)
{
    struct scan *s = arg;
    struct target_table *t = s->table;
    const struct import_plan *p = s->all->plan;
    const struct mrd_copy io = {.write = hash_row, .arg = s};
    struct buf sql = {0};
    int64_t n_read = 0;
    enum status st;

    s->all->workers.n_rows_done -= t->n_found;
    t->n_found = 0;
    t->found_checksum = 0;
    for (size_t i = 0; i < p->streams.n; i++) {
        if (p->streams.items[i].table == t) {
            TRY(journal_check_end(c, p, &p->streams.items[i], err));
            n_read += p->streams.items[i].n_rows;
        }
    }
    TRY(journal_read_totals(c, p, t, err));
    if (n_read != t->n_loaded + t->n_rejected)
        TRY(import_error(err, "its stored progress was changed during the import"));
    buf_printf(&sql, "COPY (SELECT %s FROM %s) TO STDOUT", t->column_list, t->sql_name);
    TRY(destination_status(c, mrd_copy(c, text_of(&sql), &io, NULL), err));
out:
    buf_fini(&sql);
    return st;
}

static enum status work(struct mrd_conn *c, void *arg, struct err *err)
{
    struct verification *v = arg;
    struct scan scan = {.all = v};
    enum status st = ST_OK;
    size_t i;

    while (st == ST_OK && !v->workers.stop && (i = v->next_table++) < v->plan->tables.n) {
        scan.table = v->plan->tables.items[i];
        st = trust_read(c, v->plan, scan.table, scan_table, &scan, err);
        if (st != ST_OK && err->context[0] == '\0')
            (void)err_context(err, "table %s", scan.table->name);
    }
    buf_fini(&scan.value);
    return st;
}

enum status verify_tables(struct import_plan *p, struct err *err)
{
    struct verification v = {.plan = p, .workers = {.activity = "verifying tables", .work = work}};

    v.workers.arg = &v;
    for (size_t i = 0; i < p->streams.n; i++)
        v.workers.n_rows_expected += p->streams.items[i].n_rows;
    return workers_run(&v.workers, p->options, err);
}
