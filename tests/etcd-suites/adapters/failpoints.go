// Joins the package framework/e2e, and gives etcd's failpoints the nearest of ours.
//
// etcd arms a failpoint over HTTP. Ours are read from FP at the start, so arming one restarts the member.

package e2e

import (
	"context"
	"fmt"
	"strings"
)

// The number after a name is the visit that triggers it. It is high enough for the member to be serving by
// then. A point that needs the member to lead, to follow or to get a snapshot would not survive the restart.
var quorateFailpoints = map[string]string{
	"raftBeforeSave":                  "raftBeforeSave:%s:60",
	"raftAfterSave":                   "raftAfterSave:%s:60",
	"beforeCommit":                    "mvccBeforeLogCommit:%s:4",
	"afterCommit":                     "mvccAfterLogCommit:%s:4",
	"defragBeforeCopy":                "mvccBeforeCopy:%s:1",
	"defragBeforeRename":              "mvccBeforeRename:%s:1",
	"compactBeforeSetFinishedCompact": "mvccBeforeRemoveFinish:%s:1",
	"beforeSendWatchResponse":         "afterStoreCommit:%s:60",
}

func (f *BinaryFailpoints) Enabled() bool { return true }

func (f *BinaryFailpoints) Available(name string) bool { return quorateFailpoints[name] != "" }

func (f *BinaryFailpoints) SetupHTTP(ctx context.Context, name, payload string) error {
	action := "kill"
	if strings.HasPrefix(payload, "sleep") {
		action = "sleep=1000"
	}
	variables := f.member.Config().EnvVars
	variables["NODE_ENV"] = "test"
	variables["FP"] = fmt.Sprintf(quorateFailpoints[name], action)
	defer delete(variables, "FP")
	return f.member.Restart(ctx)
}

// Ours fire once.
func (f *BinaryFailpoints) DeactivateHTTP(context.Context, string) error { return nil }
