extension ContinuousClock.Instant {
  private static let origin: ContinuousClock.Instant = .now

  /// The instant as the values of `RelayCore` take it.
  var uptime: Duration { self - Self.origin }
}
