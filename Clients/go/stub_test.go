package configsync

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"sync/atomic"
	"testing"
	"time"
)

// patience only ends a test that would hang.
const patience = 2 * time.Minute

type config struct{ Version int }

// reply is a relay's response. Version 0 stands for a 304 of the version that the client has seen.
type reply struct {
	version, revision        int
	commit, candidate, stale string
}

// stub is a relay that holds each GET until the test gives it a reply.
type stub struct {
	*httptest.Server
	polls, signOffs chan *http.Request
	replies         chan reply
}

// lookups counts the lookups of relays.test, whose two addresses change their order each time.
var lookups atomic.Int64

func init() {
	retryInterval = 50 * time.Millisecond
	lookupHost = func(_ context.Context, host string) ([]string, error) {
		if host != "relays.test" {
			return []string{host}, nil
		}
		if lookups.Add(1)%2 == 0 {
			return []string{"127.0.0.2", "127.0.0.1"}, nil
		}
		return []string{"127.0.0.1", "127.0.0.2"}, nil
	}
}

func newStub(t *testing.T, address string, replies ...reply) *stub {
	const capacity = 100
	s := &stub{
		polls:    make(chan *http.Request, capacity),
		signOffs: make(chan *http.Request, capacity),
		replies:  make(chan reply, capacity),
	}
	for _, each := range replies {
		s.replies <- each
	}
	listener, err := net.Listen("tcp", address)
	equal(t, err, nil)
	s.Server = &httptest.Server{Listener: listener, Config: &http.Server{Handler: s}}
	s.Start()
	t.Cleanup(s.Close)
	return s
}

func (s *stub) ServeHTTP(writer http.ResponseWriter, request *http.Request) {
	if request.Method == http.MethodDelete {
		s.signOffs <- request
		return
	}
	s.polls <- request
	select {
	case <-request.Context().Done():
	case next := <-s.replies:
		header := writer.Header()
		header.Set("Configsync-Revision", fmt.Sprint(next.revision))
		header.Set("Configsync-Commit", next.commit)
		header.Set("Configsync-Candidate", next.candidate)
		header.Set("Configsync-Stale", next.stale)
		if next.version == 0 {
			header.Set("ETag", request.Header.Get("If-None-Match"))
			writer.WriteHeader(http.StatusNotModified)
			return
		}
		header.Set("ETag", fmt.Sprint("v", next.version))
		fmt.Fprintf(writer, `{"version": %d}`, next.version)
	}
}

// answer replies to the pending poll, and returns the next one.
func (s *stub) answer(t *testing.T, with reply) *http.Request {
	t.Helper()
	s.replies <- with
	return receive(t, s.polls)
}

func environment(pairs ...string) func(string) string {
	values := map[string]string{}
	for index := 0; index < len(pairs); index += 2 {
		values["CONFIGSYNC_"+pairs[index]] = pairs[index+1]
	}
	return func(name string) string { return values[name] }
}

func follow(t *testing.T, options Options[config]) *Live[config] {
	t.Helper()
	live, err := FollowWith(context.Background(), "/api/", options)
	equal(t, err, nil)
	t.Cleanup(live.Close)
	return live
}

func receive[T any](t *testing.T, channel chan T) (value T) {
	t.Helper()
	select {
	case value = <-channel:
	case <-time.After(patience):
		t.Fatal("nothing arrived")
	}
	return value
}

func equal(t *testing.T, found, expected any) {
	t.Helper()
	if !reflect.DeepEqual(found, expected) {
		t.Fatalf("expected %v, found %v", expected, found)
	}
}

func hasHeaders(t *testing.T, request *http.Request, pairs ...string) {
	t.Helper()
	for index := 0; index < len(pairs); index += 2 {
		name := pairs[index]
		equal(t, name+": "+request.Header.Get("Configsync-"+name), name+": "+pairs[index+1])
	}
}
