#!/bin/sh
# One expects flow control to hold a server back while a watch is not read. With Rust's etcd-client that is so only for large events.
# Its HTTP/2 library, h2 under tonic, has a budget for unread DATA frames of less than 256 bytes, and uses it up before the window is
# full. After about 13,000 small events the client closes its own connection with "too_many_data_frames". The watch ends with
# RESOURCE_EXHAUSTED, which looks like a refusal by the server.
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
etcd-client = { version = "=0.21.1", default-features = false }
h2 = "=0.4.21"
tokio = { version = "1", features = ["macros", "rt-multi-thread", "time"] }
TOML
cat >user/src/main.rs <<'RUST'
use etcd_client::Client;
use std::time::Duration;

/// Lets `count` events arrive while the watch is not read, and returns how many can be read then.
async fn pause(address: &str, count: usize, value_bytes: usize) -> usize {
    let mut reader = Client::connect([address], None).await.unwrap();
    let writer = Client::connect([address], None).await.unwrap();
    let mut watch = reader.watch("key", None).await.unwrap();
    assert!(watch.message().await.unwrap().unwrap().created());

    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..8 {
        let mut writer = writer.clone();
        tasks.spawn(async move {
            for _ in 0..count / 8 {
                writer.put("key", vec![b'x'; value_bytes], None).await.unwrap();
            }
        });
    }
    tasks.join_all().await;
    tokio::time::sleep(Duration::from_secs(1)).await;

    let mut seen = 0;
    while seen < count {
        match watch.message().await {
            Ok(Some(response)) => seen += response.events().len(),
            end => {
                println!("the watch ends: {:?}", end.map(|_| ()));
                break;
            }
        }
    }
    println!("values of {value_bytes} bytes: {seen} of {count} events");
    seen
}

#[tokio::main]
async fn main() {
    let address = std::env::args().nth(1).unwrap();
    let large = pause(&address, 20_000, 300).await;
    let small = pause(&address, 20_000, 1).await;
    assert!(large == 20_000 && small < 20_000, "expected that only small events end the watch");
}
RUST
(
  cd user
  PROTOC=$folder/protoc cargo build -q --target-dir target
  cargo tree -q --depth 1 --prefix none | grep -E 'etcd-client|h2'
)

client=http://127.0.0.1:32712
peer=http://127.0.0.1:32713
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 180 user/target/debug/user "$client"
