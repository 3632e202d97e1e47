package soak

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

const namespace = "soak"

// A resource is a kind of Kubernetes object.
type resource struct{ group, name string }

var (
	configMaps = resource{"/api/v1", "configmaps"}
	leases     = resource{"/apis/coordination.k8s.io/v1", "leases"}
	events     = resource{"/api/v1", "events"} // not cached by the API server, so a watch goes to the store
)

func (r resource) keyPrefix() string { return "/registry/" + r.name + "/" + namespace + "/" }

// An object has the fields of Kubernetes objects that the test uses.
type object struct {
	Metadata struct {
		Name            string            `json:"name"`
		ResourceVersion int64             `json:"resourceVersion,string,omitempty"`
		Annotations     map[string]string `json:"annotations,omitempty"`
	} `json:"metadata"`
	InvolvedObject map[string]string `json:"involvedObject,omitempty"`
	Message        string            `json:"message,omitempty"` // of the status that ends a watch
}

// An apiServer is a kube-apiserver process.
type apiServer struct {
	*process.Process
	*network
	Options
	url             string
	duplicateCaches int // A resource can have more than one watch cache.
}

func startAPIServer(options Options, n *network, endpoints []string) *apiServer {
	address := netip.MustParseAddrPort(cluster.FreeAddress(n.host))
	certFile, keyFile := n.certificate.CertFile, n.certificate.KeyFile
	command := exec.Command(options.KubeAPIServer,
		"--etcd-servers="+strings.Join(endpoints, ","),
		"--etcd-cafile="+certFile, "--etcd-certfile="+certFile, "--etcd-keyfile="+keyFile,
		fmt.Sprint("--etcd-compaction-interval=", options.KillInterval), fmt.Sprint("--event-ttl=", options.eventTTL()),
		"--bind-address="+n.host, "--advertise-address="+n.host, fmt.Sprint("--secure-port=", address.Port()),
		"--tls-cert-file="+certFile, "--tls-private-key-file="+keyFile, "--client-ca-file="+certFile,
		"--service-account-issuer=https://localhost", "--service-account-key-file="+certFile,
		"--service-account-signing-key-file="+keyFile,
		"--vmodule=cache_watcher=1", // logs when the API server ends the watch of a slow client
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24")
	a := &apiServer{network: n, Options: options, url: "https://" + address.String()}
	a.Process = process.Start(command, a.path("kube-apiserver.log"), nil)
	a.get(a.url + "/readyz")
	must.Get(a.send(background, "POST", a.url+"/api/v1/namespaces", []byte(`{"metadata":{"name":"`+namespace+`"}}`)))
	_, a.duplicateCaches = a.cacheInitializations()
	return a
}

func (a *apiServer) urlOf(r resource) string {
	return a.url + r.group + "/namespaces/" + namespace + "/" + r.name
}

// cacheInitializations returns the number of resources with a watch cache, and that of the initializations beyond one
// for each. A cache is initialized again if its watch on the store fails.
func (a *apiServer) cacheInitializations() (resources, repeated int) {
	const name = "apiserver_watch_cache_initializations_total{"
	metrics := string(a.get(a.url + "/metrics"))
	total, _ := process.Sum(metrics, name)
	resources = strings.Count(metrics, name)
	return resources, int(total) - resources
}

var endedWatchPattern = regexp.MustCompile(`.*(watch chan error|Terminating all watchers|watch ended with error).*`)

// checkOwnWatches checks the API server's watches on the store, as far as its metrics and its log show them.
func (a *apiServer) checkOwnWatches() {
	resources, repeated := a.cacheInitializations()
	cacheWatches.notef("watch caches of %d resources, %d initialized again", resources, repeated-a.duplicateCaches)
	if resources == 0 || repeated != a.duplicateCaches {
		cacheWatches.failf("%s", cacheWatches.evidence)
	}
	for _, line := range endedWatchPattern.FindAll(must.Get(os.ReadFile(a.path("kube-apiserver.log"))), -1) {
		cacheWatches.failf("%s", line)
	}
}

var errWatchEnded = errors.New("the watch ended")

// A kubeWatch is one watch request for a resource, which is never resumed.
type kubeWatch struct {
	resource
	mutex    sync.Mutex
	received []change // without checksums and write IDs
	err      error    // why it has ended
}

// watch starts to watch a resource that has no objects yet.
func (a *apiServer) watch(r resource) *kubeWatch {
	var list object
	must.Succeed(json.Unmarshal(a.get(a.urlOf(r)), &list))
	response := must.Get(a.http.Get(fmt.Sprintf("%s?watch=1&resourceVersion=%d&timeoutSeconds=%.0f",
		a.urlOf(r), list.Metadata.ResourceVersion, (a.Duration + time.Hour).Seconds())))
	w := &kubeWatch{resource: r}
	go func() {
		defer response.Body.Close()
		decoder := json.NewDecoder(response.Body)
		for w.receive(decoder) {
		}
	}()
	return w
}

// receive records the next event, and reports whether the watch continues.
func (w *kubeWatch) receive(decoder *json.Decoder) bool {
	var event struct {
		Type   string
		Object object
	}
	err := decoder.Decode(&event)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if metadata := event.Object.Metadata; metadata.Name == "" {
		w.err = fmt.Errorf("%s: %w at %s: %v", w.name, errWatchEnded, time.Now().Format(time.TimeOnly),
			cmp.Or(event.Object.Message, fmt.Sprint(err)))
	} else {
		w.received = append(w.received,
			change{key: w.keyPrefix() + metadata.Name, revision: metadata.ResourceVersion, deleted: event.Type == "DELETED"})
	}
	return w.err == nil
}

// compareWith checks that the watch has received exactly the changes of its resource, in order.
func (w *kubeWatch) compareWith(revisions []revision) error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.err != nil {
		return w.err
	}
	rest := w.received
	for _, r := range revisions {
		for _, c := range r.changes {
			if !strings.HasPrefix(c.key, w.keyPrefix()) {
				continue
			}
			if len(rest) == 0 || rest[0] != (change{key: c.key, revision: c.revision, deleted: c.deleted}) {
				return fmt.Errorf("expected %+v, but got %+v", c, rest[:min(1, len(rest))])
			}
			rest = rest[1:]
		}
	}
	if len(rest) > 0 {
		return fmt.Errorf("got %+v, which is not in the history", rest[0])
	}
	return nil
}

// checkKubeWatches must be called when the objects no longer change.
func checkKubeWatches(watches []*kubeWatch, h *history) {
	kubeWatches.require(retry(func(context.Context) error {
		var counts []string
		for _, w := range watches {
			if err := w.compareWith(h.snapshot()); errors.Is(err, errWatchEnded) {
				kubeWatches.require(err)
			} else if err != nil {
				return err
			}
			counts = append(counts, fmt.Sprintf("%d of %s", len(w.received), w.name))
		}
		kubeWatches.notef("changes: %s", strings.Join(counts, ", "))
		return nil
	}))
}
