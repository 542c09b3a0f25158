namespace Orleans.Doozer.Testing;

/// <summary>
/// The trait that moves a test or a class out of the first tier, which <c>dotnet test</c> runs. See tests/README.md.
/// </summary>
internal static class Tier
{
    public const string Name = "Tier";

    /// <summary>The second tier, which <c>.ci/run</c> adds.</summary>
    public const string Ci = "Ci";

    /// <summary>The third tier, which <c>.ci/scheduled</c> runs. It takes precedence over the tier of a test's class.</summary>
    public const string Scheduled = "Scheduled";
}
