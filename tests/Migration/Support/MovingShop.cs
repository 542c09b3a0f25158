using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>The <see cref="Shop"/> with its old providers and a call of <c>MoveToDoozerAsync</c>.</summary>
internal sealed class MovingShop(Deployment old, string uri)
{
    public Dictionary<string, string?> Settings { get; } = new() { ["DOOZER_URI"] = uri, ["EmptyStorages"] = "named" };

    public Action<MoveOptions>? Configure { get; set; }

    public LogLines Log { get; } = new();

    public Task RunOnOldAsync(Func<Shop, Task> use) => RunAsync(useDoozer: false, use);

    public Task RunOnDoozerAsync(Func<Shop, Task> use) => RunAsync(useDoozer: true, use);

    /// <summary>Runs a command such as "in finish", and requires that its report has some texts.</summary>
    public Task<string> SucceedsAsync(string command, params string[] texts) => CopyAsync(command, [" succeeded in ", .. texts]);

    public Task<string> FailsAsync(string command, CopyProblemKind kind, params string[] texts) =>
        CopyAsync(command, [" FAILED", $"Problem ({kind})", .. texts]);

    public async Task<string> CopyAsync(string command, params string[] texts)
    {
        using var output = new LineWriter();
        var pass = CreateBuilder().MoveToDoozerAsync(["copy", .. command.Split(' ')], move =>
        {
            SetOptions(move);
            move.Output = output;
            move.Progress = output;
        });
        Assert.True(await pass.WaitAsync(2 * TestTimes.Hang));

        // All tests share the exit code, so only the sample's tests check it.
        Environment.ExitCode = 0;
        var report = output.ToString();
        Assert.All(texts, text => Assert.True(report.Contains(text, StringComparison.Ordinal), report));
        return report;
    }

    private HostApplicationBuilder CreateBuilder(bool useDoozer = false) =>
        Shop.CreateBuilder(old.ServiceId, old.ClusterId, old.AddProviders, new(Settings) { ["UseDoozer"] = $"{useDoozer}" });

    private async Task RunAsync(bool useDoozer, Func<Shop, Task> use)
    {
        var builder = CreateBuilder(useDoozer);
        builder.Logging.AddProvider(Log).SetMinimumLevel(LogLevel.Warning);
        Assert.False(await builder.MoveToDoozerAsync([], SetOptions));
        await using var shop = await Shop.StartAsync(builder);
        await use(shop);
    }

    private void SetOptions(MoveOptions move)
    {
        move.SeparateCluster = true;
        move.ExtraStates.Add(Shop.Draft);
        Configure?.Invoke(move);
    }
}
