// The test service in Go. services.sh describes it.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"configsync"
)

type config struct {
	Version, Password string
	ID                any
}

var last *config

func check(c *config) error {
	switch c.Version {
	case "raise":
		panic(c.Password)
	case "reject":
		return configsync.Reject("version is not supported")
	}
	return nil
}

func show(_, c *config) error {
	if _, err := os.Stat(os.Getenv("FAILED")); err != nil && c.Version == "flaky" {
		if err := os.WriteFile(os.Getenv("FAILED"), nil, 0o600); err != nil {
			panic(err)
		}
		return errors.New("no connection")
	}
	_, err := fmt.Println("using", c.Version, c.ID)
	return err
}

func statusLine(status configsync.Status) string {
	commit, contact, rejection := "-", "-", "-"
	if status.Commit != "" {
		commit = status.Commit
	}
	if !status.LastContact.IsZero() {
		contact = fmt.Sprint(status.LastContact.Unix())
	}
	if last := status.LastRejection; !last.Time.IsZero() {
		rejection = fmt.Sprint(last.Revision, last.Time.Unix(), " ", last.Reason)
	}
	return fmt.Sprintf("%d %s %s %t %s", status.Revision, commit, contact, status.IsCanary, rejection)
}

// useDouble publishes a value that the hook accepts, and one that it rejects.
func useDouble() {
	double := configsync.Fake(config{Version: "v1", ID: 1}, show)
	for _, version := range []string{"v2", "flaky"} {
		fmt.Println("current", double.Current().Version)
		if double.Publish(config{Version: version, ID: 1}) != nil {
			fmt.Println("rejected")
		}
	}
	fmt.Println("current", double.Current().Version)
}

func main() {
	if os.Args[1] == "fake" {
		useDouble()
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	timeout, _ := time.ParseDuration(os.Getenv("TIMEOUT") + "s")
	if prefix := os.Getenv("OTHER_PREFIX"); prefix != "" {
		other, err := configsync.FollowWith(ctx, prefix, configsync.Options[config]{})
		if err != nil {
			log.Fatal(err)
		}
		defer other.Close()
	}
	settings, err := configsync.FollowWith(ctx, os.Args[1], configsync.Options[config]{
		Check: check, OnChange: show, SavedCopy: os.Getenv("COPY"), StartTimeout: timeout,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer settings.Close()
	show(nil, settings.Current())
	if os.Getenv("CONFIGSYNC_ONCE") != "" {
		time.Sleep(time.Second)
		return
	}
	if start := time.Now(); os.Getenv("READS") != "" {
		for count := 0; count < 1e6; count++ {
			last = settings.Current()
		}
		fmt.Println("read", time.Since(start).Seconds()*1000)
	}
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if version := settings.Current().Version; version == "crash" || version == "exit" {
			panic("fatal")
		}
		if path := os.Getenv("STATUS"); path != "" {
			if err := os.WriteFile(path, []byte(statusLine(settings.Status())), 0o600); err != nil {
				panic(err)
			}
		}
	}
}
