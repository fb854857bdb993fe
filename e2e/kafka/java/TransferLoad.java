import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Moves amounts between accounts (partitions) until standard input ends, beside a read_committed consumer. Each transaction has
 * a debit, a credit, and its sequence as the offset of the group NAME. Also runs with the 3.9 client.
 * usage: TransferLoad BOOTSTRAP TOPIC PARTITIONS NAME SEED
 * prints: committing|committed|aborted|abandoned|failed SEQUENCE
 *         live|final PARTITION NAME SEQUENCE AMOUNT      a record, read under load or in the final pass
 *         offset OFFSET                                  the group's final offset
 */
public class TransferLoad {
    private static final int REQUEST_TIMEOUT_MS = 10_000;
    private static final String PADDING = "x".repeat(2000);
    private final String bootstrap;
    private final String name;
    private final List<TopicPartition> accounts;
    private final Random random;
    private volatile boolean isStopping;

    TransferLoad(String[] args) {
        bootstrap = args[0];
        accounts = IntStream.range(0, Integer.parseInt(args[2])).mapToObj(i -> new TopicPartition(args[1], i)).toList();
        name = args[3];
        random = new Random(Long.parseLong(args[4]));
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        TransferLoad load = new TransferLoad(args);
        List<Thread> threads = List.of(new Thread(load::write), new Thread(load::follow));
        threads.forEach(Thread::start);
        System.in.readAllBytes();
        load.isStopping = true;
        for (Thread thread : threads) thread.join();
        load.readBack();
    }

    private void write() {
        long sequence = 0;
        while (!isStopping) {
            var config = config(Map.of("transactional.id", name, "transaction.timeout.ms", 10_000, "max.block.ms", 120_000));
            var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
            producer.initTransactions();
            try {
                while (transfer(producer, ++sequence)) Thread.sleep(random.nextInt(40));
            } catch (KafkaException | InterruptedException error) {
                // Expected when a fault outlasts the transaction's timeout.
                error.printStackTrace();
                System.out.println("failed " + sequence);
            } finally {
                producer.close(Duration.ZERO);
            }
        }
    }

    /** Returns whether to continue with this producer. */
    @SuppressWarnings("removal") // ConsumerGroupMetadata's constructor
    private boolean transfer(KafkaProducer<String, String> producer, long sequence) {
        long startedAt = System.nanoTime();
        int from = random.nextInt(accounts.size());
        int to = (from + random.nextInt(1, accounts.size())) % accounts.size();
        int amount = random.nextInt(1, 1000);
        producer.beginTransaction();
        producer.send(entry(accounts.get(from), sequence, -amount));
        producer.send(entry(accounts.get(to), sequence, amount));
        producer.sendOffsetsToTransaction(Map.of(accounts.get(0), new OffsetAndMetadata(sequence)), new ConsumerGroupMetadata(name));
        producer.flush();
        int choice = random.nextInt(100);
        // The next producer aborts an abandoned transaction. The last one is left to its timeout.
        if (isStopping || choice < 2) {
            System.out.println("abandoned " + sequence);
            return false;
        }
        if (choice < 25) {
            producer.abortTransaction();
            System.out.println("aborted " + sequence);
        } else {
            System.out.println("committing " + sequence);
            producer.commitTransaction();
            System.out.println("committed " + sequence);
        }
        // Under transaction version 1, a request that timed out could still hit the next transaction of this epoch.
        return System.nanoTime() - startedAt < REQUEST_TIMEOUT_MS * 1_000_000L;
    }

    private ProducerRecord<String, String> entry(TopicPartition account, long sequence, int amount) {
        return new ProducerRecord<>(account.topic(), account.partition(), name + " " + sequence + " " + amount, PADDING);
    }

    private void follow() {
        try (var consumer = consumer(Map.of("isolation.level", "read_committed"))) {
            while (!isStopping) poll(consumer, "live");
        }
    }

    /** Ends only once the last stable offsets have reached the high watermarks and no offset is pending. */
    private void readBack() {
        try (var uncommitted = consumer(Map.of("group.id", name)); var consumer = consumer(Map.of("isolation.level", "read_committed"))) {
            var highWatermarks = uncommitted.endOffsets(accounts);
            System.err.println("last stable offsets " + consumer.endOffsets(accounts) + ", high watermarks " + highWatermarks);
            while (accounts.stream().anyMatch(account -> consumer.position(account) < highWatermarks.get(account))) poll(consumer, "final");
            System.out.println("offset " + uncommitted.committed(Set.of(accounts.get(0))).get(accounts.get(0)).offset());
        }
    }

    private static void poll(KafkaConsumer<String, String> consumer, String pass) {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> System.out.println(pass + " " + record.partition() + " " + record.key()));
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> overrides) {
        var config = config(overrides);
        config.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", false));
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.assign(accounts);
        return consumer;
    }

    private Map<String, Object> config(Map<String, Object> overrides) {
        Map<String, Object> config = new HashMap<>(Map.of(
            "bootstrap.servers", bootstrap, "request.timeout.ms", REQUEST_TIMEOUT_MS, "metadata.recovery.strategy", "none",
            "retry.backoff.ms", 50, "retry.backoff.max.ms", 200, "reconnect.backoff.max.ms", 200));
        config.putAll(overrides);
        return config;
    }
}
