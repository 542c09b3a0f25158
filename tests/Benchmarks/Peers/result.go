package main

import (
	"encoding/json"
	"math"
	"os"
	"sort"
	"sync"
	"time"
)

// recorder collects the latencies and errors of one phase.
type recorder struct {
	start     time.Time
	mutex     sync.Mutex
	latencies []time.Duration
	errors    map[string]int64
}

func newRecorder() *recorder { return &recorder{start: time.Now(), errors: map[string]int64{}} }

func (r *recorder) dueAt(request int64, rate float64) time.Time {
	return r.start.Add(time.Duration(float64(request) / rate * float64(time.Second)))
}

func (r *recorder) add(latencies ...time.Duration) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.latencies = append(r.latencies, latencies...)
}

func (r *recorder) fail(err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.errors[err.Error()]++
}

// print writes the result with the field names of LoadResult.cs.
func (r *recorder) print(workload string, o options) {
	seconds := time.Since(r.start).Seconds()
	sort.Slice(r.latencies, func(i, j int) bool { return r.latencies[i] < r.latencies[j] })
	check(json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"workload": workload, "protocol": os.Args[1], "clients": o.clients, "connections": o.connections,
		"seconds": seconds, "operations": len(r.latencies), "errors": r.errors,
		"latency": map[string]float64{"p50": r.at(0.5), "p90": r.at(0.9), "p99": r.at(0.99), "p999": r.at(0.999), "max": r.at(1)},
	}))
}

// at returns a nearest-rank percentile of the sorted latencies, in milliseconds.
func (r *recorder) at(fraction float64) float64 {
	if len(r.latencies) == 0 {
		return 0
	}
	return r.latencies[int(math.Ceil(fraction*float64(len(r.latencies))))-1].Seconds() * 1000
}
