using System.Text;

namespace Orleans.Doozer;

/// <summary>Erases old values, such as a replaced password or a deleted customer's data.</summary>
public static class PurgeExtensions
{
    /// <summary>Erases the history and the versions at and below a path. Current files stay, so delete them first.</summary>
    /// <remarks>
    /// Reads, watches and rollbacks that need an erased change fail at once with <see cref="DoozerTooLateException"/>. Lists and
    /// walks of earlier revisions omit a file that was deleted before its purge, so they do not fail for it. The values
    /// leave the files of each running node within 70 minutes, and those of a stopped node within that time after its return.
    /// Earlier backups keep them. The call is idempotent, so repeat it after a failure. An access token needs permission to
    /// operate the cluster.
    /// </remarks>
    /// <param name="doozer">The store.</param>
    /// <param name="path">The path of a file or directory, which need not exist. It is not a glob.</param>
    /// <param name="cancellationToken">Cancels the wait. The purge may still be applied.</param>
    /// <exception cref="DoozerBadPathException">The path is invalid.</exception>
    public static async Task PurgeAsync(this IDoozer doozer, string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        DoozerPath.Require(path);

        // The path may itself be personal data, such as a grain's key, so it must not remain as the file's value.
        await doozer.Transaction()
            .Set(ControlPaths.PurgedVersions, Encoding.UTF8.GetBytes(path))
            .Set(ControlPaths.PurgedVersions, Encoding.UTF8.GetBytes(ControlPaths.NoPurge))
            .CommitAsync(cancellationToken).ConfigureAwait(false);
    }
}
