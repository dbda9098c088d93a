package configsync;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Offers the relay's responses to the service, and tracks which one it uses. */
final class Versions {
  /** The ETags of the last version received and of the one in use, which differ after a rejection. */
  record Acknowledgement(String seen, String using, String reason, Origin origin) {
    Map<String, String> headers() {
      var headers = new HashMap<>(Map.of("Configsync-Using", using));
      if (!seen.isEmpty()) {
        headers.putAll(Map.of("If-None-Match", seen, "Configsync-Seen", seen));
      }
      if (!reason.isEmpty()) {
        var start = reason.substring(0, Math.min(reason.length(), REASON_LIMIT));
        headers.put("Configsync-Reason", Relays.percentEncoded(start));
      }
      if (origin.revision() > 0) {
        headers.put("Configsync-Revision", Long.toString(origin.revision()));
      }
      return headers;
    }

    boolean isRejection() {
      return !using.equals(seen);
    }
  }

  /** The time after which a rejected live version is offered again. */
  static final Duration RETRY_INTERVAL = Duration.ofSeconds(20);
  /** The most characters of a reason, which must fit into a header. */
  private static final int REASON_LIMIT = 500;

  private final SavedCopy copy;
  private final Consumer<String> accept;
  private final SharedStatus status;
  private final Consumer<String> log;
  private volatile Acknowledgement last = new Acknowledgement("", "", "", Origin.of(0));
  /** The body of the last version, while it is rejected or not saved yet. */
  private String body;
  private Deadline retry;
  /** The saved copy, until it is offered. */
  private SavedCopy.Content saved;

  Versions(SavedCopy copy, Consumer<String> accept, SharedStatus status, Consumer<String> log) {
    this.copy = copy;
    this.accept = accept;
    this.status = status;
    this.log = log;
  }

  Acknowledgement last() {
    return last;
  }

  /** Reads the saved copy. Its revision keeps a stale relay from sending an older version. */
  void readCopy() {
    if (copy == null) {
      return;
    }
    try {
      saved = copy.read();
      last = new Acknowledgement("", "", "", Origin.of(saved.revision()));
    } catch (IOException error) {
      log.accept("no saved copy: " + error);
    }
  }

  /** Offers the saved copy once, and returns true if the service has accepted it. */
  boolean restore() {
    var content = saved;
    saved = null;
    if (content == null) {
      return false;
    }
    try {
      accept.accept(content.body());
    } catch (Reject error) {
      log.accept("no saved copy: " + error.getMessage());
      return false;
    }
    status.noteUse(Origin.of(content.revision()));
    return true;
  }

  /** Handles a 200 or a 304. */
  void receive(Response response) {
    if (response.header("Configsync-Stale").isEmpty()) {
      status.noteContact();
    }
    var etag = response.header("ETag");
    // A cache may repeat a response, and a 304 may respell the ETag.
    boolean isNew = response.status() == HttpURLConnection.HTTP_OK && !etag.equals(last.seen);
    var origin = origin(response, isNew);
    if (isNew) {
      body = response.body();
      offer(etag, origin, false);
    } else if (last.isRejection()) {
      last = new Acknowledgement(etag, last.using, last.reason, origin);
    } else {
      use(etag, origin);
    }
  }

  /** Returns the time until a rejected live version is due, if there is one. */
  Optional<Duration> untilRetry() {
    return last.isRejection() && !last.origin.isCandidate() ? Optional.of(retry.left()) : Optional.empty();
  }

  /** Offers the rejected version again. */
  void retry() {
    offer(last.seen, last.origin, true);
  }

  private Origin origin(Response response, boolean isNew) {
    var number = response.header("Configsync-Revision");
    long revision = number.matches("\\d{1,18}") ? Long.parseLong(number) : 0;
    var commit = response.header("Configsync-Commit");
    boolean isCandidate = !response.header("Configsync-Candidate").isEmpty();
    // A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
    if (response.status() != HttpURLConnection.HTTP_OK && revision < last.origin.revision()) {
      return new Origin(last.origin.revision(), last.origin.commit(), isCandidate);
    }
    return new Origin(revision, isNew || !commit.isEmpty() ? commit : last.origin.commit(), isCandidate);
  }

  private void offer(String etag, Origin origin, boolean isRetry) {
    try {
      accept.accept(body);
    } catch (Reject error) {
      boolean isRepeated = isRetry && error.getMessage().equals(last.reason);
      last = new Acknowledgement(etag, last.using, error.getMessage(), origin);
      retry = Deadline.after(RETRY_INTERVAL);
      status.noteRejection(origin.revision(), error);
      if (!isRepeated) {
        log.accept("rejected: " + error.getMessage());
      }
      return;
    }
    use(etag, origin);
  }

  /** Notes that the service runs the last version, and saves it once it is live. */
  private void use(String etag, Origin origin) {
    last = new Acknowledgement(etag, etag, "", origin);
    status.noteUse(origin);
    saved = null;
    if (copy == null || body == null || origin.isCandidate()) {
      return;
    }
    try {
      copy.write(origin.revision(), body);
      body = null;
    } catch (IOException error) {
      log.accept("save failed: " + error);
    }
  }
}
