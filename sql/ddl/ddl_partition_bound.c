/* The bounds of partitions: their values, their conflicts, and the rows that they must fit. */
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/exec/exec_rules.h"
#include "sql/parse/ast_walk.h"
#include "sql/reject.h"
#include "sql/types/text_size.h"

/* A partition on its way into its parent. */
struct joining {
    struct change *c;
    const struct table *parent, *table;
    const struct partition_for *spec;
    struct partition member;
};

/* Values */

static enum status bad_bound(const struct joining *j, const char *message, struct err *err)
{
    return reject_at(err, j->spec->pos, SQLSTATE_INVALID_TABLE_DEFINITION, "%s", message);
}

static enum bound_kind kind_of(const struct expr *e)
{
    const char *word = e->kind == EXPR_COLUMN && e->column.n_names == 1 ? e->column.names[0] : "";

    return strcmp(word, "minvalue") == 0   ? BOUND_MINVALUE
           : strcmp(word, "maxvalue") == 0 ? BOUND_MAXVALUE
                                           : BOUND_VALUE;
}

/* The checks are not part of the statement, so they run as the table's owner. A bound stays valid
 * whatever becomes of its domain, so they are skipped in a restore, or if they run statements. */
static enum status check_domain(const struct joining *j, const struct column *key,
                                const struct datum *value, struct err *err)
{
    struct change *c = j->c;
    struct owner_env as_owner;
    const struct bind_options opts = {.catalog = c->named, .env = &as_owner.env, .mem = c->mem};
    const struct domain_rules *domain;
    struct table_rules rules = {.n_domains = 1};
    enum status st;

    if (key->domain == 0 || !ddl_checks_bodies(c) || schema_is_staged(c->catalog, j->table->schema))
        return ST_OK;
    owner_env_init(&as_owner, c->catalog, j->parent, c->env->env);
    const struct acting acting = owner_env_enter(&as_owner);
    TRY(bind_domain(&opts, key->domain, key->domain_items, &domain, err));
    rules.domains = &(struct row_domain){.domain = domain};
    if (!rules_run_statements(&rules))
        TRY(domain_check(domain, value, opts.env, opts.mem, err));
out:
    acting_end(acting);
    return st;
}

/* Every node decodes every bound while it reads the catalog, and all databases wait for that. A
 * number with a large exponent is small to store and slow to decode. */
static enum status check_size(const struct joining *j, const struct datum *value, struct err *err)
{
    enum { NUMERIC_BOUND_MAX = 1024 };
    enum sql_type type = type_is_array(value->type) ? type_item_of(value->type) : value->type;
    uint64_t size = 0;

    if ((type != TYPE_NUMERIC && type != TYPE_NUMRANGE && type != TYPE_NUMMULTIRANGE) ||
        value->null || schema_is_staged(j->c->catalog, j->table->schema) ||
        (text_size_add(value, NUMERIC_BOUND_MAX, &size, NULL) == ST_OK &&
         size <= NUMERIC_BOUND_MAX))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                   "a numeric partition bound can have at most %d characters", NUMERIC_BOUND_MAX);
}

static enum status evaluate(const struct joining *j, struct expr *e, size_t part,
                            struct bound_value *out, struct err *err)
{
    const struct table *t = j->parent;
    const struct column *key = &t->columns[table_column_of_id(t, t->partitioning->columns[part])];
    const struct bind_options opts = {
        .catalog = j->c->named, .env = j->c->env->env, .mem = j->c->mem};
    const struct eval ev = {.env = opts.env, .mem = opts.mem};
    bool is_range = t->partitioning->strategy == PARTITION_RANGE;
    struct bx *bound;
    enum status st;

    *out = (struct bound_value){is_range ? kind_of(e) : BOUND_VALUE, datum_null(key->type)};
    if (out->kind != BOUND_VALUE)
        return ST_OK;
    if (expr_names_column(e, NULL)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot use column reference in partition bound expression");
        return err_hint(err, "Write a constant.");
    }
    TRY(bind_value(&opts, e, key->type, key->typmod, &bound, err));
    TRY(bx_eval(bound, &ev, &out->value, err));
    out->value.type = key->type;
    TRY(check_size(j, &out->value, err));
    TRY(check_domain(j, key, &out->value, err));
    if (is_range && out->value.null)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "cannot specify NULL in range bound");
out:
    return st;
}

static enum status evaluate_end(const struct joining *j, const struct expr_list *list,
                                struct bound_value *out, struct err *err)
{
    enum status st = ST_OK;

    if (list->n != j->parent->partitioning->n_columns)
        return bad_bound(j, "FROM and TO must specify exactly one value per partitioning column",
                         err);
    for (size_t i = 0; i < list->n; i++) {
        const char *word = i > 0 && out[i - 1].kind == BOUND_MINVALUE ? "MINVALUE" : "MAXVALUE";

        TRY(evaluate(j, list->items[i], i, &out[i], err));
        if (i > 0 && out[i - 1].kind != BOUND_VALUE && out[i].kind != out[i - 1].kind)
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "every bound following %s must also be %s", word, word);
    }
out:
    return st;
}

static bool is_listed(const struct bound_value *values, size_t n, const struct datum *v)
{
    for (size_t i = 0; i < n; i++) {
        if (values[i].value.null ? v->null : !v->null && datum_cmp(&values[i].value, v) == 0)
            return true;
    }
    return false;
}

static enum status evaluate_values(struct joining *j, struct err *err)
{
    const struct partition_for *spec = j->spec;
    struct bound_value *values =
        arena_zalloc(j->c->mem, (spec->values.n + spec->to.n) * sizeof *values);
    size_t n = 0;
    enum status st = ST_OK;

    j->member.values = values;
    if (spec->strategy == PARTITION_RANGE) {
        j->member.n_values = spec->values.n + spec->to.n;
        TRY(evaluate_end(j, &spec->values, values, err));
        return evaluate_end(j, &spec->to, values + spec->values.n, err);
    }
    if (spec->values.n > PARTITION_VALUES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a list partition can have at most %d values", PARTITION_VALUES_MAX);
    for (size_t i = 0; i < spec->values.n; i++) {
        TRY(evaluate(j, spec->values.items[i], 0, &values[n], err));
        n += !is_listed(values, n, &values[n].value);
    }
    j->member.n_values = n;
out:
    return st;
}

static enum status evaluate_bound(struct joining *j, struct err *err)
{
    const struct partition_for *spec = j->spec;
    enum partition_strategy strategy = j->parent->partitioning->strategy;

    j->member = (struct partition){.table = j->table->id, .is_default = spec->is_default};
    if (spec->is_default && strategy == PARTITION_HASH)
        return bad_bound(j, "a hash-partitioned table may not have a default partition", err);
    if (spec->is_default)
        return ST_OK;
    if (spec->strategy != strategy)
        return bad_bound(j, "the bound does not match the strategy of the partitioned table", err);
    if (strategy != PARTITION_HASH)
        return evaluate_values(j, err);
    if (spec->remainder >= spec->modulus)
        return bad_bound(j, "remainder for hash partition must be less than modulus", err);
    j->member.modulus = (uint32_t)spec->modulus;
    j->member.remainder = (uint32_t)spec->remainder;
    return ST_OK;
}

/* Conflicts */

static enum status conflict(const struct joining *j, const struct partition *other, struct err *err)
{
    return reject_at(err, j->spec->pos, SQLSTATE_INVALID_OBJECT_DEFINITION,
                     other->is_default
                         ? "partition \"%s\" conflicts with existing default partition \"%s\""
                         : "partition \"%s\" would overlap partition \"%s\"",
                     j->table->name, catalog_table_by_id(j->c->catalog, other->table)->name);
}

static enum status check_moduli(const struct joining *j, struct err *err)
{
    const struct partitioning *p = j->parent->partitioning;
    const struct partition *own = &j->member, *overlapped = NULL;

    for (const struct partition *x = p->items; x < p->items + p->n; x++) {
        uint32_t smaller = x->modulus < own->modulus ? x->modulus : own->modulus;

        if (x->modulus % smaller != 0 || own->modulus % smaller != 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                           "every hash partition modulus must be a factor of the next larger "
                           "modulus");
        if (overlapped == NULL && x->remainder % smaller == own->remainder % smaller)
            overlapped = x;
    }
    return overlapped != NULL ? conflict(j, overlapped, err) : ST_OK;
}

static enum status check_conflicts(const struct joining *j, struct err *err)
{
    const struct partitioning *p = j->parent->partitioning;
    const struct partitioning *alone = partitioning_with(p, &j->member, 1, j->c->mem);

    if (j->member.is_default && partitioning_default(p) != NULL)
        return conflict(j, partitioning_default(p), err);
    if (p->strategy == PARTITION_HASH)
        return check_moduli(j, err);
    for (const struct partition_slice *s = alone->slices; s < alone->slices + alone->n_slices;
         s++) {
        size_t at = partitioning_seek(p, s->low);

        if (bytes_cmp(s->low, s->high) >= 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                           "empty range bound specified for partition \"%s\"", j->table->name);
        if (at < p->n_slices && bytes_cmp(p->slices[at].low, s->high) < 0)
            return conflict(j, &p->items[p->slices[at].partition], err);
    }
    return ST_OK;
}

/* Rows */

static enum status misfit(const struct joining *j, const struct table *t, uint32_t member,
                          struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                  member == j->table->id
                      ? "partition constraint of relation \"%s\" is violated by some row"
                      : "updated partition constraint for default partition \"%s\" would be "
                        "violated by some row",
                  t->name);
    return err_table(err, t->schema_name, t->name, NULL, NULL);
}

static enum status try_bounds(void *rules, struct datum *row, struct datum *out, struct arena *mem,
                              struct err *err)
{
    struct rules_env e = *(const struct rules_env *)rules;
    bool fits;
    enum status st;

    (void)out;
    e.mem = mem;
    st = rules_fit_partition(&e, row, &fits, err);
    if (st != ST_OK || fits)
        return st;
    return err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION, "violates the partition constraint");
}

/* j->parent has the new partition by now. The rows stay locked until the commit. */
static enum status check_rows(const struct joining *j, const struct table *t, uint32_t member,
                              struct err *err)
{
    struct change *c = j->c;
    struct owner_env as_owner;
    const struct bind_options opts = {.catalog = c->catalog, .env = &as_owner.env, .mem = c->mem};
    struct datum *row = arena_alloc(c->mem, t->n_columns * sizeof *row);
    bool *all = memset(arena_alloc(c->mem, t->n_columns), true, t->n_columns), fits = true;
    struct partition_rule rule = {.member = member};
    struct arena row_mem;
    struct rules_env e = {t, &(struct table_rules){.partition = &rule}, opts.env, &row_mem};
    struct guest *guest = NULL;
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    arena_init(&row_mem, c->env->memory);
    owner_env_init(&as_owner, c->catalog, j->parent, c->env->env);
    const struct acting acting = owner_env_enter(&as_owner);
    TRY(bind_partition_key(&opts, j->parent, t, &rule.key, err));
    TRY(bind_partition_rule(&opts, j->parent, t, &rule.above, err));
    TRY(ddl_open_guest(c, j->parent, e.rules, opts.env, &guest, err));
    if (guest != NULL)
        guest_serve(guest, &as_owner.env);
    TRY(ddl_open_rows(c, t, TABLE_EXCLUSIVE, &scan, err));
    if (c->env->dry_run != NULL) {
        const struct row_pass pass = {t, ROWS_VALIDATED, .convert = try_bounds, .arg = &e};

        st = dry_run_pass(c, &pass, err);
        goto out;
    }
    while (fits && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        arena_reset(&row_mem);
        TRY(row_decode(t, &t->indexes[0], key, value, all, row, &row_mem, err));
        TRY(rules_fit_partition(&e, row, &fits, err));
    }
    st = !fits ? misfit(j, t, member, err) : st == ST_NOTFOUND ? ST_OK : st;
out:
    acting_end(acting);
    txn_scan_close(scan);
    guest_close(guest);
    arena_fini(&row_mem);
    return st;
}

/* PT3: `t` is the partition `member` of j->parent, or lies below it. Writers that began under its
 * old constraint cannot commit after the new version. */
static enum status tighten(const struct joining *j, const struct table *t, uint32_t member,
                           struct err *err)
{
    struct table *copy = table_copy(j->c, t, 0);
    enum status st = ST_OK;

    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++)
        TRY(tighten(j, ddl_member(j->c, t, i), member, err));
    if (t->partitioning == NULL)
        TRY(check_rows(j, t, member, err));
    copy->n_bound_changes++;
    if (t->id == member)
        copy->partition_of = j->parent->id;
    TRY(put_table(j->c, copy, err));
out:
    return st;
}

/* Members */

/* Returns the number of levels of partitioned tables from `t` down. */
static size_t height_of(const struct change *c, const struct table *t)
{
    size_t below = 0;

    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        size_t height = height_of(c, ddl_member(c, t, i));

        below = height > below ? height : below;
    }
    return below + (t->partitioning != NULL);
}

static enum status check_limits(const struct joining *j, struct err *err)
{
    size_t levels = height_of(j->c, j->table);

    for (const struct table *t = j->parent; t != NULL; t = partition_parent(j->c->catalog, t))
        levels++;
    if (j->parent->partitioning->n < PARTITIONS_MAX && levels <= PARTITION_LEVELS_MAX)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                   "a table can have at most %d partitions, nested at most %d levels deep",
                   PARTITIONS_MAX, PARTITION_LEVELS_MAX);
}

enum status ddl_add_member(struct change *c, const struct table *parent, const struct table *t,
                           const struct partition_for *bound, struct err *err)
{
    struct joining j = {.c = c, .parent = ddl_latest(c, parent), .table = t, .spec = bound};
    const struct partitioning *p = j.parent->partitioning;
    struct partition *items = arena_alloc(c->mem, (p->n + 1) * sizeof *items);
    struct table *copy = table_copy(c, j.parent, 0);
    enum status st;

    TRY(check_limits(&j, err));
    TRY(evaluate_bound(&j, err));
    TRY(check_conflicts(&j, err));
    memcpy(items, p->items, p->n * sizeof *items);
    items[p->n] = j.member;
    copy->partitioning = partitioning_with(p, items, p->n + 1, c->mem);
    TRY(ddl_claim_table(c, parent, err));
    if (partitioning_default(p) != NULL) {
        const struct table *rest = ddl_member(c, j.parent, p->n - 1);

        j.parent = copy;
        TRY(tighten(&j, rest, rest->id, err));
    }
    j.parent = copy;
    if (catalog_table_by_id(c->catalog, t->id) != NULL)
        TRY(tighten(&j, t, t->id, err));
    TRY(put_table(c, copy, err));
out:
    return st;
}

enum status ddl_remove_member(struct change *c, const struct table *t, struct err *err)
{
    const struct table *parent = ddl_latest(c, partition_parent(c->catalog, t));
    const struct partitioning *p;
    struct partition *items;
    struct table *copy;
    size_t n = 0;

    if (parent == NULL)
        return ST_OK;
    p = parent->partitioning;
    items = arena_alloc(c->mem, p->n * sizeof *items);
    for (size_t i = 0; i < p->n; i++) {
        if (p->items[i].table != t->id)
            items[n++] = p->items[i];
    }
    copy = table_copy(c, parent, 0);
    copy->partitioning = partitioning_with(p, items, n, c->mem);
    return put_table(c, copy, err);
}
