using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>
/// Tests a node that resumes after a pause, during which an operator may have recovered the cluster from another node.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class PauseTests
{
    [Fact]
    public async Task Write_AfterALongPause_IsAcknowledgedOnlyIfThePeersAllowTheNodeToResume()
    {
        var (time, check) = (new JumpingTime(), new ResumeCheck());
        await using var cluster = await TestCluster.StartAsync(
            1,
            options => options.ConfigureSilo =
                silo => silo.Services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, time).AddSingleton<IResumeCheck>(check));
        var store = cluster.Node(0).Store;

        time.Jump();
        Assert.Equal(DoozerErrorCode.None, await WriteAsync());
        Assert.True(check.WasAsked);

        check.Allows = false;
        time.Jump();
        Assert.NotEqual(DoozerErrorCode.None, await WriteAsync());

        async Task<DoozerErrorCode> WriteAsync() =>
            (await store.WriteAsync(new(store.NewRequestId(), WriteKind.Set, "/f", default, Revision.Clobber), default)).Error;
    }

    private sealed class ResumeCheck : IResumeCheck
    {
        public bool Allows { get; set; } = true;

        public bool WasAsked { get; private set; }

        public Task<bool> MayResumeAsync()
        {
            WasAsked = true;
            return Task.FromResult(Allows);
        }
    }

    private sealed class JumpingTime : TimeProvider
    {
        private long _ahead;

        public void Jump() => Interlocked.Add(ref _ahead, 6 * TimestampFrequency);

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _ahead);
    }
}
