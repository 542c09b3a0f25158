using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>Consecutive slots that hold votes of one ballot.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct VoteRun(Slot From, Slot To, Ballot Ballot);

/// <summary>
/// A summary of what an acceptor has made durable: its promise, its decided mark, and the ballots of its undecided votes. None of
/// these ever decreases, so a journal that does not reach an earlier summary has lost writes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreBound
{
    private readonly List<VoteRun> _votes;

    /// <summary>Creates the bound of a store that was never written.</summary>
    public StoreBound() => _votes = [];

    /// <summary>Creates a bound from its parts. The votes are in slot order, and above the decided mark.</summary>
    public StoreBound(Ballot promised, Slot decidedTo, IEnumerable<VoteRun> votes)
    {
        Promised = promised;
        DecidedTo = decidedTo;
        _votes = [.. votes];
    }

    /// <summary>Gets the promise.</summary>
    public Ballot Promised { get; private set; }

    /// <summary>Gets the last slot that the decided mark, a truncation or a snapshot shows to be decided.</summary>
    public Slot DecidedTo { get; private set; }

    /// <summary>Gets the votes above <see cref="DecidedTo"/>, in slot order.</summary>
    public IReadOnlyList<VoteRun> Votes => _votes;

    /// <summary>Raises the decided mark, and discards the votes that it covers.</summary>
    public void Decide(Slot slot)
    {
        DecidedTo = Slot.Max(DecidedTo, slot);
        _votes.RemoveRange(0, FindRunFrom(DecidedTo.Next));
        if (_votes.Count > 0 && _votes[0].From <= DecidedTo)
        {
            _votes[0] = _votes[0] with { From = DecidedTo.Next };
        }
    }

    /// <summary>Includes a write.</summary>
    public void Add(JournalWrite write)
    {
        switch (write)
        {
            case PromiseWrite promise:
                Promised = Ballot.Max(Promised, promise.Promised);
                break;
            case DecidedWrite decided:
                Decide(decided.DecidedTo);
                break;
            case TruncateWrite truncate:
                Decide(truncate.TruncatedTo);
                break;
            case AcceptWrite { Entry: var entry } when entry.Slot > DecidedTo:
                AddVote(entry.Slot, entry.Ballot);
                break;
            default:
                break;
        }
    }

    /// <summary>Names the first part of this bound that a journal lacks, or returns null if it lacks nothing.</summary>
    /// <param name="journal">The summary of what the journal holds now.</param>
    public string? FindLoss(StoreBound journal)
    {
        if (journal.Promised < Promised)
        {
            return $"the promise of ballot {Promised}";
        }

        if (journal.DecidedTo < DecidedTo)
        {
            return $"the decision of slots {journal.DecidedTo.Next} to {DecidedTo}";
        }

        foreach (var run in _votes)
        {
            for (var slot = Slot.Max(run.From, journal.DecidedTo.Next); slot <= run.To; slot = slot.Next)
            {
                if (!journal.HasVote(slot, run.Ballot))
                {
                    return $"the vote in slot {slot}";
                }
            }
        }

        return null;
    }

    private bool HasVote(Slot slot, Ballot atLeast)
    {
        var index = FindRunFrom(slot);
        return index < _votes.Count && _votes[index].From <= slot && _votes[index].Ballot >= atLeast;
    }

    private void AddVote(Slot slot, Ballot ballot)
    {
        RemoveVote(slot);
        var index = FindRunFrom(slot);
        if (index > 0 && _votes[index - 1].To.Next == slot && _votes[index - 1].Ballot == ballot)
        {
            _votes[index - 1] = _votes[index - 1] with { To = slot };
            return;
        }

        _votes.Insert(index, new(slot, slot, ballot));
    }

    private void RemoveVote(Slot slot)
    {
        var index = FindRunFrom(slot);
        if (index == _votes.Count || _votes[index].From > slot)
        {
            return;
        }

        var run = _votes[index];
        _votes.RemoveAt(index);
        if (run.To > slot)
        {
            _votes.Insert(index, run with { From = slot.Next });
        }

        if (run.From < slot)
        {
            _votes.Insert(index, run with { To = new(slot.Value - 1) });
        }
    }

    /// <summary>Returns the index of the first run that ends at or after a slot, or the number of runs.</summary>
    private int FindRunFrom(Slot slot)
    {
        var index = _votes.Count;
        while (index > 0 && _votes[index - 1].To >= slot)
        {
            index--;
        }

        return index;
    }
}
