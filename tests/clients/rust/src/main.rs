//! What users of etcd do from Rust, with `etcd-client`. Usage: quorate-client-rust HOST:PORT,... PREFIX EVENTS TTL SECONDS
//!
//! Prints what it sees, one line each, for `support/story.ts` to judge.
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use etcd_client::{
    Client, Compare, CompareOp, ConnectOptions, DeleteOptions, Error, GetOptions, LockOptions, PutOptions, Txn,
    TxnOp, WatchOptions,
};
use tokio::time::sleep;

const BATCH: usize = 20;
static WRITTEN: AtomicBool = AtomicBool::new(false);

/// A member that is dead, silent or without a leader costs an error; the client takes another by itself.
macro_rules! until_done {
    ($attempt:expr) => {
        loop {
            match $attempt.await {
                Ok(answer) => break answer,
                Err(_) => sleep(Duration::from_millis(100)).await,
            }
        }
    };
}

async fn use_keys(mut client: Client, prefix: &str) -> Result<(), Error> {
    let (a, b) = (format!("{prefix}a"), format!("{prefix}b"));
    client.put(a.clone(), "one", None).await?;
    let answer = client.put(a.clone(), "two", Some(PutOptions::new().with_prev_key())).await?;
    assert_eq!(answer.prev_key().unwrap().value(), b"one");
    let swap = Txn::new()
        .when([Compare::value(a.clone(), CompareOp::Equal, "two")])
        .and_then([TxnOp::put(b.clone(), "three", None), TxnOp::delete(a, None)]);
    assert!(client.txn(swap.clone()).await?.succeeded());
    assert!(!client.txn(swap).await?.succeeded());
    let all = client.get(prefix, Some(GetOptions::new().with_prefix())).await?;
    assert_eq!(all.kvs().iter().map(|kv| kv.value()).collect::<Vec<_>>(), [b"three"]);
    let gone = client.delete(prefix, Some(DeleteOptions::new().with_prefix())).await?;
    assert_eq!(gone.deleted(), 1);
    println!("keys work");
    Ok(())
}

async fn write(mut client: Client, prefix: &str, events: usize) {
    for first in (1..=events).step_by(BATCH) {
        let put = |number: usize| TxnOp::put(format!("{prefix}events/{number}"), number.to_string(), None);
        let create = Txn::new()
            .when([Compare::create_revision(format!("{prefix}events/{first}"), CompareOp::Equal, 0)])
            .and_then((first..first + BATCH).map(put).collect::<Vec<_>>());
        until_done!(client.txn(create.clone()));
    }
    WRITTEN.store(true, Ordering::Relaxed);
}

async fn watch(mut client: Client, prefix: &str, events: usize) {
    let (mut seen, mut revision) = (0, 1);
    while seen < events {
        let options = WatchOptions::new().with_prefix().with_start_revision(revision);
        let mut stream = until_done!(client.watch(format!("{prefix}events/"), Some(options.clone())));
        while let Ok(Some(answer)) = stream.message().await {
            for kv in answer.events().iter().filter_map(|event| event.kv()) {
                println!("event {}", kv.value_str().unwrap());
                (seen, revision) = (seen + 1, kv.mod_revision() + 1);
            }
            if seen >= events {
                return;
            }
        }
    }
}

async fn keep_lease(mut client: Client, prefix: &str, ttl: i64, time: Duration) {
    let (key, start) = (format!("{prefix}lease"), Instant::now());
    let lease = until_done!(client.lease_grant(ttl, None)).id();
    until_done!(client.put(key.clone(), "", Some(PutOptions::new().with_lease(lease))));
    while start.elapsed() < time || !WRITTEN.load(Ordering::Relaxed) {
        let (mut keeper, mut answers) = until_done!(client.lease_keep_alive(lease));
        while keeper.keep_alive().await.is_ok() && matches!(answers.message().await, Ok(Some(_))) {
            let count = until_done!(client.get(key.clone(), None)).count();
            println!("lease {}", if count == 0 { "gone" } else { "held" });
            sleep(Duration::from_millis(ttl as u64 * 200)).await;
            if start.elapsed() >= time && WRITTEN.load(Ordering::Relaxed) {
                break;
            }
        }
    }
    while until_done!(client.get(key.clone(), None)).count() > 0 {
        let _ = client.lease_revoke(lease).await;
    }
    println!("lease gone");
}

async fn take_turns(mut client: Client, prefix: &str, ttl: i64, name: &str) {
    while !WRITTEN.load(Ordering::Relaxed) {
        let lease = until_done!(client.lease_grant(ttl, None)).id();
        let options = LockOptions::new().with_lease(lease);
        if client.lock(format!("{prefix}lock"), Some(options)).await.is_ok() {
            println!("locked {name}");
            sleep(Duration::from_millis(10)).await;
            println!("unlocked {name}");
        }
        // Ends the lock, or what is left of an attempt that failed; a second attempt may find nothing.
        while until_done!(client.lease_time_to_live(lease, None)).ttl() > 0 {
            let _ = client.lease_revoke(lease).await;
        }
    }
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, addresses, prefix, events, ttl, seconds] = arguments.as_slice() else { panic!("five arguments") };
    let (events, time) = (events.parse().unwrap(), Duration::from_secs_f64(seconds.parse().unwrap()));
    let ttl = ttl.parse().unwrap();
    let options = ConnectOptions::new().with_timeout(Duration::from_secs(30));
    let addresses: Vec<&str> = addresses.split(',').collect();
    let client = Client::connect(addresses, Some(options)).await?;
    use_keys(client.clone(), prefix).await?;
    tokio::join!(
        write(client.clone(), prefix, events),
        watch(client.clone(), prefix, events),
        keep_lease(client.clone(), prefix, ttl, time),
        take_turns(client.clone(), prefix, ttl, "a"),
        take_turns(client.clone(), prefix, ttl, "b"),
        take_turns(client.clone(), prefix, ttl, "c"),
    );
    println!("done");
    Ok(())
}
