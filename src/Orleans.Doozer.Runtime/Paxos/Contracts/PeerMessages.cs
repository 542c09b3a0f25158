using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Identifies a message's sender and cluster. Messages from another cluster are rejected, so that two clusters that are connected
/// by mistake never vote for each other.
/// </summary>
/// <param name="ClusterId">The sender's cluster; null for a node that has yet to join one.</param>
/// <param name="From">The sender.</param>
[GenerateSerializer, Immutable, Alias("doozer.Envelope")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Envelope([property: Id(0)] string? ClusterId, [property: Id(1)] NodeId From)
{
    /// <summary>Gets the sender's silo address, including its generation. Older nodes send none.</summary>
    [Id(2)]
    public string? Silo { get; init; }
}

/// <summary>Encoded commands that are forwarded to the leader.</summary>
[GenerateSerializer, Immutable, Alias("doozer.ProposeRequest")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProposeRequest([property: Id(0)] byte[][] Commands);

/// <summary>The results of the commands, in request order.</summary>
[GenerateSerializer, Immutable, Alias("doozer.ProposeReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProposeReply([property: Id(0)] CommandResult[] Results)
{
    /// <summary>Gets the message for each command that has reached its ceiling, in request order, or null if none has.</summary>
    [Id(1)]
    public string?[]? Refusals { get; init; }
}

/// <summary>The result of one command. The store's time is in Unix milliseconds, or 0 for none.</summary>
[GenerateSerializer, Immutable, Alias("doozer.CommandResult")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CommandResult(
    [property: Id(0)] CommandStatus Status,
    [property: Id(1)] DoozerErrorCode Error,
    [property: Id(2)] Revision Revision,
    [property: Id(3)] Slot Slot,
    [property: Id(4)] long TimeMs = 0);

/// <summary>A part of a base snapshot.</summary>
/// <param name="ClusterId">The cluster it belongs to, for a node that joins.</param>
/// <param name="Slot">The slot it covers; a receiver that sees it change starts over.</param>
/// <param name="Bytes">The chunk; null after the last one.</param>
/// <param name="Format">The <see cref="StoreFormat"/> that the log after it may have.</param>
[GenerateSerializer, Immutable, Alias("doozer.SnapshotChunk")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SnapshotChunk(
    [property: Id(0)] string ClusterId,
    [property: Id(1)] Slot Slot,
    [property: Id(2)] byte[]? Bytes,
    [property: Id(3)] int Format = StoreFormat.First);
