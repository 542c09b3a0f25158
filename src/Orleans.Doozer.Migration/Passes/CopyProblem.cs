namespace Orleans.Doozer;

/// <summary>The reason why a pass of a <see cref="ProviderCopy"/> did not succeed.</summary>
/// <param name="Kind">The kind, for programs.</param>
/// <param name="Message">The failure, its cause and the remedy, for people.</param>
public sealed record CopyProblem(CopyProblemKind Kind, string Message);

/// <summary>The kinds of <see cref="CopyProblem"/>.</summary>
public enum CopyProblemKind
{
    /// <summary>A provider, or a function that lists or counts keys, failed.</summary>
    ProviderFailed,

    /// <summary>A side lacks a provider or a list of keys, or has a provider that cannot be copied. Or the sides differ in a
    /// storage's serializer or expiry.</summary>
    Configuration,

    /// <summary>A silo of the application runs, or has started during the pass.</summary>
    SiloRunning,

    /// <summary>A membership table has no silo, so its <c>ClusterId</c> is probably wrong, or <c>doozerd</c> has another
    /// one than the silos.</summary>
    UnknownCluster,

    /// <summary>The target may have an application's data, and <see cref="ProviderCopy.Overwrite"/> is not set.</summary>
    TargetInUse,

    /// <summary>The source, one of its storages or its reminder table is empty, so the <c>ServiceId</c> or a connection is
    /// probably wrong.</summary>
    EmptySource,

    /// <summary>A list of keys does not match its count or the stored records.</summary>
    KeyMismatch,

    /// <summary>A listed key belongs to no declared state, or to several.</summary>
    UnknownKey,

    /// <summary>A state exceeds Doozer's limit for one value.</summary>
    StateTooLarge,

    /// <summary>A Doozer store has no room for all records.</summary>
    StoreFull,

    /// <summary>The target does not return what was written, for example because two IDs share one record there.</summary>
    VerificationFailed,

    /// <summary>A record fits several grain IDs, and <see cref="ProviderCopy.Identify"/> has not chosen one.</summary>
    AmbiguousKey,

    /// <summary>No last pass has filled the source, so its data may be incomplete or outdated.</summary>
    UnfinishedSource,
}
