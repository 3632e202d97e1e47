// The Go client of ClientEventsIT. EchoClients describes what it does.
//
// Usage: echo ENDPOINT...
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const key = "app/source"

var background = context.Background()

func retry[T any](call func(context.Context) (T, error)) T {
	for {
		ctx, cancel := context.WithTimeout(background, 15*time.Second)
		result, err := call(ctx)
		cancel()
		if err == nil {
			return result
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func main() {
	client, err := clientv3.New(clientv3.Config{
		Endpoints: os.Args[1:], Username: "app", Password: "secret", DialTimeout: time.Minute, Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for range client.Watch(background, "other/source") {
		}
	}()
	for reads := 1; ; reads++ {
		read := retry(func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key) })
		echo(client, read.Kvs[0], reads)
		var ended error
		for response := range client.Watch(background, key, clientv3.WithRev(read.Header.Revision+1)) {
			ended = response.Err()
			for _, event := range response.Events {
				echo(client, event.Kv, reads)
			}
		}
		if !errors.Is(ended, rpctypes.ErrCompacted) {
			log.Fatal("the watch has ended: ", ended)
		}
	}
}

func echo(client *clientv3.Client, source *mvccpb.KeyValue, reads int) {
	retry(func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return client.Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(key), "=", source.ModRevision)).
			Then(clientv3.OpPut("app/echo/go", fmt.Sprintf("%s %d", source.Value, reads))).
			Commit()
	})
}
