using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.SystemTests.Startup;

/// <summary>The ways to run a node.</summary>
public enum HostKind
{
    Doozerd,
    SingleCall,
    IndividualCalls,
}

/// <summary>The settings of a node, independent of its host.</summary>
internal sealed record NodeSetup(
    int Port, string Directory, int[] Peers, string? StrayVariable = null, bool ReplacesDamaged = false)
{
    public static string Join(IEnumerable<int> ports, int offset = 0) =>
        string.Join(',', ports.Select(port => $"127.0.0.1:{port + offset}"));
}

/// <summary>One start of a node: a doozerd process, or an embedded silo in this process.</summary>
internal abstract class StartedNode : IAsyncDisposable
{
    public abstract string Log { get; }

    public abstract bool HasServed { get; }

    public static StartedNode Start(HostKind host, NodeSetup setup) =>
        host == HostKind.Doozerd ? new DoozerdNode(setup) : new SiloNode(host, setup);

    /// <summary>Returns doozerd's exit code or the type of the silo's error, or null while the node runs.</summary>
    public abstract Task<string?> FindExitAsync();

    public abstract ValueTask DisposeAsync();

    private sealed class DoozerdNode : StartedNode
    {
        private readonly DoozerdProcess _process;

        public DoozerdNode(NodeSetup setup)
        {
            _process = new("127.0.0.1", setup.Port, ["-l", $"127.0.0.1:{setup.Port}", "-w", "false", "-d", setup.Directory]);
            _process.Environment["DOOZER_REPLACE_DAMAGED"] = $"{setup.ReplacesDamaged}";
            if (setup.Peers.Length > 0)
            {
                _process.Environment["DOOZER_ATTACH"] = NodeSetup.Join(setup.Peers);
            }

            if (setup.StrayVariable is { } variable)
            {
                _process.Environment[variable] = "app1,app2";
            }

            _process.Start();
        }

        public override string Log => _process.Log;

        public override bool HasServed => Log.Contains("serves on", StringComparison.Ordinal);

        public override async Task<string?> FindExitAsync() => _process.IsRunning ? null : $"exit {await _process.EndAsync()}";

        public override ValueTask DisposeAsync() => _process.DisposeAsync();
    }

    private sealed class SiloNode : StartedNode
    {
        private readonly LogLines _log = new();
        private readonly NodeFault _fault = new(() => { });
        private readonly CancellationTokenSource _stop = new();
        private readonly IHost _host;
        private readonly Task _starting;

        public SiloNode(HostKind host, NodeSetup setup)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Logging.AddProvider(_log).SetMinimumLevel(LogLevel.None).AddFilter("Orleans.Doozer", LogLevel.Information);
            builder.Services.AddSingleton(_fault).Configure<DoozerOptions>(store => store.IsTemporary = true);
            builder.Configuration.AddCommandLine([.. ListSettings(setup)]);
            builder.UseOrleans(silo => Embed(silo, host, setup));
            _host = builder.Build();
            _starting = Task.Factory.StartNew(
                () => _host.StartAsync(_stop.Token), default, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
        }

        public override string Log => string.Join('\n', _log.All.Append(Error?.Message));

        public override bool HasServed => _starting.IsCompletedSuccessfully;

        private Exception? Error => _fault.Reason ?? _starting.Exception?.InnerException;

        public override Task<string?> FindExitAsync() => Task.FromResult(Error?.GetType().Name);

        public override async ValueTask DisposeAsync()
        {
            // The token alone must end every wait.
            await _stop.CancelAsync();
            await Task.WhenAny(_starting).WaitAsync(TestTimes.Hang);
            if (HasServed)
            {
                await _host.StopAsync(new CancellationToken(canceled: true));
            }

            await ((IAsyncDisposable)_host).DisposeAsync();
            _stop.Dispose();
            _log.Dispose();
        }

        private static IEnumerable<string> ListSettings(NodeSetup setup)
        {
            yield return $"Orleans:Doozer:Address=127.0.0.1:{setup.Port}";
            yield return $"Orleans:Doozer:DataDirectory={setup.Directory}";
            yield return $"Orleans:Doozer:ReplaceDamaged={setup.ReplacesDamaged}";
            if (setup.Peers.Length > 0)
            {
                yield return $"Orleans:Doozer:Peers={NodeSetup.Join(setup.Peers)}";
            }

            if (setup.StrayVariable is { } variable)
            {
                yield return $"{variable}=app1,app2";
            }
        }

        private static void Embed(ISiloBuilder silo, HostKind host, NodeSetup setup)
        {
            if (host == HostKind.SingleCall)
            {
                silo.UseEmbeddedDoozer();
                return;
            }

            silo.ConfigureEndpoints(IPAddress.Loopback, setup.Port + NodePorts.SiloOffset, setup.Port + NodePorts.GatewayOffset)
                .UseDoozerClustering(RegisterAt(setup.Port), setup.Peers.Select(RegisterAt), directory: null)
                .AddDoozer(store => store.DataDirectory = setup.Directory)
                .AddDoozerEndpoints(endpoints => endpoints.Listen = $"127.0.0.1:{setup.Port}");

            static string RegisterAt(int port) => $"127.0.0.1:{port + NodePorts.RegisterOffset}";
        }
    }
}
