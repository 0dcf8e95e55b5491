/*
 * What users of etcd do from .NET, on the HTTP/2 that Grpc.Net.Client uses. Usage: client HOST:PORT,... PREFIX EVENTS TTL SECONDS
 *
 * Prints what it sees, one line each, for `support/story.ts` to judge. Numbers of fields are those of etcd's `rpc.proto`.
 */
using System.Diagnostics;

const int Batch = 20;
var (prefix, events, ttl, seconds) = (args[1], int.Parse(args[2]), long.Parse(args[3]), double.Parse(args[4]));
var etcd = new Etcd(args[0].Split(','));
var written = false;

Message Key(string key) => new() { { 1, prefix + key } };
Message Under(string start) => new() { { 1, start }, { 2, start[..^1] + (char)(start[^1] + 1) } };
Message Pair(string key, string value, long lease = 0, long withPrevious = 0) =>
    new() { { 1, prefix + key }, { 2, value }, { 3, lease }, { 4, withPrevious } };

// A member that is dead, silent or without a leader costs an error; the next attempt goes to another.
async Task<Message> UntilDone(string method, Message request)
{
    while (true)
    {
        try
        {
            return await etcd.Ask(method, request);
        }
        catch (RpcException)
        {
            await Task.Delay(100);
        }
    }
}

void Check(bool holds)
{
    if (!holds) throw new UnreachableException();
}

async Task UseKeys()
{
    await etcd.Ask("etcdserverpb.KV/Put", Pair("a", "one"));
    var answer = await etcd.Ask("etcdserverpb.KV/Put", Pair("a", "two", withPrevious: 1));
    Check(answer.All(2).Single().Text(5) == "one");
    var isTwo = new Message { { 2, 3 }, { 3, prefix + "a" }, { 7, "two" } };
    Message putB = new() { { 2, Pair("b", "three") } }, deleteA = new() { { 3, Key("a") } };
    var swap = new Message { { 1, isTwo }, { 2, putB }, { 2, deleteA } };
    Check((await etcd.Ask("etcdserverpb.KV/Txn", swap)).Number(2) == 1);
    Check((await etcd.Ask("etcdserverpb.KV/Txn", swap)).Number(2) == 0);
    var all = (await etcd.Ask("etcdserverpb.KV/Range", Under(prefix))).All(2);
    Check(all.Single().Text(5) == "three");
    Check((await etcd.Ask("etcdserverpb.KV/DeleteRange", Key("b"))).Number(2) == 1);
    Console.WriteLine("keys work");
}

async Task Write()
{
    for (var first = 1; first <= events; first += Batch)
    {
        var isNew = new Message { { 2, 1 }, { 3, $"{prefix}events/{first}" }, { 5, 0 } };
        var puts = Enumerable.Range(first, Batch).Select(number => new Message { { 2, Pair($"events/{number}", $"{number}") } });
        await UntilDone("etcdserverpb.KV/Txn", new() { { 1, isNew }, { 2, puts } });
    }
    written = true;
}

async Task Watch()
{
    for (long seen = 0, revision = 1; seen < events;)
    {
        using var call = etcd.Open("etcdserverpb.Watch/Watch");
        var create = Under(prefix + "events/");
        create.Add(3, revision);
        call.Write(new() { { 1, create } });
        try
        {
            while (seen < events && await call.Next() is { } answer)
            {
                foreach (var pair in answer.All(11).SelectMany(each => each.All(2)))
                {
                    Console.WriteLine($"event {pair.Text(5)}");
                    (seen, revision) = (seen + 1, pair.Number(3) + 1);
                }
            }
        }
        catch (RpcException)
        {
            await Task.Delay(100);
        }
    }
}

async Task SayWhetherHeld()
{
    var count = (await UntilDone("etcdserverpb.KV/Range", Key("lease"))).Number(4);
    Console.WriteLine(count == 0 ? "lease gone" : "lease held");
}

async Task KeepLease()
{
    var clock = Stopwatch.StartNew();
    bool IsOver() => clock.Elapsed.TotalSeconds >= seconds && written;
    var lease = (await UntilDone("etcdserverpb.Lease/LeaseGrant", new() { { 1, ttl } })).Number(2);
    await UntilDone("etcdserverpb.KV/Put", Pair("lease", "", lease));
    while (!IsOver())
    {
        using var call = etcd.Open("etcdserverpb.Lease/LeaseKeepAlive");
        try
        {
            do call.Write(new() { { 1, lease } });
            while (await call.Next() is not null && await LookAndWait());
        }
        catch (RpcException)
        {
            await Task.Delay(100);
        }
    }
    await End(lease);
    await SayWhetherHeld();

    async Task<bool> LookAndWait()
    {
        await SayWhetherHeld();
        await Task.Delay(TimeSpan.FromSeconds(ttl / 5.0));
        return !IsOver();
    }
}

// An answer that got lost makes the second attempt find nothing: what counts is that the lease is gone.
async Task End(long lease)
{
    while ((await UntilDone("etcdserverpb.Lease/LeaseTimeToLive", new() { { 1, lease } })).Number(3) > 0)
    {
        try
        {
            await etcd.Ask("etcdserverpb.Lease/LeaseRevoke", new() { { 1, lease } });
        }
        catch (RpcException)
        {
        }
    }
}

async Task TakeTurns(string name)
{
    while (!written)
    {
        var lease = (await UntilDone("etcdserverpb.Lease/LeaseGrant", new() { { 1, ttl } })).Number(2);
        try
        {
            await etcd.Ask("v3lockpb.Lock/Lock", new() { { 1, prefix + "lock" }, { 2, lease } });
            Console.WriteLine($"locked {name}");
            await Task.Delay(10);
            Console.WriteLine($"unlocked {name}");
        }
        catch (RpcException)
        {
            // Ending the lease takes back whatever came of the attempt.
        }
        await End(lease);
    }
}

await UseKeys();
Task[] jobs = [Write(), Watch(), KeepLease(), TakeTurns("a"), TakeTurns("b"), TakeTurns("c")];
await foreach (var job in Task.WhenEach(jobs)) await job;
Console.WriteLine("done");
