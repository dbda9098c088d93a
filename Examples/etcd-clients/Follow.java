import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

public class Follow {
  static final String PREFIX = "/production/api/";

  /** Applies a configuration. It must keep the previous one if the new one is invalid. */
  static void use(Map<String, String> config) {
    System.out.println(config.size() + " keys, replicas: " + config.get(PREFIX + "replicas"));
  }

  /** Loads all keys at one revision, and then applies each commit as a whole. */
  static void follow(Client client) throws Exception {
    ByteSequence prefix = ByteSequence.from(PREFIX, UTF_8);
    GetResponse found =
        client.getKVClient().get(prefix, GetOption.builder().isPrefix(true).build()).get();
    Map<String, String> config = new ConcurrentHashMap<>();
    found.getKvs().forEach(
        item -> config.put(item.getKey().toString(UTF_8), item.getValue().toString(UTF_8)));
    use(config);

    WatchOption changes = WatchOption.builder().isPrefix(true).withRequireLeader(true)
        .withRevision(found.getHeader().getRevision() + 1).build();
    CompletableFuture<Void> end = new CompletableFuture<>();
    try (Watch.Watcher watcher = client.getWatchClient().watch(prefix, changes, response -> {
      for (WatchEvent event : response.getEvents()) {
        String key = event.getKeyValue().getKey().toString(UTF_8);
        if (event.getEventType() == WatchEvent.EventType.DELETE) {
          config.remove(key);
        } else {
          config.put(key, event.getKeyValue().getValue().toString(UTF_8));
        }
      }
      use(config);
    }, end::completeExceptionally, () -> end.complete(null))) {
      end.get();
    }
  }

  public static void main(String[] arguments) throws Exception {
    String[] endpoints = System.getenv("CONFIGSYNC_ENDPOINTS").split(",");
    try (Client client = Client.builder().endpoints(endpoints).build()) {
      while (true) {
        try {
          follow(client);
        } catch (Exception error) {
          System.err.println("reloading the configuration: " + error);
        }
        Thread.sleep(1000);
      }
    }
  }
}
