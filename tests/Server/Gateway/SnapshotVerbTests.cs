using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests SNAPSHOT, which returns the files at one revision regardless of how slowly the client reads.</summary>
public sealed class SnapshotVerbTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Snapshot_StoreChangesAndConnectionBreaks_IsStillOfOneRevision(bool breaks)
    {
        await using var host = await GatewayHost.StartAsync(store: new SingleNodeStore(history: 20));
        for (var i = 0; i < 10; i++)
        {
            host.Store.Set($"/d/{i}", new string('x', 50_000));
        }

        var before = host.Store.Current;
        var client = await host.ConnectAsync();
        var chunks = new List<byte[]>();
        long? revision = null;
        while (true)
        {
            var answer = await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**", revision, chunks.Count));
            if (answer.HasErrCode)
            {
                Assert.Equal((int)DoozerErrorCode.Range, answer.ErrCode);
                break;
            }

            chunks.Add(answer.Value.ToByteArray());
            revision = answer.Rev;
            host.Store.Set("/d/0", $"{chunks.Count}");
            if (breaks && chunks.Count == 2)
            {
                await client.DisposeAsync();
                client = await host.ConnectAsync();
            }
        }

        await client.DisposeAsync();
        Assert.Equal((4, before.Revision.Value), (chunks.Count, revision));
        Assert.Equal(before.Walk(Glob.Everything).Select(Show), SnapshotCodec.Decode(chunks).View.Walk(Glob.Everything).Select(Show));

        static (string, long, int) Show(DoozerEntry file) => (file.Path, file.Revision.Value, file.Value.Length);
    }

    [Fact]
    public async Task Snapshot_ValueChangedInMemory_FailsAndARetryGetsTheReloadedValue()
    {
        await using var host = await GatewayHost.StartAsync();
        var revision = host.Store.Set("/a", "1");
        System.Runtime.InteropServices.MemoryMarshal.AsMemory(host.Store.Current.Get("/a").Value).Span[0] ^= 1;
        await using var client = await host.ConnectAsync();

        var answer = await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**", revision, offset: 0));
        Assert.Contains("does not match the checksum", answer.ErrDetail, StringComparison.Ordinal);
        using var hang = new CancellationTokenSource(TestTimes.Hang);
        while (answer.Reason == (int)DoozerErrorCode.Unavailable && !hang.IsCancellationRequested)
        {
            answer = await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**", revision, offset: 0));
        }

        Assert.False(answer.HasErrCode, $"{answer}");
        Assert.Equal("1", SnapshotCodec.Decode([answer.Value.ToByteArray()]).View.GetEntry("/a")!.Text);
    }

    [Fact]
    public async Task Snapshot_Errors_MatchThoseOfWalk()
    {
        await using var host = await GatewayHost.StartAsync(options =>
        {
            options.ReadWriteSecret = "rw";
            options.ReadOnlySecret = "ro";
        });
        await using var client = await host.ConnectAsync();
        Same(WithReason(Denied(), DoozerErrorCode.AccessDenied), await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**", offset: 0)));
        await client.CallAsync(Access("ro"));

        Same(WithReason(Error(DoozerErrorCode.MissingArgument)), await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**")));
        Same(WithReason(Error(DoozerErrorCode.MissingArgument)), await client.CallAsync(Ask(DoozerVerb.Snapshot, offset: 0)));
        Same(WithReason(Error(DoozerErrorCode.Other, "invalid glob pattern: x"), DoozerErrorCode.BadPath), await client.CallAsync(Ask(DoozerVerb.Snapshot, "x", offset: 0)));
        Same(WithReason(Error(DoozerErrorCode.Range)), await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**", offset: -1)));
        Same(WithReason(Error(DoozerErrorCode.Range)), await client.CallAsync(Ask(DoozerVerb.Snapshot, "/**", offset: 1)));
    }

    [Fact]
    public async Task Snapshot_AnotherPatternOrRevisionOnOneConnection_StartsAgain()
    {
        await using var host = await GatewayHost.StartAsync();
        host.Store.Set("/a", "first");
        var revision = host.Store.Set("/b", "second");
        await using var client = await host.ConnectAsync();

        await AssertContainsAsync("first", "/a", revision);
        await AssertContainsAsync("second", "/b", revision);
        await AssertContainsAsync("third", "/b", host.Store.Set("/b", "third"));
        host.Store.Set("/b", "latest");
        await AssertContainsAsync("latest", "/b", null);

        async Task AssertContainsAsync(string value, string glob, long? at)
        {
            var answer = await client.CallAsync(Ask(DoozerVerb.Snapshot, glob, at, offset: 0));
            Assert.Contains(value, answer.Value.ToStringUtf8(), StringComparison.Ordinal);
        }
    }
}
