import com.google.gson.Gson;
import configsync.Configsync;
import configsync.Reject;
import configsync.Status;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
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
      try {
        if (version.equals("flaky") && new File(System.getenv("FAILED")).createNewFile()) {
          throw new IllegalStateException("no connection");
        }
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
      System.out.println("using " + version + " " + id);
    }
  }

  static Config last;

  static String statusLine(Status status) {
    var contact = status.lastContact().map(time -> "" + time.getEpochSecond());
    var rejection = status.lastRejection()
        .map(last -> last.revision() + " " + last.time().getEpochSecond() + " " + last.reason());
    return status.revision() + " " + status.commit().orElse("-") + " " + contact.orElse("-") + " "
        + status.isCanary() + " " + rejection.orElse("-");
  }

  /** Publishes a value that the hook accepts, and one that it rejects. */
  static void useDouble() {
    var fake = Configsync.fake(new Config("v1", 1, null), (old, next) -> next.show());
    for (var version : new String[] {"v2", "flaky"}) {
      System.out.println("current " + fake.current().version());
      try {
        fake.publish(new Config(version, 1, null));
      } catch (Reject error) {
        System.out.println("rejected");
      }
    }
    System.out.println("current " + fake.current().version());
  }

  public static void main(String[] args) throws InterruptedException, IOException {
    if (args[0].equals("fake")) {
      useDouble();
      return;
    }
    var gson = new Gson();
    var copy = System.getenv("COPY");
    var other = System.getenv("OTHER_PREFIX");
    if (other != null) Configsync.of(other, body -> body).follow();
    var settings = Configsync.of(args[0], body -> gson.fromJson(body, Config.class))
        .onChange((old, next) -> next.show())
        .savedCopy(copy == null ? null : Path.of(copy))
        .timeout(Duration.ofSeconds(Long.parseLong(System.getenv("TIMEOUT"))))
        .follow();
    settings.current().show();
    if (System.getenv("CONFIGSYNC_ONCE") != null) {
      Thread.sleep(1_000);
      return;
    }
    if (System.getenv("READS") != null) {
      long start = System.nanoTime();
      for (int count = 0; count < 1_000_000; count++) last = settings.current();
      System.out.println("read " + (System.nanoTime() - start) / 1e6);
    }
    while (!settings.current().version().matches("crash|exit")) {
      var path = System.getenv("STATUS");
      if (path != null) Files.writeString(Path.of(path), statusLine(settings.status()));
      Thread.sleep(100);
    }
    if (settings.current().version().equals("crash")) settings.closeFailed();
    System.exit(1);
  }
}
