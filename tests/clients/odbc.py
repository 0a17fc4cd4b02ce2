"""odbc.py PORT DATABASE: psqlODBC through pyodbc. Prints one line for each feature."""
import datetime
import decimal
import sys

import pyodbc


def connect(options=""):
    return pyodbc.connect(
        f"Driver=PostgreSQL Unicode;Server=127.0.0.1;Port={sys.argv[1]};"
        f"Database={sys.argv[2]};Uid=postgres;{options}"
    )


connection = connect()
cursor = connection.cursor()
cursor.execute("""
    CREATE TABLE shelf (code int PRIMARY KEY);
    CREATE TABLE book (isbn bigint PRIMARY KEY, shelf int REFERENCES shelf,
        title varchar(40) UNIQUE, price numeric(6, 2), added timestamp, cover bytea);
    CREATE FUNCTION half(n int) RETURNS int RETURN n / 2;
    INSERT INTO shelf VALUES (7)""")
book = (1, 7, "Größe", decimal.Decimal("9.90"), datetime.datetime(2031, 5, 6, 7, 8), b"\x01\x00")
cursor.execute("INSERT INTO book VALUES (?, ?, ?, ?, ?, ?)", book)
connection.commit()
print("values", tuple(cursor.execute("SELECT * FROM book").fetchone()) == book)

# The driver wraps each statement in a savepoint, so the transaction survives the error.
cursor.executemany("INSERT INTO book (isbn) VALUES (?)", [(n,) for n in range(2, 41)])
try:
    cursor.execute("INSERT INTO book (isbn, shelf) VALUES (41, 8)")
except pyodbc.IntegrityError as error:
    print("refused", error.args[0])
connection.commit()
in_batches = connect("UseDeclareFetch=1;Fetch=7").execute("SELECT * FROM book")
print("fetched", len(in_batches.fetchall()))

print("tables", *sorted(r.table_name for r in cursor.tables(tableType="TABLE")))
print("columns", *(r.type_name for r in cursor.columns("book")))
print("primary key", *(r.column_name for r in cursor.primaryKeys("book")))
print("references", *(r.pktable_name for r in cursor.foreignKeys(foreignTable="book")))
print("indexed", *sorted(r.column_name for r in cursor.statistics("book") if r.column_name))
print("routines", *(r.procedure_name for r in cursor.procedures("half")))
print("call", cursor.execute("{call half(?)}", 42).fetchval())
