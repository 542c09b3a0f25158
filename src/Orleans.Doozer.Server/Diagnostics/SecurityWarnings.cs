namespace Orleans.Doozer.Server;

/// <summary>
/// Security warnings for the startup log and the cluster status. They name the node, because the status lists the warnings of
/// all nodes together.
/// </summary>
internal static class SecurityWarnings
{
    private const int ExpiryWarningDays = 14;

    public static IEnumerable<string> Of(NodeSettings settings, TimeProvider time)
    {
        if (settings.IsInsecure)
        {
            yield return "INSECURE: anyone who can reach the nodes' ports can read and change everything; "
                + settings.SecurityRemedy;
        }
        else if (NodeCredentials.FindGap(settings) is { } gap)
        {
            yield return $"INSECURE: {gap}";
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

        if (identity.Expires is not { } expiry)
        {
            yield break;
        }

        var left = expiry - time.GetUtcNow();
        if (left <= TimeSpan.Zero)
        {
            yield return $"the certificate of {settings.Name} expired on {expiry:yyyy-MM-dd}; connections fail. "
                + "Replace the file; it reloads automatically";
        }
        else if (left < TimeSpan.FromDays(ExpiryWarningDays))
        {
            var date = left.Days > 1 ? $"in {left.Days} days, on {expiry:yyyy-MM-dd}" : $"on {expiry:yyyy-MM-dd} at {expiry:HH:mm} UTC";
            yield return $"the certificate of {settings.Name} expires {date}; replace the file, which reloads automatically";
        }
    }
}
