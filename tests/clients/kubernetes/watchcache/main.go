// Command watchcache does what an API server of Kubernetes does with its storage, with the API server's own packages:
// one watch cache in front of the etcd members that its arguments name, many watchers of it, and writers.
//
//	watchcache WATCHERS OBJECTS URL...
//
// It prints "a third" when so much is written, and at the end what happened, or fails at the first event that is lost,
// repeated or out of order.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/apiserver/pkg/apis/example"
	"k8s.io/apiserver/pkg/apis/example/install"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher"
	"k8s.io/apiserver/pkg/storage/storagebackend"
	"k8s.io/apiserver/pkg/storage/storagebackend/factory"
	"k8s.io/utils/clock"
)

const (
	resourcePrefix = "/pods/"
	namespace      = "default"
	writers        = 20
	// patience is for a machine that is busy with other things.
	patience   = 10 * time.Minute
	retryPause = 100 * time.Millisecond
)

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: watchcache WATCHERS OBJECTS URL...")
	}
	watchers, _ := strconv.Atoi(os.Args[1])
	objects, _ := strconv.Atoi(os.Args[2])
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	store, err := open(ctx, os.Args[3:])
	if err != nil {
		log.Fatal(err)
	}
	if err := run(ctx, store, watchers, objects); err != nil {
		log.Fatal(err)
	}
}

// open is the storage of one resource as an API server sets it up.
func open(ctx context.Context, members []string) (storage.Interface, error) {
	scheme := runtime.NewScheme()
	install.Install(scheme)
	codec := serializer.NewCodecFactory(scheme).LegacyCodec(examplev1.SchemeGroupVersion)
	config := storagebackend.NewDefaultConfig("/registry", codec)
	config.Transport.ServerList = members
	resource := schema.GroupResource{Resource: "pods"}
	newPod := func() runtime.Object { return &example.Pod{} }
	newList := func() runtime.Object { return &example.PodList{} }
	direct, _, err := factory.Create(*config.ForResource(resource), newPod, newList, nameOf, resourcePrefix)
	if err != nil {
		return nil, err
	}
	cache, err := cacher.NewCacherFromConfig(cacher.Config{
		Storage:             direct,
		Versioner:           storage.APIObjectVersioner{},
		GroupResource:       resource,
		EventsHistoryWindow: config.EventsHistoryWindow,
		ResourcePrefix:      resourcePrefix,
		KeyFunc:             func(object runtime.Object) (string, error) { return keyOf(object.(*example.Pod).Name), nil },
		GetAttrsFunc:        storage.DefaultNamespaceScopedAttr,
		NewFunc:             newPod,
		NewListFunc:         newList,
		Codec:               codec,
		Clock:               clock.RealClock{},
	})
	if err != nil {
		return nil, err
	}
	return cacher.NewCacheDelegator(cache, direct), cache.Wait(ctx)
}

func run(ctx context.Context, store storage.Interface, watchers, objects int) error {
	start, err := list(ctx, store)
	if err != nil {
		return err
	}
	var reopened, repeated atomic.Int64
	failures := make(chan error, watchers+writers)
	var watching, writing sync.WaitGroup
	for range watchers {
		w, err := openWatch(ctx, store, start.ResourceVersion)
		if err != nil {
			return err
		}
		watching.Go(func() { failures <- follow(ctx, store, w, start.ResourceVersion, objects, &reopened) })
	}
	var next atomic.Int64
	for range writers {
		writing.Go(func() {
			for number := int(next.Add(1)); number <= objects; number = int(next.Add(1)) {
				if number == objects/3 {
					fmt.Println("a third")
				}
				if err := create(ctx, store, number, &repeated); err != nil {
					failures <- err
					return
				}
			}
		})
	}
	go func() {
		writing.Wait()
		watching.Wait()
		close(failures)
	}()
	for failure := range failures {
		if failure != nil {
			return failure
		}
	}
	end, err := list(ctx, store)
	if err != nil {
		return err
	}
	fmt.Printf("%d objects, %d watchers saw each once; %d writes repeated, %d watches reopened\n",
		len(end.Items), watchers, repeated.Load(), reopened.Load())
	return nil
}

// create repeats until the object is there: a failure may stand for one that was made, which the next attempt finds.
func create(ctx context.Context, store storage.Interface, number int, repeated *atomic.Int64) error {
	name := fmt.Sprintf("pod-%d", number)
	for attempt := 0; ; attempt++ {
		object := &example.Pod{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}}
		err := store.Create(ctx, keyOf(name), object, &example.Pod{}, 0)
		if err == nil || (attempt > 0 && storage.IsExist(err)) {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%s was not written: %w", name, err)
		}
		repeated.Add(1)
		time.Sleep(retryPause)
	}
}

// follow returns when it has seen every object appear once, in the order of their versions.
func follow(
	ctx context.Context, store storage.Interface, w watch.Interface, version string, objects int, reopened *atomic.Int64,
) error {
	seen := make(map[string]bool, objects)
	for last := uint64(0); len(seen) < objects; {
		var event watch.Event
		isOpen := false
		select {
		case event, isOpen = <-w.ResultChan():
		case <-ctx.Done():
			return fmt.Errorf("a watcher saw %d of %d objects", len(seen), objects)
		}
		if !isOpen {
			// The cache starts again when its own watch ended, and its watchers go on where they were, as informers do.
			reopened.Add(1)
			var err error
			for w, err = openWatch(ctx, store, version); err != nil; w, err = openWatch(ctx, store, version) {
				if ctx.Err() != nil {
					return err
				}
				time.Sleep(retryPause)
			}
			continue
		}
		pod, isPod := unwrapped(event.Object).(*example.Pod)
		if !isPod || event.Type != watch.Added {
			return fmt.Errorf("unexpected event: %+v", event)
		}
		current, err := strconv.ParseUint(pod.ResourceVersion, 10, 64)
		if err != nil {
			return err
		}
		if current <= last || seen[pod.Name] {
			return fmt.Errorf("%s came at %d, after %d; seen before: %t", pod.Name, current, last, seen[pod.Name])
		}
		seen[pod.Name], last, version = true, current, pod.ResourceVersion
	}
	w.Stop()
	return nil
}

// unwrapped takes off what the cache puts around an object that goes to several watchers.
func unwrapped(object runtime.Object) runtime.Object {
	if shared, is := object.(runtime.CacheableObject); is {
		object = shared.GetObject()
	}
	if timed, is := object.(storage.WatchEventWithRecordTime); is {
		object = timed.Unwrap()
	}
	return object
}

func openWatch(ctx context.Context, store storage.Interface, version string) (watch.Interface, error) {
	options := storage.ListOptions{ResourceVersion: version, Predicate: storage.Everything, Recursive: true}
	return store.Watch(ctx, resourcePrefix, options)
}

// list is a consistent one: the cache serves it once it knows that it is not behind.
func list(ctx context.Context, store storage.Interface) (*example.PodList, error) {
	for {
		pods := &example.PodList{}
		err := store.GetList(ctx, resourcePrefix, storage.ListOptions{Predicate: storage.Everything, Recursive: true}, pods)
		if err == nil || ctx.Err() != nil {
			return pods, errors.Join(err, ctx.Err())
		}
		time.Sleep(retryPause)
	}
}

func keyOf(name string) string { return resourcePrefix + namespace + "/" + name }

// nameOf is the reverse of keyOf. The cache watches without previous values, so a deletion tells it only the key.
func nameOf(key string) (string, string, error) { return path.Base(key), namespace, nil }
