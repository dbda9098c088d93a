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
  private final SharedStatus status;
  private final Consumer<String> log;
  private final CountDownLatch closed = new CountDownLatch(1);
  private String seen;
  /** The number of versions that the file has had. */
  private long revision;
  /** Null unless the last version was rejected. */
  private Deadline retry;
  private String loggedReason;

  LocalFile(Path path, Consumer<String> accept, SharedStatus status, Consumer<String> log) {
    this.path = path;
    this.accept = accept;
    this.status = status;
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
        retry = Deadline.after(Versions.RETRY_INTERVAL);
        status.noteRejection(revision, error);
        if (!error.getMessage().equals(loggedReason)) {
          loggedReason = error.getMessage();
          log.accept("rejected: " + loggedReason);
        }
      } catch (IOException missing) {
        // The last version stays.
      }
    }
  }

  @Override
  public boolean isRejecting() {
    return retry != null;
  }

  @Override
  public void close(Exit exit) {
    closed.countDown();
  }

  private void load() throws IOException {
    var body = Files.readString(path).replaceFirst("^\ufeff", "");
    if (!body.equals(seen)) {
      seen = body;
      revision++;
      loggedReason = null;
    } else if (!isRejecting() || !retry.hasPassed()) {
      return;
    }
    accept.accept(body);
    retry = null;
    status.noteUse(Origin.of(revision));
  }
}
