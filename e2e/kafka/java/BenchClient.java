import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs Kafka's producer and consumer many times in one JVM, so that the client's code stays compiled. Reads one
 * tab-separated command per line and prints one JSON line for each. Any error ends the process.
 *
 *   produce BOOTSTRAP TOPIC PAYLOAD_FILE CODEC BATCH_BYTES SECONDS MAX_BYTES
 *   consume BOOTSTRAP TOPIC
 */
public class BenchClient {
    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split("\t");
            System.out.println(words[0].equals("produce") ? produce(words) : consume(words[1], words[2]));
        }
    }

    private static String produce(String[] words) throws Exception {
        String topic = words[2];
        byte[][] payloads = Files.readAllLines(Path.of(words[3])).stream()
            .map(line -> line.getBytes(StandardCharsets.UTF_8)).toArray(byte[][]::new);
        Map<String, Object> config = Map.of("bootstrap.servers", words[1], "compression.type", words[4], "batch.size", words[5]);
        double durationNs = Double.parseDouble(words[6]) * 1e9;
        double maxBytes = Double.parseDouble(words[7]);
        AtomicReference<Exception> failure = new AtomicReference<>();
        Callback callback = (metadata, error) -> {
            if (error != null) failure.set(error);
        };
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            // Metadata and the producer id are fetched before the clock starts.
            producer.send(new ProducerRecord<>(topic, payloads[0])).get();
            long bytes = payloads[0].length;
            long startNs = System.nanoTime();
            while (System.nanoTime() - startNs < durationNs && bytes < maxBytes) {
                for (byte[] payload : payloads) {
                    producer.send(new ProducerRecord<>(topic, payload), callback);
                    bytes += payload.length;
                }
            }
            producer.flush();
            if (failure.get() != null) throw failure.get();
            return transfer(bytes, startNs);
        }
    }

    private static String consume(String bootstrap, String topic) {
        // The receive buffer is that of kafka-consumer-perf-test. The short wait lets the consumer close promptly.
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "receive.buffer.bytes", 2 << 20, "fetch.max.wait.ms", 10);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition())).toList();
            consumer.assign(partitions);
            for (TopicPartition partition : partitions) consumer.seek(partition, 0);
            long remaining = consumer.endOffsets(partitions).values().stream().mapToLong(Long::longValue).sum();
            long bytes = 0;
            long startNs = System.nanoTime();
            while (remaining > 0) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    remaining--;
                    bytes += record.value().length;
                }
            }
            return transfer(bytes, startNs);
        }
    }

    private static String transfer(long bytes, long startNs) {
        return String.format(Locale.ROOT, "{\"bytes\":%d,\"seconds\":%.4f}", bytes, (System.nanoTime() - startNs) / 1e9);
    }
}
