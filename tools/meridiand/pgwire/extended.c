/*
 * The extended protocol: parse, bind, describe, execute, close, sync. A statement's error makes the connection
 * ignore everything until Sync; a message that is not what the protocol says ends the connection.
 */
#include <stdlib.h>

#include "base/check.h"
#include "sql/session/trace_protocol.h"
#include "sql/types/cast.h"
#include "sql/types/type_name.h"
#include "tools/meridiand/pgwire/frontend_int.h"

static bool malformed(struct conn *c, const char *what)
{
    return conn_fatal(c, SQLSTATE_PROTOCOL_VIOLATION, "invalid message format: %s", what);
}

static bool statement_failed(struct conn *c, const struct err *err)
{
    bool alive = true;

    if (delegate_batch(c, &alive) || conn_again(c, err))
        return alive;
    conn_error(c, err);
    c->skip_to_sync = c->error_waits = true;
    return true;
}

bool extended_parse(struct conn *c, struct bytes body)
{
    struct wire_rd r = wire_rd_of(body);
    const char *name = wire_get_str(&r);
    const char *text = wire_get_str(&r);
    size_t n = wire_get_u16(&r);
    enum sql_type *types;
    uint32_t *oids;
    struct err err;

    types = arena_zalloc(&c->msg_mem, (n + 1) * sizeof *types);
    oids = arena_zalloc(&c->msg_mem, (n + 1) * sizeof *oids);
    for (size_t i = 0; i < n; i++)
        oids[i] = wire_get_u32(&r);
    if (!wire_rd_done(&r))
        return malformed(c, "parse");
    for (size_t i = 0; i < n; i++)
        if (type_of_param(oids[i], &types[i], &err) != ST_OK)
            return statement_failed(c, &err);
    if (c->f->opts.backend->prepare(c->s, name, text, types, n, &err) != ST_OK)
        return statement_failed(c, &err);
    encode_bare(&c->w, '1');
    return true;
}

/* Format codes: how many there are, then each. They stay in msg_mem. */
static enum status get_formats(struct conn *c, struct wire_rd *r, struct formats *out,
                               struct err *err)
{
    enum status st = ST_OK;

    out->n = wire_get_u16(r);
    out->code = arena_zalloc(&c->msg_mem, (out->n + 1) * sizeof *out->code);
    for (size_t i = 0; i < out->n && !r->bad; i++) {
        out->code[i] = wire_get_u16(r);
        if (out->code[i] > 1)
            st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "unsupported format code: %u", out->code[i]);
    }
    return st;
}

struct raw_param {
    struct bytes value;
    bool null;
};

/* What a Bind message holds, before it is known what the statement wants. */
struct bind {
    const char *portal, *statement;
    struct formats in, out;
    struct raw_param *param;
    size_t n_params;
};

static enum status parse_bind(struct conn *c, struct wire_rd *r, struct bind *b, struct err *err)
{
    enum status st_in, st_out;

    b->portal = wire_get_str(r);
    b->statement = wire_get_str(r);
    st_in = get_formats(c, r, &b->in, err);
    b->n_params = wire_get_u16(r);
    b->param = arena_zalloc(&c->msg_mem, (b->n_params + 1) * sizeof *b->param);
    for (size_t i = 0; i < b->n_params && !r->bad; i++) {
        uint32_t len = wire_get_u32(r);

        b->param[i].null = len == UINT32_MAX;
        if (!b->param[i].null)
            b->param[i].value = wire_get_raw(r, len);
    }
    st_out = get_formats(c, r, &b->out, err);
    return st_in != ST_OK ? st_in : st_out;
}

static enum status decode_param(struct conn *c, const struct raw_param *raw, bool binary,
                                enum sql_type type, struct datum *out, struct err *err)
{
    if (raw->null) {
        *out = datum_null(type);
        return ST_OK;
    }
    if (type == TYPE_UNKNOWN)
        type = TYPE_TEXT;
    if (binary)
        return datum_receive(type, raw->value, c->f->opts.backend->env(c->s), &c->msg_mem, out,
                             err);
    return datum_input(type, raw->value, c->f->opts.backend->env(c->s), &c->msg_mem, out, err);
}

static enum status check_bind(const struct bind *b, size_t n_wanted, size_t n_cols, struct err *err)
{
    if (b->n_params != n_wanted)
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "bind message supplies %zu parameters, but prepared statement \"%s\" "
                       "requires %zu",
                       b->n_params, b->statement, n_wanted);
    if (b->in.n > 1 && b->in.n != b->n_params)
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "bind message has %zu parameter formats but %zu parameters", b->in.n,
                       b->n_params);
    if (b->out.n > 1 && b->out.n != n_cols)
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "bind message has %zu result formats but query has %zu columns", b->out.n,
                       n_cols);
    return ST_OK;
}

static struct portal_formats **portal_at(struct conn *c, const char *name)
{
    struct portal_formats **at = &c->portals;

    while (*at != NULL && strcmp((*at)->name, name) != 0)
        at = &(*at)->next;
    return at;
}

/* What an entry counts. The unnamed portal's is reused, and counts nothing. */
static size_t entry_bytes(const char *name, const struct formats *formats)
{
    if (name[0] == '\0')
        return 0;
    return sizeof(struct portal_formats) + strlen(name) + formats->n * sizeof *formats->code;
}

static void forget_portal(struct conn *c, struct portal_formats **at)
{
    struct portal_formats *p = *at;

    if (p == NULL)
        return;
    *at = p->next;
    memory_charge_set(&c->portals_charge,
                      c->portals_charge.bytes - entry_bytes(p->name, &p->formats));
    free(p->formats.code);
    free(p->name);
    free(p);
}

/* An entry outlives a portal that SQL has closed, so the session's budget does not bound these. */
static enum status admit_formats(struct conn *c, const struct bind *b, struct err *err)
{
    size_t held = c->portals_charge.bytes, more = entry_bytes(b->portal, &b->out);

    if (more == 0)
        return ST_OK;
    if (held + more > memory_statement_limit())
        return arena_refuse_budget(memory_statement_limit(), err);
    return memory_pool_admits(held, more) ? ST_OK : memory_pool_refuse(err);
}

static void keep_formats(struct conn *c, const char *portal, const struct formats *formats)
{
    struct portal_formats **at = portal_at(c, portal), *p;

    if (*at != NULL && portal[0] != '\0') {
        forget_portal(c, at);
        at = portal_at(c, portal);
    }
    if (*at == NULL) {
        *at = xcalloc(1, sizeof **at);
        (*at)->name = xstrdup(portal);
        memory_charge_set(&c->portals_charge,
                          c->portals_charge.bytes + entry_bytes(portal, formats));
    }
    p = *at;
    if (formats->n > p->formats.n)
        p->formats.code = xrealloc(p->formats.code, formats->n * sizeof *formats->code);
    if (formats->n != 0)
        memcpy(p->formats.code, formats->code, formats->n * sizeof *formats->code);
    p->formats.n = formats->n;
}

static const struct formats *formats_of(struct conn *c, const char *portal)
{
    static const struct formats all_text = {0};

    for (struct portal_formats *p = c->portals; p != NULL; p = p->next)
        if (strcmp(p->name, portal) == 0)
            return &p->formats;
    return &all_text; /* a portal that SQL made: text */
}

void extended_forget_portals(struct conn *c)
{
    while (c->portals != NULL)
        forget_portal(c, &c->portals);
}

/* Removes a last parameter that the statement does not have, if it is a traceparent. */
static bool take_traceparent(struct bind *b, size_t n_wanted, struct traceparent *out)
{
    const struct bytes prefix = bytes_str(TRACE_KEY "=");
    struct bytes value = b->param[n_wanted].value;

    if (!bytes_starts(value, prefix) ||
        !traceparent_parse((const char *)value.ptr + prefix.len, value.len - prefix.len, out))
        return false;
    b->in.n -= b->in.n > 1 && b->in.n == b->n_params;
    b->n_params--;
    return true;
}

static enum status do_bind(struct conn *c, struct bind *b, struct err *err)
{
    const struct frontend_backend *be = c->f->opts.backend;
    const enum sql_type *types = NULL;
    const struct column_desc *cols = NULL;
    size_t n_types = 0, n_cols = 0;
    struct datum *values;
    struct traceparent parent;
    bool has_parent;
    enum status st = ST_OK;

    TRY(be->describe(c->s, b->statement, &types, &n_types, &cols, &n_cols, err));
    has_parent = b->n_params == n_types + 1 && take_traceparent(b, n_types, &parent);
    TRY(check_bind(b, n_types, n_cols, err));
    TRY(admit_formats(c, b, err));
    values = arena_alloc(&c->msg_mem, (b->n_params + 1) * sizeof *values);
    for (size_t i = 0; i < b->n_params; i++)
        TRY(decode_param(c, &b->param[i], format_is_binary(&b->in, i), types[i], &values[i], err));
    TRY(be->bind(c->s, b->portal, b->statement, values, b->n_params, err));
    keep_formats(c, b->portal, &b->out);
    if (has_parent && be->set_traceparent != NULL)
        be->set_traceparent(c->s, &parent);
out:
    return st;
}

bool extended_bind(struct conn *c, struct bytes body)
{
    struct wire_rd r = wire_rd_of(body);
    struct bind b;
    struct err err;
    enum status st = parse_bind(c, &r, &b, &err);

    if (!wire_rd_done(&r))
        return malformed(c, "bind");
    if (st != ST_OK || do_bind(c, &b, &err) != ST_OK)
        return statement_failed(c, &err);
    encode_bare(&c->w, '2');
    return true;
}

static void describe_rows(struct conn *c, const struct column_desc *cols, size_t n,
                          const struct formats *formats)
{
    if (cols == NULL)
        encode_bare(&c->w, 'n');
    else
        encode_row_description(&c->w, cols, n, formats);
}

static enum status describe_statement(struct conn *c, const char *name, struct err *err)
{
    static const struct formats all_text = {0};
    const enum sql_type *types = NULL;
    const struct column_desc *cols = NULL;
    size_t n_types = 0, n_cols = 0;
    enum status st;

    TRY(c->f->opts.backend->describe(c->s, name, &types, &n_types, &cols, &n_cols, err));
    encode_parameter_description(&c->w, types, n_types);
    describe_rows(c, cols, n_cols, &all_text);
out:
    return st;
}

static enum status describe_portal(struct conn *c, const char *name, struct err *err)
{
    const struct column_desc *cols = NULL;
    size_t n_cols = 0;
    enum status st;

    TRY(c->f->opts.backend->describe_portal(c->s, name, &cols, &n_cols, err));
    describe_rows(c, cols, n_cols, formats_of(c, name));
out:
    return st;
}

bool extended_describe(struct conn *c, struct bytes body)
{
    struct wire_rd r = wire_rd_of(body);
    uint8_t kind = wire_get_u8(&r);
    const char *name = wire_get_str(&r);
    enum status st;
    struct err err;

    if (!wire_rd_done(&r) || (kind != 'S' && kind != 'P'))
        return malformed(c, "describe");
    st = kind == 'S' ? describe_statement(c, name, &err) : describe_portal(c, name, &err);
    return st == ST_OK || statement_failed(c, &err);
}

/* Closing and flushing do nothing to a transaction. */
static enum session_next what_follows(struct conn *c)
{
    size_t at = 0;
    uint8_t type = wire_peek(&c->w, &at);

    while (type == 'C' || type == 'H')
        type = wire_peek(&c->w, &at);
    return type == 'S' ? SESSION_NEXT_SYNC : type == 0 ? SESSION_NEXT_WAITS : SESSION_NEXT_MORE;
}

bool extended_execute(struct conn *c, struct bytes body)
{
    struct wire_rd r = wire_rd_of(body);
    const char *portal = wire_get_str(&r);
    int32_t limit = (int32_t)wire_get_u32(&r);
    struct sql_sink sink = conn_sink(c);
    bool suspended = false;
    size_t at = 0;
    struct err err;

    if (!wire_rd_done(&r))
        return malformed(c, "execute");
    if (wire_peek(&c->w, &at) != 'S')
        sink.leave = NULL; /* something comes before ReadyForQuery */
    c->row_formats = formats_of(c, portal);
    if (c->f->opts.backend->execute(c->s, portal, limit < 0 ? 0 : (uint64_t)limit, what_follows(c),
                                    &sink, &suspended, &err) != ST_OK)
        return statement_failed(c, &err);
    if (suspended)
        encode_bare(&c->w, 's');
    return true;
}

bool extended_close(struct conn *c, struct bytes body)
{
    struct wire_rd r = wire_rd_of(body);
    uint8_t kind = wire_get_u8(&r);
    const char *name = wire_get_str(&r);
    enum status st;
    struct err err;

    if (!wire_rd_done(&r) || (kind != 'S' && kind != 'P'))
        return malformed(c, "close");
    st = kind == 'S' ? c->f->opts.backend->close_statement(c->s, name, &err)
                     : c->f->opts.backend->close_portal(c->s, name, &err);
    if (st != ST_OK)
        return statement_failed(c, &err);
    if (kind == 'P' && name[0] != '\0')
        forget_portal(c, portal_at(c, name));
    encode_bare(&c->w, '3');
    return true;
}

/* An implicit transaction that is still open commits here. If that fails and the statement's CommandComplete has not left yet, it is
 * taken back: the client then sees one error, as if the statement itself had failed. */
void extended_sync(struct conn *c, bool *out_again)
{
    const struct sql_sink notices = {.arg = c, .notice = conn_sink(c).notice};
    struct err err;

    if (c->skip_to_sync) {
        c->f->opts.backend->failed(c->s);
    } else if (c->f->opts.backend->sync(c->s, &notices, &err) != ST_OK) {
        *out_again = conn_again(c, &err);
        if (*out_again)
            return;
        if (c->complete_end != 0 && c->complete_end == c->w.out.len)
            c->w.out.len = c->complete_at;
        conn_error(c, &err);
    }
    c->complete_end = 0;
}
