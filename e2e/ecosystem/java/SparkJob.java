import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** Copies the committed records of `events` to the directory `files` and the topic `copies`. Usage: SparkJob BOOTSTRAP */
public class SparkJob {
    public static void main(String[] args) throws Exception {
        var spark = SparkSession.builder()
            .master("local[2]")
            .config("spark.ui.enabled", false)
            .config("spark.driver.host", "127.0.0.1")
            .config("spark.driver.bindAddress", "127.0.0.1")
            .config("spark.sql.streaming.checkpointLocation", "checkpoints")
            .getOrCreate();
        var events = spark.readStream()
            .format("kafka")
            .option("kafka.bootstrap.servers", args[0])
            .option("kafka.isolation.level", "read_committed")
            .option("kafka.fetch.max.wait.ms", 50)
            // The admin client waits this long for a dead leader before Spark retries. The default is a minute.
            .option("kafka.default.api.timeout.ms", 10_000)
            .option("kafka.request.timeout.ms", 10_000)
            .option("subscribe", "events")
            .option("startingOffsets", "earliest")
            .load();
        var values = events.select(events.col("value").cast("string"));
        var trigger = Trigger.ProcessingTime(2000);
        values.writeStream().queryName("files").trigger(trigger).format("text").start("files");
        values.writeStream().queryName("copies").trigger(trigger).format("kafka")
            .option("kafka.bootstrap.servers", args[0])
            .option("topic", "copies")
            .start();
        spark.streams().awaitAnyTermination();
    }
}
