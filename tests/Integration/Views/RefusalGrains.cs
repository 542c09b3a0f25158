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
