#!/usr/bin/env python3
"""lockstep.py GENERATOR QUERIES POSTGRES_PORT MERIDIAN_PORT...

Sends the random queries of unit_sql_lockstep (GENERATOR) to a PostgreSQL 15 and to each Meridian,
and shows those whose rows or SQLSTATE differ. Each seed has new rows and 500 queries; every other
one has statistics of them. Exits with 1 if any differ.
"""
import os
import re
import subprocess
import sys

QUERIES_PER_SEED = 500
FIRST_QUERY = "\\echo #0\n"


def script_of(generator, seed):
    env = dict(os.environ, LOCKSTEP_PRINT="1", LOCKSTEP_SEED=str(seed), LOCKSTEP_QUERIES=str(QUERIES_PER_SEED))
    script = subprocess.run([generator], env=env, stdout=subprocess.PIPE, text=True, check=True).stdout
    if seed % 2 == 0:
        script = script.replace(FIRST_QUERY, "ANALYZE r, u, w;\n" + FIRST_QUERY)
    if seed == 1:
        return "SET client_min_messages = error; DROP TABLE IF EXISTS r, u, w;\n" + script
    return "DELETE FROM r; DELETE FROM u; DELETE FROM w;\n" + script[script.index("INSERT INTO"):]


def answers(port, script):
    """What was said before the first query, and to each of them."""
    out = subprocess.run(
        ["psql", "-XAtq", "-v", "VERBOSITY=sqlstate", "-P", "null=~", "-h", "127.0.0.1", "-p", port,
         "-U", "postgres", "-d", "postgres"],
        input=script, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout
    return re.split(r"^#\d+\n", out, flags=re.M)


def main():
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    generator, n_queries, postgres, *meridians = sys.argv[1:]
    n_seeds, n_differ, n_errors = -(-int(n_queries) // QUERIES_PER_SEED), 0, 0
    for seed in range(1, n_seeds + 1):
        script = script_of(generator, seed)
        queries, wanted = re.split(r"^\\echo #\d+\n", script, flags=re.M), answers(postgres, script)
        n_errors += sum("ERROR" in answer for answer in wanted)
        for port in meridians:
            for query, want, got in zip(queries, wanted, answers(port, script), strict=True):
                if want != got:
                    n_differ += 1
                    print(f"seed {seed}, port {port}: {query}--- PostgreSQL:\n{want}--- Meridian:\n{got}", flush=True)
        if seed % 20 == 0:
            print(f"{seed * QUERIES_PER_SEED} so far, {n_differ} differ", flush=True)
    print(f"{n_seeds * QUERIES_PER_SEED} queries ({n_errors} of them errors in PostgreSQL), {n_differ} answers differ")
    sys.exit(n_differ > 0 or 2 * n_errors >= n_seeds * QUERIES_PER_SEED)


main()
