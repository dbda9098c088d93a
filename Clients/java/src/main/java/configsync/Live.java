package configsync;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A configuration that is replaced as a whole after each valid commit. It is safe for concurrent use.
 *
 * @param <T> the service's type
 */
public final class Live<T> implements AutoCloseable {
  private final AtomicReference<Source> open = new AtomicReference<>();
  private final Thread exitHook = new Thread(() -> signOff(!isSignaled()), "configsync-exit");
  private volatile T value;
  private volatile boolean startedFromCopy;

  Live() {}

  /** Returns the latest valid value. Call it once per request, since the next call may give another. */
  public T current() {
    return value;
  }

  /** Returns true if no relay had a valid version at the start. */
  public boolean startedFromCopy() {
    return startedFromCopy;
  }

  /** Stops following, and signs off. */
  @Override
  public void close() {
    close(false);
  }

  /** Is {@link #close} for a service that exits with an error. A canary then fails its rollout. */
  public void closeFailed() {
    close(true);
  }

  void swap(T next) {
    value = next;
  }

  void start(Source source, Duration timeout) {
    open.set(source);
    Runtime.getRuntime().addShutdownHook(exitHook);
    try {
      startedFromCopy = source.start(timeout);
    } catch (InterruptedException error) {
      close();
      Thread.currentThread().interrupt();
      throw new Unavailable("no valid configuration: interrupted");
    } catch (RuntimeException error) {
      closeFailed();
      throw error;
    }
    var thread = new Thread(() -> run(source), "configsync");
    thread.setDaemon(true);
    thread.start();
  }

  private void run(Source source) {
    try {
      source.run();
    } catch (InterruptedException error) {
      // A container that ends its threads has undeployed the service.
      close();
    }
  }

  private void close(boolean failed) {
    signOff(failed);
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException shuttingDown) {
      // The hook finds nothing left to do.
    }
  }

  private void signOff(boolean failed) {
    var source = open.getAndSet(null);
    if (source != null) {
      source.close(failed);
    }
  }

  /** A hook can't see the exit code, so only a signal counts as a clean exit. Its handler waits for the hooks. */
  private static boolean isSignaled() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getClassName().startsWith("java.lang.Terminator"));
  }
}
