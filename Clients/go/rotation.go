package configsync

import (
	"context"
	"errors"
	"net"
	"net/url"
	"strings"
)

// lookupHost is a variable so that tests can replace it.
var lookupHost = func(ctx context.Context, host string) ([]string, error) {
	return net.DefaultResolver.LookupHost(ctx, host)
}

// target is one relay: a URL, and one IP address of its host. An empty address means any.
type target struct {
	url     *url.URL
	address string
}

func (t target) String() string {
	if t.address == "" || t.address == t.url.Hostname() {
		return t.url.String()
	}
	return t.url.String() + " (" + t.address + ")"
}

// rotation stays with a relay that works. Otherwise it moves through the addresses of a URL, and then to the next URL.
type rotation struct {
	urls []*url.URL
	// The relay of the last request.
	current target
	index   int
	// The addresses of the URL at index that have failed, and the number of those that are left after the current one.
	failed map[string]bool
	spare  int
	// The number of URLs that have failed since the last success.
	failedURLs int
	hasFailed  bool
}

func newRotation(list, prefix string) (*rotation, error) {
	r := &rotation{failed: map[string]bool{}}
	path := (&url.URL{Path: "/config/v1" + prefix}).EscapedPath()
	for _, base := range strings.Fields(strings.ReplaceAll(list, ",", " ")) {
		parsed, err := url.Parse(strings.TrimRight(base, "/") + path)
		if err != nil || parsed.Scheme != "http" && parsed.Scheme != "https" || strings.Contains(base, "@") {
			return nil, errors.New("CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login")
		}
		r.urls = append(r.urls, parsed)
	}
	if len(r.urls) == 0 {
		return nil, errors.New("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE")
	}
	r.current = target{url: r.urls[0]}
	return r, nil
}

// choose resolves the host name, and sets current to the relay for the next request.
func (r *rotation) choose(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	previous := r.current.address
	addresses, err := lookupHost(ctx, r.urls[r.index].Hostname())
	// A DNS outage is no reason to leave a relay that works.
	if err != nil && previous != "" && !r.hasFailed {
		return nil
	}
	r.current = target{url: r.urls[r.index]}
	r.spare = 0
	if err != nil {
		return err
	}
	var untried []string
	for _, address := range addresses {
		if !r.failed[address] {
			untried = append(untried, address)
		}
	}
	if len(untried) == 0 {
		return errors.New("the host name has no other address")
	}
	r.spare = len(untried) - 1
	r.current.address = untried[0]
	// Whatever the resolver's order, an address that works is kept, and one that has just failed does not start a round.
	for _, address := range untried {
		if isSame := address == previous; isSame != r.hasFailed {
			r.current.address = address
			break
		}
	}
	return nil
}

func (r *rotation) noteSuccess() {
	r.hasFailed = false
	r.failed = map[string]bool{}
	r.failedURLs = 0
}

func (r *rotation) noteFailure() {
	r.hasFailed = true
	r.failed[r.current.address] = true
	if r.spare == 0 {
		r.index = (r.index + 1) % len(r.urls)
		r.failed = map[string]bool{}
		r.failedURLs++
	}
}

// hasTriedAll reports whether every relay has failed since the last success.
func (r *rotation) hasTriedAll() bool { return r.failedURLs >= len(r.urls) }

// isSearching reports whether the last relay has failed, and another has not been tried yet.
func (r *rotation) isSearching() bool { return r.hasFailed && !r.hasTriedAll() }

// untried counts the current relay and those that have not been tried yet. An unresolved URL counts as one.
func (r *rotation) untried() int {
	if r.hasTriedAll() {
		return 1
	}
	return r.spare + len(r.urls) - r.failedURLs
}
