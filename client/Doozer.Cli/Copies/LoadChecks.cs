using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Finds the paths that the cluster or the application would reject, before <c>doozer load</c> writes its first file.</summary>
internal static class LoadChecks
{
    /// <summary>Verifies that the cluster has raised its limit, if a path is longer than the default allows.</summary>
    internal static async Task RequireLengthAsync(Session session, List<TreeFile> files, CancellationToken cancellationToken)
    {
        if (files.MaxBy(file => file.Path.Length) is not { Path.Length: > DoozerPath.DefaultMaxLength } longest)
        {
            return;
        }

        try
        {
            // Unlike a plain read, a transaction's read is subject to the limit.
            await session.Client.CommitAsync(new([], [], []), [longest.Path], cancellationToken);
        }
        catch (ServerErrorException error) when (error.Code == ServerError.BadPath)
        {
            throw TreeText.Reject(longest.Line, error.Message);
        }
    }

    /// <summary>Verifies that no stored file is in the place of a directory. Each round ascends from the missing ones.</summary>
    internal static async Task RequireDirectoriesAsync(Session session, List<TreeFile> files, CancellationToken cancellationToken)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal) { DoozerPath.Root };
        while (files.Count > 0)
        {
            List<TreeFile> parents = files.ConvertAll(file => file with { Path = DoozerPath.Parent(file.Path) });
            files = [];
            foreach (TreeFile[] page in parents.Where(parent => seen.Add(parent.Path)).Chunk(BatchWriter.FilesMax))
            {
                bool[] areMissing = await Task.WhenAll(page.Select(parent => IsMissingAsync(session, parent, cancellationToken)));
                files.AddRange(page.Where((_, index) => areMissing[index]));
            }
        }
    }

    /// <summary>Describes each storage in which a loaded state may have the unique value of a state that it already has.</summary>
    internal static async Task<List<string>> ListKeyRisksAsync(
        Session session, List<TreeFile> files, CancellationToken cancellationToken)
    {
        List<string> risks = [];
        foreach (string storage in files.Select(file => OrleansFiles.FindStorage(file.Path)).OfType<string>().Distinct())
        {
            if (await session.TryStatAsync(OrleansFiles.FenceDirectory(storage), cancellationToken) is { IsDirectory: true }
                && await session.Client.WalkAsync($"{storage}/*/*", default, cancellationToken)
                    .AnyAsync(file => !OrleansFiles.IsLeftByClear(file.Path, file.Value.Span), cancellationToken))
            {
                risks.Add($"{storage} has unique keys, so a loaded state may have a value that another grain has taken; check "
                    + "that the values are free");
            }
        }

        return risks;
    }

    private static async Task<bool> IsMissingAsync(Session session, TreeFile directory, CancellationToken cancellationToken)
    {
        // An access token may not cover the directory. If that is a file, the write fails instead.
        DoozerStat? found = await session.TryStatAsync(directory.Path, cancellationToken);
        if (found is { IsFile: true })
        {
            throw TreeText.Reject(directory.Line, $"it needs the directory {directory.Path}, which is a file in the cluster");
        }

        return found is { Exists: false };
    }
}
