/// <summary>
/// Makes another .NET program write its CPU time in milliseconds and its allocated bytes to a file when it exits. The runtime
/// requires this name, outside any namespace, in an assembly that <c>DOTNET_STARTUP_HOOKS</c> lists.
/// </summary>
internal static class StartupHook
{
    public const string ReportVariable = "BENCHMARK_USAGE_FILE";

    public static void Initialize() => AppDomain.CurrentDomain.ProcessExit += (_, _) => File.WriteAllLines(
        Environment.GetEnvironmentVariable(ReportVariable)!,
        [$"{(long)Environment.CpuUsage.TotalTime.TotalMilliseconds}", $"{GC.GetTotalAllocatedBytes(precise: true)}"]);
}
