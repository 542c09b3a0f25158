using Doozer.Cli.Cluster;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Each character is a node's checksum after slot 16, and '-' is a node that reports none.</summary>
public sealed class StateDifferenceTests
{
    [Theory]
    [InlineData("baa", "on 10.0.0.1:8046 differs from that of the other nodes after slot 16")]
    [InlineData("aab", "on 10.0.0.3:8046 differs from that of the other nodes after slot 16")]
    [InlineData("a-b", "differs between 10.0.0.1:8046 and 10.0.0.3:8046 after slot 16")]
    public void Status_ChecksumsDiffer_NamesTheNodeAndStaysHealthy(string sums, string expected)
    {
        var stores = StoreStates.Of(StateOf(sums));

        Assert.Contains(expected, StatusText.Of(stores), StringComparison.Ordinal);
        Assert.Single(stores.Selected.Notices);
        Assert.Equal((true, ClusterHealth.Warning), (stores.TakesWrites, stores.Health.Status));
    }

    [Theory]
    [InlineData("aaa")]
    [InlineData("a-a")]
    [InlineData("---")]
    public void Status_ChecksumsAgreeAtTheCommonSlot_ReportsNothing(string sums) => Assert.Empty(StateOf(sums).Notices);

    [Fact]
    public void Status_OneOfTheMajorityLags_NamesOnlyTheNodeThatDiffers()
    {
        ClusterState state = States.Of(change: report =>
        {
            int index = report.Voters.IndexOf(report.Node);
            report.Checksums[16] = Math.Min(index, 1);
            if (index < 2)
            {
                report.Checksums[17] = index;
            }
        });

        Assert.Contains("on 10.0.0.1:8046 differs", StatusText.Of(StoreStates.Of(state)), StringComparison.Ordinal);
    }

    [Fact]
    public void Status_OneReplicaAppliesACommandDifferently_NamesItAlthoughTheLogsAreEqual()
    {
        var logHashes = new HashSet<ulong>();
        ClusterState state = States.Of(change: report =>
        {
            StateMachine machine = Replay(hasBug: report.Node == States.Id(2));
            logHashes.Add(machine.ChainHash);
            var (slots, sums) = machine.Checksums.Read();
            report.Checksums.Add(slots.Zip(sums).Distinct().ToDictionary());
        });

        Assert.Single(logHashes);
        Assert.Contains("on 10.0.0.2:8046 differs", StatusText.Of(StoreStates.Of(state)), StringComparison.Ordinal);
    }

    /// <summary>Applies 100 writes. The injected bug stores another value of the same length for one of them.</summary>
    private static StateMachine Replay(bool hasBug)
    {
        var machine = new StateMachine(new());
        for (int slot = 1; slot <= 100; slot++)
        {
            byte[] batch = BatchCodec.Encode([CommandCodec.Encode(Write(slot, [1]))]);
            machine.Apply(new(slot), batch, hasBug && slot == 10 ? [Write(slot, [2])] : null);
        }

        return machine;

        static Command Write(int file, byte[] value) => new(null, WriteKind.Set, $"/{file}", value, Revision.Clobber);
    }

    private static ClusterState StateOf(string sums) => States.Of(change: report =>
    {
        int index = report.Voters.IndexOf(report.Node);
        if (sums[index] != '-')
        {
            report.Checksums[16] = sums[index];
            report.Checksums[20 + index] = index;
        }
    });
}
