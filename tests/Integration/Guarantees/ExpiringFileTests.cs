namespace Orleans.Doozer.Integration.Tests.Guarantees;

[Collection(nameof(RoutedCluster))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class ExpiringFileTests(RoutedCluster routed)
{
    private readonly string _path = SharedCluster.NewDirectory();

    public static TheoryData<Route> ClientRoutes => [.. Enum.GetValues<Route>().Except([Route.Directory])];

    [Theory]
    [MemberData(nameof(ClientRoutes))]
    public async Task File_ItsTtlIsShortened_IsDeletedOnceThatHasPassedByTheStoresClock(Route route)
    {
        var client = routed.ClientOf(route);
        var ttl = TimeSpan.FromMilliseconds(50);
        var created = await client.TrySetExpiringAsync(_path, "a", Revision.Missing, TimeSpan.FromHours(1));
        Assert.Null(await client.TrySetExpiringAsync(_path, "b", Revision.Missing, ttl));

        var shortened = await client.TrySetExpiringAsync(_path, "c", created!.Value, ttl);
        var deletion = await client.WaitAsync(_path, shortened!.Value.Next).WaitAsync(TestTimes.Hang);

        Assert.Equal((DoozerEventKind.Delete, "c"), (deletion.Kind, deletion.Previous?.Text));
        Assert.InRange(deletion.Time!.Value - deletion.Previous!.Time!.Value, ttl, TimeSpan.MaxValue);
    }
}
