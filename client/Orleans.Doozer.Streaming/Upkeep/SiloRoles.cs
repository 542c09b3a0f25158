namespace Orleans.Doozer.Streaming;

/// <summary>What an active silo does for one provider. Silos exchange the names of the last two.</summary>
internal enum SiloRole
{
    /// <summary>The silo has not answered yet.</summary>
    Unknown,

    /// <summary>The silo lacks the provider.</summary>
    None,

    /// <summary>The silo has a release that cannot decrypt events, and registers as a producer of each stream.</summary>
    EarlierReader,

    Reader,

    EncryptingReader,
}

/// <summary>The roles of the active silos, and what follows from them.</summary>
internal sealed class SiloRoles(IReadOnlyDictionary<SiloAddress, SiloRole> roles)
{
    public bool IsComplete => !Has(SiloRole.Unknown);

    public bool HasEarlierReader => Has(SiloRole.EarlierReader);

    /// <summary>Gets whether encryption must end, because a silo cannot read it or no silo wants it.</summary>
    public bool ForbidEncryption => HasEarlierReader || (IsComplete && !Has(SiloRole.EncryptingReader));

    /// <summary>
    /// Gets whether Orleans' ring assigns the queues. It includes silos that lack the provider, but earlier readers follow it.
    /// </summary>
    public bool UsesRing => HasEarlierReader || !Has(SiloRole.None);

    private IEnumerable<SiloAddress> Readers =>
        roles.Where(static each => each.Value != SiloRole.None).Select(static each => each.Key);

    /// <summary>Returns the reader of a queue, by rendezvous hashing, so that another silo's change rarely moves it.</summary>
    public SiloAddress? OwnerOf(uint queue) =>
        Readers.MaxBy(silo => StableHash.ComputeHash($"{queue} {silo.ToParsableString()}"));

    /// <summary>Determines whether a silo does the provider's cleanup, which one silo suffices for.</summary>
    public bool IsCleaner(SiloAddress silo) => IsComplete && !HasEarlierReader && silo.Equals(Readers.Min());

    private bool Has(SiloRole role) => roles.Values.Contains(role);
}
