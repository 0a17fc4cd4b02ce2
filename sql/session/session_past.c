#include "sql/session/session_past.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sql/catalog/rules_in_force.h"

struct past_query {
    struct session *s;      /* borrowed */
    struct prepared *outer; /* borrowed */
    struct stmt stmt;
    struct prepared prepared;
    tstamp at;       /* the time for which it was planned last */
    struct txn *txn; /* while it is open */
    struct run *run;
    struct bind_past_source source;
    struct row_feed feed;
};

/* The fields of a session through which the binder, the executor and functions see its time. */
struct session_time {
    struct catalog *catalog; /* borrowed */
    struct txn *txn;
    enum txn_mode mode;
    struct txn_schema_lease lease;
    tstamp as_of, run_from;
    int64_t txn_us, stmt_us;
    struct uses *watching;
};

/* Puts the session at the time `to`, and returns the one that it had. */
static struct session_time switch_time(struct session *s, struct session_time to)
{
    const struct session_time was = {.catalog = s->catalog,
                                     .txn = s->txn,
                                     .mode = s->mode,
                                     .lease = s->lease,
                                     .as_of = s->as_of,
                                     .run_from = s->run_from,
                                     .txn_us = s->env.txn_us,
                                     .stmt_us = s->env.stmt_us,
                                     .watching = watch_into(&s->watch, to.watching)};

    s->catalog = to.catalog;
    s->env.enums = &to.catalog->enums;
    (void)catalog_use_text_rules(to.catalog);
    s->txn = to.txn;
    s->mode = to.mode;
    s->lease = to.lease;
    s->as_of = to.as_of;
    s->run_from = to.run_from;
    s->env.txn_us = to.txn_us;
    s->env.stmt_us = to.stmt_us;
    return was;
}

static struct session_time past_time(struct catalog *then, tstamp at, struct txn *txn)
{
    return (struct session_time){.catalog = then,
                                 .txn = txn,
                                 .mode = TXN_READ_ONLY,
                                 .lease = {.from = then->from, .until = TSTAMP_MAX},
                                 .as_of = at,
                                 .txn_us = at / 1000,
                                 .stmt_us = at / 1000};
}

/* Planning. */

/* Evaluating a bounded staleness may replace the catalog of privileges. The enclosing statement is
 * being bound with it, so it is put back. */
static enum status evaluate_time(struct session *s, const struct select_stmt *select, tstamp *out,
                                 struct err *err)
{
    struct catalog *privileges = catalog_ref(s->who.by);
    enum status st = session_as_of(s, select->as_of, select, out, err);

    catalog_unref(s->who.by);
    s->who.by = privileges;
    session_know_roles(s);
    return st;
}

enum status session_plan_in_past(struct session *s, struct prepared *p, tstamp *out_at,
                                 struct err *err)
{
    const struct select_stmt *select = p->stmt->select;
    const struct txn_patience how = session_patience(s);
    struct catalog *then = NULL;
    struct session_time present;
    tstamp at;
    enum status st;

    ASSERT(s->catalog != NULL && select->as_of != NULL);
    TRY(evaluate_time(s, select, &at, err));
    st = catalog_cache_as_of(s->db->cache, at, &how, &then, err);
    if (st != ST_OK) {
        session_name_past(s, select, err);
        return st;
    }
    session_see_database(s, &then);
    present = switch_time(s, past_time(then, at, NULL));
    st = prepared_plan(s, p, then, err);
    (void)switch_time(s, present);
    if (st == ST_OK)
        *out_at = at;
out:
    catalog_unref(then);
    return st;
}

/* The value of a column will be used under the current catalog, which must know its type. */
static enum status check_type(const struct session *s, const struct column_desc *column,
                              struct err *err)
{
    uint32_t id = type_user_id(column->type);

    if (type_is_record(column->type))
        (void)err_set(
            err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "column \"%s\" is a record, which cannot be copied from an AS OF SYSTEM TIME query",
            column->name);
    else if (id != 0 && catalog_object_by_id(s->catalog, id) == NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "the type of column \"%s\" has been dropped", column->name);
    else
        return ST_OK;
    return err_hint(err, "Cast the column to text in the query.");
}

enum status past_query_plan(struct past_query *q, const struct bind_targets *targets,
                            struct err *err)
{
    struct prepared *p = &q->prepared;
    const struct prepared *outer = q->outer;
    enum status st;

    ASSERT(q->run == NULL);
    p->planned = false;
    p->inserted_into = targets;
    p->n_params = outer->n_params;
    p->types = outer->types; /* lent for the call: the binder infers into them */
    p->declared = outer->declared;
    q->at = 0;
    st = session_plan_in_past(q->s, p, &q->at, err);
    /* The time is a parameter without a value yet. The current catalog describes the statement. */
    if (st == ST_REJECT && q->s->given.values == NULL && outer->n_params > 0 && err != NULL &&
        strcmp(err->sqlstate, SQLSTATE_UNDEFINED_PARAMETER) == 0)
        st = prepared_plan(q->s, p, q->s->catalog, err);
    p->types = p->declared = NULL;
    p->inserted_into = NULL;
    TRY(st);
    if (p->bound.with_writes || p->bound.locks)
        return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                       "a query AS OF SYSTEM TIME cannot change or lock rows");
    /* Its savepoints and cursors would belong to the session's other transaction. */
    if (p->bound.calls_interpreted) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "a copy from the past cannot call a PL/pgSQL or SECURITY DEFINER function, "
                      "or one with a SET clause");
        return err_hint(err, "Copy the rows first, and call the function on the copy.");
    }
    for (size_t i = 0; i < p->n_cols; i++)
        TRY(check_type(q->s, &p->cols[i], err));
out:
    return st;
}

static enum status bind_source(void *arg, const struct bind_targets *targets,
                               const struct query **out, struct err *err)
{
    struct past_query *q = arg;
    enum status st = past_query_plan(q, targets, err);

    if (st == ST_OK)
        *out = q->prepared.bound.query;
    return st;
}

const struct prepared *past_query_prepared(const struct past_query *q)
{
    return &q->prepared;
}

/* Reading. */

enum status past_query_open(struct past_query *q, const struct datum *params, struct err *err)
{
    struct session *s = q->s;
    const struct txn_options opts = {.mode = TXN_READ_ONLY, .read_ts = q->at, .cancel = &s->cancel};
    struct session_time present;
    enum status st;

    ASSERT(q->prepared.planned && q->txn == NULL);
    if (q->at == 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_PARAMETER,
                       "the parameter of AS OF SYSTEM TIME has no value");
    TRY(txn_begin(s->db->opts.space, &opts, &q->txn, err));
    present = switch_time(s, past_time(q->prepared.catalog, q->at, q->txn));
    st = session_open_run(s, &q->prepared, params, NULL, &q->run, err);
    (void)switch_time(s, present);
out:
    return st;
}

enum status past_query_next(struct past_query *q, const struct datum **out_row, struct err *err)
{
    struct session_time present = switch_time(q->s, past_time(q->prepared.catalog, q->at, q->txn));
    enum status st = run_next(q->run, out_row, err);

    /* Nothing is shown before the commits that it depends on have passed. */
    if (st == ST_OK || st == ST_NOTFOUND) {
        enum status answered = txn_answer(q->txn, err);

        st = answered == ST_OK ? st : answered;
    } else {
        st = session_answer_error(q->s, st, err);
    }
    (void)switch_time(q->s, present);
    return st;
}

static enum status feed_next(void *arg, const struct dml *d, struct datum *out, struct arena *mem,
                             struct err *err)
{
    struct past_query *q = arg;
    const struct datum *row;
    enum status st = past_query_next(q, &row, err);

    (void)d;
    (void)mem;
    if (st == ST_OK)
        memcpy(out, row, q->prepared.n_cols * sizeof *out);
    return st;
}

/* The rows of a query have no line numbers to add to an error. */
static void feed_blame(void *arg, uint64_t line, struct err *err)
{
    (void)arg;
    (void)line;
    (void)err;
}

struct row_feed *past_query_feed(struct past_query *q)
{
    return &q->feed;
}

void past_query_close(struct past_query *q)
{
    if (q == NULL)
        return;
    run_close(q->run);
    txn_free(q->txn);
    q->run = NULL;
    q->txn = NULL;
}

/* Life cycle. */

struct past_query *past_query_new(struct session *s, struct prepared *outer,
                                  struct select_stmt *select)
{
    struct past_query *q = xcalloc(1, sizeof *q);

    q->s = s;
    q->outer = outer;
    q->stmt = (struct stmt){.kind = STMT_SELECT, .select = select};
    q->source = (struct bind_past_source){select, bind_source, q};
    q->feed = (struct row_feed){.arg = q, .next = feed_next, .blame = feed_blame};
    prepared_init(s, &q->prepared, &q->stmt, outer->plan_mem.shared);
    return q;
}

const struct bind_past_source *past_source_of_insert(struct session *s, struct prepared *p)
{
    struct select_stmt *select = p->stmt->kind == STMT_INSERT ? p->stmt->insert->source : NULL;

    past_query_free(p->past);
    p->past = NULL;
    if (select == NULL || select->as_of == NULL)
        return NULL;
    p->past = past_query_new(s, p, select);
    return &p->past->source;
}

void past_query_free(struct past_query *q)
{
    if (q == NULL)
        return;
    past_query_close(q);
    prepared_fini(&q->prepared);
    free(q);
}
