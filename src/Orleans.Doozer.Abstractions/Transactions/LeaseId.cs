using System.Globalization;

namespace Orleans.Doozer;

/// <summary>
/// Identifies a lease. Files bound to a lease are deleted when it expires. Each active lease has a file at <see cref="Path"/>.
/// </summary>
/// <param name="Value">A random number chosen by the client; 0 for no lease.</param>
[GenerateSerializer, Immutable, Alias("doozer.LeaseId")]
public readonly record struct LeaseId([property: Id(0)] long Value)
{
    /// <summary>The directory of the lease files.</summary>
    public const string Directory = ControlPaths.Leases;

    /// <summary>The maximum number of files bound to one lease. They are deleted in one step, which blocks all writes.</summary>
    internal const int MaxFiles = 10_000;

    /// <summary>Gets the value that represents no lease.</summary>
    public static LeaseId None => default;

    /// <summary>Gets whether this is <see cref="None"/>.</summary>
    public bool IsNone => Value == 0;

    /// <summary>
    /// Gets the path of the lease file, whose value begins with the TTL in milliseconds. Deleting it revokes the lease.
    /// </summary>
    public string Path => $"{Directory}/{this}";

    /// <summary>Creates a random id.</summary>
    public static LeaseId Create() => new(Random.Shared.NextInt64(1, long.MaxValue));

    /// <summary>
    /// Returns an ID that makes a file expire a fixed time after it is written. Pass it as the lease of any write in a
    /// transaction.
    /// </summary>
    /// <remarks>
    /// The file expires by the store's clock (<see cref="IDoozer.GetTimeAsync"/>), regardless of restarts and changes of leader.
    /// The ID has no lease file, so it cannot be renewed or revoked. Until all nodes support such files, the write fails with
    /// <see cref="DoozerErrorCode.LeaseEnded"/>.
    /// </remarks>
    /// <param name="ttl">The TTL, from 1 ms to 3,650 days.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is out of range.</exception>
    public static LeaseId ExpiringAfter(TimeSpan ttl)
    {
        if (!Expiry.IsValid(ttl))
        {
            throw new ArgumentOutOfRangeException(nameof(ttl), ttl, $"The TTL must be {Expiry.Range}.");
        }

        return Expiry.After((long)Math.Ceiling(ttl.TotalMilliseconds));
    }

    /// <summary>Parses the 16 hexadecimal digits that <see cref="ToString"/> returns.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out LeaseId lease)
    {
        var isNumber = long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value);
        lease = new(value);
        return isNumber && text.Length == 16 && value != 0 && text.IndexOfAnyInRange('A', 'F') < 0;
    }

    /// <summary>Gets the id from the path of a lease file, or returns false for any other path.</summary>
    public static bool TryParsePath(string path, out LeaseId lease)
    {
        lease = None;
        return IsBelowDirectory(path) && TryParse(path.AsSpan(Directory.Length + 1), out lease);
    }

    /// <inheritdoc/>
    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);

    internal static bool IsBelowDirectory(string path) =>
        path.Length > Directory.Length && path[Directory.Length] == '/' && path.StartsWith(Directory, StringComparison.Ordinal);
}
