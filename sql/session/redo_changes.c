#include "sql/session/redo_changes.h"

#include "base/check.h"
#include "base/mutant.h"
#include "sql/parse/parse.h"
#include "sql/session/altered_tables.h"
#include "txn/tables/table_locks.h"

enum { REDO_BYTES_MAX = 64 * 1024 }; /* of the statements' texts */

static struct buf take_changes(struct session *s)
{
    struct buf changes = s->redo_changes;

    s->redo_changes = (struct buf){0};
    return changes;
}

struct redo_mark redo_begin_utility(struct session *s)
{
    struct buf changes = take_changes(s);

    return (struct redo_mark){changes, changes.len > 0 || redo_is_first(s)};
}

/* A block that has stopped writers must keep its place before them. */
static bool can_redo(const struct session *s, const struct stmt *stmt)
{
    return stmt->kind == STMT_ALTER_TABLE && stmt == s->stats.stmt && s->shared_change &&
           !session_is_restore_ddl(stmt) && txn_isolation_of(s->txn) == TXN_READ_COMMITTED &&
           !txn_has_strong_table_lock(s->txn) && !MUTATED(online_change_not_redone);
}

void redo_end_utility(struct session *s, struct redo_mark mark, const struct stmt *stmt,
                      enum status st)
{
    if (st == ST_OK && mark.is_complete && can_redo(s, stmt) &&
        mark.changes.len + stmt->len < REDO_BYTES_MAX) {
        buf_put(&mark.changes, s->stats.source + stmt->begin, stmt->len);
        buf_put(&mark.changes, "\n;", 2); /* the text may end in a comment */
        s->redo_changes = mark.changes;
    } else {
        buf_fini(&mark.changes);
    }
}

static enum status redo(struct session *s, struct bytes changes, int attempt, struct err *err)
{
    struct stmt_list list;
    struct arena mem;
    char tag[64];
    enum status st;

    arena_init(&mem, 0);
    TRY(session_begin_again(s, err));
    session_back_off(s, attempt);
    TRY(sql_parse(changes, &mem, &list, err));
    for (size_t i = 0; i < list.n; i++)
        TRY(session_ddl(s, list.items[i], tag, sizeof tag, err));
    if (s->db->retries != NULL)
        metric_add(s->db->retries, 1);
    s->stats.retries++;
out:
    if (st != ST_OK && err != NULL) {
        err->position = 0; /* it is not in the text of the running statement */
        (void)err_context(err, "repeating this block's ALTER TABLE after a concurrent transaction");
    }
    s->touched |= st != ST_OK; /* the statement must not be retried without the changes */
    arena_fini(&mem);
    return st;
}

enum status redo_lock_altered(struct session *s, const struct prepared *p, bool *io_stale,
                              struct err *err)
{
    struct buf changes = take_changes(s);
    bool can_repeat = changes.len > 0 && !s->named && s->routines.frame == NULL &&
                      s->stats.retries < TABLE_REPEATS_MAX;
    enum status st;

    txn_set_repeatable(s->txn, can_repeat);
    st = altered_lock_read(s, p, io_stale, err);
    txn_set_repeatable(s->txn, false);
    if (st == ST_ABORT && can_repeat &&
        (st = redo(s, buf_bytes(&changes), (int)s->stats.retries, err)) == ST_OK) {
        s->redo_changes = changes;
        *io_stale = true;
        return ST_OK;
    }
    buf_fini(&changes);
    return st;
}
