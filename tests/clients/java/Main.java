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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

public class Main {
    static final int BATCH = 20;
    static Client client;
    static String prefix;
    static int events;
    static long ttl;
    static volatile boolean written;

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    static ByteSequence key(String name) {
        return bytes(prefix + name);
    }

    static <T> T done(CompletableFuture<T> call) throws Exception {
        return call.get(30, TimeUnit.SECONDS);
    }

    /** A member that is dead, silent or without a leader costs an error; the client takes another by itself. */
    static <T> T untilDone(Supplier<CompletableFuture<T>> attempt) throws Exception {
        while (true) {
            try {
                return done(attempt.get());
            } catch (ExecutionException | TimeoutException failed) {
                Thread.sleep(100);
            }
        }
    }

    static void check(boolean holds) {
        if (!holds) throw new AssertionError();
    }

    static void useKeys() throws Exception {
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
        System.out.println("keys work");
    }

    static void write() throws Exception {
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
    static void watch() throws Exception {
        var nextRevision = new AtomicLong(1);
        var left = new AtomicInteger(events);
        while (left.get() > 0) {
            var ended = new CountDownLatch(1);
            var option = WatchOption.builder().isPrefix(true).withRevision(nextRevision.get()).build();
            var watcher = client.getWatchClient().watch(key("events/"), option, answer -> {
                if (ended.getCount() == 0) return;
                for (var event : answer.getEvents()) {
                    System.out.println("event " + event.getKeyValue().getValue());
                    nextRevision.set(event.getKeyValue().getModRevision() + 1);
                    if (left.decrementAndGet() == 0) ended.countDown();
                }
            }, failed -> ended.countDown());
            ended.await();
            watcher.close();
            Thread.sleep(100);
        }
    }

    static void sayWhetherHeld() throws Exception {
        long count = untilDone(() -> client.getKVClient().get(key("lease"))).getCount();
        System.out.println("lease " + (count == 0 ? "gone" : "held"));
    }

    static void keepLease(double seconds) throws Exception {
        long end = System.nanoTime() + (long) (seconds * 1e9);
        long lease = untilDone(() -> client.getLeaseClient().grant(ttl)).getID();
        var option = PutOption.builder().withLeaseId(lease).build();
        untilDone(() -> client.getKVClient().put(key("lease"), bytes(""), option));
        var keeper = client.getLeaseClient().keepAlive(lease, Observers.<LeaseKeepAliveResponse>observer(renewed -> {}));
        while (System.nanoTime() < end || !written) {
            sayWhetherHeld();
            Thread.sleep(ttl * 200);
        }
        keeper.close();
        end(lease);
        sayWhetherHeld();
    }

    /** An answer that got lost makes the second attempt find nothing: what counts is that the lease is gone. */
    static void end(long lease) throws Exception {
        while (untilDone(() -> client.getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT)).getTTL() > 0) {
            client.getLeaseClient().revoke(lease).orTimeout(30, TimeUnit.SECONDS).exceptionally(failed -> null).get();
        }
    }

    static void takeTurns(String name) throws Exception {
        while (!written) {
            long lease = untilDone(() -> client.getLeaseClient().grant(ttl)).getID();
            try {
                done(client.getLockClient().lock(key("lock"), lease));
                System.out.println("locked " + name);
                Thread.sleep(10);
                System.out.println("unlocked " + name);
            } catch (ExecutionException | TimeoutException failed) {
                // Ending the lease takes back whatever came of the attempt.
            }
            end(lease);
        }
    }

    interface Job {
        void run() throws Exception;
    }

    public static void main(String[] arguments) throws Exception {
        var endpoints = Stream.of(arguments[0].split(",")).map(address -> "http://" + address).toArray(String[]::new);
        prefix = arguments[1];
        events = Integer.parseInt(arguments[2]);
        ttl = Long.parseLong(arguments[3]);
        double seconds = Double.parseDouble(arguments[4]);
        client = Client.builder().endpoints(endpoints).build();
        useKeys();
        var jobs = List.<Job>of(Main::write, Main::watch, () -> keepLease(seconds),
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
        System.out.println("done");
        System.exit(0);
    }
}
