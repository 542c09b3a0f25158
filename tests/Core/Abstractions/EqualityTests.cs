namespace Orleans.Doozer.Tests;

/// <summary>Released programs compare these values, so data that was added later takes no part in their equality.</summary>
public sealed class EqualityTests
{
    private static readonly DateTimeOffset Time = DateTimeOffset.UnixEpoch.AddDays(1);
    private static readonly Revision First = new(1);

    [Fact]
    public void HashSet_ValuesDifferOnlyInTimeOrAuthor_KeepsOne()
    {
        var entry = new DoozerEntry("/a", new byte[1], First);
        var stat = new DoozerStat(First, 1);
        var change = new DoozerEvent(DoozerEventKind.Set, "/a", entry.Value, First, null);
        var result = new TransactionResult(true, First, []);

        AssertKeys(entry, entry with { Time = Time, Author = "ann" }, entry with { Revision = First.Next });
        AssertKeys(stat, stat with { Time = Time, Author = "ann" }, stat with { Revision = First.Next });
        AssertKeys(change, change with { Time = Time, Author = "ann" }, change with { Revision = First.Next });
        AssertKeys(result, result with { Time = Time }, result with { Revision = First.Next });
    }

    [Fact]
    public void Conditions_SameTransactionAndPath_AreEqual()
    {
        var transaction = Begin();

        AssertKeys(transaction.If("/a"), transaction.If("/a"), transaction.If("/b"));
        Assert.True(transaction.If("/a") == transaction.If("/a"));
        Assert.True(transaction.If("/a") != Begin().If("/a"));

        static TransactionBuilder Begin() => new((_, _, _) => throw new NotSupportedException());
    }

    [Fact]
    public void LockTarget_FromAString_IsTheExclusiveLock() =>
        Assert.True(LockTarget.FromString("a") is { Name: "a", IsShared: false, Places: null });

    private static void AssertKeys(object value, object equal, object different)
    {
        HashSet<object> set = [value];
        Assert.False(set.Add(equal));
        Assert.True(set.Add(different));
    }
}
