#!/bin/sh
# When a call of the Lock service times out, etcd takes the caller out of the queue, but only while authentication is off.
# With it on, the caller's key stays, even for root. It later holds the lock, unknown to its owner, until its lease ends.
#
# Needs Go 1.27 and curl. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill $server 2>/dev/null; wait; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o etcd go.etcd.io/etcd/server/v3
./etcd --version | head -1

url=http://127.0.0.1:23741
./etcd --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:23742 2>etcd.log &
server=$!
curl -fsS --retry 30 --retry-delay 1 --retry-all-errors $url/health >/dev/null 2>&1

token=
post() { curl -sS -H "Authorization: $token" -H "Grpc-Timeout: ${3:-20S}" "$url/v3/$1" -d "$2"; }
field() { sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p"; }

# Lease $1 holds the lock, lease $2 gives up waiting, and the first unlocks. Prints the lease that holds the lock then.
holder() {
  name=$(printf 'lock%s' "$1" | base64)
  for lease in "$1" "$2"; do post lease/grant "{\"ID\":$lease,\"TTL\":600}" >/dev/null; done
  key=$(post lock/lock "{\"name\":\"$name\",\"lease\":$1}" | field key)
  post lock/lock "{\"name\":\"$name\",\"lease\":$2}" 2S | grep -q '"code":[1-9]'
  sleep 2
  post lock/unlock "{\"key\":\"$key\"}" | grep -q '"header"'
  post election/leader "{\"name\":\"$name\"}" | field lease
}

without=$(holder 11 12)
post auth/user/add '{"name":"root","password":"example"}' >/dev/null
post auth/user/grant '{"user":"root","role":"root"}' >/dev/null
post auth/enable '{}' >/dev/null
token=$(post auth/authenticate '{"name":"root","password":"example"}' | field token)
with=$(holder 21 22)

echo "holder after the unlock, without authentication: ${without:-nobody}"
echo "holder after the unlock, with authentication:    ${with:-nobody}"
[ -z "$without" ] && [ "$with" = 22 ]
