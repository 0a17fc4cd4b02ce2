#include "sql/changes/replication/command.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "sql/types/lsn.h"
#include "sql/types/type_ops.h"

#define BLANKS      " \t\n\r\f\v"
#define PUNCTUATION "(),;"

enum item_kind { ITEM_END, ITEM_WORD, ITEM_QUOTED, ITEM_STRING, ITEM_SIGN, ITEM_UNTERMINATED };

struct scanner {
    const char *rest;
    struct arena *mem;
    enum item_kind kind; /* of the next item */
    const char *text;    /* a word is in lower case, and quotes are removed */
};

/* Items. */

static void scan_quoted(struct scanner *s)
{
    const char quote = *s->rest, *at = s->rest + 1;
    struct buf text = {0};

    for (; *at != '\0' && (*at != quote || at[1] == quote); at += *at == quote ? 2 : 1)
        buf_put_u8(&text, (uint8_t)*at);
    buf_put_u8(&text, 0);
    s->kind = *at == '\0' ? ITEM_UNTERMINATED : quote == '"' ? ITEM_QUOTED : ITEM_STRING;
    s->text = arena_strdup(s->mem, (const char *)text.ptr);
    s->rest = at + (*at != '\0');
    buf_fini(&text);
}

static void advance(struct scanner *s)
{
    size_t len;
    char *text;

    s->rest += strspn(s->rest, BLANKS);
    if (*s->rest == '"' || *s->rest == '\'') {
        scan_quoted(s);
        return;
    }
    len = strcspn(s->rest, BLANKS PUNCTUATION "\"'");
    s->kind = len > 0 ? ITEM_WORD : *s->rest == '\0' ? ITEM_END : ITEM_SIGN;
    len += s->kind == ITEM_SIGN;
    s->text = text = arena_strndup(s->mem, s->rest, len);
    s->rest += len;
    for (; *text != '\0'; text++)
        *text = isascii(*text) ? (char)tolower(*text) : *text;
}

static struct scanner scanner_of(const char *text, struct arena *mem)
{
    struct scanner s = {.rest = text, .mem = mem};

    advance(&s);
    return s;
}

static bool accept(struct scanner *s, const char *word)
{
    if ((s->kind != ITEM_WORD && s->kind != ITEM_SIGN) || strcmp(s->text, word) != 0)
        return false;
    advance(s);
    return true;
}

static enum status syntax_error(const struct scanner *s, struct err *err)
{
    if (s->kind == ITEM_END || s->kind == ITEM_UNTERMINATED)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "syntax error at end of input");
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "syntax error at or near \"%s\"",
                   s->text);
}

static enum status take_name(struct scanner *s, const char **out, struct err *err)
{
    if (s->kind != ITEM_WORD && s->kind != ITEM_QUOTED)
        return syntax_error(s, err);
    *out = s->text;
    advance(s);
    return ST_OK;
}

/* Options. */

static enum status bad_value(const char *name, const char *value, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "invalid value for option \"%s\": \"%s\"", name, value != NULL ? value : "");
}

static enum status read_truth(const char *name, const char *value, struct arena *mem, bool *out,
                              struct err *err)
{
    struct datum v = {.b = true};

    if (value != NULL && datum_from_text(TYPE_BOOL, bytes_str(value), mem, &v, NULL) != ST_OK)
        return bad_value(name, value, err);
    *out = v.b;
    return ST_OK;
}

static enum status read_publications(struct output_options *o, const char *value, struct arena *mem,
                                     struct err *err)
{
    struct scanner s = scanner_of(value != NULL ? value : "", mem);
    const char *name = "";

    o->publications = arena_alloc(mem, OUTPUT_PUBLICATIONS_MAX * sizeof *o->publications);
    o->n_publications = 0;
    do {
        struct bytes cut;

        if (o->n_publications == OUTPUT_PUBLICATIONS_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "a stream can have at most %d publications", OUTPUT_PUBLICATIONS_MAX);
        if (take_name(&s, &name, NULL) != ST_OK)
            return bad_value("publication_names", value, err);
        cut = type_cut_name(bytes_str(name));
        o->publications[o->n_publications++] = arena_strndup(mem, name, cut.len);
    } while (accept(&s, ","));
    return s.kind == ITEM_END ? ST_OK : bad_value("publication_names", value, err);
}

enum status output_option_set(struct output_options *o, const char *name, const char *value,
                              struct arena *mem, struct err *err)
{
    bool on = false;
    enum status st;

    if (strcmp(name, "publication_names") == 0)
        return read_publications(o, value, mem, err);
    if (strcmp(name, "proto_version") == 0) {
        o->has_version = value != NULL && value[0] >= '1' && value[0] <= '3' && value[1] == '\0';
        return o->has_version ? ST_OK
                              : err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                        "client sent proto_version=%s but the server only supports "
                                        "protocols 1 to 3",
                                        value != NULL ? value : "");
    }
    /* Only committed transactions are read, and nothing emits logical messages. */
    if (strcmp(name, "binary") != 0 && strcmp(name, "streaming") != 0 &&
        strcmp(name, "messages") != 0 && strcmp(name, "two_phase") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "unrecognized pgoutput option: %s", name);
    TRY(read_truth(name, value, mem, &on, err));
    if (strcmp(name, "binary") == 0)
        o->binary = on;
    if (strcmp(name, "two_phase") == 0 && on)
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "two-phase decoding is not supported");
out:
    return st;
}

enum status output_options_check(const struct output_options *o, struct err *err)
{
    if (o->has_version && o->n_publications > 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "option \"%s\" is missing",
                   o->has_version ? "publication_names" : "proto_version");
}

static enum status set_slot_option(struct command *c, const char *name, const char *value,
                                   struct arena *mem, struct err *err)
{
    static const char *const snapshots[] = {
        [SNAPSHOT_EXPORT] = "export", [SNAPSHOT_USE] = "use", [SNAPSHOT_NOTHING] = "nothing"};

    if (strcmp(name, "two_phase") == 0)
        return read_truth(name, value, mem, &c->two_phase, err);
    if (strcmp(name, "snapshot") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "unrecognized option: %s", name);
    for (size_t i = 0; value != NULL && i < sizeof snapshots / sizeof snapshots[0]; i++) {
        c->snapshot = (enum slot_snapshot)i;
        if (strcmp(value, snapshots[i]) == 0)
            return ST_OK;
    }
    return bad_value(name, value, err);
}

/* Reads "name [value], ...)" after the opening parenthesis. */
static enum status take_options(struct scanner *s, struct command *c, struct err *err)
{
    enum status st;

    do {
        const char *name = "", *value = NULL;

        TRY(take_name(s, &name, err));
        if (s->kind == ITEM_STRING || s->kind == ITEM_WORD) {
            value = s->text;
            advance(s);
        }
        TRY(c->kind == COMMAND_START ? output_option_set(&c->output, name, value, s->mem, err)
                                     : set_slot_option(c, name, value, s->mem, err));
    } while (accept(s, ","));
    st = accept(s, ")") ? ST_OK : syntax_error(s, err);
out:
    return st;
}

/* Commands. */

static enum status refuse_physical(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "physical replication is not supported");
    return err_hint(err, "Use logical replication, or BACKUP and a standby cluster.");
}

static enum status take_create(struct scanner *s, struct command *c, struct err *err)
{
    enum status st;

    c->kind = COMMAND_CREATE_SLOT;
    TRY(take_name(s, &c->slot, err));
    c->temporary = accept(s, "temporary");
    if (!accept(s, "logical"))
        return accept(s, "physical") ? refuse_physical(err) : syntax_error(s, err);
    TRY(take_name(s, &c->plugin, err));
    if (accept(s, "("))
        return take_options(s, c, err);
    for (;;) { /* the syntax before PostgreSQL 15 */
        if (accept(s, "export_snapshot"))
            c->snapshot = SNAPSHOT_EXPORT;
        else if (accept(s, "use_snapshot"))
            c->snapshot = SNAPSHOT_USE;
        else if (accept(s, "noexport_snapshot"))
            c->snapshot = SNAPSHOT_NOTHING;
        else if (accept(s, "two_phase"))
            c->two_phase = true;
        else
            break;
    }
out:
    return st;
}

static enum status take_start(struct scanner *s, struct command *c, struct err *err)
{
    enum status st = ST_OK;

    c->kind = COMMAND_START;
    if (accept(s, "slot"))
        TRY(take_name(s, &c->slot, err));
    if (c->slot == NULL || !accept(s, "logical"))
        return refuse_physical(err);
    if (s->kind != ITEM_WORD || !lsn_parse(bytes_str(s->text), &c->lsn))
        return syntax_error(s, err);
    advance(s);
    if (accept(s, "("))
        TRY(take_options(s, c, err));
out:
    return st;
}

bool command_begins(const char *text)
{
    static const char *const commands[] = {
        "identify_system", "create_replication_slot", "drop_replication_slot", "start_replication",
        "base_backup",     "read_replication_slot",   "timeline_history"};
    const char *word = text + strspn(text, BLANKS);
    size_t len = strcspn(word, BLANKS PUNCTUATION "\"'");

    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        if (strlen(commands[i]) == len && strncasecmp(word, commands[i], len) == 0)
            return true;
    return false;
}

enum status command_parse(const char *text, struct arena *mem, struct command *out, struct err *err)
{
    struct scanner s = scanner_of(text, mem);
    struct command c = {.kind = COMMAND_IDENTIFY};
    enum status st = ST_OK;

    if (accept(&s, "create_replication_slot")) {
        TRY(take_create(&s, &c, err));
    } else if (accept(&s, "start_replication")) {
        TRY(take_start(&s, &c, err));
    } else if (accept(&s, "drop_replication_slot")) {
        c.kind = COMMAND_DROP_SLOT;
        TRY(take_name(&s, &c.slot, err));
        c.wait = accept(&s, "wait");
    } else if (!accept(&s, "identify_system")) {
        return refuse_physical(err);
    }
    (void)accept(&s, ";");
    if (s.kind != ITEM_END)
        return syntax_error(&s, err);
    *out = c;
out:
    return st;
}
