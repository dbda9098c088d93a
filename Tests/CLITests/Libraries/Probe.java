import com.google.gson.Gson;
import configsync.Configsync;
import configsync.Reject;
import java.nio.file.Path;
import java.time.Duration;

/** The test service in Java. services.sh describes it. */
public class Probe {
  record Config(String version, long id, String password) {
    Config {
      if (version.equals("raise")) throw new AssertionError(password);
      if (version.equals("reject")) throw new Reject("version is not supported");
    }

    void show() {
      System.out.println("using " + version + " " + id);
    }
  }

  static Config last;

  public static void main(String[] args) throws InterruptedException {
    var gson = new Gson();
    var copy = System.getenv("COPY");
    var settings = Configsync.of(args[0], body -> gson.fromJson(body, Config.class))
        .onChange((old, next) -> next.show())
        .savedCopy(copy == null ? null : Path.of(copy))
        .timeout(Duration.ofSeconds(Long.parseLong(System.getenv("TIMEOUT"))))
        .follow();
    settings.current().show();
    if (System.getenv("READS") != null) {
      long start = System.nanoTime();
      for (int count = 0; count < 1_000_000; count++) last = settings.current();
      System.out.println("read " + (System.nanoTime() - start) / 1e6);
    }
    while (!settings.current().version().equals("exit")) Thread.sleep(100);
    System.exit(1);
  }
}
