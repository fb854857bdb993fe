import java.io.FileReader;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;

/** Writes "WORD COUNT" for each record of INPUT, by default `words`. Its state lasts only in the changelog. Usage: WordCountJob CLIENT_CONFIG [INPUT] */
public class WordCountJob {
    public static void main(String[] args) throws Exception {
        var builder = new StreamsBuilder();
        builder.<String, String>stream(args.length > 1 ? args[1] : "words")
            .groupBy((key, word) -> word)
            .count(Materialized.as(Materialized.StoreType.IN_MEMORY))
            .toStream()
            .mapValues((word, count) -> word + " " + count)
            .to("counts");

        var config = new Properties();
        config.load(new FileReader(args[0]));
        config.putAll(Map.of(
            "application.id", "word-count",
            "processing.guarantee", "exactly_once_v2",
            "default.key.serde", Serdes.StringSerde.class,
            "default.value.serde", Serdes.StringSerde.class,
            "statestore.cache.max.bytes", 0,
            "repartition.purge.interval.ms", 1000));
        var streams = new KafkaStreams(builder.build(), config);
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
        });
        streams.start();
    }
}
