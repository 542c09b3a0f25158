using System.Collections.Concurrent;
using System.Globalization;

namespace Orleans.Doozer;

/// <summary>Checks the records against the limits of the Doozer stores in the target, and reports how full those are.</summary>
internal sealed class TargetStores(CopyScope scope, PassLog log)
{
    private readonly ConcurrentDictionary<IDoozer, Store> _stores = [];

    public static bool LacksRoom(Exception exception) =>
        (exception as DoozerException ?? exception.InnerException as DoozerException) is { LacksRoom: true };

    /// <summary>Reads the limits of each store.</summary>
    public async Task OpenAsync(IReminderTable? reminders, CancellationToken cancellationToken)
    {
        var clients = new List<IDoozer>();
        foreach (var name in scope.Storages)
        {
            if (scope.Target[name].Doozer is { } storage)
            {
                clients.Add(storage.Doozer);
                var encrypts = storage.Encrypt == true;
                log.Note($"Storage {name} is in the store '{storage.Doozer.Store}': "
                    + $"compression is {OnOrOff(storage.MayCompress(encrypts))}, encryption is {OnOrOff(encrypts)}");
            }
        }

        if (reminders is DoozerReminderTable table)
        {
            clients.Add(table.Doozer);
        }

        foreach (var client in clients.Distinct())
        {
            var limits = await ReadLimitsAsync(client, cancellationToken).ConfigureAwait(false);
            _stores[client] = new(limits.MaxValueBytes > 0 ? limits.MaxValueBytes : StateSize.DefaultLimit);
        }
    }

    /// <summary>Returns whether a state fits in one value. Reports one that does not fit, or that soon may not.</summary>
    public bool CheckSize(StateKey key, byte[] bytes)
    {
        if (scope.Target[key.Storage].Doozer is not { } storage)
        {
            return true;
        }

        // Encoding costs time, and adds at most a third and a short header.
        var limit = _stores[storage.Doozer].MaxValueBytes;
        if (bytes.Length < Math.Min(limit, ValueCodec.MaxBytes) / 2)
        {
            return true;
        }

        var size = Measure(storage, key, bytes);
        if (size > limit)
        {
            log.Problem(
                CopyProblemKind.StateTooLarge,
                $"The {key} takes {size} bytes as stored, but Doozer allows {limit}. Turn on compression, make the state "
                    + "smaller, or keep it in a storage that stays in its database and is in SkippedStorages.");
            return false;
        }

        if (StateSize.IsNearLimit(size, limit))
        {
            log.Warn($"The {key} takes {size} of at most {limit} bytes as stored. If it grows, its writes will fail. Turn on "
                + "compression, limit its growth, or keep it in a database.");
        }
        else if (storage.MayCompress(storage.Encrypt == true) && StateSize.IsNearLimit(bytes.Length, ValueCodec.MaxBytes))
        {
            log.Warn($"The {key} takes {bytes.Length} of at most {ValueCodec.MaxBytes} bytes before compression. If it grows, "
                + "its writes will fail. Limit its growth, or keep it in a database.");
        }

        return true;
    }

    public void AddRejected(StateKey key, byte[] bytes, Exception rejection)
    {
        var storage = scope.Target[key.Storage].Doozer!;
        AddRejected(storage.Doozer, storage.Files.Of(key.Grain, key.Name).Length + Measure(storage, key, bytes), rejection);
    }

    /// <summary>Counts a record for which its store had no room. All of them together are one problem.</summary>
    public void AddRejected(IDoozer client, int bytes, Exception rejection)
    {
        var store = _stores[client];
        Interlocked.Increment(ref store.RejectedRecords);
        Interlocked.Add(ref store.RejectedBytes, bytes);
        store.Reason ??= (rejection as DoozerException ?? rejection.InnerException)!.Message.TrimEnd('.');
    }

    public async Task ReportAsync(CancellationToken cancellationToken)
    {
        foreach (var (client, store) in _stores)
        {
            var limits = await ReadLimitsAsync(client, cancellationToken).ConfigureAwait(false);
            log.Note($"Store '{client.Store}': size {Describe(limits.Bytes, limits.MaxBytes)}, "
                + $"memory {Describe(limits.MemoryBytes, limits.MaxMemoryBytes)}, "
                + $"disk {Describe(limits.DiskBytes, limits.MaxDiskBytes)}");
            if (store.RejectedRecords > 0)
            {
                log.Problem(
                    CopyProblemKind.StoreFull,
                    $"The store '{client.Store}' had no room for {store.RejectedRecords} records: {store.Reason}. With them, its "
                        + $"size would be {Describe(limits.Bytes + store.RejectedBytes, limits.MaxBytes)}. Turn on compression "
                        + "for all states with Compress=true, enlarge the nodes, or keep a storage in its database. Then "
                        + "repeat the pass.");
            }
        }
    }

    private static string OnOrOff(bool isOn) => isOn ? "on" : "off";

    private static string Describe(long bytes, long limit)
    {
        const double MiB = 1 << 20;
        return limit is > 0 and < long.MaxValue
            ? string.Create(CultureInfo.InvariantCulture, $"{bytes / MiB:0.0} of {limit / MiB:0.0} MiB ({100 * bytes / limit}%)")
            : string.Create(CultureInfo.InvariantCulture, $"{bytes / MiB:0.0} MiB");
    }

    private static int Measure(DoozerGrainStorage storage, StateKey key, byte[] bytes)
    {
        if (bytes.Length > ValueCodec.MaxBytes)
        {
            return bytes.Length;
        }

        var path = storage.Files.Of(key.Grain, key.Name);
        var encrypts = storage.Encrypt == true;
        return storage.Codec.Encode(path, bytes, storage.ShouldCompress(bytes, encrypts), encrypts).Length;
    }

    private static Task<StoreLimits> ReadLimitsAsync(IDoozer client, CancellationToken cancellationToken) =>
        CopyException.RequireAsync(
            $"read the limits of the store '{client.Store}'",
            () => new ClusterInspector((DoozerClient)client).ReadLimitsAsync(cancellationToken),
            cancellationToken);

    private sealed class Store(int maxValueBytes)
    {
        public int RejectedRecords;
        public long RejectedBytes;

        public int MaxValueBytes => maxValueBytes;

        public string? Reason { get; set; }
    }
}
