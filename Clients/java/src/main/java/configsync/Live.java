package configsync;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * A configuration that is replaced as a whole after each valid commit. It is safe for concurrent use.
 *
 * @param <T> the service's type
 */
public sealed class Live<T> implements AutoCloseable permits Fake {
  final SharedStatus state = new SharedStatus();
  private final AtomicReference<Source> open = new AtomicReference<>();
  private final Thread exitHook = new Thread(() -> signOff(isSignaled() ? Exit.CLEAN : Exit.UNKNOWN), "configsync-exit");
  private volatile T value;
  private volatile boolean startedFromCopy;

  /** The value is null until a source has delivered one. */
  Live(T value) {
    this.value = value;
    state.noteUse(Origin.of(value == null ? 0 : 1));
  }

  /** Returns the latest valid value. Call it once per request, since the next call may give another. */
  public T current() {
    return value;
  }

  /** Returns a snapshot of the configuration's state. */
  public Status status() {
    return state.snapshot();
  }

  /** Returns true if no relay had a valid version at the start. */
  public boolean startedFromCopy() {
    return startedFromCopy;
  }

  /** Stops following, and signs off. */
  @Override
  public void close() {
    close(Exit.CLEAN);
  }

  /** Is {@link #close} for a service that exits with an error, which counts against the version in use. */
  public void closeFailed() {
    close(Exit.ERROR);
  }

  /** Stores the produced value, unless the producer or the hook throws. The exception is then a {@link Reject}. */
  void swap(Supplier<T> produce, BiConsumer<T, T> onChange) {
    try {
      T next = produce.get();
      if (next == null) {
        throw new Reject("the decoder returned null");
      }
      if (value != null) {
        onChange.accept(value, next);
      }
      value = next;
    } catch (Throwable error) {
      // An AssertionError or a StackOverflowError must not end the thread either.
      throw Reject.of(error);
    }
  }

  /** Returns once the source has delivered a value. */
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
      close(source.isRejecting() ? Exit.ERROR : Exit.UNKNOWN);
      throw error;
    }
  }

  void keepCurrent(Source source) {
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

  private void close(Exit exit) {
    signOff(exit);
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException shuttingDown) {
      // The hook finds nothing left to do.
    }
  }

  private void signOff(Exit exit) {
    var source = open.getAndSet(null);
    if (source != null) {
      source.close(exit);
    }
  }

  /** A hook can't see the exit code, so only a signal counts as a clean exit. Its handler waits for the hooks. */
  private static boolean isSignaled() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getClassName().startsWith("java.lang.Terminator"));
  }
}
