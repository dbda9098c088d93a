package configsync;

import java.time.Instant;
import java.util.Optional;

/** The state behind a {@link Status}. It is safe for concurrent use. */
final class SharedStatus {
  private Origin inUse = Origin.of(0);
  private Instant lastContact;
  private Status.Rejection lastRejection;

  synchronized Status snapshot() {
    return new Status(
        inUse.revision(),
        Optional.of(inUse.commit()).filter(commit -> !commit.isEmpty()),
        Optional.ofNullable(lastContact),
        Optional.ofNullable(lastRejection),
        inUse.isCandidate());
  }

  synchronized void noteUse(Origin origin) {
    inUse = origin;
  }

  synchronized void noteContact() {
    lastContact = Instant.now();
  }

  synchronized void noteRejection(long revision, Reject error) {
    lastRejection = new Status.Rejection(revision, error.getMessage(), Instant.now());
  }
}
