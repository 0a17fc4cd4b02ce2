#include "tools/import/commit.h"

#include <inttypes.h>

#include "tools/import/error.h"
#include "tools/import/journal.h"
#include "tools/import/text.h"
#include "tools/import/trust.h"

struct commit {
    const struct import_plan *plan;
    struct batch *batch;
    int64_t rejects_allowed;
    bool isolates_rows; /* the server refused the batch as a whole */
    struct commit_result result;
    /* The part of the batch that the running COPY has yet to send. */
    size_t next_row, end_row, sent_of_row;
};

static long read_copy_data(void *arg, char *into, size_t size)
{
    struct commit *c = arg;
    size_t len = 0;

    while (c->next_row < c->end_row && len < size) {
        const struct batch_row *row = &c->batch->rows.items[c->next_row];
        size_t left = row->reason == NULL ? row->len - c->sent_of_row : 0;
        size_t n = left < size - len ? left : size - len;

        memcpy(into + len, c->batch->text.ptr + row->offset + c->sent_of_row, n);
        len += n;
        c->sent_of_row = n == left ? 0 : c->sent_of_row + n;
        c->next_row += n == left;
    }
    return (long)len;
}

static enum status copy_rows(struct mrd_conn *conn, struct commit *c, size_t first, size_t n,
                             struct err *err)
{
    const struct mrd_copy io = {.read = read_copy_data, .arg = c};

    c->next_row = first;
    c->end_row = first + n;
    c->sent_of_row = 0;
    if (destination_status(conn, mrd_copy(conn, c->batch->stream->table->copy_sql, &io, NULL),
                           err) == ST_OK)
        return ST_OK;
    if (strcmp(err->sqlstate, SQLSTATE_FOREIGN_KEY_VIOLATION) == 0)
        return err_hint(err, "Drop the foreign key, or import the referenced table first with "
                             "--table. Then run this command again.");
    return err->st;
}

/* A foreign key violation depends on the order of the load, so it is not the row's fault. */
static bool is_fault_of_a_row(enum status st, const struct err *err)
{
    struct bytes class = bytes_of(err->sqlstate, 2);

    return st == ST_REJECT && text_in_list(class, "22 23 54") &&
           strcmp(err->sqlstate, SQLSTATE_FOREIGN_KEY_VIOLATION) != 0;
}

/* Messages of constraints name only objects. Others can quote the value, so they are replaced. */
static void reject_row(struct batch *b, struct batch_row *row, const struct mrd_error *e)
{
    static const char marker[] = ", column ";
    const char *column = strstr(e->context, marker), *values = strstr(e->context, ": \"");
    char *detail = arena_printf(&b->mem, "%s", e->detail[0] != '\0' ? e->detail : e->message);

    detail[text_valid_length(bytes_str(detail))] = '\0'; /* the driver may cut a character */
    row->detail = detail;
    row->is_duplicate = strcmp(e->sqlstate, SQLSTATE_UNIQUE_VIOLATION) == 0;
    if (e->sqlstate[0] != '2' || e->sqlstate[1] != '2') {
        row->reason = arena_strdup(&b->mem, e->message);
    } else if (column != NULL && (values == NULL || column < values)) {
        column += strlen(marker);
        row->reason = arena_printf(&b->mem, "column %.*s: %s", (int)strcspn(column, ":"), column,
                                   sqlstate_name(e->sqlstate));
    } else {
        row->reason = sqlstate_name(e->sqlstate);
    }
}

static enum status count_reject(struct commit *c, size_t i, struct err *err)
{
    const struct batch *b = c->batch;
    const struct batch_row *row = &b->rows.items[i];

    if (++c->result.n_rejected <= c->rejects_allowed)
        return ST_OK;
    (void)import_error(err, "more than %" PRId64 " rows are rejected",
                       c->plan->options->max_rejects);
    (void)err_detail(err, "The last one is row %" PRId64 " of table %s: %s.",
                     b->first_row + (int64_t)i, b->stream->name, row->reason);
    (void)err_hint(err, "%s, or continue with a higher --max-rejects.",
                   row->is_duplicate && c->plan->options->sources.n > 1
                       ? "If the shards use the same keys, drop the tables and use --shard-column"
                       : "Correct the source or the table");
    return err_context(err, "%s", b->stream->source->name);
}

/* Copies ranges of rows under a savepoint. A range shrinks when it fails, down to the one row at
 * fault, and grows when it succeeds. */
static enum status copy_isolating_rows(struct mrd_conn *conn, struct commit *c, struct err *err)
{
    struct batch *b = c->batch;
    size_t at = 0, n = b->rows.n / 2 + 1;
    enum status st;

    TRY(destination_run(conn, err, "SAVEPOINT part"));
    while (at < b->rows.n) {
        n = n < b->rows.n - at ? n : b->rows.n - at;
        st = copy_rows(conn, c, at, n, err);
        if (st == ST_OK) {
            TRY(destination_run(conn, err, "RELEASE part; SAVEPOINT part"));
            at += n;
            n *= 2;
            continue;
        }
        if (!is_fault_of_a_row(st, err))
            return st;
        if (n == 1) {
            reject_row(b, &b->rows.items[at], mrd_error(conn));
            TRY(count_reject(c, at++, err));
        }
        n = (n + 3) / 4;
        TRY(destination_run(conn, err, "ROLLBACK TO part"));
    }
out:
    return st;
}

static enum status write_batch(struct mrd_conn *conn, void *arg, struct err *err)
{
    struct commit *c = arg;
    struct batch *b = c->batch;
    enum status st = journal_find_batch(conn, c->plan, b, err);

    c->result = (struct commit_result){.was_recorded = st == ST_OK};
    if (st != ST_NOTFOUND)
        return st;
    for (size_t i = 0; i < b->rows.n; i++) {
        struct batch_row *row = &b->rows.items[i];

        if (row->detail != NULL) /* the verdict of an attempt that was rolled back */
            row->reason = row->detail = NULL;
        if (row->reason != NULL)
            TRY(count_reject(c, i, err));
    }
    if (!c->isolates_rows) {
        st = copy_rows(conn, c, 0, b->rows.n, err);
        c->isolates_rows = is_fault_of_a_row(st, err);
        if (st != ST_OK)
            return c->isolates_rows ? ST_ABORT : st;
    } else {
        TRY(copy_isolating_rows(conn, c, err));
    }
    TRY(journal_add_batch(conn, c->plan, b, err));
out:
    return st;
}

enum status commit_batch(struct mrd_conn *conn, const struct import_plan *p, struct batch *b,
                         int64_t rejects_allowed, struct commit_result *out, struct err *err)
{
    const struct target_table *t = b->stream->table;
    struct commit c = {.plan = p, .batch = b, .rejects_allowed = rejects_allowed};
    enum status st;

    st = trust_transaction(conn, p, t, write_batch, &c, err);
    if (st == ST_ABORT)
        st = trust_transaction(conn, p, t, write_batch, &c, err);
    if (st != ST_OK && err->context[0] == '\0')
        (void)err_context(err, "table %s", t->name);
    *out = c.result;
    return st;
}
