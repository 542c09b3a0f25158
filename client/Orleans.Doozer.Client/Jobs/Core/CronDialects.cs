using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Recognizes valid expressions that mean something else in the scheduler they were probably copied from.</summary>
internal static class CronDialects
{
    private static readonly string[] Weekdays = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"];

    /// <summary>The difference, the remedy and the next three due times; null when the expression is unambiguous.</summary>
    public static string? FindWarning(JobPlan plan, DateTimeOffset now)
    {
        if (FindDifference(new CronText(plan.Cron).Fields) is not { } difference)
        {
            return null;
        }

        var times = JobSchedule.Parse(plan.Cron, plan.Zone).ListAfter(now).Take(3)
            .Select(time => time.ToString("ddd yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
        return $"'{plan.Cron}' {difference}. Next due ({plan.Zone}): {string.Join(", ", times)}.";
    }

    // Quartz and EventBridge require a '?' for the day or the weekday, so its position tells which of them was meant.
    private static string? FindDifference(string[] fields) => fields switch
    {
        [_, _, "?", _, _, _] or [_, _, _, _, "?", _] =>
            "begins with the second, but in Amazon EventBridge six fields begin with the minute and end with the year. "
            + "If it comes from there, remove the last field and write weekdays as names",
        [_, _, _, "?", _, var weekday] when NameWeekdays(weekday, sunday: 1) is { } quartz && quartz != weekday =>
            $"counts weekdays from Sunday = 0, but Quartz counts from Sunday = 1. Replace '{weekday}' with '{quartz}' "
            + $"for Quartz's meaning, or with '{NameWeekdays(weekday, sunday: 0)}' to keep this one",
        [.., [not ('*' or '?'), ..] day, _, [not ('*' or '?'), ..] weekday] =>
            $"is due only when both the day of the month '{day}' and the weekday '{weekday}' match, but cron runs it when "
            + "either matches. For cron's meaning, use two jobs with '*' in one of these fields each",
        _ => null,
    };

    /// <summary>Replaces weekday numbers with names; null when the numbering has no such weekday.</summary>
    private static string? NameWeekdays(string text, int sunday)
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

            var weekday = int.Parse(text.AsSpan(i, digits), CultureInfo.InvariantCulture) - sunday;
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
