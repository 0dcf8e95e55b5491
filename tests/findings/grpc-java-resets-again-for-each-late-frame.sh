#!/bin/sh
# A call that grpc-java has cancelled is reset more than once: every frame of the answer that was already under way brings one more
# RST_STREAM. A server that takes many resets for an attack ("rapid reset") meets several for each honest cancellation, and
# more of them the slower the network.
#
# Needs Java 25 and Maven. Fetches grpc-java in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

version=1.76.0
cat >pom.xml <<END
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>$version</version></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
END
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'END'
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CountDownLatch;

public class Finding {
  static final int LATE_FRAMES = 10;

  static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    public byte[] parse(InputStream stream) {
      return new byte[0];
    }
  };

  static void frame(OutputStream out, int type, int flags, int stream, byte... payload) throws Exception {
    byte[] head = {0, 0, (byte) payload.length, (byte) type, (byte) flags, 0, 0, 0, (byte) stream};
    out.write(head);
    out.write(payload);
  }

  /** A server whose answer was under way when the call was cancelled. @return resets that came for the one call */
  static int serve(ServerSocket listener, CountDownLatch begun) throws Exception {
    try (var socket = listener.accept()) {
      var in = new DataInputStream(socket.getInputStream());
      var out = socket.getOutputStream();
      in.readFully(new byte[24]);
      frame(out, 4, 0, 0);
      int resets = 0;
      while (true) {
        int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
        int type = in.readUnsignedByte();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        byte[] payload = in.readNBytes(length);
        if (type == 4 && flags == 0) frame(out, 4, 1, 0);
        if (type == 6 && flags == 0) frame(out, 6, 1, 0, payload);
        if (type == 6 && flags == 1) return resets;
        if (type == 0 && flags == 1) begun.countDown();
        if (type == 3 && resets++ == 0) {
          // The head of an answer (status 200, content-type), then the beginning of a message, byte by byte.
          frame(out, 1, 4, stream, "\u0088\u000f\u0010\u0010application/grpc".getBytes(ISO_8859_1));
          for (int sent = 1; sent < LATE_FRAMES; sent++) frame(out, 0, 0, stream, (byte) 0);
          frame(out, 6, 0, 0, new byte[8]);
        }
      }
    }
  }

  public static void main(String[] args) throws Exception {
    var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    var channel = NettyChannelBuilder.forAddress("127.0.0.1", listener.getLocalPort()).usePlaintext().build();
    var method =
        MethodDescriptor.<byte[], byte[]>newBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("a.Service/Method")
            .setRequestMarshaller(BYTES)
            .setResponseMarshaller(BYTES)
            .build();
    var begun = new CountDownLatch(1);
    var call = ClientCalls.futureUnaryCall(channel.newCall(method, CallOptions.DEFAULT), new byte[1]);
    new Thread(() -> {
      try {
        begun.await();
        call.cancel(true);
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }).start();
    int resets = serve(listener, begun);
    System.out.println("1 call cancelled, " + LATE_FRAMES + " frames under way, " + resets + " resets");
    channel.shutdownNow();
    System.exit(resets > 1 ? 0 : 1);
  }
}
END
echo "grpc-java $version"
java -cp 'lib/*' Finding.java
