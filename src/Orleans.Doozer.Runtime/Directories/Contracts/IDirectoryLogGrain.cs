using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>Delivers the decided log to a directory grain. Clients cannot call it.</summary>
[Alias("doozer.IDirectoryLogGrain")]
internal interface IDirectoryLogGrain : IGrainWithStringKey
{
    /// <summary>Applies changes of the directory's subtree, and returns the last revision that it applied.</summary>
    [Alias("Apply"), ResponseTimeout("00:00:02")]
    Task<Revision> Apply(ChangeBatch batch);
}
