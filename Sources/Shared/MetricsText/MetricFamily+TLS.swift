extension MetricFamily {
  /// Returns the gauge of unusable TLS files.
  ///
  /// - Parameter uses: the value of the label `for`, and the state; nil leaves the sample out.
  package static func refusedTLSFiles(_ uses: [(name: String, isRefused: Bool?)]) -> MetricFamily {
    MetricFamily(
      "configsync_tls_files_refused", .gauge,
      "1 if a certificate, key, CA or CRL file on disk is unreadable or corrupt.",
      uses.compactMap { use in
        use.isRefused.map { Sample(labels: [("for", use.name)], value: $0 ? "1" : "0") }
      })
  }
}
