namespace Doozer.Silo;

/// <summary>What is wrong with who may connect, in sentences for whoever starts the node or asks for the cluster's status. They name the node, because there they stand among those of others.</summary>
internal static class SecurityNotices
{
    private const int DaysBefore = 14;

    public static IEnumerable<string> Of(SiloSettings settings, TimeProvider time)
    {
        if (settings.IsInsecure)
        {
            yield return "INSECURE: anyone who can reach the nodes' ports can read and change everything; set DOOZER_SECRET on all nodes and clients";
        }

        if (settings.Identity is not { } identity)
        {
            yield break;
        }

        if (identity.Problem is { } problem)
        {
            yield return $"the changed secret or certificate of {settings.Name} is not used: {problem}";
        }

        if (identity.OwnProblem is { } refusal && identity.Expires > time.GetUtcNow())
        {
            yield return $"peers reject the certificate of {settings.Name}: {refusal}";
        }

        if (identity.Expires is { } end && end - time.GetUtcNow() is var left && left < TimeSpan.FromDays(DaysBefore))
        {
            yield return left > TimeSpan.Zero
                ? $"the certificate of {settings.Name} expires {(left.Days > 1 ? $"in {left.Days} days, on {end:yyyy-MM-dd}" : $"on {end:yyyy-MM-dd} at {end:HH:mm} UTC")}; replace the file, which reloads automatically"
                : $"the certificate of {settings.Name} expired on {end:yyyy-MM-dd}; connections fail. Replace the file; it reloads automatically";
        }
    }
}
