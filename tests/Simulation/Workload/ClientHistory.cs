using System.Text;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Linearizability;

namespace Orleans.Doozer.Simulation;

/// <summary>Records client calls and replies for the linearizability checker.</summary>
internal sealed class ClientHistory(EventQueue queue)
{
    private const string Files = "/k/";
    private readonly Dictionary<(string Path, long Revision), string?> _told = [];
    private readonly List<(Command Command, long CalledUs)> _pending = [];
    private readonly Dictionary<string, Operation> _lastRead = [];
    private readonly List<Operation> _operations = [];

    /// <summary>Records the start of a write. Passing null to the returned callback records an unknown outcome.</summary>
    public Action<CommandOutcome?> Begin(Command command)
    {
        var call = (command, queue.NowUs);
        if (!command.Transaction.Then.Concat(command.Transaction.Else).Any(IsSeen))
        {
            return _ => { };
        }

        _pending.Add(call);
        return outcome =>
        {
            _pending.Remove(call);
            _operations.AddRange(Of(call.command, call.NowUs, outcome));
        };
    }

    public void Read(string path, string? value, long calledUs)
    {
        // Another read of the same value lies within this read's interval, so this one linearizes at the same point. Skipping it
        // matters because a node answers thousands of reads at once after a partition.
        if (_lastRead.TryGetValue(path, out var last) && last.Value == value && last.Called >= calledUs)
        {
            return;
        }

        _lastRead[path] = Operation.Read(path, value, calledUs, queue.NowUs);
        _operations.Add(_lastRead[path]);
    }

    public LinearizabilityResult Check(long limit) => LinearizabilityChecker.Check(
        [.. _operations, .. _pending.SelectMany(call => Of(call.Command, call.CalledUs, null))], limit);

    private static bool IsSeen(DoozerWrite write) => write.Kind != WriteKind.Nop && write.Path.StartsWith(Files, StringComparison.Ordinal);

    private IEnumerable<Operation> Of(Command command, long calledUs, CommandOutcome? outcome) =>
        command.Transaction is { If: [] or [{ Kind: CompareKind.NotNewer }], Then: [var write], Else: [] } && (command.Transaction.If is not [var compare] || compare.Path == write.Path)
            ? [OfSingle(command, calledUs, outcome)]
            : OfTransaction(command.Transaction, calledUs, outcome?.Error ?? DoozerErrorCode.OutcomeUnknown);

    /// <summary>Records each change separately, omitting the conditions because they also involve other files.</summary>
    private IEnumerable<Operation> OfTransaction(DoozerTransaction transaction, long calledUs, DoozerErrorCode error)
    {
        var end = error == DoozerErrorCode.OutcomeUnknown ? Outcome.Unknown : Outcome.Ok;
        DoozerWrite[] done = error switch
        {
            DoozerErrorCode.None => transaction.Then,
            DoozerErrorCode.RevisionMismatch => transaction.Else,
            DoozerErrorCode.OutcomeUnknown => [.. transaction.Then, .. transaction.Else],
            _ => [],
        };
        return done.Where(IsSeen).Select(write => Operation.Write(
            write.Path, write.Kind == WriteKind.Set ? Encoding.UTF8.GetString(write.Value.Span) : null, end, calledUs, queue.NowUs));
    }

    private Operation OfSingle(Command command, long calledUs, CommandOutcome? outcome)
    {
        var value = command.Write.Kind == WriteKind.Set ? Encoding.UTF8.GetString(command.Write.Value.Span) : null;
        var end = outcome?.Error switch
        {
            DoozerErrorCode.None => Outcome.Ok,
            DoozerErrorCode.RevisionMismatch => Outcome.Failed,
            _ => Outcome.Unknown,
        };
        string? expected = null;
        var demand = command.Expected == Revision.Clobber ? Demand.Nothing
            : command.Expected == Revision.Missing || _told.TryGetValue((command.Write.Path, command.Expected.Value), out expected) ? Demand.Value
            : Demand.Unnamed;
        if (end == Outcome.Ok)
        {
            _told[(command.Write.Path, outcome!.Value.Revision.Value)] = value;
        }

        return new(command.Write.Path, false, value, demand, expected, end, calledUs, queue.NowUs);
    }
}
