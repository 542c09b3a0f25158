package main

import (
	"context"
	"io"
	"log"
	"net"
	"strings"
	"time"

	"github.com/samuel/go-zookeeper/zk"
)

var openACL = zk.WorldACL(zk.PermAll)

type zooKeeperClient struct {
	*zk.Conn
	endpoint string
}

// singleHost reconnects to one server without the library's delay of one second, which would dominate startup and failover times.
type singleHost struct{ server string }

func (h *singleHost) Init(servers []string) error { h.server = servers[0]; return nil }
func (h *singleHost) Len() int                    { return 1 }
func (h *singleHost) Connected()                  {}

func (h *singleHost) Next() (server string, retryStart bool) {
	time.Sleep(4 * retryDelay)
	return h.server, false
}

func dialZooKeeper(endpoint string) (client, error) {
	log.SetOutput(io.Discard)
	c, _, err := zk.Connect([]string{endpoint}, 10*time.Second, zk.WithHostProvider(&singleHost{}))
	if err != nil {
		return nil, err
	}
	// The client connects lazily. A local read keeps the handshake out of the first measured request.
	retry(func() error {
		_, _, err := c.Exists("/")
		return err
	})
	return zooKeeperClient{c, endpoint}, nil
}

func (c zooKeeperClient) create(key, value string) error {
	if _, err := c.Create(key, []byte(value), 0, openACL); err != zk.ErrNodeExists {
		return err
	}
	return nil
}

func (c zooKeeperClient) put(_ context.Context, key, value string) error {
	_, err := c.Set(key, []byte(value), -1)
	return err
}

// get precedes the read with a sync, because a plain read may be stale.
func (c zooKeeperClient) get(key string) error {
	if _, err := c.Sync(key); err != nil {
		return err
	}
	_, _, err := c.Get(key)
	return err
}

// watch reports when the notification arrived, although only the next read returns the value. A watch fires once, so it is
// registered again before the report allows the next write.
func (c zooKeeperClient) watch(key string, received func(time.Time)) error {
	_, _, events, err := c.GetW(key)
	if err != nil {
		return err
	}
	go func() {
		check((<-events).Err)
		arrived := time.Now()
		check(c.watch(key, received))
		received(arrived)
	}()
	return nil
}

func (c zooKeeperClient) locker(name string) (func() error, error) {
	mutex := zk.NewLock(c.Conn, name, openACL)
	return func() error {
		if err := mutex.Lock(); err != nil {
			return err
		}
		return mutex.Unlock()
	}, nil
}

func (c zooKeeperClient) isLeader() (bool, error) {
	connection, err := net.Dial("tcp", c.endpoint)
	if err != nil {
		return false, err
	}
	defer connection.Close()
	if _, err := io.WriteString(connection, "srvr"); err != nil {
		return false, err
	}
	status, err := io.ReadAll(connection)
	return strings.Contains(string(status), "Mode: leader"), err
}
