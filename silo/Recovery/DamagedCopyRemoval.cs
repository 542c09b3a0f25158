using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>Runs <c>doozerd delete-damaged-copy</c>, which exists because the image has neither a shell nor <c>rm</c>.</summary>
internal static class DamagedCopyRemoval
{
    /// <summary>Deletes the copy. A running node does not use it, so the directory is not locked.</summary>
    /// <returns>The message for the operator.</returns>
    /// <exception cref="SettingsException">There is no copy, or it is the node's only data.</exception>
    public static string Run(string? directory)
    {
        var copy = DamagedCopy.PathIn(Path.GetFullPath(directory ?? "."));
        if (directory is null || !Directory.Exists(copy))
        {
            throw new SettingsException($"nothing was deleted: no damaged copy was found at '{copy}'; "
                + "run the command on the node that 'doozer status' names, and give its data directory with -d");
        }

        if (JoinMarker.Exists(directory) || !JournalFile.Exists(directory))
        {
            throw new SettingsException("nothing was deleted: the node has not joined its cluster again, so a recovery may "
                + $"need '{copy}'; wait until 'doozer status' shows all voters healthy");
        }

        Directory.Delete(copy, recursive: true);
        return $"deleted {copy}";
    }
}
