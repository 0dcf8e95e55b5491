//! The load that `measure.ts` describes, by tonic (on hyper and h2).

use bytes::{Buf, BufMut, Bytes};
use http::uri::PathAndQuery;
use tokio_stream::{Stream, StreamExt};
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Status};

#[derive(Clone, Default)]
struct Plain;

impl Codec for Plain {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Plain;
    type Decoder = Plain;
    fn encoder(&mut self) -> Plain {
        Plain
    }
    fn decoder(&mut self) -> Plain {
        Plain
    }
}

impl Encoder for Plain {
    type Item = Bytes;
    type Error = Status;
    fn encode(&mut self, item: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put(item);
        Ok(())
    }
}

impl Decoder for Plain {
    type Item = Bytes;
    type Error = Status;
    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

const WATCH: &[u8] = b"\x0a\x06\x0a\x01k\x12\x01l";
const PUT: &[u8] = b"\x0a\x01k\x12\x01v";
const LARGE: &[u8] = b"\x0a\x01l";
const SMALL: &[u8] = b"\x0a\x01k";

fn client(channel: &Channel) -> Grpc<Channel> {
    Grpc::new(channel.clone()).max_decoding_message_size(usize::MAX)
}

fn request<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.metadata_mut().insert("token", "t".repeat(1000).parse().unwrap());
    request
}

async fn call(channel: &Channel, path: &'static str, message: &'static [u8]) -> Bytes {
    let mut client = client(channel);
    client.ready().await.unwrap();
    let path = PathAndQuery::from_static(path);
    client.unary(request(Bytes::from_static(message)), path, Plain).await.unwrap().into_inner()
}

async fn watch(channel: &Channel) -> impl Stream<Item = Result<Bytes, Status>> + use<> {
    let mut client = client(channel);
    client.ready().await.unwrap();
    let path = PathAndQuery::from_static("/etcdserverpb.Watch/Watch");
    let requests = tokio_stream::once(Bytes::from_static(WATCH)).chain(tokio_stream::pending());
    client.streaming(request(requests), path, Plain).await.unwrap().into_inner()
}

#[tokio::main]
async fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let count = |index: usize| arguments[index].parse::<usize>().unwrap();
    let (watches, writes, reads, cancels) = (count(2), count(3), count(4), count(5));
    let channel = Endpoint::from_shared(format!("http://{}", arguments[1])).unwrap().connect().await.unwrap();

    let mut followers = Vec::new();
    for _ in 0..watches {
        let mut answers = watch(&channel).await;
        answers.next().await.unwrap().unwrap();
        followers.push(tokio::spawn(async move {
            // One answer may bring several events: each of them holds the key.
            let mut events = 0;
            while events < writes {
                let answer = answers.next().await.unwrap().unwrap();
                events += answer.windows(3).filter(|part| *part == b"\x0a\x01k").count();
            }
        }));
    }
    let mut writers = Vec::new();
    for _ in 0..32 {
        let channel = channel.clone();
        writers.push(tokio::spawn(async move {
            for _ in 0..writes.div_ceil(32) {
                call(&channel, "/etcdserverpb.KV/Put", PUT).await;
            }
        }));
    }
    for task in writers.into_iter().chain(followers) {
        task.await.unwrap();
    }
    for _ in 0..reads {
        call(&channel, "/etcdserverpb.KV/Range", LARGE).await;
    }
    let mut calls = Vec::new();
    for _ in 0..cancels {
        let channel = channel.clone();
        calls.push(tokio::spawn(async move { call(&channel, "/etcdserverpb.KV/Range", SMALL).await }));
    }
    tokio::task::yield_now().await;
    for call in &calls {
        call.abort();
    }
    call(&channel, "/etcdserverpb.KV/Range", SMALL).await;
}
