using System.Globalization;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>The costs of a row at its usual size and at ten times that, or the error that prevented the measurement.</summary>
internal sealed record Measurement(Cost Usual, Cost Tenfold, string? Error = null);

/// <summary>Decides how fast a row grows, and whether it passes the check.</summary>
internal sealed record RowResult(Row Row, Measurement Measurement)
{
    public const int MaxGrowth = 13;

    // Smaller costs count as these, because heartbeats and lease renewals would decide their growth.
    private static readonly Usage Noise = new(CpuMs: 5, Bytes: 200_000, Requests: 2);

    public double RequestGrowth => GrowthOf(usage => usage.Requests);

    public double AllocationGrowth => GrowthOf(usage => usage.Bytes);

    public double CpuGrowth => GrowthOf(usage => usage.CpuMs);

    public double WorstGrowth => Math.Max(CpuGrowth, Math.Max(RequestGrowth, AllocationGrowth));

    /// <summary>Gets why the row fails the check, or null. Time depends on the machine, so it never fails a row.</summary>
    public string? Failure
    {
        get
        {
            if (Measurement.Error is not null || Row.OrleansLimit is not null)
            {
                return Measurement.Error;
            }

            return DescribeExcess("requests", RequestGrowth) ?? DescribeExcess("allocations", AllocationGrowth);
        }
    }

    private static string? DescribeExcess(string cost, double growth) => growth > MaxGrowth
        ? string.Create(CultureInfo.InvariantCulture, $"its {cost} grow {growth:0.0} times, and at most {MaxGrowth} are allowed")
        : null;

    private double GrowthOf(Func<Usage, double> cost) =>
        Math.Max(cost(Measurement.Tenfold.Total()), cost(Noise)) / Math.Max(cost(Measurement.Usual.Total()), cost(Noise));
}
