/* COPY: a query whose rows leave as bytes, or an INSERT whose rows come as bytes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/memory_guard.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/copy/copy.h"
#include "sql/reject.h"
#include "sql/session/copy_replay.h"
#include "sql/session/session_int.h"
#include "sql/types/cast.h"
#include "sql/types/utf8.h"

enum {
    SHOWN_MAX = 100,
    /* The text of a stored row, with its copies, may take this many budgets of a statement. */
    TEXT_BUDGETS = 3,
    LONG_FIELD_BYTES = 1024 * 1024
};

/* FROM */

struct copy_in {
    struct session *s;
    const char *table;
    struct copy_options o;
    struct copy_replay replay;
    struct copy_reader reader;
    struct row_feed feed;
    struct insert_stmt insert;
    struct arena mem;
    const char **names; /* of the columns, for a header */
    uint64_t left;      /* rows that this transaction may still have */
    bool begun, ended;
    bool begins_with_text; /* the first column has a string type */
    bool reading;          /* an error comes from the data */
    /* What is being read, for errors. */
    const struct column *column;
    struct copy_field field;
};

static enum status read_client(void *arg, struct bytes *out, struct err *err)
{
    const struct sql_sink *sink = ((struct copy_in *)arg)->s->sink;

    return sink->copy->read(sink->arg, out, err);
}

/* The columns are settled once the client has been told of them, whatever the table gets while it sends. */
static void begin_in(struct copy_in *in, const struct dml *d)
{
    const struct copied *c = d->copied;
    const struct sql_sink *sink = in->s->sink;
    struct ident *columns = arena_zalloc(&in->mem, (c->n_columns + 1) * sizeof *columns);

    in->names = arena_alloc(&in->mem, (c->n_columns + 1) * sizeof *in->names);
    for (size_t i = 0; i < c->n_columns; i++) {
        in->names[i] = arena_strdup(&in->mem, d->table->columns[c->columns[i].column].name);
        columns[i].name = in->names[i];
    }
    in->insert.columns = (struct ident_list){columns, c->n_columns};
    sink->copy->in(sink->arg, in->o.format.form == COPY_BINARY, c->n_columns);
    in->begun = true;
    in->begins_with_text = c->n_columns > 0 &&
                           type_info(d->table->columns[c->columns[0].column].type)->category == 'S';
}

static struct copy_field forced(const struct copy_in *in, const struct copied_column *c,
                                struct copy_field f)
{
    if (f.null && c->force_not_null)
        return (struct copy_field){.value = in->o.format.null};
    f.null |= c->force_null && bytes_eq(f.value, in->o.format.null);
    return f;
}

/* Each level of an array or a row leaves a copy of its text behind. Only the value is kept. */
static enum status take_long_text(struct copy_in *in, const struct column *c, struct datum *out,
                                  struct arena *mem, struct err *err)
{
    struct arena scratch;
    enum status st;

    arena_init(&scratch, TEXT_BUDGETS * in->s->pool.budget);
    st = datum_input_typmod(c->type, c->typmod, in->field.value, &in->s->env, &scratch, out, err);
    if (st == ST_OK)
        *out = datum_copy(out, mem);
    arena_fini(&scratch);
    return st;
}

static enum status take_value(struct copy_in *in, const struct column *c, struct datum *out,
                              struct arena *mem, struct err *err)
{
    const struct copy_field *f = &in->field;
    enum status st = ST_OK;

    *out = datum_null(c->type);
    if (f->null)
        return ST_OK;
    if (in->o.format.form == COPY_BINARY)
        TRY(datum_receive(c->type, f->value, &in->s->env, mem, out, err));
    else if (f->value.len > LONG_FIELD_BYTES && in->reader.is_dump &&
             type_info(c->type)->category != 'S')
        TRY(take_long_text(in, c, out, mem, err));
    else
        TRY(datum_input_typmod(c->type, c->typmod, f->value, &in->s->env, mem, out, err));
    TRY(typmod_apply(c->type, c->typmod, CAST_ASSIGNMENT, mem, out, err));
out:
    return st;
}

static enum status take_row(struct copy_in *in, const struct dml *d, struct datum *out,
                            struct arena *mem, struct err *err)
{
    const struct copied *copied = d->copied;
    const struct copy_reader *r = &in->reader;

    if (r->n_fields > copied->n_columns)
        return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                       "extra data after last expected column");
    for (size_t i = 0; i < copied->n_columns; i++) {
        const struct column *c = &d->table->columns[copied->columns[i].column];
        enum status st;

        if (i >= r->n_fields)
            return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                           "missing data for column \"%s\"", c->name);
        in->field = forced(in, &copied->columns[i], r->fields[i]);
        in->column = c;
        st = take_value(in, c, &out[i], mem, err);
        if (st != ST_OK)
            return st;
        in->column = NULL;
    }
    return ST_OK;
}

static enum status feed_next(void *arg, const struct dml *d, struct datum *out, struct arena *mem,
                             struct err *err)
{
    struct copy_in *in = arg;
    enum status st;

    if (!in->begun)
        begin_in(in, d);
    if (in->left == 0)
        return ST_NOTFOUND;
    in->left--;
    in->reading = true;
    in->column = NULL;
    in->reader.source_replays = in->replay.file != NULL;
    st = copy_read(&in->reader, in->names, d->copied->n_columns, err);
    in->ended = st == ST_NOTFOUND;
    if (st == ST_OK) {
        st = take_row(in, d, out, mem, err);
        if (st != ST_OK)
            copy_explain_fields(&in->reader, d->copied->n_columns, err);
    }
    in->feed.line = in->reader.line;
    in->reading = st != ST_OK && st != ST_NOTFOUND;
    return st;
}

/* At most so much of a text as an error shows. */
static int shown_len(struct bytes text)
{
    return (int)(text.len <= SHOWN_MAX ? text.len : utf8_clip(text, SHOWN_MAX));
}

static void feed_blame(void *arg, uint64_t line, struct err *err)
{
    const struct copy_in *in = arg;
    const struct copy_reader *r = &in->reader;
    bool binary = in->o.format.form == COPY_BINARY;
    const char *column = line == 0 && in->column != NULL ? in->column->name : NULL;
    struct bytes shown = column != NULL ? in->field.value : r->text;
    char where[200]; /* two names and a number */

    if (r->line == 0)
        return; /* what stands before the first row */
    (void)snprintf(where, sizeof where, "COPY %s, line %" PRIu64 "%s%s", in->table,
                   line != 0 ? line : r->line, column != NULL ? ", column " : "",
                   column != NULL ? column : "");
    if (column != NULL && !binary && in->field.null)
        (void)err_context(err, "%s: null input", where);
    else if (line != 0 || binary || shown.ptr == NULL)
        (void)err_context(err, "%s", where);
    else
        (void)err_context(err, "%s: \"%.*s%s\"", where, shown_len(shown), (const char *)shown.ptr,
                          shown.len > SHOWN_MAX ? "..." : "");
}

/* Dumps use the text format and turn check_function_bodies off. Their rows have no byte order mark. */
static bool is_from_dump(const struct copy_in *in)
{
    return in->o.format.form == COPY_TEXT &&
           strcmp(settings_get(in->s->settings, "check_function_bodies", NULL), "off") == 0;
}

static void open_reader(struct copy_in *in)
{
    copy_reader_init(&in->reader, &in->o.format,
                     &(struct copy_source){copy_replay_read, &in->replay});
    in->reader.is_dump = is_from_dump(in);
}

static bool feed_again(void *arg)
{
    struct copy_in *in = arg;

    if (!copy_reader_back(&in->reader)) {
        if (!copy_replay_rewind(&in->replay))
            return false;
        copy_reader_fini(&in->reader);
        open_reader(in);
    }
    in->left = in->o.batch != 0 ? in->o.batch : UINT64_MAX;
    return true;
}

static bool is_state(const struct err *err, const char *sqlstate)
{
    return memcmp(err->sqlstate, sqlstate, 5) == 0;
}

/* What to do about it. done: rows that are committed; line: the one behind them. */
static void advise(const struct copy_in *in, uint64_t done, uint64_t line, struct err *err)
{
    if (err == NULL)
        return;
    if (in->o.batch != 0)
        (void)err_hint(err, "%" PRIu64 " rows were committed: all rows before line %" PRIu64 ".",
                       done, line);
    else if (!in->reading && (is_state(err, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) ||
                              is_state(err, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED)))
        (void)err_hint(err, "Outside a transaction block, COPY ... WITH (BATCH 10000) commits the "
                            "rows in batches.");
}

static bool no_row(void *arg, const struct datum *values, size_t n)
{
    (void)arg;
    (void)values;
    (void)n;
    return true;
}

static enum status run_in(struct copy_in *in, struct prepared *p, uint64_t *out_count,
                          struct err *err)
{
    struct row_out nowhere = {no_row, NULL};
    uint64_t first = 1;
    enum status st = ST_OK;

    *out_count = 0;
    in->s->feed = &in->feed;
    while (st == ST_OK && !in->ended) {
        uint64_t count;

        copy_reader_mark(&in->reader);
        in->left = in->o.batch != 0 ? in->o.batch : UINT64_MAX;
        st = session_run_planned(in->s, p, NULL, &nowhere, NULL, &count, err);
        if (st == ST_OK) {
            *out_count += count;
            first = in->reader.line + 1;
        }
    }
    in->s->feed = NULL;
    if (st != ST_OK)
        advise(in, *out_count, first, err);
    return st;
}

/* PostgreSQL takes the mark for data, so its output in text format may begin a value with one. */
static void report_byte_order_mark(const struct copy_in *in)
{
    if (in->reader.skipped_byte_order_mark && in->begins_with_text &&
        in->o.format.header == COPY_HEADER_NONE)
        session_notice(
            in->s, SQLSTATE_WARNING, in->o.format.form == COPY_TEXT ? "WARNING" : "NOTICE",
            "COPY %s skipped a byte order mark (U+FEFF) before its first value", in->table);
}

static enum status copy_from(struct session *s, const struct copy_stmt *t,
                             const struct copy_options *o, uint64_t *out_count, struct err *err)
{
    struct copy_in in = {.s = s,
                         .table = t->table.name,
                         .o = *o,
                         .insert = {.table = t->table, .columns = t->columns, .copy = t}};
    struct copy_source source = {read_client, &in};
    struct stmt stmt = {.kind = STMT_INSERT, .insert = &in.insert};
    struct prepared p;
    enum status st = ST_OK;

    if (o->batch != 0) {
        TRY(session_check_alone(s, "COPY with BATCH", err));
        s->batch.apart = s->batch.kept = s->has_committed_part = true;
    }
    s->last = false;
    in.feed =
        (struct row_feed){.arg = &in, .next = feed_next, .blame = feed_blame, .again = feed_again};
    arena_init(&in.mem, 0);
    /* Only a COPY that is the whole of its transaction runs again from its first row. */
    copy_replay_init(&in.replay, &source,
                     o->batch == 0 && !session_in_block(s) ? spill_space_usable(&s->spill) : NULL);
    open_reader(&in);
    prepared_init(s, &p, &stmt, &s->pool.held);
    st = run_in(&in, &p, out_count, err);
    report_byte_order_mark(&in);
    prepared_fini(&p);
    copy_reader_fini(&in.reader);
    copy_replay_fini(&in.replay);
    arena_fini(&in.mem);
out:
    return st;
}

/* TO */

struct copy_out {
    struct session *s;
    const struct prepared *p;
    struct copy_options o;
    const struct func_env *env; /* for text */
    bool of_table;
    bool begun;
    struct arena mem;             /* of one row */
    struct buf row;               /* as it leaves */
    struct buf raw;               /* its values in binary */
    struct memory_charge buffers; /* for these two */
    struct copy_field *fields;
    const struct datum *values; /* of the current row */
    uint64_t n;
    enum status st; /* why a row could not be written, with `why` */
    struct err why;
};

static bool send(struct copy_out *out)
{
    const struct sql_sink *sink = out->s->sink;
    const struct charset *charset = out->o.format.charset;
    bool there;

    if (charset_converts(charset) && out->o.format.form != COPY_BINARY) {
        if (charset_check(charset, buf_bytes(&out->row), &out->s->encoding_error) != ST_OK)
            return false;
        charset_encode_tail(charset, &out->row, 0);
    }
    there = sink->copy->write(sink->arg, buf_bytes(&out->row));
    buf_reset(&out->row);
    return there;
}

static bool names_column(const struct ident_list *names, const char *column)
{
    for (size_t i = 0; i < names->n; i++) {
        if (strcmp(names->items[i].name, column) == 0)
            return true;
    }
    return false;
}

static bool put_header(struct copy_out *out)
{
    const struct copy_format *f = &out->o.format;

    if (f->header == COPY_HEADER_NONE)
        return true;
    for (size_t i = 0; i < out->p->n_cols; i++)
        out->fields[i].value = bytes_str(out->p->cols[i].name);
    copy_write(&out->row, f, out->fields, out->p->n_cols);
    return send(out);
}

static bool begin_out(struct copy_out *out)
{
    const struct copy_columns *quoted = &out->o.force_quote;
    const struct sql_sink *sink = out->s->sink;
    size_t n = out->p->n_cols;

    if (out->begun)
        return true;
    out->begun = true;
    out->fields = xcalloc(n + 1, sizeof *out->fields);
    sink->copy->out(sink->arg, out->o.format.form == COPY_BINARY, n);
    copy_write_begin(&out->row, &out->o.format);
    if (!put_header(out))
        return false;
    for (size_t i = 0; i < n; i++)
        out->fields[i].quote = quoted->all || names_column(&quoted->names, out->p->cols[i].name);
    return true;
}

static void put_binary(struct copy_out *out, const struct datum *values, size_t n)
{
    size_t at = 0;

    buf_reset(&out->raw);
    for (size_t i = 0; i < n; i++) {
        size_t before = out->raw.len;

        if (!values[i].null)
            datum_send(&values[i], &out->s->env, &out->raw);
        out->fields[i].value.len = out->raw.len - before;
    }
    for (size_t i = 0; i < n; i++) {
        out->fields[i].value.ptr = out->raw.ptr + at;
        at += out->fields[i].value.len;
    }
}

static enum status format_row(void *arg)
{
    struct copy_out *out = arg;
    const struct datum *values = out->values;
    size_t n = out->p->n_cols;
    bool binary = out->o.format.form == COPY_BINARY;

    for (size_t i = 0; i < n; i++) {
        out->fields[i].null = values[i].null;
        if (!binary && !values[i].null)
            out->fields[i].value = datum_output(&values[i], out->env, &out->mem);
    }
    if (binary)
        put_binary(out, values, n);
    copy_write(&out->row, &out->o.format, out->fields, n);
    return ST_OK;
}

/* bytea_output = escape takes up to five characters for a byte, and the owner of a database can set
 * it for dumps. A stored row that is too long to be loaded that way is written in hex. */
static void format_in_hex(struct copy_out *out)
{
    struct func_env env = *out->env;
    struct text_style style = *env.style;

    style.bytea_escape = false;
    env.style = &style;
    out->env = &env;
    arena_reset(&out->mem);
    buf_reset(&out->row);
    out->st = memory_guard_run(&out->mem, format_row, out, &out->why);
    out->env = &out->s->env;
}

static bool put_row(void *arg, const struct datum *values, size_t n)
{
    struct copy_out *out = arg;

    ASSERT(n == out->p->n_cols);
    if (!begin_out(out) ||
        (out->o.format.form == COPY_BINARY && !session_row_is_encodable(out->s, values, n)))
        return false;
    arena_reset(&out->mem);
    out->values = values;
    (void)buf_reserve(&out->row, 1); /* both outlive the guard */
    (void)buf_reserve(&out->raw, 1);
    out->st = memory_guard_run(&out->mem, format_row, out, &out->why);
    if ((out->st != ST_OK || out->row.len > COPY_ROW_MAX) && out->of_table &&
        out->o.format.form != COPY_BINARY && out->env->style != NULL &&
        out->env->style->bytea_escape)
        format_in_hex(out);
    if (out->st != ST_OK)
        return false;
    memory_charge_set(&out->buffers, out->row.cap + out->raw.cap);
    out->n++;
    return send(out);
}

static enum status end_out(struct copy_out *out, struct err *err)
{
    const struct sql_sink *sink = out->s->sink;
    bool there = begin_out(out);

    copy_write_end(&out->row, &out->o.format);
    if (there && out->row.len > 0)
        there = send(out);
    if (!there)
        return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "the client has disconnected");
    sink->copy->end(sink->arg);
    return ST_OK;
}

/* FORCE_QUOTE names columns that are there. */
static enum status check_quoted(const struct copy_columns *quoted, const struct prepared *p,
                                const struct table *t, struct err *err)
{
    for (size_t i = 0; i < quoted->names.n; i++) {
        const char *name = quoted->names.items[i].name;
        size_t at = 0;

        while (at < p->n_cols && strcmp(p->cols[at].name, name) != 0)
            at++;
        if (at == p->n_cols && t == NULL)
            return reject_no_column(name, 0, err);
        if (at == p->n_cols && table_column(t, name) < 0)
            return reject_no_column_of(name, t->name, 0, err);
        if (at == p->n_cols)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                           "FORCE_QUOTE column \"%s\" not referenced by COPY", name);
    }
    return ST_OK;
}

/* table: whose rows these are; NULL: a query's. */
static enum status copy_to(struct session *s, const struct stmt *query, const struct table *table,
                           const struct copy_options *o, uint64_t *out_count, struct err *err)
{
    struct prepared p;
    struct copy_out out = {.s = s, .p = &p, .o = *o, .env = &s->env, .of_table = table != NULL};
    struct row_out rows = {put_row, &out};
    uint64_t count;
    enum status st = ST_OK;

    arena_init(&out.mem, (out.of_table ? TEXT_BUDGETS : 1) * s->pool.budget);
    prepared_init(s, &p, query, &s->pool.held);
    TRY(session_catalog(s, err));
    TRY(prepared_plan(s, &p, s->catalog, err));
    if (query->kind == STMT_SELECT && query->select->into != NULL) {
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "COPY (SELECT INTO) is not supported");
        goto out;
    }
    if (!prepared_returns_rows(s, &p)) {
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "COPY query must have a RETURNING clause");
        goto out;
    }
    TRY(check_quoted(&o->force_quote, &p, table, err));
    s->last = false;
    st = session_run_planned(s, &p, NULL, &rows, NULL, &count, err);
    if (out.st != ST_OK && err != NULL) {
        (void)err_context(&out.why, "%s", err->context);
        *err = out.why;
    }
    TRY(st);
    TRY(end_out(&out, err));
    *out_count = out.n;
out:
    prepared_fini(&p);
    arena_fini(&out.mem);
    buf_fini(&out.row);
    buf_fini(&out.raw);
    memory_charge_set(&out.buffers, 0);
    free(out.fields);
    return st;
}

/* COPY t TO is COPY (SELECT columns FROM t) TO. */

static struct expr *column_expr(const char *name, struct arena *mem)
{
    struct expr *e = arena_zalloc(mem, sizeof *e);

    e->kind = EXPR_COLUMN;
    e->column.n_names = 1;
    e->column.names[0] = arena_strdup(mem, name);
    return e;
}

/* A column that is listed must be one that COPY can have. */
static enum status check_column(const struct table *t, const struct ident_list *list, size_t i,
                                struct err *err)
{
    const struct ident *id = &list->items[i];
    const struct column *c = NULL;

    for (size_t at = 0; at < t->n_columns; at++) {
        if (!t->columns[at].hidden && strcmp(t->columns[at].name, id->name) == 0)
            c = &t->columns[at];
    }
    if (c == NULL)
        return reject_no_column_of(id->name, t->name, id->pos, err);
    if (c->generated_sql != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                      "column \"%s\" is a generated column", c->name);
        return err_detail(err, "Generated columns cannot be used in COPY.");
    }
    for (size_t j = 0; j < i; j++) {
        if (strcmp(list->items[j].name, id->name) == 0)
            return reject_repeated_column(id->name, 0, err);
    }
    return ST_OK;
}

static enum status table_targets(const struct table *t, const struct ident_list *list,
                                 struct target_list *out, struct arena *mem, struct err *err)
{
    out->items = arena_zalloc(mem, (t->n_columns + list->n + 1) * sizeof *out->items);
    for (size_t i = 0; i < list->n; i++) {
        enum status st = check_column(t, list, i, err);

        if (st != ST_OK)
            return st;
        out->items[out->n++].expr = column_expr(list->items[i].name, mem);
    }
    for (size_t i = 0; list->n == 0 && i < t->n_columns; i++) {
        const struct column *c = &t->columns[i];

        if (!c->hidden && c->generated_sql == NULL)
            out->items[out->n++].expr = column_expr(c->name, mem);
    }
    return ST_OK;
}

/* Tables can be copied; what else has a name cannot. *out NULL: no object of the catalog, but perhaps one of the system's. */
static enum status find_table(struct session *s, const struct copy_stmt *t,
                              const struct table **out, struct err *err)
{
    const struct object *o = names_find(s->catalog, s->env.path, &t->table);
    const char *way = t->from ? "to" : "from";

    *out = o != NULL ? o->table : NULL;
    if (o == NULL || (o->table != NULL && !object_is_matview(o)) ||
        (t->from && (trigger_events_of(s->catalog, o->id, TRIGGER_INSTEAD) & TRIGGER_INSERT) != 0))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "cannot copy %s %s \"%s\"", way,
                  object_noun(o), o->name);
    if (object_query(o) != NULL && !t->from)
        (void)err_hint(err, "Try the COPY (SELECT ...) TO variant.");
    return ST_REJECT;
}

static enum status copy_table_to(struct session *s, const struct copy_stmt *t,
                                 const struct table *table, const struct copy_options *o,
                                 uint64_t *out_count, struct err *err)
{
    struct from_item item = {.kind = FROM_TABLE, .pos = t->table.pos, .table = {.name = t->table}};
    struct from_item *from = &item;
    struct select_stmt select = {.kind = SELECT_PLAIN, .from = {&from, 1}};
    struct stmt stmt = {.kind = STMT_SELECT, .select = &select};
    struct expr star = {.kind = EXPR_STAR};
    struct target all = {.expr = &star};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (table == NULL)
        select.targets = (struct target_list){&all, 1};
    else
        TRY(table_targets(table, &t->columns, &select.targets, &mem, err));
    st = copy_to(s, &stmt, table, o, out_count, err);
out:
    arena_fini(&mem);
    return st;
}

/* The server's files are nobody's but its own. */
static enum status refuse_file(const struct copy_stmt *t, struct err *err)
{
    if (t->program)
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "COPY to or from a program on the server is not allowed");
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "COPY %s a file on the server is not allowed", t->from ? "from" : "to");
    return err_hint(err, "Anyone can COPY to stdout or from stdin. psql's \\copy command also "
                         "works for anyone.");
}

enum status session_copy(struct session *s, const struct copy_stmt *t, char *tag, size_t tag_size,
                         struct err *err)
{
    const struct table *table = NULL;
    struct catalog *catalog = NULL; /* the table's */
    const struct charset *client_charset = s->result_charset;
    struct charset charset = *client_charset;
    struct copy_options o;
    uint64_t count = 0;
    enum status st = ST_OK;

    if (t->file != NULL)
        return refuse_file(t, err);
    if (s->sink == NULL || s->sink->copy == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this client cannot send or receive COPY data");
    TRY(session_catalog(s, err));
    catalog = catalog_ref(s->catalog);
    if (t->query == NULL)
        TRY(find_table(s, t, &table, err));
    TRY(copy_options_of(t, &o, err));
    /* As in PostgreSQL, the binary format is always in the client's encoding. */
    if (o.encoding != NULL && o.format.form != COPY_BINARY)
        TRY(charset_switch(&charset, o.encoding, err));
    s->result_charset = o.format.charset = &charset;
    if (t->from)
        TRY(copy_from(s, t, &o, &count, err));
    else if (t->query != NULL)
        TRY(copy_to(s, t->query, NULL, &o, &count, err));
    else
        TRY(copy_table_to(s, t, table, &o, &count, err));
    (void)snprintf(tag, tag_size, "COPY %" PRIu64, count);
out:
    s->result_charset = client_charset;
    catalog_unref(catalog);
    return session_encoding_outcome(s, st, err);
}
