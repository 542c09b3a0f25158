using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Clients that ask for more than a small node can hold: tiny files until the store is full, large values, and thousands of
/// watches. Each flood moves from node to node, and expects rejections.
/// </summary>
internal sealed class Floods : Workload
{
    private const int FilesPerBurst = 500;
    private const int LargeFiles = 6;
    private const int WatchesPerBurst = 2_000;
    private static readonly TimeSpan BurstTimeout = TimeSpan.FromSeconds(3);
    private static readonly ByteString TinyValue = ByteString.CopyFromUtf8("1");
    private static readonly ByteString LargeValue = ByteString.CopyFrom(new byte[1_000_000]);
    private Func<Task> _end = null!;
    private int _tinyBursts;
    private bool _isDeleting;
    private long _tinyFiles;
    private long _largeValues;
    private long _fullStores;
    private long _watches;
    private long _rejectedWatches;

    /// <summary>Gets whether the drill is long enough for the tiny files to fill the store.</summary>
    public bool MustFillStore { get; init; }

    private string Summary => $"{_tinyFiles} tiny files, the store full {_fullStores} times, {_largeValues} values of 1 MB, "
        + $"{_watches} watches, {_rejectedWatches} of them rejected";

    public override Task StartAsync()
    {
        _end = Run.RunInBackground(stop => Task.WhenAll(
            RepeatAsync(FloodFilesAsync, TimeSpan.FromMilliseconds(50), stop),
            RepeatAsync(FloodValuesAsync, TimeSpan.FromMilliseconds(400), stop),
            RepeatAsync(FloodWatchesAsync, TimeSpan.FromSeconds(1), stop)));
        return Task.CompletedTask;
    }

    public override async Task<string> FinishAsync()
    {
        await Run.UntilAsync(() => _tinyFiles > 0 && _largeValues > 0 && _watches > 0, "every flood has reached a node");
        await _end();
        Require.That(_fullStores > 0 || !MustFillStore, $"the floods never filled the store: {Summary}");
        return Summary;
    }

    private static Request Set(string path, ByteString value) =>
        new() { Verb = DoozerVerb.Set, Path = path, Value = value, Rev = -1 };

    private static Task<Response[]> CallAllAsync(
        WireConnection connection, int count, Func<int, Request> create, CancellationToken stop) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(i => connection.CallAsync(create(i), stop)));

    private async Task RepeatAsync(Func<WireConnection, CancellationToken, Task> burst, TimeSpan pause, CancellationToken stop)
    {
        var nodes = Cluster.Addresses;
        for (var turn = 0; !stop.IsCancellationRequested; turn++)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
            timeout.CancelAfter(BurstTimeout);
            try
            {
                // A node that answers keeps the flood, so that one faulty node does not slow it down.
                using var connection = await WireConnection.OpenAsync(nodes[turn % nodes.Count], timeout.Token, Cluster.Identity);
                for (var bursts = 0; bursts < 40; bursts++)
                {
                    timeout.CancelAfter(BurstTimeout);
                    await burst(connection, timeout.Token);
                    await Task.Delay(pause, timeout.Token);
                }
            }
            catch (Exception exception) when (exception
                is SocketException or ConnectionLostException or NotAdmittedException or OperationCanceledException)
            {
                // The node is down, paused or unreachable, or the burst waits for changes.
                await Task.Delay(pause, stop);
            }
        }
    }

    /// <summary>Creates files until the store is full, and then deletes them all.</summary>
    private async Task FloodFilesAsync(WireConnection connection, CancellationToken stop)
    {
        var directory = $"/tiny/{_tinyBursts}";
        if (_isDeleting)
        {
            var deletes = await CallAllAsync(
                connection, FilesPerBurst, i => new() { Verb = DoozerVerb.Delete, Path = $"{directory}/{i}", Rev = -1 }, stop);
            if (deletes.All(reply => !reply.HasErrCode))
            {
                _isDeleting = _tinyBursts > 0;
                _tinyBursts = Math.Max(0, _tinyBursts - 1);
            }

            return;
        }

        var sets = await CallAllAsync(connection, FilesPerBurst, i => Set($"{directory}/{i}", TinyValue), stop);
        _tinyFiles += sets.Count(reply => !reply.HasErrCode);
        _isDeleting = sets.Any(reply => reply.ErrDetail.Contains("the store is full", StringComparison.Ordinal));
        _fullStores += _isDeleting ? 1 : 0;
        _tinyBursts += _isDeleting ? 0 : 1;
    }

    private async Task FloodValuesAsync(WireConnection connection, CancellationToken stop)
    {
        var first = (int)(_largeValues % LargeFiles);
        var replies = await CallAllAsync(connection, 4, i => Set($"/large/{(first + i) % LargeFiles}", LargeValue), stop);
        _largeValues += replies.Count(reply => !reply.HasErrCode);
    }

    /// <summary>Watches the large values and the files of many directories, until the burst times out.</summary>
    private async Task FloodWatchesAsync(WireConnection connection, CancellationToken stop)
    {
        var from = (await connection.CallAsync(new() { Verb = DoozerVerb.Revision }, stop)).Rev + 1;
        _watches += WatchesPerBurst;
        await Task.WhenAll(Enumerable.Range(0, WatchesPerBurst).Select(async i =>
        {
            var glob = i < 10 ? "/large/*" : $"/tiny/{i}/*";
            var reply = await connection.CallAsync(new() { Verb = DoozerVerb.Wait, Path = glob, Rev = from }, stop);
            if (NodeClient.IsOverLimit(reply))
            {
                Interlocked.Increment(ref _rejectedWatches);
            }
        }));
    }
}
