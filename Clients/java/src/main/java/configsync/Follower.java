package configsync;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Speaks the relay's protocol: each request acknowledges the previous response, and waits for the next. */
final class Follower implements Source {
  /** The ETags of the last version received and of the one in use, which differ after a rejection. */
  private record Acknowledgement(String seen, String using, String reason, long revision) {
    Map<String, String> headers() {
      var headers = new HashMap<>(Map.of("Configsync-Using", using));
      if (!seen.isEmpty()) {
        headers.putAll(Map.of("If-None-Match", seen, "Configsync-Seen", seen));
      }
      if (!reason.isEmpty()) {
        var start = reason.substring(0, Math.min(reason.length(), REASON_LIMIT));
        headers.put("Configsync-Reason", Relays.percentEncoded(start));
      }
      if (revision > 0) {
        headers.put("Configsync-Revision", Long.toString(revision));
      }
      return headers;
    }
  }

  // Pauses between polls in milliseconds, before jitter. A canary that is silent for long has crashed.
  private static final long MIN_PAUSE = 250;
  private static final long MAX_CANARY_PAUSE = 1_000;
  private static final long MAX_PAUSE = 5_000;
  /** The seconds that a relay may hold a request. Many proxies give up after 60. */
  private static final int MAX_WAIT = 50;
  /** The most characters of a reason, which must fit into a header. */
  private static final int REASON_LIMIT = 500;

  private final Relays relays;
  private final SavedCopy copy;
  private final Consumer<String> accept;
  private final Consumer<String> log;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile Acknowledgement last = new Acknowledgement("", "", "", 0);
  private String unsaved;
  private boolean isCanary;
  private boolean mustMove;
  private boolean lacksKeys;
  private long pause = MIN_PAUSE;
  private String problem = "";

  Follower(Relays relays, SavedCopy copy, Consumer<String> accept, Consumer<String> log) {
    this.relays = relays;
    this.copy = copy;
    this.accept = accept;
    this.log = log;
  }

  @Override
  public boolean start(Duration timeout) throws InterruptedException {
    long begin = System.nanoTime();
    var saved = readCopy();
    for (int attempts = 1; ; attempts++) {
      long secondsLeft = timeout.minusNanos(System.nanoTime() - begin).getSeconds();
      long millis = step((int) Math.max(0, Math.min(MAX_WAIT - 1, secondsLeft) + 1));
      if (!last.using.isEmpty()) {
        return false;
      }
      boolean isLate = timeout.minusNanos(System.nanoTime() - begin).minusMillis(millis).isNegative();
      boolean hasAskedAll = attempts >= relays.count() || !last.seen.isEmpty();
      if (saved != null && (isLate || hasAskedAll && !isCanary)) {
        try {
          accept.accept(saved);
          return true;
        } catch (Reject error) {
          log.accept("no saved copy: " + error.getMessage());
          saved = null;
        }
      }
      if (isLate || closed.await(millis, TimeUnit.MILLISECONDS)) {
        throw new Unavailable("no valid configuration: " + problem);
      }
    }
  }

  @Override
  public void run() throws InterruptedException {
    long millis = 0;
    while (!closed.await(millis, TimeUnit.MILLISECONDS)) {
      millis = step(MAX_WAIT);
    }
  }

  @Override
  public void close(boolean failed) {
    closed.countDown();
    signOff(failed);
  }

  private void signOff(boolean failed) {
    var headers = last.headers();
    if (failed) {
      headers.put("Configsync-Exit", "failure");
    }
    try {
      var connection = relays.open("DELETE", headers, 0);
      connection.setReadTimeout(Relays.CONNECT_TIMEOUT_MILLIS);
      Relays.read(connection);
    } catch (IOException | IllegalArgumentException error) {
      // The instance's record expires.
    }
  }

  private boolean isClosed() {
    return closed.getCount() == 0;
  }

  /** Polls once, and returns the pause before the next poll. */
  private long step(int waitSeconds) {
    var seen = last.seen;
    if (mustMove && relays.count() > 1) {
      // That relay would go on listing the instance as one that has found no keys.
      if (lacksKeys && seen.isEmpty()) {
        signOff(false);
      }
      relays.rotate();
    }
    mustMove = true;
    lacksKeys = false;
    try {
      mustMove = !poll(seen.isEmpty() ? 0 : waitSeconds);
      pause = MIN_PAUSE;
    } catch (IOException | IllegalArgumentException error) {
      if (isClosed()) {
        return 0;
      }
      problem = relays.url() + ": " + (error.getClass() == IOException.class ? error.getMessage() : error);
      log.accept("poll failed: " + problem);
      pause = Math.min(2 * pause, isCanary ? MAX_CANARY_PAUSE : MAX_PAUSE);
    }
    return last.seen.equals(seen) ? ThreadLocalRandom.current().nextLong(pause, 2 * pause) : 0;
  }

  /** Returns false if the relay is stale. */
  private boolean poll(int waitSeconds) throws IOException {
    var connection = relays.open("GET", last.headers(), waitSeconds);
    connection.connect();
    // A poll after the sign-off would register the instance again.
    if (isClosed()) {
      connection.disconnect();
      return true;
    }
    int status = connection.getResponseCode();
    var body = Relays.read(connection);
    lacksKeys = status == HttpURLConnection.HTTP_NOT_FOUND;
    // The body of another success, such as a proxy's 203, has the keys.
    if (status >= HttpURLConnection.HTTP_BAD_REQUEST) {
      throw new IOException("%d %.300s".formatted(status, body.strip()));
    }
    if (status != HttpURLConnection.HTTP_OK && status != HttpURLConnection.HTTP_NOT_MODIFIED) {
      throw new IOException("unexpected status " + status);
    }
    if (connection.getHeaderField("ETag") == null) {
      throw new IOException(status + " without ETag");
    }
    if (!isClosed()) {
      handle(connection, status == HttpURLConnection.HTTP_OK ? body : null);
    }
    return connection.getHeaderField("Configsync-Stale") == null;
  }

  /** The body is null for a 304. */
  private void handle(HttpURLConnection response, String body) {
    var etag = response.getHeaderField("ETag");
    long given = response.getHeaderFieldLong("Configsync-Revision", 0);
    // A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
    long revision = body != null ? given : Math.max(given, last.revision);
    // A cache may repeat a response, and a 304 may respell the ETag.
    if (body == null || etag.equals(last.seen)) {
      last = new Acknowledgement(etag, last.using.equals(last.seen) ? etag : last.using, last.reason, revision);
    } else {
      try {
        accept.accept(body);
        unsaved = body;
        last = new Acknowledgement(etag, etag, "", revision);
      } catch (Reject error) {
        unsaved = null;
        last = new Acknowledgement(etag, last.using, error.getMessage(), revision);
        problem = "rejected: " + error.getMessage();
        log.accept(problem);
      }
    }
    isCanary = response.getHeaderField("Configsync-Candidate") != null;
    if (copy == null || unsaved == null || isCanary) {
      return;
    }
    try {
      copy.write(revision, unsaved);
      unsaved = null;
    } catch (IOException error) {
      log.accept("save failed: " + error);
    }
  }

  /** Returns the saved body, or null. Its revision keeps a stale relay from sending an older one. */
  private String readCopy() {
    if (copy == null) {
      return null;
    }
    try {
      var content = copy.read();
      last = new Acknowledgement("", "", "", content.revision());
      return content.body();
    } catch (IOException error) {
      log.accept("no saved copy: " + error);
      return null;
    }
  }
}
