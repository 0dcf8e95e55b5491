// Joins the package framework/integration. The tests partition members inside etcd's transport. Ours reach
// each other through a relay, which lets nothing pass between two members that are cut off from each other.

package integration

import (
	"net"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
)

const everybody types.ID = 0

// The set of pairs of members that are cut off.
var cuts sync.Map

func setCut(from, to types.ID, isCut bool) { cuts.Store([2]types.ID{from, to}, isCut) }

func areCut(one, other types.ID) bool {
	for _, pair := range [][2]types.ID{{one, other}, {other, one}, {one, everybody}, {other, everybody}} {
		if isCut, _ := cuts.Load(pair); isCut == true {
			return true
		}
	}
	return false
}

// Returns the function that ends the relay.
func relayPeers(listener net.Listener, target net.Addr, owner *quorateProcess) func() {
	var running sync.WaitGroup
	running.Go(func() {
		for {
			incoming, err := listener.Accept()
			if err != nil {
				return
			}
			outgoing, err := net.Dial(target.Network(), target.String())
			if err != nil {
				incoming.Close()
				continue
			}
			caller := callerOf(incoming)
			isCut := func() bool {
				select {
				case <-owner.stopped:
					return false
				default:
					return caller != nil && areCut(caller.MemberID(), owner.MemberID())
				}
			}
			running.Go(func() { pass(incoming, outgoing, isCut) })
			running.Go(func() { pass(outgoing, incoming, isCut) })
		}
	})
	return func() {
		listener.Close()
		running.Wait()
	}
}

// What is sent during a cut is lost, so the connection ends once the cut is mended.
func pass(from, to net.Conn, isCut func() bool) {
	defer from.Close()
	defer to.Close()
	buffer := make([]byte, 64<<10)
	for {
		count, err := from.Read(buffer)
		if isCut() {
			for isCut() {
				time.Sleep(20 * time.Millisecond)
			}
			return
		}
		if err != nil {
			return
		}
		if _, err := to.Write(buffer[:count]); err != nil {
			return
		}
	}
}

// Returns nil if the test itself has connected.
func callerOf(connection net.Conn) (caller *quorateProcess) {
	socket, err := connection.(*net.UnixConn).SyscallConn()
	if err != nil {
		panic(err)
	}
	socket.Control(func(descriptor uintptr) {
		credentials, err := syscall.GetsockoptUcred(int(descriptor), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
		if err != nil {
			panic(err)
		}
		if process, isKnown := processes.Load(int(credentials.Pid)); isKnown {
			caller = process.(*quorateProcess)
		}
	})
	return caller
}
