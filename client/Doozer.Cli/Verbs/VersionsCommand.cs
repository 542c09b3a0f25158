using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer versions</c></summary>
internal sealed class VersionsCommand : Verb
{
    private static readonly VerbOption<long?> Days =
        VerbOption.Parsed("--days", "a whole number of days, such as 30 or 30d", ParseDays);
    private static readonly VerbOption<long?> Size = Limit("--size");
    private static readonly VerbOption<long?> Total = Limit("--total");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");

    internal override string Name => "versions";

    internal override string Arguments => "[add|remove|purge <path>]";

    internal override string Summary => "choose the directories that keep their own history";

    internal override string Details => """
        A versioned directory keeps its changes for 'doozer log', -r and 'doozer rollback',
        whatever is written elsewhere. Without arguments, the command prints the list.

          add <path>     version a directory, or change its limits
          remove <path>  stop versioning a directory, and erase its versions
          purge <path>   erase the old values of any file or directory; its files stay

          --days N      the age limit (default 30); each file's last ten versions are exempt
          --size SIZE   the limit for each child, such as /config/shop (default 4MiB)
          --total SIZE  the limit for all versioned directories together (default 32MiB)
          --force       required for remove and purge, and to lower a limit

        A size without a unit is in MiB.

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override IEnumerable<VerbOption> OwnOptions => [Days, Size, Total, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (context.Arguments is not ([] or ["add" or "remove" or "purge", _]))
        {
            throw new UsageException($"{Name}: usage: doozer {Usage}", Name);
        }

        if (context.Arguments is not ["add", _] && (context.Get(Days) ?? context.Get(Size) ?? context.Get(Total)) is not null)
        {
            throw new UsageException($"{Name}: only 'add' accepts --days, --size and --total", Name);
        }

        string? path = context.Arguments is [_, var text] ? VerbContext.DirectoryOf(text, Name) : null;
        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (path is not null && context.Path == "purge")
        {
            await PurgeAsync(context, session, path, cancellationToken);
            return ExitCode.Success;
        }

        (VersionList list, long revision) = await ReadAsync(session, cancellationToken);
        await WarnOfOldNodesAsync(context, session, cancellationToken);
        await WarnOfMemoryLimitAsync(context, session, cancellationToken);
        if (path is not null)
        {
            list = context.Path == "add" ? Add(context, list, path) : Remove(context, list, path);
            ByteString encoded = ByteString.CopyFrom(list.Encode());
            await WriteAsync(session, ControlPaths.VersionedDirectories, encoded, revision, cancellationToken);
        }

        context.Output.Write(list.Encode());
        return ExitCode.Success;
    }

    /// <summary>Confirms the deletion of a file if it is the list of versioned directories.</summary>
    internal static async Task ConfirmDeletionAsync(
        VerbContext context, string path, bool isForced, CancellationToken cancellationToken)
    {
        if (path == ControlPaths.VersionedDirectories)
        {
            string warning = $"deleting {path} erases the versions of all directories, which cannot be undone; "
                + $"to record new versions afterward, run: {context.Options.Program} versions add PATH";
            await context.ConfirmAsync(warning, isForced, "use 'doozer rm --force'", cancellationToken);
        }
    }

    private static VerbOption<long?> Limit(string name) =>
        VerbOption.Size(name, VersionList.MinBytes, VersionList.MaxBytes, plainUnit: 1 << 20);

    private static long? ParseDays(string text) =>
        GoDuration.TryParse(text, "d", out TimeSpan age) && age.Ticks % TimeSpan.TicksPerDay == 0 ? age.Days : null;

    private static async Task<(VersionList List, long Revision)> ReadAsync(Session session, CancellationToken cancellationToken)
    {
        if (await session.Client.GetAsync(ControlPaths.VersionedDirectories, default, cancellationToken) is not { } file)
        {
            return (VersionList.Empty, DoozerRevision.Missing);
        }

        return VersionList.TryParse(file.Value.Span, out VersionList? list, out string? problem)
            ? (list, file.Revision.Value)
            : throw new CommandException(
                $"{ControlPaths.VersionedDirectories} is invalid: {problem}; correct it with 'doozer put'");
    }

    private VersionList Add(VerbContext context, VersionList list, string path)
    {
        VersionedDirectory? old = list.Directories.FirstOrDefault(directory => directory.Path == path);
        VersionedDirectory added = old ?? new(path);
        added = added with { Days = context.Get(Days) ?? added.Days, Bytes = context.Get(Size) ?? added.Bytes };
        var changed = new VersionList(
            old is null ? list.Directories.Add(added) : list.Directories.Replace(old, added),
            context.Get(Total) ?? list.TotalBytes);
        if (changed.DescribeProblem() is { } problem)
        {
            throw new CommandException(problem);
        }

        bool lowersTotal = changed.TotalBytes < list.TotalBytes && !list.Directories.IsEmpty;
        if (lowersTotal || added.Days < old?.Days || added.Bytes < old?.Bytes)
        {
            RequireForce(context, "a lower limit");
        }

        return changed;
    }

    private VersionList Remove(VerbContext context, VersionList list, string path)
    {
        VersionedDirectory old = list.Directories.FirstOrDefault(directory => directory.Path == path)
            ?? throw new ExitException($"{path} is not in the list that 'doozer versions' prints", ExitCode.NoFile);
        RequireForce(context, "remove");
        return list with { Directories = list.Directories.Remove(old) };
    }

    private async Task PurgeAsync(VerbContext context, Session session, string path, CancellationToken cancellationToken)
    {
        RequireForce(context, "purge");
        if (DoozerPath.Describe(path) is { } problem)
        {
            throw new CommandException($"nothing was purged: {problem}");
        }

        (VersionList list, _) = await ReadAsync(session, cancellationToken);
        bool isVersioned = list.Find(path) is not null
            || list.Directories.Any(directory => DoozerPath.IsAtOrBelow(directory.Path, path));
        bool isKnown = isVersioned || await IsKnownAsync(session, path, cancellationToken);

        // Another node may have a longer history, so even an unknown path is purged.
        await session.Client.PurgeAsync(path, cancellationToken);
        if (await NodeFormats.IsAnyBelowAsync(session, Expiry.Format, cancellationToken))
        {
            throw new CommandException(
                $"the old values of {path} are still readable, because some nodes run an older version; upgrade all nodes");
        }

        if (!isKnown)
        {
            throw new ExitException($"{path} does not exist, and has no history to purge; check its spelling", ExitCode.NoFile);
        }

        context.Console.WriteError(
            $"purged the old values of {path}; they leave each node's disk within 70 minutes, and earlier backups keep them");
    }

    /// <summary>Determines whether a path exists, or whether the history has a change at or below it.</summary>
    private static async Task<bool> IsKnownAsync(Session session, string path, CancellationToken cancellationToken)
    {
        DoozerStat stat = await session.Client.StatAsync(path, default, cancellationToken);
        return stat.Exists || await HasChangesAsync(path) || await HasChangesAsync($"{path}/**");

        async Task<bool> HasChangesAsync(string glob)
        {
            var request = new Request { Verb = DoozerVerb.History, Path = glob, Offset = 1 };
            Response response = await session.ReadAsync(request, cancellationToken);
            return HistoryAnswer.Parser.ParseFrom(response.Value).Changes.Count > 0;
        }
    }

    private void RequireForce(VerbContext context, string action)
    {
        if (!context.Get(Force))
        {
            throw new UsageException($"{Name}: {action} erases versions permanently; to do that, add --force", Name);
        }
    }

    private static async Task WriteAsync(
        Session session, string path, ByteString value, long expected, CancellationToken cancellationToken)
    {
        var write = new DoozerWrite(WriteKind.Set, path, value.Memory);
        var transaction = DoozerTransaction.OfOne(write, new(expected), CompareKind.At);
        if (!(await session.CommitAsync(path, transaction, cancellationToken)).Succeeded)
        {
            throw new ExitException("the list was modified concurrently; run the command again", ExitCode.RevisionMismatch);
        }
    }

    private static async Task WarnOfMemoryLimitAsync(VerbContext context, Session session, CancellationToken cancellationToken)
    {
        // A token that may read only the list gets no warning.
        if (await session.TryStatAsync(ControlPaths.VersionLimit, cancellationToken) is { IsFile: true }
            && await session.Client.GetAsync(ControlPaths.VersionLimit, default, cancellationToken) is { } limit)
        {
            context.Console.WriteWarning(
                $"versions are limited to {ServerError.Printable(limit.Text)}, because the leader is short of "
                + "memory or disk space; 'doozer status' shows how full the store is");
        }
    }

    private static async Task WarnOfOldNodesAsync(VerbContext context, Session session, CancellationToken cancellationToken)
    {
        if (await NodeFormats.IsAnyBelowAsync(session, VersionList.Format, cancellationToken))
        {
            context.Console.WriteError("no versions are kept yet, because some nodes run an older version; upgrade all nodes");
        }
    }
}
