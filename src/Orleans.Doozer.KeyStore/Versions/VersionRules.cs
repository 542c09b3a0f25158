using System.Globalization;
using System.Text;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The eviction rules that users do not configure. They follow from the control files of the same revision, so a snapshot does
/// not store them, and an older slot replays under the rules that it was first applied with.
/// </summary>
/// <param name="IsFair">Whether the store has <see cref="StoreFormat.FairVersions"/>.</param>
/// <param name="Limit">The leader's limit, or null while it has enough memory.</param>
internal readonly record struct VersionRules(bool IsFair, VersionLimit? Limit)
{
    public static VersionRules Of(StoreView view)
    {
        if (StoreFormat.Of(view) < StoreFormat.FairVersions)
        {
            return default;
        }

        return new(IsFair: true, VersionLimit.Parse(ControlFiles.Text(view, ControlPaths.VersionLimit)));
    }

    /// <summary>Determines whether a change to a file can change the rules.</summary>
    public static bool DependOn(string path) => path == ControlPaths.VersionLimit || StoreFormat.DependsOn(path);
}

/// <summary>The content of <see cref="ControlPaths.VersionLimit"/>: <c>total=BYTES floor=BYTES</c>.</summary>
/// <param name="TotalBytes">The size above which versions are evicted.</param>
/// <param name="FloorBytes">The size up to which a versioned directory is exempt.</param>
/// <remarks>The state machine parses this text, so accepting or rejecting more of it needs a new store format.</remarks>
internal readonly record struct VersionLimit(long TotalBytes, long FloorBytes)
{
    public static VersionLimit? Parse(string? text)
    {
        if (text?.Split([' ', '='], 5) is ["total", var total, "floor", var floor]
            && long.TryParse(total, NumberStyles.None, CultureInfo.InvariantCulture, out var totalBytes)
            && long.TryParse(floor, NumberStyles.None, CultureInfo.InvariantCulture, out var floorBytes))
        {
            return new(totalBytes, floorBytes);
        }

        return null;
    }

    public byte[] Encode() =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"total={TotalBytes} floor={FloorBytes}"));
}
