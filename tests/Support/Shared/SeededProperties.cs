using System.Globalization;
using CsCheck;

namespace Orleans.Doozer.Testing;

/// <summary>Makes property-based tests repeatable. CsCheck's own seed fixes only the first case of a run.</summary>
internal static class SeededProperties
{
    /// <summary>The value of <c>DOOZER_TEST_SEED</c>.</summary>
    public static readonly uint Seed =
        uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);

    /// <summary>Returns a generator whose cases depend only on <c>DOOZER_TEST_SEED</c>, which is 1 by default.</summary>
    public static Gen<T> Seeded<T>(this Gen<T> cases) => new SeededGen<T>(cases);

    private sealed class SeededGen<T>(Gen<T> cases) : Gen<T>
    {
        // The multiplier of Fibonacci hashing spreads consecutive case numbers over the generator's states.
        private const ulong Spread = 0x9E3779B97F4A7C15;
        private ulong _generated;

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            var number = Interlocked.Increment(ref _generated);
            return cases.Generate(new PCG(Seed, unchecked(number * Spread)), min, out size);
        }
    }
}
