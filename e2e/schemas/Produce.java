import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.jsonschema.JsonSchemaKafkaSerializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaSerializer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes records with Apicurio's serializers. Arguments: the client's properties, and the descriptors of definitions/. */
public class Produce {
    static final Properties common = new Properties();

    public static void main(String[] args) throws Exception {
        try (var reader = Files.newBufferedReader(Path.of(args[0]))) {
            common.load(reader);
        }
        var address = SchemaBuilder.record("depot.Address").fields().requiredString("city").endRecord();
        var parcel = SchemaBuilder.record("depot.Parcel").fields().requiredLong("id").name("to").type(address).noDefault().endRecord();
        var to = new GenericRecordBuilder(address).set("city", "Bern").build();
        var avro = new GenericRecordBuilder(parcel).set("id", Long.MAX_VALUE).set("to", to).build();
        send("java-avro", AvroKafkaSerializer.class, avro, Map.of());

        var files = new LinkedHashMap<String, FileDescriptor>();
        for (var file : FileDescriptorSet.parseFrom(Files.readAllBytes(Path.of(args[1]))).getFileList()) {
            var imports = file.getDependencyList().stream().map(files::get).toArray(FileDescriptor[]::new);
            files.put(file.getName(), FileDescriptor.buildFrom(file, imports));
        }
        var order = DynamicMessage.newBuilder(files.get("shop/order.proto").findMessageTypeByName("Order"));
        TextFormat.merge("id: 9223372036854775807 total { cents: -5 } placed_at { seconds: 1 } city: 'Bern'", order);
        send("java-protobuf", ProtobufKafkaSerializer.class, order.build(), Map.of());
        var confluentFraming = Map.of("apicurio.registry.serde.send-type-ref", "false", "apicurio.registry.serde.send-indexes", "true");
        send("java-protobuf", ProtobufKafkaSerializer.class, order.build(), confluentFraming);

        var schema = Map.of("apicurio.registry.artifact.schema.location", "parcel.json");
        send("java-json", JsonSchemaKafkaSerializer.class, Map.of("id", Long.MAX_VALUE), schema);
        // The HTTP client of the serializers leaves threads running.
        System.exit(0);
    }

    static void send(String topic, Class<?> serializer, Object value, Map<String, String> more) throws Exception {
        var config = new Properties();
        config.putAll(common);
        config.putAll(more);
        config.put("key.serializer", StringSerializer.class);
        config.put("value.serializer", serializer);
        try (var producer = new KafkaProducer<String, Object>(config)) {
            producer.send(new ProducerRecord<>(topic, "parcel", value)).get();
        }
    }
}
