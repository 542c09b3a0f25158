using Orleans.Concurrency;
using Orleans.Doozer.Streaming.Tests;

namespace Orleans.Doozer.Views.Tests;

[Reentrant]
public sealed class ReentrantBoxGrain([PersistentState("")] IPersistentState<Box> state) : StateGrain(state);

public sealed class InheritedBoxGrain : DerivedStateGrain;

/// <summary>Keeps a part of its state in a field, from its activation on.</summary>
public sealed class CachingBoxGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state)
{
    private readonly Dictionary<string, List<int>> _lists = [];

    public List<int> Applied => _lists[nameof(Applied)];

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _lists.Add(nameof(Applied), Box.Applied);
        return Task.CompletedTask;
    }
}

/// <summary>Tries the texts in its key, which are separated by commas, when it is activated.</summary>
public sealed class HandleGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state)
{
    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var text in this.GetPrimaryKeyString().Split(','))
        {
            Box.Text = text;
            if (await Record.ExceptionAsync(WriteAsync) is null)
            {
                return;
            }
        }
    }
}

/// <summary>Has a second state, and is refused when it is activated.</summary>
public sealed class RefusedPairGrain(
    [PersistentState("state")] IPersistentState<Box> state, [PersistentState("other")] IPersistentState<Box> other)
    : StateGrain(state)
{
    public int OtherValue => other.State.Value;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        other.State.Value = 1;
        Box.Text = Box.Unserializable;
        return Assert.ThrowsAsync<OrleansException>(WriteAsync);
    }
}

/// <summary>Builds on its state when it is activated, in the ways that its key lists.</summary>
public sealed class PreparedGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state)
{
    public Action<int>? Add { get; private set; }

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var step in this.GetPrimaryKeyString().Split(','))
        {
            switch (step)
            {
                case "fills":
                    Box.Value = 500;
                    break;
                case "writes":
                    await WriteAsync();
                    break;
                case "delegate":
                    Add = Box.Applied.Add;
                    break;
                case "timer":
                    this.RegisterGrainTimer(static _ => Task.CompletedTask, Box, TimeSpan.FromDays(1), TimeSpan.FromDays(1));
                    break;
                case "is refused":
                    Box.Text = RefusalFixture.Unexpected;
                    await Assert.ThrowsAsync<OrleansException>(WriteAsync);
                    break;
            }
        }
    }
}

public interface IUnguardedGrain : IGrainWithStringKey
{
    Task SaveAsync(string? text);
}

public sealed class UnguardedGrain : Grain<Box>, IUnguardedGrain
{
    public Task SaveAsync(string? text)
    {
        State.Text = text ?? State.Text;
        return WriteStateAsync();
    }
}

/// <summary>Keeps its second state only in another object.</summary>
public sealed class DelegatingGrain(
    [PersistentState("state")] IPersistentState<Box> state, [PersistentState("other")] IPersistentState<Box> other)
    : StateGrain(state)
{
    public List<IPersistentState<Box>> Others { get; } = [other];
}
