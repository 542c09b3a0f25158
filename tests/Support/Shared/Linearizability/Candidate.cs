namespace Orleans.Doozer.Linearizability;

/// <summary>An operation that the search tries to linearize.</summary>
internal sealed class Candidate(Operation operation, UInt128 mark, FileValue value, FileValue expected)
{
    public Operation Operation { get; } = operation;

    public UInt128 Mark { get; } = mark;

    /// <summary>Gets the value written or read.</summary>
    public FileValue Value { get; } = value;

    public FileValue Expected { get; } = expected;

    public bool IsUnknown { get; } = operation.Outcome == Outcome.Unknown;

    /// <summary>Gets whether the operation ignores the previous value.</summary>
    public bool IsBlind { get; } = operation.Demand != Demand.Value;

    /// <summary>Gets the search list that holds the operation.</summary>
    public int List { get; } =
        operation.IsRead ? value.ReadsList
        : operation.Outcome == Outcome.Failed ? SearchedFile.Refusals
        : operation.Outcome == Outcome.Unknown ? SearchedFile.UnknownChanges
        : SearchedFile.Changes;

    /// <summary>Returns whether the operation's result is consistent with this value.</summary>
    public bool Fits(FileValue current)
    {
        if (Operation.IsRead)
        {
            return Value == current;
        }

        // Doozer's rule: the expected revision is an upper bound, and a missing file has revision 0.
        var holds = IsBlind || current.Text is null || current == Expected;
        return holds == (Operation.Outcome != Outcome.Failed);
    }

    /// <summary>Updates the counts when the operation is linearized (-1) or backtracked (1).</summary>
    public void Count(int change)
    {
        if (Operation.IsRead)
        {
            Value.Reads += change;
        }
        else if (Operation.Outcome != Outcome.Failed)
        {
            Value.Writes += change;
            Expected.Expecters += !IsBlind && !IsUnknown ? change : 0;
        }
    }
}

/// <summary>A value of the file, with counts of the operations on it that are not yet linearized.</summary>
internal sealed class FileValue(string? text, UInt128 mark, int readsList)
{
    public string? Text { get; } = text;

    public UInt128 Mark { get; } = mark;

    /// <summary>Gets the list of the reads of this value.</summary>
    public int ReadsList { get; } = readsList;

    /// <summary>Gets or sets the number of pending reads.</summary>
    public int Reads { get; set; }

    /// <summary>Gets or sets the number of pending writes, including possible ones.</summary>
    public int Writes { get; set; }

    /// <summary>Gets or sets the number of pending successful writes that expected this value.</summary>
    public int Expecters { get; set; }
}
