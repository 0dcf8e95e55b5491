#!/bin/sh
# Deleting a bucket should free the pages of all buckets inside it. If the same transaction has first written to that bucket, bbolt
# reports success but forgets a nested one, and its own check then calls the file inconsistent.
#
# Needs Go 1.27. Builds a program with bbolt 1.5.0 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat >main.go <<'GO'
package main

import (
	"fmt"

	bolt "go.etcd.io/bbolt"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	parent := []byte("parent")
	for _, writesFirst := range []bool{false, true} {
		db := must(bolt.Open(fmt.Sprint(writesFirst, ".db"), 0o600, &bolt.Options{PageSize: 4096}))
		must(0, db.Update(func(tx *bolt.Tx) error {
			outer := must(tx.CreateBucket(parent))
			for _, name := range []string{"a", "b"} {
				must(0, must(outer.CreateBucket([]byte(name))).Put([]byte("key"), make([]byte, 3000)))
			}
			return nil
		}))
		must(0, db.Update(func(tx *bolt.Tx) error {
			if writesFirst {
				must(0, tx.Bucket(parent).Put([]byte("z"), []byte("value")))
			}
			return tx.DeleteBucket(parent)
		}))
		var problems []error
		must(0, db.View(func(tx *bolt.Tx) error {
			for problem := range tx.Check() {
				problems = append(problems, problem)
			}
			return nil
		}))
		fmt.Printf("a write before the delete: %v; the check finds %v\n", writesFirst, problems)
		must(0, db.Close())
	}
}
GO
go mod init finding 2>/dev/null
go get go.etcd.io/bbolt@v1.5.0 2>/dev/null
go list -m go.etcd.io/bbolt
go run . | tee seen
grep -q 'false; the check finds \[\]' seen
grep -q 'true; the check finds \[page [0-9]*: unreachable unfreed\]' seen
