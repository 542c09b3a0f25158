package main

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

type etcdClient struct{ *clientv3.Client }

func dialEtcd(endpoint string) (client, error) {
	config, err := clientTLS()
	if err != nil {
		return nil, err
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: config})
	if err != nil {
		return nil, err
	}
	// The client connects lazily. A local read keeps the handshake out of the first measured request.
	retry(func() error {
		_, err := c.Get(context.Background(), "/bench", clientv3.WithSerializable())
		return err
	})
	return etcdClient{c}, nil
}

func (c etcdClient) create(key, value string) error { return c.put(context.Background(), key, value) }

func (c etcdClient) put(ctx context.Context, key, value string) error {
	_, err := c.Put(ctx, key, value)
	return err
}

func (c etcdClient) get(key string) error {
	response, err := c.Get(context.Background(), key)
	if err == nil && len(response.Kvs) == 0 {
		return errMissing
	}
	return err
}

func (c etcdClient) watch(key string, received func(time.Time)) error {
	responses := c.Watch(context.Background(), key, clientv3.WithCreatedNotify())
	if first := <-responses; !first.Created {
		return errors.New("etcd did not create the watch")
	}
	go func() {
		for range responses {
			received(time.Now())
		}
	}()
	return nil
}

func (c etcdClient) locker(name string) (func() error, error) {
	session, err := concurrency.NewSession(c.Client)
	if err != nil {
		return nil, err
	}
	mutex := concurrency.NewMutex(session, name)
	return func() error {
		if err := mutex.Lock(context.Background()); err != nil {
			return err
		}
		return mutex.Unlock(context.Background())
	}, nil
}

func (c etcdClient) isLeader() (bool, error) {
	status, err := c.Status(context.Background(), c.Endpoints()[0])
	return err == nil && status.Leader == status.Header.MemberId, err
}
