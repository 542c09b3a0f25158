using System.Globalization;

namespace Doozer.Cli.Bench;

/// <summary>The files of a workload: <c>/bench/</c> followed by a number that is zero-padded to the key size.</summary>
internal sealed class KeySpace(LoadSettings settings)
{
    private const string Directory = "/bench/";

    /// <summary>The path of the n-th file.</summary>
    public string this[long number] =>
        Directory + number.ToString(CultureInfo.InvariantCulture).PadLeft(settings.KeySize, '0');

    /// <summary>The number of files.</summary>
    public long Size => settings.KeySpaceSize;

    /// <summary>Returns the path for the n-th request.</summary>
    public string ForRequest(long request) =>
        this[settings.SequentialKeys ? request % settings.KeySpaceSize : Random.Shared.NextInt64(settings.KeySpaceSize)];
}
