using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests.Support;

/// <summary>Runs commands against a real gateway with an empty store.</summary>
public abstract class GatewayTest : IAsyncLifetime
{
    private GatewayHost _host = null!;

    private protected SingleNodeStore Store => _host.Store;

    private protected string Uri => $"doozer:?ca={_host.Address}";

    public async Task InitializeAsync() => _host = await GatewayHost.StartAsync();

    public async Task DisposeAsync() => await _host.DisposeAsync();

    private protected Task<CommandResult> RunAsync(params string[] args) => CommandRun.OfAsync(["-a", Uri, .. args]);

    private protected Task<CommandResult> ImportAsync(string text, params string[] options) =>
        CommandRun.WithInputAsync(text, ["-a", Uri, "import", "-", .. options]);
}
