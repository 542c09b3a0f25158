namespace Orleans.Doozer.Linearizability;

/// <summary>
/// The depth-first search for one file. A state is the set of linearized operations and the current value. The next operation may
/// be any that was called before the earliest open return. Four rules prune the search without losing solutions. A read or failed
/// write that fits is taken immediately, because it changes nothing. A write of unknown outcome is taken only if its value is
/// observed before the next blind write. A value that must still be observed and cannot be written again is not overwritten. A
/// state that failed is not visited again.
/// </summary>
internal sealed class LinearizationSearch
{
    private static readonly List<Choice> NoChoice = [];
    private readonly SearchedFile _file;
    private readonly HistoryEvents _events;
    private readonly HashSet<UInt128> _left = [];
    private readonly Stack<Frame> _path = new();
    private readonly long _limit;
    private UInt128 _placed;
    private FileValue _value;
    private bool _unseen;
    private (int Depth, string? Value, int Stuck) _furthest = (-1, null, HistoryEvents.None);

    public LinearizationSearch(IEnumerable<Operation> history, long limit)
    {
        _limit = limit;
        _file = new SearchedFile(history);
        _value = _file.NoFile;
        _events = _file.Events;
    }

    /// <summary>Gets the number of candidates examined.</summary>
    public long Work { get; private set; }

    public Verdict Run()
    {
        while (_events.Open > 0)
        {
            if (Work > _limit)
            {
                return Verdict.Undecided;
            }

            if (FindObserver() is { } observer)
            {
                Place(observer, _value, unseen: false, NoChoice);
                continue;
            }

            var choices = FindChanges();
            while (!TryChoose(choices))
            {
                if (!TryGoBack(out choices))
                {
                    return Verdict.Violated;
                }
            }
        }

        return Verdict.Linearizable;
    }

    /// <summary>Describes where the longest order found got stuck.</summary>
    public string Explain() => _furthest.Stuck == HistoryEvents.None ? "the search did not backtrack" :
        $"the longest order places {_furthest.Depth} of {_file.Candidates.Count} operations; the value is then "
        + $"{Operation.Show(_furthest.Value)}, and this operation cannot be placed before it returns: "
        + $"{_file.Candidates[_furthest.Stuck].Operation}";

    private int? FindObserver()
    {
        // Reads of the same value are interchangeable, but some failed writes may not fit.
        var read = _events.First(_value.ReadsList);
        Work++;
        if (_events.IsCandidate(read))
        {
            return read;
        }

        for (var at = _events.First(SearchedFile.Refusals); _events.IsCandidate(at); at = _events.Next(at))
        {
            Work++;
            if (_file.Candidates[at].Fits(_value))
            {
                return at;
            }
        }

        return null;
    }

    /// <summary>Returns the writes that may come next, with the most likely one last.</summary>
    private List<Choice> FindChanges()
    {
        var found = NoChoice;
        foreach (var list in (ReadOnlySpan<int>)[SearchedFile.Changes, SearchedFile.UnknownChanges])
        {
            for (var at = _events.First(list); _events.IsCandidate(at); at = _events.Next(at))
            {
                Work++;
                var candidate = _file.Candidates[at];
                if (!candidate.Fits(_value) || !IsWorthwhile(candidate))
                {
                    continue;
                }

                // Prefer a write that expects the current value, then the earliest to return, and unanswered writes last.
                var waited = !candidate.IsBlind && candidate.Expected == _value;
                var rank = candidate.IsUnknown ? 2 : waited ? 0 : 1;
                found = found == NoChoice ? new(2) : found;
                found.Add(new(rank, candidate.IsUnknown ? candidate.Operation.Called : candidate.Operation.Returned, at));
            }
        }

        if (found.Count > 1)
        {
            found.Sort(static (left, right) => right.CompareTo(left));
        }

        return found;
    }

    private bool TryChoose(List<Choice> choices)
    {
        while (choices.Count > 0)
        {
            var next = choices[^1].At;
            var candidate = _file.Candidates[next];
            choices.RemoveAt(choices.Count - 1);
            if (_left.Add(StateAfter(candidate)))
            {
                Place(next, candidate.Value, candidate.IsUnknown, choices);
                return true;
            }
        }

        return false;
    }

    private bool IsWorthwhile(Candidate candidate)
    {
        var wasteful = (candidate.IsBlind && _unseen) || (candidate.IsUnknown && candidate.Value == _value);
        return !wasteful && !Destroys(candidate) && !_left.Contains(StateAfter(candidate));
    }

    private bool Destroys(Candidate candidate)
    {
        if (_value == candidate.Value || _value.Writes > 0)
        {
            return false;
        }

        // A write that expects a value must find either that value or no file.
        var mine = candidate is { IsBlind: false, IsUnknown: false } && candidate.Expected == _value ? 1 : 0;
        return _value.Reads > 0 || (_value != _file.NoFile && candidate.Value != _file.NoFile
            && _file.NoFile.Writes == 0 && _value.Expecters > mine);
    }

    private UInt128 StateAfter(Candidate candidate) =>
        _placed ^ candidate.Mark ^ candidate.Value.Mark ^ (candidate.IsUnknown ? _file.UnseenMark : 0);

    private void Place(int at, FileValue value, bool unseen, List<Choice> choices)
    {
        var candidate = _file.Candidates[at];
        _path.Push(new(at, _value, _unseen, choices));
        (_value, _unseen) = (value, unseen);
        _placed ^= candidate.Mark;
        candidate.Count(-1);
        _events.Remove(at);
    }

    private bool TryGoBack(out List<Choice> choices)
    {
        if (_path.Count > _furthest.Depth)
        {
            _furthest = (_path.Count, _value.Text, _events.FirstToReturn());
        }

        choices = NoChoice;
        if (!_path.TryPop(out var frame))
        {
            return false;
        }

        _events.Restore(frame.At);
        _file.Candidates[frame.At].Count(1);
        _placed ^= _file.Candidates[frame.At].Mark;
        (_value, _unseen, choices) = (frame.Value, frame.Unseen, frame.Choices);
        return true;
    }

    private readonly record struct Choice(int Rank, long Moment, int At)
    {
        public int CompareTo(Choice other) => (Rank, Moment, At).CompareTo((other.Rank, other.Moment, other.At));
    }

    private readonly record struct Frame(int At, FileValue Value, bool Unseen, List<Choice> Choices);
}
