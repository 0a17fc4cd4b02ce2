#include "sql/exec/exec_rules.h"

#include <string.h>

#include "sql/bind/index_env.h"
#include "sql/bind/load_usage.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec.h"
#include "sql/expr/author.h"
#include "sql/types/current_value.h"
#include "sql/types/datum_same.h"
#include "sql/types/utf8.h"

enum { SHOWN_VALUE_MAX = 64 };

static void append(char *out, size_t size, const char *text, size_t len)
{
    size_t at = strlen(out);

    if (at + len + 1 > size)
        len = utf8_clip(bytes_of(text, len), size - at - 1);
    memcpy(out + at, text, len);
    out[at + len] = 0;
}

void shown_text(char *out, size_t size, const char *text)
{
    append(out, size, text, strlen(text));
}

void shown_datum(char *out, size_t size, const struct func_env *env, const struct datum *v,
                 size_t max)
{
    struct arena mem;
    struct bytes text;
    size_t len;

    arena_init(&mem, 0);
    text = v->null ? bytes_str("null") : datum_display(v, env, &mem);
    len = text.len < max ? text.len : max;
    while (len < text.len && len > 0 && (text.ptr[len] & 0xc0) == 0x80)
        len--; /* no half characters */
    append(out, size, (const char *)text.ptr, len);
    if (len < text.len)
        shown_text(out, size, "...");
    arena_fini(&mem);
}

__attribute__((noinline)) enum status rules_failing_row(const struct rules_env *e,
                                                        const struct datum *row, struct err *err)
{
    const struct table *t = e->table;
    char shown[SHOWN_KEY_MAX] = "(";
    const char *before = "";

    if (!rights_error_shows_rows(e->env, t))
        return ST_REJECT;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden)
            continue;
        shown_text(shown, sizeof shown - 1, before);
        shown_datum(shown, sizeof shown - 1, e->env, &row[i], SHOWN_VALUE_MAX);
        before = ", ";
    }
    shown_text(shown, sizeof shown, ")");
    return err != NULL ? err_detail(err, "Failing row contains %s.", shown) : ST_REJECT;
}

enum status rule_holds(const struct rules_env *e, const struct bx *cond, const struct datum *row,
                       bool *out, struct err *err)
{
    struct frame frame = {.slots = (struct datum *)(uintptr_t)row}; /* only looked at */
    struct eval ev = {.frame = &frame, .env = e->env, .mem = e->mem};
    struct datum v;
    enum status st = bx_eval(cond, &ev, &v, err);

    if (st == ST_OK)
        *out = v.null || v.b;
    return st;
}

static bool is_needed(const struct table *t, const struct row_value *v, const struct datum *row)
{
    for (uint64_t rest = v->guards; rest != 0; rest &= rest - 1) {
        if (index_takes(&t->indexes[__builtin_ctzll(rest)], row))
            return true;
    }
    return v->guards == 0;
}

/* Makes scope->env a copy of `env` in which `owner` acts, until author_leave(). */
static void enter_owner(struct author_scope *scope, const struct func_env *env,
                        const struct func_user *owner)
{
    scope->user = *owner;
    scope->user.session = env->user->session;
    scope->user.superuser_name = env->user->superuser_name;
    scope->user.on_behalf = env->user;
    scope->env = *env;
    scope->env.user = &scope->user;
    scope->acting = acting_begin(env, &scope->user);
}

static void hint_at_grants(struct err *err)
{
    if (err != NULL && strcmp(err->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0)
        (void)err_hint(err, "A load runs a table's code as its owner. Load --section=pre-data, "
                            "grant the privilege, and load the rest.");
}

/* A domain's check, or a function that is declared immutable, may still have effects. It must not
 * get the privileges of a role that merely deletes a row or alters the table. */
static enum status eval_as_owner(const struct row_value *v, struct eval ev, struct datum *out,
                                 struct err *err)
{
    struct author_scope scope;
    enum status st;

    enter_owner(&scope, ev.env, v->owner);
    ev.env = &scope.env;
    st = bx_eval_typed(v->value, &ev, out, err);
    author_leave(&scope);
    if (st == ST_REJECT && acting_lender(&scope.env) != 0 && dump_is_reading(&scope.env))
        hint_at_grants(err);
    return st;
}

enum status rules_value(const struct table *t, const struct row_value *v, const struct eval *ev,
                        struct datum *row, struct err *err)
{
    const struct column *c = &t->columns[v->column];
    struct func_env env = *ev->env;
    struct eval plain = *ev;
    struct index_env of_index;

    if (!is_needed(t, v, row)) {
        row[v->column] = datum_null(v->value->type);
        return ST_OK;
    }
    if (c->generated_sql == NULL)
        env.style = index_style_of(t, c);
    if (c->generated_sql == NULL && c->id != t->rewrite.converted)
        index_env_enter(&env, &of_index);
    if (c->zone != NULL)
        env.zone = c->zone;
    plain.env = &env;
    if (env.user != NULL && env.user->role != v->owner->role)
        return eval_as_owner(v, plain, &row[v->column], err);
    return bx_eval_typed(v->value, &plain, &row[v->column], err);
}

static enum status fill_in(const struct rules_env *e, const struct row_value *values, size_t n,
                           struct datum *row, struct err *err)
{
    struct frame frame = {.slots = row};
    struct eval ev = {.frame = &frame, .env = e->env, .mem = e->mem};

    for (size_t i = 0; i < n; i++) {
        enum status st = rules_value(e->table, &values[i], &ev, row, err);

        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

enum status rules_compute(const struct rules_env *e, struct datum *row, struct err *err)
{
    return fill_in(e, e->rules->computed, e->rules->n_computed, row, err);
}

enum status rules_generate(const struct rules_env *e, struct datum *row, struct err *err)
{
    return fill_in(e, e->rules->generated, e->rules->n_generated, row, err);
}

/* A row that its table refuses is refused for that, whatever its indexes would say. */
static enum status compute_new(const struct rules_env *e, struct datum *row, struct err *err)
{
    struct err why;
    enum status st;

    err_clear(&why);
    st = rules_compute(e, row, &why);
    if (st != ST_REJECT)
        return st;
    st = rules_check(e, row, err);
    if (st == ST_OK && err != NULL)
        *err = why;
    return ST_REJECT;
}

enum status rules_complete(const struct rules_env *e, struct datum *row, struct err *err)
{
    enum status st = rules_generate(e, row, err);

    return st == ST_OK && e->rules->n_computed > 0 ? compute_new(e, row, err) : st;
}

bool rules_is_set(const void *values, uint16_t column)
{
    return ((struct bx *const *)values)[column] != NULL;
}

enum status rules_complete_update(const struct rules_env *e,
                                  bool (*is_assigned)(const void *arg, uint16_t column),
                                  const void *arg, struct datum *row, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < e->rules->n_generated; i++) {
        const struct row_value *v = &e->rules->generated[i];
        size_t k = 0;

        while (k < v->n_inputs && !is_assigned(arg, v->inputs[k]))
            k++;
        if (k < v->n_inputs)
            st = fill_in(e, v, 1, row, err);
    }
    return st == ST_OK && e->rules->n_computed > 0 ? compute_new(e, row, err) : st;
}

enum status rules_redo(const struct rules_env *e, struct datum *row, struct err *err)
{
    enum status st = rules_complete(e, row, err);

    return st == ST_OK && e->rules->partition != NULL ? rules_check_partition(e, row, err) : st;
}

/* Would NULL in this column make the row conflict with others in one of the arbiters? */
static bool null_may_conflict(const struct table *t, uint16_t column, uint64_t arbiters)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if ((arbiters == 0 || (arbiters >> i & 1) != 0) && ix->nulls_same &&
            index_has_part(ix, column))
            return true;
    }
    return false;
}

enum status rules_complete_proposed(const struct rules_env *e, uint64_t arbiters, struct datum *row,
                                    bool *io_incomplete, struct err *err)
{
    enum status st = rules_generate(e, row, err);

    for (size_t i = 0; st == ST_OK && i < e->rules->n_computed; i++) {
        const struct row_value *v = &e->rules->computed[i];
        struct err why;

        st = fill_in(e, v, 1, row, &why);
        if (st == ST_REJECT && !null_may_conflict(e->table, v->column, arbiters) &&
            strcmp(why.sqlstate, SQLSTATE_QUERY_CANCELED) != 0) {
            row[v->column] = datum_null(v->value->type);
            *io_incomplete = true;
            st = ST_OK;
        } else if (st != ST_OK && err != NULL) {
            *err = why;
        }
    }
    return st;
}

static enum status check_not_null(const struct rules_env *e, const struct datum *row,
                                  struct err *err)
{
    const struct table *t = e->table;

    for (size_t c = 0; c < t->n_columns; c++) {
        if (!row[c].null || !(t->columns[c].not_null || t->columns[c].no_new_null))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_NOT_NULL_VIOLATION,
                      "null value in column \"%s\" of relation \"%s\" violates not-null constraint",
                      t->columns[c].name, t->name);
        (void)err_table(err, t->schema_name, t->name, t->columns[c].name, NULL);
        return rules_failing_row(e, row, err);
    }
    return ST_OK;
}

/* Returns whether it is SET c = c. */
static bool keeps_value(const struct dml *update, size_t column)
{
    const struct bx *value = update->values[column];

    return value->kind == BX_VAR && value->var.level == 0 &&
           value->var.slot == update->query->rtes[0]->slot + column;
}

static bool may_assign(const struct dml *update, size_t column)
{
    if (update->table->columns[column].generated_sql != NULL)
        return true;
    if (update->kind == DML_UPDATE)
        return update->values[column] != NULL && !keeps_value(update, column);
    if (update->kind == DML_INSERT)
        return update->conflict_values[column] != NULL;
    for (size_t i = 0; i < update->n_actions; i++)
        if (update->actions[i].act == MERGE_UPDATE && update->actions[i].values[column] != NULL)
            return true;
    return false;
}

/* A dump grants privileges last, so a check may lack one that it had when the row was written. The
 * load then takes the row on trust instead of losing the table. */
static bool passes_over(const struct rules_env *e, const struct err *why)
{
    struct load_checker *checker = e->rules->checker;
    const struct func_catalog *session = e->env->catalog;

    if (strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0)
        return false;
    if (!checker->has_warned)
        session->warn(session->arg,
                      arena_printf(e->mem, "rows of table \"%s\" are loaded without a check: %s",
                                   e->table->name, why->msg));
    checker->has_warned = true;
    return true;
}

static uint64_t count_writers(const struct func_env *env)
{
    return env->runs != NULL ? env->runs->n_writers : 0;
}

/* Evaluates a domain, or else the condition of a check, as the rules' checker. A check that has
 * begun to write is never passed over, because its work would stay half done. */
static __attribute__((noinline)) enum status
test_as_checker(const struct rules_env *e, const struct row_domain *d, const struct bx *cond,
                const struct datum *row, bool *out_holds, struct err *err)
{
    struct author_scope scope;
    const struct rules_env own = {e->table, e->rules, &scope.env, e->mem};
    const uint64_t n_writers = count_writers(e->env);
    struct err why;
    enum status st;

    *out_holds = true;
    err_clear(&why);
    enter_owner(&scope, e->env, &e->rules->checker->owner);
    st = d != NULL ? domain_check(d->domain, &row[d->column], own.env, own.mem, &why)
                   : rule_holds(&own, cond, row, out_holds, &why);
    author_leave(&scope);
    if (st == ST_OK ||
        (st == ST_REJECT && count_writers(e->env) == n_writers && passes_over(e, &why)))
        return ST_OK;
    hint_at_grants(&why);
    if (err != NULL)
        *err = why;
    return st;
}

static bool is_unchanged(const struct datum *old, const struct datum *fresh)
{
    return datum_is_same(old, fresh) && (old->null || !datum_is_respelled(old, fresh));
}

enum status rules_check_assigned(const struct rules_env *e, const struct dml *update,
                                 const struct datum *old, const struct datum *row, struct err *err)
{
    for (size_t i = 0; i < e->rules->n_domains; i++) {
        const struct row_domain *d = &e->rules->domains[i];
        enum status st;

        if (update != NULL ? !may_assign(update, d->column)
                           : old != NULL && is_unchanged(&old[d->column], &row[d->column]))
            continue;
        st = e->rules->checker != NULL
                 ? test_as_checker(e, d, NULL, row, &(bool){true}, err)
                 : domain_check(d->domain, &row[d->column], e->env, e->mem, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

enum status rules_check_domains(const struct rules_env *e, const struct datum *row, struct err *err)
{
    return rules_check_assigned(e, NULL, NULL, row, err);
}

enum status rules_route(const struct rules_env *e, const struct partition_key *key,
                        const struct datum *row, struct datum *out_key,
                        const struct partition **out, struct err *err)
{
    const struct partitioning *p = key->table->partitioning;
    struct frame frame = {.slots = (struct datum *)(uintptr_t)row}; /* only read */
    struct func_env env = *e->env;
    struct eval ev = {.frame = &frame, .env = &env, .mem = e->mem};
    struct buf code = {0};
    enum status st = ST_OK;

    env.style = NULL;
    for (size_t i = 0; i < p->n_columns; i++)
        TRY(bx_eval(key->values[i], &ev, &out_key[i], err));
    *out = partitioning_route(p, out_key, &code);
    buf_fini(&code);
out:
    return st;
}

enum status rules_fit_partition(const struct rules_env *e, const struct datum *row, bool *out,
                                struct err *err)
{
    struct datum key[CATALOG_KEY_PARTS_MAX];
    const struct partition *member;
    enum status st = ST_OK;

    *out = true;
    for (const struct partition_rule *r = e->rules->partition; *out && r != NULL; r = r->above) {
        TRY(rules_route(e, &r->key, row, key, &member, err));
        *out = member != NULL && member->table == r->member;
    }
out:
    return st;
}

enum status rules_check_partition(const struct rules_env *e, const struct datum *row,
                                  struct err *err)
{
    bool fits;
    enum status st = rules_fit_partition(e, row, &fits, err);

    return st != ST_OK || fits ? st : rules_outside_partition(e, row, err);
}

enum status rules_outside_partition(const struct rules_env *e, const struct datum *row,
                                    struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                  "new row for relation \"%s\" violates partition constraint", e->table->name);
    (void)err_table(err, e->table->schema_name, e->table->name, NULL, NULL);
    return rules_failing_row(e, row, err);
}

enum status rules_check(const struct rules_env *e, const struct datum *row, struct err *err)
{
    return rules_check_update(e, NULL, NULL, row, err);
}

static enum status check_types(const struct rules_env *e, const struct dml *update,
                               const struct datum *row, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < e->table->n_columns; i++) {
        const struct column *c = &e->table->columns[i];

        if (!c->hidden && (update == NULL || may_assign(update, i)))
            st = value_check_current(&row[i], c->name, e->env, e->mem, err);
    }
    return st;
}

enum status rules_check_update(const struct rules_env *e, const struct dml *update,
                               const struct datum *old, const struct datum *row, struct err *err)
{
    enum status st = e->rules->has_user_types ? check_types(e, update, row, err) : ST_OK;

    if (st == ST_OK && e->rules->n_domains > 0)
        st = rules_check_assigned(e, update, old, row, err);
    return st == ST_OK ? rules_check_table(e, row, err) : st;
}

enum status rules_check_table(const struct rules_env *e, const struct datum *row, struct err *err)
{
    const struct table *t = e->table;
    bool holds;
    enum status st = ST_OK;

    TRY(check_not_null(e, row, err));
    for (size_t i = 0; i < e->rules->n_checks; i++) {
        const struct row_check *c = &e->rules->checks[i];

        TRY(e->rules->checker != NULL ? test_as_checker(e, NULL, c->cond, row, &holds, err)
                                      : rule_holds(e, c->cond, row, &holds, err));
        if (holds)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                      "new row for relation \"%s\" violates check constraint \"%s\"", t->name,
                      c->constraint->name);
        (void)err_table(err, t->schema_name, t->name, NULL, c->constraint->name);
        return rules_failing_row(e, row, err);
    }
    if (e->rules->partition != NULL)
        TRY(rules_check_partition(e, row, err));
out:
    return st;
}
