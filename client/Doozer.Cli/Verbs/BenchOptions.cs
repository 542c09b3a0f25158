using Doozer.Cli.Bench;
using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary>The options of <c>doozer bench</c>, named as in etcd's benchmark tool.</summary>
internal static class BenchOptions
{
    private const int ClientsMax = 100_000;
    private const int ConnectionsMax = 10_000;
    private const int KeySizeMax = 256;
    private const int ValueSizeMax = 1 << 20;

    private static readonly VerbOption<long?> Clients = VerbOption.Integer("--clients", 1, ClientsMax);
    private static readonly VerbOption<long?> Connections = VerbOption.Integer("--conns", 1, ConnectionsMax);
    private static readonly VerbOption<long?> Total = VerbOption.Integer("--total", 1, long.MaxValue);
    private static readonly VerbOption<TimeSpan?> Duration = VerbOption.Duration("--duration");
    private static readonly VerbOption<TimeSpan?> WarmUp = VerbOption.Duration("--warm-up");
    private static readonly VerbOption<long?> KeySize = VerbOption.Size("--key-size", 1, KeySizeMax);
    private static readonly VerbOption<long?> ValueSize = VerbOption.Size("--val-size", 0, ValueSizeMax);
    private static readonly VerbOption<long?> Rate = VerbOption.Integer("--rate", 0);
    private static readonly VerbOption<long?> KeySpaceSize = VerbOption.Integer("--key-space-size", 1);
    private static readonly VerbOption<long?> Streams = VerbOption.Integer("--streams", 1, ConnectionsMax);
    private static readonly VerbOption<long?> WatchesPerStream = VerbOption.Integer("--watch-per-stream", 1, ConnectionsMax);
    private static readonly VerbOption<long?> WatchedKeyTotal = VerbOption.Integer("--watched-key-total", 1);
    private static readonly VerbOption<long?> PutTotal = VerbOption.Integer("--put-total", 1);
    private static readonly VerbOption<long?> PutRate = VerbOption.Integer("--put-rate", 0);
    private static readonly VerbOption<bool> SequentialKeys = VerbOption.Flag("--sequential-keys");
    private static readonly VerbOption<bool> SeparateWriter = VerbOption.Flag("--separate-writer");

    internal static IEnumerable<VerbOption> All =>
    [
        Clients, Connections, Total, Duration, WarmUp, KeySize, ValueSize, Rate, KeySpaceSize,
        Streams, WatchesPerStream, WatchedKeyTotal, PutTotal, PutRate, SequentialKeys, SeparateWriter,
    ];

    /// <summary>Reads the options that all workloads share.</summary>
    internal static LoadSettings ReadLoad(VerbContext context)
    {
        if (context.Get(SeparateWriter) && context.Get(Connections) is null or 1)
        {
            throw new UsageException("bench: --separate-writer leaves no connection for the watches; add --conns 2", "bench");
        }

        var defaults = new LoadSettings();
        return new LoadSettings
        {
            Protocol = WireProtocol.Tcp,
            Clients = (int?)context.Get(Clients) ?? defaults.Clients,
            Connections = (int?)context.Get(Connections) ?? defaults.Connections,
            Total = context.Get(Total) ?? defaults.Total,
            Duration = context.Get(Duration),
            WarmUp = context.Get(WarmUp) ?? defaults.WarmUp,
            KeySize = (int?)context.Get(KeySize) ?? defaults.KeySize,
            ValueSize = (int?)context.Get(ValueSize) ?? defaults.ValueSize,
            Rate = context.Get(Rate) ?? defaults.Rate,
            KeySpaceSize = context.Get(KeySpaceSize) ?? defaults.KeySpaceSize,
            SequentialKeys = context.Get(SequentialKeys),
        };
    }

    /// <summary>Reads the options of the watch workloads.</summary>
    internal static WatchSettings ReadWatches(VerbContext context, WatchSettings defaults) => new()
    {
        Streams = (int?)context.Get(Streams) ?? defaults.Streams,
        WatchesPerStream = (int?)context.Get(WatchesPerStream) ?? defaults.WatchesPerStream,
        WatchedKeyTotal = (int?)context.Get(WatchedKeyTotal) ?? defaults.WatchedKeyTotal,
        PutTotal = (int?)context.Get(PutTotal) ?? defaults.PutTotal,
        PutRate = context.Get(PutRate) ?? defaults.PutRate,
        SeparateWriter = context.Get(SeparateWriter),
    };
}
