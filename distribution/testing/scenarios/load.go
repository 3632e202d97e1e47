// The client load of the scenarios. Writes new keys at a fixed rate, and opens new connections to the first endpoint,
// until it is killed. Prints one line per event, which begins with the time in milliseconds:
//
//	TIME acknowledged KEY REVISION
//	TIME failed KEY ERROR
//	TIME unreachable ERROR
//
// Usage: load [-cacert FILE] [-password PASSWORD] ENDPOINT...
package main

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"log"
	"net"
	"net/url"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	writeInterval   = 50 * time.Millisecond
	connectInterval = 200 * time.Millisecond
	timeout         = 10 * time.Second
)

func main() {
	ca := flag.String("cacert", "", "enables TLS")
	password := flag.String("password", "", "of the user root")
	flag.Parse()
	config := clientv3.Config{Endpoints: flag.Args(), Logger: zap.NewNop(), DialTimeout: time.Minute,
		DialKeepAliveTime: timeout, DialKeepAliveTimeout: timeout}
	if *ca != "" {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: *ca}.ClientConfig())
		config.TLS.ServerName = must(url.Parse(flag.Arg(0))).Hostname()
	}
	if *password != "" {
		config.Username, config.Password = "root", *password
	}
	client := must(clientv3.New(config))

	// Neither loop waits for a response, so one slow request is not taken for an outage.
	go func() {
		for range time.Tick(connectInterval) {
			go connect(must(url.Parse(flag.Arg(0))).Host, config.TLS)
		}
	}()
	for tick := range time.Tick(writeInterval) {
		go write(client, fmt.Sprint("load/", tick.UnixNano()))
	}
}

func write(client *clientv3.Client, key string) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if response, err := client.Put(ctx, key, strings.Repeat("v", 256)); err != nil {
		report("failed", key, err)
	} else {
		report("acknowledged", key, response.Header.Revision)
	}
}

// connect reports only a failure of TCP, which does not depend on the speed of the member.
func connect(address string, config *tls.Config) {
	connection, err := net.DialTimeout("tcp", address, timeout)
	if err != nil {
		report("unreachable", err)
		return
	}
	defer connection.Close()
	if config != nil {
		_ = connection.SetDeadline(time.Now().Add(timeout))
		_ = tls.Client(connection, config).Handshake()
	}
}

func report(fields ...any) {
	fmt.Println(append([]any{time.Now().UnixMilli()}, fields...)...)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
