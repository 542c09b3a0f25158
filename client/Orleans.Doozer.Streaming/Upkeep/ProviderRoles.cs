namespace Orleans.Doozer.Streaming;

/// <summary>What an active silo does for one provider. Silos exchange the names of the last two.</summary>
internal enum ProviderRole
{
    /// <summary>The silo has not answered yet.</summary>
    Unknown,

    /// <summary>The silo lacks the provider.</summary>
    None,

    Reader,

    EncryptingReader,
}

/// <summary>The roles of the active silos, and what follows from them.</summary>
internal sealed class ProviderRoles(IReadOnlyDictionary<SiloAddress, ProviderRole> roles)
{
    public bool IsComplete => !Has(ProviderRole.Unknown);

    /// <summary>Gets whether no silo wants encryption.</summary>
    public bool ForbidEncryption => IsComplete && !Has(ProviderRole.EncryptingReader);

    /// <summary>
    /// Gets whether Orleans' ring assigns the queues, as in Preview 14. The ring includes silos that lack the provider.
    /// </summary>
    public bool UsesRing => !Has(ProviderRole.None);

    public IEnumerable<SiloAddress> Readers =>
        roles.Where(static each => each.Value != ProviderRole.None).Select(static each => each.Key);

    /// <summary>Returns the reader of a queue, by rendezvous hashing, so that another silo's change rarely moves it.</summary>
    public SiloAddress? OwnerOf(uint queue) =>
        Readers.MaxBy(silo => StableHash.ComputeHash($"{queue} {silo.ToParsableString()}"));

    /// <summary>Determines whether a silo does the provider's cleanup, which one silo suffices for.</summary>
    public bool IsCleaner(SiloAddress silo) => IsComplete && silo.Equals(Readers.Min());

    private bool Has(ProviderRole role) => roles.Values.Contains(role);
}
