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

    [Theory]
    [MemberData(nameof(ClientRoutes))]
    public async Task Counter_WithATtlAndManyCallers_HasTheDeadlineOfItsCreationInEveryRead(Route route)
    {
        var client = routed.ClientOf(route);
        var ttl = TimeSpan.FromHours(1);
        var start = await client.RevisionAsync();

        var values = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => new Counter(client, _path, ttl).AddAsync(1)));
        var last = await new Counter(client, _path).AddAsync(1);

        Assert.Equal(Enumerable.Range(1, 11).Select(value => (long)value), values.Append(last).Order());
        var created = await client.WaitAsync(_path, start.Next).WaitAsync(TestTimes.Hang);
        var changed = await client.WaitAsync(_path, created.Revision.Next).WaitAsync(TestTimes.Hang);
        DateTimeOffset?[] deadlines =
        [
            created.ExpiresAt,
            changed.Previous!.ExpiresAt,
            (await client.GetAsync(_path))!.ExpiresAt,
            (await client.StatAsync(_path)).ExpiresAt,
            (await client.WalkAsync(_path).SingleAsync()).ExpiresAt,
            (await client.Transaction().Read(_path).CommitAsync()).Found[0].Stat.ExpiresAt,
            (await client.FollowAsync(_path).FirstAsync()).Files[_path].ExpiresAt,
        ];
        Assert.All(deadlines, deadline => Assert.Equal(created.Time!.Value + ttl, deadline));
    }
}
