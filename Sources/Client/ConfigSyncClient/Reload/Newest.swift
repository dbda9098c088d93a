import Atomics
import NIOConcurrencyHelpers

/// The newest of a series of elements, which any thread reads without a lock, and the streams that follow it.
final class Newest<Element: Sendable>: Sendable {
  // The element is a constant. The compiler checks only classes without a superclass.
  private final class Box: AnyBox, @unchecked Sendable {
    let element: Element
    init(_ element: Element) { self.element = element }
  }

  private struct Streams {
    var open: [Int: AsyncStream<Element>.Continuation] = [:]
    var count = 0
    var isFinished = false
  }

  private let box = ManagedAtomic<AnyBox?>(nil)
  private let streams = NIOLockedValueBox(Streams())

  deinit { finish() }

  /// - Precondition: `replace` was called.
  var element: Element {
    guard let box = box.load(ordering: .acquiring) else { preconditionFailure("no element yet") }
    return unsafeDowncast(box, to: Box.self).element
  }

  /// - Precondition: calls do not overlap.
  func replace(_ element: Element) {
    // The lock gives a new stream each element once.
    let open = streams.withLockedValue { streams in
      box.store(Box(element), ordering: .releasing)
      return streams.open.values
    }
    for stream in open { stream.yield(element) }
  }

  func stream() -> AsyncStream<Element> {
    let (stream, input) = AsyncStream.makeStream(
      of: Element.self, bufferingPolicy: .bufferingNewest(1))
    streams.withLockedValue { streams in
      input.yield(element)
      guard !streams.isFinished else { return input.finish() }
      streams.count += 1
      streams.open[streams.count] = input
      input.onTermination = { [weak self, id = streams.count] _ in
        _ = self?.streams.withLockedValue { $0.open.removeValue(forKey: id) }
      }
    }
    return stream
  }

  func finish() {
    let open = streams.withLockedValue { streams in
      streams.isFinished = true
      return streams.open.values
    }
    for stream in open { stream.finish() }
  }
}

/// A base without a generic parameter, for which the compiler can specialize the atomic operations. It has no state.
private class AnyBox: AtomicReference, @unchecked Sendable {}
