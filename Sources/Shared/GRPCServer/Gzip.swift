import CZlib

/// Compresses data in the gzip format (RFC 1952); nil if zlib has no memory.
package func gzip(_ bytes: [UInt8]) -> [UInt8]? {
  var stream = z_stream()
  // zlib writes gzip if 16 is added to the window.
  guard
    deflateInit2_(
      &stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + 16, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY,
      ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK
  else { return nil }
  defer { deflateEnd(&stream) }
  var input: [UInt8] = bytes
  var output = [UInt8](repeating: 0, count: Int(deflateBound(&stream, uLong(bytes.count))))
  let code: Int32 = input.withUnsafeMutableBufferPointer { input in
    output.withUnsafeMutableBufferPointer { output in
      stream.next_in = input.baseAddress
      stream.avail_in = UInt32(clamping: input.count)
      stream.next_out = output.baseAddress
      stream.avail_out = UInt32(clamping: output.count)
      return deflate(&stream, Z_FINISH)
    }
  }
  return code == Z_STREAM_END && stream.total_in == bytes.count
    ? Array(output.prefix(Int(stream.total_out))) : nil
}
