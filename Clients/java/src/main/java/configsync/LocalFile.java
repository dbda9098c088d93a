package configsync;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A JSON file in the place of a relay. */
final class LocalFile implements Source {
  private static final long INTERVAL_MILLIS = 500;

  private final Path path;
  private final Consumer<String> accept;
  private final Consumer<String> log;
  private final CountDownLatch closed = new CountDownLatch(1);
  private String seen;

  LocalFile(Path path, Consumer<String> accept, Consumer<String> log) {
    this.path = path;
    this.accept = accept;
    this.log = log;
  }

  /** Loads the file without waiting, so that a test fails at once. */
  @Override
  public boolean start(Duration timeout) {
    try {
      load();
      return false;
    } catch (IOException | Reject error) {
      throw new Unavailable("no valid configuration in " + path + ": " + (error instanceof Reject ? error.getMessage() : error));
    }
  }

  @Override
  public void run() throws InterruptedException {
    while (!closed.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
      try {
        load();
      } catch (Reject error) {
        log.accept("rejected: " + error.getMessage());
      } catch (IOException missing) {
        // The last version stays.
      }
    }
  }

  @Override
  public void close(boolean failed) {
    closed.countDown();
  }

  private void load() throws IOException {
    var body = Files.readString(path).replaceFirst("^\ufeff", "");
    if (!body.equals(seen)) {
      seen = body;
      accept.accept(body);
    }
  }
}
