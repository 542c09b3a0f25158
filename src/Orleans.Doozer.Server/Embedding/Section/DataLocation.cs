using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>The directory to which the setting <c>DataDirectory</c> leads.</summary>
/// <param name="Directory">The full path.</param>
/// <param name="Warning">Why that is not the expected directory, or null.</param>
/// <param name="IsDoubtful">Whether a new store must not be created there.</param>
internal sealed record DataLocation(string Directory, string? Warning = null, bool IsDoubtful = false)
{
    /// <summary>Resolves the setting, or returns null if it is not set.</summary>
    public static DataLocation? Find(SiloSection settings, Machine machine)
    {
        if (settings.DataDirectory is not { } written)
        {
            return null;
        }

        var setting = settings.PathOf(Setting.DataDirectory);
        var earlier = Path.GetFullPath(written, machine.WorkingDirectory);
        var unquoted = SettingText.Unquote(written);
        if (unquoted is "" or ['"' or '\'', ..] or [.., '"'])
        {
            return new(
                earlier,
                $"{setting} has stray quotes, so it means {earlier}. Set a path without quotes, and move any data there while "
                    + "the silo is stopped.",
                IsDoubtful: true);
        }

        var intended = Path.GetFullPath(unquoted, machine.ContentRoot ?? machine.WorkingDirectory);
        if (SettingText.ChooseDirectory(intended, earlier, machine.HasDirectory) == intended)
        {
            return new(intended);
        }

        return new(
            earlier,
            $"{setting} means {intended}, but the silo uses {earlier}, which exists and which an earlier version would have "
                + "used. Set the full path of the data, or move the directory while the silo is stopped.",
            IsDoubtful: machine.HasJournal(intended));
    }
}
