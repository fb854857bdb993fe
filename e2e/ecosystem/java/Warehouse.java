import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.iceberg.Schema;
import org.apache.iceberg.Table;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.hadoop.HadoopCatalog;
import org.apache.iceberg.types.Types;

/** HDFS on loopback with the Iceberg table `shop.events`. Answers `location` and `rows`. Usage: Warehouse DIRECTORY */
public class Warehouse {
    private static long scannedSnapshotId;
    private static final List<String> rows = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        var config = new Configuration();
        var hdfs = new MiniDFSCluster.Builder(config, new File(args[0])).build();
        String location = "hdfs://127.0.0.1:" + hdfs.getNameNodePort() + "/warehouse";
        var schema = new Schema(Types.NestedField.required(1, "name", Types.StringType.get()));
        Table table = new HadoopCatalog(config, location).createTable(TableIdentifier.of("shop", "events"), schema);
        JsonLines.serve((operation, request) -> switch (operation) {
            case "location" -> location;
            case "rows" -> scan(table);
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        });
    }

    private static List<String> scan(Table table) throws IOException {
        table.refresh();
        var snapshot = table.currentSnapshot();
        if (snapshot == null || snapshot.snapshotId() == scannedSnapshotId) return rows;
        rows.clear();
        try (var records = IcebergGenerics.read(table).useSnapshot(snapshot.snapshotId()).build()) {
            records.forEach(record -> rows.add(record.getField("name").toString()));
        }
        scannedSnapshotId = snapshot.snapshotId();
        return rows;
    }
}
