using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>A storage that passes every call to another, unchanged, once a condition holds.</summary>
internal interface IGatedStorage
{
    IGrainStorage Inner { get; }

    /// <exception cref="OrleansException">The condition does not hold yet.</exception>
    Task PassGateAsync(CancellationToken cancellationToken);
}
