using System.Globalization;

namespace Orleans.Doozer.Server.Tests;

internal static class TestSeed
{
    /// <summary>Gets the seed of randomized tests: <c>DOOZER_TEST_SEED</c>, which is 1 by default.</summary>
    public static uint Value { get; } =
        uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
}
