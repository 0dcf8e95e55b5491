// The load that `measure.ts` describes, by grpc-java on Netty (as jetcd has it).
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;

final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
  public InputStream stream(byte[] value) {
    return new ByteArrayInputStream(value);
  }

  public byte[] parse(InputStream stream) {
    try {
      return stream.readAllBytes();
    } catch (IOException e) {
      throw Status.INTERNAL.withCause(e).asRuntimeException();
    }
  }
};

MethodDescriptor<byte[], byte[]> method(MethodDescriptor.MethodType type, String name) {
  return MethodDescriptor.<byte[], byte[]>newBuilder()
      .setType(type)
      .setFullMethodName(name)
      .setRequestMarshaller(BYTES)
      .setResponseMarshaller(BYTES)
      .build();
}

byte[] hex(String text) {
  return HexFormat.of().parseHex(text);
}

/** Events in an answer: each of them holds the key. */
int events(byte[] answer) {
  int count = 0;
  for (int at = 0; at + 2 < answer.length; at++) {
    if (answer[at] == 10 && answer[at + 1] == 1 && answer[at + 2] == 'k') count++;
  }
  return count;
}

void main(String[] args) throws Exception {
  int watches = Integer.parseInt(args[1]);
  int writes = Integer.parseInt(args[2]);
  int reads = Integer.parseInt(args[3]);
  int cancels = Integer.parseInt(args[4]);
  var watch = method(MethodDescriptor.MethodType.BIDI_STREAMING, "etcdserverpb.Watch/Watch");
  var put = method(MethodDescriptor.MethodType.UNARY, "etcdserverpb.KV/Put");
  var range = method(MethodDescriptor.MethodType.UNARY, "etcdserverpb.KV/Range");
  ManagedChannel managed =
      NettyChannelBuilder.forTarget("dns:///" + args[0])
          .usePlaintext()
          .maxInboundMessageSize(Integer.MAX_VALUE)
          .build();
  Metadata metadata = new Metadata();
  metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "t".repeat(1000));
  Channel channel =
      ClientInterceptors.intercept(managed, MetadataUtils.newAttachHeadersInterceptor(metadata));

  var created = new CountDownLatch(watches);
  var done = new CountDownLatch(watches);
  var streams = new ArrayList<StreamObserver<byte[]>>();
  for (int index = 0; index < watches; index++) {
    var requests =
        ClientCalls.asyncBidiStreamingCall(
            channel.newCall(watch, CallOptions.DEFAULT),
            new StreamObserver<byte[]>() {
              int seen = -1;

              public void onNext(byte[] answer) {
                if (seen < 0) {
                  seen = 0;
                  created.countDown();
                  return;
                }
                int before = seen;
                seen += events(answer);
                if (before < writes && seen >= writes) done.countDown();
              }

              public void onError(Throwable error) {
                System.err.println(error);
              }

              public void onCompleted() {}
            });
    requests.onNext(hex("0a060a016b12016c"));
    streams.add(requests);
  }
  created.await();
  var pool = Executors.newFixedThreadPool(32);
  List<Future<byte[]>> answers = new ArrayList<>();
  for (int index = 0; index < writes; index++) {
    answers.add(
        pool.submit(
            () -> ClientCalls.blockingUnaryCall(channel, put, CallOptions.DEFAULT, hex("0a016b120176"))));
  }
  for (var answer : answers) answer.get();
  done.await();
  for (var stream : streams) stream.onCompleted();
  for (int index = 0; index < reads; index++) {
    ClientCalls.blockingUnaryCall(channel, range, CallOptions.DEFAULT, hex("0a016c"));
  }
  var calls = new ArrayList<Future<byte[]>>();
  for (int index = 0; index < cancels; index++) {
    ClientCall<byte[], byte[]> call = channel.newCall(range, CallOptions.DEFAULT);
    calls.add(ClientCalls.futureUnaryCall(call, hex("0a016b")));
  }
  for (var call : calls) call.cancel(true);
  ClientCalls.blockingUnaryCall(channel, range, CallOptions.DEFAULT, hex("0a016b"));
  managed.shutdownNow();
  pool.shutdown();
}
