#include "tools/meridian/branch.h"

bool branch_is_command(const char *name)
{
    return strcmp(name, "if") == 0 || strcmp(name, "elif") == 0 || strcmp(name, "else") == 0 ||
           strcmp(name, "endif") == 0;
}

bool branch_is_active(const struct branches *b)
{
    return b->n == 0 || b->open[b->n - 1].state == BRANCH_TAKEN;
}

void branch_discard(const struct branches *b, struct split *split)
{
    const struct branch *top = branch_is_active(b) ? NULL : &b->open[b->n - 1];

    if (top == NULL)
        return;
    if (split->text.len > top->text_len)
        split->text.len = top->text_len;
    split->paren_depth = top->paren_depth;
}

/* The next branch of an \if begins here. */
static const char *enter(struct branch *top, const char *condition, const struct split *split)
{
    bool holds = false;

    top->text_len = split->text.len;
    top->paren_depth = split->paren_depth;
    if (top->state != BRANCH_WAITING) {
        top->state = BRANCH_OVER;
        return NULL;
    }
    if (!vars_read_boolean(condition, &holds))
        return "the condition is neither true nor false";
    if (holds)
        top->state = BRANCH_TAKEN;
    return NULL;
}

const char *branch_command(struct branches *b, const char *name, const char *condition,
                           struct split *split)
{
    enum branch_state first = branch_is_active(b) ? BRANCH_WAITING : BRANCH_OVER;
    struct branch *top;

    branch_discard(b, split);
    if (strcmp(name, "if") == 0) {
        if (b->n == BRANCH_DEPTH_MAX)
            return "conditions are nested too deeply";
        b->open[b->n] = (struct branch){.state = first};
        return enter(&b->open[b->n++], condition, split);
    }
    if (b->n == 0)
        return "no matching \\if";
    top = &b->open[b->n - 1];
    if (strcmp(name, "endif") == 0) {
        b->n--;
        return NULL;
    }
    if (top->has_else)
        return "it cannot come after \\else";
    top->has_else = strcmp(name, "else") == 0;
    return enter(top, top->has_else ? "true" : condition, split);
}
