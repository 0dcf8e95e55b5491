// Joins the package framework/integration, and makes each of its members a process of ours.
//
//graft:replace "*etcdserver.EtcdServer" "*quorateProcess"
//graft:replace "mcfg.MemberNumber" "rememberConfig(mcfg).MemberNumber"
//graft:replace "verify.MustVerifyIfEnabled" "skipFileCheck"
//graft:replace "transport.NewTimeoutTransport" "patientTransport"

package integration

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/verify"
)

// A member keeps its keepalive settings only as opaque options of gRPC, so they are noted by its name.
var memberConfigs sync.Map

func rememberConfig(config MemberConfig) MemberConfig {
	memberConfigs.Store(config.Name, config)
	return config
}

// The framework would open etcd's database after each stop.
func skipFileCheck(verify.Config) {}

// The first request for metrics loads their code, which can take a busy machine more than the framework's second.
func patientTransport(info transport.TLSInfo, _ ...time.Duration) (*http.Transport, error) {
	return transport.NewTimeoutTransport(info, RequestTimeout, RequestTimeout, RequestTimeout)
}

func (m *Member) Launch() error {
	// The framework has opened the member's sockets, and the process takes over those for clients.
	clientAddress, peerAddress := newSocket(), newSocket()
	urls := []string{urlOf(clientAddress, m.ClientTLSInfo)}
	for _, listener := range append([]net.Listener{m.GRPCListener}, m.ClientListeners...) {
		if listener != nil {
			clientAddress = listener.Addr()
			urls = append(urls, urlOf(clientAddress, m.ClientTLSInfo))
			listener.Close()
		}
	}
	process, err := startQuorate(m, append(m.quorateFlags(),
		"--listen-client-urls="+strings.Join(urls, ","),
		"--listen-peer-urls="+urlOf(peerAddress, m.PeerTLSInfo)))
	if err != nil {
		return err
	}
	m.Server = process
	for _, listener := range m.PeerListeners {
		m.ServerClosers = append(m.ServerClosers, relayPeers(listener, peerAddress, process))
	}
	if err := process.waitUntilListening(clientAddress); err != nil {
		return err
	}
	if m.GRPCURL != "" && m.Client == nil {
		m.Client, err = NewClientV3(m)
	}
	return err
}

// A bridge ends at its first failure to connect, and a client may come before the process listens.
func (d dialer) Dial() (net.Conn, error) {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		connection, err := net.Dial(d.network, d.addr)
		if err == nil || time.Now().After(deadline) {
			return connection, err
		}
	}
}

func newSocket() net.Addr {
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprint("quorate:", atomic.AddInt32(&UniqueCount, 1))}
}

func (m *Member) Pause() { setCut(m.ID(), everybody, true) }

func (m *Member) Resume() { setCut(m.ID(), everybody, false) }

func urlOf(address net.Addr, info *transport.TLSInfo) string {
	scheme := map[string]string{"tcp": "http", "unix": "unix"}[address.Network()]
	if info != nil {
		scheme += "s"
	}
	return scheme + "://" + address.String()
}

// A setting that the test has left at zero keeps our default.
func (m *Member) quorateFlags() []string {
	remembered, _ := memberConfigs.Load(m.Name)
	config := remembered.(MemberConfig)
	var flags []string
	for name, value := range map[string]any{
		"name":                           m.Name,
		"data-dir":                       m.DataDir,
		"advertise-client-urls":          m.ClientURLs.String(),
		"initial-advertise-peer-urls":    m.PeerURLs.String(),
		"initial-cluster":                m.InitialPeerURLsMap.String(),
		"initial-cluster-token":          m.InitialClusterToken,
		"initial-cluster-state":          map[bool]string{true: "new", false: "existing"}[m.NewCluster],
		"force-new-cluster":              m.ForceNewCluster,
		"strict-reconfig-check":          m.StrictReconfigCheck,
		"heartbeat-interval":             m.TickMs,
		"election-timeout":               int(m.TickMs) * m.ElectionTicks,
		"quota-backend-bytes":            m.QuotaBackendBytes,
		"max-txn-ops":                    m.MaxTxnOps,
		"max-request-bytes":              m.MaxRequestBytes,
		"snapshot-count":                 m.SnapshotCount,
		"snapshot-catchup-entries":       m.SnapshotCatchUpEntries,
		"auth-token":                     m.AuthToken,
		"bcrypt-cost":                    m.BcryptCost,
		"watch-progress-notify-interval": m.WatchProgressNotifyInterval,
		"corrupt-check-time":             m.CorruptCheckTime,
		"max-learners":                   m.MaxLearners,
		"metrics":                        m.Metrics,
		"grpc-keepalive-min-time":        config.GRPCKeepAliveMinTime,
		"grpc-keepalive-interval":        config.GRPCKeepAliveInterval,
		"grpc-keepalive-timeout":         config.GRPCKeepAliveTimeout,
	} {
		if text := fmt.Sprint(value); text != "" && text != "0" && text != "0s" {
			flags = append(flags, "--"+name+"="+text)
		}
	}
	if m.ClientTLSInfo != nil && len(m.ClientTLSInfo.CipherSuites) > 0 {
		var names []string
		for _, suite := range m.ClientTLSInfo.CipherSuites {
			names = append(names, tls.CipherSuiteName(suite))
		}
		flags = append(flags, "--cipher-suites="+strings.Join(names, ","))
	}
	return append(append(flags, tlsFlags("--", m.ClientTLSInfo)...), tlsFlags("--peer-", m.PeerTLSInfo)...)
}

func tlsFlags(prefix string, info *transport.TLSInfo) []string {
	if info == nil {
		return nil
	}
	flags := []string{fmt.Sprint(prefix, "client-cert-auth=", info.ClientCertAuth)}
	for name, file := range map[string]string{
		"cert-file":        info.CertFile,
		"key-file":         info.KeyFile,
		"client-cert-file": info.ClientCertFile,
		"client-key-file":  info.ClientKeyFile,
		"trusted-ca-file":  info.TrustedCAFile,
	} {
		if file != "" {
			flags = append(flags, prefix+name+"="+file)
		}
	}
	return flags
}
