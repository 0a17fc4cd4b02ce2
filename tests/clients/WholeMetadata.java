/*
 * Calls every method of JDBC's DatabaseMetaData that asks the server, and prints all that it says of one schema. What
 * PostgreSQL 15 says is in WholeMetadata.out.
 */
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

public class WholeMetadata {
    /* They differ between two servers that are both right: sizes, oids, the name of the database. */
    static final Set<String> VARYING = Set.of("CARDINALITY", "PAGES", "SPECIFIC_NAME", "TABLE_CAT", "FUNCTION_CAT");

    /* Rows whose first value is not among `only` are left out, unless that is empty. */
    static void print(String what, ResultSet rows, String... only) throws SQLException {
        List<String> lines = new ArrayList<>();

        while (rows.next()) {
            StringBuilder line = new StringBuilder(what);
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++)
                if (!VARYING.contains(rows.getMetaData().getColumnLabel(i).toUpperCase()))
                    line.append('|').append(rows.getString(i) == null ? "" : rows.getString(i));
            if (only.length == 0 || Arrays.asList(only).contains(rows.getString(1)))
                lines.add(line.toString());
        }
        Collections.sort(lines);
        lines.forEach(System.out::println);
    }

    /* Those without arguments; the driver itself lacks some. */
    static void callPlain(DatabaseMetaData m) throws Exception {
        Method[] methods = DatabaseMetaData.class.getMethods();
        int n = 0;

        Arrays.sort(methods, Comparator.comparing(Method::getName));
        for (Method method : methods) {
            try {
                if (method.getParameterCount() == 0 && method.invoke(m) != null)
                    n++;
            } catch (InvocationTargetException e) {
                System.out.println(method.getName() + " " + e.getCause().getClass().getSimpleName());
            }
        }
        System.out.println(n + " answers without arguments; names of " + m.getMaxTableNameLength() + ", keys of " + m.getMaxColumnsInIndex());
    }

    public static void main(String[] args) throws Exception {
        String url = "jdbc:postgresql://127.0.0.1:" + args[0] + "/postgres?user=postgres&currentSchema=whole";
        try (Connection c = DriverManager.getConnection(url); Statement s = c.createStatement()) {
            DatabaseMetaData m = c.getMetaData();

            s.execute("CREATE SCHEMA whole; CREATE ROLE whole_reader; CREATE TYPE mood AS ENUM ('low', 'high');"
                + "CREATE DOMAIN price AS numeric(8, 2) NOT NULL; COMMENT ON DOMAIN price IS 'in euros';"
                + "CREATE TABLE owner (a int, b bigint GENERATED ALWAYS AS IDENTITY, name varchar(20) UNIQUE DEFAULT 'x', PRIMARY KEY (b, a));"
                + "CREATE TABLE pet (id serial PRIMARY KEY, a int, b bigint, m mood, p price, tags text[], born timestamptz(3),"
                + " twice int GENERATED ALWAYS AS (a * 2) STORED, FOREIGN KEY (b, a) REFERENCES owner ON UPDATE SET NULL DEFERRABLE);"
                + "CREATE INDEX pet_some ON pet ((a + 1), born DESC) WHERE b > 0; COMMENT ON COLUMN pet.m IS 'today';"
                + "CREATE VIEW named AS SELECT name FROM owner; GRANT SELECT ON named TO whole_reader WITH GRANT OPTION;"
                + "GRANT UPDATE (name) ON owner TO whole_reader;"
                + "CREATE FUNCTION halves(n int, OUT low int, OUT high text) LANGUAGE sql AS 'SELECT n / 2, n::text';"
                + "CREATE FUNCTION pets(of bigint) RETURNS TABLE (name text) LANGUAGE sql AS 'SELECT name FROM whole.named'");
            callPlain(m);
            print("schema", m.getSchemas(null, "who%"));
            print("table", m.getTables(null, "whole", "%", null));
            print("column", m.getColumns(null, "whole", "%", "%"));
            print("table right", m.getTablePrivileges(null, "whole", "named"));
            print("column right", m.getColumnPrivileges(null, "whole", "owner", "name"));
            print("row", m.getBestRowIdentifier(null, "whole", "owner", DatabaseMetaData.bestRowSession, true));
            print("version", m.getVersionColumns(null, "whole", "pet"));
            print("key", m.getPrimaryKeys(null, "whole", "owner"));
            print("imported", m.getImportedKeys(null, "whole", "pet"));
            print("exported", m.getExportedKeys(null, "whole", "owner"));
            print("cross", m.getCrossReference(null, "whole", "owner", null, "whole", "pet"));
            print("index", m.getIndexInfo(null, "whole", "pet", false, false));
            print("unique", m.getIndexInfo(null, "whole", "owner", true, true));
            print("type", m.getTypeInfo(), "int4", "serial", "numeric", "varchar", "_text", "timestamptz", "mood", "price");
            print("user type", m.getUDTs(null, "whole", "price", null));
            print("function", m.getFunctions(null, "whole", "%"));
            print("function column", m.getFunctionColumns(null, "whole", "%", "%"));
            print("procedure", m.getProcedures(null, "whole", "%"));
            print("procedure column", m.getProcedureColumns(null, "whole", "%", "%"));
            s.execute("SET client_min_messages = error; DROP SCHEMA whole CASCADE; DROP ROLE whole_reader");
        }
    }
}
