import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.runtime.state.StateSnapshotContext;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/**
 * Writes a running count per word to two exactly-once sinks, one for each way of naming transactions.
 * Usage: FlinkJob BOOTSTRAP [CHECKPOINT]
 */
public class FlinkJob {
    public static void main(String[] args) throws Exception {
        var config = Configuration.fromMap(Map.of(
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1",
            "execution.checkpointing.interval", "1 s",
            "execution.checkpointing.min-pause", "800 ms",
            "execution.checkpointing.dir", Path.of("checkpoints").toUri().toString(),
            "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION"));
        if (args.length > 1) config.setString("execution.state-recovery.path", Path.of(args[1]).toUri().toString());
        var environment = StreamExecutionEnvironment.createLocalEnvironment(1, config);
        var source = KafkaSource.<String>builder()
            .setBootstrapServers(args[0])
            .setTopics("words")
            .setGroupId("flink")
            .setProperty("isolation.level", "read_committed")
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        var counts = environment.fromSource(source, WatermarkStrategy.noWatermarks(), "words")
            .keyBy(word -> word, Types.STRING)
            .transform("count", Types.STRING, new Count());
        for (var naming : List.of(TransactionNamingStrategy.INCREMENTING, TransactionNamingStrategy.POOLING)) {
            String topic = naming.name();
            counts.sinkTo(KafkaSink.<String>builder()
                .setBootstrapServers(args[0])
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix(topic)
                .setTransactionNamingStrategy(naming)
                .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                    .setTopic(topic)
                    .setValueSerializationSchema(new SimpleStringSchema())
                    .build())
                .build());
        }
        environment.execute();
    }

    /**
     * If the file `hold` exists, the next checkpoint with new records replaces it with `held-ID` and blocks the task. That
     * checkpoint still completes, but the chained sinks never commit its transactions.
     */
    static class Count extends AbstractStreamOperator<String> implements OneInputStreamOperator<String, String> {
        private static final long serialVersionUID = 1;
        private boolean hasNewRecords;

        @Override
        public void processElement(StreamRecord<String> word) throws Exception {
            var count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Types.INT));
            count.update(count.value() == null ? 1 : count.value() + 1);
            output.collect(word.replace(word.getValue() + " " + count.value()));
            hasNewRecords = true;
        }

        @Override
        public void snapshotState(StateSnapshotContext context) throws Exception {
            super.snapshotState(context);
            if (hasNewRecords && Files.exists(Path.of("hold"))) {
                Files.move(Path.of("hold"), Path.of("held-" + context.getCheckpointId()));
                getContainingTask().getMailboxExecutorFactory().createExecutor(0).execute(() -> Thread.sleep(Long.MAX_VALUE), "hold");
            }
            hasNewRecords = false;
        }
    }
}
