/* The text of a jsonpath, which is also the form in which it is stored. */
#include <stdio.h>
#include <string.h>

#include "sql/limits.h"
#include "sql/types/json.h"
#include "sql/types/jsonpath.h"

struct printer {
    struct buf *text;
    enum status st; /* of the first failure; the text is incomplete then */
    struct err *err;
    unsigned depth; /* of the left operands that are being printed */
};

static void put_str(struct printer *out, const char *s)
{
    buf_put(out->text, s, strlen(s));
}

static int priority(const struct jsonpath *p)
{
    switch ((int)p->kind) {
    case JSONPATH_OR:
        return 0;
    case JSONPATH_AND:
        return 1;
    case JSONPATH_ADD:
    case JSONPATH_SUB:
        return 3;
    case JSONPATH_MUL:
    case JSONPATH_DIV:
    case JSONPATH_MOD:
        return 4;
    case JSONPATH_PLUS:
    case JSONPATH_MINUS:
        return 5;
    default:
        return p->kind >= JSONPATH_EQUAL && p->kind <= JSONPATH_STARTS_WITH ? 2 : 6;
    }
}

static void put(struct printer *out, const struct jsonpath *p, bool brackets);

static void put_operand(struct printer *out, const struct jsonpath *p, const struct jsonpath *of)
{
    put(out, of, priority(of) <= priority(p));
}

/* PostgreSQL puts each link of a chain such as a + b + c into brackets. Those of a long chain would
 * be nested too deeply to be read again, and it means the same without them. */
static void put_binary(struct printer *out, const struct jsonpath *p)
{
    enum { BRACKETED_LINKS_MAX = 100 };

    if (++out->depth > BRACKETED_LINKS_MAX && priority(p->left) == priority(p))
        put(out, p->left, false);
    else
        put_operand(out, p, p->left);
    out->depth--;
    put_str(out, " ");
    put_str(out, jsonpath_word(p->kind));
    put_str(out, " ");
    if (p->right != NULL) {
        put_operand(out, p, p->right);
        return;
    }
    json_put_string(out->text, p->text);
    if (p->flags[0] != '\0') {
        put_str(out, " flag ");
        json_put_string(out->text, bytes_str(p->flags));
    }
}

static void put_level(struct printer *out, uint32_t level)
{
    char s[16];

    if (level == JSONPATH_LEVEL_LAST) {
        put_str(out, "last");
        return;
    }
    (void)snprintf(s, sizeof s, "%u", level);
    put_str(out, s);
}

static void put_levels(struct printer *out, const struct jsonpath *p)
{
    put_str(out, "**");
    if (p->first == 0 && p->last == JSONPATH_LEVEL_LAST)
        return;
    put_str(out, "{");
    put_level(out, p->first);
    if (p->first != p->last) {
        put_str(out, " to ");
        put_level(out, p->last);
    }
    put_str(out, "}");
}

static void put_items(struct printer *out, const struct jsonpath *p)
{
    put_str(out, "[");
    for (size_t i = 0; i < p->n_items; i++) {
        put_str(out, i > 0 ? "," : "");
        put(out, p->items[i].from, false);
        if (p->items[i].to != NULL) {
            put_str(out, " to ");
            put(out, p->items[i].to, false);
        }
    }
    put_str(out, "]");
}

static void put_around(struct printer *out, const char *before, const struct jsonpath *of,
                       const char *after)
{
    put_str(out, before);
    put(out, of, false);
    put_str(out, after);
}

static void put_scalar(struct printer *out, const struct jsonpath *p)
{
    if (p->kind == JSONPATH_NULL) {
        put_str(out, "null");
    } else if (p->kind == JSONPATH_BOOL) {
        put_str(out, p->yes ? "true" : "false");
    } else if (p->kind == JSONPATH_NUMBER) {
        put_str(out, p->next != NULL ? "(" : ""); /* 1.type() would be a number with a point */
        buf_put(out->text, p->text.ptr, p->text.len);
        put_str(out, p->next != NULL ? ")" : "");
    } else {
        put_str(out, p->kind == JSONPATH_VARIABLE ? "$" : "");
        json_put_string(out->text, p->text);
    }
}

/* behind: another item stands before it. */
static void put_one(struct printer *out, const struct jsonpath *p, bool behind)
{
    switch ((int)p->kind) {
    case JSONPATH_ROOT:
        put_str(out, "$");
        return;
    case JSONPATH_CURRENT:
        put_str(out, "@");
        return;
    case JSONPATH_LAST:
        put_str(out, "last");
        return;
    case JSONPATH_NOT:
        put_around(out, "!(", p->left, ")");
        return;
    case JSONPATH_IS_UNKNOWN:
        put_around(out, "(", p->left, ") is unknown");
        return;
    case JSONPATH_EXISTS:
        put_around(out, "exists (", p->left, ")");
        return;
    case JSONPATH_FILTER:
        put_around(out, "?(", p->left, ")");
        return;
    case JSONPATH_KEY:
        put_str(out, behind ? "." : "");
        json_put_string(out->text, p->text);
        return;
    case JSONPATH_ANY_KEY:
        put_str(out, behind ? ".*" : "*");
        return;
    case JSONPATH_ANY_ITEM:
        put_str(out, "[*]");
        return;
    case JSONPATH_ITEMS:
        put_items(out, p);
        return;
    case JSONPATH_ANY_LEVEL:
        put_str(out, behind ? "." : "");
        put_levels(out, p);
        return;
    default:
        put_str(out, ".");
        put_str(out, jsonpath_word(p->kind));
        put_str(out, "(");
        if (p->kind == JSONPATH_DATETIME && p->yes)
            json_put_string(out->text, p->text);
        put_str(out, ")");
    }
}

static void put_step(struct printer *out, const struct jsonpath *p, bool behind, bool brackets)
{
    bool unary = p->kind == JSONPATH_PLUS || p->kind == JSONPATH_MINUS;
    bool binary = unary || (p->kind >= JSONPATH_ADD && p->kind <= JSONPATH_MOD) ||
                  (p->kind >= JSONPATH_EQUAL && p->kind <= JSONPATH_LIKE_REGEX) ||
                  p->kind == JSONPATH_AND || p->kind == JSONPATH_OR;

    if (p->next != NULL && (binary || p->kind == JSONPATH_NOT || p->kind == JSONPATH_IS_UNKNOWN)) {
        struct jsonpath alone = *p; /* its accessors apply to all of it */

        alone.next = NULL;
        put_around(out, "(", &alone, ")");
    } else if (binary) {
        put_str(out, brackets ? "(" : "");
        if (unary) {
            put_str(out, jsonpath_word(p->kind));
            put_operand(out, p, p->left);
        } else {
            put_binary(out, p);
        }
        put_str(out, brackets ? ")" : "");
    } else if (p->kind <= JSONPATH_VARIABLE) {
        put_scalar(out, p);
    } else {
        put_one(out, p, behind);
    }
}

/* A chain of accessors may be of any length, so it is walked in a loop. */
static void put(struct printer *out, const struct jsonpath *p, bool brackets)
{
    if (out->st == ST_OK)
        out->st = limit_stack(out->err);
    if (out->st != ST_OK)
        return;
    put_step(out, p, false, brackets);
    while ((p = p->next) != NULL)
        put_step(out, p, true, true);
}

enum status jsonpath_print(bool strict, const struct jsonpath *p, struct buf *out, struct err *err)
{
    struct printer printer = {out, ST_OK, err, 0};

    put_str(&printer, strict ? "strict " : "");
    put(&printer, p, true);
    return printer.st;
}
