using System.Text;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer access</c></summary>
internal sealed class AccessCommand : Verb
{
    private static readonly VerbOption<string[]> Services = VerbOption.List("--for");
    private static readonly VerbOption<string[]> Reads = VerbOption.List("--read") with { IsPath = true };
    private static readonly VerbOption<string[]> Writes = VerbOption.List("--write") with { IsPath = true };
    private static readonly VerbOption<bool> Operates = VerbOption.Flag("--operate");
    private static readonly VerbOption<string?> Quota = VerbOption.Text("--quota");
    private static readonly VerbOption<string?> Rate = VerbOption.Text("--rate");

    internal override string Name => "access";

    internal override string Arguments => "[usage | add|change|limit|renew|remove <name>]";

    internal override string Summary => "list, create, limit or revoke access tokens";

    internal override string Details => """
        An access token grants access to part of the store without the cluster secret.
        Without arguments, this command lists the tokens and their permissions; a client
        that uses a token sees only its own.

        'add' creates a token and prints it, once. Its user sets DOOZER_TOKEN to it, or
        DOOZER_TOKEN_FILE to a file that contains it. 'change' replaces its permissions, and
        'remove' revokes it. Both immediately close the token's connections and watches, and
        terminate commands that run under a lock which the token no longer permits ('doozer
        help lock'). Such a lock is released when its lease expires, or when you delete its
        file ('doozer help locks').

          --for NAME    allow what a service of this name needs: reading /config/NAME and
                        all service endpoints; using the jobs, locks, elections and
                        semaphores named NAME or NAME/...; announcing its endpoint; and
                        storing Data Protection keys in /keys/NAME
          --read GLOB   allow reading these files; may be repeated
          --write GLOB  allow writing and reading these files; may be repeated
          --operate     also allow changing the cluster: voters, tokens, and all of /ctl

        Example:
          doozer access add shop --for shop

        'limit' changes a token's limits, and 'add' accepts the same options. 'usage' lists
        the limits, and the size of the files that each token wrote last.

          --quota SIZE  limit that size, as in 100MiB or 1GB; 'none' removes the limit
          --rate N      limit the changes per second at each node; 'none' removes the limit

        'renew' prints a new token with the same name and permissions. The previous token
        remains valid until you renew again or remove the name. Renew tokens while you rotate
        the cluster secret: a token authenticates the cluster by the secrets that it was
        issued with, and stops working when the last of them is removed. 'doozer status' and
        'doozer access' list the affected tokens.

        Tokens work with 'doozer', the .NET client, and any other client of the Doozer
        protocol. Nodes need the cluster secret.

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override IEnumerable<VerbOption> OwnOptions => [Services, Reads, Writes, Operates, Quota, Rate];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string action = context.Arguments.ElementAtOrDefault(0) ?? "";
        if ((action, context.Arguments.Count)
            is not (("", 0) or ("usage", 1) or ("add" or "change" or "limit" or "renew" or "remove", 2)))
        {
            throw new UsageException($"{Name}: wrong arguments, usage: doozer {Usage}", Name);
        }

        if (context.Options.Store is not (null or "default"))
        {
            throw new UsageException($"{Name}: access tokens are valid only in the default store; leave out --store", Name);
        }

        AccessEntry rights = ServicePermissions.Add(
            new("", context.Get(Reads), context.Get(Writes), context.Get(Operates)), context.Get(Services), Name);
        bool takesRights = action is "add" or "change";
        if (takesRights != rights.Rights.Length > 0)
        {
            string message = takesRights
                ? $"{Name}: specify its permissions: --for NAME, --read GLOB, --write GLOB or --operate"
                : $"{Name}: permissions apply only to 'add' and 'change'";
            throw new UsageException(message, Name);
        }

        LimitChange? limits = LimitChange.Parse(context.Get(Quota), context.Get(Rate), Name);
        if (action == "limit" && limits is null)
        {
            throw new UsageException($"{Name}: specify the limits: --quota SIZE or --rate N", Name);
        }

        if (action is not ("add" or "limit") && limits is not null)
        {
            throw new UsageException($"{Name}: limits apply only to 'add' and 'limit'", Name);
        }

        DoozerUri uri = await context.FindClusterAsync(cancellationToken);
        using var session = new Session(uri, context.Console);
        string name = context.Arguments.ElementAtOrDefault(1) ?? "";
        switch (action)
        {
            case "add":
                context.Output.Write(await AddAsync(session, uri.Identity, name, rights, limits, cancellationToken) + "\n");
                break;
            case "limit":
                await LimitAsync(session, name, limits!, cancellationToken);
                break;
            case "usage":
                context.Output.Write(await AccessLimits.ListUsageAsync(session, cancellationToken));
                break;
            case "change":
                await CheckAsync(session, rights, cancellationToken);
                await ChangeAsync(session, name, entry => rights with { Key = entry.Key }, cancellationToken);
                break;
            case "renew":
                context.Output.Write(await RenewAsync(session, uri.Identity, name, cancellationToken) + "\n");
                await PrintNoticesAsync(session, context.Console, cancellationToken);
                break;
            case "remove":
                await ChangeAsync(session, name, null, cancellationToken);
                break;
            default:
                context.Output.Write(await ListAsync(session, context.Console, cancellationToken));
                await PrintNoticesAsync(session, context.Console, cancellationToken);
                break;
        }

        return ExitCode.Success;
    }

    private static async Task LimitAsync(Session session, string name, LimitChange limits, CancellationToken cancellationToken)
    {
        List<Change> files = await FindAsync(session, name, cancellationToken);
        if (!await AccessLimits.TryChangeAsync(session, name, files[0].Path, limits, cancellationToken))
        {
            throw ConcurrentChange();
        }
    }

    private static async Task PrintNoticesAsync(Session session, CliConsole console, CancellationToken cancellationToken)
    {
        foreach (string notice in await session.GetNoticesAsync(cancellationToken))
        {
            console.WriteError($"doozer: {ServerError.Printable(notice)}");
        }
    }

    private static async Task<AccessToken> AddAsync(
        Session session, ClusterIdentity? cluster, string name, AccessEntry rights, LimitChange? limits,
        CancellationToken cancellationToken)
    {
        AccessToken token = Create(name, cluster);
        await CheckAsync(session, rights, cancellationToken);
        var creation = new Change(AccessEntry.PathOf(name), DoozerRevision.Missing, rights with { Key = token.Key });
        DoozerWrite[] limitWrites = limits is null ? [] : [AccessLimits.WriteOf(name, limits.Values)];
        if (!await TryCommitAsync(session, [creation], [.. KnownKeyWrites(token), .. limitWrites], cancellationToken))
        {
            throw new ExitException(
                "an access token with this name already exists; use another name, 'change', 'renew' or 'remove'",
                ExitCode.RevisionMismatch);
        }

        return token;
    }

    /// <summary>Issues a new token for a name. The newest existing token stays valid, and replaces any older one.</summary>
    private static async Task<AccessToken> RenewAsync(
        Session session, ClusterIdentity? cluster, string name, CancellationToken cancellationToken)
    {
        List<Change> files = await FindAsync(session, name, cancellationToken);
        AccessToken token = Create(name, cluster);
        Change newest = files[^1];
        AccessEntry entry = newest.Entry ?? throw InvalidEntry(name);
        string path = AccessEntry.RenewedPathOf(name);
        AccessEntry renewed = entry with { Key = token.Key };
        long olderRevision = files.Count > 1 ? files[0].Expected : DoozerRevision.Missing;
        List<Change> changes = newest.Path != path
            ? [new(path, DoozerRevision.Missing, renewed)]
            : [newest with { Entry = renewed }, new(AccessEntry.PathOf(name), olderRevision, entry)];
        bool isRenewed = await TryCommitAsync(session, changes, KnownKeyWrites(token), cancellationToken);
        return isRenewed ? token : throw ConcurrentChange();
    }

    private static AccessToken Create(string name, ClusterIdentity? cluster)
    {
        if (cluster is null)
        {
            throw new CommandException(
                "this cluster has no secret, so every client has full access; set a secret first: 'doozer help secret'");
        }

        try
        {
            return AccessToken.Create(name, cluster);
        }
        catch (FormatException exception)
        {
            throw new CommandException(exception.Message);
        }
    }

    /// <summary>Rewrites all entries of a name, or deletes them if <paramref name="change"/> is null.</summary>
    private static async Task ChangeAsync(
        Session session, string name, Func<AccessEntry, AccessEntry>? change, CancellationToken cancellationToken)
    {
        List<Change> files = await FindAsync(session, name, cancellationToken);
        if (change is not null && files.Exists(file => file.Entry is null))
        {
            throw InvalidEntry(name);
        }

        IEnumerable<DoozerWrite> forgotten = change is not null ? [] : files.Select(file => file.Entry?.Key).OfType<string>()
            .Select(key => new DoozerWrite(WriteKind.Delete, KnownKeys.PathOf(key)))
            .Append(AccessLimits.WriteOf(name, TokenLimits.None));
        List<Change> changes = files.ConvertAll(file => file with { Entry = change?.Invoke(file.Entry!) });
        if (!await TryCommitAsync(session, changes, forgotten, cancellationToken))
        {
            throw ConcurrentChange();
        }
    }

    private static async Task<string> ListAsync(Session session, CliConsole console, CancellationToken cancellationToken)
    {
        var table = new TextTable("NAME", "ALLOWS");
        try
        {
            foreach (DoozerEntry file in await session.ListAsync($"{AccessEntry.Directory}/*", cancellationToken))
            {
                table.Add(
                    file.Path[(AccessEntry.Directory.Length + 1)..],
                    AccessEntry.Parse(file.Text)?.Rights ?? "nothing: the entry is not understood");
            }
        }
        catch (ServerErrorException exception) when (exception.IsFinal)
        {
            if (await new CurrentToken(session, console).FindAsync(cancellationToken) is not { } own)
            {
                throw;
            }

            table.Add(own.Name, own.Entry.Rights);
        }

        return table.ToString();
    }

    // An invalid glob would silently grant nothing. The node knows the syntax, so it validates each one.
    private static async Task CheckAsync(Session session, AccessEntry rights, CancellationToken cancellationToken)
    {
        foreach (string glob in rights.Reads.Concat(rights.Writes))
        {
            var walk = new Request { Verb = DoozerVerb.Walk, Path = glob, Offset = 0 };
            await session.ReadAsync(walk, cancellationToken, ServerError.Range);
        }
    }

    /// <summary>Returns the entries of a name, the older one first.</summary>
    private static async Task<List<Change>> FindAsync(Session session, string name, CancellationToken cancellationToken)
    {
        var found = new List<Change>();
        foreach (string path in AccessEntry.PathsOf(name))
        {
            if (await session.Client.GetAsync(path, default, cancellationToken) is { } file)
            {
                found.Add(new Change(path, file.Revision.Value, AccessEntry.Parse(file.Text)));
            }
        }

        return found.Count > 0
            ? found
            : throw new CommandException($"there is no access token '{name}'; 'doozer access' lists them");
    }

    /// <summary>Writes the entries atomically; returns false if one does not have its expected revision.</summary>
    private static async Task<bool> TryCommitAsync(
        Session session, IEnumerable<Change> changes, IEnumerable<DoozerWrite> others, CancellationToken cancellationToken)
    {
        List<DoozerCompare> conditions = [];
        List<DoozerWrite> writes = [.. others];
        foreach (Change change in changes)
        {
            conditions.Add(new(change.Path, CompareKind.At, new(change.Expected)));
            writes.Add(change.Entry is null ? new(WriteKind.Delete, change.Path) : SetText(change.Path, change.Entry.ToString()));
        }

        await session.RequireTransactionsAsync("access tokens", cancellationToken);
        return (await session.Client.CommitAsync(new([.. conditions], [.. writes], []), null, cancellationToken)).Succeeded;
    }

    /// <summary>
    /// Returns the write that records which secrets the token uses to authenticate the cluster; none if it relies on a CA.
    /// </summary>
    private static DoozerWrite[] KnownKeyWrites(AccessToken token) =>
        token.Nodes.Count == 0 ? [] : [SetText(KnownKeys.PathOf(token.Key), KnownKeys.Format(token))];

    private static DoozerWrite SetText(string path, string text) => new(WriteKind.Set, path, Encoding.UTF8.GetBytes(text));

    private static CommandException InvalidEntry(string name) => new(
        $"{AccessEntry.PathOf(name)} is not a valid token entry, or was written by a newer version; "
        + "remove the token and add it again");

    private static ExitException ConcurrentChange() =>
        new("the token was changed concurrently; check 'doozer access' and try again", ExitCode.RevisionMismatch);

    /// <summary>A conditional write of an entry at its expected revision. A null entry deletes the file.</summary>
    private sealed record Change(string Path, long Expected, AccessEntry? Entry);
}
