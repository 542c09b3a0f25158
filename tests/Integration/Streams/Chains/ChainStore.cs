using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The limit that a run fills.</summary>
internal enum ChainLimit
{
    Size,
    TokenShare,
    Quota,
}

/// <summary>The product's state machine behind the product's admission. All writes have one access token.</summary>
internal sealed class ChainStore(ChainLimit limit, ChainBug bug)
{
    private static readonly string Author = AuthorName.OfToken("shop");
    private static readonly StateMachineOptions Options = new() { History = 1 };

    private StateMachine _machine = new(Options);
    private long _restores;

    /// <summary>Gets or sets what the token may fill.</summary>
    public long LimitBytes { get; set; } = 120_000;

    public StoreView View => _machine.Current;

    public long UsedBytes => limit == ChainLimit.Quota ? View.BytesOf(Author) : View.SizeBytes;

    /// <summary>Gets what counts toward the room of scheduled batches.</summary>
    public long DelayedBytes => limit == ChainLimit.Quota ? View.DelayedBytesOf(Author) : _machine.DelayedBytes;

    public bool HasWarning => limit == ChainLimit.Quota
        ? 100 * Ceiling.Project(UsedBytes, new(View.StreamBytesOf(Author), View.DelayedBytesOf(Author)))
            >= Ceiling.WarningPercent * LimitBytes
        : Usage.Reported.NeedsWarning;

    private long MaxStoreBytes => limit == ChainLimit.Size ? LimitBytes : LimitBytes * 100 / Ceiling.TokenPercent;

    private StoreUsage Usage => new(
        new(CapacityResource.Size, View.SizeBytes, MaxStoreBytes)
        {
            LimitsTokens = limit != ChainLimit.Size,
            Streams = new(_machine.StreamBytes, _machine.DelayedBytes),
        },
        new(CapacityResource.Memory, 0, 0),
        StoreCapacity.OfDisk(0, 0, needsSpace: false),
        IsDiskFull: false);

    /// <summary>Returns why a write is refused, or null.</summary>
    public string? Check(DoozerTransaction transaction)
    {
        if (bug == ChainBug.CeilingsByPlaceInTheQueue)
        {
            return CheckByPlace(transaction);
        }

        if (bug == ChainBug.MoveNeedsRoom && DelayedBatches.IsMove(transaction))
        {
            transaction = transaction with { Then = Array.FindAll(transaction.Then, write => write.Kind == WriteKind.Append) };
        }

        if (limit == ChainLimit.Quota)
        {
            return AdmissionPolicy.CheckQuota(View, transaction, Author, LimitBytes, () => 0) is { } refusal
                ? $"full: {refusal.Problem}"
                : null;
        }

        if (Ceiling.Of(WriteClasses.Of(transaction)) is { IsBelowLimit: true } ceiling
            && AdmissionPolicy.CheckCeiling(View, transaction, ceiling, Usage) is { } problem)
        {
            return problem;
        }

        var excess = UsedBytes - LimitBytes;
        var fits = excess <= 0 || AdmissionPolicy.IsAdmittedBeyondLimit(View, transaction, CapacityShare.Unlimited, excess);
        return fits ? null : "full";
    }

    public TransactionResult Apply(DoozerTransaction transaction)
    {
        var command = CommandCodec.Encode(new Command(null, transaction) { Author = Author });
        var outcome = Assert.Single(_machine.Apply(_machine.Applied.Next, BatchCodec.Encode([command], timeMs: 1)));
        Assert.True(outcome.Error is DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch, $"{outcome.Error}");
        return new(outcome.Error == DoozerErrorCode.None, outcome.Revision, []);
    }

    public void Restore(StoreView backup)
    {
        _restores++;
        _machine = StateMachine.CreateGenesis([], Options, Backup.CreateSuccessor(backup, _restores * 1_000_000_000, []).View);
    }

    // Events stop at 80% and marks at 83%. The first 16 batches of a queue may publish up to 85%, and always be marked.
    private string? CheckByPlace(DoozerTransaction transaction)
    {
        var marked = transaction.Then.Where(write => write.Kind == WriteKind.Set)
            .Select(write => StreamFiles.FindMarkedBatch(write.Path)).FirstOrDefault(batch => batch is not null);
        var isUrgent = marked is not null
            && View.List(DoozerPath.Parent(marked), null, 16).Names.Any(name => marked.EndsWith(name, StringComparison.Ordinal));
        var percent = (Array.Exists(transaction.Then, write => write.Kind == WriteKind.Append), isUrgent) switch
        {
            (true, false) => 80,
            (true, true) => 85,
            (false, false) when marked is not null => 83,
            _ => 100,
        };
        return 100 * UsedBytes >= percent * LimitBytes && NetGrowth.EnlargesSize(View, transaction) ? "full" : null;
    }
}
