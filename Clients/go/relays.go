package configsync

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

const (
	connectTimeout = 5 * time.Second
	// The time that a response's headers may take beyond its wait, and that the whole request may take.
	responseTimeout = 10 * time.Second
	requestTimeout  = 3 * time.Minute
)

// followers counts the followers of each prefix in this process, since a relay needs a name for each.
var followers = struct {
	sync.Mutex
	counts map[string]int
}{counts: map[string]int{}}

// relays has the URLs of one prefix at each relay, and this instance's identity.
type relays struct {
	urls     []string
	instance string
	labels   string
	getenv   func(string) string
}

func newRelays(prefix string, labels map[string]string, getenv func(string) string) (*relays, error) {
	r := &relays{getenv: getenv}
	path := (&url.URL{Path: "/config/v1" + prefix}).EscapedPath()
	for _, base := range strings.Fields(strings.ReplaceAll(getenv("CONFIGSYNC_RELAYS"), ",", " ")) {
		if !strings.HasPrefix(base, "http://") && !strings.HasPrefix(base, "https://") || strings.Contains(base, "@") {
			return nil, errors.New("CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login")
		}
		r.urls = append(r.urls, strings.TrimRight(base, "/")+path)
	}
	if len(r.urls) == 0 {
		return nil, errors.New("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE")
	}
	pairs := make([]string, 0, len(labels))
	for key, value := range labels {
		pairs = append(pairs, key+"="+value)
	}
	sort.Strings(pairs)
	r.labels = strings.Join(pairs, ",")
	r.instance = instanceName(prefix, getenv("CONFIGSYNC_INSTANCE"))
	return r, nil
}

func instanceName(prefix, given string) string {
	followers.Lock()
	defer followers.Unlock()
	followers.counts[prefix]++
	number := ""
	if followers.counts[prefix] > 1 {
		number = fmt.Sprint("#", followers.counts[prefix])
	}
	if given != "" {
		return given + number
	}
	// Without a host name, the process ID still gives a valid name.
	host, _ := os.Hostname()
	return fmt.Sprint(host, number, ":", os.Getpid())
}

// send uses a new connection, so that renewed credentials take effect. The transport handles gzip.
func (r *relays) send(
	ctx context.Context, method string, index int, header http.Header, wait time.Duration,
) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("%s?wait=%.0fs", r.urls[index], wait.Seconds()), nil)
	if err != nil {
		return nil, nil, err
	}
	request.Header = header
	header.Set("Configsync-Instance", r.instance)
	if r.labels != "" {
		header.Set("Configsync-Labels", r.labels)
	}
	if err := r.authorize(request); err != nil {
		return nil, nil, err
	}
	transport := http.Transport{
		DialContext:           (&net.Dialer{Timeout: connectTimeout}).DialContext,
		DisableKeepAlives:     true,
		TLSHandshakeTimeout:   connectTimeout,
		ResponseHeaderTimeout: wait + responseTimeout,
	}
	if request.URL.Scheme == "https" {
		if transport.TLSClientConfig, err = r.tls(); err != nil {
			return nil, nil, err
		}
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, body, err
}

func (r *relays) authorize(request *http.Request) error {
	token := r.getenv("CONFIGSYNC_TOKEN")
	if path := r.getenv("CONFIGSYNC_TOKEN_FILE"); path != "" {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		token = strings.TrimPrefix(string(content), "\ufeff")
	}
	if token = strings.Join(strings.Fields(token), ""); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	} else if login := r.getenv("CONFIGSYNC_USER"); login != "" {
		user, password, hasPassword := strings.Cut(login, ":")
		if !hasPassword {
			password = r.getenv("CONFIGSYNC_PASSWORD")
		}
		request.SetBasicAuth(user, password)
	}
	return nil
}

func (r *relays) tls() (*tls.Config, error) {
	config := &tls.Config{}
	if path := r.getenv("CONFIGSYNC_CACERT"); path != "" {
		pem, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s has no certificate", path)
		}
	}
	if path := r.getenv("CONFIGSYNC_CERT"); path != "" {
		key := r.getenv("CONFIGSYNC_KEY")
		if key == "" {
			key = path
		}
		certificate, err := tls.LoadX509KeyPair(path, key)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config, nil
}
