import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.TimeWindows;

/** Counts events per type and minute, exactly once. Usage: ActivityCounts CLIENT_PROPERTIES */
public class ActivityCounts {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Set<String> TYPES = Set.of("page_view", "search", "click");

    // The JDBC sink derives the table's primary key and columns from these schemas.
    private static final String KEY = """
        {"payload": {"window_start": "%s", "type": "%s"},
         "schema": {"type": "struct", "name": "Window", "fields": [
           {"field": "window_start", "type": "string", "name": "io.debezium.time.ZonedTimestamp"},
           {"field": "type", "type": "string"}]}}""";
    private static final String VALUE = """
        {"payload": {"events": %d},
         "schema": {"type": "struct", "name": "Count", "fields": [{"field": "events", "type": "int64"}]}}""";

    public static void main(String[] args) throws Exception {
        var builder = new StreamsBuilder();
        builder.<String, String>stream("activity.events")
            .filter((user, event) -> event != null)
            .groupBy((user, event) -> typeOf(event), Grouped.as("by-type"))
            .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofHours(1)))
            .count(Materialized.as("counts"))
            .toStream()
            .map((key, count) -> KeyValue.pair(KEY.formatted(key.window().startTime(), key.key()), VALUE.formatted(count)))
            .to("activity.counts");

        var config = new Properties();
        config.put("application.id", "activity.counter");
        // Input offsets, state changes and output are committed in one transaction.
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        config.put("dsl.store.suppliers.class", "org.apache.kafka.streams.state.BuiltInDslStoreSuppliers$InMemoryDslStoreSuppliers");
        try (var reader = Files.newBufferedReader(Path.of(args[0]))) {
            config.load(reader);
        }

        var streams = new KafkaStreams(builder.build(), config);
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
        });
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }

    /** A malformed event is counted as "invalid", so it does not stop the job. */
    private static String typeOf(String event) {
        try {
            String type = JSON.readTree(event).path("type").asText();
            return TYPES.contains(type) ? type : "invalid";
        } catch (JsonProcessingException malformed) {
            return "invalid";
        }
    }
}
