package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// These are the numbers of Doozer's protocol.
const (
	verbGet, verbSet                                               = 1, 2
	fieldTag, fieldVerb, fieldPath, fieldValue, fieldRev, fieldErr = 1, 2, 4, 5, 9, 100
	fieldResponseRev                                               = 3
	anyRevision                                                    = ^uint64(0)
)

var errUnsupported = errors.New("the Go client of Doozer has only put and range; use 'doozer bench'")

// doozerClient reads and writes like an ordinary client library. Unlike `doozer bench`, it does not delay a request to send it
// with others.
type doozerClient struct {
	mutex   sync.Mutex
	output  *bufio.Writer
	lastTag uint64
	pending map[uint64]chan error
	written chan struct{}
}

func dialDoozer(endpoint string) (client, error) {
	config, err := clientTLS()
	if err != nil {
		return nil, err
	}
	var connection net.Conn
	if config == nil {
		connection, err = net.Dial("tcp", endpoint)
	} else {
		connection, err = tls.Dial("tcp", endpoint, config)
	}
	if err != nil {
		return nil, err
	}
	c := &doozerClient{output: bufio.NewWriter(connection), pending: map[uint64]chan error{}, written: make(chan struct{}, 1)}
	go c.flush()
	go c.receive(bufio.NewReader(connection))
	return c, nil
}

func (c *doozerClient) create(key, value string) error {
	return c.put(context.Background(), key, value)
}

func (c *doozerClient) put(_ context.Context, key, value string) error {
	return c.call(verbSet, appendNumber(appendText(appendText(nil, fieldPath, key), fieldValue, value), fieldRev, anyRevision))
}

func (c *doozerClient) get(key string) error { return c.call(verbGet, appendText(nil, fieldPath, key)) }

func (*doozerClient) watch(string, func(time.Time)) error { return errUnsupported }
func (*doozerClient) locker(string) (func() error, error) { return nil, errUnsupported }
func (*doozerClient) isLeader() (bool, error)             { return false, errUnsupported }

func (c *doozerClient) call(verb uint64, fields []byte) error {
	result := make(chan error, 1)
	c.mutex.Lock()
	c.lastTag++
	c.pending[c.lastTag] = result
	request := appendNumber(appendNumber(fields, fieldVerb, verb), fieldTag, c.lastTag)
	_, err := c.output.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(request))), request...))
	c.mutex.Unlock()
	check(err)
	select {
	case c.written <- struct{}{}:
	default:
	}
	return <-result
}

func (c *doozerClient) flush() {
	for range c.written {
		c.mutex.Lock()
		check(c.output.Flush())
		c.mutex.Unlock()
	}
}

// receive exits the program if the connection breaks, because these workloads have no faults.
func (c *doozerClient) receive(input io.Reader) {
	for {
		var length uint32
		check(binary.Read(input, binary.BigEndian, &length))
		response := make([]byte, length)
		_, err := io.ReadFull(input, response)
		check(err)
		tag, failure := parseResponse(response)
		c.mutex.Lock()
		result := c.pending[tag]
		delete(c.pending, tag)
		c.mutex.Unlock()
		if result == nil {
			check(fmt.Errorf("the node has rejected the connection: %q", response))
		}
		result <- failure
	}
}

// parseResponse relies on the revision that each write returns. A read of a missing file returns no error, but revision 0.
func parseResponse(response []byte) (tag uint64, failure error) {
	var revision uint64
	for len(response) > 0 {
		field, _, length := protowire.ConsumeField(response)
		check(protowire.ParseError(length))
		number, _ := protowire.ConsumeVarint(response[protowire.SizeTag(field):])
		switch field {
		case fieldTag:
			tag = number
		case fieldResponseRev:
			revision = number
		case fieldErr:
			failure = fmt.Errorf("error %d", number)
		}
		response = response[length:]
	}
	if failure == nil && revision == 0 {
		return tag, errMissing
	}
	return tag, failure
}

func appendNumber(message []byte, field protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(message, field, protowire.VarintType), value)
}

func appendText(message []byte, field protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(message, field, protowire.BytesType), value)
}
