import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Answers one JSON request per line of standard input, as in e2e/interop/client.ts, and exits when the input ends. */
final class JsonLines {
    interface Handler {
        Object handle(String operation, JsonNode request) throws Exception;
    }

    static void serve(Handler handler) throws IOException {
        var json = new ObjectMapper();
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            JsonNode request = json.readTree(line);
            var response = json.createObjectNode().put("id", request.get("id").asInt());
            try {
                response.putPOJO("ok", handler.handle(request.get("op").asText(), request));
            } catch (Exception e) {
                e.printStackTrace();
                response.putPOJO("error", Map.of("kafka", e.getClass().getSimpleName(), "message", e.toString()));
            }
            System.out.println(json.writeValueAsString(response));
        }
        System.exit(0);
    }
}
