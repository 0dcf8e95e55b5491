#!/bin/sh
# HTTP/2 forbids DATA on a stream that the sender has reset. grpc-java on Netty sends it all the same, when a call is cancelled or
# times out before its request was flushed: the reset overtakes the request. A server that ends the connection for that, as
# RFC 9113 allows, fails all other calls of an honest client.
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
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.util.HashSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

public class Finding {
  static final int CALLS = 5_000;

  static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    public byte[] parse(InputStream stream) {
      return new byte[0];
    }
  };

  /** A server that answers no call. @return streams on which DATA came after RST_STREAM */
  static int serve(ServerSocket listener) throws Exception {
    var reset = new HashSet<Integer>();
    var late = new HashSet<Integer>();
    try (var socket = listener.accept()) {
      socket.setSoTimeout(5_000);
      var in = new DataInputStream(socket.getInputStream());
      in.readFully(new byte[24]);
      // Empty SETTINGS, and the acknowledgement of the client's.
      socket.getOutputStream().write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 4, 1, 0, 0, 0, 0});
      while (true) {
        int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
        int type = in.readUnsignedByte();
        in.readUnsignedByte();
        int stream = in.readInt();
        in.readNBytes(length);
        if (type == 3) reset.add(stream);
        if (type == 0 && reset.contains(stream)) late.add(stream);
      }
    } catch (SocketTimeoutException quiet) {
      return late.size();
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
    new Thread(() -> {
      for (int count = 0; count < CALLS; count++) {
        var options = CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MILLISECONDS);
        ClientCalls.futureUnaryCall(channel.newCall(method, options), new byte[1]);
        LockSupport.parkNanos(200_000);
      }
    }).start();
    int late = serve(listener);
    System.out.println(CALLS + " calls timed out, " + late + " sent DATA after their reset");
    channel.shutdownNow();
    System.exit(late > 0 ? 0 : 1);
  }
}
END
echo "grpc-java $version"
java -cp 'lib/*' Finding.java
