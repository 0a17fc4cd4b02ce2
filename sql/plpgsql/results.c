/* Executes RETURN, RETURN NEXT and RETURN QUERY: turns values into the rows of a call's result. */
#include "sql/bind/declared.h"
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/exec/exec_buffer.h"
#include "sql/limits.h"
#include "sql/plpgsql/interpreter.h"

static const struct named_type *result_type(const struct pl_frame *f)
{
    return &f->slots[f->program->result].type.base;
}

/* Returns the fields that the caller expects, or NULL if it takes any record. */
static struct record_field *expected_fields(struct pl_frame *f, size_t *out_n)
{
    const struct datum *blank = &f->call->routine->blank;

    *out_n = 0;
    return blank->null ? NULL : record_fields(blank, f->scratch, out_n);
}

static enum status wrong_count(const char *message, size_t n, size_t n_expected, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH, "%s", message);
    return err_detail(
        err, "Number of returned columns (%zu) does not match expected column count (%zu).", n,
        n_expected);
}

static enum status wrong_type(const char *message, enum sql_type type, enum sql_type expected,
                              size_t i, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH, "%s", message);
    return err_detail(err, "Returned type %s does not match expected type %s in column %zu.",
                      type_called(type).s, type_called(expected).s, i + 1);
}

/* Values */

/* Returns the declarations of the first n fields of the result. A view is bound once for all. */
static const struct type_decl *output_decls(struct pl_frame *f, size_t n)
{
    const struct bind_options opts = {.catalog = f->host->catalog(f->host->arg)};
    const struct function_def *def = f->object->function;
    struct type_decl *decls = arena_zalloc(f->scratch, (n + 1) * sizeof *decls);
    size_t n_columns = 0, i = 0;
    const struct column *columns = frame_columns(f, def->result.rows_of, &n_columns);

    for (size_t c = 0; c < n_columns && i < n; c++) {
        if (!columns[c].hidden)
            decls[i++] = decl_of_column(&columns[c]);
    }
    for (; def->result.rows_of == 0 && i < n; i++)
        decls[i] = decl_of_output(&opts, def, i);
    return decls;
}

/* A literal in ROW(...) is text by now, so text may become any type. */
static enum status conform_record(struct pl_frame *f, const struct pl_stmt *s, struct datum *io,
                                  struct err *err)
{
    const char *message =
        f->call->trigger != NULL
            ? "returned row structure does not match the structure of the triggering table"
        : s->kind == PL_RETURN ? "returned record type does not match expected record type"
                               : "wrong record type supplied in RETURN NEXT";
    size_t n_fields, n;
    const struct datum *blank = &f->call->routine->blank, *values;
    struct record_field *fields;

    if (!type_is_row(io->type))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "cannot return non-composite value from function returning composite type");
    if (blank->null || (type_is_composite(io->type) && io->type == result_type(f)->type))
        return ST_OK;
    if (record_same_shape(io, blank)) {
        io->type = TYPE_RECORD;
        return ST_OK;
    }
    fields = expected_fields(f, &n_fields);
    values = frame_row_values(f, io, &n);
    if (n != n_fields)
        return wrong_count(message, n, n_fields, err);
    for (size_t i = 0; i < n; i++) {
        if (values[i].type != fields[i].value.type && values[i].type != TYPE_TEXT &&
            !(type_is_row(values[i].type) && type_is_row(fields[i].value.type)))
            return wrong_type(message, values[i].type, fields[i].value.type, i, err);
    }
    return frame_make_row(f, fields, n, values, n, io, err);
}

static enum status emit_outputs(struct pl_frame *f, struct err *err)
{
    const struct function_def *def = f->object->function;
    struct datum *values = arena_alloc(f->scratch, def->n_args * sizeof *values), result;
    struct record_field *fields;
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < def->n_args; i++) {
        if (function_arg_goes_out(&def->args[i]))
            values[n++] = f->values[i];
    }
    result = values[0];
    if (n > 1 || def->procedure) {
        fields = expected_fields(f, &n);
        TRY(frame_make_row(f, fields, n, values, n, &result, err));
    }
    TRY(buffer_add(f->call->results, &result, err));
out:
    return st;
}

static enum status emit_value(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct record_field from = {0}, to = {.decl = decl_of_type(result_type(f))};
    enum status st;

    TRY(frame_eval(f, s->expr, &from.value, err));
    from.decl = s->expr->decl;
    to.value = from.value;
    if (type_is_row(result_type(f)->type) && !to.value.null)
        TRY(conform_record(f, s, &to.value, err));
    TRY(frame_convert(f, result_type(f), &to.value, err));
    TRY(frame_check(f, &from, &to, f->slots[f->program->result].type.rows_of, err));
    if (to.value.null && s->kind == PL_RETURN_NEXT && type_is_row(to.value.type)) {
        to.value = f->call->routine->blank; /* a set has rows of NULLs instead */
        TRY(frame_convert(f, result_type(f), &to.value, err));
    }
    TRY(buffer_add(f->call->results, &to.value, err));
out:
    return st;
}

enum status exec_return(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    if (s->expr != NULL) {
        TRY(emit_value(f, s, err));
    } else if (s->kind == PL_RETURN_NEXT) {
        TRY(emit_outputs(f, err));
    }
    if (s->kind == PL_RETURN)
        f->flow = FLOW_RETURN;
out:
    return st;
}

enum status frame_finish(struct pl_frame *f, struct err *err)
{
    const struct function_def *def = f->object->function;

    if (def->gives_rows || f->call->results->n > 0 || def->language == LANGUAGE_SQL)
        return ST_OK;
    if (def->returns_void)
        return buffer_add(f->call->results, &(struct datum){.type = TYPE_TEXT, .s = bytes_str("")},
                          err);
    if (function_count(def, function_arg_goes_out) > 0)
        return emit_outputs(f, err);
    return err_set(err, ST_REJECT, SQLSTATE_NO_RETURN_STATEMENT,
                   "control reached end of function without RETURN");
}

/* Queries */

struct query_result {
    struct pl_sink sink;
    struct pl_frame *frame;
    bool has_columns;
    bool as_record; /* the columns are the fields of the result; else there is one */
    struct record_field *fields;
    size_t n;
    const struct record_field *unchecked; /* its columns, if one may lack a domain of the result */
    struct record_field *declared;        /* what the result makes of the columns */
};

/* PL/pgSQL requires the declared types. An SQL-language body may need assignment casts. */
static enum status check_columns(struct pl_sink *sink, struct record_field *columns, size_t n,
                                 struct err *err)
{
    const struct type_decl *decls;
    static const char message[] = "structure of query does not match function result type";
    struct query_result *r = (struct query_result *)sink;
    struct pl_frame *f = r->frame;
    bool exact = f->program->language == LANGUAGE_PLPGSQL;
    struct record_field single = {.value.type = result_type(f)->type};
    const struct record_field *expected = &single;

    r->has_columns = true;
    r->as_record =
        type_is_row(single.value.type) &&
        (exact || n != 1 || !type_is_row(columns[0].value.type) || f->object->function->procedure);
    r->n = 1;
    if (r->as_record)
        expected = r->fields = expected_fields(f, &r->n);
    if (expected == NULL) {
        expected = r->fields = columns;
        r->n = n;
    }
    if (n != r->n)
        return wrong_count(message, n, r->n, err);
    decls = r->as_record ? output_decls(f, n) : NULL;
    r->declared = arena_zalloc(f->scratch, (n + 1) * sizeof *r->declared);
    for (size_t i = 0; i < n; i++) {
        enum sql_type from = columns[i].value.type, to = expected[i].value.type;

        if (from != to && (exact || cast_find(from, to, CAST_ASSIGNMENT) == NULL))
            return wrong_type(message, from, to, i, err);
        r->declared[i].decl = decls != NULL ? decls[i] : decl_of_type(result_type(f));
        if (field_gains_domain(&columns[i], &r->declared[i]) || (from != to && type_is_record(to)))
            r->unchecked = columns;
    }
    return ST_OK;
}

static enum status emit_row(struct pl_sink *sink, const struct datum *values, struct err *err)
{
    struct query_result *r = (struct query_result *)sink;
    struct pl_frame *f = r->frame;
    struct arena_mark mark = arena_mark(f->scratch);
    struct datum value;
    enum status st = ST_OK;

    if (!f->object->function->gives_rows && f->call->results->n > 0)
        return ST_OK;
    if (r->as_record) {
        TRY(frame_make_row(f, r->fields, r->n, values, r->n, &value, err));
        value.type = result_type(f)->type;
    } else {
        value = values[0];
    }
    TRY(frame_convert(f, result_type(f), &value, err));
    TRY(buffer_add(f->call->results, &value, err));
out:
    arena_cut(f->scratch, &mark);
    return st;
}

/* Checks row i of the call's result. A check may run statements, so the query must have ended. */
static enum status check_result(struct query_result *r, size_t i, struct err *err)
{
    struct pl_frame *f = r->frame;
    struct arena_mark mark = arena_mark(f->scratch);
    const struct datum *values;
    enum status st;

    TRY(buffer_read(f->call->results, i, f->scratch, &values, err));
    if (r->as_record)
        values = frame_row_values(f, values, &(size_t){0});
    for (size_t c = 0; c < r->n; c++)
        r->declared[c].value = values[c];
    TRY(frame_check_fields(f, r->unchecked, r->n, r->declared, r->n, err));
    TRY(limit_time(f->host->env, err));
out:
    arena_cut(f->scratch, &mark);
    return st;
}

enum status exec_return_query(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    const struct stmt *stmt = s->query.dynamic ? NULL : s->query.sql->stmt;
    struct query_result r = {.sink = {.columns = check_columns, .row = emit_row}, .frame = f};
    size_t first = f->call->results->n;
    enum status st;

    r.sink.limit = f->object->function->gives_rows ? 0 : 1;
    /* SELECT INTO would create a table. */
    st = stmt != NULL && stmt->kind == STMT_CREATE_TABLE_AS
             ? ST_OK
             : frame_run_query(f, &s->query, &r.sink, err);
    for (size_t i = first; st == ST_OK && r.unchecked != NULL && i < f->call->results->n; i++)
        st = check_result(&r, i, err);
    if (st != ST_OK)
        return st;
    if (!r.has_columns)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "query does not return tuples");
    f->row_count = r.sink.count;
    frame_set_found(f, r.sink.count > 0);
    return ST_OK;
}
