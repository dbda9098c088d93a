package configsync;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import javax.net.ssl.HttpsURLConnection;

/** The URLs of one prefix at each relay, and this instance's identity. */
final class Relays {
  static final int CONNECT_TIMEOUT_MILLIS = 5_000;
  /** The time that a response may take beyond its wait. */
  private static final int RESPONSE_TIMEOUT_MILLIS = 10_000;
  /** The number of this process's followers of each prefix, since a relay needs a name for each. */
  private static final Map<String, Integer> COUNTS = new ConcurrentHashMap<>();

  private final List<String> urls;
  private final Map<String, String> environment;
  private final String instance;
  private final String labels;
  private volatile int index;

  Relays(String prefix, Map<String, String> labels, Map<String, String> environment) {
    this.environment = environment;
    var bases = Arrays.stream(variable("RELAYS").split("[\\s,]+")).filter(base -> !base.isEmpty()).toList();
    if (bases.isEmpty()) {
      throw new Unavailable("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE");
    }
    if (!bases.stream().allMatch(base -> base.matches("https?://[^@]*"))) {
      throw new Unavailable("CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login");
    }
    var path = "/config/v1" + percentEncoded(prefix).replace("%2F", "/");
    urls = bases.stream().map(base -> base.replaceFirst("/+$", "") + path).toList();
    this.labels = labels.entrySet().stream()
        .map(label -> label.getKey() + "=" + label.getValue())
        .sorted()
        .collect(Collectors.joining(","));
    int count = COUNTS.merge(prefix, 1, Integer::sum);
    var number = count > 1 ? "#" + count : "";
    var given = variable("INSTANCE");
    instance = given.isEmpty() ? hostName() + number + ":" + ProcessHandle.current().pid() : given + number;
  }

  static String percentEncoded(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  int count() {
    return urls.size();
  }

  String url() {
    return urls.get(index);
  }

  void rotate() {
    index = (index + 1) % urls.size();
  }

  /** Prepares a request on a new connection. HttpClient would have no timeout for the body. */
  HttpURLConnection open(String method, Map<String, String> headers, int waitSeconds) throws IOException {
    var connection = (HttpURLConnection) address(waitSeconds).openConnection(Proxy.NO_PROXY);
    if (connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(new Tls(variable("CACERT"), variable("CERT"), variable("KEY")).sockets());
    }
    connection.setRequestMethod(method);
    connection.setInstanceFollowRedirects(false);
    connection.setUseCaches(false);
    connection.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
    connection.setReadTimeout(1_000 * waitSeconds + RESPONSE_TIMEOUT_MILLIS);
    headers.forEach(connection::setRequestProperty);
    connection.setRequestProperty("Accept", "application/json");
    connection.setRequestProperty("Accept-Encoding", "gzip");
    connection.setRequestProperty("Connection", "close");
    connection.setRequestProperty("Configsync-Instance", instance);
    if (!labels.isEmpty()) {
      connection.setRequestProperty("Configsync-Labels", labels);
    }
    authorize(connection);
    return connection;
  }

  /** Returns the decompressed body of a response. */
  static String read(HttpURLConnection connection) throws IOException {
    int status = connection.getResponseCode();
    try (var stream = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      if (stream == null || status == HttpURLConnection.HTTP_NOT_MODIFIED) {
        return "";
      }
      var bytes = stream.readAllBytes();
      if (bytes.length < connection.getContentLength()) {
        throw new EOFException("the response is truncated");
      }
      if (!"gzip".equals(connection.getContentEncoding())) {
        return new String(bytes, UTF_8);
      }
      try (var plain = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
        return new String(plain.readAllBytes(), UTF_8);
      }
    }
  }

  private URL address(int waitSeconds) throws IOException {
    return URI.create(url() + "?wait=" + waitSeconds + "s").toURL();
  }

  private void authorize(HttpURLConnection connection) throws IOException {
    var path = variable("TOKEN_FILE");
    var token = (path.isEmpty() ? variable("TOKEN") : Files.readString(Path.of(path))).replaceAll("[\\s\ufeff]", "");
    var user = variable("USER");
    if (!token.isEmpty()) {
      connection.setRequestProperty("Authorization", "Bearer " + token);
    } else if (!user.isEmpty()) {
      var login = user.contains(":") ? user : user + ":" + variable("PASSWORD");
      connection.setRequestProperty("Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
  }

  private String variable(String name) {
    return environment.getOrDefault("CONFIGSYNC_" + name, "");
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException error) {
      // The message starts with the name that did not resolve.
      return error.getMessage().split(":", 2)[0];
    }
  }
}
