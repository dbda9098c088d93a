package import Cluster
import NIOCore
import NIOPosix

extension ClusterEnvironment {
  /// Returns the environment of this machine, for a member whose connections live on event loops.
  ///
  /// On an event loop, the member loop runs after everything that was read together is handled. So
  /// a burst of calls causes one turn of the member loop, one log write and one message.
  package static func eventLoops() -> ClusterEnvironment {
    var environment = machine()
    environment.runSoon = { work in
      if let loop = MultiThreadedEventLoopGroup.currentEventLoop {
        loop.execute(work)
      } else {
        work()
      }
    }
    return environment
  }
}
