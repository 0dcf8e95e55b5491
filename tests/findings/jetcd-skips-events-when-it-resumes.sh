#!/bin/sh
# jetcd resumes a watch by itself, and one expects it to go on behind the last event that it delivered. It takes the revision in
# the header of the "created" response instead, if that is higher. So a watch of the past that loses its connection between that
# response and its first events skips them, and nothing tells the listener that events are missing.
#
# Needs Go 1.27, Java 25 and Maven. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o etcd go.etcd.io/etcd/server/v3
./etcd --version | head -n 1
./etcd --data-dir data --listen-client-urls http://127.0.0.1:23779 --advertise-client-urls http://127.0.0.1:23779 \
  --listen-peer-urls http://127.0.0.1:23780 2>etcd.log &
server=$!

version=0.8.7
cat >pom.xml <<END
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
END
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
echo "jetcd $version"

cat >Finding.java <<'END'
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.WatchOption;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

public class Finding {
  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, ISO_8859_1);
  }

  interface Job {
    void run() throws Exception;
  }

  static void start(Job job) {
    new Thread(() -> {
      try {
        job.run();
      } catch (Exception closed) {
        // The other side has gone.
      }
    }).start();
  }

  /** Carries one connection to etcd. If `fails`, it ends after the first DATA frame, which is the "created" response. */
  static void carry(Socket client, boolean fails) throws Exception {
    try (client; var etcd = new Socket("127.0.0.1", 23779)) {
      start(() -> client.getInputStream().transferTo(etcd.getOutputStream()));
      var frames = new DataInputStream(etcd.getInputStream());
      for (var head = new byte[9]; ; ) {
        frames.readFully(head);
        client.getOutputStream().write(head);
        client.getOutputStream().write(frames.readNBytes((head[1] & 255) << 8 | head[2] & 255));
        if (fails && head[3] == 0) break;
      }
      Thread.sleep(1000);
    }
  }

  static List<String> watch(boolean failsOnce) throws Exception {
    var proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    start(() -> {
      for (boolean fails = failsOnce; ; fails = false) carry(proxy.accept(), fails);
    });
    var values = new LinkedBlockingQueue<String>();
    Client.builder().endpoints("http://127.0.0.1:" + proxy.getLocalPort()).build().getWatchClient().watch(
        bytes("key"), WatchOption.builder().withRevision(1).build(),
        response -> response.getEvents().forEach(event -> values.add(event.getKeyValue().getValue().toString())),
        error -> {});
    var seen = new ArrayList<String>();
    while (!seen.contains("5") && !seen.contains(null)) seen.add(values.poll(30, TimeUnit.SECONDS));
    return seen;
  }

  public static void main(String[] args) throws Exception {
    var keys = Client.builder().endpoints("http://127.0.0.1:23779").build().getKVClient();
    for (int value = 1; value <= 5; value++) keys.put(bytes("key"), bytes("" + value)).get(60, TimeUnit.SECONDS);
    var steady = watch(false);
    var resumed = watch(true);
    System.out.println("five puts, watched from revision 1: " + steady);
    System.out.println("the same, resumed once:             " + resumed);
    System.exit(steady.size() == 5 && resumed.equals(List.of("5")) ? 0 : 1);
  }
}
END
java -cp 'lib/*' Finding.java 2>java.log
