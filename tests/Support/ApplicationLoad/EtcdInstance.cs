using System.Globalization;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

namespace Orleans.Doozer.ApplicationLoad;

/// <summary>Uses etcd's lock service, compare-and-set and watches through dotnet-etcd.</summary>
internal sealed class EtcdInstance(string node, SemaphoreSlim changes) : IInstance, IDisposable
{
    private const int LeaseSeconds = 600;

    private readonly EtcdClient _etcd =
        new("http://" + node, configureChannelOptions: channel => channel.Credentials = ChannelCredentials.Insecure);

    private Task<LeaseGrantResponse>? _lease;

    public void Dispose() => _etcd.Dispose();

    public Task PutAsync(string key, string value) => _etcd.PutAsync(key, value);

    public async Task LockAndUnlockAsync(string name)
    {
        _lease ??= _etcd.LeaseGrantAsync(new() { TTL = LeaseSeconds });
        var lease = await _lease;
        var held = await _etcd.LockAsync(new V3Lockpb.LockRequest { Name = ByteString.CopyFromUtf8(name), Lease = lease.ID });
        await _etcd.UnlockAsync(new V3Lockpb.UnlockRequest { Key = held.Key });
    }

    public async Task IncrementAsync(string key)
    {
        var name = ByteString.CopyFromUtf8(key);
        TxnResponse result;
        do
        {
            var entry = (await _etcd.GetAsync(key)).Kvs.FirstOrDefault();
            var revision = entry?.ModRevision ?? 0;
            var next = 1 + long.Parse(entry?.Value.ToStringUtf8() ?? "0", CultureInfo.InvariantCulture);
            result = await _etcd.TransactionAsync(new()
            {
                Compare = { new Compare { Key = name, Target = Compare.Types.CompareTarget.Mod, ModRevision = revision } },
                Success = { new RequestOp { RequestPut = new() { Key = name, Value = ByteString.CopyFromUtf8($"{next}") } } },
            });
        }
        while (!result.Succeeded);
    }

    public Task StartWatchingAsync(string key) => _etcd.WatchAsync(key, (WatchResponse response) => Report(response));

    public async Task StartFollowingSettingsAsync(string directory)
    {
        var settings = new Dictionary<string, string>(await _etcd.GetRangeValAsync(directory + "/"));
        await _etcd.WatchRangeAsync(directory + "/", (WatchResponse response) =>
        {
            // A configuration provider replaces its dictionary, because other threads read it.
            settings = new(settings);
            foreach (var change in response.Events)
            {
                settings[change.Kv.Key.ToStringUtf8()] = change.Kv.Value.ToStringUtf8();
            }

            Report(response);
        });
    }

    private void Report(WatchResponse response)
    {
        if (response.Events.Count > 0)
        {
            changes.Release(response.Events.Count);
        }
    }
}
