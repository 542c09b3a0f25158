using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>Passes a delayed batch through the routes that copy or rewrite files. Its due time is in its path.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DelayedBatchTests(TwoClusters clusters) : IClassFixture<TwoClusters>
{
    private static readonly byte[] Batch = "batch/1 orders 1 0\nevents"u8.ToArray();
    private static readonly DateTimeOffset Due = new(2999, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly StreamFiles _files = new($"shop-{Guid.NewGuid():N}", "events");

    private string AllFiles => $"{_files.Root}/**";

    [Theory]
    [InlineData("restore")]
    [InlineData("recover")]
    [InlineData("dump and load")]
    [InlineData("encrypt")]
    [InlineData("rollback")]
    [InlineData("purge")]
    public async Task Route_BatchIsDelayed_KeepsItsEventsItsQueueAndItsDueTime(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var before = await cell.Client.RevisionAsync();
        await cell.Client.Transaction().Append(DelayedBatches.DirectoryOf(_files.Root, queue: 5, Due), Batch).CommitAsync();

        await (route switch
        {
            "restore" => Copies.RestoreAsync(cell),
            "recover" => Copies.RecoverAsync(cell),
            "dump and load" => Copies.DumpAsync(cell, AllFiles),
            "encrypt" => cell.RunAsync("encrypt", AllFiles),
            "rollback" => RollBackAsync(cell, before),
            _ => cell.RunAsync("versions", "purge", OrleansFiles.Streams, "--force"),
        });

        var files = Read(cell.Copy ?? cell.Current);
        Assert.Empty(DelayedBatches.PlanMoves(files, Due.AddMilliseconds(-1)));
        var append = Assert.Single(DelayedBatches.PlanMoves(files, Due)).Then[^1];
        var queued = new DoozerEntry(append.Path, append.Value, new(1));
        Assert.Equal(_files.QueueOf(5), queued.Path);
        Assert.Equal(route == "encrypt", EncryptedValue.HasPrefix(queued.Value.Span));
        Assert.Equal(Batch, queued.DecodeValue(EncryptionKeys.Parse(clusters.Keys)).ToArray());
    }

    [Fact]
    public async Task Rollback_BatchHasMovedSince_DoesNotScheduleItAgain()
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var before = await cell.Client.Transaction().Append(DelayedBatches.DirectoryOf(_files.Root, 5, Due), Batch).CommitAsync();
        await cell.Client.CommitAsync(DelayedBatches.PlanMoves(Read(cell.Current), Due).Single());

        await RollBackAsync(cell, before.Revision);

        Assert.True(StreamPath.IsQueued(Assert.Single(Read(cell.Current)).Path));
    }

    private static async Task RollBackAsync(Cell cell, Revision target)
    {
        await cell.RunAsync("rollback", "/", "--to", $"{target}", "--force");
        Assert.Contains(OrleansFiles.Streams, $"{cell.Messages}", StringComparison.Ordinal);
    }

    private List<DoozerEntry> Read(StoreView view) => [.. view.Walk(Glob.Parse(AllFiles))];
}
