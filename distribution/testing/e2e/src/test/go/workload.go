// The clients of DifferentialFaultIT, for one fault. They use etcd's Go client with mutual TLS and authentication.
//
// The program prints "ready" once the load is running, and then reads commands from standard input:
//
//	probe URL...  prints "recovered" once writes and leases work through each of these members
//	abandon A B   gives up writes on member A until member B has overwritten them, and prints "recovered"
//	delete        deletes the keys that -keys created, and compacts
//
// At the end of the input it stops the load, prints what the clients observed as lines of tab-separated fields, and
// exits:
//
//	read    KEY CLIENT CALL RETURN OUTCOME OBSERVED
//	final   KEY CLIENT CALL RETURN OUTCOME OBSERVED    a read after the load
//	write   KEY CLIENT CALL RETURN OUTCOME OBSERVED VALUE
//	swap    KEY CLIENT CALL RETURN OUTCOME OBSERVED VALUE EXPECTED
//	failed  CODE MESSAGE    a request failed
//	ended   MESSAGE         a watch ended
//	lost    MESSAGE         a lease was lost
//	unsafe  MESSAGE         a guarantee of watches, leases or cancellation was violated
//
// Times are in nanoseconds. OUTCOME is "written", "observed" or "unknown". An empty value is an absent key.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	clientsPerMember = 4
	requestInterval  = 20 * time.Millisecond
	requestTimeout   = 10 * time.Second // Above the servers' 7 s, so that their status codes are seen.
	probeTimeout     = 2 * time.Second
	abandonTimeout   = 300 * time.Millisecond
	hangTimeout      = time.Minute
	sessionTTL       = 5 // seconds
	probeTTL         = 2 // seconds; the servers' minimum
	keysPerTxn       = 128
)

var (
	endpoints    = flag.String("endpoints", "", "comma-separated client URLs")
	certificates = flag.String("certificates", "", "directory with the certificates root, app and client, and their keys")
	ca           = flag.String("ca", "", "certificate of the certificate authority")
	prefix       = flag.String("prefix", "", "unused key prefix")
	bulkKeys     = flag.Int("keys", 0, "number of keys to create for the delete command")
	seed         = flag.Uint64("seed", 0, "seed of the requests")

	background = context.Background()
	startTime  = time.Now()
)

// The key ranges that are watched. Each watch ends with the key "end" in its range.
const registers, idle, bulk = "registers/", "idle/", "bulk/"

type workload struct {
	clients []*clientv3.Client
	members map[string]*clientv3.Client // Each is connected to one member only.
	watches sync.WaitGroup

	mutex        sync.Mutex
	observations []string
	writes       map[int64]string // The acknowledged values of registers, by revision.
}

func main() {
	flag.Parse()
	w := &workload{members: map[string]*clientv3.Client{}, writes: map[int64]string{}}
	urls := strings.Split(*endpoints, ",")
	for _, url := range urls {
		w.members[url] = connect(url, "root")
	}
	createBulkKeys(w.members[urls[0]])

	// Every member has the same streams, so that it does not matter which one fails.
	var checks []func()
	for _, url := range urls {
		for i := range clientsPerMember {
			client := connect(url, []string{"client", "app", "app", "app"}[i])
			for _, keys := range []string{registers, idle, idle, idle} {
				checks = append(checks, w.watch(client, keys))
			}
			if i == 1 {
				checks = append(checks, w.watch(client, bulk))
			}
			w.clients = append(w.clients, client)
		}
	}
	for i, client := range w.clients {
		checks = append(checks, w.holdLease(client, fmt.Sprint(*prefix, "session/", i)))
		client.SetEndpoints(urls...)
	}

	running, stop := context.WithCancel(background)
	var load sync.WaitGroup
	load.Go(func() { w.sendRequests(running) })
	fmt.Println("ready")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if command := strings.Fields(input.Text()); command[0] == "probe" {
			load.Go(func() { w.probe(running, command[1:]) })
		} else if command[0] == "abandon" {
			checks = append(checks, w.abandonWrites(w.members[command[1]], w.members[command[2]]))
		} else {
			deleteAndCompact(w.members[urls[0]])
		}
	}
	stop()
	load.Wait()

	w.finish(urls)
	for _, check := range checks {
		check()
	}
	w.mutex.Lock()
	fmt.Println(strings.Join(w.observations, "\n"))
}

// connect authenticates by certificate, as kube-apiserver does, or by password if the certificate names no user.
func connect(url, certificate string) *clientv3.Client {
	config := clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()}
	name := *certificates + "/" + certificate
	if certificate == "client" {
		config.Username, config.Password = "app", "secret"
	}
	config.TLS = must(transport.TLSInfo{CertFile: name + ".pem", KeyFile: name + ".key", TrustedCAFile: *ca}.ClientConfig())
	return retry(func(context.Context) (*clientv3.Client, error) { return clientv3.New(config) })
}

func (w *workload) report(fields ...any) {
	line := fmt.Sprintf(strings.Repeat("\t%v", len(fields))[1:], fields...)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.observations = append(w.observations, strings.ReplaceAll(line, "\n", " "))
}

// sendRequests sends at a fixed rate, without waiting for responses, so that both servers get the same load. Each
// register gets one request from each client, which bounds the search of the linearizability checker.
func (w *workload) sendRequests(running context.Context) {
	var requests sync.WaitGroup
	defer requests.Wait()
	random := rand.New(rand.NewPCG(*seed, 0))
	ticks := time.Tick(requestInterval)
	for register := 0; running.Err() == nil; register++ {
		key, latest := fmt.Sprint(*prefix, registers, register), ""
		for client := range w.clients {
			<-ticks
			kind := []string{"read", "write", "swap"}[random.IntN(3)]
			value, expected := fmt.Sprint(register, ".", client), latest
			requests.Go(func() { w.request(client, kind, key, value, expected) })
			if kind != "read" {
				latest = value
			}
		}
	}
}

func (w *workload) request(client int, kind, key, value, expected string) {
	ctx, cancel := context.WithTimeout(background, requestTimeout)
	defer cancel()
	if client%2 == 0 {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	operation := clientv3.OpGet(key)
	if kind == "write" {
		operation = clientv3.OpPut(key, value)
	} else if kind == "swap" {
		condition := clientv3.Compare(clientv3.Value(key), "=", expected)
		if expected == "" {
			condition = clientv3.Compare(clientv3.Version(key), "=", 0)
		}
		operation = clientv3.OpTxn([]clientv3.Cmp{condition}, []clientv3.Op{clientv3.OpPut(key, value)}, []clientv3.Op{operation})
	}

	call := now()
	response, err := w.clients[client].Do(ctx, operation)
	end, outcome, observed := now(), "observed", ""
	switch {
	case err != nil:
		outcome = "unknown"
		code, message := describe(err)
		w.report("failed", code, message)
	case kind == "read":
		observed = valueOf(response.Get())
	case kind == "write":
		outcome = w.acknowledge(response.Put().Header.Revision, value)
	case response.Txn().Succeeded:
		outcome = w.acknowledge(response.Txn().Header.Revision, value)
	default:
		observed = valueOf((*clientv3.GetResponse)(response.Txn().Responses[0].GetResponseRange()))
	}
	w.report(kind, key, client, call, end, outcome, observed, value, expected)
}

// acknowledge records a write for the check of the watches, and returns its outcome.
func (w *workload) acknowledge(revision int64, value string) string {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.writes[revision] = value
	return "written"
}

// describe recovers the gRPC status of an error that the client has translated.
func describe(err error) (codes.Code, string) {
	if serverError, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return serverError.Code(), err.Error()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return codes.DeadlineExceeded, "no response"
	}
	// The details of transport errors contain port numbers.
	message, _, _ := strings.Cut(status.Convert(err).Message(), " tcp ")
	return status.Code(err), message
}

// watch opens a watch that requires a leader, on its own stream, and returns a function that checks its events.
func (w *workload) watch(client *clientv3.Client, keys string) (check func()) {
	responses := retry(func(context.Context) (clientv3.WatchChan, error) {
		responses := clientv3.NewWatcher(client).Watch(
			clientv3.WithRequireLeader(background), *prefix+keys, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		created := <-responses
		return responses, created.Err()
	})
	values := map[int64]string{}
	var last int64
	deletes, complete := 0, false
	w.watches.Go(func() {
		var cause error
		for response := range responses {
			cause = response.Err()
			previous := last
			for _, event := range response.Events {
				if event.Kv.ModRevision <= previous || event.Kv.ModRevision < last {
					w.report("unsafe", fmt.Sprint("a watch received revision ", event.Kv.ModRevision, " after ", last))
				}
				last = event.Kv.ModRevision
				values[last] = string(event.Kv.Value)
				if event.Type == clientv3.EventTypeDelete {
					deletes++
				}
				if complete = string(event.Kv.Key) == *prefix+keys+"end"; complete {
					return
				}
			}
		}
		w.report("ended", cause)
	})
	return func() {
		if keys == bulk && complete && deletes != *bulkKeys {
			w.report("unsafe", fmt.Sprint("a watch received ", deletes, " of ", *bulkKeys, " deletions"))
		}
		for revision, value := range w.writes {
			if keys == registers && revision <= last && values[revision] != value {
				w.report("unsafe", fmt.Sprint("a watch missed revision ", revision))
			}
		}
	}
}

// holdLease keeps a lease alive as a lock holder does, and returns a function that reports its loss.
func (w *workload) holdLease(client *clientv3.Client, key string) (check func()) {
	var renewals <-chan *clientv3.LeaseKeepAliveResponse
	retry(func(ctx context.Context) (*clientv3.PutResponse, error) {
		lease, err := client.Grant(ctx, sessionTTL)
		if err != nil {
			return nil, err
		}
		renewals = must(client.KeepAlive(background, lease.ID))
		<-renewals // The stream is now open.
		return client.Put(ctx, key, "held", clientv3.WithLease(lease.ID))
	})
	givenUp := make(chan struct{})
	go func() {
		for range renewals {
		}
		close(givenUp)
	}()
	return func() {
		value := valueOf(retry(func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key) }))
		select {
		case <-givenUp:
			w.report("lost", "not renewed in time")
		default:
			if value == "" {
				w.report("lost", "expired during keep-alive")
			}
		}
	}
}

// abandonWrites gives up writes on an isolated member until the others have a leader, and then writes a newer value
// there. It returns a function that checks that no abandoned write was sent again.
func (w *workload) abandonWrites(isolated, other *clientv3.Client) (check func()) {
	key := *prefix + "abandoned"
	putOld := func(ctx context.Context) error { return errorOf(isolated.Put(ctx, key, "old")) }
	electing, elected := context.WithTimeout(background, hangTimeout)
	defer elected()
	for electing.Err() == nil {
		// Concurrently, because a write that was forwarded to the isolated member can take seconds to fail.
		go func() {
			if errorOf(other.Put(electing, key, "new")) == nil {
				elected()
			}
		}()
		if withTimeout(background, abandonTimeout, putOld) == nil {
			w.report("unsafe", "an isolated member acknowledged a write")
		}
		time.Sleep(requestInterval)
	}
	fmt.Println("recovered")
	return func() {
		if valueOf(retry(func(ctx context.Context) (*clientv3.GetResponse, error) { return isolated.Get(ctx, key) })) != "new" {
			w.report("unsafe", "an abandoned write replaced a newer value")
		}
	}
}

// probe prints "recovered" once a lease has gone through its life cycle on each of the members.
func (w *workload) probe(running context.Context, urls []string) {
	var probes sync.WaitGroup
	for _, url := range urls {
		probes.Go(func() {
			for running.Err() == nil && !w.leasesWork(running, w.members[url], *prefix+"probe/"+url) {
				time.Sleep(requestInterval)
			}
		})
	}
	probes.Wait()
	if running.Err() == nil {
		fmt.Println("recovered")
	}
}

// leasesWork returns whether a new lease can be renewed, a revoked one cannot, and an abandoned one expires.
func (w *workload) leasesWork(running context.Context, client *clientv3.Client, key string) bool {
	var abandoned, revoked *clientv3.LeaseGrantResponse
	steps := []func(context.Context) error{
		func(ctx context.Context) (err error) { revoked, err = client.Grant(ctx, 60); return err },
		func(ctx context.Context) error { return errorOf(client.KeepAliveOnce(ctx, revoked.ID)) },
		func(ctx context.Context) (err error) { abandoned, err = client.Grant(ctx, probeTTL); return err },
		func(ctx context.Context) error {
			return errorOf(client.Put(ctx, key, "held", clientv3.WithLease(abandoned.ID)))
		},
		func(ctx context.Context) error { return errorOf(client.Revoke(ctx, revoked.ID)) },
		func(ctx context.Context) error {
			if errorOf(client.KeepAliveOnce(ctx, revoked.ID)) == nil {
				w.report("unsafe", "a revoked lease was renewed")
			}
			return nil
		},
	}
	for _, step := range steps {
		if withTimeout(running, probeTimeout, step) != nil {
			return false
		}
	}
	for expired := false; !expired && running.Err() == nil; time.Sleep(5 * requestInterval) {
		_ = withTimeout(running, probeTimeout, func(ctx context.Context) error {
			response, err := client.Get(ctx, key)
			expired = err == nil && response.Count == 0
			return err
		})
	}
	return true
}

func createBulkKeys(client *clientv3.Client) {
	var transactions sync.WaitGroup
	slots := make(chan struct{}, 8)
	for first := 0; first < *bulkKeys; first += keysPerTxn {
		var puts []clientv3.Op
		for i := first; i < min(first+keysPerTxn, *bulkKeys); i++ {
			puts = append(puts, clientv3.OpPut(fmt.Sprint(*prefix, bulk, i), "value"))
		}
		slots <- struct{}{}
		transactions.Go(func() {
			retry(func(ctx context.Context) (*clientv3.TxnResponse, error) {
				return client.Txn(ctx).Then(puts...).Commit()
			})
			<-slots
		})
	}
	transactions.Wait()
}

// deleteAndCompact compacts beyond the deletion, so that its events are no longer in the store.
func deleteAndCompact(client *clientv3.Client) {
	retry(func(ctx context.Context) (*clientv3.DeleteResponse, error) {
		return client.Delete(ctx, *prefix+bulk, clientv3.WithPrefix())
	})
	retry(func(ctx context.Context) (*clientv3.CompactResponse, error) {
		put, err := client.Put(ctx, *prefix+"compaction", "")
		if err != nil {
			return nil, err
		}
		return client.Compact(ctx, put.Header.Revision)
	})
}

// finish reads all registers from each member, and waits until the remaining watches have caught up.
func (w *workload) finish(urls []string) {
	var client *clientv3.Client
	for i, url := range urls {
		client = connect(url, "root")
		call := now()
		response := retry(func(ctx context.Context) (*clientv3.GetResponse, error) {
			return client.Get(ctx, *prefix+registers, clientv3.WithPrefix())
		})
		end, values := now(), map[string]string{}
		for _, value := range w.writes {
			register, _, _ := strings.Cut(value, ".")
			values[*prefix+registers+register] = ""
		}
		for _, kv := range response.Kvs {
			values[string(kv.Key)] = string(kv.Value)
		}
		for key, value := range values {
			w.report("final", key, len(w.clients)+i, call, end, "observed", value)
		}
	}
	for _, keys := range []string{registers, idle, bulk} {
		retry(func(ctx context.Context) (*clientv3.PutResponse, error) {
			return client.Put(ctx, *prefix+keys+"end", "")
		})
	}
	defer time.AfterFunc(hangTimeout, func() { log.Fatal("a watch has neither ended nor caught up") }).Stop()
	w.watches.Wait()
}

// retry repeats a request that is not part of the measurement until it succeeds.
func retry[T any](request func(context.Context) (T, error)) (result T) {
	for deadline := time.Now().Add(hangTimeout); ; time.Sleep(requestInterval) {
		err := withTimeout(background, requestTimeout, func(ctx context.Context) (err error) {
			result, err = request(ctx)
			return err
		})
		if err == nil || time.Now().After(deadline) {
			return must(result, err)
		}
	}
}

func withTimeout(parent context.Context, timeout time.Duration, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(parent, timeout)
	defer cancel()
	return request(ctx)
}

func now() int64 { return int64(time.Since(startTime)) }

func valueOf(response *clientv3.GetResponse) string {
	if len(response.Kvs) == 0 {
		return ""
	}
	return string(response.Kvs[0].Value)
}

func errorOf[T any](_ T, err error) error { return err }

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}
