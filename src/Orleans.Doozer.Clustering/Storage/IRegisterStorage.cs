using System.ComponentModel;

namespace Orleans.Doozer.Clustering;

/// <summary>Stores a register node's votes. Each save must be atomic and survive a crash.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRegisterStorage
{
    /// <summary>Loads the most recently saved votes, or null if there are none.</summary>
    /// <exception cref="InvalidDataException">The stored votes are corrupt. The node must stop.</exception>
    RegisterVotes? Load();

    /// <summary>Saves the votes, which are durable when the task completes. Calls never overlap.</summary>
    Task SaveAsync(RegisterVotes votes, CancellationToken cancellationToken);
}

/// <summary>Stores votes in memory. The node needs a new identity at each start.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemoryRegisterStorage : IRegisterStorage
{
    private volatile RegisterVotes? _votes;

    /// <inheritdoc/>
    public RegisterVotes? Load() => _votes;

    /// <inheritdoc/>
    public Task SaveAsync(RegisterVotes votes, CancellationToken cancellationToken)
    {
        _votes = votes;
        return Task.CompletedTask;
    }
}
