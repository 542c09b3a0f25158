using System.CommandLine;
using Orleans.Doozer.Benchmarks.Load;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Sessions;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The servers of a load and the connections to them. Without given servers, it runs three temporary ones.</summary>
internal sealed class LoadContext : IAsyncDisposable
{
    private readonly MeasuredCluster? _own;

    private LoadContext(LoadSettings settings, MeasuredCluster? own, SessionPool sessions, Metering metering) =>
        (Settings, _own, Sessions, Metering) = (settings, own, sessions, metering);

    public LoadSettings Settings { get; }

    public SessionPool Sessions { get; }

    public Metering Metering { get; }

    /// <summary>Starts the servers if necessary, and connects.</summary>
    /// <exception cref="UsageException">An option is invalid, or no server responds.</exception>
    public static async Task<LoadContext> OpenAsync(LoadOptions options, ParseResult parsed, CancellationToken cancellationToken)
    {
        var settings = options.ReadSettings(parsed);
        var servers = options.ReadServers(parsed);
        var own = servers.Endpoints.Count > 0 ? null : await StartAsync(servers, cancellationToken);
        try
        {
            (string, int)[] processes = own is null
                ? [.. servers.ProcessIds.Select((id, index) => ($"server-{index}", id))]
                : [.. own.Processes.Select(process => (process.Name, process.Id))];
            var sessions = await SessionOpener.OpenAsync(
                settings.Protocol, own?.Endpoints ?? servers.Endpoints, settings.Connections, servers.ClusterName, cancellationToken);
            return new LoadContext(settings, own, sessions, new Metering(processes));
        }
        catch when (own is not null)
        {
            await own.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Sessions.DisposeAsync();
        if (_own is not null)
        {
            await _own.DisposeAsync();
        }
    }

    private static async Task<MeasuredCluster> StartAsync(ServerSettings servers, CancellationToken cancellationToken)
    {
        Console.Error.WriteLine("starting three doozerd");
        return await MeasuredCluster.StartAsync(
            new ClusterSettings(DoozerdProgram.Find(servers.Doozerd), servers.Data) { Options = ["-c", servers.ClusterName] }, cancellationToken);
    }
}
