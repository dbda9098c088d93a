package configsync;

/** The facts that a relay has given about a version. The commit is empty if it is unknown. */
record Origin(long revision, String commit, boolean isCandidate) {
  static Origin of(long revision) {
    return new Origin(revision, "", false);
  }
}
