package configsync;

import java.net.InetAddress;
import java.net.URI;
import java.net.URL;

/**
 * One relay: a URL, and one IP address of its host. A null address means any.
 *
 * @param uri is not a {@link URL}, whose {@code equals} resolves the host name
 */
record Target(URI uri, InetAddress address) {
  private static final int HTTP_PORT = 80;
  private static final int HTTPS_PORT = 443;

  boolean isSecure() {
    return uri.getScheme().equals("https");
  }

  /** Returns the host without brackets. {@link URI#getHost} is null for a name with an underscore. */
  String host() {
    return uri.getRawAuthority().replaceFirst(":\\d*$", "").replaceAll("[\\[\\]]", "");
  }

  int port() {
    var port = uri.getRawAuthority().replaceFirst("^(\\[.*]|[^:]*):?", "");
    if (port.isEmpty()) {
      return isSecure() ? HTTPS_PORT : HTTP_PORT;
    }
    return Integer.parseInt(port);
  }

  @Override
  public String toString() {
    boolean isEvident = address == null || address.getHostAddress().equals(host());
    return isEvident ? uri.toString() : uri + " (" + address.getHostAddress() + ")";
  }
}
