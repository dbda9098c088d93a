// Usage: go run follow.go http://127.0.0.1:2391/config/v1/production/api/
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"
)

type Config struct {
	Version string
	Pool    struct{ Size int }
}

var config atomic.Pointer[Config] // The service calls config.Load() once per unit of work.

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	poll, _ := http.NewRequestWithContext(ctx, "GET", os.Args[1]+"?wait=60s", nil)
	poll.Header = http.Header{"Configsync-Instance": {os.Getenv("INSTANCE")}, "Configsync-Using": {""}}
	if host, _ := os.Hostname(); os.Getenv("INSTANCE") == "" {
		poll.Header.Set("Configsync-Instance", fmt.Sprint(host, ":", os.Getpid()))
	}
	for ctx.Err() == nil { // Each request reports the outcome of the previous one.
		var body []byte
		response, err := (&http.Client{Timeout: 70 * time.Second}).Do(poll)
		if err == nil {
			body, err = io.ReadAll(response.Body)
			response.Body.Close()
		}
		if err != nil || response.StatusCode >= 400 {
			log.Printf("poll failed: error=%v body=%q", err, body)
			time.Sleep(time.Second)
		} else if response.StatusCode == http.StatusOK {
			poll.Header.Set("If-None-Match", response.Header.Get("ETag"))
			var next Config
			err = json.Unmarshal(body, &next)
			if err != nil || next.Version == "" || next.Pool.Size < 1 || next.Pool.Size > 1000 {
				const reason = "version must be a string, and pool.size an integer from 1 to 1000"
				poll.Header.Set("Configsync-Reason", url.PathEscape(reason))
				log.Print("rejected: ", reason)
				continue
			}
			config.Store(&next)
			poll.Header.Set("Configsync-Using", response.Header.Get("ETag"))
			log.Printf("accepted: version %s, pool.size %d", next.Version, next.Pool.Size)
		}
	}
	(&http.Client{Timeout: 5 * time.Second}).Do(&http.Request{Method: "DELETE", URL: poll.URL, Header: poll.Header})
}
