package configsync

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const anyPort = "127.0.0.1:0"

func TestInvalidSettingIsNamed(t *testing.T) {
	for setting, options := range map[string]Options[config]{
		"Options.Program":    {Program: strings.Repeat("a", 64), Getenv: environment()},
		"CONFIGSYNC_PROGRAM": {Getenv: environment("PROGRAM", "web\n")},
		"CONFIGSYNC_ONCE":    {Getenv: environment("ONCE", "yes")},
	} {
		_, err := FollowWith(context.Background(), "/api/", options)
		equal(t, strings.Fields(err.Error())[0], setting)
	}
}

func TestJobReadsOnceAndSignsOff(t *testing.T) {
	relay := newStub(t, anyPort, reply{version: 1})
	follow(t, Options[config]{
		Getenv: environment("RELAYS", relay.URL, "ONCE", "True", "PROGRAM", "report"),
	}).CloseFailed()
	poll := receive(t, relay.polls)
	equal(t, poll.Header.Get("Prefer"), "commit")
	hasHeaders(t, poll, "Instance", "", "Program", "report")
	signOff := receive(t, relay.signOffs)
	equal(t, signOff.Header.Get("Configsync-Job") != "", true)
	hasHeaders(t, signOff, "Instance", "", "Program", "report", "Using", "v1", "Outcome", "error", "Exit", "failure")
	equal(t, len(relay.polls), 0)
}

// expiring is a context whose cancellation counts as a timeout.
type expiring struct{ context.Context }

func (e expiring) Err() error {
	if e.Context.Err() == nil {
		return nil
	}
	return context.DeadlineExceeded
}

func TestFailedStartBlamesOnlyRejectedKeys(t *testing.T) {
	for outcome, replies := range map[string][]reply{"unknown": nil, "error": {{version: 1}}} {
		relay := newStub(t, anyPort, replies...)
		ctx, expire := context.WithCancel(context.Background())
		go func(polls int) {
			defer expire()
			for ; polls > 0; polls-- {
				<-relay.polls
			}
		}(len(replies) + 1)
		_, err := FollowWith(expiring{ctx}, "/api/", Options[config]{
			Check:        func(*config) error { return Reject("no") },
			StartTimeout: -1,
			Getenv:       environment("RELAYS", relay.URL),
		})
		equal(t, err != nil, true)
		hasHeaders(t, receive(t, relay.signOffs), "Outcome", outcome, "Exit", "failure")
	}
}

func TestPromotedCandidateIsRetried(t *testing.T) {
	relay := newStub(t, anyPort, reply{version: 1, revision: 5, commit: "a"})
	path := filepath.Join(t.TempDir(), "cache", "api")
	var offers, logged atomic.Int64
	var works atomic.Bool
	live := follow(t, Options[config]{
		OnChange: func(_, _ *config) error {
			offers.Add(1)
			if works.Load() {
				return nil
			}
			return Reject("no database")
		},
		SavedCopy: path,
		Getenv:    environment("RELAYS", relay.URL),
		Logf: func(format string, _ ...any) {
			if strings.HasPrefix(format, "rejected") {
				logged.Add(1)
			}
		},
	})
	receive(t, relay.polls)
	receive(t, relay.polls)

	// The pause after a 304 is longer than the retry interval.
	relay.answer(t, reply{version: 2, revision: 6, commit: "b", candidate: "b"})
	hasHeaders(t, relay.answer(t, reply{revision: 6, candidate: "b"}), "Using", "v1", "Seen", "v2")
	equal(t, offers.Load(), int64(1))

	equal(t, relay.answer(t, reply{revision: 7}).URL.RawQuery, "wait=1s")
	status := live.Status()
	equal(t, []any{offers.Load() > 1, logged.Load()}, []any{true, int64(1)})
	equal(t, []any{status.Revision, status.Commit, status.LastRejection.Revision}, []any{int64(5), "a", int64(7)})

	works.Store(true)
	hasHeaders(t, relay.answer(t, reply{revision: 7}), "Using", "v2", "Reason", "")
	status = live.Status()
	equal(t, []any{status.Revision, status.Commit, status.LastRejection.Reason}, []any{int64(7), "b", "no database"})
	equal(t, content(t, path), "7 /api/\n{\"version\": 2}")
	live.Close()
	hasHeaders(t, receive(t, relay.signOffs), "Outcome", "clean", "Exit", "")
}

func TestRetryNeedsNoRelay(t *testing.T) {
	relay := newStub(t, anyPort, reply{version: 1}, reply{version: 2})
	offers := make(chan int, 2)
	hasFailed := false
	follow(t, Options[config]{
		OnChange: func(_, next *config) error {
			offers <- next.Version
			if hasFailed {
				return nil
			}
			hasFailed = true
			relay.Listener.Close()
			return Reject("no database")
		},
		Getenv: environment("RELAYS", relay.URL),
	})
	equal(t, []int{receive(t, offers), receive(t, offers)}, []int{2, 2})
}

func TestStatusFollowsCandidate(t *testing.T) {
	relay := newStub(t, anyPort, reply{version: 1, revision: 5, commit: "a", stale: "9"})
	live := follow(t, Options[config]{Getenv: environment("RELAYS", relay.URL)})
	equal(t, live.Status(), Status{Revision: 5, Commit: "a"})
	receive(t, relay.polls)
	receive(t, relay.polls)
	for _, step := range []struct {
		reply
		status string
	}{
		{reply{version: 2, revision: 6, candidate: "b"}, "6  true"},
		{reply{revision: 7, commit: "b"}, "7 b false"},
		{reply{revision: 3, commit: "older"}, "7 b false"},
	} {
		relay.answer(t, step.reply)
		status := live.Status()
		equal(t, fmt.Sprintf("%d %s %t", status.Revision, status.Commit, status.IsCanary), step.status)
		equal(t, status.LastContact.IsZero(), false)
	}
}

func TestAddressesOfOneName(t *testing.T) {
	lookups.Store(0)
	first := newStub(t, anyPort)
	address, _ := url.Parse(first.URL)
	second := newStub(t, "127.0.0.2:"+address.Port(), reply{version: 2, revision: 2})
	host := "relays.test:" + address.Port()
	path := filepath.Join(t.TempDir(), "api")
	equal(t, savedCopy{path: path, prefix: "/api/"}.write(1, []byte(`{"version": 1}`)), nil)

	// The first address hangs, and must not use up the timeout.
	live := follow(t, Options[config]{
		SavedCopy: path, StartTimeout: 4 * time.Second, Getenv: environment("RELAYS", "http://"+host),
	})
	equal(t, live.Current().Version, 2)
	equal(t, receive(t, second.polls).Host, host)
	receive(t, first.polls)
	receive(t, second.polls)
	second.answer(t, reply{revision: 2})
	second.answer(t, reply{revision: 2})

	second.replies <- reply{revision: 2, stale: "9"}
	receive(t, first.polls)
	hasHeaders(t, first.answer(t, reply{version: 3, revision: 3}), "Using", "v3")
	live.Close()
	receive(t, first.signOffs)
}

func TestSavedCopyStaysOutOfGit(t *testing.T) {
	const writers = 8
	parent := t.TempDir()
	directory := filepath.Join(parent, "cache")
	results := make(chan error)
	for count := 0; count < writers; count++ {
		go func() { results <- savedCopy{path: filepath.Join(directory, "api")}.write(1, nil) }()
	}
	for count := 0; count < writers; count++ {
		equal(t, receive(t, results), nil)
	}
	equal(t, content(t, filepath.Join(directory, ".gitignore")), "*\n")
	info, _ := os.Stat(directory)
	equal(t, info.Mode().Perm(), os.FileMode(0o700))
	entries, _ := os.ReadDir(parent)
	equal(t, len(entries), 1)
}

func TestFakeRunsHook(t *testing.T) {
	fake := Fake(config{1}, func(old, next *config) error {
		if next.Version < old.Version {
			return Reject("older")
		}
		return nil
	})
	equal(t, fake.Publish(config{2}), nil)
	equal(t, fake.Publish(config{1}), Reject("older"))
	equal(t, fake.Current().Version, 2)
	equal(t, []int64{fake.Status().Revision, fake.Status().LastRejection.Revision}, []int64{2, 3})
}

func content(t *testing.T, path string) string {
	t.Helper()
	bytes, err := os.ReadFile(path)
	equal(t, err, nil)
	return string(bytes)
}
