/*
 * routine_frame.h - a running routine as the session sees it. For the routine_*.c files.
 */
#ifndef MRD_SQL_SESSION_ROUTINE_FRAME_H
#define MRD_SQL_SESSION_ROUTINE_FRAME_H

#include "sql/plpgsql/host.h"
#include "sql/session/session_int.h"

struct routine_frame {
    struct routine_frame *outer;
    const struct run *caller; /* the innermost statement that is waiting for it; or NULL */
    bool may_commit;          /* only DO and CALL lead to it, outside a transaction block */
    bool read_only;           /* it is not volatile: it reads what its caller reads */
    uint64_t view;            /* the buffer view that its statements use */
    /* Where the rows of its running statement go, if that can start again; otherwise NULL. */
    const struct pl_sink *attempt;
    uint64_t write_mark;       /* txn_write_mark() before that statement */
    uint64_t n_hidden_portals; /* those up to this number are another role's */
    bool forbids_writes;       /* its SET clause has made the transaction read-only */
    bool has_own_portals;      /* it has set that number, and ends the later ones */

    /* What the session had before, and gets back. */
    struct run *running;
    struct row_feed *feed;
    struct batch batch;
    tstamp snapshot;
    int64_t stmt_us;
    uint64_t watch_mark;
    bool changed_role;
    uint32_t definer;
    const struct func_user *user;
    struct func_user shown;
    struct setting_override *overrides; /* owned */
    size_t n_overrides;
};

/* routine_frame.c */
/* Begins a frame. `routine` is NULL for DO and around a client's CALL; `caller` is NULL unless a
 * statement calls a function. routine_leave() must follow, whatever the result. */
enum status routine_enter(struct session *s, struct routine_frame *frame,
                          const struct object *routine, const struct run *caller,
                          struct err *err) MRD_CHECKED;
/* Ends the innermost frame, whose work has ended with st. */
void routine_leave(struct session *s, enum status st);
/* Acts as `role`, as a SECURITY DEFINER routine does, until routine_resume_role(). The frame need
 * not have been entered. */
void routine_assume_role(struct session *s, struct routine_frame *frame, uint32_t role);
void routine_resume_role(struct session *s, const struct routine_frame *frame);
/* For the innermost routine, if it runs as another role than the one whose statement led to it. A
 * cursor's query runs as whoever fetches, so neither may reach the cursors of the other. */
void routine_separate_cursors(struct session *s);
/* Returns the session's interpreter. */
struct pl_cache *routine_cache(struct session *s);

/* routine_statement.c */
/* Brings the transaction up to date for the next statement of the innermost routine. */
enum status routine_begin_statement(struct session *s, const struct prepared *p,
                                    struct err *err) MRD_CHECKED;
/* Undoes what the statement has changed in the state that the routine's next one relies on. */
void routine_end_statement(struct session *s);
/* Begins the statement. Returns a reference to the cached one, or to a new one without a plan. */
enum status routine_start(struct session *s, const struct pl_request *request,
                          struct prepared **out, struct err *err) MRD_CHECKED;
/* Plans p unless its plan is current, and checks that the routine may run it. With `values` the
 * plan may be made for them alone. */
enum status routine_plan(struct session *s, struct prepared *p, const struct pl_request *request,
                         const struct datum *values, struct err *err) MRD_CHECKED;
/* Runs a planned statement into the sink. */
enum status routine_run_plan(struct session *s, struct prepared *p,
                             const struct pl_request *request, struct pl_sink *sink,
                             struct err *err) MRD_CHECKED;
struct record_field *routine_columns(const struct column_desc *cols, size_t n, struct arena *mem);
/* pl_host.execute, pl_host.expression and pl_host.evaluate */
enum status routine_execute(void *session, const struct pl_request *request, struct pl_sink *sink,
                            struct err *err) MRD_CHECKED;
const struct bx *routine_expression(void *session, const struct prepared *plan);
enum status routine_evaluate(void *session, struct prepared *plan, const struct datum *values,
                             struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

/* routine_cursor.c: the cursor calls of pl_host */
enum status routine_open(void *session, const struct pl_request *request,
                         const struct pl_cursor_options *options, struct pl_cursor *out,
                         struct err *err) MRD_CHECKED;
enum status routine_next(void *session, struct portal *portal, const struct datum **out,
                         struct err *err) MRD_CHECKED;
void routine_close(void *session, struct portal *portal);
enum status routine_fetch(void *session, const struct fetch_stmt *fetch, struct arena *mem,
                          struct pl_sink *sink, struct err *err) MRD_CHECKED;
enum status routine_close_named(void *session, const char *name, struct err *err) MRD_CHECKED;

/* Passes the rows of a statement without a plan to a sink. */
struct sink_adapter {
    struct pl_sink *sink;
    enum status st; /* of the sink */
    struct err why;
};
bool sink_adapter_row(void *adapter, const struct datum *values, size_t n);
/* Returns the sink's error if it had one, and otherwise st. */
enum status sink_adapter_outcome(const struct sink_adapter *a, enum status st, struct err *err);

/* routine_call.c */
/* Runs DO or CALL as a statement of the innermost frame. */
enum status routine_run_call(struct session *s, const struct pl_request *request,
                             struct pl_sink *sink, struct err *err) MRD_CHECKED;
/* pl_host.end_transaction */
enum status routine_end_transaction(void *session, const struct txn_stmt *how,
                                    struct err *err) MRD_CHECKED;

/* routine_attempt.c */
/* Remembers what a retry must restore, unless this attempt has done so. */
void routine_mark_attempt(struct session *s);
/* Sends the held notices once the statement has run for a while. */
void routine_flush_notices(struct session *s);
/* pl_host.notice */
enum status routine_notice(void *session, const struct err *note, const char *severity,
                           struct err *err) MRD_CHECKED;

struct routine_author {
    const struct func_user *caller;
    uint32_t outer, outer_author;
    struct func_user job_user; /* stands in for a job that acts as a table's owner */
};

/* Around a body. Below an index or a generated column, and in a superuser's maintenance,
 * check_stored_name() applies to every statement, and must know who wrote it. */
void routine_begin_author(struct session *s, const struct object *routine, bool is_stored,
                          struct routine_author *out);
void routine_end_author(struct session *s, const struct routine_author *author);

#endif
