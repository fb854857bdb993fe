import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a job's input and reads its output; client.ts describes the operations. Usage: Client BOOTSTRAP */
public class Client {
    private static final int TIMEOUT_MS = 30_000;
    private final String bootstrap;
    private final Admin admin;
    private final Map<String, KafkaConsumer<String, String>> followers = new HashMap<>();
    private KafkaProducer<String, String> producer;

    Client(String bootstrap) {
        this.bootstrap = bootstrap;
        admin = Admin.create(config(Map.of()));
    }

    public static void main(String[] args) throws Exception {
        JsonLines.serve(new Client(args[0])::handle);
    }

    private Object handle(String operation, JsonNode request) throws Exception {
        String topic = request.path("topic").asText();
        switch (operation) {
            case "createTopic":
                var configs = new HashMap<String, String>();
                request.get("config").properties().forEach(entry -> configs.put(entry.getKey(), entry.getValue().asText()));
                return admin.createTopics(List.of(new NewTopic(topic, -1, (short) -1).configs(configs))).all().get();
            case "topicConfig":
                var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
                return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(request.get("key").asText()).value();
            case "write":
                write(request.get("records"), request.get("isCommit").asBoolean());
                return null;
            case "follow":
                return readToEnd(followers.computeIfAbsent(topic, name -> consumer(request)), topic);
            case "read":
                try (var consumer = consumer(request)) {
                    var values = readToEnd(consumer, topic);
                    if (request.path("commitsOffsets").asBoolean()) consumer.commitSync();
                    return values;
                }
            case "isFullyReplicated":
                return topics().stream().flatMap(each -> each.partitions().stream()).allMatch(p -> p.isr().size() == p.replicas().size());
            case "endOffsets":
                return endOffsets(IsolationLevel.valueOf(request.get("isolation").asText().toUpperCase(Locale.ROOT)));
            default:
                throw new IllegalArgumentException("unknown operation " + operation);
        }
    }

    private void write(JsonNode records, boolean isCommit) {
        if (producer == null) {
            var config = config(Map.of("transactional.id", "input", "max.block.ms", TIMEOUT_MS));
            producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
            producer.initTransactions();
        }
        producer.beginTransaction();
        for (JsonNode record : records) {
            Long timestamp = record.has("timestamp") ? Long.valueOf(record.get("timestamp").asLong()) : null;
            producer.send(new ProducerRecord<>(record.get("topic").asText(), null, timestamp, record.get("key").asText(), record.get("value").asText()));
        }
        // An abort would otherwise discard the records before they reach the log.
        producer.flush();
        if (isCommit) producer.commitTransaction();
        else producer.abortTransaction();
    }

    private KafkaConsumer<String, String> consumer(JsonNode request) {
        var config = config(Map.of(
            "isolation.level", request.path("isolation").asText("read_committed"),
            "auto.offset.reset", "earliest",
            "enable.auto.commit", false,
            "allow.auto.create.topics", false,
            "fetch.max.wait.ms", 20));
        if (request.has("group")) config.put("group.id", request.get("group").asText());
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static List<String> readToEnd(KafkaConsumer<String, String> consumer, String topic) {
        if (consumer.assignment().isEmpty()) {
            consumer.assign(consumer.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList());
        }
        var values = new ArrayList<String>();
        long deadline = System.currentTimeMillis() + TIMEOUT_MS;
        consumer.endOffsets(consumer.assignment()).forEach((partition, end) -> {
            while (consumer.position(partition) < end) {
                if (System.currentTimeMillis() > deadline) throw new IllegalStateException("cannot read " + partition + " up to " + end);
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            }
        });
        return values;
    }

    private Map<String, Long> endOffsets(IsolationLevel isolation) throws Exception {
        var specs = new HashMap<TopicPartition, OffsetSpec>();
        for (var topic : topics()) {
            topic.partitions().forEach(p -> specs.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest()));
        }
        return admin.listOffsets(specs, new ListOffsetsOptions(isolation)).all().get().entrySet().stream()
            .collect(Collectors.toMap(entry -> entry.getKey().toString(), entry -> entry.getValue().offset()));
    }

    private List<TopicDescription> topics() throws Exception {
        var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        return List.copyOf(admin.describeTopics(names).allTopicNames().get().values());
    }

    private Map<String, Object> config(Map<String, Object> overrides) {
        var config = new HashMap<String, Object>(Map.of(
            "bootstrap.servers", bootstrap,
            "default.api.timeout.ms", TIMEOUT_MS,
            "retry.backoff.max.ms", 200,
            "reconnect.backoff.max.ms", 200));
        config.putAll(overrides);
        return config;
    }
}
