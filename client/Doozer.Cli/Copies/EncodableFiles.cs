using Orleans.Doozer;

namespace Doozer.Cli.Copies;

/// <summary>Decides which files may be compressed or encrypted.</summary>
internal static class EncodableFiles
{
    internal const string Refusal = "cannot be compressed or encrypted, because Doozer itself must read it";

    internal const string NotDecrypted =
        $"is not within {Settings}, {OrleansFiles.States} or {DataProtectionKeys}, and programs that read a file through IDoozer "
        + "get its ciphertext";

    private const string Settings = "/config";
    private const string DataProtectionKeys = "/keys";

    private static readonly string[] DoozersDirectories =
        [ControlPaths.Root, OrleansFiles.Reminders, .. Coordination.Directories];

    /// <summary>Determines whether a file is outside the directories that Doozer itself reads without decoding.</summary>
    internal static bool Contains(string path) =>
        !Array.Exists(DoozersDirectories, directory => DoozerPath.IsAtOrBelow(path, directory));

    /// <summary>Determines whether a path or glob is within the directories whose usual readers decrypt.</summary>
    internal static bool IsDecrypted(string path) =>
        IsSetting(path) || DoozerPath.IsAtOrBelow(path, OrleansFiles.States) || DoozerPath.IsAtOrBelow(path, DataProtectionKeys);

    /// <summary>Determines whether a path or glob is within the directory of the settings.</summary>
    internal static bool IsSetting(string path) => DoozerPath.IsAtOrBelow(path, Settings);

    /// <summary>
    /// Returns the directory with all settings of the application that a path or glob belongs to, such as <c>/config/shop</c>.
    /// It is <c>/config</c> if no application is named, and null for a path elsewhere.
    /// </summary>
    internal static string? FindApplication(string glob)
    {
        if (!IsSetting(glob))
        {
            return null;
        }

        if (glob.Split('/') is [_, _, var application, _, ..] && !application.AsSpan().ContainsAny('*', '?'))
        {
            return $"{Settings}/{application}";
        }

        return Settings;
    }

    /// <summary>Describes where the plaintext remains after the files in a directory were encrypted.</summary>
    internal static string DescribeEarlierPlaintext(string program, string quotedDirectory) =>
        "the earlier plaintext remains in the history, the journals and backups; "
        + $"if 'doozer versions' lists the directory, erase its versions: {program} versions purge {quotedDirectory} --force";
}
