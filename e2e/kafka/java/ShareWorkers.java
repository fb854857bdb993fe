import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Members of a share group, a thread each. e2e/queues/ledger.ts describes the records and the output. Any exception but a commit's timeout ends the process.
 * usage: ShareWorkers BOOTSTRAP GROUP TOPIC WORKERS
 */
public class ShareWorkers {
    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        for (int i = 0; i < Integer.parseInt(args[3]); i++) {
            Properties config = ClientConfig.load();
            config.put("bootstrap.servers", args[0]);
            config.put("group.id", args[1]);
            config.put("share.acknowledgement.mode", "explicit");
            config.put("share.acquire.mode", i % 2 == 0 ? "batch_optimized" : "record_limit");
            config.put("max.poll.records", "10");
            new Thread(() -> work(config, args[2])).start();
        }
    }

    private static void work(Properties config, String topic) {
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            List<ConsumerRecord<String, String>> accepted = new ArrayList<>();
            var records = consumer.poll(Duration.ofSeconds(1));
            if (records.isEmpty()) continue;
            for (var record : records) {
                report("delivered", record);
                AcknowledgeType outcome = process(record);
                consumer.acknowledge(record, outcome);
                if (outcome == AcknowledgeType.ACCEPT) accepted.add(record);
            }
            accepted.forEach(record -> report("accepting", record));
            try {
                consumer.commitSync(Duration.ofSeconds(20)).forEach((partition, error) -> {
                    for (var record : accepted) {
                        if (error.isEmpty() && record.partition() == partition.partition()) report("accepted", record);
                    }
                });
            } catch (TimeoutException error) {
                // An outage can outlast the commit. Its outcome is then unknown, as when it returns an error.
                System.err.println(error);
            }
        }
    }

    private static AcknowledgeType process(ConsumerRecord<String, String> record) {
        try {
            Thread.sleep(20);
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
        return switch (record.value().split(" ")[0]) {
            case "invalid" -> AcknowledgeType.REJECT;
            case "failing" -> AcknowledgeType.RELEASE;
            case "flaky" -> record.deliveryCount().orElseThrow() == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
            default -> AcknowledgeType.ACCEPT;
        };
    }

    private static void report(String event, ConsumerRecord<String, String> record) {
        System.out.println(event + " " + record.partition() + ":" + record.offset() + " " + record.deliveryCount().orElseThrow());
    }
}
