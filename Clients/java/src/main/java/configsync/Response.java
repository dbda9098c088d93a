package configsync;

import static java.net.HttpURLConnection.HTTP_NOT_MODIFIED;
import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;

/** An HTTP/1.1 response (RFC 9112), with a decompressed body. No error quotes its content, which may have secrets. */
record Response(int status, Map<String, String> headers, String body) {
  private static final int LINE_BYTE_LIMIT = 65_536;
  private static final int HEADER_COUNT_LIMIT = 1_000;
  private static final String MALFORMED = "the response is not valid HTTP";
  private static final String TRUNCATED = "the response is truncated";

  static Response read(InputStream stream) throws IOException {
    int status;
    Map<String, String> headers;
    do {
      var line = readLine(stream);
      if (!line.matches("(?s)HTTP/1\\.\\d \\d{3}( .*)?")) {
        throw new IOException(MALFORMED);
      }
      status = Integer.parseInt(line.split(" ")[1]);
      headers = readHeaders(stream);
    } while (status < HTTP_OK);
    if (status == HTTP_NO_CONTENT || status == HTTP_NOT_MODIFIED) {
      return new Response(status, headers, "");
    }
    var bytes = readBody(stream, headers);
    if ("gzip".equalsIgnoreCase(headers.get("Content-Encoding"))) {
      try (var plain = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
        bytes = plain.readAllBytes();
      }
    }
    return new Response(status, headers, new String(bytes, UTF_8));
  }

  /** Returns a header's value, or an empty string. */
  String header(String name) {
    return headers.getOrDefault(name, "");
  }

  private static Map<String, String> readHeaders(InputStream stream) throws IOException {
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    for (int count = 0; count < HEADER_COUNT_LIMIT; count++) {
      var line = readLine(stream);
      if (line.isEmpty()) {
        return headers;
      }
      var parts = line.split(":", 2);
      if (parts.length == 2) {
        headers.put(parts[0], parts[1].strip());
      }
    }
    throw new IOException(MALFORMED);
  }

  private static byte[] readBody(InputStream stream, Map<String, String> headers) throws IOException {
    if ("chunked".equalsIgnoreCase(headers.get("Transfer-Encoding"))) {
      return readChunks(stream);
    }
    var length = headers.get("Content-Length");
    return length == null ? stream.readAllBytes() : readExactly(stream, size(length, 10));
  }

  private static byte[] readChunks(InputStream stream) throws IOException {
    var body = new ByteArrayOutputStream();
    while (true) {
      int size = size(readLine(stream).split(";", 2)[0].strip(), 16);
      if (size == 0) {
        return body.toByteArray();
      }
      body.writeBytes(readExactly(stream, size));
      if (!readLine(stream).isEmpty()) {
        throw new IOException(MALFORMED);
      }
    }
  }

  private static int size(String digits, int radix) throws IOException {
    try {
      int size = Integer.parseInt(digits, radix);
      if (size >= 0) {
        return size;
      }
    } catch (NumberFormatException error) {
      // Its message quotes the text.
    }
    throw new IOException(MALFORMED);
  }

  private static byte[] readExactly(InputStream stream, int size) throws IOException {
    var bytes = stream.readNBytes(size);
    if (bytes.length < size) {
      throw new EOFException(TRUNCATED);
    }
    return bytes;
  }

  private static String readLine(InputStream stream) throws IOException {
    var line = new ByteArrayOutputStream();
    for (int next = stream.read(); next != '\n'; next = stream.read()) {
      if (next < 0) {
        throw new EOFException(TRUNCATED);
      }
      if (line.size() == LINE_BYTE_LIMIT) {
        throw new IOException(MALFORMED);
      }
      line.write(next);
    }
    return line.toString(UTF_8).stripTrailing();
  }
}
