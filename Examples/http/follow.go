// Usage: go run follow.go http://127.0.0.1:2391/config/v1/production/api/ [URL...]
// Examples/README.md lists the environment variables.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"configsync"
)

type Config struct {
	Version string
	Pool    struct{ Size int }
}

// UnmarshalJSON gives one reason for wrong types and wrong values.
func (c *Config) UnmarshalJSON(body []byte) error {
	type fields Config
	if json.Unmarshal(body, (*fields)(c)) != nil || c.Version == "" || c.Pool.Size < 1 || c.Pool.Size > 1000 {
		return configsync.Reject("version must be a string, and pool.size an integer from 1 to 1000")
	}
	return nil
}

func (c *Config) show(event string) error {
	log.Printf("%s: version %s, pool.size %d", event, c.Version, c.Pool.Size)
	return nil
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: follow URL...")
	}
	env := map[string]string{}
	for own, name := range map[string]string{
		"INSTANCE": "INSTANCE", "CA_FILE": "CACERT", "CERT_FILE": "CERT", "KEY_FILE": "KEY",
		"TOKEN": "TOKEN", "TOKEN_FILE": "TOKEN_FILE", "RELAY_USER": "USER", "RELAY_PASSWORD": "PASSWORD",
	} {
		env["CONFIGSYNC_"+name] = os.Getenv(own)
	}
	var prefix string
	for _, address := range os.Args[1:] {
		relay, path, _ := strings.Cut(address, "/config/v1/")
		env["CONFIGSYNC_RELAYS"] += relay + ","
		prefix, _ = url.PathUnescape(path)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	settings, err := configsync.FollowWith(ctx, prefix, configsync.Options[Config]{
		OnChange:     func(_, next *Config) error { return next.show("accepted") },
		SavedCopy:    os.Getenv("SAVED_COPY"),
		StartTimeout: -1,
		Getenv:       func(name string) string { return env[name] },
	})
	if ctx.Err() != nil && err != nil {
		return
	} else if err != nil {
		log.Fatal(err)
	}
	defer settings.Close()
	if settings.StartedFromCopy() {
		settings.Current().show("restored")
	} else {
		settings.Current().show("accepted")
	}
	<-ctx.Done()
}
