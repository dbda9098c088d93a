package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const prefix = "/production/api/"

// use applies a configuration. It must keep the previous one if the new one is invalid.
func use(config map[string]string) {
	log.Printf("%d keys, replicas: %s", len(config), config[prefix+"replicas"])
}

// follow loads all keys at one revision, and then applies each commit as a whole.
func follow(ctx context.Context, client *clientv3.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	config := map[string]string{}
	for _, item := range found.Kvs {
		config[string(item.Key)] = string(item.Value)
	}
	use(config)

	next := clientv3.WithRev(found.Header.Revision + 1)
	watched := clientv3.WithRequireLeader(ctx)
	for response := range client.Watch(watched, prefix, clientv3.WithPrefix(), next) {
		if err := response.Err(); err != nil {
			return err
		}
		for _, event := range response.Events {
			if event.Type == clientv3.EventTypeDelete {
				delete(config, string(event.Kv.Key))
			} else {
				config[string(event.Kv.Key)] = string(event.Kv.Value)
			}
		}
		use(config)
	}
	return ctx.Err()
}

func main() {
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            strings.Split(os.Getenv("CONFIGSYNC_ENDPOINTS"), ","),
		DialTimeout:          5 * time.Second,
		DialKeepAliveTime:    30 * time.Second,
		DialKeepAliveTimeout: 10 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for {
		log.Print("reloading the configuration: ", follow(context.Background(), client))
		time.Sleep(time.Second)
	}
}
