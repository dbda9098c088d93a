package configsync;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The declarations of a process about itself. The program is empty if there is none. */
record Role(String program, boolean isJob) {
  private static final String PROGRAM_NAME = "[A-Za-z0-9._-]{1,63}";
  /** The number of this process's followers of each prefix, since a relay needs a name for each. */
  private static final Map<String, Integer> COUNTS = new ConcurrentHashMap<>();

  /** Takes each setting from its option, or from the environment if that is null. */
  static Role of(String program, Boolean once, Map<String, String> environment) {
    boolean hasOption = program != null && !program.isEmpty();
    var name = hasOption ? program : environment.getOrDefault("CONFIGSYNC_PROGRAM", "");
    if (!name.isEmpty() && !name.matches(PROGRAM_NAME)) {
      var setting = hasOption ? "the option 'program'" : "CONFIGSYNC_PROGRAM";
      throw new Unavailable(setting + " must be 1 to 63 ASCII letters, digits, '.', '_' or '-'");
    }
    if (once != null) {
      return new Role(name, once);
    }
    return switch (environment.getOrDefault("CONFIGSYNC_ONCE", "").toLowerCase(Locale.ROOT)) {
      case "1", "true" -> new Role(name, true);
      case "", "0", "false" -> new Role(name, false);
      default -> throw new Unavailable("CONFIGSYNC_ONCE must be 1, true, 0 or false");
    };
  }

  /** Returns the headers that identify a new follower in each of its requests. */
  Map<String, String> identity(String prefix, Map<String, String> labels, String givenName) {
    var headers = new HashMap<String, String>();
    headers.put(isJob ? "Configsync-Job" : "Configsync-Instance", instanceName(prefix, givenName));
    if (!program.isEmpty()) {
      headers.put("Configsync-Program", program);
    }
    if (!labels.isEmpty()) {
      var pairs = labels.entrySet().stream().map(label -> label.getKey() + "=" + label.getValue());
      headers.put("Configsync-Labels", pairs.sorted().collect(Collectors.joining(",")));
    }
    return Map.copyOf(headers);
  }

  private static String instanceName(String prefix, String given) {
    int count = COUNTS.merge(prefix, 1, Integer::sum);
    var number = count > 1 ? "#" + count : "";
    return given.isEmpty() ? hostName() + number + ":" + ProcessHandle.current().pid() : given + number;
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
