// Usage: go run follow.go http://127.0.0.1:2391/config/v1/production/api/ [URL...]
// Examples/README.md lists the environment variables.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Pauses between polls, before jitter. A canary that is silent for long has crashed.
const minPause, maxCanaryPause, maxPause = 250 * time.Millisecond, time.Second, 5 * time.Second

type Config struct {
	Version string
	Pool    struct{ Size int }
}

var config atomic.Pointer[Config] // The service calls config.Load() once per unit of work.
var savedCopy = os.Getenv("SAVED_COPY")

// use swaps in a valid configuration, or returns an error that quotes no secret.
func use(body []byte, event string) error {
	var next Config
	if json.Unmarshal(body, &next) != nil || next.Version == "" || next.Pool.Size < 1 || next.Pool.Size > 1000 {
		return errors.New("version must be a string, and pool.size an integer from 1 to 1000")
	}
	config.Store(&next)
	log.Printf("%s: version %s, pool.size %d", event, next.Version, next.Pool.Size)
	return nil
}

type follower struct {
	urls     []string    // The first is in use.
	report   http.Header // Each request acknowledges the previous response.
	unsaved  []byte
	isCanary bool
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: follow URL...")
	}
	instance := os.Getenv("INSTANCE")
	if host, _ := os.Hostname(); instance == "" {
		instance = fmt.Sprint(host, ":", os.Getpid())
	}
	f := follower{urls: os.Args[1:], report: http.Header{"Configsync-Instance": {instance}, "Configsync-Using": {""}}}
	if err := f.restore(); err != nil && savedCopy != "" {
		log.Print("no saved copy: ", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	f.run(ctx)
}

// run polls until ctx ends, and reports a panic as a crash.
func (f *follower) run(ctx context.Context) {
	defer func() {
		if ctx.Err() == nil {
			f.report.Set("Configsync-Exit", "failure")
		}
		f.send(context.Background(), http.MethodDelete, 5*time.Second) // If this fails, the instance's record expires.
	}()
	jitter := rand.New(rand.NewSource(time.Now().UnixNano()))
	for pause := minPause; ; {
		isCurrent, err := f.poll(ctx)
		if err == nil {
			pause = minPause
		} else if ctx.Err() == nil {
			log.Printf("poll failed: %s: %v", f.urls[0], err)
			if pause *= 2; f.isCanary && pause > maxCanaryPause {
				pause = maxCanaryPause
			} else if pause > maxPause {
				pause = maxPause
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause + time.Duration(jitter.Int63n(int64(pause)))):
		}
		if !isCurrent {
			f.urls = append(f.urls[1:], f.urls[0])
		}
	}
}

// poll waits for a new version.
func (f *follower) poll(ctx context.Context) (isCurrent bool, err error) {
	response, body, err := f.send(ctx, http.MethodGet, 3*time.Minute)
	if err != nil {
		return false, err
	}
	status, seen := response.StatusCode, f.report.Get("Configsync-Seen")
	etag, revision := response.Header.Get("ETag"), response.Header.Get("Configsync-Revision")
	if status != http.StatusOK && status != http.StatusNotModified {
		return false, fmt.Errorf("%d %.200s", status, strings.TrimSpace(string(body)))
	} else if etag == "" {
		return false, fmt.Errorf("%d without ETag", status)
	}
	if revision == "" {
		revision = "0"
	}
	f.report.Set("If-None-Match", etag)
	f.report.Set("Configsync-Seen", etag)
	// A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
	held, _ := strconv.ParseInt(f.report.Get("Configsync-Revision"), 10, 64) // 0 at the start
	if next, _ := strconv.ParseInt(revision, 10, 64); status == http.StatusOK || next > held {
		f.report.Set("Configsync-Revision", revision)
	}
	if status == http.StatusNotModified || etag == seen { // A cache may repeat a response.
		if f.report.Get("Configsync-Using") == seen { // A 304 may respell the ETag.
			f.report.Set("Configsync-Using", etag)
		}
	} else if err := use(body, "accepted"); err != nil {
		f.unsaved = nil
		f.report.Set("Configsync-Reason", url.PathEscape(err.Error()))
		log.Print("rejected: ", err)
	} else {
		f.unsaved = body
		f.report.Set("Configsync-Using", etag)
		f.report.Del("Configsync-Reason")
	}
	f.isCanary = response.Header.Get("Configsync-Candidate") != ""
	if savedCopy != "" && f.unsaved != nil && !f.isCanary {
		if err := f.save(revision); err != nil {
			log.Print("save failed: ", err)
		}
	}
	return response.Header.Get("Configsync-Stale") == "", nil
}

// restore loads the saved copy. It has no ETag, so that the relay recognizes a restart.
func (f *follower) restore() error {
	content, err := os.ReadFile(savedCopy)
	if err != nil {
		return err
	}
	revision, body, _ := strings.Cut(string(content), "\n")
	if _, err := strconv.ParseUint(revision, 10, 63); err != nil {
		return errors.New("the first line is not a revision")
	}
	if err = use([]byte(body), "restored"); err == nil {
		f.report.Set("Configsync-Revision", revision)
	}
	return err
}

// save replaces the saved copy atomically, with mode 0600.
func (f *follower) save(revision string) error {
	file, err := os.CreateTemp(filepath.Dir(savedCopy), "tmp")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	if _, err := fmt.Fprintf(file, "%s\n%s", revision, f.unsaved); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if err = os.Rename(file.Name(), savedCopy); err == nil {
		f.unsaved = nil
	}
	return err
}

// send uses a new connection, so that renewed credentials take effect. The transport handles gzip.
func (f *follower) send(ctx context.Context, method string, timeout time.Duration) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, f.urls[0]+"?wait=50s", nil)
	if err != nil {
		return nil, nil, err
	}
	request.Header = f.report.Clone()
	transport := http.Transport{
		DialContext: (&net.Dialer{Timeout: 5 * time.Second}).DialContext, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{}, TLSHandshakeTimeout: 5 * time.Second, ResponseHeaderTimeout: time.Minute,
	}
	if err := addCredentials(request, transport.TLSClientConfig); err != nil {
		return nil, nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, body, err
}

func addCredentials(request *http.Request, settings *tls.Config) (err error) {
	token := []byte(os.Getenv("TOKEN"))
	if path := os.Getenv("TOKEN_FILE"); path != "" {
		if token, err = os.ReadFile(path); err != nil {
			return err
		}
	}
	if len(token) > 0 {
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	} else if user := os.Getenv("RELAY_USER"); user != "" {
		request.SetBasicAuth(user, os.Getenv("RELAY_PASSWORD"))
	}
	if path := os.Getenv("CA_FILE"); path != "" {
		pem, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		settings.RootCAs = x509.NewCertPool()
		settings.RootCAs.AppendCertsFromPEM(pem) // An empty pool fails the handshake.
	}
	if path := os.Getenv("CERT_FILE"); path != "" {
		settings.Certificates = make([]tls.Certificate, 1)
		settings.Certificates[0], err = tls.LoadX509KeyPair(path, os.Getenv("KEY_FILE"))
	}
	return err
}
