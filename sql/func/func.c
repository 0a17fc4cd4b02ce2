#include "sql/func/func.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "sql/func/func_int.h"
#include "sql/parse/internal_names.h"
#include "sql/reject.h"
#include "sql/types/cast.h"

enum { CANDIDATES_MAX = 64 + FUNC_OVERLOADS_MAX };

static const struct func_table *const func_tables[] = {
    &func_math_table,        &func_text_table,        &func_bytes_table,      &func_time_table,
    &func_extract_table,     &func_session_table,     &func_uuid_table,       &func_sequence_table,
    &func_lock_table,        &func_to_char_table,     &func_from_char_table,  &func_json_table,
    &func_json_make_table,   &func_json_edit_table,   &func_regex_table,      &func_catalog_table,
    &func_rights_table,      &func_array_table,       &func_array_text_table, &func_quote_table,
    &func_enum_table,        &func_window_table,      &func_bits_table,       &func_jsonpath_table,
    &func_rows_table,        &func_json_record_table, &func_trig_table,       &func_predicate_table,
    &func_to_number_table,   &func_escape_table,      &func_unicode_table,    &func_system_table,
    &func_address_table,     &func_acl_table,         &func_control_table,    &func_notify_table,
    &func_lsn_table,         &func_replication_table, &func_extension_table,  &func_inet_table,
    &func_macaddr_table,     &func_range_table,       &func_tsvector_table,   &func_tsquery_table,
    &func_text_search_table, &func_send_table,        &func_multirange_table, &func_views_table,
    &func_info_table,        &func_admin_table,
};
static const struct func_table *const meridian_tables[] = {&func_changes_table, &func_cache_table,
                                                           &change_json_table};
static const struct func_table *const binary_tables[] = {
    &oper_cmp_table,         &oper_arith_table,      &oper_time_table,     &oper_json_table,
    &oper_json_edit_table,   &oper_regex_table,      &oper_array_table,    &oper_like_table,
    &oper_bits_table,        &oper_jsonpath_table,   &oper_text_table,     &oper_record_table,
    &oper_lsn_table,         &oper_inet_table,       &oper_macaddr_table,  &oper_range_table,
    &oper_citext_table,      &oper_trgm_table,       &oper_tsvector_table, &oper_tsquery_table,
    &oper_text_search_table, &oper_multirange_table, &oper_hstore_table};
static const struct func_table *const prefix_tables[] = {
    &oper_prefix_table,    &prefix_bits_table,    &prefix_math_table,  &prefix_inet_table,
    &prefix_macaddr_table, &prefix_tsquery_table, &prefix_hstore_table};

struct candidates {
    const struct func *item[CANDIDATES_MAX];
    size_t n;
};

struct call {
    const char *name;
    const enum sql_type *args;
    size_t n;
};

static bool takes(const struct func *f, size_t n)
{
    return f->variadic ? (int)n >= f->n_args - 1 : (int)n == f->n_args;
}

/* Every operator and call of a statement is looked up by its name, so the tables have an index. */

enum family { FAMILY_FUNCTIONS, FAMILY_MERIDIAN, FAMILY_BINARY, FAMILY_PREFIX, FAMILIES };
enum { NAME_BUCKETS = 512 };

struct overload {
    const struct func *f;
    const struct overload *next; /* in the order of the tables */
};

struct name {
    const struct overload *first;
    struct name *next; /* in the bucket */
};

/* It is built at its first use, and constant from then on. */
static struct {
    pthread_once_t once;
    struct name *buckets[FAMILIES][NAME_BUCKETS];
} by_name = {.once = PTHREAD_ONCE_INIT};

/* Returns the link to the name, which is NULL if there is none. */
static struct name **link_of(enum family family, const char *name)
{
    struct name **link;
    unsigned hash = 0;

    for (const char *at = name; *at != '\0'; at++)
        hash = hash * 31 + (unsigned char)*at;
    link = &by_name.buckets[family][hash % NAME_BUCKETS];
    while (*link != NULL && strcmp((*link)->first->f->name, name) != 0)
        link = &(*link)->next;
    return link;
}

static void index_family(enum family family, const struct func_table *const *tables, size_t n)
{
    while (n-- > 0) {
        for (size_t i = tables[n]->n; i-- > 0;) {
            const struct func *f = &tables[n]->items[i];
            struct name **link = link_of(family, f->name);
            struct overload *o = xmalloc(sizeof *o);

            if (*link == NULL)
                *link = xcalloc(1, sizeof **link);
            *o = (struct overload){f, (*link)->first};
            (*link)->first = o;
        }
    }
}

static void index_names(void)
{
    index_family(FAMILY_FUNCTIONS, func_tables, sizeof func_tables / sizeof func_tables[0]);
    index_family(FAMILY_MERIDIAN, meridian_tables,
                 sizeof meridian_tables / sizeof meridian_tables[0]);
    index_family(FAMILY_BINARY, binary_tables, sizeof binary_tables / sizeof binary_tables[0]);
    index_family(FAMILY_PREFIX, prefix_tables, sizeof prefix_tables / sizeof prefix_tables[0]);
}

static const struct overload *overloads_of(enum family family, const char *name)
{
    const struct name *found;

    (void)pthread_once(&by_name.once, index_names); /* it cannot fail */
    found = *link_of(family, name);
    return found != NULL ? found->first : NULL;
}

static void gather(enum family family, const struct call *c, struct candidates *out)
{
    size_t n = 0;

    for (const struct overload *o = overloads_of(family, c->name); o != NULL; o = o->next) {
        if (!takes(o->f, c->n))
            continue;
        ASSERT(n < CANDIDATES_MAX);
        out->item[n++] = o->f;
    }
    out->n = n;
}

/* The rules of PostgreSQL's manual, 10.2 and 10.3, step by step. Each step keeps the best candidates. */

static bool is_one_type(enum sql_type t)
{
    return t != FUNC_ANY && t != TYPE_ENUM && type_kind(t) < TYPE_COUNT;
}

static bool reachable(enum sql_type from, enum sql_type to)
{
    if (to == FUNC_NONARRAY)
        return !type_is_array(from);
    if (to == TYPE_ENUM)
        return type_kind(from) == TYPE_ENUM || from == TYPE_UNKNOWN;
    return !is_one_type(to) || from == TYPE_UNKNOWN || cast_find(from, to, CAST_IMPLICIT) != NULL;
}

static bool matches_exactly(const struct func *f, const struct call *c)
{
    for (size_t i = 0; i < c->n; i++)
        if (func_arg_type(f, i) != c->args[i] || c->args[i] == TYPE_UNKNOWN)
            return false;
    return true;
}

static bool callable(const struct func *f, const struct call *c)
{
    struct func_types types;

    for (size_t i = 0; i < c->n; i++)
        if (!reachable(c->args[i], func_arg_type(f, i)))
            return false;
    return func_settle(f, c->args, c->n, &types);
}

static int exact_args(const struct func *f, const struct call *c)
{
    int score = 0;

    for (size_t i = 0; i < c->n; i++)
        score += c->args[i] != TYPE_UNKNOWN && func_arg_type(f, i) == c->args[i];
    return score;
}

static bool is_preferred(enum sql_type t)
{
    return is_one_type(t) && type_ops(t)->preferred;
}

static int preferred_args(const struct func *f, const struct call *c)
{
    int score = exact_args(f, c);

    for (size_t i = 0; i < c->n; i++)
        score += c->args[i] != TYPE_UNKNOWN && func_arg_type(f, i) != c->args[i] &&
                 is_preferred(func_arg_type(f, i));
    return score;
}

static void keep_best(struct candidates *cs, const struct call *c,
                      int (*score)(const struct func *f, const struct call *c))
{
    int best = 0;
    size_t n = 0;

    for (size_t i = 0; i < cs->n; i++) {
        int s = score(cs->item[i], c);

        best = s > best ? s : best;
    }
    for (size_t i = 0; i < cs->n; i++)
        if (score(cs->item[i], c) == best)
            cs->item[n++] = cs->item[i];
    cs->n = n;
}

static char category_at(const struct func *f, size_t i)
{
    enum sql_type t = func_arg_type(f, i);

    if (t == FUNC_ANY || t == FUNC_NONARRAY)
        return 'S';
    return is_one_type(t) ? type_info(t)->category : 'P';
}

/* What an untyped literal there is taken for: a string if any candidate takes one, else what all of them
 * take; 0 if they differ. */
static char category_of_unknown(const struct candidates *cs, size_t arg)
{
    char first = category_at(cs->item[0], arg);
    bool same = true;

    for (size_t i = 0; i < cs->n; i++) {
        char k = category_at(cs->item[i], arg);

        if (k == 'S')
            return k;
        same &= k == first;
    }
    return same ? first : 0;
}

static bool accepts(const struct func *f, size_t arg, char category, bool preferred)
{
    return category_at(f, arg) == category && (!preferred || is_preferred(func_arg_type(f, arg)));
}

/* Keeps the candidates that take, for every untyped literal, the category chosen there, and its preferred type
 * where one of them does. All stay if nothing can be concluded. */
static void keep_by_unknowns(struct candidates *cs, const struct call *c)
{
    struct candidates left = *cs;

    for (size_t arg = 0; arg < c->n; arg++) {
        char category;
        bool preferred = false;
        size_t n = 0;

        if (c->args[arg] != TYPE_UNKNOWN)
            continue;
        category = category_of_unknown(cs, arg);
        if (category == 0)
            return;
        for (size_t i = 0; i < cs->n; i++)
            preferred |= accepts(cs->item[i], arg, category, true);
        for (size_t i = 0; i < left.n; i++)
            if (accepts(left.item[i], arg, category, preferred))
                left.item[n++] = left.item[i];
        left.n = n;
    }
    if (left.n > 0)
        *cs = left;
}

/* If the known arguments are all of one type, the untyped ones are taken to be of it, too. */
static void keep_by_one_type(struct candidates *cs, const struct call *c)
{
    enum sql_type one = TYPE_UNKNOWN, all[FUNC_ARGS_MAX];
    struct call settled = {c->name, all, c->n};
    const struct func *found = NULL;
    size_t n = 0;

    if (c->n > FUNC_ARGS_MAX)
        return;
    for (size_t i = 0; i < c->n; i++) {
        if (c->args[i] == TYPE_UNKNOWN)
            continue;
        if (one != TYPE_UNKNOWN && c->args[i] != one)
            return;
        one = c->args[i];
    }
    if (one == TYPE_UNKNOWN)
        return;
    for (size_t i = 0; i < c->n; i++)
        all[i] = one;
    for (size_t i = 0; i < cs->n; i++) {
        if (callable(cs->item[i], &settled)) {
            found = cs->item[i];
            n++;
        }
    }
    if (n == 1) {
        cs->item[0] = found;
        cs->n = 1;
    }
}

/* Calls that PostgreSQL finds ambiguous, if all arguments are untyped, because of types that are not here (dates,
 * intervals, money, network addresses). */
static bool ambiguous_elsewhere(const struct call *c)
{
    static const struct {
        const char *name;
        size_t n;
    } calls[] = {{"+", 2}, {"-", 2}, {"*", 2},     {"/", 2},     {"%", 2},
                 {"-", 1}, {"~", 1}, {"trunc", 1}, {"unnest", 1}};

    for (size_t i = 0; i < c->n; i++)
        if (c->args[i] != TYPE_UNKNOWN)
            return false;
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++)
        if (c->n == calls[i].n && strcmp(c->name, calls[i].name) == 0)
            return true;
    return false;
}

/* Keeps the candidates that can be called. One that takes an argument's own type beats all that
 * take none, so the casts of the others are not looked up then. `=` has dozens of those. */
static void keep_callable(struct candidates *cs, const struct call *c)
{
    size_t n = 0;

    for (size_t i = 0; i < cs->n; i++)
        if (exact_args(cs->item[i], c) > 0 && callable(cs->item[i], c))
            cs->item[n++] = cs->item[i];
    if (n == 0) {
        for (size_t i = 0; i < cs->n; i++)
            if (callable(cs->item[i], c))
                cs->item[n++] = cs->item[i];
    }
    cs->n = n;
}

/* How many are left: 1 is success, 0 none fits, more is ambiguous. */
static size_t choose(struct candidates *cs, const struct call *c)
{
    for (size_t i = 0; i < cs->n; i++) {
        if (matches_exactly(cs->item[i], c)) {
            cs->item[0] = cs->item[i];
            return 1;
        }
    }
    keep_callable(cs, c);
    if (cs->n > 0 && ambiguous_elsewhere(c))
        return cs->n + 1;
    if (cs->n > 1)
        keep_best(cs, c, exact_args);
    if (cs->n > 1)
        keep_best(cs, c, preferred_args);
    if (cs->n > 1)
        keep_by_unknowns(cs, c);
    if (cs->n > 1)
        keep_by_one_type(cs, c);
    return cs->n;
}

static const char *arg_names(const struct call *c, char *out, size_t size)
{
    size_t n = 0;

    out[0] = '\0';
    for (size_t i = 0; i < c->n && n < size; i++)
        n += (size_t)snprintf(out + n, size - n, "%s%s", i > 0 ? ", " : "",
                              type_called(c->args[i]).s);
    return out;
}

static bool known_schema(const char *schema)
{
    return schema == NULL || strcmp(schema, "pg_catalog") == 0;
}

/* The helpers of information_schema have names that begin with _pg_. */
static bool has_builtins(const char *schema, const char *name)
{
    return known_schema(schema) ||
           (strcmp(schema, "information_schema") == 0 && strncmp(name, "_pg_", 4) == 0);
}

static bool is_in(const struct func_table *t, const struct func *f)
{
    return (uintptr_t)f - (uintptr_t)t->items < t->n * sizeof *f;
}

bool func_asks_catalog(const struct func *f)
{
    return is_in(&func_catalog_table, f) || is_in(&func_rights_table, f) ||
           is_in(&func_address_table, f) || is_in(&func_acl_table, f) ||
           is_in(&func_views_table, f);
}

bool oper_is_trigram(const struct func *f)
{
    return is_in(&oper_trgm_table, f);
}

const struct func *func_at(size_t i)
{
    for (size_t t = 0; t < sizeof func_tables / sizeof func_tables[0]; t++) {
        if (i < func_tables[t]->n)
            return &func_tables[t]->items[i];
        i -= func_tables[t]->n;
    }
    return NULL;
}

const struct func *oper_at(size_t i)
{
    size_t n_binary = sizeof binary_tables / sizeof binary_tables[0];
    size_t n = n_binary + sizeof prefix_tables / sizeof prefix_tables[0];

    for (size_t t = 0; t < n; t++) {
        const struct func_table *table =
            t < n_binary ? binary_tables[t] : prefix_tables[t - n_binary];

        if (i < table->n)
            return &table->items[i];
        i -= table->n;
    }
    return NULL;
}

/* How a function calls itself. */
struct signature {
    struct bytes name;
    int n_args;
    uint32_t args[FUNC_ARGS_MAX];
};

static bool is_meant(const struct func *f, const struct signature *s)
{
    if (f->name[0] != s->name.ptr[0] || f->n_args != s->n_args ||
        !bytes_eq(bytes_str(f->name), s->name))
        return false;
    for (int i = 0; i < f->n_args; i++) {
        if (func_declared(f->args[i]).oid != s->args[i])
            return false;
    }
    return true;
}

/* Those that stand in no table, as nobody can call them by name: comparisons of arrays, LIKE with ESCAPE. */
static const struct func *find_unlisted(const struct signature *s)
{
    enum sql_type type = s->n_args == 2 ? type_by_oid(s->args[0]) : TYPE_UNKNOWN;

    for (int cmp = CMP_EQ; type_is_array(type) && cmp <= CMP_GE; cmp++) {
        const struct func *f = oper_same_type((enum cmp_op)cmp, type);

        if (f != NULL && is_meant(f, s))
            return f;
    }
    for (int any_case = 0; any_case < 2; any_case++) {
        if (is_meant(func_like(any_case != 0, true), s))
            return func_like(any_case != 0, true);
    }
    return NULL;
}

/* All tables, one behind the other. */
static const struct func_table *table_at(size_t i)
{
    size_t n_funcs = sizeof func_tables / sizeof func_tables[0];
    size_t n_binary = sizeof binary_tables / sizeof binary_tables[0];

    if (i < n_binary)
        return binary_tables[i];
    i -= n_binary;
    if (i < n_funcs)
        return func_tables[i];
    i -= n_funcs;
    return i < sizeof prefix_tables / sizeof prefix_tables[0] ? prefix_tables[i] : NULL;
}

/* `table` and `item` say where it stood in the build that wrote it: nearly always it still does. */
static const struct func *find_meant(const struct signature *s, uint64_t table, uint64_t item)
{
    const struct func_table *t = table_at((size_t)table);

    if (t != NULL && item < t->n && is_meant(&t->items[item], s))
        return &t->items[item];
    for (size_t k = 0; (t = table_at(k)) != NULL; k++) {
        for (size_t i = 0; i < t->n; i++) {
            if (is_meant(&t->items[i], s))
                return &t->items[i];
        }
    }
    return find_unlisted(s);
}

const struct func *func_get(struct rd *in)
{
    uint64_t table = rd_u8(in), item = rd_varint(in);
    struct signature s;

    s.name = rd_bytes(in);
    s.n_args = rd_u8(in);
    if (in->bad || s.name.len == 0 || s.n_args > FUNC_ARGS_MAX)
        return NULL;
    for (int i = 0; i < s.n_args; i++)
        s.args[i] = (uint32_t)rd_varint(in);
    return in->bad ? NULL : find_meant(&s, table, item);
}

/* Some are only known to the binder: their names stand for nothing, or for others. */
bool func_put(struct buf *out, const struct func *f)
{
    const struct func_table *t;
    struct signature s = {.name = bytes_str(f->name), .n_args = f->n_args};
    size_t table = 0;

    while ((t = table_at(table)) != NULL && (f < t->items || f >= t->items + t->n))
        table++;
    buf_put_u8(out, (uint8_t)table);
    buf_put_varint(out, t == NULL ? 0 : (uint64_t)(f - t->items));
    buf_put_bytes(out, s.name);
    buf_put_u8(out, (uint8_t)s.n_args);
    for (int i = 0; i < s.n_args; i++) {
        s.args[i] = func_declared(f->args[i]).oid;
        buf_put_varint(out, s.args[i]);
    }
    return t != NULL || find_unlisted(&s) == f;
}

bool func_exists(const char *schema, const char *name)
{
    return known_schema(schema) && overloads_of(FAMILY_FUNCTIONS, name) != NULL;
}

enum status func_resolve(const char *schema, const char *name, const enum sql_type *args, size_t n,
                         int pos, const struct func **out, struct err *err)
{
    return func_choose(&(struct func_choice){.schema = schema, .name = name, .pos = pos}, args, n,
                       out, err);
}

static bool is_hidden(const struct candidates *cs, const struct func *f, size_t n)
{
    for (size_t k = 0; k < cs->n; k++) {
        size_t i = 0;

        while (i < n && func_arg_type(cs->item[k], i) == func_arg_type(f, i))
            i++;
        if (i == n)
            return true;
    }
    return false;
}

enum status func_choose(const struct func_choice *among, const enum sql_type *args, size_t n,
                        const struct func **out, struct err *err)
{
    const char *schema = among->schema, *name = among->name;
    struct call c = {name, args, n};
    struct candidates cs;
    char types[160];
    size_t left;

    cs.n = 0;
    if (!among->users_only && has_builtins(schema, name))
        gather(FAMILY_FUNCTIONS, &c, &cs);
    else if (schema != NULL && strcmp(schema, "meridian") == 0)
        gather(FAMILY_MERIDIAN, &c, &cs);
    ASSERT(cs.n + among->n_users <= CANDIDATES_MAX);
    for (size_t i = 0; i < among->n_users; i++) {
        if (!is_hidden(&cs, among->users[i], n))
            cs.item[cs.n++] = among->users[i];
    }
    left = choose(&cs, &c);
    if (left == 1) {
        *out = cs.item[0];
        return ST_OK;
    }
    if (left == 0 && among->n_users == 0 && known_schema(schema) &&
        func_check_later(name, err) != ST_OK)
        return err_position(err, among->pos);
    arg_names(&c, types, sizeof types);
    if (schema != NULL && schema_is_internal(schema))
        schema = NULL;
    if (left > 1) {
        (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_FUNCTION, "function %s(%s) is not unique",
                      name, types);
        (void)err_hint(err, "Could not choose a best candidate function. You might need to add "
                            "explicit type casts.");
    } else {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                      "function %s%s%s(%s) does not exist", schema == NULL ? "" : schema,
                      schema == NULL ? "" : ".", name, types);
        (void)err_hint(err, "No function matches the given name and argument types. You might need "
                            "to add explicit type casts.");
    }
    return err_position(err, among->pos);
}

static enum status no_operator(size_t left, const char *op, const char *l, const char *r, int pos,
                               struct err *err)
{
    bool prefix = l[0] == '\0';

    (void)reject_at(err, pos, left > 1 ? SQLSTATE_AMBIGUOUS_FUNCTION : SQLSTATE_UNDEFINED_FUNCTION,
                    "operator %s: %s%s%s %s", left > 1 ? "is not unique" : "does not exist", l,
                    prefix ? "" : " ", op, r);
    return err_hint(err, "%s",
                    left > 1 ? "Could not choose a best candidate operator. You might need to add "
                               "explicit type casts."
                    : prefix ? "No operator matches the given name and argument type. You might "
                               "need to add an explicit type cast."
                             : "No operator matches the given name and argument types. You might "
                               "need to add explicit type casts.");
}

/* Untyped operands never mean hstore where they could mean a built-in type. */
static void drop_hstore_operators(struct candidates *cs)
{
    size_t n = 0;

    for (size_t i = 0; i < cs->n; i++) {
        if (cs->item[i]->args[0] != TYPE_HSTORE)
            cs->item[n++] = cs->item[i];
    }
    cs->n = n;
}

enum status oper_resolve(const char *schema, const char *op, enum sql_type left,
                         enum sql_type right, int pos, const struct func **out, struct err *err)
{
    enum sql_type args[2] = {left, right};
    struct call c = {op, args, 2};
    struct candidates cs = {.n = 0};
    size_t n;

    if (known_schema(schema))
        gather(FAMILY_BINARY, &c, &cs);
    if (left == TYPE_UNKNOWN && right != TYPE_HSTORE)
        drop_hstore_operators(&cs);
    if ((left == TYPE_UNKNOWN) != (right == TYPE_UNKNOWN)) {
        /* One untyped side is first tried as the type of the other one. */
        enum sql_type known = left == TYPE_UNKNOWN ? right : left;

        for (size_t i = 0; i < cs.n; i++) {
            if (cs.item[i]->args[0] == known && cs.item[i]->args[1] == known) {
                *out = cs.item[i];
                return ST_OK;
            }
        }
    }
    n = choose(&cs, &c);
    if (n == 0 && reachable(left, TYPE_TEXT) && reachable(right, TYPE_TEXT) &&
        oper_check_later(op, err) != ST_OK)
        return err_position(err, pos);
    if (n != 1)
        return no_operator(n, op, type_called(left).s, type_called(right).s, pos, err);
    *out = cs.item[0];
    if (cs.item[0]->cmp == CMP_NONE || cs.item[0]->args[0] != FUNC_ARRAY)
        return ST_OK;
    /* From here on a comparison is one of two values of a known type, as all others are. */
    *out = oper_same_type(cs.item[0]->cmp, left == TYPE_UNKNOWN ? right : left);
    if (*out != NULL)
        return ST_OK;
    return reject_at(err, pos, SQLSTATE_UNDEFINED_FUNCTION,
                     "could not identify a comparison function for type %s",
                     type_called(type_item_of(left == TYPE_UNKNOWN ? right : left)).s);
}

enum status oper_prefix_resolve(const char *schema, const char *op, enum sql_type right, int pos,
                                const struct func **out, struct err *err)
{
    struct call c = {op, &right, 1};
    struct candidates cs = {.n = 0};
    size_t n;

    if (known_schema(schema))
        gather(FAMILY_PREFIX, &c, &cs);
    n = choose(&cs, &c);
    if (n != 1)
        return no_operator(n, op, "", type_called(right).s, pos, err);
    *out = cs.item[0];
    return ST_OK;
}
