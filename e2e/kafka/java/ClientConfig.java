import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** The settings that a client starts from: those in the file that CLIENT_CONFIG names, if it is set. */
public class ClientConfig {
    static Properties load() throws IOException {
        Properties properties = new Properties();
        String path = System.getenv("CLIENT_CONFIG");
        if (path == null) return properties;
        try (InputStream in = new FileInputStream(path)) {
            properties.load(in);
        }
        return properties;
    }
}
