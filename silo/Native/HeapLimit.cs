using System.Globalization;
using System.Runtime.CompilerServices;

namespace Doozer.Silo.Native;

/// <summary>
/// Applies a heap limit written as <c>0x...</c>, which the JIT's runtime accepts and the native runtime ignores.
/// </summary>
internal static class HeapLimit
{
    /// <summary>Applies the limit in <c>DOTNET_GCHeapHardLimit</c> or <c>DOTNET_GCHeapHardLimitPercent</c>.</summary>
    /// <returns>Why it cannot be applied, or null.</returns>
    public static string? Apply() =>
        RuntimeFeature.IsDynamicCodeSupported ? null : Apply("GCHeapHardLimit") ?? Apply("GCHeapHardLimitPercent");

    private static string? Apply(string setting)
    {
        if (Environment.GetEnvironmentVariable($"DOTNET_{setting}") is not ['0', 'x' or 'X', .. var digits]
            || !ulong.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var limit) || limit == 0)
        {
            return null;
        }

        try
        {
            AppContext.SetData(setting, limit);
            GC.RefreshMemoryLimit();
            return null;
        }
        catch (InvalidOperationException exception)
        {
            return $"cannot apply DOTNET_{setting}: {exception.Message} Allow at least 48 MiB.";
        }
    }
}
