import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Back-to-back transactions of one 100-byte record per partition. Prints their rate, and the time from calling commit until a
 * read_committed consumer has a record, as JSON. Also runs with the 3.9 client.
 * usage: TransactionLoop BOOTSTRAP TOPIC PARTITIONS PRODUCERS WARM_UP_SECONDS SECONDS
 */
public class TransactionLoop {
    private static final String VALUE = "x".repeat(100);
    /** When commit was called, by record key. Measured transactions only. */
    private static final Map<String, Long> COMMITS = new ConcurrentHashMap<>();

    public static void main(String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        var partitions = IntStream.range(0, Integer.parseInt(args[2])).mapToObj(i -> new TopicPartition(args[1], i)).toList();
        long seconds = Long.parseLong(args[5]);
        List<Double> latenciesMs = new ArrayList<>();
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "isolation.level", "read_committed");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            partitions.forEach(consumer::position);
            List<Thread> producers = IntStream.range(0, Integer.parseInt(args[3]))
                .mapToObj(i -> new Thread(() -> produce(args[0], ProcessHandle.current().pid() + "-" + i, partitions, Long.parseLong(args[4]), seconds))).toList();
            producers.forEach(Thread::start);
            while (producers.stream().anyMatch(Thread::isAlive) || latenciesMs.size() < COMMITS.size() * partitions.size()) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    Long committedAt = COMMITS.get(record.key());
                    if (committedAt != null) latenciesMs.add((System.nanoTime() - committedAt) / 1e6);
                }
            }
        }
        latenciesMs.sort(null);
        System.out.printf(Locale.ROOT, "{\"perSecond\":%f,\"p50Ms\":%f,\"p99Ms\":%f,\"cpuSeconds\":%f}%n",
            (double) COMMITS.size() / seconds, latenciesMs.get(latenciesMs.size() / 2), latenciesMs.get((int) (latenciesMs.size() * 0.99)),
            ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1e3);
    }

    private static void produce(String bootstrap, String id, List<TopicPartition> partitions, long warmUpSeconds, long seconds) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "linger.ms", 5);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            long start = System.nanoTime() + warmUpSeconds * 1_000_000_000L;
            for (long count = 0; System.nanoTime() < start + seconds * 1_000_000_000L; count++) {
                String key = id + " " + count;
                producer.beginTransaction();
                for (var partition : partitions) producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), key, VALUE));
                producer.flush();
                long now = System.nanoTime();
                if (now >= start) COMMITS.put(key, now);
                producer.commitTransaction();
            }
        }
    }
}
