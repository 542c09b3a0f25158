using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Shutdown;

namespace Orleans.Doozer.Integration.Tests.Grains;

public sealed class StoppingSilosTests
{
    private static readonly SiloAddress First = SiloAddress.New(IPAddress.Loopback, 1, 1);
    private static readonly SiloAddress Second = SiloAddress.New(IPAddress.Loopback, 2, 1);
    private readonly FakeTimeProvider _time = new();
    private readonly StoppingSilos _silos;

    public StoppingSilosTests() => _silos = new(new Members(), _time);

    [Fact]
    public void Report_OneSiloRepeatsItAndTheOtherHasCrashed_CountsOnlyForTheFirst()
    {
        _silos.Add(First.ToParsableString());
        _silos.Add(Second.ToParsableString());
        _time.Advance(ShutdownSchedule.ReportLifetime / 2);
        _silos.Add(First.ToParsableString());
        Assert.True(_silos.Contains(Second));

        _time.Advance(ShutdownSchedule.ReportLifetime / 2);

        Assert.True(_silos.Contains(First));
        Assert.False(_silos.Contains(Second));
    }

    [Fact]
    public void Report_OfNoMember_IsIgnored()
    {
        var successor = SiloAddress.New(First.Endpoint, 2);

        _silos.Add("no address");
        _silos.Add(successor.ToParsableString());

        Assert.False(_silos.Contains(successor));
        Assert.False(_silos.Contains(First));
    }

    private sealed class Members : IClusterMembershipService
    {
        public ClusterMembershipSnapshot CurrentSnapshot { get; } = new(
            new[] { First, Second }.ToImmutableDictionary(silo => silo, silo => new ClusterMember(silo, SiloStatus.Active, "")),
            new(1));

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => throw new NotSupportedException();

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException();
    }
}
