using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Rejects valid expressions that mean something else in the scheduler they were probably copied from.</summary>
internal static class CronDialects
{
    private static readonly string[] Weekdays = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    /// <summary>
    /// Validates the schedule that a program registers, and returns the expression to store. Stored expressions are not
    /// checked for ambiguity, because only this scheduler has written them.
    /// </summary>
    /// <remarks>A <c>+</c> before the weekday confirms that the day must match too. It is not stored.</remarks>
    /// <exception cref="FormatException">The expression or the zone is invalid, or the expression is ambiguous.</exception>
    public static string Resolve(string cron, string zone)
    {
        var fields = new CronText(cron).Fields;
        var stored = cron;
        if (fields is [_, .., ['+', _, ..] weekday])
        {
            stored = cron.Remove(cron.LastIndexOf(weekday, StringComparison.Ordinal), 1);
        }

        JobSchedule.Parse(stored, zone);
        if (FindDifference(fields) is { } difference)
        {
            throw new FormatException($"'{cron}' is ambiguous: it {difference}");
        }

        return stored;
    }

    // Quartz and EventBridge require a '?' for the day or the weekday, so its position tells which of them was meant.
    private static string? FindDifference(string[] fields) => fields switch
    {
        [_, _, "?", _, _, _] or [_, _, _, _, "?", _] =>
            "begins with the second, but in Amazon EventBridge six fields begin with the minute and end with the year. "
            + "If it comes from there, remove the last field and write weekdays as names; otherwise, replace '?' with '*'",
        [_, _, _, "?", _, [not '+', ..] weekday] when NameQuartzWeekdays(weekday) is { } quartz && quartz != weekday =>
            $"counts weekdays from Sunday = 0, but Quartz counts from Sunday = 1. Replace '{weekday}' with '{quartz}' "
            + "for Quartz's meaning, or replace '?' with '*' to keep this one",
        [.., [not ('*' or '?'), ..] day, _, [not ('*' or '?' or '+'), ..] weekday] =>
            $"is due only when both the day of the month '{day}' and the weekday '{weekday}' match, but cron runs it when "
            + "either matches. For cron's meaning, use two jobs with '*' in one of these fields each; "
            + $"to require both, write '+{weekday}'",
        _ => null,
    };

    /// <summary>Replaces Quartz's weekday numbers with names; null when Quartz has no such weekday.</summary>
    private static string? NameQuartzWeekdays(string text)
    {
        var named = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            // The number after '#' or '/' is a count.
            var digits = i == 0 || text[i - 1] is ',' or '-' ? text.Skip(i).TakeWhile(char.IsAsciiDigit).Count() : 0;
            if (digits == 0)
            {
                named.Append(text[i]);
                continue;
            }

            var weekday = int.Parse(text.AsSpan(i, digits), CultureInfo.InvariantCulture) - 1;
            if (Weekdays.ElementAtOrDefault(weekday) is not { } name)
            {
                return null;
            }

            named.Append(name);
            i += digits - 1;
        }

        return named.ToString();
    }
}
