internal import CChecksum

/// Returns the CRC-32C (RFC 3720 B.4) of `bytes`, continuing from `previous`.
public func crc32c(_ bytes: ArraySlice<UInt8>, continuing previous: UInt32 = 0) -> UInt32 {
  bytes.withUnsafeBytes { cchecksum_crc32c(previous, $0.baseAddress, $0.count) }
}

/// Returns a 64-bit hash of `bytes` and of all earlier records, whose hash is `previous`.
///
/// The hash detects lost and reordered records. It is not cryptographic: an attacker can forge
/// records that match it.
public func chainHash(_ bytes: ArraySlice<UInt8>, after previous: UInt64) -> UInt64 {
  bytes.withUnsafeBytes { cchecksum_chain(previous, $0.baseAddress, $0.count) }
}

/// Returns the same hash for bytes that are in no array.
public func chainHash(raw bytes: UnsafeRawBufferPointer, after previous: UInt64) -> UInt64 {
  cchecksum_chain(previous, bytes.baseAddress, bytes.count)
}
