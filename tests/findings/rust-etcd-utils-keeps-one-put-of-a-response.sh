#!/bin/sh
# The `json_put_watch_stream` of rust-etcd-utils looks like `json_watch_stream` without the deletions. But of each response of the
# server it yields only the last put, even if the others are of other keys. So most of a transaction is lost, and most of a replay.
# `LogWatcher`, the reader of its append-only log, is built on it: of five entries written before the first `observe`, it gets the last.
#
# Needs Go 1.27, Rust and Python 3.15. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'

# The build needs a protoc, and Python's gRPC tools have one.
python3 -m venv venv
venv/bin/pip -q --disable-pip-version-check install grpcio-tools==1.86.1
printf '#!/bin/sh\nexec "%s/venv/bin/python" -m grpc_tools.protoc "$@"\n' "$folder" >protoc
chmod +x protoc

mkdir -p user/src
cat >user/Cargo.toml <<'TOML'
[package]
name = "user"
edition = "2021"

[dependencies]
etcd-client = "=0.18.0"
futures = "0.3"
rust-etcd-utils = "=0.14.0"
tokio = { version = "1", features = ["macros", "rt-multi-thread", "time"] }

[profile.dev]
debug = false
TOML
cat >user/src/main.rs <<'RUST'
use etcd_client::{Client, Error, Txn, TxnOp, WatchOptions};
use futures::{stream, Stream, StreamExt};
use rust_etcd_utils::log::LogWatcher;
use rust_etcd_utils::watcher::{WatchClientExt, WatchEvent};
use std::{env, pin::pin, process, time::Duration};
use tokio::time::timeout;

/// Reads until nothing has come for 3 s.
async fn expect(label: &str, values: impl Stream<Item = i32>, expected: &[i32]) {
    let mut values = pin!(values);
    let mut seen = Vec::new();
    while let Ok(Some(value)) = timeout(Duration::from_secs(3), values.next()).await {
        seen.push(value);
    }
    println!("{label:56}{seen:?}");
    if seen != expected {
        process::exit(1);
    }
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let mut etcd = Client::connect([env::args().nth(1).unwrap()], None).await?;

    let puts = [1, 2, 3].map(|n| TxnOp::put(format!("job/{n}"), n.to_string(), None));
    let revision = etcd.txn(Txn::new().and_then(puts)).await?.header().unwrap().revision();
    let options = Some(WatchOptions::new().with_prefix().with_start_revision(revision));
    let events = etcd.watch_client().json_watch_stream("job/", options.clone()).map(|event| match event {
        WatchEvent::Put { value, .. } => value,
        WatchEvent::Delete { .. } => -1,
    });
    expect("a transaction puts three keys; json_watch_stream", events, &[1, 2, 3]).await;
    let puts = etcd.watch_client().json_put_watch_stream("job/", options).map(|(_, value)| value);
    expect("json_put_watch_stream", puts, &[3]).await;

    let reader = LogWatcher::new(etcd.clone(), "log").await?;
    for entry in 1..=5 {
        etcd.put("log", entry.to_string(), None).await?;
    }
    let entries = stream::unfold(reader, |mut reader| async { Some((reader.observe().await?, reader)) });
    expect("a LogWatcher is made, 1 to 5 are written; it observes", entries, &[5]).await;
    Ok(())
}
RUST
(
  cd user
  PROTOC=$folder/protoc cargo build -q --target-dir target
  cargo tree -q --depth 1 --prefix none | grep rust-etcd-utils
)

client=http://127.0.0.1:32690
peer=http://127.0.0.1:32691
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 60 user/target/debug/user "$client"
