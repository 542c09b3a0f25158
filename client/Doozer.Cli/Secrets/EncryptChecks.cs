using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Writes;

namespace Doozer.Cli.Secrets;

/// <summary>Reads an application's files before <c>doozer encrypt</c> rewrites some of them, to find likely mistakes.</summary>
internal sealed class EncryptChecks(VerbContext context, Session session)
{
    /// <summary>Describes why a file would get a key that its application does not use, or returns null.</summary>
    /// <param name="application">The directory with the application's files.</param>
    /// <param name="path">A file that the command encrypts.</param>
    /// <param name="key">The ID of the command's key.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    internal async Task<string?> FindWrongKeyAsync(
        string application, string path, string key, CancellationToken cancellationToken)
    {
        var check = new KeyCheck(context.Codec, new Dictionary<string, string> { [path] = key });
        await VisitAsync(application, file => check.Add(file.Path, file.Value.Span), cancellationToken);
        return check.FindMistake();
    }

    /// <summary>Warns of the plaintext settings that a glob names but does not match.</summary>
    internal async Task CheckUnmatchedAsync(Glob glob, CancellationToken cancellationToken)
    {
        if (SettingSpellings.FindApplication(glob.Pattern) is not { } directory)
        {
            return;
        }

        var check = new PlaintextCheck([new(glob.Pattern, directory, glob.Pattern)], context.Console);
        await VisitAsync(directory, Add, cancellationToken);
        check.Complete();

        void Add(SnapshotFile file)
        {
            if (!glob.IsMatch(file.Path) && !ValueCodec.IsEncrypted(file.Value.Span))
            {
                check.Add(file.Path);
            }
        }
    }

    /// <summary>Visits the files of a directory. Without the permission, it visits those of the command's glob.</summary>
    private async Task VisitAsync(string directory, Action<SnapshotFile> visit, CancellationToken cancellationToken)
    {
        var search = new PermittedSearch(session, await session.GetRevisionAsync(cancellationToken));
        await search.VisitAsync([$"{directory}/**"], visit, cancellationToken);
        if (search.IsPartial)
        {
            await search.VisitAsync([context.Path], visit, cancellationToken);
        }
    }
}
