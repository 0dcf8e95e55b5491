"""Prints the size of each value under a prefix, with etcd3gw, which takes each HTTP chunk for one message."""
import sys

import etcd3gw

host, port, prefix = sys.argv[1:]
events, _ = etcd3gw.client(host=host, port=int(port)).watch_prefix(prefix, start_revision=1)
for event in events:
    print(len(event["kv"]["value"]), flush=True)
