package configsync;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Stays with a relay that works. Otherwise it moves through the addresses of a URL, and then to the next URL. */
final class Rotation {
  private static final String INVALID_URL = "CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login";

  private final List<URI> urls;
  /** The addresses of the URL at {@link #index} that have failed. */
  private final Set<InetAddress> failed = new HashSet<>();
  private volatile Target current;
  private int index;
  /** The number of that URL's addresses that are left after the current one. */
  private int spare;
  /** The number of URLs that have failed since the last success. */
  private int failedUrls;
  private boolean hasFailed;

  Rotation(String list, String prefix) {
    var bases = Arrays.stream(list.split("[\\s,]+")).filter(base -> !base.isEmpty()).toList();
    if (bases.isEmpty()) {
      throw new Unavailable("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE");
    }
    if (!bases.stream().allMatch(base -> base.matches("https?://[^@/?#][^@]*"))) {
      throw new Unavailable(INVALID_URL);
    }
    var path = "/config/v1" + Relays.percentEncoded(prefix).replace("%2F", "/");
    try {
      urls = bases.stream().map(base -> URI.create(base.replaceFirst("/+$", "") + path)).toList();
    } catch (IllegalArgumentException error) {
      throw new Unavailable(INVALID_URL);
    }
    current = new Target(urls.get(0), null);
  }

  /** Returns the relay of the last request. */
  Target current() {
    return current;
  }

  /** Resolves the host name, and returns the relay for the next request. */
  Target choose() throws UnknownHostException {
    var previous = current;
    var unresolved = new Target(urls.get(index), null);
    List<InetAddress> untried;
    try {
      untried = untriedAddresses(unresolved.host());
    } catch (UnknownHostException error) {
      // A DNS outage is no reason to leave a relay that works.
      if (previous.address() != null && !hasFailed) {
        return previous;
      }
      current = unresolved;
      spare = 0;
      throw error;
    }
    spare = untried.size() - 1;
    // Whatever the resolver's order, an address that works is kept, and one that has just failed does not start a round.
    var preferred = untried.stream().filter(address -> address.equals(previous.address()) != hasFailed).findFirst();
    current = new Target(unresolved.uri(), preferred.orElse(untried.get(0)));
    return current;
  }

  void noteSuccess() {
    hasFailed = false;
    failed.clear();
    failedUrls = 0;
  }

  void noteFailure() {
    hasFailed = true;
    failed.add(current.address());
    if (spare == 0) {
      index = (index + 1) % urls.size();
      failed.clear();
      failedUrls = Math.min(failedUrls + 1, urls.size());
    }
  }

  /** Returns true if the last relay has failed, and another has not been tried since the last success. */
  boolean isSearching() {
    return hasFailed && failedUrls < urls.size();
  }

  /** Counts the current relay and those that have not been tried yet. An unresolved URL counts as one. */
  int untried() {
    return failedUrls < urls.size() ? spare + urls.size() - failedUrls : 1;
  }

  private List<InetAddress> untriedAddresses(String host) throws UnknownHostException {
    var all = Arrays.stream(InetAddress.getAllByName(host)).distinct();
    var untried = all.filter(address -> !failed.contains(address)).toList();
    if (untried.isEmpty()) {
      throw new UnknownHostException(host + " has no other address");
    }
    return untried;
  }
}
