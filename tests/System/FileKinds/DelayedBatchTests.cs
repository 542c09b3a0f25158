using System.Text;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>Passes scheduled batches and their pointers through the routes. Their paths have the due time and the link.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DelayedBatchTests(TwoClusters clusters) : IClassFixture<TwoClusters>
{
    private static readonly byte[] Batch = "batch/1 orders 1 0\nevents"u8.ToArray();
    private static readonly DateTimeOffset Due = new(2999, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly StreamFiles _files = new($"shop-{Guid.NewGuid():N}", "events");

    private string AllFiles => $"{_files.Root}/**";

    [Theory]
    [MemberData(nameof(ProviderRoutes.All), MemberType = typeof(ProviderRoutes))]
    public async Task Route_BatchIsDelayed_KeepsItsEventsItsQueueAndItsDueTime(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var before = await cell.Client.RevisionAsync();
        await cell.Client.Transaction().Append(DelayedBatches.DirectoryOf(_files.Root, queue: 5, Due), Batch).CommitAsync();

        await ProviderRoutes.RunAsync(route, cell, _files.Root, before);

        var files = Read(cell.Copy ?? cell.Current);
        Assert.Empty(DelayedBatches.PlanMoves(files, Due.AddMilliseconds(-1)));
        var append = Assert.Single(DelayedBatches.PlanMoves(files, Due)).Then[^1];
        var queued = new DoozerEntry(append.Path, append.Value, new(1));
        Assert.Equal(_files.QueueOf(5), queued.Path);
        Assert.Equal(route == "encrypt", EncryptedValue.HasPrefix(queued.Value.Span));
        Assert.Equal(Batch, queued.DecodeValue(EncryptionKeys.Parse(clusters.Keys)).ToArray());
    }

    [Theory]
    [MemberData(nameof(ProviderRoutes.All), MemberType = typeof(ProviderRoutes))]
    public async Task Route_BatchesAreNamed_LeavesEachTimeoutCancelable(string route)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var before = await cell.Client.RevisionAsync();
        TimeoutOwner[] owners = [new("expiry", "account/1"), new("renewal", "account/1")];
        var directory = DelayedBatches.DirectoryOf(_files.Root, queue: 5, Due);
        var commit = cell.Client.Transaction();
        foreach (var owner in owners)
        {
            commit.Append(directory, Encoding.UTF8.GetBytes(owner.Name));
            commit.Append(TimeoutPointer.DirectoryOf(_files, directory, cell.Path, owner.Name), TimeoutPointer.Format(owner));
        }

        await commit.CommitAsync();

        await ProviderRoutes.RunAsync(route, cell, _files.Root, before);

        var view = cell.Copy ?? cell.Current;
        var keys = EncryptionKeys.Parse(clusters.Keys);
        var pointers = view.Walk(Glob.Parse(TimeoutPointer.GlobOf(_files, cell.Path)))
            .ToDictionary(file => TimeoutPointer.TryParse(file.Path)!.NameHash);
        foreach (var owner in owners)
        {
            var file = Assert.Contains(TimeoutPointer.HashName(owner.Name), pointers);
            string[] canceled = [file.Path, TimeoutPointer.TryParse(file.Path)!.Batch];
            var moves = DelayedBatches.PlanMoves(Read(view).Where(each => !canceled.Contains(each.Path)), Due);
            var delivered = new DoozerEntry("/queued", Assert.Single(Assert.Single(moves).Then, IsAppend).Value, new(1));
            Assert.Equal(owners.Single(other => other != owner).Name, Encoding.UTF8.GetString(delivered.DecodeValue(keys).Span));
            Assert.Equal(owner, TimeoutPointer.ReadOwner(file.DecodeValue(keys)));
            Assert.Equal(route == "encrypt", EncryptedValue.HasPrefix(file.Value.Span));
        }

        static bool IsAppend(DoozerWrite write) => write.Kind == WriteKind.Append;
    }

    [Fact]
    public async Task DeleteByAge_ProviderHasEachKindOfFile_DeletesOnlyTheFailedBatchAndItsRecord()
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var queued = $"{_files.QueueOf(0)}/1";
        var failed = $"{_files.QueueOf(0)}/2";
        string[] kept =
        [
            queued, _files.RoomRecordOf(queued), _files.HandledListOf(failed), _files.EncryptionMarker,
            _files.SubscriberOf(GrainType.Create("account"), "orders"),
        ];
        foreach (var path in kept.Concat([_files.FailedPathOf(failed), $"{_files.ReasonsOf(failed)}/3"]))
        {
            await cell.Client.SetAsync(path, Batch, Revision.Missing);
        }

        await cell.DeleteByAgeAsync(AllFiles);

        Assert.Equal(kept.Order(StringComparer.Ordinal), Read(cell.Current).Select(file => file.Path));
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
