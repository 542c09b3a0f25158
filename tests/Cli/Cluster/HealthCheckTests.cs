using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Tests.Cluster;

public sealed class HealthCheckTests
{
    [Fact]
    public void Checks_Always_KeepTheirNamesRoutesAndOrder() => Assert.Equal(
        "livez/loop readyz/silo readyz/joined readyz/leader readyz/quorum readyz/writes readyz/disk readyz/caught-up "
            + "readyz/certificate",
        string.Join(' ', NodeProblems.Checks.Select(check => $"{check.Route}/{check.Name}")));

    [Fact]
    public async Task CheckAsync_NodeIsNotServing_FailsReadinessOnly() =>
        Assert.Equal("-silo -joined -leader -quorum -writes -caught-up", await FindingsAsync(new() { Report = null }));

    [Fact]
    public async Task CheckAsync_NodeHasNotJoined_FailsJoinedAndCaughtUp() =>
        Assert.Equal("-joined -caught-up", await FindingsAsync(new() { Report = new() { Node = "a" } }));

    [Theory]
    [InlineData(false, null, "")]
    [InlineData(true, null, "-leader -quorum -writes")]
    [InlineData(false, "no quorum", "-leader -quorum -writes")]
    public async Task CheckAsync_DuringALeaderChange_FailsOnlyIfAReadFails(bool timedOut, string? error, string expected)
    {
        StatusReport report = new() { Node = "a", Joined = true, Voters = { "a" } };
        var cluster = HealthSummary.Of(ClusterState.From(MemberFiles.None, [new(default, report, "")], reference: 0));
        Assert.Equal(expected, await FindingsAsync(new() { IsElecting = true, Cluster = cluster, Read = new(timedOut, error) }));
    }

    [Theory]
    [InlineData(1024, "")]
    [InlineData(1025, "-caught-up")]
    public async Task CheckAsync_NodeLags_FailsAboveTheLimit(long slots, string expected) =>
        Assert.Equal(expected, await FindingsAsync(new() { UnappliedSlots = slots }));

    [Theory]
    [InlineData(false, "-writes")]
    [InlineData(true, "!writes")]
    public async Task CheckAsync_WritesAreUnavailable_OnlyWarnsIfTheStoreIsFull(bool isStoreFull, string expected)
    {
        var cluster = new HealthSummary(ClusterHealth.Stopped, "Stopped.", "Act.") { IsStoreFull = isStoreFull };
        Assert.Equal(expected, await FindingsAsync(new() { Cluster = cluster }));
    }

    private static async Task<string> FindingsAsync(FakeNode node)
    {
        List<string> findings = [];
        foreach (HealthCheck check in NodeProblems.Checks)
        {
            if (await NodeProblems.CheckAsync(check, node) is { } finding)
            {
                findings.Add((finding.IsWarning ? "!" : "-") + check.Name);
            }
        }

        return string.Join(' ', findings);
    }

    private sealed class FakeNode : ILocalNode
    {
        public bool IsServing => Report is not null;

        public string? Reason => null;

        public StatusReport? Report { get; init; } = new() { Node = "a", Joined = true };

        public HealthSummary? Cluster { get; init; }

        public bool IsElecting { get; init; }

        public QuorumRead Read { get; init; }

        public bool KnowsLeader => IsServing && !IsElecting;

        public long UnappliedSlots { get; init; }

        public DateTimeOffset? CertificateExpiry => null;

        public DateTimeOffset Now => DateTimeOffset.UnixEpoch;

        public TimeSpan Timeout => TimeSpan.FromSeconds(1);

        public Task<bool> IsReplicaStalledAsync() => Task.FromResult(false);

        public Task<QuorumRead> ReadQuorumAsync() => Task.FromResult(Read);
    }
}
