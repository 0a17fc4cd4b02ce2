/* Executes statement lists, blocks with their exception handlers, and conditionals. */
#include "base/err_text.h"
#include "base/memory_pool.h"
#include "sql/limits.h"
#include "sql/plpgsql/interpreter.h"
#include "sql/types/current_value.h"

enum { STEPS_PER_CLOCK = 64 };

enum status frame_step(struct pl_frame *f, struct err *err)
{
    arena_reset(f->scratch);
    if (f->values_mem->used > f->compact_at)
        frame_compact(f);
    if (arena_over_budget(f->values_mem))
        return limit_memory(f->values_mem, err);
    return ++f->cache->steps % STEPS_PER_CLOCK == 0 ? limit_progress(f->host->env, err) : ST_OK;
}

/* Exception handlers */

static bool matches(const char *condition, const char *sqlstate)
{
    if (condition[0] == 0) /* OTHERS */
        return strcmp(sqlstate, SQLSTATE_QUERY_CANCELED) != 0 &&
               strcmp(sqlstate, SQLSTATE_ASSERT_FAILURE) != 0;
    /* A code that ends in 000 stands for its class. */
    return strncmp(condition, sqlstate, strcmp(condition + 2, "000") == 0 ? 2 : 5) == 0;
}

static const struct pl_branch *handler_for(const struct pl_stmt *block, const char *sqlstate)
{
    for (const struct pl_branch *h = block->branches.first; h != NULL; h = h->next) {
        for (size_t i = 0; i < h->n_sqlstates; i++) {
            if (matches(h->sqlstates[i], sqlstate))
                return h;
        }
    }
    return NULL;
}

static enum status store_text(struct pl_frame *f, unsigned slot, const char *text, struct err *err)
{
    return frame_store(f, slot, &(struct datum){.type = TYPE_TEXT, .s = bytes_str(text)}, err);
}

/* Not inlined: the copy of the error would enlarge the stack frame of every block. */
static __attribute__((noinline)) enum status run_handler(struct pl_frame *f,
                                                         const struct pl_stmt *block,
                                                         const struct pl_branch *handler,
                                                         struct err *err)
{
    const struct err caught = *err, *outer = f->handling;
    enum status st = ST_OK;

    err_pin(&caught);
    f->handling = &caught;
    f->located = false;
    f->flow = FLOW_NEXT;
    f->statement = block;
    arena_reset(f->scratch);
    if (err_pinned_bytes() > memory_statement_limit())
        TRY(err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                    "the errors that are being handled exceed the limit of %zu bytes",
                    memory_statement_limit()));
    TRY(store_text(f, block->slot, caught.sqlstate, err));
    TRY(store_text(f, block->slot + 1, err_text(&caught, ERR_MESSAGE), err));
    TRY(exec_list(f, &handler->body, err));
out:
    f->handling = outer;
    err_unpin(&caught);
    return st;
}

/* Variables survive a rollback, and the next new label gets the code of one that it took back. */
static enum status check_labels(struct pl_frame *f, const struct enum_defs *before, struct err *err)
{
    for (size_t i = 0; f->host->env->enums != before && i < f->program->n_variables; i++) {
        if (value_has_lost_label(&f->values[i], f->host->env, f->scratch))
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "a variable holds an enum label that has been rolled back");
    }
    return ST_OK;
}

static enum status run_protected(struct pl_frame *f, const struct pl_stmt *block, struct err *err)
{
    const struct pl_host *host = f->host;
    const struct pl_branch *handler;
    const struct enum_defs *enums;
    enum status st = host->begin_subtxn(host->arg, err);

    if (st != ST_OK)
        return st;
    st = exec_list(f, &block->body, err);
    if (st == ST_OK) {
        host->release_subtxn(host->arg);
        return ST_OK;
    }
    enums = host->env->enums;
    st = host->rollback_subtxn(host->arg, st, err);
    if (st == ST_OK)
        st = check_labels(f, enums, err);
    if (st != ST_OK)
        return st;
    handler = handler_for(block, err->sqlstate);
    return handler != NULL ? run_handler(f, block, handler, err) : err->st;
}

/* Statements */

static enum status exec_block(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    for (unsigned slot = s->declared.first; st == ST_OK && slot < s->declared.end; slot++) {
        st = frame_declare(f, slot, err);
        if (st != ST_OK)
            frame_locate(f, f->program->variables[slot], err);
    }
    TRY(st);
    TRY(s->branches.first != NULL ? run_protected(f, s, err) : exec_list(f, &s->body, err));
    if (f->flow == FLOW_EXIT && f->flow_target == s)
        f->flow = FLOW_NEXT;
out:
    return st;
}

static enum status exec_conditional(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct datum operand;
    enum status st = ST_OK;

    if (s->expr != NULL) {
        TRY(frame_eval(f, s->expr, &operand, err));
        TRY(frame_assign(f, (struct pl_target){s->slot, NULL}, operand, (struct type_decl){0},
                         err));
    }
    for (const struct pl_branch *b = s->branches.first; b != NULL; b = b->next) {
        bool taken = true;

        if (b->condition != NULL)
            TRY(frame_test(f, b->condition, &taken, err));
        if (taken)
            return exec_list(f, &b->body, err);
    }
    if (s->kind == PL_CASE) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CASE_NOT_FOUND, "case not found");
        st = err_hint(err, "Add an ELSE branch to the CASE statement.");
    }
out:
    return st;
}

static enum status exec_exit(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    bool taken = true;
    enum status st = s->expr != NULL ? frame_test(f, s->expr, &taken, err) : ST_OK;

    if (st == ST_OK && taken) {
        f->flow = s->kind == PL_EXIT ? FLOW_EXIT : FLOW_CONTINUE;
        f->flow_target = s->target;
    }
    return st;
}

static enum status exec_end_transaction(struct pl_frame *f, const struct pl_stmt *s,
                                        struct err *err)
{
    const struct enum_defs *enums = f->host->env->enums;
    enum status st = f->host->end_transaction(f->host->arg, &s->txn, err);

    return st == ST_OK && s->txn.txn == TXN_ROLLBACK ? check_labels(f, enums, err) : st;
}

static enum status (*const executors[])(struct pl_frame *, const struct pl_stmt *, struct err *) = {
    [PL_NULL] = NULL,
    [PL_BLOCK] = exec_block,
    [PL_ASSIGN] = exec_assign,
    [PL_IF] = exec_conditional,
    [PL_CASE] = exec_conditional,
    [PL_LOOP] = exec_loop,
    [PL_FOR_RANGE] = exec_for_range,
    [PL_FOR_QUERY] = exec_for_rows,
    [PL_FOR_CURSOR] = exec_for_rows,
    [PL_FOREACH] = exec_foreach,
    [PL_EXIT] = exec_exit,
    [PL_CONTINUE] = exec_exit,
    [PL_RETURN] = exec_return,
    [PL_RETURN_NEXT] = exec_return,
    [PL_RETURN_QUERY] = exec_return_query,
    [PL_SQL_RESULT] = exec_return_query,
    [PL_RAISE] = exec_raise,
    [PL_ASSERT] = exec_assert,
    [PL_SQL] = exec_sql,
    [PL_PERFORM] = exec_perform,
    [PL_DIAGNOSTICS] = exec_diagnostics,
    [PL_OPEN] = exec_open,
    [PL_FETCH] = exec_fetch,
    [PL_CLOSE] = exec_close,
    [PL_END_TRANSACTION] = exec_end_transaction};

enum status exec_list(struct pl_frame *f, const struct pl_list *list, struct err *err)
{
    const struct pl_stmt *outer = f->statement;
    enum status st = limit_stack(err);

    for (const struct pl_stmt *s = list->first; st == ST_OK && s != NULL && f->flow == FLOW_NEXT;
         s = s->next) {
        f->statement = s;
        st = frame_step(f, err);
        if (st == ST_OK && s->kind != PL_NULL)
            st = executors[s->kind](f, s, err);
    }
    if (st != ST_OK)
        frame_locate(f, NULL, err);
    f->statement = outer;
    return st;
}
