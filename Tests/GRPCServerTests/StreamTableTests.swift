import Testing

@testable import GRPCServer

struct StreamTableTests {
  @Test func streamsAreFoundInAnyOrderOfOpeningAndClosing() {
    var table: StreamTable = StreamTable()
    for id: Int32 in [3, 9, 1, 7, 5] { table.open(id: id) }
    #expect(table.all.map(\.id) == [1, 3, 5, 7, 9])
    var open: [Int32] = [1, 3, 5, 7, 9]
    for id: Int32 in [5, 1, 9, 7, 3] {
      #expect(table.remove(id: id)?.id == id)
      #expect(table.remove(id: id) == nil)
      open.removeAll { $0 == id }
      #expect((0...10).compactMap { table[$0]?.id } == open)
      #expect(table.count == open.count)
    }
    #expect(table.isEmpty)
  }

  @Test func aSecondHeaderBlockKeepsTheStream() {
    var table: StreamTable = StreamTable()
    table.open(id: 1)
    table.open(id: 3)
    table[1]?.path = "/s/Echo"
    table.open(id: 1)
    #expect(table[1]?.path == "/s/Echo")
    #expect(table.count == 2)
  }
}
