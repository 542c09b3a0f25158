using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Providers.Tests;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class LastCopyTests(OverTcp shared) : IClassFixture<OverTcp>, IDisposable
{
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("a:1")]
    [InlineData("a:1, revision 1 of another-cluster")]
    public async Task Copy_OfAReleaseOrAnotherCluster_IsUsedUntilSettingsArrive(string origin)
    {
        var copy = Path.Combine(_folder.FullName, "last.json");
        await File.WriteAllTextAsync(copy, $$"""{"Host": "old-db", "": "{{_directory}} at {{origin}}"}""");

        using var settings = Build(copy);

        Assert.Equal("old-db", settings["Host"]);
        Assert.Contains("may have lost its data", await FindProblemAsync(settings), StringComparison.Ordinal);
        Assert.True(Contains(copy, "old-db"));
        await shared.Client.CreateAsync($"{_directory}/Host", "new-db");
        await shared.Cluster.UntilAsync(() => Contains(copy, "new-db"), "the copy was not replaced");
        Assert.Null(await FindProblemAsync(settings));
    }

    [Fact]
    public async Task Copy_SettingsWereDeletedInTheSameCluster_IsEmptied()
    {
        var copy = Path.Combine(_folder.FullName, "last.json");
        await shared.Client.CreateAsync($"{_directory}/Host", "old-db");
        using (Build(copy))
        {
            await shared.Cluster.UntilAsync(() => Contains(copy, "old-db"), "the copy was not saved");
        }

        await shared.Client.DeleteAsync($"{_directory}/Host", Revision.Clobber);
        using var settings = Build(copy);

        Assert.Null(settings["Host"]);
        await shared.Cluster.UntilAsync(() => !Contains(copy, "old-db"), "the copy was not emptied");
    }

    [Fact]
    public async Task Copy_WrappedClientWatchesTheDeletion_IsEmptied()
    {
        var copy = Path.Combine(_folder.FullName, "last.json");
        var wrapper = DispatchProxy.Create<IDoozer, Outage>();
        ((Outage)wrapper).Begin(shared.Client, calls: 0);
        await shared.Client.CreateAsync($"{_directory}/Host", "old-db");
        using var settings = Build(copy, wrapper);
        await shared.Cluster.UntilAsync(() => Contains(copy, "old-db"), "the copy was not saved");

        await shared.Client.DeleteAsync($"{_directory}/Host", Revision.Clobber);

        await shared.Cluster.UntilAsync(() => !Contains(copy, "old-db"), "the copy was not emptied");
        Assert.Null(settings["Host"]);
    }

    /// <summary>One transaction hides the new file, so the copy still names the earlier cluster, as after a restore.</summary>
    [Fact]
    public async Task Copy_OfAnotherClusterWhenADeletionIsWatched_IsEmptied()
    {
        var copy = Path.Combine(_folder.FullName, "last.json");
        await File.WriteAllTextAsync(copy, $$"""{"Host": "old-db", "": "{{_directory}} at a:1, revision 1 of earlier"}""");
        using var settings = Build(copy);

        await shared.Client.Transaction().Set($"{_directory}/Host", new byte[1]).Delete($"{_directory}/Host").CommitAsync();

        await shared.Cluster.UntilAsync(() => !Contains(copy, "old-db"), "the copy was not emptied");
        Assert.Null(await FindProblemAsync(settings));
    }

    [Fact]
    public async Task Copy_DirectoryCannotBeCreated_IsAProblemUntilARetrySucceeds()
    {
        var obstacle = Path.Combine(_folder.FullName, "cache");
        var copy = Path.Combine(obstacle, "shop", "last.json");
        await File.WriteAllTextAsync(obstacle, "");
        await shared.Client.CreateAsync($"{_directory}/Host", "old-db");
        using var settings = Build(copy);
        await Wait.UntilAsync(async () => await FindProblemAsync(settings) is not null, "the failed save is reported");

        File.Delete(obstacle);

        await Wait.UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(10));
                return await FindProblemAsync(settings) is null;
            },
            "the save is repeated");
        Assert.True(Contains(copy, "old-db"));
    }

    private static bool Contains(string copy, string text) =>
        File.Exists(copy) && File.ReadAllText(copy).Contains(text, StringComparison.Ordinal);

    private static Task<string?> FindProblemAsync(IConfiguration settings) =>
        DoozerConfigurationProvider.FindAll(settings).Single().FindProblemAsync(default);

    private ConfigurationRoot Build(string copy, IDoozer? client = null) => (ConfigurationRoot)new ConfigurationBuilder()
        .Add(new DoozerConfigurationSource("db1", _directory, () => client ?? shared.Client)
        {
            LastCopy = copy,
            Time = _time,
            Timeout = TestTimes.Hang,
        }).Build();
}
