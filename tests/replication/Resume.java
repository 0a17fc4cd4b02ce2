import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/**
 * Reads the table "journal" from the slot "jdbc" until the row 0, and prints its keys. It keeps
 * its own position, and drops its connection now and then, also inside a transaction.
 */
public class Resume {
    static final int MESSAGES_PER_CONNECTION = 200;
    static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(120);

    static LogSequenceNumber position = LogSequenceNumber.INVALID_LSN;
    static long progressAt = System.nanoTime();

    public static void main(String[] ports) throws Exception {
        for (int i = 0; ; i++) {
            String url = "jdbc:postgresql://127.0.0.1:" + ports[i % ports.length] + "/meridian"
                + "?user=test&replication=database&preferQueryMode=simple"
                + "&assumeMinServerVersion=9.4";
            try (Connection connection = DriverManager.getConnection(url)) {
                if (consume(connection)) {
                    return;
                }
            } catch (SQLException e) {
                if (System.nanoTime() - progressAt > PATIENCE_NS) {
                    throw e;
                }
                Thread.sleep(100);
            }
        }
    }

    static boolean consume(Connection connection) throws SQLException {
        // What Debezium asks before it streams.
        try (ResultSet row = connection.createStatement().executeQuery(
                "select (case pg_is_in_recovery() when 't' then pg_last_wal_receive_lsn() else "
                + "pg_current_wal_lsn() end), (case pg_is_in_recovery() when 't' then '0'::xid8 "
                + "else pg_current_xact_id() end), current_setting('wal_level')")) {
            if (!row.next() || LogSequenceNumber.valueOf(row.getString(1)).asLong() <= 0) {
                throw new IllegalStateException("no current LSN");
            }
        }
        PGReplicationStream stream = connection.unwrap(PGConnection.class).getReplicationAPI()
            .replicationStream().logical().withSlotName("jdbc").withStartPosition(position)
            .withSlotOption("proto_version", 1).withSlotOption("publication_names", "journal")
            .withStatusInterval(1, TimeUnit.SECONDS).start();
        List<String> keys = new ArrayList<>();
        for (int n = 0; n < MESSAGES_PER_CONNECTION; n++) {
            ByteBuffer message = stream.read();
            byte kind = message.get();
            if (kind == 'I') {
                message.position(message.position() + 12); // table, tuple header, value length
                keys.add(StandardCharsets.UTF_8.decode(message).toString());
            } else if (kind == 'C') {
                position = stream.getLastReceiveLSN();
                progressAt = System.nanoTime();
                stream.setFlushedLSN(position);
                keys.forEach(System.out::println);
                if (keys.contains("0")) {
                    return true;
                }
                keys.clear();
            }
        }
        return false;
    }
}
