/* Placement policies in SQL: who has one, who inherits it, and what is refused. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/keycodec.h"
#include "placement/core/wanted.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/left.h"
#include "sql/catalog/row.h"
#include "tests/unit/sql/sqltest.h"

static const char nodes[] = "node 1 region=eu,zone=a\nnode 2 region=eu,zone=b\n"
                            "node 3 region=us,zone=a\nnode 4 region=us,zone=b\n"
                            "node 5 region=asia,zone=a\nnode 6 region=asia,zone=b down\n";

static int set_up(void **state)
{
    struct sqltest *t;

    (void)sqltest_set_up(state);
    t = *state;
    t->nodes = nodes;
    expect(t, "CREATE TABLE t (a int PRIMARY KEY, b int); CREATE INDEX i ON t (b)",
           "CREATE TABLE\nCREATE INDEX");
    return 0;
}

static void policy_is_inherited_until_there_is_an_own_one(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SHOW PLACEMENT", "SHOW");
    expect(t, "SHOW PLACEMENT FOR DATABASE meridian", "database|~|meridian|~|~|none\nSHOW");
    expect(t, "SHOW PLACEMENT FOR INDEX i", "index|public|i|~|~|none\nSHOW");
    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (EU 1, us 1, asia 1), survive region)",
           "ALTER DATABASE");
    expect(t, "SHOW PLACEMENT FOR INDEX i",
           "index|public|i|~|voters (eu 1, us 1, asia 1),\nsurvive region|inherited from database "
           "meridian\nSHOW");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (us 2))", "ALTER TABLE");
    expect(t, "SHOW PLACEMENT FOR INDEX i",
           "index|public|i|~|voters (us 2)|inherited from table t\nSHOW");
    expect(t, "ALTER INDEX i SET PLACEMENT (voters (asia 1))", "ALTER INDEX");
    expect(t, "SHOW PLACEMENT FOR INDEX i", "index|public|i|~|voters (asia 1)|own\nSHOW");
    expect(t, "SHOW PLACEMENT FOR TABLE public.t", "table|public|t|~|voters (us 2)|own\nSHOW");
    expect(t, "SHOW PLACEMENT",
           "database|~|meridian|~|voters (eu 1, us 1, asia 1),\nsurvive region|own\n"
           "table|public|t|~|voters (us 2)|own\nindex|public|i|~|voters (asia 1)|own\nSHOW");
    expect(t, "SELECT object_name, source FROM meridian.placement WHERE kind = 'index' ORDER BY 1",
           "i|own\nt_pkey|inherited from table t\nSELECT 2");
    expect(t, "ALTER TABLE t RESET PLACEMENT; ALTER INDEX i RESET PLACEMENT",
           "ALTER TABLE\nALTER INDEX");
    expect(t, "ALTER DATABASE postgres RESET PLACEMENT", "ALTER DATABASE");
    expect(t, "SHOW PLACEMENT", "SHOW");
    expect(t, "ALTER TABLE t RESET PLACEMENT", "ALTER TABLE"); /* there was none */
}

static void index_never_leaves_the_residency_of_its_table(void **state)
{
    struct sqltest *t = *state;

    expect(t, "ALTER INDEX i SET PLACEMENT (voters (us 1))", "ALTER INDEX");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1), residency (eu))", "ALTER TABLE");
    expect(t, "SHOW PLACEMENT FOR INDEX i",
           "index|public|i|~|voters (eu 1),\nresidency (eu)|inherited from table t\nSHOW");
    assert_non_null(strstr(sqltest_run(t, t->s, "ALTER INDEX i SET PLACEMENT (voters (us 2))"),
                           "ERROR 22023 table \"t\" has a residency"));
    assert_non_null(
        strstr(sqltest_run(t, t->s, "ALTER INDEX i SET PLACEMENT (voters (us 1), residency (us))"),
               "ERROR 22023 table \"t\" has a residency"));
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1), residency (eu, us))", "ALTER TABLE");
    expect(t, "ALTER INDEX i SET PLACEMENT (voters (us 1), residency (us))", "ALTER INDEX");
    expect(t, "SHOW PLACEMENT FOR INDEX i",
           "index|public|i|~|voters (us 1),\nresidency (us)|own\nSHOW");
}

static void what_cannot_be_kept_changes_nothing(void **state)
{
    struct sqltest *t = *state;

    expect(t, "ALTER TABLE t SET PLACEMENT (voters (us 1))", "ALTER TABLE");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1, mars 2))",
           "ERROR 42704 no node is in region \"mars\" [44]");
    expect(t, "SELECT 'ü'; ALTER TABLE t SET PLACEMENT (/* ü) */ voters (eu 1, mars 2))",
           "ü\nSELECT 1\nERROR 42704 no node is in region \"mars\" [65]");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 2, us 1), survive region)",
           "ERROR 53000 the policy does not meet its survival goal [59] If region eu is lost, 1 of "
           "3 votes are left, and 2 are needed.");
    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (asia 2))",
           "ERROR 53000 region \"asia\" has too few nodes for 2 replicas [48] It has 2 nodes, 1 of "
           "them up; a node can hold only one replica of a tablet.");
    expect(t, "SHOW PLACEMENT", "table|public|t|~|voters (us 1)|own\nSHOW");
    t->nodes = NULL;
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (us 1))",
           "ERROR 42704 no node is in region \"us\" [38]");
}

static void what_is_no_policy_is_refused_at_its_place(void **state)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t SET PLACEMENT (voters (eu))", "42601 a number expected at \")\" [40]"},
        {"ALTER TABLE t SET PLACEMENT ()", "42601 voters, witnesses, read replicas, leaders, "
                                           "survive, residency or history expected at the end "
                                           "[30]"},
        {"ALTER TABLE t SET PLACEMENT (voters (eu 1)", "42601 syntax error at end of input [43]"},
        {"ALTER INDEX i SET PLACEMENT (voters (eu 1), leaders (us))",
         "22023 leader region \"us\" has no voter [54]"},
        {"ALTER DATABASE meridian SET PLACEMENT (color (red))",
         "42601 voters, witnesses, read replicas, leaders, survive, residency or history expected "
         "at "
         "\"color\" [40]"},
        {"ALTER DATABASE other SET PLACEMENT (voters (eu 1))",
         "3D000 database \"other\" does not exist"},
        {"ALTER TABLE x SET PLACEMENT (voters (eu 1))", "42P01 relation \"x\" does not exist [13]"},
        {"ALTER TABLE nowhere.x SET PLACEMENT (voters (eu 1))",
         "3F000 schema \"nowhere\" does not exist"},
        {"ALTER TABLE i SET PLACEMENT (voters (eu 1))", "42809 \"i\" is not a table"},
        {"ALTER INDEX t SET PLACEMENT (voters (eu 1))", "42809 \"t\" is not an index"},
        {"ALTER INDEX t_pkey SET PLACEMENT (voters (eu 1))",
         "42809 the rows of table \"t\" are stored in index \"t_pkey\""},
        {"ALTER TABLE s SET PLACEMENT (voters (eu 1))", "42809 \"s\" is not a table"},
        {"ALTER TABLE temp SET PLACEMENT (voters (eu 1))",
         "42809 table \"temp\" is temporary and is not stored in a tablet"},
        {"SHOW PLACEMENT FOR VIEW t", "42601 syntax error at or near \"VIEW\" [20]"},
        {"SHOW TABLES FOR TABLE t", "42601 syntax error at or near \"FOR\" [13]"},
        {"SHOW PLACEMENT FOR TABLE x", "42P01 relation \"x\" does not exist [26]"},
    };
    struct sqltest *t = *state;

    expect(t, "CREATE SEQUENCE s; CREATE TEMP TABLE temp (a int)", "CREATE SEQUENCE\nCREATE TABLE");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *got = sqltest_run(t, t->s, cases[i][0]);

        if (strncmp(got, "ERROR ", 6) != 0 || strcmp(got + 6, cases[i][1]) != 0)
            fail_msg("%s: %s", cases[i][0], got);
    }
    expect(t, "ALTER TABLE IF EXISTS x SET PLACEMENT (voters (eu 1))",
           "NOTICE: relation \"x\" does not exist, skipping\nALTER TABLE");
    /* It is a word like others elsewhere. */
    expect(t, "CREATE TABLE placement (placement int); INSERT INTO placement VALUES (1)",
           "CREATE TABLE\nINSERT 0 1");
    expect(t, "UPDATE placement SET placement = (placement + 1) RETURNING placement",
           "2\nUPDATE 1");
}

static void policy_follows_its_object(void **state)
{
    struct sqltest *t = *state;

    expect(
        t,
        "ALTER TABLE t SET PLACEMENT (voters (eu 1)); ALTER INDEX i SET PLACEMENT (voters (us 1))",
        "ALTER TABLE\nALTER INDEX");
    expect(t, "COMMENT ON INDEX i IS 'far away'", "COMMENT");
    expect(t, "ALTER TABLE t RENAME TO t2; ALTER INDEX i RENAME TO i2; TRUNCATE t2",
           "ALTER TABLE\nALTER INDEX\nTRUNCATE TABLE");
    expect(t, "SHOW PLACEMENT",
           "table|public|t2|~|voters (eu 1)|own\nindex|public|i2|~|voters (us 1)|own\nSHOW");
    expect(t, "INSERT INTO t2 VALUES (1, 1); ALTER TABLE t2 ALTER a TYPE text",
           "INSERT 0 1\nALTER TABLE");
    expect_rows(t, "SELECT object_name, part, comment FROM meridian.comments", "t2|i2|far away");
    sqltest_restart(t);
    expect(t, "SHOW PLACEMENT",
           "table|public|t2|~|voters (eu 1)|own\nindex|public|i2|~|voters (us 1)|own\nSHOW");
    expect(t, "DROP INDEX i2; CREATE INDEX i2 ON t2 (b)", "DROP INDEX\nCREATE INDEX");
    expect(t, "SHOW PLACEMENT", "table|public|t2|~|voters (eu 1)|own\nSHOW");
    expect(t, "DROP TABLE t2; SHOW PLACEMENT", "DROP TABLE\nSHOW");
}

static void like_takes_policies_with_storage_and_indexes(void **state)
{
    struct sqltest *t = *state;

    expect(
        t,
        "ALTER TABLE t SET PLACEMENT (voters (eu 1)); ALTER INDEX i SET PLACEMENT (voters (us 1))",
        "ALTER TABLE\nALTER INDEX");
    expect(t, "CREATE TABLE none (LIKE t); CREATE TABLE ix (LIKE t INCLUDING INDEXES)",
           "CREATE TABLE\nCREATE TABLE");
    expect(
        t,
        "CREATE TABLE whole (LIKE t INCLUDING ALL); CREATE TEMP TABLE mine (LIKE t INCLUDING ALL)",
        "CREATE TABLE\nCREATE TABLE");
    expect_rows(t,
                "SELECT object_name, policy FROM meridian.placement WHERE source = 'own' AND "
                "object_name NOT IN ('t', 'i') ORDER BY 1",
                "ix_b_idx|voters (us 1)\nwhole|voters (eu 1)\nwhole_b_idx|voters (us 1)");
}

/* A part of a block as other schema changes are, and no reason for another one to begin again. */
static void policy_is_transactional(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect_in(t, other, "BEGIN; INSERT INTO t VALUES (1, 1)", "BEGIN\nINSERT 0 1");
    expect(t, "BEGIN; ALTER TABLE t SET PLACEMENT (voters (eu 1)); SHOW PLACEMENT FOR TABLE t",
           "BEGIN\nALTER TABLE\ntable|public|t|~|voters (eu 1)|own\nSHOW");
    expect(t, "ROLLBACK; SHOW PLACEMENT", "ROLLBACK\nSHOW");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1))", "ALTER TABLE");
    expect_in(t, other, "INSERT INTO t VALUES (2, 2); COMMIT", "INSERT 0 1\nCOMMIT");
    session_close(other);
}

static void owners_place_their_tables(void **state)
{
    struct sqltest *t = *state;
    struct session *ann;

    expect(t, "CREATE ROLE ann LOGIN; GRANT CREATE ON SCHEMA public TO ann", "CREATE ROLE\nGRANT");
    ann = sqltest_session_of(t, "ann");
    expect_in(t, ann, "ALTER TABLE t SET PLACEMENT (voters (eu 1))",
              "ERROR 42501 must be owner of table t");
    expect_in(t, ann, "ALTER INDEX i SET PLACEMENT (voters (eu 1))",
              "ERROR 42501 must be owner of index i");
    expect_in(t, ann, "ALTER DATABASE meridian RESET PLACEMENT",
              "ERROR 42501 must be owner of database meridian");
    expect_in(t, ann, "CREATE TABLE hers (a int); ALTER TABLE hers SET PLACEMENT (voters (eu 1))",
              "CREATE TABLE\nALTER TABLE");
    session_close(ann);
    expect(t, "REASSIGN OWNED BY ann TO postgres; DROP OWNED BY ann; DROP ROLE ann",
           "REASSIGN OWNED\nDROP OWNED\nDROP ROLE");
}

/* Database, table and index, and the bytes of the first column. */
static void put_key(struct buf *out, struct bytes key)
{
    struct rd r = rd_of(key);

    for (int i = 0; i < 3 && rd_left(&r) > 0; i++)
        buf_printf(out, "%s%" PRIu64, i > 0 ? "/" : "", key_get_id(&r));
    while (rd_left(&r) > 0)
        buf_printf(out, " %02x", rd_u8(&r));
}

/* "start..end object: policy", a range a line. */
static void ranges_are(struct sqltest *t, const char *expected)
{
    struct wanted_source from = sql_database_wanted(t->db);
    struct wanted_range *ranges;
    struct buf out = {0}, policy = {0};
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    assert_int_equal(from.look(from.arg, &mem, &ranges, &n, NULL), ST_OK);
    for (size_t i = 0; i < n; i++) {
        if (i > 0)
            assert_true(bytes_cmp(ranges[i - 1].end, ranges[i].start) <= 0);
        put_key(&out, ranges[i].start);
        buf_printf(&out, "..");
        put_key(&out, ranges[i].end);
        buf_reset(&policy);
        policy_print(ranges[i].policy, &policy);
        buf_printf(&out, " %s: %.*s", ranges[i].object, (int)policy.len, (const char *)policy.ptr);
    }
    buf_put_u8(&out, 0);
    assert_string_equal(out.ptr, expected);
    buf_fini(&out);
    buf_fini(&policy);
    arena_fini(&mem);
}

static void ranges_cover_the_keys_that_have_a_policy(void **state)
{
    struct sqltest *t = *state;

    ranges_are(t, "");
    expect(t, "CREATE SCHEMA s; CREATE TABLE s.u (a int PRIMARY KEY, b int UNIQUE, c int UNIQUE)",
           "CREATE SCHEMA\nCREATE TABLE");
    expect(t, "CREATE TABLE between_them (a int PRIMARY KEY)", "CREATE TABLE");
    expect(t, "CREATE TABLE v (a int PRIMARY KEY)", "CREATE TABLE");
    expect(t, "ALTER INDEX s.u_b_key SET PLACEMENT (voters (us 2))", "ALTER INDEX");
    ranges_are(t, "1/102/2..1/102/3 index s.u_b_key: voters (us 2)\n");
    expect(t, "ALTER TABLE s.u SET PLACEMENT (voters (us 1))", "ALTER TABLE");
    ranges_are(t, "1/102..1/102/2 table s.u: voters (us 1)\n"
                  "1/102/2..1/102/3 index s.u_b_key: voters (us 2)\n"
                  "1/102/3..1/103 table s.u: voters (us 1)\n");
    expect(t,
           "ALTER DATABASE meridian SET PLACEMENT (voters (eu 1)); ALTER TABLE v SET PLACEMENT "
           "(voters (asia 1))",
           "ALTER DATABASE\nALTER TABLE");
    ranges_are(t, "..1/102 database meridian: voters (eu 1)\n"
                  "1/102..1/102/2 table s.u: voters (us 1)\n"
                  "1/102/2..1/102/3 index s.u_b_key: voters (us 2)\n"
                  "1/102/3..1/103 table s.u: voters (us 1)\n"
                  "1/103..1/104 database meridian: voters (eu 1)\n"
                  "1/104..1/105 table public.v: voters (asia 1)\n"
                  "1/105.. database meridian: voters (eu 1)\n");
    expect(t, "ALTER TABLE s.u RESET PLACEMENT", "ALTER TABLE");
    ranges_are(t, "..1/102/2 database meridian: voters (eu 1)\n"
                  "1/102/2..1/102/3 index s.u_b_key: voters (us 2)\n"
                  "1/102/3..1/104 database meridian: voters (eu 1)\n"
                  "1/104..1/105 table public.v: voters (asia 1)\n"
                  "1/105.. database meridian: voters (eu 1)\n");
    expect(t, "DROP SCHEMA s CASCADE", "NOTICE: drop cascades to table s.u\nDROP SCHEMA");
    ranges_are(t, "..1/104 database meridian: voters (eu 1)\n"
                  "1/104..1/105 table public.v: voters (asia 1)\n"
                  "1/105.. database meridian: voters (eu 1)\n");
}

/* Table r, with rows in eu and us. */
static void make_regions(struct sqltest *t)
{
    expect(t,
           "CREATE TYPE home AS ENUM ('eu', 'us', 'asia'); CREATE TABLE r (h home, a int, b int, "
           "PRIMARY KEY (h, a))",
           "CREATE TYPE\nCREATE TABLE");
    expect(t, "CREATE INDEX r_b ON r (h DESC, b)", "CREATE INDEX");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (us 2)) WHERE h = 'us'", "ALTER TABLE");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (us 1)) WHERE h = 'us'", "ALTER TABLE");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (eu 1), residency (eu)) WHERE h = 'eu'",
           "ALTER TABLE");
}

static void rows_are_placed_by_their_region_column(void **state)
{
    struct sqltest *t = *state;

    make_regions(t);
    expect(t, "SHOW PLACEMENT",
           "rows|public|r|h = 'eu'|voters (eu 1),\nresidency (eu)|own\n"
           "rows|public|r|h = 'us'|voters (us 1)|own\nSHOW");
    expect(t, "SHOW PLACEMENT FOR TABLE r",
           "table|public|r|~|~|none\n"
           "rows|public|r|h = 'eu'|voters (eu 1),\nresidency (eu)|own\n"
           "rows|public|r|h = 'us'|voters (us 1)|own\nSHOW");
    ranges_are(t, "1/102/1 10 80 00 00 00 00 00 00 00..1/102/1 10 80 00 00 00 00 00 00 01 table "
                  "public.r where h = 'eu': voters (eu 1),\n"
                  "residency (eu)\n"
                  "1/102/1 10 80 00 00 01 00 00 00 00..1/102/1 10 80 00 00 01 00 00 00 01 table "
                  "public.r where h = 'us': voters (us 1)\n"
                  "1/102/2 10 7f ff ff fe ff ff ff ff..1/102/2 10 7f ff ff ff table public.r where "
                  "h = 'us': voters (us 1)\n"
                  "1/102/2 10 7f ff ff ff ff ff ff ff..1/102/2 10 80 table public.r where h = "
                  "'eu': voters (eu 1),\n"
                  "residency (eu)\n"
                  "1/102/3..1/103 table public.r where h = 'eu': voters (eu 1),\n"
                  "residency (eu)\n");
    expect(t,
           "ALTER TABLE r SET PLACEMENT (voters (asia 1)); ALTER INDEX r_b SET PLACEMENT (voters "
           "(us 2))",
           "ALTER TABLE\nALTER INDEX");
    ranges_are(t, "1/102..1/102/1 10 80 00 00 00 00 00 00 00 table public.r: voters (asia 1)\n"
                  "1/102/1 10 80 00 00 00 00 00 00 00..1/102/1 10 80 00 00 00 00 00 00 01 table "
                  "public.r where h = 'eu': voters (eu 1),\n"
                  "residency (eu)\n"
                  "1/102/1 10 80 00 00 00 00 00 00 01..1/102/1 10 80 00 00 01 00 00 00 00 table "
                  "public.r: voters (asia 1)\n"
                  "1/102/1 10 80 00 00 01 00 00 00 00..1/102/1 10 80 00 00 01 00 00 00 01 table "
                  "public.r where h = 'us': voters (us 1)\n"
                  "1/102/1 10 80 00 00 01 00 00 00 01..1/102/2 table public.r: voters (asia 1)\n"
                  "1/102/2..1/102/2 10 7f ff ff fe ff ff ff ff index public.r_b: voters (us 2)\n"
                  "1/102/2 10 7f ff ff fe ff ff ff ff..1/102/2 10 7f ff ff ff table public.r where "
                  "h = 'us': voters (us 1)\n"
                  "1/102/2 10 7f ff ff ff..1/102/2 10 7f ff ff ff ff ff ff ff index public.r_b: "
                  "voters (us 2)\n"
                  "1/102/2 10 7f ff ff ff ff ff ff ff..1/102/2 10 80 table public.r where h = "
                  "'eu': voters (eu 1),\n"
                  "residency (eu)\n"
                  "1/102/2 10 80..1/102/3 index public.r_b: voters (us 2)\n"
                  "1/102/3..1/103 table public.r where h = 'eu': voters (eu 1),\n"
                  "residency (eu)\n");
}

static void regions_that_are_all_labels_have_nothing_between_them(void **state)
{
    struct sqltest *t = *state;

    make_regions(t);
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (asia 1)) WHERE h = 'asia'", "ALTER TABLE");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (asia 1))", "ALTER TABLE");
    ranges_are(
        t,
        "1/102..1/102/1 10 80 00 00 00 00 00 00 01 table public.r where h = 'eu': voters (eu 1),\n"
        "residency (eu)\n"
        "1/102/1 10 80 00 00 00 00 00 00 01..1/102/1 10 80 00 00 01 00 00 00 01 table public.r "
        "where h = 'us': voters (us 1)\n"
        "1/102/1 10 80 00 00 01 00 00 00 01..1/102/2 10 7f ff ff fe table public.r where h = "
        "'asia': voters (asia 1)\n"
        "1/102/2 10 7f ff ff fe..1/102/2 10 7f ff ff ff table public.r where h = 'us': voters (us "
        "1)\n"
        "1/102/2 10 7f ff ff ff..1/103 table public.r where h = 'eu': voters (eu 1),\n"
        "residency (eu)\n");
}

static void indexes_to_come_begin_in_the_narrowest_residency(void **state)
{
    struct sqltest *t = *state;

    expect(t, "ALTER TABLE t SET PLACEMENT (voters (us 1), residency (eu, us))", "ALTER TABLE");
    expect(t, "ALTER INDEX i SET PLACEMENT (voters (eu 1), residency (eu))", "ALTER INDEX");
    ranges_are(t, "1/100..1/100/2 table public.t: voters (us 1),\nresidency (eu, us)\n"
                  "1/100/2..1/100/3 index public.i: voters (eu 1),\nresidency (eu)\n"
                  "1/100/3..1/101 table public.t: voters (us 1),\nresidency (eu, us)\n");
    expect(t, "ALTER INDEX i RESET PLACEMENT; ALTER TABLE t RESET PLACEMENT",
           "ALTER INDEX\nALTER TABLE");
    expect(t, "CREATE TYPE home AS ENUM ('eu', 'us'); CREATE TABLE r (h home PRIMARY KEY)",
           "CREATE TYPE\nCREATE TABLE");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (us 1), residency (eu, us)) WHERE h = 'us'",
           "ALTER TABLE");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (eu 1), residency (eu)) WHERE h = 'eu'",
           "ALTER TABLE");
    ranges_are(t, "1/104..1/104/1 10 80 00 00 00 00 00 00 01 table public.r where h = 'eu': voters "
                  "(eu 1),\nresidency (eu)\n"
                  "1/104/1 10 80 00 00 00 00 00 00 01..1/104/2 table public.r where h = 'us': "
                  "voters (us 1),\nresidency (eu, us)\n"
                  "1/104/2..1/105 table public.r where h = 'eu': voters (eu 1),\nresidency (eu)\n");
}

static void expect_error(struct sqltest *t, const char *statement, const char *beginning)
{
    const char *got = sqltest_run(t, t->s, statement);

    if (strstr(got, beginning) == NULL)
        fail_msg("%s: %s", statement, got);
}

static void indexes_of_interleaved_tables_go_with_the_outermost_one(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "CREATE TABLE c (a int, n int, x int UNIQUE, PRIMARY KEY (a, n)) INTERLEAVE IN PARENT t",
           "CREATE TABLE");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1), residency (eu))", "ALTER TABLE");
    ranges_are(t, "1/100..1/102 table public.t: voters (eu 1),\nresidency (eu)\n");
    expect_error(t, "ALTER INDEX c_x_key SET PLACEMENT (voters (us 1))", "ERROR 22023");
    expect(t, "ALTER TABLE t RESET PLACEMENT; DROP INDEX i", "ALTER TABLE\nDROP INDEX");
    expect_error(t, "ALTER TABLE t SET PLACEMENT (voters (us 1)) WHERE a = 1",
                 "ERROR 42P16 index \"c_x_key\"");
    expect(
        t,
        "ALTER TABLE c DROP CONSTRAINT c_x_key; CREATE INDEX ON c (a, x) WITH (interleave = off)",
        "ALTER TABLE\nCREATE INDEX");
    expect(t, "CREATE INDEX ON c (a, n, x)", "CREATE INDEX"); /* it needs no range of its own */
    expect_error(t, "ALTER TABLE t SET PLACEMENT (voters (us 1)) WHERE a = 1.5", "ERROR 42804");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (us 1)) WHERE a = 1", "ALTER TABLE");
    ranges_are(t, "1/100/1 10 80 00 00 00 00 00 00 01..1/100/1 10 80 00 00 00 00 00 00 02 table "
                  "public.t where a = '1': voters (us 1)\n"
                  "1/101/4 10 80 00 00 00 00 00 00 01..1/101/4 10 80 00 00 00 00 00 00 02 table "
                  "public.t where a = '1': voters (us 1)\n");
    expect_error(t, "CREATE INDEX ON c (x)", "ERROR 42P16");
    expect_error(
        t,
        "CREATE TABLE d (a int, n int, m int UNIQUE, PRIMARY KEY (a, n, m)) INTERLEAVE IN PARENT c",
        "ERROR 42P16");
}

/* The only tablet is on node 1, and nobody moves it. */
static void first_row_waits_for_the_residency(void **state)
{
    struct sqltest *t = *state;

    expect(t, "INSERT INTO t VALUES (1, 1)", "INSERT 0 1");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (us 1), residency (us))", "ALTER TABLE");
    expect(t, "INSERT INTO t VALUES (2, 2)", "INSERT 0 1");
    expect_error(t, "CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u VALUES (1, 1)",
                 "ERROR 55000 the residency of table \"u\" is not in effect yet");
    expect(t, "CREATE TABLE u (LIKE t INCLUDING ALL)", "CREATE TABLE");
    expect_error(t,
                 "SET statement_timeout = 100; MERGE INTO u USING t ON false WHEN NOT MATCHED THEN "
                 "INSERT VALUES (a, b)",
                 "ERROR 57014");
    expect(t, "ALTER TABLE u SET PLACEMENT (voters (eu 1), residency (eu))", "ALTER TABLE");
    expect(t, "INSERT INTO u VALUES (1, 1)", "INSERT 0 1");
}

static void rows_with_residencies_that_exclude_each_other_get_no_new_keys(void **state)
{
    struct sqltest *t = *state;

    make_regions(t);
    expect(t, "INSERT INTO r VALUES ('us', 1, 1)", "INSERT 0 1");
    expect(t, "CREATE INDEX ON r (h, b, a)", "CREATE INDEX");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (us 1), residency (us)) WHERE h = 'us'",
           "ALTER TABLE");
    expect_error(t, "CREATE INDEX ON r (h, a, b)",
                 "ERROR 0A000 rows of table \"r\" have mutually exclusive residencies");
    expect_error(t, "ALTER TABLE r ALTER b TYPE text",
                 "ERROR 0A000 rows of table \"r\" have mutually exclusive residencies");
    expect(t, "TRUNCATE r", "TRUNCATE TABLE");
    expect(t, "CREATE INDEX ON r (h, a, b)", "CREATE INDEX");
}

static void regions_follow_their_column(void **state)
{
    struct sqltest *t = *state;

    make_regions(t);
    expect(t,
           "ALTER TABLE r RENAME h TO where_from; TRUNCATE r; ALTER TYPE home RENAME VALUE 'us' TO "
           "'usa'",
           "ALTER TABLE\nTRUNCATE TABLE\nALTER TYPE");
    expect(t, "ALTER TABLE r RESET PLACEMENT WHERE where_from = 'eu'", "ALTER TABLE");
    expect_rows(t, "SELECT rows_where FROM meridian.placement WHERE kind = 'rows'",
                "where_from = 'usa'");
    expect(t, "ALTER TABLE r RESET PLACEMENT WHERE where_from = 'usa'", "ALTER TABLE");
    expect(t, "CREATE UNIQUE INDEX ON r (b)", "CREATE INDEX"); /* as it was before */
}

static void region_column_begins_all_indexes(void **state)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t SET PLACEMENT (voters (us 1)) WHERE b = 1",
         "42P16 index \"t_pkey\" does not begin with placement column \"b\" of table \"t\" Each "
         "new key would have to be checked for uniqueness in all regions."},
        {"ALTER TABLE t SET PLACEMENT (voters (us 1)) WHERE a = 1",
         "42P16 index \"i\" does not begin with placement column \"a\" of table \"t\" Its entries "
         "would not be stored with their rows."},
        {"ALTER TABLE heap SET PLACEMENT (voters (us 1)) WHERE a = 1",
         "42P16 table \"heap\" has no primary key that begins with placement column \"a\""},
        {"ALTER TABLE r ADD UNIQUE (mail)",
         "42P16 index \"r_mail_key\" does not begin with placement column \"home\" of table \"r\" "
         "Each new key would have to be checked for uniqueness in all regions."},
        {"CREATE INDEX ON r (mail)",
         "42P16 index \"r_mail_idx\" does not begin with placement column \"home\" of table \"r\" "
         "Its entries would not be stored with their rows."},
        {"ALTER TABLE r DROP CONSTRAINT r_pkey",
         "42P16 table \"r\" has no primary key that begins with placement column \"home\""},
        {"ALTER TABLE r DROP home",
         "42P16 table \"r\" has no primary key that begins with placement column \"home\""},
        {"ALTER TABLE r ALTER home TYPE int USING 1",
         "0A000 cannot alter type of placement column \"home\""},
        {"ALTER TABLE r SET PLACEMENT (voters (us 1)) WHERE id = 1",
         "55000 column \"home\" is already the placement column of table \"r\""},
        {"ALTER TABLE r SET PLACEMENT (voters (us 1)) WHERE x = 1",
         "42703 column \"x\" does not exist [51]"},
        {"ALTER TABLE r SET PLACEMENT (voters (us 1)) WHERE home = NULL",
         "22004 placement column \"home\" cannot be NULL [58]"},
        {"ALTER TABLE n SET PLACEMENT (voters (us 1)) WHERE n = 1",
         "0A000 rows cannot be placed by a column of type numeric"},
        {"ALTER INDEX i SET PLACEMENT (voters (us 1)) WHERE b = 1",
         "0A000 ALTER INDEX is not supported yet [45]"},
    };
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE heap (a int); CREATE TABLE n (n numeric PRIMARY KEY)",
           "CREATE TABLE\nCREATE TABLE");
    expect(t,
           "CREATE TABLE r (home text, id int, mail text, PRIMARY KEY (home, id), UNIQUE (home, "
           "mail))",
           "CREATE TABLE");
    expect(t, "ALTER TABLE r SET PLACEMENT (voters (eu 1)) WHERE home = 'eu'", "ALTER TABLE");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *got = sqltest_run(t, t->s, cases[i][0]);

        if (strncmp(got, "ERROR ", 6) != 0 || strcmp(got + 6, cases[i][1]) != 0)
            fail_msg("%s: %s", cases[i][0], got);
    }
    expect(t, "CREATE INDEX ON r (home, mail, id); ALTER TABLE r ALTER mail TYPE varchar(9)",
           "CREATE INDEX\nALTER TABLE");
}

/* Statistics lie where the catalog does. */
static void values_stay_in_their_residency(void **state)
{
    static const char kept[] =
        "SELECT most_common_vals IS NOT NULL, n_distinct FROM pg_stats WHERE "
        "tablename = 't' AND attname = 'b'";
    struct sqltest *t = *state;
    bool stop = false;

    expect(t, "INSERT INTO t SELECT g, g % 2 FROM generate_series(1, 100) g", "INSERT 0 100");
    expect(t, "ANALYZE t", "ANALYZE");
    expect_rows(t, kept, "t|2");
    expect(t, "ALTER INDEX i SET PLACEMENT (voters (eu 1), residency (eu))", "ALTER INDEX");
    for (int i = 0; i < 2; i++) /* and read anew */
        (void)sql_database_round(t->db, &stop);
    expect_rows(t, kept, "f|2");
    expect(t, "ANALYZE t", "ANALYZE");
    expect_rows(t, kept, "f|2");
    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (eu 2), residency (eu))",
           "ALTER DATABASE");
    expect(t, "ANALYZE t", "ANALYZE");
    expect_rows(t, kept, "f|2"); /* the catalog may leave, and the index stay */
    expect(t, "ALTER INDEX i RESET PLACEMENT", "ALTER INDEX");
    expect(t, "ANALYZE t", "ANALYZE");
    expect_rows(t, kept, "f|2"); /* the table may get a residency of its own later */
    expect(t, "ALTER DATABASE meridian RESET PLACEMENT", "ALTER DATABASE");
    expect(t, "ANALYZE t", "ANALYZE");
    expect_rows(t, kept, "t|2");
}

/* As the job does that looks after dropped ranges; index 0: of the table. */
static void forget_left(struct sqltest *t, uint32_t table, uint32_t index)
{
    struct buf start = {0};
    struct txn *txn;

    row_put_table(&start, table);
    if (index != 0)
        key_put_id(&start, index);
    assert_int_equal(txn_begin(t->space, &(struct txn_options){.mode = TXN_READ_WRITE}, &txn, NULL),
                     ST_OK);
    assert_int_equal(left_delete(txn, buf_bytes(&start), NULL), ST_OK);
    assert_int_equal(txn_commit_wait(txn, NULL, NULL), ST_OK);
    txn_free(txn);
    buf_fini(&start);
}

#define IN_EU ": voters (eu 1),\nresidency (eu, us)\n"
#define IN_US ": voters (us 1),\nresidency (us)\n"

/* Their rows can still be read AS OF a time before. */
static void dropped_rows_keep_their_policy(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE v (a int PRIMARY KEY)", "CREATE TABLE");
    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (asia 1))", "ALTER DATABASE");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1), residency (eu, us))", "ALTER TABLE");
    expect(t, "ALTER INDEX i SET PLACEMENT (voters (us 1), residency (us))", "ALTER INDEX");
    expect(t, "TRUNCATE t, v", "TRUNCATE TABLE");
    ranges_are(t, "..1/100 database meridian: voters (asia 1)\n"
                  "1/100..1/100/2 table public.t" IN_EU
                  "1/100/2..1/100/3 dropped rows of table public.t" IN_US
                  "1/100/3..1/100/4 table public.t" IN_EU "1/100/4..1/100/5 index public.i" IN_US
                  "1/100/5..1/101 table public.t" IN_EU
                  "1/101.. database meridian: voters (asia 1)\n");
    expect(t, "DROP TABLE t, v", "DROP TABLE");
    ranges_are(t, "..1/100 database meridian: voters (asia 1)\n"
                  "1/100..1/100/2 dropped rows of table public.t" IN_EU
                  "1/100/2..1/100/3 dropped rows of table public.t" IN_US
                  "1/100/3..1/100/4 dropped rows of table public.t" IN_EU
                  "1/100/4..1/100/5 dropped rows of table public.t" IN_US
                  "1/100/5..1/101 dropped rows of table public.t" IN_EU
                  "1/101.. database meridian: voters (asia 1)\n");
    for (uint32_t index = 0; index <= 2; index++)
        forget_left(t, 100, index);
    ranges_are(t, ".. database meridian: voters (asia 1)\n");
}

/* No tablet is cut for them until the policy around them changes. */
static void dropped_rows_stay_when_table_or_database_leave(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE v (a int PRIMARY KEY)", "CREATE TABLE");
    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (us 1), residency (us))",
           "ALTER DATABASE");
    expect(t, "DROP TABLE v; DROP INDEX i", "DROP TABLE\nDROP INDEX");
    ranges_are(t, ".. database meridian" IN_US);
    expect(t, "ALTER DATABASE meridian RESET PLACEMENT", "ALTER DATABASE");
    expect(t, "ALTER TABLE t SET PLACEMENT (voters (eu 1))", "ALTER TABLE");
    ranges_are(t, "1/100..1/100/2 table public.t: voters (eu 1)\n"
                  "1/100/2..1/100/3 dropped rows of table public.t" IN_US
                  "1/100/3..1/101 table public.t: voters (eu 1)\n"
                  "1/101..1/102 dropped rows of table public.v" IN_US);
}

static void damaged_note_is_no_lack_of_a_residency(void **state)
{
    struct sqltest *t = *state;
    struct buf key = {0};
    struct txn *txn;

    catalog_system_prefix(&key, CATALOG_TABLE_LEFT);
    row_put_table(&key, 99);
    assert_int_equal(txn_begin(t->space, &(struct txn_options){.mode = TXN_READ_WRITE}, &txn, NULL),
                     ST_OK);
    assert_int_equal(txn_put(txn, buf_bytes(&key), bytes_str("\3cut"), NULL), ST_OK);
    assert_int_equal(txn_commit_wait(txn, NULL, NULL), ST_OK);
    txn_free(txn);
    buf_fini(&key);
    expect_error(t, "SELECT * FROM meridian.replicas", "ERROR XX001 the record of a dropped table");
}

/* The only tablet is on node 1. */
static void create_table_as_writes_no_row_outside(void **state)
{
    struct sqltest *t = *state;

    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (us 1), residency (us))",
           "ALTER DATABASE");
    expect_error(t, "CREATE TABLE u AS SELECT 1 AS a",
                 "ERROR 55000 the residency of table \"u\" is not in effect yet");
    expect(t, "CREATE TABLE u AS SELECT 1 AS a WHERE false", "SELECT 0");
    expect(t, "CREATE TEMP TABLE own AS SELECT 1 AS a", "SELECT 1");
    expect(t, "ALTER DATABASE meridian SET PLACEMENT (voters (eu 1), residency (eu))",
           "ALTER DATABASE");
    expect(t, "CREATE TABLE w AS SELECT 1 AS a", "SELECT 1");
}

static void make_view(void *arg)
{
    struct sqltest *t = arg, other = {0};
    struct session *s = sqltest_session(t);

    if (*sqltest_run(&other, s, "SELECT 1 FROM meridian.jobs WHERE ended IS NULL") == '1')
        (void)sqltest_run(&other, s,
                          "CREATE VIEW uses_b AS SELECT b FROM big"); /* there may be one */
    session_close(s);
    buf_fini(&other.out);
}

/* A view that is made meanwhile is found when the job publishes. */
static void last_step_of_a_job_stores_no_text_of_its_own(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE big (a int PRIMARY KEY, b int)", "CREATE TABLE");
    expect(t, "INSERT INTO big SELECT g, g FROM generate_series(1, 21000) g", "INSERT 0 21000");
    expect(t, "ALTER TABLE big SET PLACEMENT (voters (eu 1), residency (eu))", "ALTER TABLE");
    memspace_after_commit(t->space, make_view, t);
    expect_error(t, "ALTER TABLE big ALTER b TYPE text",
                 "ERROR 0A000 the change of table \"big\" was rejected Values are not shown");
    memspace_after_commit(t->space, NULL, NULL);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, sqltest_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(policy_is_inherited_until_there_is_an_own_one),
        CASE(index_never_leaves_the_residency_of_its_table),
        CASE(indexes_of_interleaved_tables_go_with_the_outermost_one),
        CASE(first_row_waits_for_the_residency),
        CASE(rows_with_residencies_that_exclude_each_other_get_no_new_keys),
        CASE(what_cannot_be_kept_changes_nothing),
        CASE(what_is_no_policy_is_refused_at_its_place),
        CASE(policy_follows_its_object),
        CASE(like_takes_policies_with_storage_and_indexes),
        CASE(policy_is_transactional),
        CASE(owners_place_their_tables),
        CASE(ranges_cover_the_keys_that_have_a_policy),
        CASE(rows_are_placed_by_their_region_column),
        CASE(regions_that_are_all_labels_have_nothing_between_them),
        CASE(indexes_to_come_begin_in_the_narrowest_residency),
        CASE(region_column_begins_all_indexes),
        CASE(regions_follow_their_column),
        CASE(values_stay_in_their_residency),
        CASE(dropped_rows_keep_their_policy),
        CASE(dropped_rows_stay_when_table_or_database_leave),
        CASE(damaged_note_is_no_lack_of_a_residency),
        CASE(create_table_as_writes_no_row_outside),
        CASE(last_step_of_a_job_stores_no_text_of_its_own),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
