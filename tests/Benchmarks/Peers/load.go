package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A read of a missing key is cheaper than a real one, so it must not count as a success.
var errMissing = errors.New("the key does not exist; run 'fill' first")

// An operation is one request of the numbered client.
type operation func(client int, key string) error

func put(o options, clients []client) {
	value := strings.Repeat("x", o.valueSize)
	measure("put", o, func(i int, key string) error { return clients[i%len(clients)].put(context.Background(), key, value) })
}

func get(o options, clients []client) {
	measure("range", o, func(i int, key string) error { return clients[i%len(clients)].get(key) })
}

func lock(o options, clients []client) {
	lockers := make([]func() error, o.clients)
	for i := range lockers {
		name := fmt.Sprintf("/lock/%d", i)
		if o.hot {
			name = "/lock/hot"
		}
		var err error
		lockers[i], err = clients[i%len(clients)].locker(name)
		check(err)
	}
	measure("lock", o, func(i int, _ string) error { return lockers[i]() })
}

// fill creates every key, because ZooKeeper can only overwrite and read keys that exist.
func fill(o options, clients []client) {
	value := strings.Repeat("x", o.valueSize)
	inParallel(o.clients, func(i int) {
		for number := i; number < o.keys; number += o.clients {
			check(clients[i%len(clients)].create(key(number), value))
		}
	})
}

func measure(workload string, o options, run operation) {
	runPhase(o, o.warmUp, run)
	runPhase(o, o.duration, run).print(workload, o)
}

// runPhase runs closed-loop clients. With a rate, a late request counts from its scheduled time, but timer delay does not count.
func runPhase(o options, duration time.Duration, run operation) *recorder {
	var issued int64
	results := newRecorder()
	inParallel(o.clients, func(i int) {
		random := rand.New(rand.NewSource(int64(i)))
		var latencies []time.Duration
		for time.Since(results.start) < duration {
			began := time.Now()
			if o.rate > 0 {
				due := results.dueAt(atomic.AddInt64(&issued, 1)-1, o.rate)
				if due.Sub(results.start) >= duration {
					break
				}
				if began = due; time.Until(due) > 0 {
					time.Sleep(time.Until(due))
					began = time.Now()
				}
			}
			if err := run(i, key(random.Intn(o.keys))); err != nil {
				results.fail(err)
				time.Sleep(retryDelay)
				continue
			}
			latencies = append(latencies, time.Since(began))
		}
		results.add(latencies...)
	})
	return results
}

// watchLatency writes one key sequentially, and measures the time from sending each write until each watch receives it.
func watchLatency(o options, clients []client) {
	watches := o.streams * o.watchesPerStream
	arrivals := make(chan time.Time, watches)
	watchers := clients
	if o.separateWriter {
		watchers = clients[1:]
	}
	inParallel(watches, func(i int) {
		check(watchers[i%len(watchers)].watch(key(0), func(arrived time.Time) { arrivals <- arrived }))
	})
	value := strings.Repeat("x", o.valueSize)
	write := func(results *recorder) {
		began := time.Now()
		check(clients[0].put(context.Background(), key(0), value))
		for i := 0; i < watches; i++ {
			results.add((<-arrivals).Sub(began))
		}
	}

	// The first write is a warm-up.
	write(newRecorder())
	results := newRecorder()
	for i := 0; i < o.puts; i++ {
		if o.putRate > 0 {
			time.Sleep(time.Until(results.dueAt(int64(i), o.putRate)))
		}
		write(results)
	}
	results.print("watch-latency", o)
}

func inParallel(count int, run func(int)) {
	var group sync.WaitGroup
	for i := 0; i < count; i++ {
		group.Add(1)
		go func(i int) {
			defer group.Done()
			run(i)
		}(i)
	}
	group.Wait()
}
