public import ConfigModel

extension Settings {
  /// Returns an error if a final value contains ciphertext that `allowCiphertext` does not list.
  public func ciphertextError(in value: [UInt8], of key: ConfigPath, at span: SourceSpan)
    -> Diagnostic?
  {
    guard let format = CiphertextFormat.first(in: value, besides: allowedCiphertext) else {
      return nil
    }
    let fix: String =
      format == .sops
      ? "publish the SOPS file itself, with its metadata, and use a reference such as ${./NAME}"
      : "decrypt the value and seal it with 'configsync secret seal'"
    return Diagnostic(
      .secretCiphertext, at: span, key: key,
      "'\(key)' would be published with \(format.rawValue) ciphertext in its value",
      hint: fix + ". If the service decrypts it, set 'allowCiphertext: [\(format.rawValue)]' in "
        + Settings.fileName)
  }

  /// Returns the errors for ciphertext among the values of a whole tree.
  ///
  /// - Parameter broken: files that have errors already, which may describe the same ciphertext.
  func ciphertextErrors(in items: SortedMap<ConfigPath, KeySpace.Item>, besides broken: Set<String>)
    -> [Diagnostic]
  {
    let found: [[Int]] = items.runs.inParallel(stretch: 1) { run in
      run.values.indices.filter {
        CiphertextFormat.first(in: run.values[$0].value, besides: allowedCiphertext) != nil
      }
    }
    var errors: [Diagnostic] = []
    for (run, positions) in zip(items.runs, found) {
      for position in positions where errors.count < CompilerLimits.diagnosticsPerFile {
        let item: KeySpace.Item = run.values[position]
        guard !broken.contains(item.origin.file),
          let error = ciphertextError(in: item.value, of: run.keys[position], at: item.origin)
        else { continue }
        errors.append(error)
      }
    }
    return errors.uniqueByPlace()
  }
}

extension SettingsReader {
  mutating func readAllowedCiphertext(_ value: ConfigValue) {
    let names: String = CiphertextFormat.allCases.map(\.rawValue).joined(separator: ", ")
    guard case .sequence(let items) = value.content else {
      return invalid(
        value.span, "allowCiphertext must be a list of formats", hint: "valid formats: \(names)")
    }
    for item in items {
      guard case .string(let name) = item.content, let format = CiphertextFormat(rawValue: name)
      else {
        invalid(item.span, "unknown ciphertext format", hint: "valid formats: \(names)")
        continue
      }
      settings.allowedCiphertext.insert(format)
    }
  }
}
