import java.io.FileReader;
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** usage: Logins SECONDS FILE...; produces to "orders" with each config file for that long, and prints FILE=ok or FILE=ERROR. */
public class Logins {
    public static void main(String[] args) {
        for (String file : Arrays.copyOfRange(args, 1, args.length)) {
            new Thread(() -> System.out.println(file + "=" + produce(file, Integer.parseInt(args[0])))).start();
        }
    }

    private static String produce(String file, int seconds) {
        Properties config = new Properties();
        try (var reader = new FileReader(file)) {
            config.load(reader);
            boolean isTransactional = config.containsKey("transactional.id");
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                if (isTransactional) producer.initTransactions();
                for (int second = 0; second < seconds; second++) {
                    if (isTransactional) producer.beginTransaction();
                    producer.send(new ProducerRecord<>("orders", second % 3, null, file + " " + second)).get();
                    if (isTransactional) producer.commitTransaction();
                    Thread.sleep(1000);
                }
            }
            return "ok";
        } catch (Exception error) {
            return String.valueOf(error.getCause() == null ? error : error.getCause());
        }
    }
}
