using Cronos;

namespace Orleans.Doozer;

/// <summary>The text of a cron expression: its fields, and where a mistake is.</summary>
internal sealed class CronText(string expression)
{
    private const string Form = "Write five fields, 'minute hour day month weekday', as in '0 2 * * *' for 02:00 every day, "
        + "or six that begin with the second";

    private static readonly string[] Names = ["second", "minute", "hour", "day of the month", "month", "day of the week"];

    /// <summary>Five or six fields, or a macro such as <c>@daily</c>.</summary>
    public string[] Fields { get; } = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether the second, minute or hour has a wildcard, range or step, which Cronos calls an interval.</summary>
    public bool IsInterval => Fields is [var macro]
        ? macro.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        : Fields.SkipLast(3).Any(each => each.AsSpan().ContainsAny("*?-/"));

    /// <exception cref="FormatException">The expression is invalid or never due.</exception>
    public CronExpression Parse()
    {
        if (Fields.Length is not (1 or 5 or 6))
        {
            throw new FormatException(Malformed);
        }

        try
        {
            var parsed = CronExpression.Parse(expression, Fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
            return parsed.GetNextOccurrence(DateTimeOffset.UnixEpoch, TimeZoneInfo.Utc) is not null ? parsed
                : throw new FormatException($"'{expression}' is never due: none of its months has such a day. "
                    + "For a job that runs only on request, give it a valid schedule and use 'doozer jobs pause'");
        }
        catch (Exception exception) when (exception is CronFormatException or MissingSeedException)
        {
            throw new FormatException(Fields.Length == 1 ? Malformed : Describe(exception), exception);
        }
    }

    private string Malformed => $"'{expression}' is not a cron expression. {Form}";

    /// <summary>Marks the first field that is invalid in isolation. The first line is a complete message.</summary>
    private string Describe(Exception exception)
    {
        var start = 0;
        for (var i = 0; i < Fields.Length; i++)
        {
            var (text, position) = (Fields[i], Names.Length - Fields.Length + i);
            start = expression.IndexOf(text, start, StringComparison.Ordinal);
            if (!IsValid(text, position))
            {
                var isStepTooLarge = text.Split('/') is [var range, var step]
                    && IsValid(range, position)
                    && uint.TryParse(step, out var size)
                    && size > 0;
                var reason = isStepTooLarge
                    ? "a step cannot exceed the field's highest value, "
                        + $"because it restarts in each cycle of the {Names[position]}"
                    : exception.Message.Split(": ", 2)[^1].TrimEnd('.');
                return $"the {Names[position]} '{text}' is invalid: {reason}\n    {expression}\n"
                    + $"    {new string(' ', start)}{new string('^', text.Length)}\n";
            }

            start += text.Length;
        }

        return $"'{expression}' is not a cron expression ({exception.Message}). {Form}";
    }

    private static bool IsValid(string text, int position) => CronExpression.TryParse(
        string.Join(' ', Names.Select((_, i) => i == position ? text : "*")), CronFormat.IncludeSeconds, 0, out _);
}
