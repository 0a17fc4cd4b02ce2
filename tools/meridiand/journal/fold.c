#include "tools/meridiand/journal/fold.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/text.h"

enum { COLUMNS_MAX = 64, FIRST_CHAINS = 64 };

/* Null is a NULL text or a negative number. */
union cell {
    const char *text;
    int64_t number;
};

struct group {
    struct group *next; /* in its chain */
    uint64_t hash;
    union cell cells[];
};

struct fold {
    const struct history_table *table;
    int64_t step_us;
    size_t bytes_max;
    bool has_dropped;
    struct arena mem;
    struct {
        ARRAY_OF(struct group *)
    } groups;
    struct group **chains;
    size_t n_chains; /* a power of two */
};

struct fold *fold_new(const struct history_table *table, int64_t step_us, size_t bytes_max)
{
    struct fold *f = xcalloc(1, sizeof *f);

    ASSERT(table->view.n_columns <= COLUMNS_MAX);
    ASSERT(step_us > 0);
    *f = (struct fold){
        .table = table, .step_us = step_us, .bytes_max = bytes_max, .n_chains = FIRST_CHAINS};
    f->chains = xcalloc(f->n_chains, sizeof *f->chains);
    arena_init(&f->mem, 0);
    return f;
}

void fold_free(struct fold *f)
{
    ARRAY_FINI(&f->groups);
    free(f->chains);
    arena_fini(&f->mem);
    free(f);
}

static bool is_text(const struct fold *f, size_t column)
{
    return f->table->view.columns[column].type == TYPE_TEXT;
}

static bool is_key(const struct fold *f, size_t column)
{
    return f->table->rules[column] == RULE_KEY || f->table->rules[column] == RULE_STEP;
}

/* Returns the hash of the keys. */
static uint64_t parse_row(const struct fold *f, const char *const *row, union cell *out)
{
    uint64_t hash = 0;

    for (size_t i = 0; i < f->table->view.n_columns; i++) {
        if (is_text(f, i)) {
            out[i].text = row[i];
            for (const char *c = row[i]; is_key(f, i) && c != NULL && *c != '\0'; c++)
                hash = hash_add(hash, (uint8_t)*c);
            continue;
        }
        out[i].number = row[i] != NULL ? strtoll(row[i], NULL, 10) : -1;
        if (f->table->rules[i] == RULE_STEP && out[i].number > 0 &&
            out[i].number < INT64_MAX - f->step_us)
            out[i].number = (out[i].number + f->step_us - 1) / f->step_us * f->step_us;
        if (is_key(f, i))
            hash = hash_add(hash, (uint64_t)out[i].number);
    }
    return hash;
}

static bool has_same_keys(const struct fold *f, const union cell *a, const union cell *b)
{
    for (size_t i = 0; i < f->table->view.n_columns; i++)
        if (is_key(f, i) &&
            !(is_text(f, i) ? same_text(a[i].text, b[i].text) : a[i].number == b[i].number))
            return false;
    return true;
}

static int64_t combine(enum history_rule rule, int64_t a, int64_t b)
{
    if (a < 0 || b < 0)
        return a < 0 ? b : a;
    switch (rule) {
    case RULE_SUM:
        return a > INT64_MAX - b ? INT64_MAX : a + b;
    case RULE_MIN:
        return a < b ? a : b;
    case RULE_MAX:
        return a > b ? a : b;
    case RULE_KEY:
    case RULE_STEP:
    case RULE_LAST:
        break;
    }
    return b;
}

static void merge(struct fold *f, union cell *into, const union cell *row)
{
    for (size_t i = 0; i < f->table->view.n_columns; i++) {
        if (!is_text(f, i))
            into[i].number = combine(f->table->rules[i], into[i].number, row[i].number);
        else if (row[i].text != NULL && !same_text(into[i].text, row[i].text) &&
                 f->mem.used < f->bytes_max)
            into[i].text = arena_strdup(&f->mem, row[i].text);
    }
}

static void link_group(struct fold *f, struct group *g)
{
    struct group **chain = &f->chains[g->hash & (f->n_chains - 1)];

    g->next = *chain;
    *chain = g;
}

static void insert(struct fold *f, uint64_t hash, const union cell *row)
{
    size_t n = f->table->view.n_columns;
    struct group *g = arena_alloc(&f->mem, sizeof *g + n * sizeof *row);

    g->hash = hash;
    for (size_t i = 0; i < n; i++) {
        g->cells[i] = row[i];
        if (is_text(f, i) && row[i].text != NULL)
            g->cells[i].text = arena_strdup(&f->mem, row[i].text);
    }
    if (f->groups.n == f->n_chains) {
        free(f->chains);
        f->n_chains *= 2;
        f->chains = xcalloc(f->n_chains, sizeof *f->chains);
        for (size_t i = 0; i < f->groups.n; i++)
            link_group(f, f->groups.items[i]);
    }
    link_group(f, g);
    *ARRAY_PUSH(&f->groups) = g;
}

void fold_add(struct fold *f, const char *const *row)
{
    union cell cells[COLUMNS_MAX] = {0};
    uint64_t hash = parse_row(f, row, cells);
    struct group *g = f->chains[hash & (f->n_chains - 1)];

    while (g != NULL && (g->hash != hash || !has_same_keys(f, g->cells, cells)))
        g = g->next;
    if (g != NULL)
        merge(f, g->cells, cells);
    else if (f->mem.used < f->bytes_max)
        insert(f, hash, cells);
    else
        f->has_dropped = true;
}

size_t fold_bytes(const struct fold *f)
{
    return f->mem.used;
}

bool fold_has_dropped(const struct fold *f)
{
    return f->has_dropped;
}

void fold_rows(const struct fold *f, struct text_rows *out)
{
    ASSERT(out->width == f->table->view.n_columns);
    for (size_t g = 0; g < f->groups.n; g++) {
        const union cell *cells = f->groups.items[g]->cells;

        for (size_t i = 0; i < out->width; i++) {
            if (is_text(f, i))
                text_rows_put_text(out, cells[i].text);
            else
                text_rows_put_number(out, cells[i].number);
        }
    }
}
