using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Reads the two states that a rollback of a path compares.</summary>
internal sealed class RollbackReader(Session session, string path, SavedRollback saved)
{
    /// <summary>Returns the plan that leads from the current revision to the target, and both revisions.</summary>
    internal async Task<(RollbackPlan Plan, long From, long To)> PlanAsync(
        RollbackTarget target, CancellationToken cancellationToken)
    {
        long now = await session.GetRevisionAsync(cancellationToken);
        if (target.Revision?.Value > now)
        {
            throw new CommandException(
                $"there is no revision {target.Revision}: the latest is {now}; choose one from 'doozer log'");
        }

        try
        {
            (List<string> patterns, long to, CommandException? denial) = await ResolveAllAsync(target, now, cancellationToken);
            List<RollbackFile> current = await ReadAsync(patterns, now, cancellationToken);
            List<RollbackFile> earlier = await ReadAsync(patterns, to, cancellationToken);
            if (current.Count + earlier.Count == 0)
            {
                throw denial ?? new ExitException($"{path} does not exist, and did not exist at revision {to}", ExitCode.NoFile);
            }

            return (RollbackPlan.Create(path, current, earlier, session.Time.GetUtcNow()), now, to);
        }
        catch (ServerErrorException exception)
            when (exception.Code == ServerError.TooLate && target.Revision is { Value: var gone } && saved.Exists(gone))
        {
            (List<string> patterns, _, _) = await ResolveAllAsync(new(new Revision(now), null), now, cancellationToken);
            List<RollbackFile> current = await ReadAsync(patterns, now, cancellationToken);
            List<RollbackFile> earlier = await saved.ApplyAsync(current, gone, cancellationToken);
            return (RollbackPlan.Create(path, current, earlier, session.Time.GetUtcNow()), now, gone);
        }
    }

    /// <summary>Returns the readable patterns, the target's revision, and the denial of another pattern.</summary>
    private async Task<(List<string> Patterns, long To, CommandException? Denial)> ResolveAllAsync(
        RollbackTarget target, long now, CancellationToken cancellationToken)
    {
        // An access token for a directory's files may not read the directory's own path, and the reverse.
        var patterns = new List<string>();
        CommandException? denial = null;
        long to = now;
        foreach (string pattern in RollbackPlan.PatternsOf(path))
        {
            try
            {
                to = Math.Min(to, await ResolveAsync(pattern, target, cancellationToken));
                patterns.Add(pattern);
            }
            catch (ServerErrorException exception) when (exception.Reason == (int)DoozerErrorCode.AccessDenied)
            {
                denial = exception;
            }
        }

        return (patterns, to, denial);
    }

    /// <summary>Returns the target's revision. READ also checks a given revision, because only its errors state a cause.</summary>
    private async Task<long> ResolveAsync(string pattern, RollbackTarget target, CancellationToken cancellationToken)
    {
        ReadCall call = target.Revision is { } revision
            ? new() { Kind = ReadKind.Files, Consistency = (int)ReadConsistency.At, Revision = revision.Value, Limit = 1 }
            : new() { Kind = ReadKind.RevisionAtTime, TimeMs = target.TimeMs!.Value };
        call.Path = pattern;
        var request = new Request { Verb = DoozerVerb.Read, Value = call.ToByteString() };
        return (await session.ReadAsync(request, cancellationToken)).Rev;
    }

    private async Task<List<RollbackFile>> ReadAsync(List<string> patterns, long revision, CancellationToken cancellationToken)
    {
        var files = new List<RollbackFile>();
        foreach (string pattern in patterns)
        {
            await foreach (SnapshotFile file in new SnapshotReader(session, pattern, revision).ReadFilesAsync(cancellationToken))
            {
                files.Add(new(file.Path, file.Value.Memory, new(file.Revision), new(file.Lease)));
            }
        }

        return files;
    }
}
