// Package configsync keeps a typed configuration current with Git, through a configsync relay.
package configsync

import (
	"bytes"
	"context"
	"encoding/json"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const defaultStartTimeout = 30 * time.Second

// Options are the settings of FollowWith. All are optional.
type Options[T any] struct {
	// Check validates a decoded value. An error or a panic rejects the version.
	Check func(*T) error
	// OnChange runs before each swap, and may reject the version too.
	OnChange func(old, next *T) error
	// SavedCopy is a file for the last accepted version, including its secrets in plaintext.
	SavedCopy string
	// Labels let a rollout's steps select this instance.
	Labels map[string]string
	// StartTimeout limits the wait for a valid version. The default is 30 seconds, and a negative one means no limit.
	StartTimeout time.Duration
	// Getenv returns the CONFIGSYNC_ variables. The default is os.Getenv.
	Getenv func(string) string
	// Logf gets rejections and connection errors. The default is log.Printf.
	Logf func(format string, arguments ...any)
}

// Live is a configuration that is replaced as a whole after each valid commit. It is safe for concurrent use.
type Live[T any] struct {
	value    atomic.Pointer[T]
	fromCopy bool
	stop     func(failed bool)
	stopped  sync.Once
}

// source delivers the versions of a configuration.
type source interface {
	// start returns once a version is accepted.
	start(ctx context.Context) (fromCopy bool, err error)
	run(ctx context.Context)
	signOff(failed bool)
}

// Follow returns a prefix's configuration once it is valid, and keeps it current until Close.
// Each version is decoded by encoding/json, and validated by check. The context limits only the start.
func Follow[T any](ctx context.Context, prefix string, check func(*T) error) (*Live[T], error) {
	return FollowWith(ctx, prefix, Options[T]{Check: check})
}

// FollowWith is Follow with more options.
func FollowWith[T any](ctx context.Context, prefix string, options Options[T]) (*Live[T], error) {
	live := &Live[T]{}
	versions, err := options.source(prefix, func(body []byte) error { return live.accept(body, options) })
	if err != nil {
		return nil, err
	}
	if options.StartTimeout == 0 {
		options.StartTimeout = defaultStartTimeout
	}
	if options.StartTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, options.StartTimeout)
		defer cancel()
	}
	if live.fromCopy, err = versions.start(ctx); err != nil {
		versions.signOff(ctx.Err() != context.Canceled)
		return nil, err
	}
	running, cancel := context.WithCancel(context.Background())
	live.stop = func(failed bool) {
		cancel()
		versions.signOff(failed)
	}
	go versions.run(running)
	return live, nil
}

// Fixed returns a configuration that never changes, for unit tests.
func Fixed[T any](value T) *Live[T] {
	live := &Live[T]{stop: func(bool) {}}
	live.value.Store(&value)
	return live
}

// Current returns the latest valid value, which must not be modified. Call it once per request.
func (l *Live[T]) Current() *T { return l.value.Load() }

// StartedFromCopy reports whether no relay had a valid version at the start.
func (l *Live[T]) StartedFromCopy() bool { return l.fromCopy }

// Close stops following, and signs off. If it is deferred, it reports a panic as a crash.
func (l *Live[T]) Close() {
	cause := recover()
	l.stopped.Do(func() { l.stop(cause != nil) })
	if cause != nil {
		panic(cause)
	}
}

// CloseFailed is Close for a service that exits with an error. A canary then fails its rollout.
func (l *Live[T]) CloseFailed() { l.stopped.Do(func() { l.stop(true) }) }

// accept swaps in a valid version, or returns a Rejection.
func (l *Live[T]) accept(body []byte, options Options[T]) (err error) {
	body = bytes.TrimPrefix(body, []byte("\ufeff"))
	if !json.Valid(body) {
		return Reject("invalid JSON")
	}
	// Before Go 1.21, recover can't tell panic(nil) from no panic.
	hasReturned := false
	defer func() {
		if !hasReturned {
			err = panicRejection(recover())
		}
	}()
	next := new(T)
	decoder := json.NewDecoder(bytes.NewReader(body))
	// A float64 in an interface would change large integers.
	decoder.UseNumber()
	err = decoder.Decode(next)
	if err == nil && options.Check != nil {
		err = options.Check(next)
	}
	if old := l.value.Load(); err == nil && old != nil && options.OnChange != nil {
		err = options.OnChange(old, next)
	}
	hasReturned = true
	if err != nil {
		return rejection(err)
	}
	l.value.Store(next)
	return nil
}

func (o Options[T]) source(prefix string, accept func([]byte) error) (source, error) {
	if o.Getenv == nil {
		o.Getenv = os.Getenv
	}
	if o.Logf == nil {
		o.Logf = log.Printf
	}
	if path := o.Getenv("CONFIGSYNC_LOCAL_FILE"); path != "" {
		return &localFile{path: path, accept: accept, logf: o.Logf}, nil
	}
	folder := strings.TrimSuffix("/"+strings.Trim(prefix, "/"), "/") + "/"
	relays, err := newRelays(folder, o.Labels, o.Getenv)
	if err != nil {
		return nil, err
	}
	return &follower{relays: relays, copy: savedCopy{path: o.SavedCopy, prefix: folder}, accept: accept, logf: o.Logf}, nil
}
