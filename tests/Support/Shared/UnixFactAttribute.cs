namespace Orleans.Doozer.Testing;

/// <summary>A test that is skipped on Windows.</summary>
internal sealed class UnixFactAttribute : FactAttribute
{
    /// <param name="needs">What Windows lacks, for the skip reason.</param>
    public UnixFactAttribute(string needs) =>
        (Needs, Skip) = (needs, OperatingSystem.IsWindows() ? $"Windows has no {needs}" : null);

    public string Needs { get; }
}
