namespace Orleans.Doozer;

/// <summary>Deserializes the states of a view, as their grains would.</summary>
internal interface IViewStates
{
    /// <summary>Returns a state, and a task that throws <see cref="RenamedMemberException"/> if it must not be used.</summary>
    (object? State, Task MembersChecked) Deserialize(ReadOnlyMemory<byte> plain, CancellationToken cancellationToken);

    /// <summary>Returns the remedy for a file whose decoded bytes cannot be deserialized.</summary>
    string DescribeRepair(DoozerEntry file, ReadOnlySpan<byte> plain);
}

/// <summary>Deserializes the states of a view with their storage.</summary>
internal sealed class StorageViewStates<TState>(DoozerGrainStorage storage) : IViewStates
{
    public (object? State, Task MembersChecked) Deserialize(ReadOnlyMemory<byte> plain, CancellationToken cancellationToken)
    {
        var state = storage.Deserialize<TState>(plain, out var classes);
        return (state, classes is null ? Task.CompletedTask : storage.Members!.CheckAsync(classes, cancellationToken));
    }

    public string DescribeRepair(DoozerEntry file, ReadOnlySpan<byte> plain) =>
        StateRepair.Describe(file, storage.Doozer.Store, storage.States.IsDamaged(plain));
}
