using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Integration.Tests;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests writes that share a transaction. The first commits wait, so that later writes must.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SharedCommitsTests(SingleNode shared) : IClassFixture<SingleNode>
{
    private const int Count = 400;
    private const string ContextKey = "parity";
    private readonly string _directory = $"/{shared.NewName()}";

    [Fact]
    public async Task Writes_AtOnce_ShareTransactionsAndGetTheRevisionsOfTheirFiles()
    {
        var (store, writes) = WriteAll();

        var revisions = await Task.WhenAll(writes).WaitAsync(TestTimes.Hang);

        for (var i = 0; i < Count; i++)
        {
            Assert.Equal((await shared.Client.StatAsync(PathOf(i))).Revision, revisions[i]);
        }

        Assert.InRange(store.Commits.Count, 1, Count / 4);
        Assert.All(store.Commits, commit => Assert.InRange(commit.Transaction.Then.Length, 1, 32));
    }

    [Fact]
    public async Task Writes_WithDifferentConditions_AreMadeOnlyIfTheirOwnHolds()
    {
        var guard = _directory + "/guard";
        var current = await shared.Client.SetAsync(guard, "", Revision.Clobber);

        var (store, writes) = WriteAll(conditionOf: i => new(guard, CompareKind.At, i % 2 == 0 ? current : current.Next));

        var revisions = await Task.WhenAll(writes).WaitAsync(TestTimes.Hang);
        for (var i = 0; i < Count; i++)
        {
            var file = await shared.Client.GetAsync(PathOf(i));
            Assert.Equal(i % 2 == 0, file is not null);
            Assert.Equal(file?.Revision, revisions[i]);
        }

        Assert.InRange(store.Commits.Count, 2, Count / 2);
    }

    [Fact]
    public async Task Write_RejectedInASharedTransaction_FailsAlone()
    {
        const int Rejected = Count / 2;
        await shared.Client.SetAsync(PathOf(Rejected) + "/below", "", Revision.Clobber);

        var (store, writes) = WriteAll();

        var error = await Assert.ThrowsAnyAsync<DoozerException>(() => writes[Rejected].WaitAsync(TestTimes.Hang));
        Assert.Equal(DoozerErrorCode.IsDirectory, error.Code);
        foreach (var i in Enumerable.Range(0, Count).Where(i => i != Rejected))
        {
            var revision = await writes[i].WaitAsync(TestTimes.Hang);
            Assert.Equal((await shared.Client.StatAsync(PathOf(i))).Revision, revision);
        }

        Assert.Equal(2, store.Commits.Count(commit => commit.Transaction.Then.Any(write => write.Path == PathOf(Rejected))));
    }

    [Fact]
    public async Task Writes_WhoseSumExceedsTheValueLimit_AllSucceed()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureNode = (_, node) => node.MaxValueBytes = 1024);

        var (store, writes) = WriteAll(target: cluster.Client);

        Assert.Distinct(await Task.WhenAll(writes).WaitAsync(TestTimes.Hang));
        Assert.Contains(store.Commits, commit => commit.Transaction.Then.Sum(write => write.Value.Length) > 1024);
    }

    [Theory]
    [InlineData(DoozerErrorCode.Unavailable, 0)]
    [InlineData(DoozerErrorCode.OutcomeUnknown, 0)]
    [InlineData(DoozerErrorCode.LimitExceeded, 250)]
    public async Task Writes_InAnOutageOrOverload_AllFailWithoutAnotherAttempt(DoozerErrorCode code, int retryAfterMs)
    {
        var reply = new WriteReply(code, "try again later", default, 0) { RetryAfterMs = retryAfterMs };

        var (store, writes) = WriteAll(ErrorMessages.CreateException(reply, new([], [], [])));

        foreach (var write in writes)
        {
            var error = await Assert.ThrowsAnyAsync<DoozerException>(() => write.WaitAsync(TestTimes.Hang));
            Assert.Equal(code, error.Code);
        }

        Assert.Equal(Count, store.Commits.Sum(commit => commit.Transaction.Then.Length));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_WithDifferentContexts_AreCommittedInTheirOwn(bool suppressesFlow)
    {
        var flow = suppressesFlow ? ExecutionContext.SuppressFlow() : default;
        var (store, writes) = WriteAll(prepare: i => RequestContext.Set(ContextKey, i % 2));
        flow.Dispose();

        await Task.WhenAll(writes).WaitAsync(TestTimes.Hang);

        var contexts = store.Commits
            .SelectMany(commit => commit.Transaction.Then.Select(write => (write.Path, commit.Context)))
            .ToDictionary();
        Assert.All(Enumerable.Range(0, Count), i => Assert.Equal(i % 2, contexts[PathOf(i)]));
    }

    [Fact]
    public async Task Writes_InDifferentUnsampledTraces_ShareTransactionsThatStayUnsampled()
    {
        var (store, writes) = WriteAll(prepare: _ =>
        {
            Activity.Current = null;
            new Activity("unsampled").Start();
        });

        await Task.WhenAll(writes).WaitAsync(TestTimes.Hang);

        Assert.InRange(store.Commits.Count, 1, Count / 4);
        Assert.All(store.Commits, commit => Assert.True(commit.Activity is { Recorded: false }));
    }

    private string PathOf(int index) => $"{_directory}/{index}";

    private (HeldStore Store, List<Task<Revision?>> Writes) WriteAll(
        Exception? failure = null, Action<int>? prepare = null, IDoozer? target = null,
        Func<int, DoozerCompare?>? conditionOf = null)
    {
        var proxy = DispatchProxy.Create<IDoozer, HeldStore>();
        var store = (HeldStore)proxy;
        store.Target = target ?? shared.Client;
        var commits = new SharedCommits(proxy, new FakeTimeProvider());
        var writes = new List<Task<Revision?>>();
        for (var i = 0; i < Count; i++)
        {
            prepare?.Invoke(i);
            writes.Add(commits.TryWriteAsync(new(WriteKind.Set, PathOf(i), new byte[100]), conditionOf?.Invoke(i)));
        }

        store.Released.SetResult(failure);
        return (store, writes);
    }

    /// <summary>Records commits, and holds them until it is released with or without a failure.</summary>
    public class HeldStore : DispatchProxy
    {
        public IDoozer Target { get; set; } = null!;

        public TaskCompletionSource<Exception?> Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<(DoozerTransaction Transaction, object? Context, Activity? Activity)> Commits { get; } = new();

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => CommitAsync((DoozerTransaction)args![0]!);

        private async Task<TransactionResult> CommitAsync(DoozerTransaction transaction)
        {
            Commits.Enqueue((transaction, RequestContext.Get(ContextKey), Activity.Current));
            if (await Released.Task is { } failure)
            {
                throw failure;
            }

            return await Target.CommitAsync(transaction);
        }
    }
}
