package configsync

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"time"
)

const localFileInterval = 500 * time.Millisecond

// localFile is a JSON file in the place of a relay.
type localFile struct {
	path   string
	accept func([]byte) error
	status *sharedStatus
	logf   func(string, ...any)
	seen   []byte
	// The number of versions that the file has had.
	revision int64
}

// start does not wait, so that a test fails at once.
func (f *localFile) start(context.Context) (fromCopy bool, err error) {
	if f.seen, err = os.ReadFile(f.path); err == nil {
		err = f.accept(f.seen)
	}
	if err != nil {
		return false, fmt.Errorf("no valid configuration in %s: %w", f.path, err)
	}
	f.revision = 1
	f.status.noteUse(origin{revision: f.revision})
	return false, nil
}

func (f *localFile) run(ctx context.Context) {
	isRejecting := false
	for sleep(ctx, localFileInterval) {
		body, err := os.ReadFile(f.path)
		isNew := err == nil && !bytes.Equal(body, f.seen)
		previous := f.status.snapshot().LastRejection
		if isNew {
			f.seen = body
			f.revision++
		} else if !isRejecting || time.Since(previous.Time) < retryInterval {
			continue
		}
		err = f.accept(f.seen)
		if isRejecting = err != nil; !isRejecting {
			f.status.noteUse(origin{revision: f.revision})
			continue
		}
		f.status.noteRejection(f.revision, err)
		if isNew || err.Error() != previous.Reason {
			f.logf("rejected: %v", err)
		}
	}
}

func (f *localFile) signOff(exit) {}
