namespace Orleans.Doozer.Runtime.Directories;

/// <summary>The party whose limits apply to a watch.</summary>
/// <param name="Token">The name of the access token, or null for a client without one.</param>
/// <param name="IsNode">Whether the node itself needs the watch, so that no limit may reject it.</param>
internal readonly record struct WatchOwner(string? Token, bool IsNode = false)
{
    /// <summary>Gets the owner of the watch with which a connection notices that its access token was revoked.</summary>
    public static WatchOwner Node { get; } = new(null, IsNode: true);
}
