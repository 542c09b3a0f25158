using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Locks;
using Orleans.Doozer;
using Orleans.Doozer.Grains;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer lease</c></summary>
internal sealed class LeaseCommand : Verb
{
    internal override string Name => "lease";

    internal override string Arguments => "[end <id>]";

    internal override string Summary => "list leases, or revoke one";

    internal override string Details => """
        A lease expires unless its client renews it. Its locks and other ephemeral files are
        then deleted. Without arguments, this command prints each lease's remaining seconds,
        its TTL and its owner.

        With an access token, it lists the leases that were granted to that token.

        'end' revokes a lease immediately. Its owner is notified and loses its locks. The
        exit code is 1 if the lease does not exist.

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (context.Arguments.Count == 1 || (context.Arguments.Count == 2 && context.Arguments[0] != "end"))
        {
            throw new UsageException($"{Name}: wrong arguments, usage: doozer {Usage}", Name);
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (context.Arguments.Count == 2)
        {
            await RevokeAsync(session, context.Arguments[1], cancellationToken);
            return ExitCode.Success;
        }

        List<DoozerEntry> files = await session.ListAsync($"{LeaseId.Directory}/*", cancellationToken);
        new CurrentToken(session, context.Console).QualifyEmptyList(files.Count, "leases");
        if (files.Count == 0)
        {
            return ExitCode.Success;
        }

        TextTable table = new TextTable("LEASE", "LEFT", "OF", "OWNER").Numeric("LEFT", "OF");
        foreach (DoozerEntry[] page in files.Chunk(StoreBatches.MaxLeases))
        {
            string[] ids = Array.ConvertAll(page, file => file.Path[(LeaseId.Directory.Length + 1)..]);
            LeaseId[] leases = Array.ConvertAll(
                ids, id => new LeaseId(long.Parse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)));
            IReadOnlyList<TimeSpan?> remaining = await session.Client.AskLeasesAsync(leases, prolong: false, cancellationToken);
            for (int index = 0; index < page.Length; index++)
            {
                (string time, string owner) = LockList.Split(page[index]);
                if (remaining[index] is { TotalMilliseconds: var left })
                {
                    table.Add(ids[index], Seconds(left), Seconds(int.Parse(time, CultureInfo.InvariantCulture)), owner);
                }
            }
        }

        context.Output.Write(table.ToString());
        return ExitCode.Success;
    }

    private static async Task RevokeAsync(Session session, string id, CancellationToken cancellationToken)
    {
        string path = $"{LeaseId.Directory}/{id}";
        var revocation = new DoozerTransaction([new(path, CompareKind.Exists)], [new(WriteKind.Delete, path)], []);
        bool hasLeases = await session.TryGetReportAsync(cancellationToken) is not null;
        if (!hasLeases || !(await session.CommitAsync(path, revocation, cancellationToken)).Succeeded)
        {
            throw new ExitException($"there is no lease {id}; 'doozer lease' lists them", ExitCode.RevisionMismatch);
        }
    }

    private static string Seconds(double milliseconds) => (milliseconds / 1000.0).ToString("0.0", CultureInfo.InvariantCulture);
}
