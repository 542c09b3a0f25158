namespace Orleans.Doozer;

/// <summary>A grain's ETag, and what this process knows about the state that it stands for.</summary>
/// <param name="Text">The ETag.</param>
/// <param name="Known">The state, unless the ETag is that of no state, or another process has issued it.</param>
/// <param name="IsEncrypted">
/// Whether the state is encrypted, or was before the grain cleared it. It is null if only the file shows that.
/// </param>
/// <param name="NamedAt">The revision of the grain's last write, if it had committed the name record by then.</param>
internal readonly record struct HeldEtag(
    string? Text, KnownState? Known = null, bool? IsEncrypted = null, Revision? NamedAt = null);
