#!/bin/sh
# One expects more endpoints to make a client more reliable. Python's dynamic-config-py-remote connects to all of them, but
# stops reading its sockets once a fetch has its answer. TLS handshakes that are under way then stay unfinished, and etcd
# closes those connections after 10 s. Later fetches pick them and fail, although the server is healthy. One endpoint is fine.
#
# Needs Go 1.27, Python 3.15 and OpenSSL. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'
python3 -m venv venv
venv/bin/pip -q --disable-pip-version-check install dynamic-config-py==0.3.3 dynamic-config-py-remote==0.3.3
venv/bin/pip freeze | grep dynamic-config

openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=ca -keyout ca.key -out ca.crt 2>/dev/null
openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=server -keyout server.key -out server.crt -CA ca.crt -CAkey ca.key \
  -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE 2>/dev/null

clients=https://127.0.0.1:26960,https://127.0.0.1:26961,https://127.0.0.1:26962
peer=http://127.0.0.1:26963
./server --data-dir data --listen-client-urls "$clients" --advertise-client-urls "$clients" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" --cert-file server.crt --key-file server.key 2>server.log &
server=$!
curl -fs --cacert ca.crt --retry 30 --retry-delay 1 --retry-connrefused https://127.0.0.1:26960/v3/kv/put \
  -d "{\"key\": \"$(printf app.json | base64)\", \"value\": \"$(printf '{"app": {"name": "x"}}' | base64)\"}" >/dev/null

timeout 120 venv/bin/python - "$clients" <<'PYTHON'
import collections, dataclasses, sys, time
from dynamic_config import DynamicConfig
from dynamic_config_remote import Etcd, TlsConfig

@dataclasses.dataclass
class App:
    name: str

def failures_after_a_pause(endpoints):
    # It is a race, so many clients try.
    tls = TlsConfig().with_ca_certificate_file('ca.crt')
    configs = [DynamicConfig(App, key='app').remote(Etcd(endpoints, 'app.json', tls=tls)) for _ in range(30)]
    for config in configs:
        config.refresh_remote()
    time.sleep(12)
    failures = collections.Counter()
    for config in 4 * configs:
        try:
            config.refresh_remote()
        except Exception as error:
            text = str(error.__cause__)
            failures[next((kind for kind in ('Broken pipe', 'tls handshake eof') if kind in text), text)] += 1
    print(len(endpoints), 'endpoints, of 120 fetches failed:', dict(failures))
    return failures

endpoints = sys.argv[1].split(',')
assert not failures_after_a_pause(endpoints[:1])
assert failures_after_a_pause(endpoints)
PYTHON
