// Joins the package robustness/report, and gives the validator the requests in our members' logs.

package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"

	"go.uber.org/zap"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/raft/v3/raftpb"
)

func ReadWAL(_ *zap.Logger, folder string) (*raftpb.HardState, []*raftpb.Entry, error) {
	var complaint bytes.Buffer
	reader := exec.Command(os.Getenv("QUORATE_LOG_READER"), folder)
	reader.Stderr = &complaint
	text, err := reader.Output()
	if err != nil {
		// The caller would only log an error, and go on with the other members.
		panic(fmt.Sprintf("cannot read the log in %s: %v\n%s", folder, err, &complaint))
	}
	var log struct {
		Commit  uint64
		Entries []struct {
			Index, Term uint64
			Request     json.RawMessage
		}
	}
	if err := json.Unmarshal(text, &log); err != nil {
		panic(err)
	}
	var entries []*raftpb.Entry
	for _, entry := range log.Entries {
		var request pb.InternalRaftRequest
		if err := protojson.Unmarshal(entry.Request, &request); err != nil {
			panic(err)
		}
		data, err := proto.Marshal(&request)
		if err != nil {
			panic(err)
		}
		entries = append(entries, &raftpb.Entry{Index: &entry.Index, Term: &entry.Term, Data: data})
	}
	return &raftpb.HardState{Commit: &log.Commit}, entries, nil
}
