package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"sync"
	"time"
)

// The same values as in GapWriters.cs.
const (
	attemptTimeout = 50 * time.Millisecond
	steadyWrites   = 100
	steadyTime     = 500 * time.Millisecond
)

type gapMeter struct {
	mutex        sync.Mutex
	last         time.Time
	longest      time.Duration
	acknowledged int
}

// gap prints "ready" once writes succeed, and waits for a line that announces a fault. When writes succeed again, it prints the
// longest time between two acknowledgments in milliseconds.
func gap(o options, clients []client) {
	meter := &gapMeter{last: time.Now()}
	for i := 0; i < o.clients; i++ {
		go func(i int) {
			for {
				// Different timeouts keep the writers out of step, so that one of them notices the recovery within milliseconds.
				if tryPut(clients[i%len(clients)], key(i), attemptTimeout+attemptTimeout*time.Duration(i)/time.Duration(o.clients)) {
					meter.acknowledge()
				} else {
					time.Sleep(retryDelay)
				}
			}
		}(i)
	}

	meter.waitUntilSteady()
	meter.takeLongest()
	fmt.Println("ready")
	if bufio.NewScanner(os.Stdin).Scan() {
		meter.waitUntilSteady()
		fmt.Printf("%.1f\n", meter.takeLongest().Seconds()*1000)
	}
}

// tryPut enforces the timeout itself, because ZooKeeper's client ignores the context.
func tryPut(c client, key string, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- c.put(ctx, key, "x") }()
	select {
	case err := <-done:
		return err == nil
	case <-ctx.Done():
		return false
	}
}

func (m *gapMeter) acknowledge() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if gap := time.Since(m.last); gap > m.longest {
		m.longest = gap
	}
	m.last = time.Now()
	m.acknowledged++
}

func (m *gapMeter) count() int {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.acknowledged
}

func (m *gapMeter) takeLongest() time.Duration {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	longest := m.longest
	m.longest = 0
	return longest
}

// waitUntilSteady waits for two series of writes with a pause between them, so that a second outage right after the first counts.
func (m *gapMeter) waitUntilSteady() {
	m.waitForWrites()
	time.Sleep(steadyTime)
	m.waitForWrites()
}

func (m *gapMeter) waitForWrites() {
	for target := m.count() + steadyWrites; m.count() < target; {
		time.Sleep(attemptTimeout)
	}
}
