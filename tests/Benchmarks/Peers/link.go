package main

import (
	"fmt"
	"io"
	"os"
	"syscall"
	"time"
	"unsafe"
)

const (
	// The same values as in Network.cs.
	hosts      = 4
	clientHost = 4
	mtu        = 9000

	// A full queue drops packets, as a router would.
	queuedPackets = 16384
)

type packet struct {
	bytes []byte
	due   time.Time
}

// link joins the TUN devices PREFIX1 to PREFIX4 into one IPv4 network, in which the last byte of an address names the device.
// Packets between two nodes are delayed; the clients' host is near to all. Not every kernel has netem. It prints "ready", and
// exits when standard input closes.
func link(prefix, roundTrip string) {
	duration, err := time.ParseDuration(roundTrip)
	check(err)
	devices := make(map[byte]*os.File)
	queues := make(map[byte]chan packet)
	for host := byte(1); host <= hosts; host++ {
		devices[host] = createDevice(fmt.Sprint(prefix, host))
		queues[host] = make(chan packet, queuedPackets)
		go deliver(queues[host], devices[host])
	}
	for host := range devices {
		go route(host, devices, queues, duration/2)
	}
	fmt.Println("ready")
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
}

func createDevice(name string) *os.File {
	descriptor, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_NONBLOCK, 0)
	check(err)
	var request struct {
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}
	copy(request.name[:], name)
	request.flags = syscall.IFF_TUN | syscall.IFF_NO_PI
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(descriptor), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request)))
	if errno != 0 {
		check(fmt.Errorf("cannot create the device %s: %w", name, errno))
	}
	return os.NewFile(uintptr(descriptor), name)
}

func route(source byte, devices map[byte]*os.File, queues map[byte]chan packet, delay time.Duration) {
	const version4, lastAddressByte = 4, 19
	buffer := make([]byte, mtu)
	for {
		length, err := devices[source].Read(buffer)
		check(err)
		target := buffer[lastAddressByte]
		if buffer[0]>>4 != version4 || devices[target] == nil {
			continue
		}
		if source == clientHost || target == clientHost {
			send(devices[target], buffer[:length])
			continue
		}
		select {
		case queues[target] <- packet{append([]byte(nil), buffer[:length]...), time.Now().Add(delay)}:
		default:
		}
	}
}

func deliver(queue chan packet, device *os.File) {
	for next := range queue {
		// Go's own timers round up to a millisecond. A signal ends this sleep early, so the loop repeats it.
		for wait := time.Until(next.due); wait > 0; wait = time.Until(next.due) {
			duration := syscall.NsecToTimespec(wait.Nanoseconds())
			if err := syscall.Nanosleep(&duration, nil); err != syscall.EINTR {
				check(err)
			}
		}
		send(device, next.bytes)
	}
}

func send(device *os.File, bytes []byte) {
	_, err := device.Write(bytes)
	check(err)
}
