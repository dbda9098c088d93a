import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.*;
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.*;
import java.util.zip.GZIPInputStream;
import javax.net.ssl.*;

/**
 * Usage: java -cp gson.jar Follow.java http://127.0.0.1:2391/config/v1/production/api/ [URL...]
 * Examples/README.md lists the environment variables.
 */
public class Follow {
  record Config(String version, int poolSize) {}

  // Pauses between polls in milliseconds, before jitter. A canary that is silent for long has crashed.
  static final long MIN_PAUSE = 250, MAX_CANARY_PAUSE = 1_000, MAX_PAUSE = 5_000;

  static volatile Config config; // The service reads this once per unit of work.
  static volatile Map<String, String> report; // Each request acknowledges the previous response.
  static volatile String url;
  static volatile boolean isStopping, isSignaled;
  static boolean isCanary;
  static String unsaved;

  /** Returns a valid configuration, or throws. Gson's data binding would coerce wrong types. */
  static Config decode(String body) {
    if (new Gson().fromJson(body, Object.class) instanceof Map<?, ?> root
        && root.get("version") instanceof String version && !version.isEmpty()
        && root.get("pool") instanceof Map<?, ?> pool && pool.get("size") instanceof Double size
        && size % 1 == 0 && size >= 1 && size <= 1000) {
      return new Config(version, size.intValue());
    }
    throw new JsonParseException("version must be a string, and pool.size an integer from 1 to 1000");
  }

  public static void main(String[] args) throws Exception {
    if (args.length == 0) throw new IllegalArgumentException("usage: Follow URL...");
    var instance = env("INSTANCE");
    if (instance.isEmpty()) instance = InetAddress.getLocalHost().getHostName() + ":" + ProcessHandle.current().pid();
    report = new HashMap<>(Map.of("Configsync-Instance", instance, "Configsync-Using", ""));
    url = args[0];
    // A shutdown hook can't tell a signal from System.exit(1). javac warns of this API, but it has no replacement.
    for (var name : List.of("INT", "TERM")) {
      sun.misc.Signal.handle(new sun.misc.Signal(name), signal -> {
        isSignaled = true;
        System.exit(128 + signal.getNumber());
      });
    }
    Runtime.getRuntime().addShutdownHook(new Thread(Follow::leave));
    if (has("SAVED_COPY")) restore();
    long pause = MIN_PAUSE;
    for (int index = 0; !isStopping; ) {
      url = args[index];
      boolean isCurrent = false;
      try {
        isCurrent = poll();
        pause = MIN_PAUSE;
      } catch (IOException error) {
        System.out.println("poll failed: " + url + ": " + error);
        pause = Math.min(2 * pause, isCanary ? MAX_CANARY_PAUSE : MAX_PAUSE);
      }
      Thread.sleep(new Random().nextLong(pause, 2 * pause));
      if (!isCurrent) index = (index + 1) % args.length;
    }
  }

  /** Waits for a new version. Returns false if the relay is stale. */
  static boolean poll() throws IOException {
    var connection = open("GET", 60_000);
    int status = connection.getResponseCode();
    String body = read(connection), etag = connection.getHeaderField("ETag"), seen = report.get("Configsync-Seen");
    if ((status != 200 && status != 304) || etag == null) {
      throw new IOException("%d %.200s".formatted(status, status >= 400 ? body.strip() : "without ETag"));
    }
    var revision = Long.toString(connection.getHeaderFieldLong("Configsync-Revision", 0));
    var next = new HashMap<>(report); // The shutdown hook must not find half an acknowledgement.
    next.putAll(Map.of("If-None-Match", etag, "Configsync-Seen", etag));
    // A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
    long held = Long.parseLong(next.getOrDefault("Configsync-Revision", "0"));
    if (status == 200 || Long.parseLong(revision) > held) next.put("Configsync-Revision", revision);
    if (status == 200 && !etag.equals(seen)) { // A cache may repeat a response.
      try {
        use(body, "accepted");
        unsaved = body;
        next.put("Configsync-Using", etag);
        next.remove("Configsync-Reason");
      } catch (JsonParseException error) {
        unsaved = null;
        next.put("Configsync-Reason", URLEncoder.encode(error.getMessage(), UTF_8).replace("+", "%20"));
        System.out.println("rejected: " + error.getMessage());
      }
    } else {
      next.replace("Configsync-Using", seen, etag); // A 304 may respell the ETag.
    }
    report = next;
    isCanary = connection.getHeaderField("Configsync-Candidate") != null;
    if (has("SAVED_COPY") && unsaved != null && !isCanary) save(revision);
    return connection.getHeaderField("Configsync-Stale") == null;
  }

  static void use(String body, String event) {
    config = decode(body);
    System.out.println(event + ": version " + config.version() + ", pool.size " + config.poolSize());
  }

  static void leave() {
    isStopping = true;
    try {
      var connection = open("DELETE", 5_000);
      if (!isSignaled) connection.setRequestProperty("Configsync-Exit", "failure");
      connection.getResponseCode();
    } catch (IOException ignored) {
      // The instance's record expires.
    }
  }

  /** Loads the saved copy. It has no ETag, so that the relay recognizes a restart. */
  static void restore() {
    try {
      var parts = Files.readString(path("SAVED_COPY")).split("\n", 2);
      if (parts.length < 2 || !parts[0].matches("\\d{1,18}")) {
        throw new IOException("the first line is not a revision");
      }
      use(parts[1], "restored");
      report.put("Configsync-Revision", parts[0]);
    } catch (IOException | JsonParseException error) {
      System.out.println("no saved copy: " + error);
    }
  }

  /** Replaces the saved copy atomically, with mode 0600. */
  static void save(String revision) {
    try {
      var temporary = Files.createTempFile(path("SAVED_COPY").getParent(), null, null);
      try {
        Files.writeString(temporary, revision + "\n" + unsaved, StandardOpenOption.SYNC);
        Files.move(temporary, path("SAVED_COPY"), StandardCopyOption.ATOMIC_MOVE);
        unsaved = null;
      } finally {
        Files.deleteIfExists(temporary);
      }
    } catch (IOException error) {
      System.out.println("save failed: " + error);
    }
  }

  /** Prepares a new connection, so that renewed credentials take effect. HttpClient has no timeout for a body. */
  static HttpURLConnection open(String method, int timeoutMillis) throws IOException {
    var connection = (HttpURLConnection) URI.create(url + "?wait=50s").toURL().openConnection();
    if (connection instanceof HttpsURLConnection https) https.setSSLSocketFactory(tls());
    connection.setRequestMethod(method);
    connection.setInstanceFollowRedirects(false);
    connection.setConnectTimeout(5_000);
    connection.setReadTimeout(timeoutMillis);
    report.forEach(connection::setRequestProperty);
    Map.of("Accept-Encoding", "gzip", "Accept", "application/json", "Connection", "close")
        .forEach(connection::setRequestProperty);
    var token = has("TOKEN_FILE") ? Files.readString(path("TOKEN_FILE")) : env("TOKEN");
    if (!token.isEmpty()) {
      connection.setRequestProperty("Authorization", "Bearer " + token.replaceAll("\\s", ""));
    } else if (has("RELAY_USER")) {
      var login = (env("RELAY_USER") + ":" + env("RELAY_PASSWORD")).getBytes(UTF_8);
      connection.setRequestProperty("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    return connection;
  }

  static String read(HttpURLConnection connection) throws IOException {
    try (var stream = connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      if (stream == null || connection.getResponseCode() == 304) return "";
      var bytes = stream.readAllBytes();
      if (bytes.length < connection.getContentLength()) throw new EOFException("the response is truncated");
      if (!"gzip".equals(connection.getContentEncoding())) return new String(bytes, UTF_8);
      return new String(new GZIPInputStream(new ByteArrayInputStream(bytes)).readAllBytes(), UTF_8);
    }
  }

  static SSLSocketFactory tls() throws IOException {
    try {
      KeyStore roots = KeyStore.getInstance("JKS"), identity = KeyStore.getInstance("JKS");
      roots.load(null, null);
      identity.load(null, null);
      if (has("CA_FILE")) {
        for (var root : certificates("CA_FILE")) roots.setCertificateEntry("ca" + roots.size(), root);
      }
      if (has("CERT_FILE")) {
        var chain = certificates("CERT_FILE");
        var der = Base64.getMimeDecoder().decode(Files.readString(path("KEY_FILE")).replaceAll("-----.*-----", ""));
        var factory = KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm());
        identity.setKeyEntry("client", factory.generatePrivate(new PKCS8EncodedKeySpec(der)), new char[0], chain);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(has("CA_FILE") ? roots : null);
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(identity, new char[0]);
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException | IllegalArgumentException error) {
      throw new IOException("the TLS files must be PEM, with a PKCS #8 key: " + error, error);
    }
  }

  static Certificate[] certificates(String variable) throws IOException, GeneralSecurityException {
    var pem = new ByteArrayInputStream(Files.readAllBytes(path(variable)));
    var found = CertificateFactory.getInstance("X.509").generateCertificates(pem);
    if (found.isEmpty()) throw new IOException(variable + " has no certificate");
    return found.toArray(Certificate[]::new);
  }

  static String env(String variable) { return System.getenv().getOrDefault(variable, ""); }
  static boolean has(String variable) { return !env(variable).isEmpty(); }
  static Path path(String variable) { return Path.of(env(variable)).toAbsolutePath(); }
}
