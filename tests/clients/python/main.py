"""What users of etcd do from Python, with etcd-sdk-python. Usage: main.py HOST:PORT,... PREFIX EVENTS TTL SECONDS

Prints what it sees, one line each, for `support/story.ts` to judge.
"""
import sys
import threading
import time

import grpc
from pyetcd.client import Endpoint, MultiEndpointEtcd3Client
from pyetcd.exceptions import Etcd3Exception

ADDRESSES, PREFIX = sys.argv[1].split(','), sys.argv[2]
EVENTS, TTL, SECONDS = int(sys.argv[3]), int(sys.argv[4]), float(sys.argv[5])
BATCH = 20
written = threading.Event()


def say(*words):
    """One write for a line: those of several threads do not mix."""
    sys.stdout.write(' '.join(map(str, words)) + '\n')
    sys.stdout.flush()


def connect():
    members = [Endpoint(*address.split(':'), secure=False, time_retry=0.5) for address in ADDRESSES]
    return MultiEndpointEtcd3Client(members, timeout=30, failover=True)


def until_done(attempt):
    """A member that is dead, silent or without a leader costs an error; the client takes the next one by itself."""
    while True:
        try:
            return attempt()
        except (Etcd3Exception, grpc.RpcError):
            time.sleep(0.1)


def use_keys(client):
    client.put(PREFIX + 'a', 'one')
    previous = client.put(PREFIX + 'a', 'two', prev_kv=True).prev_kv
    assert previous.value == b'one', previous
    swap = dict(
        compare=[client.transactions.value(PREFIX + 'a') == 'two'],
        success=[client.transactions.put(PREFIX + 'b', 'three'), client.transactions.delete(PREFIX + 'a')],
        failure=[client.transactions.get(PREFIX + 'a')],
    )
    assert client.transaction(**swap)[0] and not client.transaction(**swap)[0]
    assert [value for value, _ in client.get_prefix(PREFIX)] == [b'three']
    assert client.delete(PREFIX + 'b') and not client.delete(PREFIX + 'b')
    say('keys work')


def write(client):
    put, create = client.transactions.put, client.transactions.create
    for first in range(1, EVENTS + 1, BATCH):
        puts = [put(f'{PREFIX}events/{number}', str(number)) for number in range(first, first + BATCH)]
        until_done(lambda: client.transaction([create(puts[0].key) == 0], puts, []))
    written.set()


def watch(client):
    seen, revision = 0, 1
    while seen < EVENTS:
        try:
            events, cancel = client.watch_prefix(PREFIX + 'events/', start_revision=revision)
            for event in events:
                say('event', event.value.decode())
                seen, revision = seen + 1, event.mod_revision + 1
                if seen == EVENTS:
                    cancel()
        except (Etcd3Exception, grpc.RpcError):
            time.sleep(0.1)


def keep_lease(client):
    key, end = PREFIX + 'lease', time.monotonic() + SECONDS
    lease = until_done(lambda: client.lease(TTL))
    until_done(lambda: client.put(key, '', lease))
    while time.monotonic() < end or not written.is_set():
        until_done(lease.refresh)
        say('lease', 'gone' if until_done(lambda: client.get(key))[0] is None else 'held')
        time.sleep(TTL / 5)
    until_done(lambda: client.get(key)[0] is None or lease.revoke())
    say('lease', 'gone' if until_done(lambda: client.get(key))[0] is None else 'held')


def take_turns(client, name):
    def acquired(lock):
        try:
            return lock.acquire(timeout=5)
        except (Etcd3Exception, grpc.RpcError):
            return until_done(lock.is_acquired)

    while not written.is_set():
        lock = client.lock(PREFIX + 'lock', ttl=TTL)
        while not acquired(lock):
            pass
        say('locked', name)
        time.sleep(0.01)
        say('unlocked', name)
        until_done(lock.release)


first = connect()
use_keys(first)
jobs = [(watch,), (keep_lease,), (take_turns, 'a'), (take_turns, 'b'), (take_turns, 'c')]
threads = [threading.Thread(target=job, args=(connect(), *more)) for job, *more in jobs]
threads.append(threading.Thread(target=write, args=(first,)))
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
say('done')
