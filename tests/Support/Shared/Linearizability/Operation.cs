namespace Orleans.Doozer.Linearizability;

/// <summary>The outcome of an operation, as seen by its client.</summary>
internal enum Outcome
{
    /// <summary>The operation took effect at some point between its call and its return.</summary>
    Ok,

    /// <summary>
    /// The operation was rejected and never takes effect. If it expected a value, the expectation was false at some point during
    /// the call.
    /// </summary>
    Failed,

    /// <summary>There was no reply. The operation may take effect at any time after its call, or never.</summary>
    Unknown,
}

/// <summary>The precondition of a write.</summary>
internal enum Demand
{
    /// <summary>An unconditional set or delete.</summary>
    Nothing,

    /// <summary>Doozer's compare-and-set: the file holds <see cref="Operation.Expected"/> or does not exist.</summary>
    Value,

    /// <summary>A revision whose value the client never saw, so the outcome reveals nothing about the value.</summary>
    Unnamed,
}

/// <summary>One client call on one file. It carries no revisions, so each write should use a unique value.</summary>
/// <param name="Key">The file.</param>
/// <param name="IsRead">True for a read, false for a write. A delete is a write of null.</param>
/// <param name="Value">The value written or read; null for a missing file.</param>
/// <param name="Demand">The precondition of a write.</param>
/// <param name="Expected">With <see cref="Demand.Value"/>, the value that the client had seen; null for a missing file.</param>
/// <param name="Outcome">The outcome. An unanswered read is ignored.</param>
/// <param name="Called">The start time, on a clock shared by all clients.</param>
/// <param name="Returned">The reply time; meaningless if the outcome is unknown.</param>
/// <param name="Client">The client, for diagnostics.</param>
internal sealed record Operation(
    string Key, bool IsRead, string? Value, Demand Demand, string? Expected, Outcome Outcome, long Called, long Returned, string Client = "")
{
    public static Operation Read(string key, string? value, long called, long returned, string client = "") =>
        new(key, true, value, Demand.Nothing, null, Outcome.Ok, called, returned, client);

    public static Operation Write(string key, string? value, Outcome outcome, long called, long returned, string client = "") =>
        new(key, false, value, Demand.Nothing, null, outcome, called, returned, client);

    public static Operation CompareAndSet(
        string key, string? expected, string? value, Outcome outcome, long called, long returned, string client = "") =>
        new(key, false, value, Demand.Value, expected, outcome, called, returned, client);

    public override string ToString()
    {
        var what = IsRead ? $"read {Show(Value)}" : Value is null ? "delete" : $"write {Show(Value)}";
        var demand = Demand switch { Demand.Value => $" if {Show(Expected)}", Demand.Unnamed => " if unchanged", _ => "" };
        var end = Outcome == Outcome.Unknown ? "..." : FormattableString.Invariant($"{Returned}");
        return FormattableString.Invariant($"[{Called}, {end}] {Client} {what}{demand}: {Outcome}");
    }

    internal static string Show(string? value) => value is null ? "no file" : $"'{value}'";
}
