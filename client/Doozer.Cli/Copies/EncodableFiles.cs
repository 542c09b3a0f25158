using Orleans.Doozer;
using Orleans.Doozer.Operations.Writes;

namespace Doozer.Cli.Copies;

/// <summary>Decides which files may be compressed or encrypted.</summary>
internal static class EncodableFiles
{
    internal const string Refusal = "cannot be compressed or encrypted, because Doozer itself must read it";

    internal const string NotDecrypted =
        $"is not within {Settings}, {OrleansFiles.States}, {OrleansFiles.Streams} or {DataProtectionKeys}, and programs that "
        + "read a file through IDoozer get its ciphertext";

    private const string Settings = SettingSpellings.Root;
    private const string DataProtectionKeys = OrleansFiles.DataProtectionKeys;

    private static readonly string[] DoozersDirectories =
        [ControlPaths.Root, OrleansFiles.Reminders, .. Coordination.Directories];

    private static readonly string[] DecryptedDirectories =
        [Settings, OrleansFiles.States, OrleansFiles.Streams, DataProtectionKeys];

    /// <summary>Determines whether a file is outside the directories that Doozer itself reads without decoding.</summary>
    internal static bool Contains(string path) =>
        !Array.Exists(DoozersDirectories, directory => DoozerPath.IsAtOrBelow(path, directory));

    /// <summary>Determines whether a path or glob is within the directories whose usual readers decrypt.</summary>
    internal static bool IsDecrypted(string path) =>
        Array.Exists(DecryptedDirectories, directory => DoozerPath.IsAtOrBelow(path, directory));

    /// <summary>Determines whether a path or glob is within the directory of the settings.</summary>
    internal static bool IsSetting(string path) => DoozerPath.IsAtOrBelow(path, Settings);

    /// <summary>Describes where the plaintext remains after the files in a directory were encrypted.</summary>
    internal static string DescribeEarlierPlaintext(string program, string quotedDirectory) =>
        $"the earlier plaintext is still readable; erase it from the history: {program} versions purge {quotedDirectory} --force";
}
