package import Store

// Each function replaces all items of a result, so that no encrypted value reaches a client.

extension [KeyValue] {
  package func mappingItems(_ transform: (KeyValue) async throws -> KeyValue) async rethrows
    -> [KeyValue]
  {
    var items = self
    for index in indices where self[index].isEncrypted {
      items[index] = try await transform(self[index])
    }
    return items
  }
}

extension OperationResult {
  package func mappingItems(_ transform: (KeyValue) async throws -> KeyValue) async rethrows
    -> OperationResult
  {
    switch self {
    case .range(var range):
      range.items = try await range.items.mappingItems(transform)
      return .range(range)
    case .put(let previous?): return .put(previous: try await transform(previous))
    case .delete(let count, let previous):
      return .delete(count: count, previous: try await previous.mappingItems(transform))
    case .transaction(let result): return .transaction(try await result.mappingItems(transform))
    case .put(nil), .done, .unchanged: return self
    }
  }
}

extension TransactionResult {
  package func mappingItems(_ transform: (KeyValue) async throws -> KeyValue) async rethrows
    -> TransactionResult
  {
    var mapped = self
    for index in results.indices {
      mapped.results[index] = try await results[index].mappingItems(transform)
    }
    return mapped
  }
}

extension EventHistory {
  /// A previous value that is lost for good is left out, like a compacted one. Otherwise a watch would end at
  /// the write that repairs the key.
  package func mappingItems(_ transform: (KeyValue) async throws -> KeyValue) async rethrows
    -> EventHistory
  {
    var mapped = self
    for (number, batch) in batches.enumerated() {
      for (index, event) in batch.events.enumerated() {
        if case .put(let item) = event.change, item.isEncrypted {
          mapped.batches[number].events[index].change = .put(try await transform(item))
        }
        guard let previous = event.previous, previous.isEncrypted else { continue }
        do {
          mapped.batches[number].events[index].previous = try await transform(previous)
        } catch EncryptionError.lost {
          mapped.batches[number].events[index].previous = nil
        }
      }
    }
    return mapped
  }
}
