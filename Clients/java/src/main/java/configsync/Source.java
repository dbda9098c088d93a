package configsync;

import java.time.Duration;

/** Delivers the versions of a configuration to a consumer, which may throw {@link Reject}. */
interface Source {
  /** Returns once a version is accepted: true if it is the saved copy. */
  boolean start(Duration timeout) throws InterruptedException;

  /** Delivers versions until {@link #close}. */
  void run() throws InterruptedException;

  /** Returns true if the consumer has rejected the last version. */
  boolean isRejecting();

  void close(Exit exit);
}
