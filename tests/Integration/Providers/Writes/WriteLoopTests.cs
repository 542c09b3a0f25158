using Orleans.Doozer.Streaming.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Runs every combination of a write's parts and failed conditions, without a cluster.</summary>
public sealed class WriteLoopTests
{
    /// <summary>A node admits a transaction by its shape, and the nodes of the release know only the release's.</summary>
    [Fact]
    public async Task Write_AnyParts_SendsOnlyTheTransactionOfTheRelease()
    {
        foreach (var parts in WriteCase.ListAll().Where(each => each.Faults == WriteFaults.None))
        {
            using var world = new WriteWorld(parts);

            await world.RunAsync();

            var sent = Assert.Single(world.Sent);
            Assert.Equal(ListConditions(parts, world), sent.If);
            Assert.Equal(ListWrites(parts, world), sent.Then.Select(write => (write.Kind, write.Path)));
        }
    }

    [Theory]
    [InlineData(StoredBefore.Nothing)]
    [InlineData(StoredBefore.State)]
    [InlineData(StoredBefore.Tombstone)]
    public async Task Write_AnyPartsAndFaults_CommitsAllOnceOrReportsOneOfItsCauses(StoredBefore before)
    {
        foreach (var parts in WriteCase.ListAll().Where(each => each.Before == before))
        {
            using var world = new WriteWorld(parts);
            var etag = world.Etag;

            var error = await Record.ExceptionAsync(world.RunAsync);

            var causes = ListCauses(parts).ToList();
            Assert.True(error is null ? causes.Count == 0 : causes.Contains(error.GetType()), $"{parts}: {error}");
            Assert.Equal(error is null, world.Commit?.IsWritten ?? error is null);
            if (error is null)
            {
                RequireCommitted(parts, world);
            }
            else
            {
                Assert.Empty(world.Applied);
                Assert.Equal(etag, world.Etag);
            }
        }
    }

    private static IEnumerable<Type> ListCauses(WriteCase parts)
    {
        var hasHandlersRoom = parts.Handled == HandledBatch.Mark
            || (parts.Handled == HandledBatch.Cause && !parts.Has(WriteFaults.BatchLeft));
        (bool Applies, Type Error)[] causes =
        [
            (parts.Has(WriteFaults.StateChanged), typeof(InconsistentStateException)),
            (parts.Has(WriteFaults.LastValueTaken), typeof(DuplicateKeyException)),
            (parts.Has(WriteFaults.BatchLeft) && parts.Handled == HandledBatch.Mark, typeof(InvalidOperationException)),
            (parts.Has(WriteFaults.NoRoomForEvents) && !hasHandlersRoom, typeof(OrleansException)),
        ];
        return causes.Where(cause => cause.Applies).Select(cause => cause.Error);
    }

    private static void RequireCommitted(WriteCase parts, WriteWorld world)
    {
        var writes = Assert.Single(world.Applied).Then;
        var expected = ListWrites(parts, world)
            .Where(write => !parts.Has(WriteFaults.NameRecordDenied) || !OrleansFiles.IsNameRecord(write.Path));
        Assert.Equal(expected, writes.Select(write => (write.Kind, write.Path)));
        var stored = world.View.GetEntry(world.State.Path)!;
        Assert.Equal($"{stored.Revision}", world.Etag);
        Assert.Equal(WriteWorld.NewText, new BinaryData(stored.DecodeValue(Batches.Keys)).ToString());

        // No repetition may write plaintext where a fault has asked for ciphertext.
        foreach (var write in writes.Where(write => write.Path != WriteWorld.MarkPath && !OrleansFiles.IsFence(write.Path)))
        {
            var fault = write.Kind == WriteKind.Append ? WriteFaults.EncryptionChanged : WriteFaults.StateReencoded;
            Assert.Equal(parts.Has(fault), ValueCodec.IsEncrypted(write.Value.Span));
        }
    }

    private static IEnumerable<DoozerCompare> ListConditions(WriteCase parts, WriteWorld world)
    {
        yield return new(world.State.Path, CompareKind.At, world.Expected);
        for (var key = 0; key < parts.Keys; key++)
        {
            yield return new(WriteWorld.FenceOf(key), CompareKind.NotNewer, world.Prepared);
        }

        if (parts.Batches > 0)
        {
            yield return new(Batches.Files.EncryptionMarker, CompareKind.At, Revision.Missing);
        }

        foreach (var condition in parts.Handled == HandledBatch.Mark ? world.Mark.Conditions : [])
        {
            yield return condition;
        }
    }

    private static IEnumerable<(WriteKind Kind, string Path)> ListWrites(WriteCase parts, WriteWorld world)
    {
        var appends = Enumerable.Range(0, parts.Batches).Select(queue => (WriteKind.Append, Batches.Files.QueueOf(queue)));
        string?[] files =
        [
            parts.Handled == HandledBatch.Mark ? WriteWorld.MarkPath : null,
            .. Enumerable.Range(0, parts.Keys).Select(WriteWorld.FenceOf),
            OrleansFiles.FindNameRecord(world.State.Path),
            world.State.Path,
        ];
        return appends.Concat(files.OfType<string>().Select(path => (WriteKind.Set, path)));
    }
}
