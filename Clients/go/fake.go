package configsync

import "sync"

// FakeLive is a configuration that a unit test can change. Pass its Live to the code under test.
type FakeLive[T any] struct {
	*Live[T]
	onChange   func(old, next *T) error
	publishing sync.Mutex
	revision   int64
}

// Fixed returns a configuration that never changes, for unit tests.
func Fixed[T any](value T) *Live[T] {
	live := &Live[T]{stop: func(exit) {}}
	live.value.Store(&value)
	live.status.noteUse(origin{revision: 1})
	return live
}

// Fake returns a configuration that changes with Publish, for unit tests. onChange may be nil.
func Fake[T any](value T, onChange func(old, next *T) error) *FakeLive[T] {
	return &FakeLive[T]{Live: Fixed(value), onChange: onChange, revision: 1}
}

// Publish runs onChange and swaps in the value, or returns the Reject. Each call has the next revision.
func (f *FakeLive[T]) Publish(next T) error {
	f.publishing.Lock()
	defer f.publishing.Unlock()
	f.revision++
	if err := f.swap(func() (*T, error) { return &next, nil }, f.onChange); err != nil {
		f.status.noteRejection(f.revision, err)
		return err
	}
	f.status.noteUse(origin{revision: f.revision})
	return nil
}
