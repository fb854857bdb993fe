import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.TimeWindows;

/** Joins orders with payments, and counts orders per customer and minute. Usage: StreamsJob BOOTSTRAP */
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

        var streams = new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
            "bootstrap.servers", args[0],
            "application.id", "shop",
            "processing.guarantee", "exactly_once_v2",
            "default.key.serde", Serdes.StringSerde.class,
            "default.value.serde", Serdes.StringSerde.class,
            "state.dir", "state",
            // Without a cache every update is emitted, so the output is deterministic.
            "statestore.cache.max.bytes", 0,
            "commit.interval.ms", 500,
            "session.timeout.ms", 6000,
            "heartbeat.interval.ms", 1000)));
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
        });
        streams.start();
    }
}
