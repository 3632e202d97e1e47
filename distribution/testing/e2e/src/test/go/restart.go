// The Go client of RollingRestartIT. RestartClient describes the workload and the output.
//
// Usage: restart NAME ENDPOINT...
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	interval       = 20 * time.Millisecond
	requestTimeout = time.Minute
	leaseTTL       = 20 // seconds
)

var (
	name       = os.Args[1]
	background = context.Background()
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[2:], Logger: zap.NewNop()}))
	var sessions [3]*concurrency.Session
	for i := range sessions {
		sessions[i] = must(concurrency.NewSession(client, concurrency.WithTTL(leaseTTL)))
		must(client.Put(background, fmt.Sprint("leases/", name, "/", i), "", clientv3.WithLease(sessions[i].Lease())))
	}
	go func() {
		for range must(client.KeepAlive(background, sessions[0].Lease())) {
			fmt.Println("RENEWED")
		}
	}()
	go watch(client)
	go passGate(sessions[0])
	go contend(sessions[1])
	go contend(sessions[2])
	write(client)
}

func write(client *clientv3.Client) {
	for i := 0; ; i++ {
		size := []int{0, 100, 4 << 10, 40 << 10}[i%4]
		if i%64 == 63 {
			size = 1 << 20
		}
		ctx, cancel := context.WithTimeout(background, requestTimeout)
		response, err := client.Put(ctx, fmt.Sprint("data/", name, "/", size), strings.Repeat("x", size))
		cancel()
		if err != nil {
			fmt.Println("REQUEST_FAILED", err)
		} else {
			fmt.Println("WRITTEN", response.Header.Revision)
		}
		time.Sleep(interval)
	}
}

func watch(client *clientv3.Client) {
	prefix := "data/" + name + "/"
	for response := range client.Watch(background, prefix, clientv3.WithPrefix(), clientv3.WithRev(1)) {
		for _, event := range response.Events {
			if string(event.Kv.Key) == prefix+strconv.Itoa(len(event.Kv.Value)) {
				fmt.Println("EVENT", event.Kv.ModRevision)
			}
		}
	}
}

func passGate(session *concurrency.Session) {
	mutex := concurrency.NewMutex(session, "gate")
	for err := mutex.Lock(background); err != nil; err = mutex.Lock(background) {
		if status.Code(err) != codes.Unavailable {
			fmt.Println("LOCK_FAILED", err)
		}
		time.Sleep(interval)
	}
	fmt.Println("PASSED_GATE")
	unlock(mutex)
}

func contend(session *concurrency.Session) {
	for {
		mutex := concurrency.NewMutex(session, "locks/"+name)
		err := mutex.Lock(background)
		time.Sleep(5 * interval)
		if err != nil {
			fmt.Println("LOCK_FAILED", err)
			continue
		}
		fmt.Println("LOCKED")
		unlock(mutex)
	}
}

func unlock(mutex *concurrency.Mutex) {
	for err := mutex.Unlock(background); err != nil; err = mutex.Unlock(background) {
		fmt.Println("REQUEST_FAILED", err)
		time.Sleep(interval)
	}
}
