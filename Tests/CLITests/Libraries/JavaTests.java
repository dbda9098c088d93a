import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import configsync.Configsync;
import configsync.Reject;
import configsync.Unavailable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;

/** Tests the Java library against a stub. java.sh runs it, and gives relays.test the addresses 127.0.0.1 and 127.0.0.2. */
public class JavaTests {
  /** Only ends a test that would hang. */
  static final long PATIENCE_SECONDS = 120;
  static final long RETRY_LIMIT_SECONDS = 30;

  /** A relay that holds each GET until the test replies to it. */
  static class Stub {
    final BlockingQueue<HttpExchange> polls = new LinkedBlockingQueue<>();
    final BlockingQueue<HttpExchange> signOffs = new LinkedBlockingQueue<>();
    final int port;
    /** The version for a client that has seen none. With 0, the stub holds that request too. */
    final int first;

    Stub(String address, int port, int first) throws IOException {
      this.first = first;
      var server = HttpServer.create(new InetSocketAddress(address, port), 0);
      server.createContext("/", this::handle).getServer().start();
      this.port = server.getAddress().getPort();
    }

    Stub(int first) throws IOException {
      this("127.0.0.1", 0, first);
    }

    void handle(HttpExchange request) throws IOException {
      if (request.getRequestMethod().equals("DELETE")) {
        signOffs.add(request);
        request.sendResponseHeaders(204, -1);
      } else if (first > 0 && header(request, "Seen").isEmpty()) {
        reply(request, first, Map.of("Revision", "5", "Commit", "a"));
      } else {
        polls.add(request);
      }
    }

    Configsync<Integer> client() {
      return JavaTests.client(Map.of("CONFIGSYNC_RELAYS", "http://127.0.0.1:" + port));
    }
  }

  /** Sends a version in compressed chunks, or a 304 for version 0. */
  static void reply(HttpExchange request, int version, Map<String, String> headers) throws IOException {
    headers.forEach((name, value) -> request.getResponseHeaders().set("Configsync-" + name, value));
    request.getResponseHeaders().set("ETag", version == 0 ? header(request, "Seen") : "v" + version);
    if (version == 0) {
      request.sendResponseHeaders(304, -1);
      return;
    }
    request.getResponseHeaders().set("Content-Encoding", "gzip");
    request.sendResponseHeaders(200, 0);
    try (var body = new GZIPOutputStream(request.getResponseBody())) {
      body.write(Integer.toString(version).getBytes(UTF_8));
    }
  }

  static Configsync<Integer> client(Map<String, String> environment) {
    return Configsync.<Integer>of("/api/", Integer::valueOf).environment(environment).log(System.err::println);
  }

  static String header(HttpExchange request, String name) {
    return Objects.toString(request.getRequestHeaders().getFirst("Configsync-" + name), "");
  }

  static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(queue.poll(PATIENCE_SECONDS, TimeUnit.SECONDS), "nothing arrived");
  }

  static void equal(Object found, Object expected) {
    if (!found.equals(expected)) throw new AssertionError("expected " + expected + ", found " + found);
  }

  static void hasHeaders(HttpExchange request, Map<String, String> expected) {
    expected.forEach((name, value) -> equal(name + ": " + header(request, name), name + ": " + value));
  }

  static void fails(Runnable action, String text) {
    try {
      action.run();
    } catch (Unavailable | Reject error) {
      if (error.getMessage().contains(text)) return;
      throw error;
    }
    throw new AssertionError("expected an error with " + text);
  }

  static void invalidSettingIsNamed() throws IOException {
    fails(client(Map.of()).program("a".repeat(64))::follow, "'program'");
    fails(client(Map.of("CONFIGSYNC_PROGRAM", "web\n"))::follow, "CONFIGSYNC_PROGRAM");
    fails(client(Map.of("CONFIGSYNC_ONCE", "yes"))::follow, "CONFIGSYNC_ONCE");
    fails(new Stub(1).client().labels(Map.of("zone", "a\n")).timeout(Duration.ZERO)::follow, "Configsync-Labels");
  }

  static void jobReadsOnceAndSignsOff() throws Exception {
    var relay = new Stub(1);
    var live = relay.client().once(true).program("report").follow();
    equal(Thread.getAllStackTraces().keySet().stream().anyMatch(thread -> thread.getName().equals("configsync")), false);
    live.closeFailed();
    var signOff = next(relay.signOffs);
    equal(header(signOff, "Job").isEmpty(), false);
    hasHeaders(signOff, Map.of("Instance", "", "Program", "report", "Using", "v1", "Outcome", "error", "Exit", "failure"));
  }

  static void failedStartBlamesOnlyRejectedKeys() throws Exception {
    for (var first : Map.of("unknown", 0, "error", 1).entrySet()) {
      var relay = new Stub(first.getValue());
      var client = Configsync.of("/api/", json -> null).timeout(Duration.ofSeconds(1)).log(System.err::println);
      fails(client.environment(Map.of("CONFIGSYNC_RELAYS", "http://127.0.0.1:" + relay.port))::follow, "no valid");
      hasHeaders(next(relay.signOffs), Map.of("Outcome", first.getKey(), "Exit", "failure"));
    }
  }

  static void promotedCandidateIsRetriedWhileRelayHangs() throws Exception {
    var relay = new Stub(1);
    var offers = new CopyOnWriteArrayList<Long>();
    var copy = Path.of("cache/api");
    var live = relay.client().savedCopy(copy).onChange((old, next) -> {
      offers.add(System.nanoTime());
      if (offers.size() == 1) throw new Reject("no database");
    }).follow();
    reply(next(relay.polls), 2, Map.of("Revision", "6", "Commit", "b", "Candidate", "b"));
    var poll = next(relay.polls);
    equal(poll.getRequestURI().getQuery() + " " + poll.getRequestHeaders().getFirst("Prefer"), "wait=50s commit");
    equal(List.of(live.status().revision(), live.status().lastRejection().orElseThrow().revision()), List.of(5L, 6L));

    reply(poll, 0, Map.of("Revision", "7"));
    next(relay.polls);
    hasHeaders(next(relay.polls), Map.of("Using", "v2", "Reason", ""));
    equal(TimeUnit.NANOSECONDS.toSeconds(offers.get(1) - offers.get(0)) < RETRY_LIMIT_SECONDS, true);
    equal(List.of(live.status().revision(), live.status().commit()), List.of(7L, Optional.of("b")));
    equal(live.status().lastRejection().orElseThrow().reason(), "no database");
    equal(Files.readString(copy), "7 /api/\n2");
    equal(Files.readString(copy.resolveSibling(".gitignore")), "*\n");
    equal(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy.getParent())), "rwx------");
    live.close();
    hasHeaders(next(relay.signOffs), Map.of("Outcome", "clean", "Exit", ""));
  }

  static void addressesOfOneName() throws Exception {
    var first = new Stub(0);
    var second = new Stub("127.0.0.2", first.port, 2);
    var host = "relays.test:" + first.port;
    var copy = Files.writeString(Path.of("older"), "1 /api/\n1");

    // The first address hangs, and must not use up the timeout.
    var live = client(Map.of("CONFIGSYNC_RELAYS", "http://" + host)).savedCopy(copy).timeout(Duration.ofSeconds(4)).follow();
    equal(live.current(), 2);
    equal(next(first.polls).getRequestHeaders().getFirst("Host"), host);
    var poll = next(second.polls);
    var contact = live.status().lastContact().orElseThrow();

    reply(poll, 0, Map.of("Stale", "9"));
    poll = next(first.polls);
    equal(live.status().lastContact().orElseThrow(), contact);
    reply(poll, 3, Map.of("Revision", "6", "Candidate", "b"));
    next(first.polls);
    equal(List.of(live.current(), live.status().isCanary(), live.status().commit()), List.of(3, true, Optional.empty()));
    live.close();
    next(first.signOffs);
  }

  static void fakeRunsHook() {
    var fake = Configsync.fake(1, (old, next) -> {
      if (next < old) throw new Reject("older");
    });
    fake.publish(2);
    fails(() -> fake.publish(1), "older");
    equal(fake.current(), 2);
    equal(List.of(fake.status().revision(), fake.status().lastRejection().orElseThrow().revision()), List.of(2L, 3L));
  }

  public static void main(String[] args) {
    // The stubs' threads would keep the process alive.
    try {
      invalidSettingIsNamed();
      jobReadsOnceAndSignsOff();
      failedStartBlamesOnlyRejectedKeys();
      addressesOfOneName();
      promotedCandidateIsRetriedWhileRelayHangs();
      fakeRunsHook();
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}
