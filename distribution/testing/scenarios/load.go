// The client load of the scenarios. Writes new keys at a fixed rate, and opens new connections to the first endpoint,
// until it is killed. Prints one line per event, which begins with the time in milliseconds:
//
//	TIME acknowledged KEY REVISION CHECKSUM
//	TIME failed KEY ERROR
//	TIME unreachable ERROR
//
// With -list, it instead prints KEY REVISION CHECKSUM for each key that is stored, and exits.
//
// Usage: load [FLAG...] ENDPOINT...
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"flag"
	"fmt"
	"hash/crc32"
	"log"
	"net"
	"net/url"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	writeInterval = 50 * time.Millisecond
	largeInterval = 10
	pageSize      = 200
	timeout       = 10 * time.Second
)

func main() {
	ca := flag.String("cacert", "", "enables TLS")
	password := flag.String("password", "", "of the user root")
	cert := flag.String("cert", "", "the client certificate")
	key := flag.String("key", "", "its key")
	large := flag.Int("large", 256, "the size of every tenth value, in bytes")
	connectInterval := flag.Duration("connect-interval", 200*time.Millisecond, "0 opens no extra connections")
	list := flag.Bool("list", false, "prints the stored keys")
	flag.Parse()
	config := clientv3.Config{Endpoints: flag.Args(), Logger: zap.NewNop(), DialTimeout: time.Minute,
		DialKeepAliveTime: timeout, DialKeepAliveTimeout: timeout}
	if *ca != "" {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: *ca, CertFile: *cert, KeyFile: *key}.ClientConfig())
		config.TLS.ServerName = must(url.Parse(flag.Arg(0))).Hostname()
	}
	if *password != "" {
		config.Username, config.Password = "root", *password
	}
	client := must(clientv3.New(config))
	if *list {
		listKeys(client)
		return
	}

	// Neither loop waits for a response, so one slow request is not taken for an outage.
	go func() {
		for range time.Tick(*connectInterval) {
			go connect(must(url.Parse(flag.Arg(0))).Host, config.TLS)
		}
	}()
	count := 0
	for tick := range time.Tick(writeInterval) {
		size := 256
		if count++; count%largeInterval == 0 {
			size = *large
		}
		go write(client, fmt.Sprint("load/", tick.UnixNano()), size)
	}
}

func listKeys(client *clientv3.Client) {
	for from, more := "load/", true; more; {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		page := must(client.Get(ctx, from, clientv3.WithRange("load0"), clientv3.WithLimit(pageSize)))
		cancel()
		for _, kv := range page.Kvs {
			fmt.Println(string(kv.Key), kv.ModRevision, crc32.ChecksumIEEE(kv.Value))
			from = string(kv.Key) + "\x00"
		}
		more = page.More
	}
}

func write(client *clientv3.Client, key string, size int) {
	value := make([]byte, size)
	must(rand.Read(value))
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if response, err := client.Put(ctx, key, string(value)); err != nil {
		report("failed", key, err)
	} else {
		report("acknowledged", key, response.Header.Revision, crc32.ChecksumIEEE(value))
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
