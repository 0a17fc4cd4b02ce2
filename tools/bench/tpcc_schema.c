/* The tables of bench tpcc (clause 1.3), and its five transactions as functions (2.4 to 2.8). */
#include "tools/bench/tpcc_int.h"

static const char *const tables[] = {
    "DROP TABLE IF EXISTS tpcc_order_line, tpcc_new_order, tpcc_order, tpcc_history, "
    "tpcc_customer, tpcc_stock, tpcc_district, tpcc_warehouse, tpcc_item",

    "CREATE TABLE tpcc_item (i_id int PRIMARY KEY, i_im_id int, i_name varchar(24), "
    "i_price numeric(5, 2), i_data varchar(50))",

    "CREATE TABLE tpcc_warehouse (w_id int PRIMARY KEY, w_name varchar(10), "
    "w_street_1 varchar(20), w_street_2 varchar(20), w_city varchar(20), w_state char(2), "
    "w_zip char(9), w_tax numeric(4, 4), w_ytd numeric(12, 2))",

    "CREATE TABLE tpcc_district (d_w_id int, d_id int, d_name varchar(10), "
    "d_street_1 varchar(20), d_street_2 varchar(20), d_city varchar(20), d_state char(2), "
    "d_zip char(9), d_tax numeric(4, 4), d_ytd numeric(12, 2), d_next_o_id int, "
    "PRIMARY KEY (d_w_id, d_id))",

    "CREATE TABLE tpcc_stock (s_w_id int, s_i_id int, s_quantity int, s_dist_01 char(24), "
    "s_dist_02 char(24), s_dist_03 char(24), s_dist_04 char(24), s_dist_05 char(24), "
    "s_dist_06 char(24), s_dist_07 char(24), s_dist_08 char(24), s_dist_09 char(24), "
    "s_dist_10 char(24), s_ytd int, s_order_cnt int, s_remote_cnt int, s_data varchar(50), "
    "PRIMARY KEY (s_w_id, s_i_id))",

    "CREATE TABLE tpcc_customer (c_w_id int, c_d_id int, c_id int, c_first varchar(16), "
    "c_middle char(2), c_last varchar(16), "
    "c_street_1 varchar(20), c_street_2 varchar(20), c_city varchar(20), c_state char(2), "
    "c_zip char(9), c_phone char(16), c_since timestamp, c_credit char(2), "
    "c_credit_lim numeric(12, 2), "
    "c_discount numeric(4, 4), c_balance numeric(12, 2), c_ytd_payment numeric(12, 2), "
    "c_payment_cnt int, c_delivery_cnt int, c_data varchar(500), "
    "PRIMARY KEY (c_w_id, c_d_id, c_id))",

    "CREATE INDEX tpcc_customer_by_name ON tpcc_customer (c_w_id, c_d_id, c_last, c_first)",

    "CREATE TABLE tpcc_history (h_c_w_id int, h_c_d_id int, h_c_id int, h_w_id int, h_d_id int, "
    "h_date timestamp, h_amount numeric(6, 2), h_data varchar(24))",

    "CREATE TABLE tpcc_order (o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamp, "
    "o_carrier_id int, o_ol_cnt int, o_all_local int, PRIMARY KEY (o_w_id, o_d_id, o_id))",

    "CREATE INDEX tpcc_order_by_customer ON tpcc_order (o_w_id, o_d_id, o_c_id, o_id)",

    "CREATE TABLE tpcc_new_order (no_w_id int, no_d_id int, no_o_id int, "
    "PRIMARY KEY (no_w_id, no_d_id, no_o_id))",

    "CREATE TABLE tpcc_order_line (ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, "
    "ol_i_id int, ol_supply_w_id int, ol_delivery_d timestamp, ol_quantity int, "
    "ol_amount numeric(6, 2), ol_dist_info char(24), "
    "PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number))",
};

/* An unknown item raises P0002, which rolls the order back. */
static const char new_order[] =
    "tpcc_new_order(w int, d int, c int, items int[], suppliers int[], quantities int[])\n"
    "RETURNS numeric LANGUAGE plpgsql AS $$\n"
    "DECLARE\n"
    "  o int; tax numeric; district_tax numeric; total numeric := 0; brands text := '';\n"
    "  customer record; item record; stock record;\n"
    "BEGIN\n"
    "  SELECT w_tax INTO STRICT tax FROM tpcc_warehouse WHERE w_id = w;\n"
    "  UPDATE tpcc_district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = w AND d_id = d\n"
    "    RETURNING d_next_o_id - 1, d_tax INTO STRICT o, district_tax;\n"
    "  SELECT c_discount, c_last, c_credit INTO STRICT customer FROM tpcc_customer\n"
    "    WHERE c_w_id = w AND c_d_id = d AND c_id = c;\n"
    "  INSERT INTO tpcc_order VALUES (w, d, o, c, localtimestamp, NULL, cardinality(items),\n"
    "    (w = ALL (suppliers))::int);\n"
    "  INSERT INTO tpcc_new_order VALUES (w, d, o);\n"
    "  FOR n IN 1 .. cardinality(items) LOOP\n"
    "    SELECT i_price, i_name, i_data INTO STRICT item FROM tpcc_item WHERE i_id = items[n];\n"
    "    UPDATE tpcc_stock SET s_quantity = s_quantity - quantities[n] +\n"
    "        CASE WHEN s_quantity >= quantities[n] + 10 THEN 0 ELSE 91 END,\n"
    "      s_ytd = s_ytd + quantities[n], s_order_cnt = s_order_cnt + 1,\n"
    "      s_remote_cnt = s_remote_cnt + (suppliers[n] <> w)::int\n"
    "      WHERE s_w_id = suppliers[n] AND s_i_id = items[n]\n"
    "      RETURNING s_quantity, s_data, CASE d WHEN 1 THEN s_dist_01 WHEN 2 THEN s_dist_02\n"
    "        WHEN 3 THEN s_dist_03 WHEN 4 THEN s_dist_04 WHEN 5 THEN s_dist_05\n"
    "        WHEN 6 THEN s_dist_06 WHEN 7 THEN s_dist_07 WHEN 8 THEN s_dist_08\n"
    "        WHEN 9 THEN s_dist_09 ELSE s_dist_10 END AS info INTO STRICT stock;\n"
    "    brands := brands || CASE WHEN item.i_data LIKE '%ORIGINAL%'\n"
    "      AND stock.s_data LIKE '%ORIGINAL%' THEN 'B' ELSE 'G' END;\n"
    "    INSERT INTO tpcc_order_line VALUES (w, d, o, n, items[n], suppliers[n], NULL,\n"
    "      quantities[n], quantities[n] * item.i_price, stock.info);\n"
    "    total := total + quantities[n] * item.i_price;\n"
    "  END LOOP;\n"
    "  RETURN total * (1 - customer.c_discount) * (1 + tax + district_tax);\n"
    "END $$";

/* Of the customers with that last name it takes the middle one by first name. */
static const char customer_named[] =
    "tpcc_customer_named(w int, d int, last_name varchar) RETURNS int STABLE\n"
    "LANGUAGE plpgsql AS $$\n"
    "DECLARE ids int[] := ARRAY(SELECT c_id FROM tpcc_customer\n"
    "  WHERE c_w_id = w AND c_d_id = d AND c_last = last_name ORDER BY c_first);\n"
    "BEGIN\n"
    "  RETURN ids[(cardinality(ids) + 1) / 2];\n"
    "END $$";

static const char payment[] =
    "tpcc_payment(w int, d int, cw int, cd int, c int, last_name varchar, cents int)\n"
    "RETURNS numeric LANGUAGE plpgsql AS $$\n"
    "DECLARE\n"
    "  amount numeric(6, 2) := cents / 100.0; warehouse record; district record; customer record;\n"
    "BEGIN\n"
    "  UPDATE tpcc_warehouse SET w_ytd = w_ytd + amount WHERE w_id = w\n"
    "    RETURNING w_name, w_street_1, w_street_2, w_city, w_state, w_zip INTO STRICT warehouse;\n"
    "  UPDATE tpcc_district SET d_ytd = d_ytd + amount WHERE d_w_id = w AND d_id = d\n"
    "    RETURNING d_name, d_street_1, d_street_2, d_city, d_state, d_zip INTO STRICT district;\n"
    "  IF c IS NULL THEN\n"
    "    c := tpcc_customer_named(cw, cd, last_name);\n"
    "  END IF;\n"
    "  UPDATE tpcc_customer SET c_balance = c_balance - amount,\n"
    "    c_ytd_payment = c_ytd_payment + amount, c_payment_cnt = c_payment_cnt + 1,\n"
    "    c_data = CASE WHEN c_credit = 'BC'\n"
    "      THEN left(concat_ws(' ', c, cd, cw, d, w, amount, c_data), 500) ELSE c_data END\n"
    "    WHERE c_w_id = cw AND c_d_id = cd AND c_id = c\n"
    "    RETURNING c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip,\n"
    "      c_phone, c_since, c_credit, c_credit_lim, c_discount, c_balance INTO STRICT customer;\n"
    "  INSERT INTO tpcc_history VALUES (cw, cd, c, w, d, localtimestamp, amount,\n"
    "    warehouse.w_name || '    ' || district.d_name);\n"
    "  RETURN customer.c_balance;\n"
    "END $$";

/* Being STABLE, it reads one snapshot at every isolation level. */
static const char order_status[] =
    "tpcc_order_status(w int, d int, c int, last_name varchar) RETURNS int STABLE\n"
    "LANGUAGE plpgsql AS $$\n"
    "DECLARE customer record; latest record; line record; n int := 0;\n"
    "BEGIN\n"
    "  IF c IS NULL THEN\n"
    "    c := tpcc_customer_named(w, d, last_name);\n"
    "  END IF;\n"
    "  SELECT c_balance, c_first, c_middle, c_last INTO STRICT customer FROM tpcc_customer\n"
    "    WHERE c_w_id = w AND c_d_id = d AND c_id = c;\n"
    "  SELECT o_id, o_entry_d, o_carrier_id, o_ol_cnt INTO STRICT latest FROM tpcc_order\n"
    "    WHERE o_w_id = w AND o_d_id = d AND o_c_id = c ORDER BY o_id DESC LIMIT 1;\n"
    "  FOR line IN SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d\n"
    "      FROM tpcc_order_line WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = latest.o_id LOOP\n"
    "    n := n + 1;\n"
    "  END LOOP;\n"
    "  ASSERT n = latest.o_ol_cnt, 'an order lacks some of its lines';\n"
    "  RETURN n;\n"
    "END $$";

static const char delivery[] =
    "tpcc_delivery(w int, carrier int) RETURNS int LANGUAGE plpgsql AS $$\n"
    "DECLARE o int; c int; total numeric; n int := 0;\n"
    "BEGIN\n"
    "  FOR d IN 1 .. 10 LOOP\n"
    "    SELECT no_o_id INTO o FROM tpcc_new_order WHERE no_w_id = w AND no_d_id = d\n"
    "      ORDER BY no_o_id LIMIT 1 FOR UPDATE;\n"
    "    CONTINUE WHEN NOT FOUND;\n"
    "    DELETE FROM tpcc_new_order WHERE no_w_id = w AND no_d_id = d AND no_o_id = o;\n"
    "    UPDATE tpcc_order SET o_carrier_id = carrier\n"
    "      WHERE o_w_id = w AND o_d_id = d AND o_id = o RETURNING o_c_id INTO STRICT c;\n"
    "    UPDATE tpcc_order_line SET ol_delivery_d = localtimestamp\n"
    "      WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o;\n"
    "    SELECT sum(ol_amount) INTO total FROM tpcc_order_line\n"
    "      WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o;\n"
    "    UPDATE tpcc_customer\n"
    "      SET c_balance = c_balance + total, c_delivery_cnt = c_delivery_cnt + 1\n"
    "      WHERE c_w_id = w AND c_d_id = d AND c_id = c;\n"
    "    n := n + 1;\n"
    "  END LOOP;\n"
    "  RETURN n;\n"
    "END $$";

static const char stock_level[] =
    "tpcc_stock_level(w int, d int, threshold int) RETURNS bigint STABLE LANGUAGE plpgsql AS $$\n"
    "DECLARE o int; items int[];\n"
    "BEGIN\n"
    "  SELECT d_next_o_id INTO STRICT o FROM tpcc_district WHERE d_w_id = w AND d_id = d;\n"
    "  items := ARRAY(SELECT DISTINCT ol_i_id FROM tpcc_order_line\n"
    "    WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id >= o - 20 AND ol_o_id < o);\n"
    "  RETURN (SELECT count(*) FROM tpcc_stock\n"
    "    WHERE s_w_id = w AND s_i_id = ANY (items) AND s_quantity < threshold);\n"
    "END $$";

bool tpcc_create(struct mrd_conn *c)
{
    static const char *const functions[] = {new_order,    customer_named, payment,
                                            order_status, delivery,       stock_level};
    bool ok = true;

    for (size_t i = 0; ok && i < sizeof tables / sizeof *tables; i++)
        ok = bench_sql(c, "%s", tables[i]);
    for (size_t i = 0; ok && i < sizeof functions / sizeof *functions; i++)
        ok = bench_sql(c, "CREATE OR REPLACE FUNCTION %s", functions[i]);
    return ok;
}
