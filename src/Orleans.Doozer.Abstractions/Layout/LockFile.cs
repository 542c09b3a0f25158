using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Defines how locks are stored. A lock is a directory to which each contender appends a file (<see cref="WriteKind.Append"/>);
/// the first file is the holder's. Shared holders append to its <c>shared</c> subdirectory. Each file contains a time and an
/// owner.
/// </summary>
internal static class LockFile
{
    /// <summary>The directory of the locks.</summary>
    public const string Locks = "/lock";

    /// <summary>The directory of the semaphores.</summary>
    public const string Semaphores = "/semaphore";

    /// <summary>The name of the subdirectory for a lock's shared holders. It sorts after all numbers.</summary>
    public const string Shared = "shared";

    /// <summary>The directory in which each elected leader publishes its value.</summary>
    internal const string Leaders = "/leader";

    // A name that was ever stored unhashed must keep its path, so these are the longest names that ever left room for the
    // number of a queue file.
    private const int MaxLockName = 1001;
    private const int MaxSemaphoreName = 996;
    private const int MaxElectionName = 992;
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    /// <summary>Returns the directory of the lock with the given name.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static string PathOf(string name) => PathOf(name, mayBeEmpty: false);

    /// <summary>Returns the directory of a lock, optionally allowing an empty name.</summary>
    internal static string PathOf(string name, bool mayBeEmpty) => DirectoryOf(Locks, name, MaxLockName, mayBeEmpty);

    /// <summary>Returns the directory of a semaphore, optionally allowing an empty name.</summary>
    internal static string SemaphorePathOf(string name, bool mayBeEmpty) =>
        DirectoryOf(Semaphores, name, MaxSemaphoreName, mayBeEmpty);

    /// <summary>Returns the file in which an election's leader publishes its value.</summary>
    internal static string LeaderPathOf(string election) => DirectoryOf(Leaders, election, MaxElectionName);

    /// <summary>Formats the time and owner as the value of a lock file.</summary>
    public static byte[] Format(DateTimeOffset since, string owner) =>
        Encoding.UTF8.GetBytes($"{since.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)} {owner}");

    /// <summary>Parses the value of a lock file. A value in another format is returned as the owner.</summary>
    public static (DateTimeOffset? Since, string Owner) Parse(ReadOnlySpan<byte> content)
    {
        var text = Encoding.UTF8.GetString(content);
        var space = text.IndexOf(' ', StringComparison.Ordinal);
        return space > 0 && DateTimeOffset.TryParseExact(
            text[..space], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var since)
            ? (since, text[(space + 1)..])
            : (null, text);
    }

    // An empty name usually comes from a missing setting, and all callers that lack it would block each other.
    private static string DirectoryOf(string directory, string name, int maxLength, bool mayBeEmpty = false)
    {
        if (!mayBeEmpty)
        {
            ArgumentException.ThrowIfNullOrEmpty(name);
        }

        return DoozerPath.Combine(directory, DoozerPath.Escape(name, maxLength));
    }
}
