// The test service in Go. services.sh describes it.
package main

import (
	"context"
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
	_, err := fmt.Println("using", c.Version, c.ID)
	return err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	timeout, _ := time.ParseDuration(os.Getenv("TIMEOUT") + "s")
	settings, err := configsync.FollowWith(ctx, os.Args[1], configsync.Options[config]{
		Check: check, OnChange: show, SavedCopy: os.Getenv("COPY"), StartTimeout: timeout,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer settings.Close()
	show(nil, settings.Current())
	if start := time.Now(); os.Getenv("READS") != "" {
		for count := 0; count < 1e6; count++ {
			last = settings.Current()
		}
		fmt.Println("read", time.Since(start).Seconds()*1000)
	}
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if settings.Current().Version == "exit" {
			panic("fatal")
		}
	}
}
