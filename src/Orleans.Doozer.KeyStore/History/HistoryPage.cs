using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>A range of the history.</summary>
/// <param name="TooLate">The first revision asked for is no longer kept; there are no events.</param>
/// <param name="Events">The changes in revision order.</param>
/// <param name="Next">The first revision that is not covered, at which the next read resumes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HistoryPage(bool TooLate, IReadOnlyList<DoozerEvent> Events, Revision Next);
