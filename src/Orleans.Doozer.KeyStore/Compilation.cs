using System.Runtime.CompilerServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>Instructions for the JIT compiler.</summary>
internal static class Compilation
{
    /// <summary>Compiles a method with optimizations at its first call, without profile-guided optimization.</summary>
    /// <remarks>A restart replays the log while thousands of startup methods wait for the optimizer, so the replay would run
    /// instrumented code, which counts every branch. ReadyToRun does not precompile a marked method, so use this only for
    /// those that the replay calls for every write.</remarks>
    public const MethodImplOptions HotInReplay = MethodImplOptions.AggressiveOptimization;
}
