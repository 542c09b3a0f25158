namespace Doozer.Silo;

/// <summary>The stopped silo of <c>UseEmbeddedDoozer</c> whose directory a node serves.</summary>
/// <param name="AddressSetting">The path of its setting <c>Address</c>, for messages.</param>
/// <param name="PeersSetting">The path of its setting <c>Peers</c>, for messages.</param>
/// <param name="HasGrainPrefix">Whether Doozer's grain types have the prefix in its cluster.</param>
/// <param name="ExistingStores">
/// The stores that its directory had at the start. Their votes must not move, because the options and the placement policy by
/// which the application assigned them are in its code.
/// </param>
internal sealed record ServedSilo(
    string AddressSetting, string PeersSetting, bool HasGrainPrefix, IReadOnlyList<string> ExistingStores)
{
    /// <summary>Gets the size of its history, or null for the default. A smaller one would discard revisions.</summary>
    public long? HistoryBytes { get; init; }
}
