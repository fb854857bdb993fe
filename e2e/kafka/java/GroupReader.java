import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.clients.consumer.CommitFailedException;

/**
 * The only member of a consumer group, which commits behind what it has read, until standard input ends.
 * usage: GroupReader BOOTSTRAP GROUP classic|consumer TOPIC [TOPIC ...]
 * prints: r TOPIC PARTITION FROM TO      records were read: offsets FROM to TO, without TO
 *         c TOPIC PARTITION OFFSET       a commit was acknowledged
 *         d BEGIN DELAY                  a record came DELAY ms after its producer had it, which was at BEGIN (ms since 1970)
 */
public class GroupReader {
    private static final long MIN_DELAY_MS = 100;

    public static void main(String[] args) throws Exception {
        Properties p = ClientConfig.load();
        p.put("bootstrap.servers", args[0]);
        p.put("group.id", args[1]);
        p.put("group.protocol", args[2]);
        p.put("key.deserializer", ByteArrayDeserializer.class.getName());
        p.put("value.deserializer", ByteArrayDeserializer.class.getName());
        p.put("auto.offset.reset", "earliest");
        p.put("enable.auto.commit", "false");
        p.put("reconnect.backoff.max.ms", "200");
        p.put("metadata.recovery.strategy", "none");
        PrintStream out = new PrintStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16), false, StandardCharsets.UTF_8);
        Thread stop = new Thread(() -> {
            try {
                while (System.in.read() >= 0) { }
            } catch (IOException e) {
                // the end of input, too
            }
        });
        stop.setDaemon(true);
        stop.start();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(p)) {
            consumer.subscribe(List.of(args).subList(3, args.length));
            while (stop.isAlive()) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
                if (records.isEmpty()) continue;
                long now = System.currentTimeMillis();
                long oldest = now;
                Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
                for (TopicPartition tp : records.partitions()) {
                    long from = -1;
                    long next = -1;
                    for (ConsumerRecord<byte[], byte[]> record : records.records(tp)) {
                        if (record.offset() != next) {
                            if (from >= 0) out.println("r " + tp.topic() + " " + tp.partition() + " " + from + " " + next);
                            from = record.offset();
                        }
                        next = record.offset() + 1;
                        oldest = Math.min(oldest, record.timestamp());
                    }
                    out.println("r " + tp.topic() + " " + tp.partition() + " " + from + " " + next);
                    ends.put(tp, new OffsetAndMetadata(next));
                }
                if (now - oldest >= MIN_DELAY_MS) out.println("d " + oldest + " " + (now - oldest));
                try {
                    consumer.commitSync(ends);
                    ends.forEach((tp, end) -> out.println("c " + tp.topic() + " " + tp.partition() + " " + end.offset()));
                } catch (RetriableException | CommitFailedException | RebalanceInProgressException e) {
                    // The group has moved on: what was not committed is read again.
                    System.err.println(e);
                }
                out.flush();
            }
        }
        out.flush();
    }
}
