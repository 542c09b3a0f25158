namespace Orleans.Doozer;

/// <summary>Formats an application's exceptions with a bounded length.</summary>
internal static class ExceptionText
{
    private const int MaxSummaryLength = 460;
    private const int MaxDetailLength = 2000;
    private const int MaxCauses = 4;

    /// <summary>Lists the types and messages of an exception and its inner exceptions, always with the innermost.</summary>
    public static string Summarize(Exception exception)
    {
        List<Exception> chain = [];
        for (var cause = exception; cause is not null; cause = cause.InnerException)
        {
            if (chain.Count == MaxCauses)
            {
                chain.RemoveAt(MaxCauses - 1);
            }

            chain.Add(cause);
        }

        var length = MaxSummaryLength / chain.Count;
        return string.Join(" ---> ", chain.Select(cause => Truncate($"{cause.GetType().Name}: {cause.Message}", length)));
    }

    /// <summary>Formats an exception with its stack trace.</summary>
    public static string Detail(Exception exception) => Truncate(exception.ToString(), MaxDetailLength);

    private static string Truncate(string text, int length)
    {
        if (text.Length <= length)
        {
            return text;
        }

        var end = char.IsLowSurrogate(text[length]) ? length - 1 : length;
        return $"{text[..end]}...";
    }
}
