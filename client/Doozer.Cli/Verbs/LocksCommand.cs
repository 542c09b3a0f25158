using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Locks;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer locks</c></summary>
internal sealed class LocksCommand : Verb
{
    internal override string Name => "locks";

    internal override string Summary => "list the holders and waiters of each lock";

    internal override string Details => """
        Prints one line for each holder and waiter of a lock, in queue order. ASKED is the
        time of the request. The list includes the shared locks and semaphores of .NET
        clients. The leader of an election holds the lock 'leader/<name>'.

        With an access token, it lists the locks that the token has permission for.

        To force the release of a lock, delete its FILE. The holder is notified immediately,
        and the next waiter acquires the lock:

          doozer del /lock/nightly-report/0000000000000042 -1

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        var token = new CurrentToken(session, context.Console);
        var table = new TextTable("LOCK", "STATE", "ASKED", "OWNER", "FILE");
        IReadOnlyList<LockEntry> entries = await LockList.ReadAsync(glob => token.ListAsync(glob, cancellationToken));
        foreach (LockEntry entry in entries)
        {
            table.Add(entry.Name, entry.State, entry.Since, entry.Owner, entry.Path);
        }

        token.QualifyEmptyList(entries.Count, "locks");
        context.Output.Write(entries.Count == 0 ? "" : table.ToString());
        return ExitCode.Success;
    }
}
