namespace Orleans.Doozer.Views.Tests;

/// <summary>Decides about the state of the grain "own", without a cluster.</summary>
public sealed class UniqueKeyRuleTests : IDisposable
{
    private static readonly StoredState Own = ScriptedView.StateOf("own");

    private readonly ScriptedView _view = new();
    private readonly UniqueKey _key;

    public UniqueKeyRuleTests() => _key = new("mail", _view.Follower);

    private StateCheck Check => new(_view.Follower, static (grain, state) => (grain, TextStates.Accept(state)), _key);

    public void Dispose() => _view.Dispose();

    [Theory]
    [InlineData("account", "state", true)]
    [InlineData("order", "state", false)]
    [InlineData("account", "other", false)]
    public void Key_Covers_OnlyItsStateOfItsClass(string type, string stateName, bool covers)
    {
        var checks = new StateChecks();
        checks.Add(Check);

        Assert.Equal(covers, checks.Find(GrainId.Create(type, "own"), stateName) is not null);
    }

    [Theory]
    [InlineData(1, "x", false)]
    [InlineData(2, "x", true)]
    [InlineData(1, "y", true)]
    public void Write_NeedsNoCheck_OnlyWithTheRevisionAndTheValueThatWereRead(long expected, string value, bool mayTake)
    {
        StateChecks.RememberRead([Check], Own.Grain!.Value, this, new(1), "x");

        Assert.Equal(mayTake, _key.MayTake(this, new(expected), value));
        Assert.True(_key.MayTake(new(), new(expected), value));
    }

    [Fact]
    public void Write_ValueOfTheLastReadIsUnknown_NeedsACheck()
    {
        StateChecks.RememberRead([Check], Own.Grain!.Value, this, new(1), "x");

        StateChecks.RememberRead([Check], Own.Grain!.Value, this, new(1), TextStates.Unexpected);

        Assert.True(_key.MayTake(this, new(1), "x"));
    }

    [Theory]
    [InlineData("own=x", 1, "keeps")]
    [InlineData("before=x own=x", 1, "keeps")]
    [InlineData("own=x past=x", 1, "keeps")]
    [InlineData("own=x", 2, "fence")]
    [InlineData("own=y past=z", 1, "fence")]
    [InlineData("own=damaged", 1, "fence")]
    [InlineData("own=y past=x", 1, nameof(DuplicateKeyException))]
    [InlineData("own=x past=x", 2, nameof(DuplicateKeyException))]
    [InlineData("own=damaged past=damaged", 1, nameof(OrleansException))]
    [InlineData("own=unexpected past=unexpected", 1, "fence")]
    [InlineData("own=y past=unexpected", 1, nameof(OrleansException))]
    [InlineData("before=x own=unexpected past=unexpected", 1, nameof(DuplicateKeyException))]
    [InlineData("before=unexpected own=unexpected past=damaged", 1, nameof(OrleansException))]
    public async Task Write_OfAValue_IsKeptFencedOrRefused(string states, long expected, string outcome)
    {
        foreach (var state in states.Split(' ').Select(each => each.Split('=')))
        {
            _view.States[state[0]] = state[1];
        }

        var table = await _view.Follower.CatchUpAsync(default);
        DoozerCompare? fence = null;

        var refusal = Record.Exception(() => fence = _key.Decide(table, Own, new(expected), "x"));

        Assert.Equal(outcome, refusal?.GetType().Name ?? (fence is null ? "keeps" : "fence"));
    }

    /// <summary>Silos of different versions must choose the same fence.</summary>
    [Fact]
    public async Task Fence_OfAValue_IsStable()
    {
        var fence = _key.Decide(await _view.Follower.CatchUpAsync(default), Own, Revision.Missing, "x");

        Assert.Equal("/grain/shop/Default/%~unique/fences/733", fence!.Path);
    }
}
