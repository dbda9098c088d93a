// The Jsonnet evaluator that unit tests start. It is built with the `Jsonnet` target, so it is up
// to date even when `ONLY` leaves out `configsync`. It links jemalloc as `configsync` does, so that
// the memory limit behaves the same.
import CAllocator
import Jsonnet

JsonnetWorker.run()
