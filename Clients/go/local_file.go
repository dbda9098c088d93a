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
	logf   func(string, ...any)
	seen   []byte
}

// start does not wait, so that a test fails at once.
func (f *localFile) start(context.Context) (fromCopy bool, err error) {
	if f.seen, err = os.ReadFile(f.path); err == nil {
		err = f.accept(f.seen)
	}
	if err != nil {
		return false, fmt.Errorf("no valid configuration in %s: %w", f.path, err)
	}
	return false, nil
}

func (f *localFile) run(ctx context.Context) {
	for sleep(ctx, localFileInterval) {
		body, err := os.ReadFile(f.path)
		if err != nil || bytes.Equal(body, f.seen) {
			continue
		}
		f.seen = body
		if err := f.accept(body); err != nil {
			f.logf("rejected: %v", err)
		}
	}
}

func (f *localFile) signOff(bool) {}
