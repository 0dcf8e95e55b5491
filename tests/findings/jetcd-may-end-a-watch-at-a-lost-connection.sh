#!/bin/sh
# jetcd resumes a watch when its connection is lost, but not every time. If the client is writing other calls at that moment,
# grpc-java may report the loss as UNKNOWN ("channel closed") instead of UNAVAILABLE. jetcd takes that status for final: it calls
# the listener's onError as it does for any loss, then onCompleted, and the watch is over although the server is healthy.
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
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.WatchOption;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

public class Finding {
  static final int MAX_LOSSES = 500;

  interface Job {
    void run() throws Exception;
  }

  static void repeat(Job job) {
    new Thread(() -> {
      while (true) {
        try {
          job.run();
        } catch (Exception lost) {
          // Connections are lost on purpose.
        }
      }
    }).start();
  }

  static void pipe(Socket from, Socket to) {
    new Thread(() -> {
      try (from; to) {
        from.getInputStream().transferTo(to.getOutputStream());
      } catch (Exception lost) {
        // As above.
      }
    }).start();
  }

  static volatile Socket connection;

  public static void main(String[] args) throws Exception {
    var proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    repeat(() -> {
      var etcd = new Socket("127.0.0.1", 23779);
      connection = proxy.accept();
      connection.setTcpNoDelay(true);
      pipe(connection, etcd);
      pipe(etcd, connection);
    });
    var client = Client.builder().endpoints("http://127.0.0.1:" + proxy.getLocalPort()).build();
    var key = ByteSequence.from("key", ISO_8859_1);
    for (int readers = 0; readers < 8; readers++) repeat(() -> client.getKVClient().get(key).get(5, TimeUnit.SECONDS));

    var news = new LinkedBlockingQueue<String>();
    client.getWatchClient().watch(key, WatchOption.builder().withCreateNotify(true).build(), Watch.listener(
        created -> news.add("created"),
        error -> news.add(((EtcdException) error).getErrorCode() + ": " + error.getMessage()),
        () -> news.add("completed")));
    news.poll(60, TimeUnit.SECONDS);
    for (int losses = 1; losses <= MAX_LOSSES; losses++) {
      Thread.sleep(100);
      connection.close();
      var error = news.poll(60, TimeUnit.SECONDS);
      if (!"completed".equals(news.poll(60, TimeUnit.SECONDS))) continue;
      System.out.println("resumed " + (losses - 1) + " times, then ended by " + error);
      System.exit("UNKNOWN: channel closed".equals(error) ? 0 : 1);
    }
    System.out.println("resumed all " + MAX_LOSSES + " times");
    System.exit(1);
  }
}
END
java -cp 'lib/*' Finding.java 2>java.log
