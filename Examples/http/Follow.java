import com.google.gson.Gson;
import configsync.Configsync;
import configsync.Reject;
import java.net.URI;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Usage: java Follow http://127.0.0.1:2391/config/v1/production/api/ [URL...]
 * Examples/README.md has the class path, and lists the environment variables.
 */
public class Follow {
  record Config(String version, int poolSize) {
    void show(String event) {
      System.out.println(event + ": version " + version + ", pool.size " + poolSize);
    }
  }

  static final Map<String, String> VARIABLES = Map.of(
      "INSTANCE", "INSTANCE", "CA_FILE", "CACERT", "CERT_FILE", "CERT", "KEY_FILE", "KEY",
      "TOKEN", "TOKEN", "TOKEN_FILE", "TOKEN_FILE", "RELAY_USER", "USER", "RELAY_PASSWORD", "PASSWORD");

  /** Returns a valid configuration. Gson's data binding would coerce wrong types. */
  static Config decode(String body) {
    if (new Gson().fromJson(body, Object.class) instanceof Map<?, ?> root
        && root.get("version") instanceof String version && !version.isEmpty()
        && root.get("pool") instanceof Map<?, ?> pool && pool.get("size") instanceof Double size
        && size % 1 == 0 && size >= 1 && size <= 1000) {
      return new Config(version, size.intValue());
    }
    throw new Reject("version must be a string, and pool.size an integer from 1 to 1000");
  }

  public static void main(String[] args) throws Exception {
    if (args.length == 0) throw new IllegalArgumentException("usage: Follow URL...");
    var env = new HashMap<String, String>();
    VARIABLES.forEach((own, name) -> env.put("CONFIGSYNC_" + name, System.getenv().getOrDefault(own, "")));
    env.put("CONFIGSYNC_RELAYS", String.join(",", Arrays.stream(args).map(url -> url.split("/config/v1/")[0]).toList()));
    var copy = System.getenv().getOrDefault("SAVED_COPY", "");
    var settings = Configsync.of(URI.create(args[0]).getPath().split("/config/v1", 2)[1], Follow::decode)
        .onChange((old, next) -> next.show("accepted"))
        .savedCopy(copy.isEmpty() ? null : Path.of(copy))
        .timeout(ChronoUnit.FOREVER.getDuration())
        .environment(env)
        .log(System.out::println)
        .follow();
    settings.current().show(settings.startedFromCopy() ? "restored" : "accepted");
    Thread.currentThread().join();
  }
}
