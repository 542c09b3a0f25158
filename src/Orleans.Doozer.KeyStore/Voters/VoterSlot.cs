using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>A CAL slot: a file below <c>/ctl/cal</c>.</summary>
/// <param name="Path">The file.</param>
/// <param name="Revision">Its revision, to expect when it is changed.</param>
/// <param name="Voter">The holder, or none if the file does not contain a node id.</param>
/// <param name="IsEmpty">Whether the slot is free. A slot with content other than a node id is neither free nor a vote, and is
/// left alone.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct VoterSlot(string Path, Revision Revision, NodeId Voter, bool IsEmpty);
