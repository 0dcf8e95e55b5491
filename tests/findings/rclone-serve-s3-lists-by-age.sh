#!/bin/sh
# S3 lists keys in their alphabetical order, and goes on after any key, whether it exists or not. `rclone serve s3` lists them by age.
# It ignores a `start-after` that is no object, and if the last object of a page is deleted, the next page begins at the start again.
# A backup tool that stops at the first key beyond its range misses objects, and one that deletes as it lists sees some twice.
#
# Needs micromamba and curl. Installs rclone 1.73.3 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; rm -rf "$folder"' EXIT
cd "$folder"

micromamba create -y -q -p "$folder/programs" -c conda-forge rclone=1.73.3 >/dev/null
programs/bin/rclone version | grep '^rclone'
mkdir -p data/bucket
programs/bin/rclone serve s3 --addr 127.0.0.1:32740 data 2>server.log &
server=$!
bucket=http://127.0.0.1:32740/bucket
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$bucket" >/dev/null
for key in c a d b; do
  curl -fs -X PUT -H 'Content-Type: application/octet-stream' --data-binary "$key" "$bucket/$key"
  sleep 1
done

# The text of the elements named $1 in a listing with the further parameter $2.
listed() {
  curl -fsG -d list-type=2 --data-urlencode "$2" "$bucket" | sed 's/</\n/g' | sed -n "s/^$1>//p" | xargs
}
expect() {
  echo "$1: $2"
  [ "$2" = "$3" ] || { echo "this has changed: it was $3"; exit 1; }
}

expect 'all keys' "$(listed Key max-keys=9)" 'c a d b'
expect 'after bb' "$(listed Key start-after=bb)" 'c a d b'
expect 'a first page of two' "$(listed Key max-keys=2)" 'c a'
token=$(listed NextContinuationToken max-keys=2)
expect 'the rest' "$(listed Key "continuation-token=$token")" 'd b'
curl -fs -X DELETE "$bucket/a"
expect 'the rest, once a is deleted' "$(listed Key "continuation-token=$token")" 'c d b'
