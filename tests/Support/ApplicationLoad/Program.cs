using System.Diagnostics;
using Orleans.Doozer;
using Orleans.Doozer.ApplicationLoad;

if (args is not [("etcd" or "orleans" or "tcp") and var client, var addresses])
{
    Console.Error.WriteLine("usage: Orleans.Doozer.ApplicationLoad etcd|orleans|tcp HOST:PORT,...");
    return 2;
}

var nodes = addresses.Split(',');
using var changes = new SemaphoreSlim(0);
var workload = new ApplicationWorkload(client == "etcd" ? ConnectToEtcd : ConnectToDoozer, changes);
var clock = Stopwatch.StartNew();
await workload.ConnectAsync(1);
var firstAnswer = clock.Elapsed;

// The first pass only warms up the JIT compiler.
await workload.RunAsync();
var results = await workload.RunAsync();
results["First answer in a new process (ms)"] = firstAnswer.TotalMilliseconds;
Console.WriteLine(System.Text.Json.JsonSerializer.Serialize(results));
return 0;

IInstance ConnectToEtcd(int number) => new EtcdInstance(nodes[number % nodes.Length], changes);

IInstance ConnectToDoozer(int number) => new DoozerInstance(
    DoozerClient.Connect("doozer:?ca=" + string.Join("&ca=", nodes), new() { SinglePort = client == "tcp" }), changes);
