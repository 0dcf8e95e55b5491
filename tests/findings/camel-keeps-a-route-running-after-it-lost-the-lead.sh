#!/bin/sh
# Camel's Etcd3RoutePolicy is a "clustered lock" that lets a route run on one node at a time. It stops the route only when a node
# starts without the lead. A node that loses the lead later knows it (`isLeader` is false), but its route goes on beside that of
# the new leader, also when it can reach etcd again. The policy has been deprecated since 4.9.0.
#
# Needs Go 1.27, Java 25 and Maven. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
version=4.10.5
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'

cat >pom.xml <<END
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.camel</groupId><artifactId>camel-core</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.apache.camel</groupId><artifactId>camel-etcd3</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
END
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
echo "Camel $version"

cat >Finding.java <<'END'
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.etcd3.policy.Etcd3RoutePolicy;
import org.apache.camel.impl.DefaultCamelContext;

@SuppressWarnings("removal")
public class Finding {
  static volatile boolean cut;

  /** A node whose route counts the ticks of a timer. */
  record Node(Etcd3RoutePolicy policy, AtomicInteger ticks) {}

  static Node start(String name, int port) throws Exception {
    var context = new DefaultCamelContext();
    var node = new Node(new Etcd3RoutePolicy("http://127.0.0.1:" + port), new AtomicInteger());
    node.policy.setCamelContext(context);
    node.policy.setServiceName(name);
    node.policy.setServicePath("/leader");
    node.policy.setTtl(9);
    node.policy.setTimeout(3);
    context.addRoutes(new RouteBuilder() {
      public void configure() {
        from("timer:job?period=100").routePolicy(node.policy).process(exchange -> node.ticks.incrementAndGet());
      }
    });
    context.start();
    return node;
  }

  /** Carries connections to etcd, and holds their bytes back during a cut. */
  static void relay(ServerSocket listener, int port) {
    try {
      while (true) {
        Socket client = listener.accept(), etcd = new Socket("127.0.0.1", port);
        new Thread(() -> copy(client, etcd)).start();
        new Thread(() -> copy(etcd, client)).start();
      }
    } catch (IOException error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void copy(Socket from, Socket to) {
    try (from; to) {
      var bytes = new byte[4096];
      for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
        while (cut) Thread.sleep(50);
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException | InterruptedException closed) {
      // The client connects again.
    }
  }

  static String state(Node node) throws Exception {
    int before = node.ticks.get();
    Thread.sleep(2000);
    return (node.policy.isLeader() ? "leads" : "follows") + " and " + (node.ticks.get() > before ? "runs" : "rests");
  }

  /** Waits about a minute at most for a state of both nodes. */
  static void expect(String label, Node a, Node b, String expected) throws Exception {
    var seen = "";
    for (int i = 0; i < 15 && !seen.equals(expected); i++) seen = "a " + state(a) + ", b " + state(b);
    System.out.printf("%-32s%s%n", label, seen);
    if (!seen.equals(expected)) System.exit(1);
  }

  public static void main(String[] arguments) throws Exception {
    int port = Integer.parseInt(arguments[0]);
    var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    new Thread(() -> relay(listener, port)).start();

    var a = start("a", listener.getLocalPort());
    for (int i = 0; i < 300 && !a.policy.isLeader(); i++) Thread.sleep(100);
    var b = start("b", port);
    expect("at the start", a, b, "a leads and runs, b follows and rests");
    cut = true;
    expect("a is cut off from etcd", a, b, "a follows and runs, b leads and runs");
    cut = false;
    Thread.sleep(27_000);
    expect("three TTLs after the cut ended", a, b, "a follows and runs, b leads and runs");
    System.exit(0);
  }
}
END

port=31430
client=http://127.0.0.1:$port
peer=http://127.0.0.1:31431
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 300 java -cp 'lib/*' Finding.java "$port"
