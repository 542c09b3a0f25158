using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Indicates that a drill cannot continue, usually because it has found a violation.</summary>
internal sealed class DrillFailure(string message) : Exception(message);

internal static class Require
{
    /// <summary>Ends the drill with a failure unless a condition holds.</summary>
    public static void That([DoesNotReturnIf(false)] bool condition, string failure)
    {
        if (!condition)
        {
            throw new DrillFailure(failure);
        }
    }
}
