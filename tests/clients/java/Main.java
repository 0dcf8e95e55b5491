/*
 * What users of etcd do from Java, with jetcd. Usage: java Main HOST:PORT,... PREFIX EVENTS TTL SECONDS
 *
 * Prints what it sees, one line each, for `support/story.ts` to judge.
 */
import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;

final int BATCH = 20;
Client client;
String prefix;
int events;
long ttl;
volatile boolean written;

ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
}

ByteSequence key(String name) {
    return bytes(prefix + name);
}

<T> T done(CompletableFuture<T> call) throws Exception {
    return call.get(30, TimeUnit.SECONDS);
}

/** A member that is dead, silent or without a leader costs an error; the client takes another by itself. */
<T> T untilDone(Supplier<CompletableFuture<T>> attempt) throws Exception {
    while (true) {
        try {
            return done(attempt.get());
        } catch (ExecutionException | TimeoutException _) {
            Thread.sleep(100);
        }
    }
}

void check(boolean holds) {
    if (!holds) throw new AssertionError();
}

void useKeys() throws Exception {
    var kv = client.getKVClient();
    done(kv.put(key("a"), bytes("one")));
    var previous = done(kv.put(key("a"), bytes("two"), PutOption.builder().withPrevKV().build())).getPrevKv();
    check(previous.getValue().equals(bytes("one")));
    Supplier<CompletableFuture<TxnResponse>> swap = () -> kv.txn()
        .If(new Cmp(key("a"), Cmp.Op.EQUAL, CmpTarget.value(bytes("two"))))
        .Then(Op.put(key("b"), bytes("three"), PutOption.DEFAULT), Op.delete(key("a"), DeleteOption.DEFAULT))
        .commit();
    check(done(swap.get()).isSucceeded());
    check(!done(swap.get()).isSucceeded());
    var all = done(kv.get(bytes(prefix), GetOption.builder().isPrefix(true).build())).getKvs();
    check(all.size() == 1 && all.get(0).getValue().equals(bytes("three")));
    check(done(kv.delete(key("b"))).getDeleted() == 1);
    IO.println("keys work");
}

void write() throws Exception {
    for (int first = 1; first <= events; first += BATCH) {
        var isNew = new Cmp(key("events/" + first), Cmp.Op.EQUAL, CmpTarget.createRevision(0));
        var puts = IntStream.range(first, first + BATCH)
            .mapToObj(number -> Op.put(key("events/" + number), bytes("" + number), PutOption.DEFAULT))
            .toArray(Op[]::new);
        untilDone(() -> client.getKVClient().txn().If(isNew).Then(puts).commit());
    }
    written = true;
}

/** Opens a new watch after every error: one that jetcd resumes by itself can end, or skip events. */
void watch() throws Exception {
    var nextRevision = new AtomicLong(1);
    var left = new AtomicInteger(events);
    while (left.get() > 0) {
        var ended = new CountDownLatch(1);
        var option = WatchOption.builder().isPrefix(true).withRevision(nextRevision.get()).build();
        var watcher = client.getWatchClient().watch(key("events/"), option, answer -> {
            if (ended.getCount() == 0) return;
            for (var event : answer.getEvents()) {
                IO.println("event " + event.getKeyValue().getValue());
                nextRevision.set(event.getKeyValue().getModRevision() + 1);
                if (left.decrementAndGet() == 0) ended.countDown();
            }
        }, _ -> ended.countDown());
        ended.await();
        watcher.close();
        Thread.sleep(100);
    }
}

void sayWhetherHeld() throws Exception {
    long count = untilDone(() -> client.getKVClient().get(key("lease"))).getCount();
    IO.println("lease " + (count == 0 ? "gone" : "held"));
}

void keepLease(double seconds) throws Exception {
    long end = System.nanoTime() + (long) (seconds * 1e9);
    long lease = untilDone(() -> client.getLeaseClient().grant(ttl)).getID();
    var option = PutOption.builder().withLeaseId(lease).build();
    untilDone(() -> client.getKVClient().put(key("lease"), bytes(""), option));
    var keeper = client.getLeaseClient().keepAlive(lease, Observers.<LeaseKeepAliveResponse>observer(_ -> {}));
    while (System.nanoTime() < end || !written) {
        sayWhetherHeld();
        Thread.sleep(ttl * 200);
    }
    keeper.close();
    end(lease);
    sayWhetherHeld();
}

/** An answer that got lost makes the second attempt find nothing: what counts is that the lease is gone. */
void end(long lease) throws Exception {
    while (untilDone(() -> client.getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT)).getTTL() > 0) {
        client.getLeaseClient().revoke(lease).orTimeout(30, TimeUnit.SECONDS).exceptionally(_ -> null).get();
    }
}

void takeTurns(String name) throws Exception {
    while (!written) {
        long lease = untilDone(() -> client.getLeaseClient().grant(ttl)).getID();
        try {
            done(client.getLockClient().lock(key("lock"), lease));
            IO.println("locked " + name);
            Thread.sleep(10);
            IO.println("unlocked " + name);
        } catch (ExecutionException | TimeoutException _) {
            // Ending the lease takes back whatever came of the attempt.
        }
        end(lease);
    }
}

interface Job {
    void run() throws Exception;
}

void main(String[] arguments) throws Exception {
    var endpoints = Stream.of(arguments[0].split(",")).map(address -> "http://" + address).toArray(String[]::new);
    prefix = arguments[1];
    events = Integer.parseInt(arguments[2]);
    ttl = Long.parseLong(arguments[3]);
    double seconds = Double.parseDouble(arguments[4]);
    client = Client.builder().endpoints(endpoints).build();
    useKeys();
    var jobs = List.<Job>of(this::write, this::watch, () -> keepLease(seconds),
        () -> takeTurns("a"), () -> takeTurns("b"), () -> takeTurns("c"));
    var threads = jobs.stream().map(job -> new Thread(() -> {
        try {
            job.run();
        } catch (Throwable error) {
            error.printStackTrace();
            System.exit(1);
        }
    })).toList();
    threads.forEach(Thread::start);
    for (var thread : threads) thread.join();
    IO.println("done");
    System.exit(0);
}
