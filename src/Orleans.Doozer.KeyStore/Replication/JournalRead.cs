using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A reply that the host must complete, for a fetch of slots that are no longer in memory. It is never sent itself: the host
/// reads consecutive decided entries from its journal, starting at <paramref name="From"/>, and sends them in
/// <paramref name="Answer"/>.
/// </summary>
/// <remarks>Only entries up to the journal's durable <see cref="DecidedWrite"/> count, and they must be read together with it.
/// Beyond that mark, the journal may still hold a losing batch while the decided one is being written. If there are no such
/// entries, the reply is sent empty and the peer fetches again.</remarks>
/// <param name="From">The first slot.</param>
/// <param name="To">The last slot that may be included.</param>
/// <param name="MaxBytes">The approximate size limit, which always allows one entry.</param>
/// <param name="Answer">The reply to which the entries are added.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JournalRead(Slot From, Slot To, int MaxBytes, Fetched Answer) : Message;
