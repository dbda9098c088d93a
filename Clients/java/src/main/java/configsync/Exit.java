package configsync;

import java.util.Map;

/** The way in which an instance ends, as its sign-off reports it. */
enum Exit {
  CLEAN(false, "clean"),
  ERROR(true, "error"),
  /** The exit may be a failure, but nothing points to the keys. */
  UNKNOWN(true, "unknown"),
  /** The instance continues at another relay. */
  MOVE(false, "unknown");

  private final boolean isFailure;
  private final String outcome;

  Exit(boolean isFailure, String outcome) {
    this.isFailure = isFailure;
    this.outcome = outcome;
  }

  Map<String, String> headers() {
    return isFailure
        ? Map.of("Configsync-Outcome", outcome, "Configsync-Exit", "failure")
        : Map.of("Configsync-Outcome", outcome);
  }
}
