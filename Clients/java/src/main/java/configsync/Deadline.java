package configsync;

import java.time.Duration;

/** A point in time on the monotonic clock. The duration may exceed the range of nanoseconds. */
record Deadline(long startNanos, Duration duration) {
  static Deadline after(Duration duration) {
    return new Deadline(System.nanoTime(), duration);
  }

  static Duration shorter(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }

  /** Returns the time that is left, which is never negative. */
  Duration left() {
    var left = duration.minusNanos(System.nanoTime() - startNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  boolean hasPassed() {
    return left().isZero();
  }
}
