/* Takes changes of settings back: at a savepoint, after a call, and when a transaction ends. */
#include "base/array.h"
#include "sql/settings/settings_int.h"

static void free_texts(struct value *v)
{
    free(v->now);
    free(v->after_commit);
    free(v->after_rollback);
}

/* Since the last mark once is enough. */
void settings_save(struct settings *s, int i)
{
    const struct value *v = &s->values[i];
    struct saved *to;

    for (size_t k = s->last_mark; k < s->n_saved; k++) {
        if (s->saved[k].i == i)
            return;
    }
    s->saved = array_reserve(s->saved, &s->cap_saved, s->n_saved + 1, sizeof *s->saved);
    to = &s->saved[s->n_saved++];
    *to = (struct saved){.i = i};
    put(&to->was.now, v->now);
    put(&to->was.after_commit, v->after_commit);
    put(&to->was.after_rollback, v->after_rollback);
    s->saved_bytes += value_bytes(&to->was);
}

void settings_forget_saved(struct settings *s)
{
    while (s->n_saved > 0)
        free_texts(&s->saved[--s->n_saved].was);
    s->saved_bytes = 0;
    s->marked = false;
    s->last_mark = 0;
}

size_t settings_mark(struct settings *s)
{
    s->marked = true;
    s->last_mark = s->n_saved;
    return s->last_mark;
}

void settings_go_back(struct settings *s, size_t mark)
{
    while (s->n_saved > mark) {
        struct saved *from = &s->saved[--s->n_saved];
        struct value *v = from->i >= 0 ? &s->values[from->i] : NULL;
        bool same;

        s->saved_bytes -= value_bytes(&from->was);
        if (v == NULL) {
            free_texts(&from->was);
            continue;
        }
        same = strcmp(v->now, from->was.now) == 0;
        s->version++;
        free_texts(v);
        v->now = from->was.now;
        v->after_commit = from->was.after_commit;
        v->after_rollback = from->was.after_rollback;
        if (!same)
            settings_refresh(s, from->i);
    }
    s->last_mark = mark;
}

void settings_release(struct settings *s, size_t outer)
{
    size_t n = outer;

    /* Only the oldest saved value of each setting since `outer` can still be restored. */
    for (size_t k = outer; k < s->n_saved; k++) {
        struct saved *entry = &s->saved[k];
        bool is_first = true;

        for (size_t before = outer; before < n; before++)
            is_first &= s->saved[before].i != entry->i;
        if (is_first) {
            s->saved[n++] = *entry;
            continue;
        }
        s->saved_bytes -= value_bytes(&entry->was);
        free_texts(&entry->was);
    }
    s->n_saved = n;
    s->last_mark = outer;
}

static size_t override_bytes(const struct setting_override *o)
{
    return length(o->now) + length(o->after_commit) + length(o->after_rollback);
}

enum status settings_override(struct settings *s, const char *name, const char *value,
                              struct setting_override *out, struct err *err)
{
    struct value *v;
    /* Outside a transaction a local value is only checked, and a custom setting is created. */
    enum status st = settings_set(s, name, value, true, false, err);

    if (st != ST_OK)
        return st;
    *out = (struct setting_override){.i = settings_find(s, name)};
    v = &s->values[out->i];
    put(&out->now, v->now);
    put(&out->after_commit, v->after_commit);
    put(&out->after_rollback, v->after_rollback);
    s->overridden_bytes += override_bytes(out);
    st = settings_set(s, name, value, true, true, err);
    if (st != ST_OK)
        settings_end_override(s, out, false);
    return st;
}

void settings_end_override(struct settings *s, struct setting_override *o, bool keep_set)
{
    struct value *v = &s->values[o->i];

    if (!keep_set || v->after_commit != NULL) {
        put(&v->now, o->now);
        put(&v->after_commit, o->after_commit);
        put(&v->after_rollback, o->after_rollback);
        settings_refresh(s, o->i);
    }
    s->overridden_bytes -= override_bytes(o);
    free(o->now);
    free(o->after_commit);
    free(o->after_rollback);
}

size_t settings_count_custom(const struct settings *s)
{
    return s->n_custom;
}

void settings_keep_custom(struct settings *s, size_t n)
{
    if (s->n_custom <= n)
        return;
    while (s->n_custom > n) {
        struct value *v = &s->values[count_values(s) - 1];

        free_texts(v);
        free(v->at_start);
        *v = (struct value){0};
        free(s->custom_names[--s->n_custom]);
    }
    /* The entries stay, because marks are positions among them. */
    for (size_t k = 0; k < s->n_saved; k++) {
        if (s->saved[k].i >= count_values(s))
            s->saved[k].i = -1;
    }
    s->version++;
}

void settings_end_txn(struct settings *s, bool committed)
{
    for (int i = 0; s->any_in_txn && i < count_values(s); i++) {
        struct value *v = &s->values[i];
        const char *back = committed ? v->after_commit : v->after_rollback;

        if (back != NULL) {
            put(&v->now, back);
            settings_refresh(s, i);
        }
        if (v->after_commit != NULL)
            put(&v->after_commit, NULL);
        if (v->after_rollback != NULL)
            put(&v->after_rollback, NULL);
    }
    s->any_in_txn = false;
    if (s->marked)
        settings_forget_saved(s);
    if (s->charge.bytes > MEMORY_POOL_EXEMPT)
        memory_charge_set(&s->charge, settings_bytes(s));
}
