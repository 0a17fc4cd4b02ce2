#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err_text.h"
#include "base/long_lived.h"
#include "sql/changes/stream/outbox.h"
#include "sql/func/func.h"
#include "sql/session/delegation.h"
#include "sql/session/route_protocol.h"
#include "tools/meridiand/pgwire/database_alias.h"
#include "tools/meridiand/pgwire/frontend_int.h"
#include "tools/meridiand/pgwire/listen.h"
#include "tools/meridiand/pgwire/pipeline.h"
#include "tools/meridiand/pgwire/result_row.h"
#include "tools/meridiand/pgwire/transcode.h"

enum {
    PROTOCOL_3 = 3,
    REQUEST_CANCEL = 80877102,
    REQUEST_SSL = 80877103,
    REQUEST_GSS = 80877104,
    STARTUP_PACKETS = 3,     /* SSL, GSS, start-up */
    STARTUP_OPTIONS_MAX = 64 /* settings in one start-up packet */
};

static const char stopping[] = "terminating connection due to administrator command";
static const enum delegation_mode never_delegates = DELEGATION_OFF;

static bool conn_startup(struct conn *c);
static bool conn_serve(struct conn *c);
static void conn_end(struct conn *c);

void conn_attach_thread(struct conn *c)
{
    (void)pthread_setname_np(pthread_self(), "pg-conn"); /* bench and top tell threads by it */
    memory_pool_attach(c->f->opts.memory);
    arena_init(&c->msg_mem, memory_statement_limit());
    arena_init(&c->row_mem, memory_statement_limit());
}

static void release_idle_resources(struct conn *c)
{
    ASSERT(!c->rests && !c->handed_over);
    if (c->wake_fd >= 0)
        (void)close(c->wake_fd); /* nothing is written to it without a commit in flight */
    c->wake_fd = -1;
    if (c->f->opts.backend->shrink != NULL)
        c->f->opts.backend->shrink(c->s);
    wire_release_buffers(&c->w);
    arena_fini(&c->msg_mem);
    arena_fini(&c->row_mem);
    memory_pool_attach(NULL);
}

static void serve_until_parked(struct conn *c)
{
    while (conn_serve(c)) {
        release_idle_resources(c);
        if (park_conn(c))
            return;
        conn_attach_thread(c);
        wire_restore_buffers(&c->w);
    }
    conn_end(c);
}

void *conn_main(void *conn_take)
{
    struct conn *c = conn_take;
    unsigned arena;
    bool has_started;

    conn_attach_thread(c);
    c->w.is_ending = &c->ended;
    arena = long_lived_begin();
    has_started = conn_startup(c);
    long_lived_end(arena);
    if (has_started)
        serve_until_parked(c);
    else
        conn_end(c);
    return NULL;
}

void *conn_resume(void *conn_take)
{
    struct conn *c = conn_take;

    conn_attach_thread(c);
    wire_restore_buffers(&c->w);
    serve_until_parked(c);
    return NULL;
}

static void conn_end(struct conn *c)
{
    struct session *s = c->s;

    (void)wire_flush(&c->w); /* the last words, if anybody still listens */
    wire_end_tls(&c->w);
    if (s != NULL) {
        frontend_publish_session(c, NULL);
        c->w.charset = NULL;
        c->f->opts.backend->close(s);
        log_event(c->f->opts.log, LOG_DEBUG, "pg.end", "pid=%u client=%s", c->pid, c->peer);
    }
    outbox_unref(c->outbox);
    metric_add(c->f->m_bytes_in, c->w.bytes_in);
    metric_add(c->f->m_bytes_out, c->w.bytes_out);
    extended_forget_portals(c);
    arena_fini(&c->msg_mem);
    arena_fini(&c->row_mem);
    memory_charge_set(&c->w.in_charge, 0);
    memory_pool_attach(NULL);
    frontend_leave(c);
}

bool conn_flush(struct conn *c)
{
    c->complete_end = 0;
    c->error_waits = false;
    c->seen = true;
    if (c->proxy != NULL)
        proxy_refuse_output(c->proxy);
    if (pipeline_is_busy(c) && !c->f->opts.backend->await_overlapping(c->s)) {
        buf_reset(&c->w.out); /* F10: the batch will run again */
        return true;
    }
    return wire_flush(&c->w);
}

/* F5. Nothing may leave that rests on a commit; the session keeps such replies short. */
static void flush_if_full(struct conn *c)
{
    if (c->w.out.len >= WIRE_OUT_SOFT && !c->rests)
        (void)conn_flush(c); /* if the client is gone the next read says so */
}

bool conn_again(struct conn *c, const struct err *err)
{
    if (err->st != ST_ABORT || c->seen || !c->w.held || !c->f->opts.backend->again(c->s))
        return false;
    extended_forget_portals(c);
    buf_reset(&c->w.out);
    c->complete_end = 0;
    c->rests = false;
    return wire_rewind(&c->w);
}

/* F8: these codes tell the client that it can send its request again. */
static bool says_not_done(const char *sqlstate)
{
    return sqlstate[0] != '\0' && strstr("40001 40P01 55M01 57P01 57P02 57P03", sqlstate) != NULL;
}

void conn_error(struct conn *c, const struct err *err)
{
    bool (*has_committed_part)(const struct session *s) = c->f->opts.backend->has_committed_part;
    struct err stop, partial;

    if (c->row_refused) {
        c->row_refused = false;
        (void)err_context(&c->row_error, "%s", err->context);
        err = &c->row_error;
    }
    if (c->proxy != NULL)
        proxy_note_error(c->proxy, err);
    if ((c->f->stopping || c->ended) && strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) == 0) {
        (void)err_set(&stop, ST_REJECT, SQLSTATE_ADMIN_SHUTDOWN, "%s", stopping);
        err = &stop; /* it was not the user who cancelled it */
    }
    if (says_not_done(err->sqlstate) && has_committed_part != NULL && has_committed_part(c->s)) {
        (void)err_set(&partial, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN, "%s", err->msg);
        (void)err_detail(&partial, "The statement may have committed part of its work.");
        err = &partial;
    }
    metric_add(c->f->m_errors, 1);
    seen_error(c);
    encode_error(&c->w, "ERROR", err);
    err_forget_texts();
}

bool conn_fatal(struct conn *c, const char *sqlstate, const char *fmt, ...)
{
    struct err err;
    char text[200];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap); /* a longer message is cut */
    va_end(ap);
    (void)err_set(&err, ST_REJECT, sqlstate, "%s", text);
    metric_add(c->f->m_errors, 1);
    encode_error(&c->w, "FATAL", &err);
    log_event(c->f->opts.log, LOG_INFO, "pg.fatal", "client=%s sqlstate=%s error=\"%s\"", c->peer,
              sqlstate, text);
    return false;
}

static bool fatal_err(struct conn *c, const struct err *err)
{
    metric_add(c->f->m_errors, 1);
    encode_error(&c->w, "FATAL", err);
    log_event(c->f->opts.log, LOG_INFO, "pg.refused", "client=%s sqlstate=%s error=\"%s\"", c->peer,
              err->sqlstate, err->msg);
    return false;
}

bool conn_idle_too_long(struct conn *c)
{
    if (c->at_rest)
        return conn_fatal(c, SQLSTATE_IDLE_SESSION_TIMEOUT,
                          "terminating connection due to idle-session timeout");
    return conn_fatal(c, SQLSTATE_IDLE_IN_TRANSACTION_SESSION_TIMEOUT,
                      "terminating connection due to idle-in-transaction timeout");
}

/* What a failed read means. Returns false, always: the connection is over. */
static bool read_failed(struct conn *c, enum wire_result r)
{
    switch (r) {
    case WIRE_OK:
        break;
    case WIRE_EOF:
        if (c->f->closing || c->f->stopping || c->ended)
            return conn_fatal(c, SQLSTATE_ADMIN_SHUTDOWN, "%s", stopping);
        break;
    case WIRE_TIMEOUT:
        if (c->s == NULL)
            return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION, "no start-up packet within %lld ms",
                              (long long)c->f->opts.startup_ms);
        return conn_idle_too_long(c);
    case WIRE_NO_MEMORY:
        return conn_fatal(c, SQLSTATE_OUT_OF_MEMORY, "out of memory");
    case WIRE_BAD:
        return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION, "invalid message length");
    case WIRE_TOO_BIG:
        if (c->s == NULL && c->w.tls == NULL && wire_begins_with_tls(&c->w))
            return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION,
                              "direct TLS connections are not supported: connect with "
                              "sslnegotiation=postgres");
        return conn_fatal(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "message longer than %d bytes",
                          c->s == NULL ? WIRE_STARTUP_MAX : WIRE_MESSAGE_MAX);
    }
    return false;
}

void conn_set_receive_timeout(struct conn *c, int64_t ms)
{
    int64_t wait_ms = ms != 0 ? ms : c->f->opts.park_ms;
    struct timeval tv = {.tv_sec = wait_ms / 1000, .tv_usec = (wait_ms % 1000) * 1000};

    if (setsockopt(c->w.fd, SOL_SOCKET, SO_RCVTIMEO, &tv, sizeof tv) != 0)
        return;
    c->idle_limit_ms = ms;
    c->w.timeout = ms != 0 ? TIMEOUT_FAILS : TIMEOUT_IGNORED;
}

/* A client that sits in a transaction holds locks; the limits are the session's own settings. */
void conn_follow_idle_limit(struct conn *c)
{
    int64_t limit_ms = c->f->opts.backend->idle_limit_ms(c->s);

    if (limit_ms != c->idle_limit_ms)
        conn_set_receive_timeout(c, limit_ms);
}

/* The replies to a pool's pipeline share packets for as long as its statements are quick. */
static bool may_delay_reply(const struct conn *c)
{
    enum { QUICK_NS = 500 * NS_PER_US };
    const char *next = wire_next_statement(&c->w);

    return next != NULL && bytes_starts(bytes_str(next), bytes_str(ROUTE_NAME_PREFIX)) &&
           mono_now() - c->w.received_mono_ns < QUICK_NS;
}

bool conn_turn(struct conn *c)
{
    bool is_sent;

    seen_answer(c);
    c->w.is_more_coming = may_delay_reply(c);
    is_sent = conn_flush(c);
    c->w.is_more_coming = false;
    if (!is_sent)
        return false;
    c->seen = false;
    wire_hold(&c->w);
    return true;
}

bool conn_ready(struct conn *c)
{
    enum session_state state = c->f->opts.backend->state(c->s);
    struct sql_sink sink = conn_sink(c);

    if (c->proxy != NULL)
        return proxy_end_transaction(c->proxy);
    if (c->has_offered) {
        c->has_offered = false;
        delegation_finish(c->s);
    }
    if (state == SESSION_IDLE && c->portals_charge.bytes != 0)
        extended_forget_portals(c); /* portals end with their transaction */
    conn_follow_idle_limit(c);
    c->f->opts.backend->report(c->s, &sink);
    if (c->outbox != NULL && state == SESSION_IDLE && !c->rests && !async_put_queued(c))
        return false;
    encode_ready(&c->w, state);
    atomic_store_explicit(&c->at_rest, state == SESSION_IDLE, memory_order_relaxed);
    return pipeline_takes_reply(c) ? pipeline_end_batch(c) : reply_hand_over(c) || conn_turn(c);
}

/* The sink: results of the session, on this thread, into the write buffer. */

static void sink_columns(void *arg, const struct column_desc *cols, size_t n)
{
    static uint16_t binary[] = {1};
    static const struct formats all_text = {0}, all_binary = {binary, 1};
    struct conn *c = arg;

    c->row_formats = n > 0 && cols[0].binary ? &all_binary : &all_text;
    encode_row_description(&c->w, cols, n, c->row_formats);
}

static void sink_complete(void *arg, const char *tag)
{
    struct conn *c = arg;

    flush_if_full(c);
    c->complete_at = c->w.out.len;
    encode_command_complete(&c->w, tag);
    c->complete_end = c->w.out.len;
}

static void sink_empty(void *arg)
{
    struct conn *c = arg;

    encode_bare(&c->w, 'I');
}

static void sink_notice(void *arg, const struct err *note, const char *severity)
{
    struct conn *c = arg;

    encode_notice(&c->w, severity, note);
    flush_if_full(c);
}

static void sink_flush(void *arg)
{
    struct conn *c = arg;

    if (!c->rests)
        (void)conn_flush(c); /* a client that has gone is noticed by the watcher */
}

static void sink_parameter(void *arg, const char *name, const char *value)
{
    struct conn *c = arg;

    encode_parameter_status(&c->w, name, value);
}

struct sql_sink conn_sink(struct conn *c)
{
    return (struct sql_sink){.arg = c,
                             .columns = sink_columns,
                             .row = conn_sink_row,
                             .complete = sink_complete,
                             .empty = sink_empty,
                             .notice = sink_notice,
                             .flush = sink_flush,
                             .parameter = sink_parameter,
                             .leave = reply_may_leave,
                             .overlap = pipeline_may_overlap,
                             .copy = &conn_copy,
                             .copy_both = &conn_copy_both};
}

static bool handle_query(struct conn *c, struct bytes body)
{
    static const struct formats all_text = {0};
    struct sql_sink sink = conn_sink(c);
    struct wire_rd r = wire_rd_of(body);
    const char *text = wire_get_str(&r);
    struct err err;

    if (!wire_rd_done(&r))
        return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION, "invalid message format: query");
    c->row_formats = &all_text;
    if (c->f->opts.backend->run(c->s, text, &sink, &err) != ST_OK) {
        bool alive = true;

        if (delegate_batch(c, &alive) || conn_again(c, &err))
            return alive;
        conn_error(c, &err);
    }
    return conn_ready(c);
}

static bool handle_function_call(struct conn *c)
{
    struct err err;

    (void)err_set(&err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "function call messages are not supported");
    (void)err_hint(&err, "Call the function in a SELECT.");
    conn_error(c, &err);
    c->f->opts.backend->failed(c->s);
    return conn_ready(c);
}

static bool handle_sync(struct conn *c)
{
    bool again = false;

    extended_sync(c, &again);
    c->skip_to_sync = false;
    return again || conn_ready(c);
}

/* Fails the statement of a message that did not reach its handler. */
static bool refuse_message(struct conn *c, uint8_t type, const struct err *err)
{
    conn_error(c, err);
    if (type == 'Q') {
        c->f->opts.backend->failed(c->s);
        return conn_ready(c);
    }
    c->skip_to_sync = c->error_waits = true;
    return true;
}

bool conn_handle(struct conn *c, struct wire_msg *msg)
{
    struct err err;

    if (c->skip_to_sync && msg->type != 'S' && msg->type != 'X')
        return true;
    if (msg->type != 'S') /* Sync may have to take a CommandComplete back (F4) */
        flush_if_full(c);
    if (charset_converts(c->w.charset) &&
        transcode_message(c->w.charset, msg, &c->msg_mem, &err) != ST_OK)
        return refuse_message(c, msg->type, &err);
    switch (msg->type) {
    case 'Q':
        return handle_query(c, msg->body);
    case 'P':
        return extended_parse(c, msg->body);
    case 'B':
        return extended_bind(c, msg->body);
    case 'D':
        return extended_describe(c, msg->body);
    case 'E':
        return extended_execute(c, msg->body);
    case 'C':
        return extended_close(c, msg->body);
    case 'S':
        return handle_sync(c);
    case 'H':
        seen_answer(c);
        return conn_flush(c);
    case 'F':
        return handle_function_call(c);
    case 'X':
        return false;
    case 'c':
    case 'd':
    case 'f':
        return true; /* the rest of a COPY that failed: ignored, as the protocol says */
    default:         /* a byte off the wire, no enum */
        return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION, "invalid message type %d", msg->type);
    }
}

/* A statement, or its parameters, that is too long to be received: an error like others. */
static bool handle_too_big(struct conn *c, uint8_t type, enum wire_result why)
{
    bool is_copy_rest = type == 'd' && why == WIRE_NO_MEMORY; /* of a COPY that has failed */
    enum wire_result r;
    struct err err;

    if (type != 'Q' && type != 'P' && type != 'B' && !is_copy_rest)
        return read_failed(c, why);
    r = wire_drop(&c->w);
    if (r != WIRE_OK)
        return read_failed(c, r);
    if (c->skip_to_sync || is_copy_rest)
        return true;
    (void)wire_message_error(why, &err);
    return refuse_message(c, type, &err);
}

static void next_turn(struct conn *c)
{
    uint32_t turn = atomic_load_explicit(&c->turn, memory_order_relaxed);

    atomic_store_explicit(&c->turn, turn + 1, memory_order_relaxed);
}

static bool is_message(enum wire_result r)
{
    return r == WIRE_OK || r == WIRE_TOO_BIG || r == WIRE_NO_MEMORY;
}

/* Without an idle limit, WIRE_TIMEOUT means that the connection can be parked. */
static enum wire_result read_next(struct conn *c, struct wire_msg *out)
{
    enum wire_result r;

    if (c->idle_limit_ms != 0 || !c->at_rest || c->outbox != NULL || c->w.out.len > 0)
        return wire_read(&c->w, out);
    c->w.timeout = TIMEOUT_IF_EMPTY;
    r = wire_read(&c->w, out);
    c->w.timeout = TIMEOUT_IGNORED;
    return r;
}

/* Returns true if the connection has become idle, and false if it has ended. */
static bool conn_serve(struct conn *c)
{
    struct wire_msg msg;
    enum wire_result r = WIRE_OK;
    bool alive = true;

    if (c->f->opts.backend->resume != NULL)
        c->f->opts.backend->resume(c->s);
    while (alive) {
        size_t at = 0;

        if (c->handed_over && !reply_settle(c))
            break;
        /* A client may read before it syncs: it must not wait for an error that waits for it. */
        if (c->error_waits && wire_peek(&c->w, &at) == 0)
            (void)conn_flush(c); /* if the client is gone the next read says so */
        if (!c->at_rest && !wire_has_message(&c->w))
            conn_follow_idle_limit(c); /* before Sync, a transaction may be open */
        if (c->outbox != NULL && c->at_rest && !async_serve_idle(c))
            break;
        r = frontend_ends(c) ? WIRE_EOF : read_next(c, &msg);
        if (frontend_ends(c))
            r = WIRE_EOF; /* a statement that came after the stop is not begun */
        if (r == WIRE_TIMEOUT && c->idle_limit_ms == 0)
            return true;
        if (!is_message(r))
            break;
        metric_add(c->f->m_messages, 1);
        seen_message(c);
        if (*c->delegation != DELEGATION_OFF && c->at_rest && r == WIRE_OK)
            delegate_offer(c);
        atomic_store_explicit(&c->at_rest, false, memory_order_relaxed);
        next_turn(c);
        alive = r == WIRE_OK ? conn_handle(c, &msg) : handle_too_big(c, msg.type, r);
        next_turn(c);
        arena_trim(&c->msg_mem);
    }
    pipeline_close(c);
    reply_end(c);
    if (!is_message(r))
        (void)read_failed(c, r); /* false: it is over either way */
    return false;
}

/* What the start-up packet asks for. Strings point into it. */
struct startup {
    const char *user, *database, *application_name, *options;
    const char *name[STARTUP_OPTIONS_MAX], *value[STARTUP_OPTIONS_MAX];
    size_t n_settings;
    const char *unknown[STARTUP_OPTIONS_MAX]; /* protocol options that this server does not know */
    size_t n_unknown;
    bool replication;
};

static enum status take_startup_option(struct startup *su, const char *name, const char *value,
                                       struct err *err)
{
    if (strcmp(name, "user") == 0) {
        su->user = value;
    } else if (strcmp(name, "database") == 0) {
        su->database = value;
    } else if (strcmp(name, "application_name") == 0) {
        su->application_name = value;
    } else if (strcmp(name, "options") == 0) {
        su->options = value;
    } else if (strcmp(name, "replication") == 0) {
        su->replication = strcmp(value, "database") == 0;
        if (!su->replication && strcasecmp(value, "false") != 0 && strcmp(value, "0") != 0 &&
            strcasecmp(value, "off") != 0 && strcasecmp(value, "no") != 0) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "physical replication connections are not supported");
            return err_hint(err, "For logical replication, connect with replication=database.");
        }
    } else if (strncmp(name, "_pq_.", 5) == 0) {
        su->unknown[su->n_unknown++] = name;
    } else {
        su->name[su->n_settings] = name;
        su->value[su->n_settings++] = value;
    }
    return ST_OK;
}

static enum status parse_startup(struct wire_rd *r, struct startup *su, struct err *err)
{
    enum status st = ST_OK;

    *su = (struct startup){.application_name = ""};
    for (size_t n = 0;; n++) {
        const char *name = wire_get_str(r), *value;

        if (*name == '\0')
            break;
        value = wire_get_str(r);
        if (n == STARTUP_OPTIONS_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                           "more than %d start-up options", STARTUP_OPTIONS_MAX);
        TRY(take_startup_option(su, name, value, err));
    }
    if (!wire_rd_done(r))
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "invalid start-up packet layout: expected terminator as last byte");
    if (su->user == NULL || *su->user == '\0')
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                       "no PostgreSQL user name specified in startup packet");
    if (su->database == NULL || *su->database == '\0')
        su->database = su->user;
out:
    return st;
}

/* One word of "options": backslash escapes a blank. Returns NULL at the end. */
static char *next_word(const char **at, struct arena *mem)
{
    const char *p = *at;
    char *word, *to;

    while (*p == ' ' || *p == '\t')
        p++;
    if (*p == '\0')
        return NULL;
    to = word = arena_alloc(mem, strlen(p) + 1);
    for (; *p != '\0' && *p != ' ' && *p != '\t'; p++) {
        if (*p == '\\' && p[1] != '\0')
            p++;
        *to++ = *p;
    }
    *to = '\0';
    *at = p;
    return word;
}

/* "-c name=value", "-cname=value", "--name=value": libpq's options parameter. */
static enum status apply_options(struct conn *c, struct session *s, const char *options,
                                 struct err *err)
{
    enum status st = ST_OK;
    char *word, *value;

    while (options != NULL && (word = next_word(&options, &c->msg_mem)) != NULL) {
        if (strcmp(word, "-c") == 0)
            word = next_word(&options, &c->msg_mem);
        else if (strncmp(word, "--", 2) == 0 || strncmp(word, "-c", 2) == 0)
            word += 2;
        else
            word = NULL;
        value = word == NULL ? NULL : strchr(word, '=');
        if (value == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                           "start-up options must be of the form -c name=value");
        *value = '\0';
        for (char *dash = strchr(word, '-'); dash != NULL; dash = strchr(dash, '-'))
            *dash = '_';
        TRY(c->f->opts.backend->set(s, word, value + 1, err));
    }
out:
    return st;
}

/* Protocol options and minor versions that we lack are no error: the client is told what we have. */
static void negotiate(struct conn *c, const struct startup *su)
{
    size_t m = wire_begin(&c->w, 'v');

    wire_put_u32(&c->w, PROTOCOL_3 << 16); /* the newest that we speak, as in a start-up packet */
    wire_put_u32(&c->w, (uint32_t)su->n_unknown);
    for (size_t i = 0; i < su->n_unknown; i++)
        wire_put_str(&c->w, su->unknown[i]);
    wire_end(&c->w, m);
}

/* The others have been sent, or are empty in a new session. */
static void tell_defaults(void *wire, const char *name, const char *value)
{
    if (strcmp(name, "meridian_session_defaults") == 0 ||
        strcmp(name, "meridian_session_no_defaults") == 0 ||
        strcmp(name, "meridian_hidden_writes") == 0)
        encode_parameter_status(wire, name, value);
}

/* Clients decide by these how to talk to us: see docs of libpq, PQparameterStatus. */
static void send_parameters(struct conn *c)
{
    static const char *const reported[][2] = {
        {"server_version", "15.0"},
        {"server_encoding", "UTF8"},
        {"client_encoding", "UTF8"},
        {"DateStyle", "ISO, MDY"},
        {"IntervalStyle", "postgres"},
        {"TimeZone", "UTC"},
        {"integer_datetimes", "on"},
        {"standard_conforming_strings", "on"},
        {"is_superuser", "on"},
        {"session_authorization", ""},
        {"application_name", ""},
        {"in_hot_standby", "off"},
        {"default_transaction_read_only", "off"},
        {"meridian_session_settings", ""},   /* sql/session/session_state.h */
        {"meridian_bind_traceparent", "on"}, /* sql/session/trace_protocol.h */
    };

    for (size_t i = 0; i < sizeof reported / sizeof reported[0]; i++) {
        const char *now = c->f->opts.backend->get(c->s, reported[i][0]);

        encode_parameter_status(&c->w, reported[i][0], now != NULL ? now : reported[i][1]);
    }
    c->f->opts.backend->report(c->s, &(struct sql_sink){.parameter = tell_defaults, .arg = &c->w});
}

static void greet(struct conn *c)
{
    size_t m = wire_begin(&c->w, 'R');

    wire_put_u32(&c->w, 0); /* AuthenticationOk */
    wire_end(&c->w, m);
    send_parameters(c);
    m = wire_begin(&c->w, 'K');
    wire_put_u32(&c->w, c->pid);
    wire_put_u32(&c->w, c->secret);
    wire_end(&c->w, m);
}

static enum status open_session(struct conn *c, const struct startup *su,
                                const struct login_attempt *a, struct err *err)
{
    const struct frontend_backend *be = c->f->opts.backend;
    const char *database = database_aliases_resolve(c->f->opts.aliases, a->database);
    char own[sizeof c->peer];
    struct session_options opts = {.user = a->role,
                                   .database = database,
                                   .alias = database != a->database ? a->database : NULL,
                                   .application_name = su->application_name,
                                   .login = a->login.role != 0 ? &a->login : NULL,
                                   .may_be_anybody = a->login.may_be_anybody,
                                   .client_name = c->peer,
                                   .server_name = own,
                                   .offers_tls = c->f->tls != NULL,
                                   .uses_tls = c->w.tls != NULL,
                                   .pid = c->pid,
                                   .secret = c->secret,
                                   .end = frontend_end_session,
                                   .end_arg = c,
                                   .replication = su->replication,
                                   .open_outbox = async_open_outbox,
                                   .outbox_arg = c};
    struct session *s = NULL;
    enum status st;

    listen_addr(c->w.fd, own, sizeof own);
    TRY(frontend_admit(c, a->role, opts.login, err));
    TRY(be->open(c->f->opts.db, &opts, &s, err));
    TRY(auth_check_session(c, a, s, err));
    TRY(apply_options(c, s, su->options, err));
    for (size_t i = 0; i < su->n_settings; i++)
        TRY(be->set(s, su->name[i], su->value[i], err));
    c->delegation = c->f->opts.delegations != NULL ? delegation_mode_of(s) : &never_delegates;
    frontend_publish_session(c, s);
    if (be->env(s) != NULL)
        c->w.charset = be->env(s)->style->charset;
out:
    if (st != ST_OK && s != NULL)
        be->close(s);
    auth_log_outcome(c, a, st != ST_OK ? err : NULL);
    return st;
}

static bool start_session(struct conn *c, struct wire_rd *packet, uint32_t version)
{
    /* What the user is called must outlast the messages that follow. */
    struct wire_rd r = wire_rd_of(
        arena_copy(&c->msg_mem, bytes_of(packet->ptr, (size_t)(packet->end - packet->ptr))));
    struct startup su;
    struct login_attempt login;
    struct err err;
    enum status st;

    if (parse_startup(&r, &su, &err) != ST_OK)
        return fatal_err(c, &err);
    if (su.n_unknown != 0 || (version & 0xffff) != 0)
        negotiate(c, &su);
    st = auth_check(c, su.user, su.database, &login, &err);
    if (st == ST_NOTFOUND)
        return false;
    if (st != ST_OK || open_session(c, &su, &login, &err) != ST_OK)
        return fatal_err(c, &err);
    c->w.message_max = WIRE_MESSAGE_MAX;
    greet(c);
    c->w.deadline_mono_ns = 0;
    conn_set_receive_timeout(c, 0);
    return conn_ready(c);
}

/* SSLRequest. What came before the answer is none of TLS: somebody else may have put it there. */
static bool answer_tls(struct conn *c)
{
    char why[160] = "";

    if (c->f->tls == NULL || c->w.tls != NULL) {
        wire_put_u8(&c->w, 'N');
        return conn_flush(c);
    }
    if (wire_has_more(&c->w))
        return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION,
                          "received unencrypted data after SSL request");
    wire_put_u8(&c->w, 'S');
    if (!conn_flush(c))
        return false;
    if (wire_start_tls(&c->w, c->f->tls, why, sizeof why))
        return true;
    log_event(c->f->opts.log, LOG_INFO, "pg.tls", "client=%s error=\"%s\"", c->peer, why);
    return false;
}

static bool conn_startup(struct conn *c)
{
    c->w.deadline_mono_ns = mono_now() + c->f->opts.startup_ms * NS_PER_MS;
    conn_set_receive_timeout(c, c->f->opts.startup_ms);
    for (int i = 0; i < STARTUP_PACKETS; i++) {
        struct wire_msg msg;
        enum wire_result result = wire_read_startup(&c->w, &msg);
        struct wire_rd r;
        uint32_t code;

        if (result != WIRE_OK)
            return read_failed(c, result);
        r = wire_rd_of(msg.body);
        code = wire_get_u32(&r);
        c->has_spoken = code != REQUEST_SSL && code != REQUEST_GSS;
        if (code == REQUEST_CANCEL) {
            uint32_t pid = wire_get_u32(&r), secret = wire_get_u32(&r);

            if (wire_rd_done(&r))
                frontend_cancel(c->f, pid, secret);
            return false;
        }
        if (code >> 16 == PROTOCOL_3)
            return start_session(c, &r, code);
        if (code != REQUEST_SSL && code != REQUEST_GSS)
            return conn_fatal(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                              "unsupported frontend protocol %u.%u: server supports 3.0",
                              code >> 16, code & 0xffff);
        if (code == REQUEST_SSL && !answer_tls(c))
            return false;
        if (code == REQUEST_GSS) {
            wire_put_u8(&c->w, 'N');
            if (!conn_flush(c))
                return false;
        }
    }
    return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION, "too many encryption requests");
}
