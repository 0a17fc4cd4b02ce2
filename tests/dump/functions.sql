--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: shop; Type: SCHEMA; Schema: -; Owner: postgres
--

CREATE SCHEMA shop;


ALTER SCHEMA shop OWNER TO postgres;

--
-- Name: gross(numeric, numeric); Type: FUNCTION; Schema: shop; Owner: postgres
--

CREATE FUNCTION shop.gross(net numeric, rate numeric DEFAULT 0.19) RETURNS numeric
    LANGUAGE sql IMMUTABLE STRICT
    AS $$SELECT net * (1 + rate)$$;


ALTER FUNCTION shop.gross(net numeric, rate numeric) OWNER TO postgres;

--
-- Name: FUNCTION gross(net numeric, rate numeric); Type: COMMENT; Schema: shop; Owner: postgres
--

COMMENT ON FUNCTION shop.gross(net numeric, rate numeric) IS 'with tax';


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: customer; Type: TABLE; Schema: shop; Owner: postgres
--

CREATE TABLE shop.customer (
    id integer NOT NULL,
    name text
);


ALTER TABLE shop.customer OWNER TO postgres;

--
-- Name: named(text); Type: FUNCTION; Schema: shop; Owner: postgres
--

CREATE FUNCTION shop.named(pattern text) RETURNS SETOF shop.customer
    LANGUAGE sql STABLE ROWS 10
    AS $$SELECT * FROM shop.customer WHERE name LIKE pattern$$;


ALTER FUNCTION shop.named(pattern text) OWNER TO postgres;

--
-- Name: steps(integer[]); Type: FUNCTION; Schema: shop; Owner: postgres
--

CREATE FUNCTION shop.steps(VARIADIC ends integer[]) RETURNS TABLE(step integer)
    LANGUAGE sql
    AS $$SELECT generate_series(1, unnest(ends))$$;


ALTER FUNCTION shop.steps(VARIADIC ends integer[]) OWNER TO postgres;

--
-- Name: twice(integer); Type: FUNCTION; Schema: shop; Owner: postgres
--

CREATE FUNCTION shop.twice(x integer) RETURNS integer
    LANGUAGE sql IMMUTABLE
    RETURN (x * 2);


ALTER FUNCTION shop.twice(x integer) OWNER TO postgres;

--
-- Name: doubled; Type: VIEW; Schema: shop; Owner: postgres
--

CREATE VIEW shop.doubled AS
 SELECT shop.twice(steps.step) AS twice
   FROM shop.steps(VARIADIC ARRAY[1, 2]) steps(step);


ALTER TABLE shop.doubled OWNER TO postgres;

--
-- Name: item; Type: TABLE; Schema: shop; Owner: postgres
--

CREATE TABLE shop.item (
    no bigint NOT NULL
);


ALTER TABLE shop.item OWNER TO postgres;

--
-- Data for Name: customer; Type: TABLE DATA; Schema: shop; Owner: postgres
--

COPY shop.customer (id, name) FROM stdin;
\.


--
-- Data for Name: item; Type: TABLE DATA; Schema: shop; Owner: postgres
--

COPY shop.item (no) FROM stdin;
\.


--
-- Name: customer customer_pkey; Type: CONSTRAINT; Schema: shop; Owner: postgres
--

ALTER TABLE ONLY shop.customer
    ADD CONSTRAINT customer_pkey PRIMARY KEY (id);


--
-- Name: item item_pkey; Type: CONSTRAINT; Schema: shop; Owner: postgres
--

ALTER TABLE ONLY shop.item
    ADD CONSTRAINT item_pkey PRIMARY KEY (no);


--
-- Name: item_twice_idx; Type: INDEX; Schema: shop; Owner: postgres
--

CREATE INDEX item_twice_idx ON shop.item USING btree (shop.twice((no)::integer));


--
-- Name: FUNCTION named(pattern text); Type: ACL; Schema: shop; Owner: postgres
--

REVOKE ALL ON FUNCTION shop.named(pattern text) FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


