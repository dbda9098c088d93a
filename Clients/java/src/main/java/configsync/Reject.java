package configsync;

/**
 * Rejects a version. The message is logged and sent to the relay, so it must quote no value. Of any other exception,
 * only the type and the place are reported.
 */
public final class Reject extends RuntimeException {
  private static final long serialVersionUID = 1;
  /** The most causes that are searched, since they may form a cycle. */
  private static final int CAUSE_LIMIT = 10;

  public Reject(String reason) {
    super(String.valueOf(reason));
  }

  /** Describes an error of the service's code. JSON libraries wrap what a constructor throws. */
  static Reject of(Throwable error) {
    Throwable cause = error;
    for (int depth = 0; depth < CAUSE_LIMIT && !(cause instanceof Reject) && cause.getCause() != null; depth++) {
      cause = cause.getCause();
    }
    if (cause instanceof Reject) {
      return new Reject(cause.getMessage());
    }
    for (var frame : cause.getStackTrace()) {
      if (!"java.base".equals(frame.getModuleName())) {
        return new Reject("%s at %s:%d".formatted(cause.getClass().getName(), frame.getFileName(), frame.getLineNumber()));
      }
    }
    return new Reject(cause.getClass().getName());
  }
}
