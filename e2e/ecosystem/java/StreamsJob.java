import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.processor.StandbyUpdateListener;
import org.apache.kafka.streams.processor.TaskId;

/** Joins orders with payments, and counts orders per customer and minute. Usage: StreamsJob BOOTSTRAP PROTOCOL STATE_DIR */
public class StreamsJob {
    public static void main(String[] args) {
        Duration window = Duration.ofMinutes(1);
        Duration grace = Duration.ofDays(1);
        var builder = new StreamsBuilder();
        KStream<String, String> orders = builder.stream("orders");
        KStream<String, String> payments = builder.stream("payments");
        orders.join(payments, (id, customer, amount) -> id + " " + customer + " " + amount, JoinWindows.ofTimeDifferenceAndGrace(window, grace))
            .to("paid");
        orders.groupBy((id, customer) -> customer)
            .windowedBy(TimeWindows.ofSizeAndGrace(window, grace))
            .count()
            .toStream()
            .map((key, count) -> KeyValue.pair(key.key(), key.key() + " " + key.window().start() + " " + count))
            .to("counts");

        var config = new HashMap<String, Object>(Map.of(
            "bootstrap.servers", args[0],
            "application.id", "shop",
            "group.protocol", args[1],
            "processing.guarantee", "exactly_once_v2",
            "default.key.serde", Serdes.StringSerde.class,
            "default.value.serde", Serdes.StringSerde.class,
            "state.dir", args[2],
            // Without a cache every update is emitted, so the output is deterministic.
            "statestore.cache.max.bytes", 0,
            "commit.interval.ms", 500));
        if (args[1].equals("classic")) {
            config.putAll(Map.of("num.standby.replicas", 1, "session.timeout.ms", 6000, "heartbeat.interval.ms", 1000));
        }
        var streams = new KafkaStreams(builder.build(), new StreamsConfig(config));
        streams.setStandbyUpdateListener(new StandbyUpdateListener() {
            public void onUpdateStart(TopicPartition changelog, String store, long offset) {}

            public void onBatchLoaded(TopicPartition changelog, String store, TaskId task, long offset, long size, long end) {
                System.out.println("standby UPDATED");
            }

            public void onUpdateSuspended(TopicPartition changelog, String store, long offset, long end, SuspendReason reason) {
                System.out.println("standby " + reason);
            }
        });
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
        });
        streams.start();
    }
}
