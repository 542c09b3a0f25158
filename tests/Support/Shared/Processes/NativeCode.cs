namespace Orleans.Doozer.Testing;

/// <summary>
/// Detects code that a native doozerd lacks. Retries hide most such failures from clients, so a test that passes proves little
/// unless the node's log is clean too.
/// </summary>
internal static class NativeCode
{
    private const string Skipped = "skipping values of type";

    // A message that reaches a silo after it has stopped cannot be read either.
    private const string StoppedSilo = "disposed object. Object name: 'IServiceProvider'";

    private static readonly string[] Symptoms =
    [
        "missing native code", "missing metadata", "Native code to support", nameof(TypeLoadException),
        nameof(MissingMethodException), nameof(PlatformNotSupportedException), "CodecNotFoundException", Skipped,
        "Exception reading message",
    ];

    /// <summary>Fails if a node's log shows missing code.</summary>
    /// <param name="skippedTypes">Parts of the names of types that the node is expected to skip.</param>
    public static void RequireComplete(string log, IReadOnlyList<string> skippedTypes)
    {
        var found = log.Split('\n').FirstOrDefault(line => Symptoms.Any(line.Contains)
            && !line.Contains(StoppedSilo, StringComparison.Ordinal)
            && !(line.Contains(Skipped, StringComparison.Ordinal) && skippedTypes.Any(line.Contains)));
        if (found is not null)
        {
            throw new MissingNativeCodeException($"doozerd lacks code; see silo/README.md. It logged: {found}");
        }
    }
}

/// <summary>A node logged that it lacks code or a type.</summary>
internal sealed class MissingNativeCodeException(string message) : Exception(message);
