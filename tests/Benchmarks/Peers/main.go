// Command peer-load generates load for etcd, ZooKeeper and Doozer, with the workloads, options and JSON output of `doozer bench`.
//
//	peer-load etcd|zookeeper|doozer WORKLOAD --endpoints HOST:PORT,... [options]
//	peer-load link PREFIX ROUND-TRIP
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/pkg/transport"
)

const retryDelay = 5 * time.Millisecond

// client is one connection to one node. It is safe for concurrent use.
type client interface {
	// create writes a key that may not exist yet.
	create(key, value string) error
	// put overwrites an existing key.
	put(ctx context.Context, key, value string) error
	// get is the system's most consistent read.
	get(key string) error
	// watch returns once the server has the watch. It reports the arrival time of each change.
	watch(key string, received func(time.Time)) error
	// locker returns a function that acquires and releases a lock.
	locker(name string) (func() error, error)
	isLeader() (bool, error)
}

type options struct {
	endpoints                             []string
	clients, connections, keys, valueSize int
	streams, watchesPerStream, puts       int
	rate, putRate                         float64
	duration, warmUp                      time.Duration
	hot, separateWriter                   bool
}

var systems = map[string]func(endpoint string) (client, error){
	"etcd": dialEtcd, "zookeeper": dialZooKeeper, "doozer": dialDoozer,
}

var workloads = map[string]func(options, []client){
	"put": put, "range": get, "lock": lock, "watch-latency": watchLatency, "gap": gap,
	"first-write": firstWrite, "fill": fill, "leader": leader,
}

func main() {
	if len(os.Args) == 4 && os.Args[1] == "link" {
		link(os.Args[2], os.Args[3])
		return
	}
	if len(os.Args) < 3 || systems[os.Args[1]] == nil || workloads[os.Args[2]] == nil {
		check(errors.New("usage: peer-load etcd|zookeeper|doozer put|range|lock|watch-latency|gap|first-write|fill|leader [options]"))
	}
	o := parseOptions(os.Args[3:])
	clients := make([]client, o.connections)
	for i := range clients {
		endpoint := o.endpoints[i%len(o.endpoints)]
		waitForPort(endpoint)
		var err error
		clients[i], err = systems[os.Args[1]](endpoint)
		check(err)
	}
	workloads[os.Args[2]](o, clients)
}

func parseOptions(arguments []string) options {
	var o options
	flags := flag.NewFlagSet("peer-load", flag.ExitOnError)
	endpoints := flags.String("endpoints", "127.0.0.1:2379", "nodes, separated by commas")
	flags.IntVar(&o.clients, "clients", 1, "clients, each with one request at a time")
	flags.IntVar(&o.connections, "conns", 1, "connections, spread over the endpoints")
	flags.IntVar(&o.keys, "key-space-size", 1, "number of keys")
	flags.IntVar(&o.valueSize, "val-size", 8, "value size in bytes")
	flags.Float64Var(&o.rate, "rate", 0, "requests per second; 0 is unlimited")
	flags.DurationVar(&o.duration, "duration", 5*time.Second, "measured period")
	flags.DurationVar(&o.warmUp, "warm-up", 0, "unmeasured period")
	flags.BoolVar(&o.hot, "hot", false, "lock: all clients contend for one lock")
	flags.IntVar(&o.streams, "streams", 1, "watch-latency: groups of watches")
	flags.IntVar(&o.watchesPerStream, "watch-per-stream", 1, "watch-latency: watches in each group")
	flags.IntVar(&o.puts, "put-total", 100, "watch-latency: writes")
	flags.Float64Var(&o.putRate, "put-rate", 10, "watch-latency: writes per second")
	flags.BoolVar(&o.separateWriter, "separate-writer", false, "watch-latency: the first connection only writes")
	flags.Bool("json", true, "ignored; the result is always JSON")
	check(flags.Parse(arguments))
	o.endpoints = strings.Split(*endpoints, ",")
	return o
}

// clientTLS returns the configuration for mutual TLS, or nil if the cluster has none.
func clientTLS() (*tls.Config, error) {
	ca := os.Getenv("DOOZER_TLSCA")
	if ca == "" {
		return nil, nil
	}
	files := transport.TLSInfo{TrustedCAFile: ca, CertFile: os.Getenv("DOOZER_TLSCERT"), KeyFile: os.Getenv("DOOZER_TLSKEY")}
	return files.ClientConfig()
}

// waitForPort keeps the reconnect backoff of the client libraries out of the startup time.
func waitForPort(endpoint string) {
	retry(func() error {
		connection, err := net.Dial("tcp", endpoint)
		if err != nil {
			return err
		}
		return connection.Close()
	})
}

// retry repeats an operation until it succeeds, and exits if it still fails after a minute.
func retry(operation func() error) {
	deadline := time.Now().Add(time.Minute)
	for err := operation(); err != nil; err = operation() {
		if time.Now().After(deadline) {
			check(err)
		}
		time.Sleep(retryDelay)
	}
}

// firstWrite exits as soon as a starting cluster has acknowledged a write.
func firstWrite(_ options, clients []client) {
	retry(func() error { return clients[0].create("/bench", "") })
}

// leader prints the index of the leader's connection, once every node answers.
func leader(_ options, clients []client) {
	found := -1
	retry(func() error {
		for i, c := range clients {
			leads, err := c.isLeader()
			if err != nil {
				return err
			}
			if leads {
				found = i
			}
		}
		if found < 0 {
			return errors.New("the cluster has no leader")
		}
		return nil
	})
	fmt.Println(found)
}

func key(number int) string { return fmt.Sprintf("/bench/%08d", number) }

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "peer-load:", err)
		os.Exit(1)
	}
}
