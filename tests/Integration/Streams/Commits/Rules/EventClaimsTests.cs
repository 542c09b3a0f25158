using CsCheck;

namespace Orleans.Doozer.Streaming.Tests;

public sealed class EventClaimsTests
{
    private static readonly Guid[] Subscriptions = [Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid()];

    private static readonly Gen<Step> Steps = Gen.Select(
        Gen.Int[0, 2], Gen.OneOf<string?>(null, "audit"), Gen.Int[0, 1], Gen.Int[0, 1], Gen.Int[0, 7],
        (subscription, name, batch, index, kind) => new Step(Subscriptions[subscription], name, batch, index, Ends: kind == 0));

    [Fact]
    public void Claims_OfGeneratedHandlers_ConflictOnlyOverOneEventAndNameUntilTheOwnerEnds() =>
        Steps.Array[1, 30].Seeded().Sample(steps =>
        {
            var claims = new EventClaims();
            var granted = new List<Step>();
            var refused = new List<(Step Step, Guid Rival)>();
            foreach (var step in steps)
            {
                if (step.Ends)
                {
                    claims.Release(step.Subscription);
                    granted.RemoveAll(each => each.Subscription == step.Subscription);
                    refused.RemoveAll(each => each.Rival == step.Subscription);
                    continue;
                }

                var earlier = refused.Where(each => each.Step.Subscription == step.Subscription && each.Step.Name == step.Name);
                var owners = granted.Where(each => each != step && each with { Subscription = step.Subscription } == step);
                var expected = earlier.Select(each => each.Rival).Concat(owners.Select(each => each.Subscription))
                    .Cast<Guid?>().FirstOrDefault();

                Assert.Equal(expected, claims.FindRival(step.Subscription, step.Name, step.Batch, step.Index));
                if (expected is { } rival)
                {
                    refused.Add((step, rival));
                }
                else
                {
                    granted.Add(step);
                }
            }
        });

    [Fact]
    public void Claims_RefusedSubscriptionFallsFarBehind_StaysRefusedUntilItsRivalEnds()
    {
        var claims = new EventClaims();
        var first = Guid.NewGuid();
        var second = Guid.NewGuid();
        Assert.Null(claims.FindRival(first, name: null, sequenceNumber: 0, index: 0));
        Assert.Null(claims.FindRival(second, name: null, sequenceNumber: 0, index: 1));
        Assert.Equal(first, claims.FindRival(second, name: null, sequenceNumber: 0, index: 0));

        Assert.All(Enumerable.Range(1, 1_000), batch => Assert.Null(claims.FindRival(first, name: null, batch, index: 0)));

        Assert.Equal(first, claims.FindRival(second, name: null, sequenceNumber: 1, index: 0));
        claims.Release(first);
        Assert.Null(claims.FindRival(second, name: null, sequenceNumber: 1_000, index: 0));
    }

    [Fact]
    public void Claims_OfALongBacklog_AreKeptOnlyForTheLatestBatches()
    {
        var claims = new EventClaims();
        Assert.All(Enumerable.Range(0, 1_000), batch => Assert.Null(claims.FindRival(Subscriptions[0], name: null, batch, 0)));

        Assert.Null(claims.FindRival(Subscriptions[1], name: null, sequenceNumber: 0, index: 0));
        Assert.Equal(Subscriptions[0], claims.FindRival(Subscriptions[1], name: null, sequenceNumber: 998, index: 0));
    }

    private sealed record Step(Guid Subscription, string? Name, long Batch, int Index, bool Ends);
}
