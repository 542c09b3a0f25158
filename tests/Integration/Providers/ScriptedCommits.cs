using System.Reflection;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>A client that records its commits, and fails those that a test chooses.</summary>
public class ScriptedCommits : DispatchProxy
{
    public IDoozer Client => (IDoozer)this;

    public List<DoozerTransaction> Commits { get; } = [];

    /// <summary>Gets the failures of the next commits.</summary>
    public Queue<DoozerException> Failures { get; } = [];

    /// <summary>Gets or sets the client that receives the other commits. Without one, <see cref="Succeeds"/> decides.</summary>
    public IDoozer? Target { get; set; }

    public bool Succeeds { get; set; } = true;

    /// <summary>Gets or sets whether the store has the format for expiring files.</summary>
    public bool HasExpiringFiles { get; set; } = true;

    public static ScriptedCommits Create() => (ScriptedCommits)Create<IDoozer, ScriptedCommits>();

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        Commits.Add((DoozerTransaction)args![0]!);
        if (!HasExpiringFiles && Commits[^1].Then.Any(write => Expiry.Contains(write.Lease)))
        {
            return Task.FromException<TransactionResult>(DoozerException.From(DoozerErrorCode.LeaseEnded, null));
        }

        if (Failures.TryDequeue(out var failure))
        {
            return Task.FromException<TransactionResult>(failure);
        }

        return Target?.CommitAsync(Commits[^1]) ?? Task.FromResult(new TransactionResult(Succeeds, new(Commits.Count), []));
    }
}
