package configsync;

import java.time.Instant;
import java.util.Optional;

/**
 * A snapshot of a configuration's state, for health checks and metrics.
 *
 * @param revision the revision of the version in use. A local file and a test double count their versions from 1
 * @param commit the full commit ID of the version in use, if it is known
 * @param lastContact the time of the last response from a relay that was in sync
 * @param lastRejection stays after a later version is accepted. If its revision is greater than the one in use, the
 *     service is rejecting the latest version
 * @param isCanary true if the version in use is a rollout's candidate
 */
public record Status(
    long revision,
    Optional<String> commit,
    Optional<Instant> lastContact,
    Optional<Rejection> lastRejection,
    boolean isCanary) {
  /** A version that the service has rejected. */
  public record Rejection(long revision, String reason, Instant time) {}
}
