#!/bin/sh
# One expects a queue of Kombu, Celery's messaging library, to deliver the oldest message first. Its etcd transport appends in-order
# keys, but lists them without `sorted` and takes the last. etcd's v2 store lists a folder in no order, so a single consumer
# gets the messages of a single producer shuffled, and differently each time.
#
# Needs Debian 12 with current package lists, and Python 3.15. Unpacks Debian's etcd 3.4.23, for the v2 API, in a temporary
# folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; rm -rf "$folder"' EXIT
cd "$folder"

apt-get -qq download etcd-server=3.4.23-4+b4
dpkg -x etcd-server_*.deb .
usr/bin/etcd --version | grep 'etcd Version'
python3 -m venv venv
venv/bin/pip -q --disable-pip-version-check install kombu==5.7.0 python-etcd==0.4.5
venv/bin/pip freeze | grep -e kombu -e etcd

client=http://127.0.0.1:26950
peer=http://127.0.0.1:26951
usr/bin/etcd --enable-v2 --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 60 venv/bin/python - <<'PYTHON'
import kombu

sent = list(range(20))

def through(url, name):
    queue = kombu.Connection(url).SimpleQueue(name, no_ack=True)
    for number in sent:
        queue.put(number)
    received = [queue.get_nowait().payload for _ in sent]
    print(url, received)
    assert sorted(received) == sent
    return received

assert through('memory://', 'first') == sent
first = through('etcd://127.0.0.1:26950', 'first')
second = through('etcd://127.0.0.1:26950', 'second')
assert sent != first != second != sent
PYTHON
