/* Keys and values of rows: there and back, order, and bytes that must be refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sql/catalog/row.h"
#include "sql/types/numeric.h"

static const struct column columns[] = {
    {.id = 1, .name = "a", .type = TYPE_INT8, .typmod = -1, .not_null = true},
    {.id = 2, .name = "b", .type = TYPE_TEXT, .typmod = -1, .not_null = true},
    {.id = 4, .name = "c", .type = TYPE_FLOAT8, .typmod = -1},
    {.id = 5, .name = "d", .type = TYPE_NUMERIC, .typmod = -1},
    {.id = 9, .name = "e", .type = TYPE_BOOL, .typmod = -1},
};
static const struct index_part pk_parts[] = {{0, KEY_ASC}, {1, KEY_DESC}};
static const struct index_part d_parts[] = {{3, KEY_ASC}};
static const struct index_part c_parts[] = {{2, KEY_DESC}};
static const struct index indexes[] = {
    {.id = 1,
     .name = "t_pkey",
     .unique = true,
     .primary = true,
     .state = INDEX_PUBLIC,
     .parts = pk_parts,
     .n_parts = 2},
    {.id = 2, .name = "t_d", .unique = true, .state = INDEX_PUBLIC, .parts = d_parts, .n_parts = 1},
    {.id = 3, .name = "t_c", .state = INDEX_PUBLIC, .parts = c_parts, .n_parts = 1},
};
static const struct table table = {.id = 300,
                                   .version = 7,
                                   .schema = CATALOG_PUBLIC,
                                   .name = "t",
                                   .columns = columns,
                                   .n_columns = 5,
                                   .indexes = indexes,
                                   .n_indexes = 3,
                                   .next_column_id = 10,
                                   .next_index_id = 4};
static const bool all[] = {true, true, true, true, true};

struct fixture {
    struct arena mem;
    struct buf key, value;
    struct datum row[5];
};

static struct datum text(const char *s)
{
    return (struct datum){.type = TYPE_TEXT, .s = bytes_str(s)};
}

static struct datum number(struct fixture *f, const char *s)
{
    struct datum d = {.type = TYPE_NUMERIC};

    assert_int_equal(numeric_from_text(bytes_str(s), &f->mem, &d.n, NULL), ST_OK);
    return d;
}

static int set_up(void **state)
{
    static struct fixture f;

    f = (struct fixture){0};
    arena_init(&f.mem, 0);
    f.row[0] = (struct datum){.type = TYPE_INT8, .i = -12};
    f.row[1] = text("na\0me");
    f.row[2] = (struct datum){.type = TYPE_FLOAT8, .d = -0.0};
    f.row[3] = number(&f, "1.50");
    f.row[4] = datum_null(TYPE_BOOL);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    buf_fini(&f->key);
    buf_fini(&f->value);
    arena_fini(&f->mem);
    return 0;
}

static void encode(struct fixture *f, const struct index *ix)
{
    buf_reset(&f->key);
    buf_reset(&f->value);
    assert_int_equal(row_key(&f->key, &table, ix, f->row, NULL), ST_OK);
    row_value(&f->value, &table, ix, f->row);
}

static enum status decode(struct fixture *f, const struct index *ix, struct datum *out,
                          struct err *err)
{
    return row_decode(&table, ix, buf_bytes(&f->key), buf_bytes(&f->value), all, out, &f->mem, err);
}

static void row_primary_round_trip_is_exact(void **state)
{
    struct fixture *f = *state;
    struct datum out[5];

    encode(f, &indexes[0]);
    assert_int_equal(decode(f, &indexes[0], out, NULL), ST_OK);
    assert_int_equal(out[0].i, -12);
    assert_true(bytes_eq(out[1].s, f->row[1].s));
    assert_true(__builtin_signbit(out[2].d));
    assert_int_equal(numeric_scale(out[3].n), 2);
    assert_true(out[4].null);
}

static void row_index_entry_gives_key_and_primary_key(void **state)
{
    struct fixture *f = *state;
    struct datum out[5];

    for (size_t i = 1; i < 3; i++) {
        encode(f, &indexes[i]);
        assert_int_equal(decode(f, &indexes[i], out, NULL), ST_OK);
        assert_int_equal(out[0].i, -12);
        assert_true(bytes_eq(out[1].s, f->row[1].s));
    }
    assert_true(__builtin_signbit(out[2].d));
}

static void row_unique_entry_with_null_carries_primary_key(void **state)
{
    struct fixture *f = *state;
    struct datum out[5];
    size_t short_len;

    encode(f, &indexes[1]);
    short_len = f->key.len;
    f->row[3] = datum_null(TYPE_NUMERIC);
    assert_true(row_key_has_pk(&indexes[1], f->row));
    encode(f, &indexes[1]);
    assert_true(f->key.len > short_len - 8);
    assert_int_equal(decode(f, &indexes[1], out, NULL), ST_OK);
    assert_true(out[3].null);
    assert_int_equal(out[0].i, -12);
}

static void row_damaged_value_is_an_error(void **state)
{
    struct fixture *f = *state;
    struct datum out[5];
    struct err err;
    size_t whole;

    encode(f, &indexes[0]);
    whole = f->value.len;
    for (size_t cut = 1; cut < whole; cut++) {
        f->value.len = cut;
        err_clear(&err);
        if (decode(f, &indexes[0], out, &err) != ST_OK)
            assert_string_not_equal(err.msg, "");
    }
    f->value.len = whole;
    f->value.ptr[0] = 99;
    err_clear(&err);
    assert_int_equal(decode(f, &indexes[0], out, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
}

/* The first field is followed by enough bytes for a load of a whole word, the last one is not. */
static void row_integers_of_every_length_round_trip(void **state)
{
    static const struct column ints[] = {{.id = 1, .type = TYPE_INT8},
                                         {.id = 2, .type = TYPE_INT8},
                                         {.id = 40, .type = TYPE_TEXT},
                                         {.id = 5000, .type = TYPE_INT8}};
    static const struct index pk = {.id = 1, .primary = true, .parts = pk_parts, .n_parts = 1};
    static const struct table t = {
        .id = 300, .version = 200, .columns = ints, .n_columns = 4, .indexes = &pk, .n_indexes = 1};
    static const bool both[] = {false, true, false, true}, last[] = {false, false, false, true};
    struct fixture *f = *state;
    struct datum out[4];

    for (unsigned i = 0; i < 4 * 64; i++) {
        uint64_t bits = (i & 2 ? UINT64_MAX : 0x9a5b3c7d1e6f4821u) >> i / 4;
        const struct datum v = {.type = TYPE_INT8, .i = (int64_t)(i & 1 ? ~bits : bits)};
        struct bytes none = {0}, value;

        buf_reset(&f->value);
        row_value(&f->value, &t, &pk, (struct datum[]){v, v, text("12345678"), v});
        value = buf_bytes(&f->value);
        assert_int_equal(row_decode(&t, &pk, none, value, both, out, &f->mem, NULL), ST_OK);
        assert_int_equal(out[1].i, v.i);
        assert_int_equal(out[3].i, v.i);
        assert_int_equal(row_decode(&t, &pk, none, value, last, out, &f->mem, NULL), ST_OK);
        assert_int_equal(out[3].i, v.i);
        value.len--;
        assert_int_equal(row_decode(&t, &pk, none, value, last, out, &f->mem, NULL), ST_REJECT);
    }
}

static void row_key_of_another_index_is_an_error(void **state)
{
    struct fixture *f = *state;
    struct datum out[5];
    struct err err;

    encode(f, &indexes[2]);
    err_clear(&err);
    assert_int_equal(decode(f, &indexes[0], out, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
}

static void row_numeric_keys_keep_order(void **state)
{
    static const char *const sorted[] = {"-Infinity", "-123456789012345678901234",
                                         "-10000",    "-9999.5",
                                         "-1",        "-0.00001",
                                         "0",         "0.00001",
                                         "0.1",       "0.10001",
                                         "1",         "9999",
                                         "10000",     "10000.0001",
                                         "1e40",      "Infinity",
                                         "NaN"};
    struct fixture *f = *state;
    struct buf before = {0}, now = {0};

    for (int dir = 0; dir < 2; dir++) {
        for (size_t i = 0; i < sizeof sorted / sizeof sorted[0]; i++) {
            struct datum d = number(f, sorted[i]);

            buf_reset(&now);
            row_put_part(&now, &d, dir == 0 ? KEY_ASC : KEY_DESC);
            if (i > 0) {
                int c = bytes_cmp(buf_bytes(&before), buf_bytes(&now));

                assert_true(dir == 0 ? c < 0 : c > 0);
            }
            buf_assign(&before, buf_bytes(&now));
        }
    }
    buf_fini(&before);
    buf_fini(&now);
}

static void row_numeric_keys_ignore_trailing_zeros(void **state)
{
    struct fixture *f = *state;
    struct datum a = number(f, "1.5"), b = number(f, "1.5000");
    struct buf x = {0}, y = {0};

    row_put_part(&x, &a, KEY_ASC);
    row_put_part(&y, &b, KEY_ASC);
    assert_true(bytes_eq(buf_bytes(&x), buf_bytes(&y)));
    buf_fini(&x);
    buf_fini(&y);
}

static void check_table(const struct object *o)
{
    assert_int_equal(o->kind, OBJECT_TABLE);
    assert_int_equal(o->id, 300);
    assert_int_equal(o->schema, CATALOG_PUBLIC);
    assert_int_equal(o->table->version, 7);
    assert_string_equal(o->table->name, "t");
    assert_int_equal(o->table->n_columns, 5);
    assert_string_equal(o->table->columns[3].name, "d");
    assert_int_equal(o->table->indexes[2].parts[0].dir, KEY_DESC);
}

static void object_round_trip_and_damage(void **state)
{
    struct fixture *f = *state;
    struct object o = object_of_table(&table), out;
    struct err err;

    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    check_table(&out);
    for (size_t cut = 0; cut < f->value.len; cut++) {
        err_clear(&err);
        assert_int_equal(object_decode(bytes_of(f->value.ptr, cut), &f->mem, &out, &err),
                         ST_REJECT);
        assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
    }
}

/* The same table as versions wrote it that knew nothing but tables. */
static void object_of_the_first_format_is_a_table_in_public(void **state)
{
    static const uint8_t old[] = "\x01\xac\x02\x07\x01t\x0a\x04\x05\x01\x01"
                                 "a\x14\xff\xff\xff\xff\x01\x02\x01"
                                 "b\x19\xff\xff\xff\xff\x01\x04\x01"
                                 "c\xbd\x05\xff\xff\xff\xff\x00\x05\x01"
                                 "d\xa4\x0d\xff\xff\xff\xff\x00\x09\x01"
                                 "e\x10\xff\xff\xff\xff\x00\x03\x01\x06t_"
                                 "pkey\x03\x02\x02\x00\x00\x01\x01\x02\x03t_d\x01\x02\x01\x03"
                                 "\x00\x03\x03t_c\x00\x02\x01\x02\x01";
    struct fixture *f = *state;
    struct object out;

    assert_int_equal(object_decode(bytes_of(old, sizeof old - 1), &f->mem, &out, NULL), ST_OK);
    check_table(&out);
}

/* What belongs to the first superuser is written as it was before there were owners, so that older programs read it. */
static void object_has_its_owner_and_rights(void **state)
{
    static const struct acl_item items[] = {{200, 200, RIGHT_SELECT | RIGHT_INSERT, RIGHT_SELECT},
                                            {ACL_PUBLIC, 200, RIGHT_SELECT, 0}};
    static const struct acl acl = {items, 2};
    struct fixture *f = *state;
    struct object o = object_of_table(&table), out;
    struct err err;

    object_encode(&f->value, &o);
    assert_int_equal(f->value.ptr[0], 2);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    assert_int_equal(out.owner, CATALOG_SUPERUSER);
    assert_null(out.acl);
    buf_reset(&f->value);
    o.owner = 200;
    o.acl = &acl;
    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    check_table(&out);
    assert_int_equal(out.table->owner, 200);
    assert_int_equal(out.table->acl->n, 2);
    assert_memory_equal(out.acl->items, items, sizeof items);
    for (size_t cut = 0; cut < f->value.len; cut++)
        assert_int_equal(object_decode(bytes_of(f->value.ptr, cut), &f->mem, &out, &err),
                         ST_REJECT);
}

/* Format 1 has nothing behind its indexes; what is new comes in sections, and an unknown one is refused. */
static void table_descriptor_sections_are_read_or_refused(void **state)
{
    struct fixture *f = *state;
    struct constraint check = {
        .id = 4, .name = "t_check", .kind = CONSTRAINT_CHECK, .not_valid = true, .check_sql = "a"};
    struct column with_missing[5];
    struct object o = object_of_table(&table), out;
    struct table t = table;
    size_t plain;

    object_encode(&f->value, &o);
    plain = f->value.len;
    memcpy(with_missing, columns, sizeof columns);
    with_missing[3].missing = &f->row[3];
    with_missing[3].since = 6;
    t.columns = with_missing;
    t.constraints = &check;
    t.n_constraints = 1;
    buf_reset(&f->value);
    o.table = &t;
    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    assert_string_equal(out.table->constraints[0].check_sql, "a");
    assert_true(out.table->constraints[0].not_valid);
    assert_int_equal(datum_cmp(out.table->columns[3].missing, &f->row[3]), 0);
    assert_int_equal(out.table->missing_until, 6);
    f->value.ptr[plain] = 99; /* the first section's tag */
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_REJECT);
}

/* What indexes are over besides columns, and what entries hold besides their keys. */
static void table_descriptor_has_all_of_its_indexes(void **state)
{
    static const uint16_t included[] = {2, 4};
    struct fixture *f = *state;
    struct column with_computed[6];
    struct index with_more[3];
    struct table t = table;
    struct object o = object_of_table(&t), out;
    const struct index *ix;

    memcpy(with_computed, columns, sizeof columns);
    with_computed[5] = (struct column){.id = 10,
                                       .name = "(a > 1)",
                                       .type = TYPE_BOOL,
                                       .typmod = -1,
                                       .hidden = true,
                                       .computed_sql = "a > 1"};
    memcpy(with_more, indexes, sizeof indexes);
    with_more[1].partial = true;
    with_more[1].where = 5;
    with_more[2].included = included;
    with_more[2].n_included = 2;
    t.columns = with_computed;
    t.n_columns = 6;
    t.indexes = with_more;
    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    assert_string_equal(out.table->columns[5].computed_sql, "a > 1");
    ix = out.table->indexes;
    assert_false(ix[0].partial);
    assert_true(ix[1].partial);
    assert_int_equal(ix[1].where, 5);
    assert_int_equal(ix[1].n_included, 0);
    assert_false(ix[2].partial);
    assert_int_equal(ix[2].n_included, 2);
    assert_int_equal(ix[2].included[1], 4);
    assert_int_equal(object_decode(bytes_of(f->value.ptr, f->value.len - 1), &f->mem, &out, NULL),
                     ST_REJECT);
    with_more[1].where = 0; /* no condition */
    buf_reset(&f->value);
    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_REJECT);
}

static void placement_policy_of_an_unknown_format_is_refused(void **state)
{
    static const char policy[] = "voters (eu 3),\nsurvive node";
    struct fixture *f = *state;
    struct object o = {.kind = OBJECT_PLACEMENT,
                       .id = 200,
                       .version = 1,
                       .schema = 100,
                       .name = PLACEMENT_OF_WHOLE,
                       .comment = policy};
    struct object out;
    uint8_t *format;

    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    assert_string_equal(out.comment, policy);
    format = f->value.ptr + f->value.len - strlen(policy) - 2; /* the text's length is between */
    assert_int_equal(*format, 1);
    *format = 2;
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_REJECT);
    *format = 1;
    format[2] = 'V'; /* case does not matter */
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    format[2] = 'x';
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_REJECT);
}

static void placed_rows_are_in_order_or_refused(void **state)
{
    struct fixture *f = *state;
    struct placed_value values[] = {{bytes_str("a"), "voters (eu 3)"},
                                    {bytes_str("b"), "voters (us 3)"}};
    const struct placed_rows rows = {.column = 7, .values = values, .n = 2};
    struct object o = {.kind = OBJECT_PLACED_ROWS,
                       .id = 200,
                       .version = 1,
                       .schema = 100,
                       .name = PLACEMENT_OF_ROWS,
                       .rows = &rows};
    struct object out;

    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_OK);
    assert_int_equal(out.rows->column, 7);
    assert_int_equal(out.rows->n, 2);
    assert_string_equal(out.rows->values[1].policy, "voters (us 3)");
    for (size_t cut = 0; cut < f->value.len; cut++)
        assert_int_equal(object_decode(bytes_of(f->value.ptr, cut), &f->mem, &out, NULL),
                         ST_REJECT);
    buf_reset(&f->value);
    values[1].value = values[0].value;
    object_encode(&f->value, &o);
    assert_int_equal(object_decode(buf_bytes(&f->value), &f->mem, &out, NULL), ST_REJECT);
}

/* A row shows what a column that was added later had then, unless it is newer: there NULL is NULL. */
static void row_older_than_a_column_shows_its_missing_value(void **state)
{
    struct fixture *f = *state;
    struct column with_missing[5];
    struct table t = table;
    struct datum five = {.type = TYPE_BOOL, .b = true}, slots[5];

    memcpy(with_missing, columns, sizeof columns);
    with_missing[4].missing = &five;
    with_missing[4].since = t.missing_until = 8;
    t.columns = with_missing;
    f->row[4].null = true;
    for (t.version = 7; t.version < 9; t.version++) {
        buf_reset(&f->key);
        buf_reset(&f->value);
        assert_int_equal(row_key(&f->key, &t, &indexes[0], f->row, NULL), ST_OK);
        row_value(&f->value, &t, &indexes[0], f->row);
        assert_int_equal(row_decode(&t, &indexes[0], buf_bytes(&f->key), buf_bytes(&f->value), all,
                                    slots, &f->mem, NULL),
                         ST_OK);
        assert_int_equal(slots[4].null, t.version == 8);
    }
}

/* The parent has the first column as its key, the child both. */
static void row_of_interleaved_table_lies_behind_its_parent(void **state)
{
    static const struct index parent_pk = {
        .id = 1, .primary = true, .unique = true, .parts = pk_parts, .n_parts = 1};
    static const struct key_level above = {.table = 200, .index = 1, .n_parts = 1};
    struct fixture *f = *state;
    struct table parent = table, child = table;
    struct buf keys[4] = {{0}}, start = {0}, end = {0};
    struct key_level in;
    struct datum slots[5];

    parent.id = 200;
    parent.indexes = &parent_pk;
    parent.n_indexes = 1;
    parent.has_inner = true;
    child.levels = &above;
    child.n_levels = 1;
    /* Parent 1, its children "b" and "a" (descending), parent 2. */
    for (size_t i = 0; i < 4; i++) {
        f->row[0].i = i < 3 ? 1 : 2;
        f->row[1] = text(i == 1 ? "b" : "a");
        assert_int_equal(row_key(&keys[i], i % 3 == 0 ? &parent : &child,
                                 i % 3 == 0 ? &parent_pk : &indexes[0], f->row, NULL),
                         ST_OK);
        assert_true(i == 0 || bytes_cmp(buf_bytes(&keys[i - 1]), buf_bytes(&keys[i])) < 0);
        assert_int_equal(row_is_of(&parent, buf_bytes(&keys[i])), i % 3 == 0);
        assert_int_equal(row_is_of(&child, buf_bytes(&keys[i])), i % 3 != 0);
        assert_int_equal(row_inner(&parent, buf_bytes(&keys[i]), &in), i % 3 != 0);
        assert_true(i % 3 == 0 || (in.table == 300 && in.index == 1));
    }
    for (size_t i = 0; i < 8; i++) { /* a foreign span holds its key, and no row of the table */
        const struct table *t = i < 4 ? &parent : &child;
        bool foreign = row_foreign_span(t, t->indexes, buf_bytes(&keys[i % 4]), &start, &end);

        assert_int_equal(foreign, !row_is_of(t, buf_bytes(&keys[i % 4])));
        for (size_t k = 0; foreign && k < 4; k++)
            assert_int_equal(bytes_cmp(buf_bytes(&start), buf_bytes(&keys[k])) <= 0 &&
                                 bytes_cmp(buf_bytes(&keys[k]), buf_bytes(&end)) < 0,
                             t == &parent ? k % 3 != 0 : k == i % 4);
        start.len = end.len = 0;
    }
    row_value(&f->value, &child, &indexes[0], f->row);
    assert_int_equal(row_decode(&child, &indexes[0], buf_bytes(&keys[1]), buf_bytes(&f->value), all,
                                slots, &f->mem, NULL),
                     ST_OK);
    assert_true(slots[0].i == 1 && bytes_eq(slots[1].s, bytes_str("b")));
    assert_int_equal(row_decode(&child, &indexes[0], buf_bytes(&keys[0]), buf_bytes(&f->value), all,
                                slots, &f->mem, NULL),
                     ST_REJECT);
    row_put_range(&start, &end, &child, &indexes[0]);
    assert_true(bytes_cmp(buf_bytes(&start), buf_bytes(&keys[0])) < 0 &&
                bytes_cmp(buf_bytes(&end), buf_bytes(&keys[3])) > 0);
    for (size_t i = 0; i < 4; i++)
        buf_fini(&keys[i]);
    buf_fini(&start);
    buf_fini(&end);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(row_of_interleaved_table_lies_behind_its_parent, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(row_primary_round_trip_is_exact, set_up, tear_down),
        cmocka_unit_test_setup_teardown(row_index_entry_gives_key_and_primary_key, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(row_unique_entry_with_null_carries_primary_key, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(row_damaged_value_is_an_error, set_up, tear_down),
        cmocka_unit_test_setup_teardown(row_integers_of_every_length_round_trip, set_up, tear_down),
        cmocka_unit_test_setup_teardown(row_key_of_another_index_is_an_error, set_up, tear_down),
        cmocka_unit_test_setup_teardown(row_numeric_keys_keep_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(row_numeric_keys_ignore_trailing_zeros, set_up, tear_down),
        cmocka_unit_test_setup_teardown(object_round_trip_and_damage, set_up, tear_down),
        cmocka_unit_test_setup_teardown(object_of_the_first_format_is_a_table_in_public, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(object_has_its_owner_and_rights, set_up, tear_down),
        cmocka_unit_test_setup_teardown(table_descriptor_sections_are_read_or_refused, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(table_descriptor_has_all_of_its_indexes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(placement_policy_of_an_unknown_format_is_refused, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(placed_rows_are_in_order_or_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(row_older_than_a_column_shows_its_missing_value, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
