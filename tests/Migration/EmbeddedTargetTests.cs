namespace Orleans.Doozer.Migration.Tests;

/// <summary>Copies to a doozerd that serves the directory of one embedded silo.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class EmbeddedTargetTests(RedisFixture servers) : RedisTest(servers), IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("doozer-target-").FullName;
    private readonly string _address = $"127.0.0.1:{TestPorts.Take(1, 5_000, 10_000, 15_000, 20_000)[0]}";

    private string Uri => $"doozer:?ca={_address}";

    private Dictionary<string, string?> Settings => new()
    {
        ["Orleans:Doozer:Address"] = _address,
        ["Orleans:Doozer:DataDirectory"] = Path.Combine(_home, "data"),
        ["Orleans:Doozer:Temporary"] = "true",
    };

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Program_DescribesBothSidesByHand_MovesToAnEmbeddedSilo()
    {
        await Redis.RunAsync(shop => shop.AdvanceAsync(1));
        var doozer = CopySide.Embedded(Uri, silo => silo.AddDoozerGrainStorage("named"));
        var copy = new ProviderCopy(ServiceId, Redis.CreateSide(), doozer) { ExtraStates = { Shop.Draft } };
        using var server = await StartDoozerdAsync();

        await copy.RehearseAsync().SucceedsAsync();
        await copy.FinishAsync().SucceedsAsync();
        await server.StopAsync();

        await using var moved = await Shop.StartAsync(
            Shop.CreateBuilder(ServiceId, "local", silo => silo.UseEmbeddedDoozer().AddDoozerGrainStorage("named"), Settings));
        await moved.AdvanceAsync(2);
    }

    [Fact]
    public async Task Rehearsal_DoozerdLacksTheSilosClusterId_Fails()
    {
        await FillRedisAsync("ann");
        using var server = await StartDoozerdAsync();
        var app = new MovingShop(Redis, Uri) { Configure = move => move.SeparateCluster = false };

        await app.SucceedsAsync("in rehearse");
        app.Settings["Orleans:ClusterId"] = "green";

        await app.FailsAsync("in rehearse", CopyProblemKind.UnknownCluster, "Orleans__ClusterId=green");
    }

    private async Task<ChildProcess> StartDoozerdAsync()
    {
        var file = Path.Combine(_home, "appsettings.json");
        await File.WriteAllTextAsync(file, "{}");
        var variables = Settings.ToDictionary(each => each.Key.Replace(":", "__", StringComparison.Ordinal), each => each.Value!);
        var server = ChildProcess.StartWithLog(
            "doozerd", Programs.StartInfo(Programs.Doozerd, ["--settings", file], _home, environment: variables));
        try
        {
            await Wait.UntilAsync(
                () => Task.FromResult(server.LogTail().Contains("serves on", StringComparison.Ordinal)), "doozerd serves");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }
}
