package configsync;

import java.util.function.BiConsumer;

/**
 * A configuration that a unit test can change. {@link Configsync#fake} returns one.
 *
 * @param <T> the service's type
 */
public final class Fake<T> extends Live<T> {
  private final BiConsumer<T, T> onChange;
  private long revision = 1;

  Fake(T value, BiConsumer<T, T> onChange) {
    super(value);
    this.onChange = onChange;
  }

  /**
   * Runs the hook, and swaps in the value. Each call has the next revision.
   *
   * @throws Reject if the hook throws
   */
  public synchronized void publish(T next) {
    revision++;
    try {
      swap(() -> next, onChange);
    } catch (Reject error) {
      state.noteRejection(revision, error);
      throw error;
    }
    state.noteUse(Origin.of(revision));
  }
}
