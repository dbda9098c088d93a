import CBuildID
import TextCoding

/// Identity of the running program: its build, and the build of each loaded library.
public enum ProgramIdentity {
  /// The commit that a release was built from; nil in other builds.
  public static var commit: String? { cbuildid_commit().map { String(cString: $0) } }

  /// Returns the GNU build ids of the program and its libraries, in the order of loading. If one of
  /// them has no build id, a change of it could not be noticed, and the result is nil.
  ///
  /// The kernel's vDSO is left out, since it does not affect how files are read.
  public static func current() -> String? {
    var objects = Objects()
    withUnsafeMutablePointer(to: &objects) { pointer in
      cbuildid_visit(
        { objects, name, notes, size, alignment in
          objects?.assumingMemoryBound(to: Objects.self).pointee.add(
            name.map { String(cString: $0) } ?? "",
            UnsafeRawBufferPointer(start: notes, count: size), alignment: alignment)
        }, pointer)
    }
    let identifiers = objects.found.map(\.identifier)
    guard !identifiers.isEmpty, !identifiers.contains(nil) else { return nil }
    return identifiers.compactMap(\.self).joined(separator: " ")
  }

  private struct Objects {
    var found: [(name: String, identifier: String?)] = []

    mutating func add(_ name: String, _ notes: UnsafeRawBufferPointer, alignment: Int) {
      guard !name.hasPrefix("linux-vdso"), !name.hasPrefix("linux-gate") else { return }
      let identifier = ProgramIdentity.identifier(inNotes: notes, alignment: max(4, alignment))
      // An object may have several segments of notes. They are visited one after the other.
      if let last = found.last, last.name == name {
        found[found.count - 1].identifier = last.identifier ?? identifier
      } else {
        found.append((name, identifier))
      }
    }
  }

  /// Type of the note that holds the build id (`NT_GNU_BUILD_ID`).
  private static let buildID: UInt32 = 3

  /// Returns the GNU build id in a segment of ELF notes; nil if there is none.
  ///
  /// A note has the sizes of its name and its description, its type, and then the name and the
  /// description, both padded (System V gABI, chapter 5).
  static func identifier(inNotes bytes: UnsafeRawBufferPointer, alignment: Int) -> String? {
    func padded(_ size: Int) -> Int { (size + alignment - 1) / alignment * alignment }
    var rest = bytes[...]
    while rest.count >= 12 {
      let words = (0..<3).map { word in
        UnsafeRawBufferPointer(rebasing: rest)
          .loadUnaligned(fromByteOffset: 4 * word, as: UInt32.self)
      }
      let (nameSize, size) = (Int(words[0]), Int(words[1]))
      let description = padded(12 + nameSize)
      guard description + size <= rest.count else { return nil }
      if words[2] == buildID, rest.dropFirst(12).prefix(nameSize).elementsEqual("GNU\0".utf8) {
        return rest.dropFirst(description).prefix(size).hexadecimal
      }
      rest = rest.dropFirst(padded(description + size))
    }
    return nil
  }
}
