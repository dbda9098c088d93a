package configsync

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// Pauses between polls, before jitter. A canary that is silent for long has crashed.
	minPause       = 250 * time.Millisecond
	maxCanaryPause = time.Second
	maxPause       = 5 * time.Second
	// The time that a relay may hold a request. Many proxies give up after 60 seconds.
	maxWait = 50 * time.Second
	// The most characters of a reason, which must fit into a header.
	reasonLimit = 500
)

// acknowledgement has the ETags of the last version received and of the one in use, which differ after a rejection.
type acknowledgement struct {
	seen, using, reason string
	revision            int64
	// The index of the relay in use.
	relay int
}

func (a acknowledgement) header() http.Header {
	header := http.Header{"Configsync-Using": {a.using}}
	if a.seen != "" {
		header.Set("If-None-Match", a.seen)
		header.Set("Configsync-Seen", a.seen)
	}
	if a.reason != "" {
		header.Set("Configsync-Reason", url.PathEscape(fmt.Sprintf("%.*s", reasonLimit, a.reason)))
	}
	if a.revision > 0 {
		header.Set("Configsync-Revision", strconv.FormatInt(a.revision, 10))
	}
	return header
}

// follower speaks the relay's protocol: each request acknowledges the previous response, and waits for the next.
type follower struct {
	relays *relays
	copy   savedCopy
	accept func([]byte) error
	logf   func(string, ...any)

	last acknowledgement
	// A copy of last for signOff, which runs in another goroutine.
	published atomic.Pointer[acknowledgement]
	unsaved   []byte
	isCanary  bool
	mustMove  bool
	lacksKeys bool
	pause     time.Duration
	problem   error
}

func (f *follower) start(ctx context.Context) (fromCopy bool, err error) {
	f.pause = minPause
	var saved []byte
	if f.copy.path != "" {
		// The copy's revision keeps a stale relay from sending an older version.
		if f.last.revision, saved, err = f.copy.read(); err != nil {
			f.logf("no saved copy: %v", err)
		}
	}
	for attempts := 1; ; attempts++ {
		pause := f.step(ctx)
		if f.last.using != "" {
			return false, nil
		}
		hasAskedAll := attempts >= len(f.relays.urls) || f.last.seen != ""
		isCopyDue := saved != nil && hasAskedAll && !f.isCanary
		isLate := !isCopyDue && !sleep(ctx, pause)
		if isCopyDue || saved != nil && isLate {
			if err = f.accept(saved); err == nil {
				return true, nil
			}
			f.logf("no saved copy: %v", err)
			saved = nil
		}
		if !isLate {
			continue
		}
		if f.problem == nil {
			return false, fmt.Errorf("no valid configuration: %s: %w", f.relays.urls[f.last.relay], ctx.Err())
		}
		return false, fmt.Errorf("no valid configuration: %v: %w", f.problem, ctx.Err())
	}
}

func (f *follower) run(ctx context.Context) {
	for sleep(ctx, f.step(ctx)) {
	}
}

// signOff ignores errors, since the instance's record expires anyway.
func (f *follower) signOff(failed bool) {
	last := *f.published.Load()
	header := last.header()
	if failed {
		header.Set("Configsync-Exit", "failure")
	}
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	_, _, _ = f.relays.send(ctx, http.MethodDelete, last.relay, header, 0)
}

func (f *follower) publish() {
	last := f.last
	f.published.Store(&last)
}

// step polls once, and returns the pause before the next poll.
func (f *follower) step(ctx context.Context) time.Duration {
	seen := f.last.seen
	if f.mustMove && len(f.relays.urls) > 1 {
		// That relay would go on listing the instance as one that has found no keys.
		if f.lacksKeys && seen == "" {
			f.signOff(false)
		}
		f.last.relay = (f.last.relay + 1) % len(f.relays.urls)
	}
	f.publish()
	isCurrent, err := f.poll(ctx)
	f.mustMove = !isCurrent
	f.publish()
	switch {
	case ctx.Err() != nil:
		return 0
	case err == nil:
		f.pause = minPause
	default:
		f.problem = fmt.Errorf("%s: %w", f.relays.urls[f.last.relay], err)
		f.logf("poll failed: %v", f.problem)
		if f.pause *= 2; f.isCanary && f.pause > maxCanaryPause {
			f.pause = maxCanaryPause
		} else if f.pause > maxPause {
			f.pause = maxPause
		}
	}
	if f.last.seen != seen {
		return 0
	}
	// Before Go 1.20, math/rand has the same seed in every process. An empty hash has a random one.
	return f.pause + time.Duration(new(maphash.Hash).Sum64()%uint64(f.pause))
}

func (f *follower) poll(ctx context.Context) (isCurrent bool, err error) {
	wait := maxWait
	if f.last.seen == "" {
		wait = 0
	}
	response, body, err := f.relays.send(ctx, http.MethodGet, f.last.relay, f.last.header(), wait)
	f.lacksKeys = err == nil && response.StatusCode == http.StatusNotFound
	switch {
	case err != nil:
		return false, err
	// The body of another success, such as a proxy's 203, has the keys.
	case response.StatusCode >= http.StatusBadRequest:
		return false, fmt.Errorf("%d %.300s", response.StatusCode, strings.TrimSpace(string(body)))
	case response.StatusCode != http.StatusOK && response.StatusCode != http.StatusNotModified:
		return false, fmt.Errorf("unexpected status %d", response.StatusCode)
	case response.Header.Get("ETag") == "":
		return false, errors.New(response.Status + " without ETag")
	}
	f.handle(response, body)
	return response.Header.Get("Configsync-Stale") == "", nil
}

func (f *follower) handle(response *http.Response, body []byte) {
	etag := response.Header.Get("ETag")
	hasBody := response.StatusCode == http.StatusOK
	// A 304 may announce a promotion. Only a 200 may lower the revision, after a restore. A missing one counts as 0.
	revision, _ := strconv.ParseInt(response.Header.Get("Configsync-Revision"), 10, 64)
	if hasBody || revision > f.last.revision {
		f.last.revision = revision
	}
	// A cache may repeat a response, and a 304 may respell the ETag.
	if !hasBody || etag == f.last.seen {
		if f.last.using == f.last.seen {
			f.last.using = etag
		}
	} else if err := f.accept(body); err != nil {
		f.unsaved = nil
		f.last.reason = err.Error()
		f.problem = fmt.Errorf("rejected: %w", err)
		f.logf("%v", f.problem)
	} else {
		f.unsaved = body
		f.last.using = etag
		f.last.reason = ""
	}
	f.last.seen = etag
	f.isCanary = response.Header.Get("Configsync-Candidate") != ""
	if f.copy.path == "" || f.unsaved == nil || f.isCanary {
		return
	}
	if err := f.copy.write(f.last.revision, f.unsaved); err != nil {
		f.logf("save failed: %v", err)
	} else {
		f.unsaved = nil
	}
}

// sleep returns false if the context has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return ctx.Err() == nil
}
