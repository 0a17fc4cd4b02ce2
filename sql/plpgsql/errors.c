/* Executes RAISE, ASSERT and GET DIAGNOSTICS, and writes the context of errors. */
#include <strings.h>

#include "base/err_text.h"
#include "base/reason.h"
#include "sql/plpgsql/interpreter.h"

/* Context */

enum { CONTEXT_MAX = 8192 }; /* bytes; the lines of calls further out are left out */

void context_append(struct err *err, const char *line)
{
    const char *whole = err_text(err, ERR_CONTEXT);
    char beginning[sizeof err->context];

    if (strlen(whole) + strlen(line) >= CONTEXT_MAX)
        return;
    if (whole == err->context)
        whole = memcpy(beginning, err->context, sizeof beginning);
    (void)err_context(err, "%s%s%s", whole, whole[0] != '\0' ? "\n" : "", line);
}

static const char *describe(const struct pl_frame *f, const struct pl_variable *declared,
                            struct arena *mem)
{
    const struct pl_stmt *s = f->statement;
    const char *name = f->program->name;

    if (f->program->language == LANGUAGE_SQL)
        return s != NULL ? arena_printf(mem, "SQL function \"%s\" statement %d", name, s->line)
                         : arena_printf(mem, "SQL function \"%s\"", name);
    if (f->object != NULL)
        name = names_show(f->call->catalog, f->host->env->path, f->object, mem);
    if (declared != NULL)
        return arena_printf(mem,
                            "PL/pgSQL function %s line %d during statement block local variable "
                            "initialization",
                            name, declared->line);
    return s != NULL
               ? arena_printf(mem, "PL/pgSQL function %s line %d at %s", name, s->line, s->what)
               : arena_printf(mem, "PL/pgSQL function %s", name);
}

void frame_locate(struct pl_frame *f, const struct pl_variable *declared, struct err *err)
{
    if (f->located)
        return;
    f->located = true;
    (void)err_position(err, 0);
    context_append(err, describe(f, declared, f->scratch));
}

static const char *call_stack(struct pl_frame *f)
{
    struct buf lines = {0};
    const char *text;

    for (const struct pl_frame *at = f; at != NULL; at = at->caller) {
        text = describe(at, NULL, f->scratch);
        buf_put(&lines, text, strlen(text));
        buf_put_u8(&lines, at->caller != NULL ? '\n' : 0);
    }
    text = arena_strdup(f->scratch, (const char *)lines.ptr);
    buf_fini(&lines);
    return text;
}

/* RAISE */

/* Stops appending once the message is longer than an error can hold. */
static enum status format_message(struct pl_frame *f, const struct pl_stmt *s, const char **out,
                                  struct err *err)
{
    struct buf text = {0};
    size_t n_args = 0;
    enum status st = ST_OK;

    for (const char *p = s->raise.format; *p != 0; p++) {
        const char *value;

        if (*p != '%' || p[1] == '%') {
            buf_put_u8(&text, (uint8_t)*p);
            p += *p == '%';
            continue;
        }
        TRY(frame_eval_text(f, s->args.items[n_args++], &value, err));
        value = value != NULL ? value : "<NULL>";
        buf_put(&text, value, text.len > ERR_TEXT_MAX ? 0 : strnlen(value, ERR_TEXT_MAX + 1));
    }
    buf_put_u8(&text, 0);
    *out = arena_strdup(f->scratch, (const char *)text.ptr);
out:
    buf_fini(&text);
    return st;
}

static enum status eval_options(struct pl_frame *f, const struct pl_stmt *s, const char **fields,
                                struct err *err)
{
    static const char *const names[] = {"ERRCODE",    "MESSAGE",  "DETAIL", "HINT",  "COLUMN",
                                        "CONSTRAINT", "DATATYPE", "TABLE",  "SCHEMA"};
    enum status st = ST_OK;

    for (const struct pl_item_use *use = s->items; use < s->items + s->n_items; use++) {
        if (fields[use->item] != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "RAISE option already specified: %s", names[use->item]);
        TRY(frame_eval_text(f, use->value, &fields[use->item], err));
        if (fields[use->item] == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "RAISE statement option cannot be null");
    }
out:
    return st;
}

/* Unlike the name of an object, it may have any length. */
static void put_name(struct err *report, enum err_part part, const char *name)
{
    if (name != NULL)
        err_put_text(report, part, "%s", name);
}

static enum status make_report(struct pl_frame *f, const struct pl_stmt *s, struct err *report,
                               struct err *err)
{
    const char *severity = s->raise.severity, *code, *condition;
    const char *fields[ITEM_SCHEMA + 1] = {[ITEM_SQLSTATE] = s->raise.condition};
    enum status st = ST_OK;

    if (s->raise.format != NULL)
        TRY(format_message(f, s, &fields[ITEM_MESSAGE], err));
    TRY(eval_options(f, s, fields, err));
    condition = fields[ITEM_SQLSTATE];
    code = condition == NULL || pl_is_sqlstate(condition) ? condition : pl_condition(condition, 0);
    if (condition != NULL && code == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "unrecognized exception condition \"%s\"", condition);
    if (code == NULL || strcmp(code, SQLSTATE_OK) == 0)
        code = severity == NULL                   ? SQLSTATE_RAISE_EXCEPTION
               : strcmp(severity, "WARNING") == 0 ? SQLSTATE_WARNING
                                                  : SQLSTATE_OK;
    if (fields[ITEM_MESSAGE] == NULL)
        fields[ITEM_MESSAGE] = condition != NULL ? condition : code;
    (void)err_set_for(report, REASON_RAISED_BY_ROUTINE, severity == NULL ? ST_REJECT : ST_OK, code,
                      "%s", fields[ITEM_MESSAGE]);
    if (fields[ITEM_DETAIL] != NULL)
        (void)err_detail(report, "%s", fields[ITEM_DETAIL]);
    if (fields[ITEM_HINT] != NULL)
        (void)err_hint(report, "%s", fields[ITEM_HINT]);
    put_name(report, ERR_DATATYPE, fields[ITEM_DATATYPE]);
    put_name(report, ERR_SCHEMA, fields[ITEM_SCHEMA]);
    put_name(report, ERR_TABLE, fields[ITEM_TABLE]);
    put_name(report, ERR_COLUMN, fields[ITEM_COLUMN]);
    put_name(report, ERR_CONSTRAINT, fields[ITEM_CONSTRAINT]);
out:
    return st;
}

static enum status no_handler(const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_HANDLER,
                   "%s cannot be used outside an exception handler", what);
}

enum status exec_raise(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct err *report;
    enum status st;

    if (s->raise.again && f->handling == NULL)
        return no_handler("RAISE without parameters", err);
    if (s->raise.again) {
        *err = *f->handling;
        f->located = true;
        return err->st;
    }
    report = arena_alloc(f->scratch, sizeof *report);
    st = make_report(f, s, report, err);
    if (st != ST_OK)
        return st;
    if (s->raise.severity != NULL)
        return f->host->notice(f->host->arg, report, s->raise.severity, err);
    *err = *report;
    return ST_REJECT;
}

static bool asserts_are_off(const struct pl_frame *f)
{
    const struct func_catalog *session = f->host->env->catalog;
    const char *setting = session->setting(session->arg, "plpgsql.check_asserts");

    return setting != NULL && (strcasecmp(setting, "off") == 0 || strcmp(setting, "0") == 0 ||
                               strcasecmp(setting, "false") == 0 || strcasecmp(setting, "no") == 0);
}

enum status exec_assert(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    const char *message = NULL;
    bool holds;
    enum status st = ST_OK;

    if (asserts_are_off(f))
        return ST_OK;
    TRY(frame_test(f, s->expr, &holds, err));
    if (holds)
        return ST_OK;
    if (s->args.n > 0)
        TRY(frame_eval_text(f, s->args.items[0], &message, err));
    st = err_set(err, ST_REJECT, SQLSTATE_ASSERT_FAILURE, "%s",
                 message != NULL ? message : "assertion failed");
out:
    return st;
}

/* GET DIAGNOSTICS */

static const char *error_field(const struct err *e, enum pl_item item)
{
    const char *const fields[] = {[ITEM_SQLSTATE] = e->sqlstate,
                                  [ITEM_MESSAGE] = err_text(e, ERR_MESSAGE),
                                  [ITEM_DETAIL] = err_text(e, ERR_DETAIL),
                                  [ITEM_HINT] = err_text(e, ERR_HINT),
                                  [ITEM_COLUMN] = err_text(e, ERR_COLUMN),
                                  [ITEM_CONSTRAINT] = err_text(e, ERR_CONSTRAINT),
                                  [ITEM_DATATYPE] = err_text(e, ERR_DATATYPE),
                                  [ITEM_TABLE] = err_text(e, ERR_TABLE),
                                  [ITEM_SCHEMA] = err_text(e, ERR_SCHEMA),
                                  [ITEM_ERROR_CONTEXT] = err_text(e, ERR_CONTEXT)};

    return fields[item];
}

enum status exec_diagnostics(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    if (s->stacked && f->handling == NULL)
        return no_handler(s->what, err);
    for (const struct pl_item_use *use = s->items; use < s->items + s->n_items; use++) {
        struct datum value = {.type = TYPE_INT8, .i = (int64_t)f->row_count};

        if (use->item != ITEM_ROW_COUNT)
            value = (struct datum){.type = TYPE_TEXT,
                                   .s = bytes_str(use->item == ITEM_CONTEXT
                                                      ? call_stack(f)
                                                      : error_field(f->handling, use->item))};
        TRY(frame_assign(f, use->target, value, (struct type_decl){0}, err));
    }
out:
    return st;
}
