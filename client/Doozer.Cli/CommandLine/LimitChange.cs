using System.Globalization;
using Orleans.Doozer;

namespace Doozer.Cli.CommandLine;

/// <summary>The options <c>--quota</c> and <c>--rate</c>. An option that is missing keeps its limit.</summary>
/// <param name="HasQuota">Whether the quota changes.</param>
/// <param name="HasRate">Whether the rate changes.</param>
/// <param name="Values">The new limits.</param>
internal sealed record LimitChange(bool HasQuota, bool HasRate, TokenLimits Values)
{
    private const string Unlimited = "none";

    /// <summary>Parses the options, or returns null if both are missing.</summary>
    /// <exception cref="UsageException">A value is invalid.</exception>
    internal static LimitChange? Parse(string? quota, string? rate, string verb) => quota is null && rate is null
        ? null
        : new(quota is not null, rate is not null, new(ParseQuota(quota, verb), ParseRate(rate, verb)));

    internal TokenLimits ApplyTo(TokenLimits old) => new(HasQuota ? Values.Quota : old.Quota, HasRate ? Values.Rate : old.Rate);

    private static long? ParseQuota(string? text, string verb) => text is null or Unlimited
        ? null
        : ByteSize.Parse(text)
            ?? throw new UsageException($"bad --quota \"{text}\": give a size such as 100MiB or 1GB, or '{Unlimited}'", verb);

    private static long? ParseRate(string? text, string verb)
    {
        if (text is null or Unlimited)
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long rate) && rate > 0
            ? rate
            : throw new UsageException($"bad --rate \"{text}\": give the changes per second, at least 1, or '{Unlimited}'", verb);
    }
}
