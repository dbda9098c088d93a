import com.google.gson.Gson;
import java.io.IOException;
import java.net.*;
import java.net.http.*;
import java.time.Duration;
import java.util.Map;

/** Usage: java -cp gson.jar Follow.java http://127.0.0.1:2391/config/v1/production/api/ */
public class Follow {
  record Config(String version, int poolSize) {}

  static volatile Config config; // The service reads this once per unit of work.
  static volatile boolean stopping;

  /** Returns a valid configuration, or throws. Gson's data binding would coerce wrong types. */
  static Config decode(String body) {
    Map<?, ?> root = new Gson().fromJson(body, Map.class);
    if (root.get("version") instanceof String version && !version.isEmpty()
        && root.get("pool") instanceof Map<?, ?> pool && pool.get("size") instanceof Double size
        && size % 1 == 0 && size >= 1 && size <= 1000) {
      return new Config(version, size.intValue());
    }
    throw new IllegalArgumentException("version must be a string, and pool.size an integer from 1 to 1000");
  }

  public static void main(String[] args) throws Exception {
    var client = HttpClient.newHttpClient();
    var instance = System.getenv("INSTANCE");
    if (instance == null) instance = InetAddress.getLocalHost().getHostName() + ":" + ProcessHandle.current().pid();
    var poll = HttpRequest.newBuilder(URI.create(args[0] + "?wait=60s")).timeout(Duration.ofSeconds(70))
        .header("Configsync-Instance", instance).header("Configsync-Using", "");
    if (System.getenv("TOKEN") != null) poll.header("Authorization", "Bearer " + System.getenv("TOKEN"));
    var goodbye = poll.copy().DELETE().timeout(Duration.ofSeconds(5)).build();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stopping = true;
      client.sendAsync(goodbye, HttpResponse.BodyHandlers.discarding()).exceptionally(error -> null).join();
    }));
    while (!stopping) { // Each request reports the outcome of the previous one.
      try {
        var response = client.send(poll.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == 304) continue;
        if (response.statusCode() != 200) throw new IOException(response.statusCode() + " " + response.body().strip());
        var etag = response.headers().firstValue("ETag").orElseThrow();
        poll.setHeader("If-None-Match", etag);
        config = decode(response.body());
        poll.setHeader("Configsync-Using", etag);
        System.out.println("accepted: version " + config.version() + ", pool.size " + config.poolSize());
      } catch (IllegalArgumentException error) {
        poll.setHeader("Configsync-Reason", URLEncoder.encode(error.getMessage(), "UTF-8").replace("+", "%20"));
        System.out.println("rejected: " + error.getMessage());
      } catch (IOException error) {
        System.out.println("poll failed: " + error);
        Thread.sleep(1000);
      }
    }
  }
}
