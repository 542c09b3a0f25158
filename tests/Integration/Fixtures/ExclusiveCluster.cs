namespace Orleans.Doozer.Integration.Tests;

/// <summary>
/// The collection of tests that predict revisions. They run one at a time on their own cluster. They must not use locks or
/// leases, whose expiry would write in the background.
/// </summary>
[CollectionDefinition(Name)]
public sealed class ExclusiveCluster : ICollectionFixture<ExclusiveOverOrleans>, ICollectionFixture<ExclusiveOverTcp>
{
    public const string Name = "exclusive cluster";
}

public sealed class ExclusiveOverOrleans() : SharedCluster(isTcp: false, isExclusive: true);

public sealed class ExclusiveOverTcp() : SharedCluster(isTcp: true, isExclusive: true);
