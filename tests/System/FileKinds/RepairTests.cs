namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>Checks what an application needs of the routes that repair its data, beyond one file's property.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RepairTests(TwoClusters clusters) : IClassFixture<TwoClusters>
{
    private static readonly LeaseId Day = LeaseId.ExpiringAfter(TimeSpan.FromDays(1));

    private readonly string _shop = $"/shop-{Guid.NewGuid():N}";

    private IDoozer Client => clusters.Source.Client;

    [Theory]
    [InlineData("CLI")]
    [InlineData("HTTP")]
    public async Task Rollback_PaymentsHaveMarkers_UndoesAndRedoesEachWithItsMarker(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var first = await PayAsync("first", "100");
        var second = await PayAsync("second", "200");
        var marker = await Client.GetAsync($"{_shop}/paid/second");

        await RollBackAsync(cell, route, _shop, first);

        Assert.Equal(["100", "first"], await ReadAsync());

        await RollBackAsync(cell, route, _shop, second);

        Assert.Equal(["200", "first", "second"], await ReadAsync());
        Assert.Equal(marker!.ExpiresAt, (await Client.GetAsync(marker.Path))!.ExpiresAt);
    }

    [Theory]
    [InlineData("CLI")]
    [InlineData("HTTP")]
    public async Task Rollback_MarkerIsOutsideThePath_IsRefused(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var first = await PayAsync("first", "100");
        await PayAsync("second", "200");

        await RollBackAsync(cell, route, $"{_shop}/account", first);

        Assert.True(cell.IsRefused);
        Assert.Equal(["200", "first", "second"], await ReadAsync());
    }

    [Theory]
    [InlineData("CLI")]
    [InlineData("HTTP")]
    public async Task Rollback_WriteHasKeptItsUniqueValue_NeedsNoForce(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.UniqueKey);
        await Client.SetAsync(cell.Path, Cell.Next, Revision.Clobber);

        await RollBackAsync(cell, route, cell.Directory, cell.Before.Revision);

        Assert.Equal(Cell.Now, cell.Current.GetEntry(cell.Path)!.Text);
    }

    [Theory]
    [InlineData("CLI")]
    [InlineData("HTTP")]
    [InlineData("restore")]
    [InlineData("load")]
    public async Task Rollback_UndoesAForcedRepairOfAKeyedState_IsRefused(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.UniqueKey);
        var before = await Client.RevisionAsync();
        var files = new[] { new { path = cell.Path, revision = cell.Before.Revision.Value } };
        await (route switch
        {
            "CLI" => cell.RunAsync("rollback", cell.Path, "--to", $"{cell.First}", "--force"),
            "HTTP" => cell.PostAsync("/api/rollback", new { path = cell.Directory, revision = cell.First.Value, force = true }),
            "restore" => cell.PostAsync("/api/restore", new { revision = cell.First.Value, files, force = true }),
            _ => cell.PipeAsync(cell.Line(Cell.Earlier), "load", "--overwrite", "--force"),
        });

        await RollBackAsync(cell, "CLI", cell.Path, before);

        Assert.True(cell.IsRefused);
        Assert.Equal(Cell.Earlier, cell.Current.GetEntry(cell.Path)!.Text);
    }

    [Fact]
    public async Task Rollback_ALoadHasWrittenTwoStatesOfTheGrain_NeedsNoForceForOne()
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        await cell.PipeAsync($"{cell.Line(Cell.Next)}{cell.Directory}/other 1\n", "load", "--overwrite");

        await RollBackAsync(cell, "CLI", cell.Path, cell.Before.Revision);

        Assert.Equal(Cell.Now, cell.Current.GetEntry(cell.Path)!.Text);
    }

    [Fact]
    public async Task Load_IsRepeatedForAKeyedStorageThatWasEmpty_NeedsNoForce()
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var storage = OrleansFiles.StorageDirectory(_shop[1..], "Default");
        var fence = OrleansFiles.FenceFile(storage, 7);
        var state = OrleansFiles.StateFile(storage, "account/ann", "state");

        await cell.PipeAsync($"{fence} \n{state} 1\n", "load");
        await cell.PipeAsync($"{fence} \n{state} 1\n", "load");

        // An interrupted load has no fences yet, and can therefore be repeated too.
        Assert.False(cell.IsRefused, $"{cell.Messages}");
        Assert.True(cell.Current.GetEntry(fence)!.Revision > cell.Current.GetEntry(state)!.Revision);
    }

    private static Task RollBackAsync(Cell cell, string route, string path, Revision target) => route == "CLI"
        ? cell.RunAsync("rollback", path, "--to", $"{target}")
        : cell.PostAsync("/api/rollback", new { path, revision = target.Value });

    private async Task<Revision> PayAsync(string payment, string balance)
    {
        var paid = Client.Transaction().Set($"{_shop}/account/balance", balance).Set($"{_shop}/paid/{payment}", payment, Day);
        return (await paid.CommitAsync()).Revision;
    }

    private ValueTask<List<string>> ReadAsync() => Client.WalkAsync($"{_shop}/**").Select(file => file.Text).ToListAsync();
}
