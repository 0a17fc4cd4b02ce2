/* COLLATE in an expression, and the expressions that follow a collation. */
#include "base/hash.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/bind/named.h"
#include "sql/bind/routine.h"
#include "sql/catalog/collations.h"
#include "sql/func/agg_within.h"
#include "sql/func/func_collate.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"

static enum status find_written(struct binder *b, const struct qual_name *name, uint32_t *out,
                                struct err *err)
{
    const struct bind_options *o = b->opts;
    struct bind_type_use *use;

    if (collation_find(o->catalog, o->env != NULL ? o->env->path : NULL, name, out, err) != ST_OK) {
        if (o->lenient && name->schema != NULL && strcmp(name->schema, TYPE_BY_ID_SCHEMA) == 0)
            bind_note_missing(b, name->name);
        return ST_REJECT;
    }
    binder_shared(b)->named = hash_add(binder_shared(b)->named, *out);
    bind_note_named(b, collation_object_id(*out));
    if (o->uses == NULL || collation_object_id(*out) == 0)
        return ST_OK;
    use = arena_alloc(b->mem, sizeof *use);
    *use = (struct bind_type_use){
        .id = collation_object_id(*out), .next = o->uses->types, .collation = name};
    o->uses->types = use;
    return ST_OK;
}

enum status bind_collate(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                         struct err *err)
{
    uint32_t collation;
    enum status st = ST_OK;

    TRY(find_written(b, &e->collate.collation, &collation, err));
    TRY(bind_expr(b, k, e->collate.arg, out, err));
    if ((*out)->type == TYPE_UNKNOWN || type_is_collatable((*out)->type)) {
        (*out)->decl.collation = collation;
        (*out)->decl.is_explicit = (*out)->decl.is_written = true;
    } else if (!e->collate.stored && !b->opts->by_names &&
               routine_bodies_are_checked(b->opts->env)) {
        /* Release 0.2.0 has stored such texts, so they must also pass in dumps and restores. */
        st = reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH,
                       "collations are not supported by type %s", type_called((*out)->type).s);
    }
out:
    return st;
}

/* Collators */

enum status bind_refuse_conflict(struct type_decl decl, int pos, struct err *err)
{
    if (decl.is_explicit)
        return reject_at(err, pos, SQLSTATE_COLLATION_MISMATCH,
                         "collation mismatch between explicit collations");
    (void)reject_at(err, pos, SQLSTATE_INDETERMINATE_COLLATION,
                    "could not determine which collation to use for string comparison");
    return err != NULL ? err_hint(err, "Use the COLLATE clause to set the collation explicitly.")
                       : ST_REJECT;
}

/* Printing refuses nothing, but a test of whether a text would load does. */
static bool is_only_printed(const struct binder *b)
{
    return b->opts->as_written && !b->opts->loading;
}

/* Sets *out to 0 if bytes decide. */
static enum status collator_for(struct binder *b, enum comparison use, struct type_decl decl,
                                int pos, unsigned *out, struct err *err)
{
    *out = 0;
    if (collation_is_basic(decl.collation) || is_only_printed(b))
        return ST_OK;
    if (decl.collation == COLLATION_CONFLICT)
        return bind_refuse_conflict(decl, pos, err);
    if (collation_collator(b->opts->catalog, decl.collation, out, err) != ST_OK)
        return ST_REJECT;
    if (use == FOR_EQUALITY && collator_is_deterministic(*out))
        *out = 0;
    return ST_OK;
}

static enum comparison use_of(const struct func *op)
{
    return op->cmp == CMP_EQ || op->cmp == CMP_NE ? FOR_EQUALITY : FOR_ORDER;
}

/* Returns the value with another collator, or with none. The cast only checks its length. */
static struct bx *with_collator(struct binder *b, struct bx *e, unsigned collator)
{
    /* It is from no type, so the planner never takes its result for the column itself. */
    static const struct cast collate = {.relabel = true, .immutable = true};
    struct bx *cast;

    if (!type_is_collatable(e->type) || type_collator(e->type) == collator)
        return e;
    cast = bx_new(b, BX_CAST, type_collated(e->type, collator), e->pos);
    cast->decl = e->decl;
    if (e->kind == BX_CONST && e->stands_for == NULL && !collated_needs_check(&e->konst)) {
        cast->kind = BX_CONST;
        cast->konst = e->konst;
        cast->konst.type = cast->type;
    } else {
        cast->cast.arg = e;
        cast->cast.cast = &collate;
    }
    return cast;
}

unsigned bx_collator(const struct bx *e)
{
    const struct func *f = e->kind == BX_FUNC ? e->func.func : e->kind == BX_ANY ? e->any.op : NULL;

    if (f != NULL && f->original != NULL && f->collation > COLLATION_BY_ICU)
        return f->collation - COLLATION_BY_ICU;
    return type_collator(e->type);
}

static enum status refuse_own_collator(struct binder *b, enum comparison use, const struct bx *e,
                                       const char *what, struct err *err)
{
    unsigned collator;
    enum status st;

    TRY(collator_for(b, use, e->decl, e->pos, &collator, err));
    if (collator == 0)
        return ST_OK;
    (void)reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "%s that has %s collation is not supported", what,
                    use == FOR_ORDER ? "an ICU" : "a nondeterministic");
    st = err != NULL ? err_hint(err, "Use the text by itself, or with COLLATE \"C\".") : ST_REJECT;
out:
    return st;
}

/* Each named type is checked once, because the paths to it can be countless. */
static enum status check_fields(struct binder *b, enum comparison use, const struct bx *e,
                                struct uses *checked, struct err *err)
{
    struct bx item = {.kind = BX_VAR, .typmod = e->typmod};
    const struct bx *row = type_is_array(e->type) ? &item : e;
    const struct shape *shape;
    enum status st = ST_OK;

    item.type = type_is_array(e->type) ? type_item_of(e->type) : e->type;
    shape = shape_of(b, row);
    for (size_t i = 0; shape != NULL && i < shape->n; i++) {
        const struct bx field = {.kind = BX_VAR,
                                 .type = shape->fields[i].value.type,
                                 .typmod = shape->fields[i].typmod,
                                 .pos = e->pos,
                                 .decl = decl_of_record_field(b, row, i)};
        uint32_t id = type_user_id(field.type);

        if (type_is_record(field.type) && !uses_has(checked, id)) {
            if (id != 0)
                uses_add(checked, id);
            TRY(check_fields(b, use, &field, checked, err));
        }
        TRY(refuse_own_collator(b, use, &field, "comparing whole rows with a field", err));
    }
out:
    return st;
}

enum status bind_check_fields(struct binder *b, enum comparison use, const struct bx *e,
                              struct err *err)
{
    struct uses checked;
    enum status st;

    if (!type_is_record(e->type) || is_only_printed(b))
        return ST_OK;
    checked = (struct uses){.lists = true};
    st = check_fields(b, use, e, &checked, err);
    uses_fini(&checked);
    return st;
}

enum status bind_refuse_collator(struct binder *b, enum comparison use, const struct bx *e,
                                 const char *what, struct err *err)
{
    enum status st = bind_check_fields(b, use, e, err);

    return st == ST_OK ? refuse_own_collator(b, use, e, what, err) : st;
}

enum status bind_collate_key(struct binder *b, enum comparison use, struct bx **io, struct err *err)
{
    unsigned collator;
    enum status st;

    TRY(bind_check_fields(b, use, *io, err));
    TRY(collator_for(b, use, (*io)->decl, (*io)->pos, &collator, err));
    *io = with_collator(b, *io, collator);
out:
    return st;
}

/* Calls and comparisons */

enum status bind_check_row_operands(struct binder *b, const struct func *op,
                                    struct bx *const *operands, size_t n, struct err *err)
{
    enum comparison use = op->cmp != CMP_NONE ? use_of(op) : FOR_EQUALITY;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        if (type_is_record(operands[i]->type) && (op->cmp != CMP_NONE || func_compares_items(op)))
            TRY(bind_check_fields(b, use, operands[i], err));
    }
out:
    return st;
}

/* For a function that is no comparison. */
static enum status choose_variant(struct binder *b, const struct func **io, struct type_decl decl,
                                  int pos, struct err *err)
{
    const char *search = func_search_kind(*io);
    unsigned collator;

    if (b->opts->as_written || (search == NULL && !func_follows_case(*io)))
        return ST_OK;
    if (collator_for(b, FOR_ORDER, decl, pos, &collator, err) != ST_OK)
        return ST_REJECT;
    if (search != NULL && !collator_is_deterministic(collator)) {
        (void)reject_at(err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "nondeterministic collations are not supported for %s", search);
        return err != NULL ? err_hint(err, "Add COLLATE \"C\" to search the bytes.") : ST_REJECT;
    }
    *io = func_collated(*io, collator != 0 ? COLLATION_BY_ICU + collator : COLLATION_C, b->mem);
    return ST_OK;
}

struct collating {
    struct binder *b;
    unsigned collator;
};

static bool collate_operand(void *arg, struct bx **operand)
{
    const struct collating *c = arg;

    *operand = with_collator(c->b, *operand, c->collator);
    return true;
}

/* A result that is one of the operands has their collator. */
static struct bx *without_collator(struct binder *b, struct bx *result, unsigned collator)
{
    if (collator == 0 || !type_is_collatable(result->type))
        return result;
    result->type = type_collated(result->type, collator);
    return with_collator(b, result, 0);
}

enum status bind_collate_node(struct binder *b, struct bx *e, struct type_decl operands,
                              struct err *err)
{
    const struct func **op = e->kind == BX_FUNC  ? &e->func.func
                             : e->kind == BX_ANY ? &e->any.op
                                                 : NULL;
    enum comparison use = e->kind == BX_MINMAX ? FOR_ORDER : FOR_EQUALITY;
    struct collating c = {.b = b};
    struct bx *inner;

    if (operands.collation == COLLATION_CONFLICT && operands.is_explicit && !b->opts->as_written)
        return bind_refuse_conflict(operands, e->pos, err);
    if (op != NULL && (*op)->cmp != CMP_NONE)
        use = use_of(*op);
    else if (op != NULL && func_compares_items(*op))
        use = strcmp((*op)->name, "width_bucket") == 0 ? FOR_ORDER : FOR_EQUALITY;
    else if (op != NULL)
        return choose_variant(b, op, operands, e->pos, err);
    if (collator_for(b, use, operands, e->pos, &c.collator, err) != ST_OK)
        return ST_REJECT;
    if (c.collator == 0)
        return ST_OK;
    (void)bx_each(e, collate_operand, &c); /* it never stops */
    if (type_is_collatable(e->type)) {
        inner = memcpy(arena_alloc(b->mem, sizeof *e), e, sizeof *e);
        *e = *without_collator(b, inner, c.collator);
    }
    return ST_OK;
}

enum status bind_collate_pair(struct binder *b, const struct func **io_op, struct bx **io_left,
                              struct bx **io_right, struct err *err)
{
    struct type_decl both = decl_common((struct bx *[]){*io_left, *io_right}, 2);
    int pos = (*io_left)->pos;
    unsigned collator;
    enum status st = ST_OK;

    if (collation_is_basic(both.collation)) {
        *io_op = bind_variant(b, *io_op, both.collation);
    } else if ((*io_op)->cmp == CMP_NONE && !func_compares_items(*io_op)) {
        TRY(choose_variant(b, io_op, both, pos, err));
    } else {
        TRY(collator_for(b, (*io_op)->cmp == CMP_NONE ? FOR_EQUALITY : use_of(*io_op), both, pos,
                         &collator, err));
        *io_left = with_collator(b, *io_left, collator);
        *io_right = with_collator(b, *io_right, collator);
    }
out:
    return st;
}

/* Aggregates */

static bool is_extreme(const struct agg *agg)
{
    return agg->id == 0 && (strcmp(agg->name, "min") == 0 || strcmp(agg->name, "max") == 0);
}

/* rank(x) WITHIN GROUP (ORDER BY y) and its like compare each argument with a key. */
static enum status collate_ranks(struct binder *b, struct bx_agg *a, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < a->n_args; i++) {
        const struct func *less = oper_same_type(CMP_LT, a->args[i]->type);

        TRY(bind_check_fields(b, FOR_ORDER, a->order[i].key, err));
        TRY(bind_collate_pair(b, &less, &a->args[i], &a->order[i].key, err));
    }
out:
    return st;
}

enum status bind_collate_aggregate(struct binder *b, struct bx_agg *a, struct err *err)
{
    enum status st = ST_OK;

    if (agg_is_within(a->agg) && a->agg->lax)
        return collate_ranks(b, a, err);
    for (size_t i = 0; i < a->n_order; i++)
        TRY(bind_collate_key(b, FOR_ORDER, &a->order[i].key, err));
    for (size_t i = 0; i < a->n_args; i++) {
        if (is_extreme(a->agg))
            TRY(bind_collate_key(b, FOR_ORDER, &a->args[i], err));
        else if (a->distinct && a->agg->id == 0)
            TRY(bind_collate_key(b, FOR_EQUALITY, &a->args[i], err));
        else if (a->distinct)
            TRY(bind_refuse_collator(b, FOR_EQUALITY, a->args[i],
                                     "DISTINCT in a user's aggregate of a value", err));
    }
out:
    return st;
}

struct bx *bind_collate_result(struct binder *b, const struct bx_agg *a, struct bx *result)
{
    const struct bx *input = agg_is_within(a->agg) ? a->order[0].key
                             : a->n_args > 0       ? a->args[0]
                                                   : NULL;

    return input != NULL ? without_collator(b, result, type_collator(input->type)) : result;
}
