"""blocks.py PORT: psycopg2 and psycopg 3 begin a transaction by themselves; schema changes, COPY and savepoints are a part of it."""
import io
import sys

import psycopg
import psycopg2

WHERE = f'host=127.0.0.1 port={sys.argv[1]} user=postgres dbname=postgres'


def copy_in(cursor, rows):
    if hasattr(cursor, 'copy_expert'):
        cursor.copy_expert('COPY blocks FROM stdin', io.StringIO(rows))
    else:
        with cursor.copy('COPY blocks FROM stdin') as copy:
            copy.write(rows)


def seen(connection):
    """The table's rows as a connection sees them, or the SQLSTATE."""
    try:
        cursor = connection.cursor()
        cursor.execute('SELECT * FROM blocks WHERE id = ANY(%s) ORDER BY id', [[1, 2, 3]])
        return cursor.fetchall()
    except psycopg2.Error as e:
        return e.pgcode
    finally:
        connection.rollback()


other = psycopg2.connect(WHERE)
for driver in psycopg2, psycopg:
    c = driver.connect(WHERE)
    cursor = c.cursor()
    for end in c.rollback, c.commit:
        cursor.execute('CREATE TABLE blocks (id int PRIMARY KEY, name text)')
        copy_in(cursor, '1\ta\n2\ta\n')
        cursor.execute('SAVEPOINT s')
        try:
            cursor.execute('ALTER TABLE blocks ADD UNIQUE (name)')
        except driver.errors.UniqueViolation:
            cursor.execute('ROLLBACK TO s')
        cursor.execute('ALTER TABLE blocks ADD n int DEFAULT 5')
        cursor.execute('INSERT INTO blocks VALUES (%s, %s, %s)', (3, 'a', 6))
        before = seen(other)
        end()
        print(driver.__name__, end.__name__, before, seen(other))
    cursor.execute('DROP TABLE blocks')
    c.commit()
