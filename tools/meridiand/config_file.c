#include "tools/meridiand/config_file.h"

#include <ctype.h>
#include <string.h>

#include "base/arena.h"
#include "base/text_file.h"

static const char blanks[] = " \t\f\v";

static const char *skip_blanks(const char *p)
{
    return p + strspn(p, blanks);
}

static bool is_comment_or_end(const char *p)
{
    return *p == '\0' || *p == '#' || *p == ';';
}

/* Copies the text up to the first of `marks` that follows a blank, without blanks around it. The
 * byte before `text` must be readable unless the text starts with something else than a mark. */
static char *copy_until_comment(const char *text, const char *marks, struct arena *mem)
{
    const char *end = text;

    while (*end != '\0' && (strchr(marks, *end) == NULL || !isspace((unsigned char)end[-1])))
        end++;
    while (end > text && isspace((unsigned char)end[-1]))
        end--;
    return arena_strndup(mem, text, (size_t)(end - text));
}

/* Like copy_until_comment(), but a word in double quotes may hold a comment mark. */
static char *copy_value(const char *text, struct arena *mem)
{
    const char *tail = text, *close;

    for (const char *p = text; *p != '\0' && !(is_comment_or_end(p) && isspace((uint8_t)p[-1]));
         p++) {
        if (*p == '"' && (close = strchr(p + 1, '"')) != NULL)
            tail = p = close;
    }
    return arena_printf(mem, "%.*s%s", (int)(tail - text), text,
                        copy_until_comment(tail, "#;", mem));
}

static enum status unquote(const char *text, struct arena *mem, const char **out, struct err *err)
{
    char quote = *text, *value = arena_alloc(mem, strlen(text));
    size_t len = 0;

    for (text++; *text != quote || text[1] == quote; text += *text == quote ? 2 : 1) {
        if (*text == '\0')
            return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                           "the value has no closing quote");
        value[len++] = *text;
    }
    value[len] = '\0';
    text = skip_blanks(text + 1);
    if (!is_comment_or_end(text))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "unexpected \"%s\" after the closing quote", text);
    *out = value;
    return ST_OK;
}

/* Word processors and web pages put in characters that would become part of a path unseen. */
static enum status check_unquoted(const char *value, struct err *err)
{
    static const char *const misleading[][2] = {
        {"\u201c", "a typographic quote"}, {"\u201e", "a typographic quote"},
        {"\u2018", "a typographic quote"}, {"\u00a0", "a no-break space"},
        {"\u200b", "a zero-width space"},  {"\ufeff", "a byte order mark"}};

    for (size_t i = 0; i < sizeof misleading / sizeof misleading[0]; i++) {
        if (strstr(value, misleading[i][0]) == NULL)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "the value \"%s\" contains %s",
                      value, misleading[i][1]);
        return err_hint(err, "Remove it, or put the value in plain quotes if it is intended.");
    }
    return ST_OK;
}

/* `text` starts with a character that is no blank and no comment mark. */
static enum status parse_line(const char *text, struct arena *mem, struct config_line *out,
                              struct err *err)
{
    size_t name_len = strcspn(text, "=: \t\f\v");
    char *name = arena_strndup(mem, text, name_len);
    const char *rest = skip_blanks(text + name_len);

    for (char *c = name; *c != '\0'; c++)
        *c = *c == '_' ? '-' : (char)tolower((unsigned char)*c);
    out->name = name;
    out->text = copy_until_comment(text, "#;", mem);
    out->verbatim_text = copy_until_comment(text, ";", mem);
    if (is_comment_or_end(rest))
        return ST_OK;
    if (name_len == 0 || (*rest != '=' && *rest != ':'))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "not of the form \"name = value\"");
    rest = skip_blanks(rest + 1);
    out->verbatim_value = copy_until_comment(rest, ";", mem);
    out->quoted = *rest == '"' || *rest == '\'';
    if (out->quoted)
        return unquote(rest, mem, &out->value, err);
    out->value = copy_value(rest, mem);
    return check_unquoted(out->value, err);
}

static enum status check_section(const char *text, struct err *err)
{
    const char *end = strchr(text, ']');

    if (end == NULL || !is_comment_or_end(skip_blanks(end + 1)))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "a section header must be \"[name]\" alone on its line");
    return ST_OK;
}

static enum status read_line(const char *line, size_t *io_section, config_line_fn fn, void *arg,
                             struct err *err)
{
    const char *text = skip_blanks(line);
    struct config_line parsed = {.section = *io_section, .indented = text != line};
    struct arena line_mem;
    enum status st;

    if (is_comment_or_end(text))
        return ST_OK;
    if (*text == '[') {
        ++*io_section;
        return check_section(text, err);
    }
    arena_init(&line_mem, 0); /* bounded by CONFIG_FILE_BYTES_MAX */
    st = parse_line(text, &line_mem, &parsed, err);
    if (st == ST_OK)
        st = fn(arg, &parsed, err);
    arena_fini(&line_mem);
    return st;
}

enum status config_file_read(const char *path, config_line_fn fn, void *arg, struct err *err)
{
    struct buf text = {0};
    struct err cause;
    size_t number = 0, section = 0;
    enum status st;

    TRY(text_file_read(path, CONFIG_FILE_BYTES_MAX, &text, err));
    for (char *rest = (char *)text.ptr; st == ST_OK && rest != NULL; number++)
        st = read_line(strsep(&rest, "\n"), &section, fn, arg, &cause);
    if (st != ST_OK) {
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s:%zu: %s", path, number,
                     cause.msg);
        (void)err_hint(err, "%s", cause.hint);
    }
out:
    buf_fini(&text);
    return st;
}
