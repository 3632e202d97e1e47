// Command storage exercises a store through the storage packages of kube-apiserver: it writes objects, lists them from
// the watch cache, and watches them. Each list must reflect the latest write under another prefix, which the cache
// learns through a watch progress request. The output is identical for every conforming store.
//
//	storage http://127.0.0.1:2379 /registry
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apiserver/pkg/apis/example"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher"
	"k8s.io/apiserver/pkg/storage/cacher/metrics"
	"k8s.io/apiserver/pkg/storage/storagebackend"
	"k8s.io/apiserver/pkg/storage/storagebackend/factory"
	"k8s.io/apiserver/pkg/storage/value/encrypt/identity"
	"k8s.io/component-base/metrics/legacyregistry"
	"k8s.io/utils/clock"
)

const (
	prefix  = "/pods/"
	others  = "/others/"
	rounds  = 20
	timeout = 60 * time.Second
)

var (
	scheme = runtime.NewScheme()
	codecs = serializer.NewCodecFactory(scheme)
	pods   = schema.GroupResource{Resource: "pods"}
)

func newPod() runtime.Object  { return &example.Pod{} }
func newPods() runtime.Object { return &example.PodList{} }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// open returns a pod store behind a watch cache, as in an API server, and an uncached store for other objects.
func open(ctx context.Context, endpoint, root string) (storage.Interface, storage.Interface) {
	metav1.AddToGroupVersion(scheme, metav1.SchemeGroupVersion)
	utilruntime.Must(example.AddToScheme(scheme))
	utilruntime.Must(examplev1.AddToScheme(scheme))
	codec := codecs.LegacyCodec(examplev1.SchemeGroupVersion)
	config := storagebackend.NewDefaultConfig(root, codec)
	config.Transport.ServerList = []string{endpoint}
	config.Transformer = identity.NewEncryptCheckTransformer()
	store, _, err := factory.Create(*config.ForResource(pods), newPod, newPods, prefix)
	check(err)
	elsewhere, _, err := factory.Create(*config.ForResource(pods), newPod, newPods, others)
	check(err)
	metrics.Register()
	cache, err := cacher.NewCacherFromConfig(cacher.Config{
		Storage:             store,
		Versioner:           storage.APIObjectVersioner{},
		GroupResource:       pods,
		EventsHistoryWindow: storagebackend.DefaultEventsHistoryWindow,
		ResourcePrefix:      prefix,
		KeyFunc:             func(pod runtime.Object) (string, error) { return storage.NamespaceKeyFunc(prefix, pod) },
		GetAttrsFunc:        storage.DefaultNamespaceScopedAttr,
		NewFunc:             newPod,
		NewListFunc:         newPods,
		Codec:               codec,
		Clock:               clock.RealClock{},
	})
	check(err)
	check(cache.Wait(ctx))
	return cacher.NewCacheDelegator(cache, store), elsewhere
}

func create(ctx context.Context, store storage.Interface, prefix, name string) *example.Pod {
	pod := &example.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: name}}
	created := &example.Pod{}
	check(store.Create(ctx, prefix+"n/"+name, pod, created, 0))
	return created
}

// consistentReads returns the number of consistent lists that the cache has served, by outcome.
func consistentReads() string {
	families, err := legacyregistry.DefaultGatherer.Gather()
	check(err)
	var found []string
	for _, family := range families {
		if !strings.HasSuffix(family.GetName(), "watch_cache_consistent_read_total") {
			continue
		}
		for _, metric := range family.GetMetric() {
			labels := ""
			for _, label := range metric.GetLabel() {
				if label.GetName() == "success" || label.GetName() == "fallback" {
					labels += " " + label.GetName() + "=" + label.GetValue()
				}
			}
			found = append(found, fmt.Sprintf("%v%s", metric.GetCounter().GetValue(), labels))
		}
	}
	return strings.Join(found, ", ")
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cached, elsewhere := open(ctx, os.Args[1], os.Args[2])

	first := create(ctx, cached, prefix, "first")
	everything := storage.ListOptions{Predicate: storage.Everything, Recursive: true}
	since := everything
	since.ResourceVersion = first.ResourceVersion
	events, err := cached.Watch(ctx, prefix, since)
	check(err)

	// The cache receives no event for the second write, but must not respond before it has reached that revision.
	for i := 0; i < rounds; i++ {
		name := fmt.Sprintf("pod-%02d", i)
		create(ctx, cached, prefix, name)
		create(ctx, elsewhere, others, name)
		list := &example.PodList{}
		check(cached.GetList(ctx, prefix, everything, list))
		if len(list.Items) != i+2 {
			log.Fatalf("a list behind write %d has %d pods", i, len(list.Items))
		}
	}
	fmt.Println("consistent lists from the cache:", consistentReads())

	removed := &example.Pod{}
	check(cached.Delete(ctx, prefix+"n/first", removed, nil, storage.ValidateAllObjectFunc, nil, storage.DeleteOptions{}))
	for i := 0; i <= rounds; i++ {
		event := <-events.ResultChan()
		object := event.Object
		if shared, ok := object.(runtime.CacheableObject); ok {
			object = shared.GetObject()
		}
		pod, ok := object.(*example.Pod)
		if !ok {
			log.Fatalf("the watch ended with %v %v", event.Type, event.Object)
		}
		fmt.Println(event.Type, pod.Name)
	}
}
