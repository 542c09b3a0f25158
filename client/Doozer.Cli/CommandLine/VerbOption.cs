using System.CommandLine;
using System.Globalization;

namespace Doozer.Cli.CommandLine;

/// <summary>An option that a verb declares: its name, the syntax of its value, and its completion.</summary>
/// <remarks>A declaration is immutable, so that it can be static. Each parser gets a symbol of its own.</remarks>
internal abstract record VerbOption(string Name)
{
    // This is the maximum of a .NET timer. A longer wait can omit the timeout.
    private const int TimerDaysMax = 49;

    /// <summary>Whether the value is completed as a path in the store.</summary>
    internal bool IsPath { get; init; }

    /// <summary>Whether the value is taken literally even if it looks like an option.</summary>
    internal bool IsFreeText { get; init; }

    /// <summary>The values that completion offers.</summary>
    internal IEnumerable<string> Choices { get; init; } = [];

    internal static VerbOption<bool> Flag(string name) =>
        new(name, () => Options.Flag(name), (parsed, _) => parsed.GetValue<bool>(name));

    internal static VerbOption<string?> Text(string name) => Value<string?>(name, (text, _) => text);

    /// <summary>Declares an option that may be repeated, and collects its values.</summary>
    internal static VerbOption<string[]> List(string name) =>
        new(name, () => Options.Values(name), (parsed, _) => parsed.GetValue<string[]>(name) ?? []);

    internal static VerbOption<long?> Integer(string name, long min, long max = int.MaxValue) => Parsed(
        name,
        $"a whole number from {min} to {max}",
        text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? InRange(number, min, max)
            : null);

    /// <summary>Declares a size in bytes. A number without a unit counts in <paramref name="plainUnit"/>.</summary>
    internal static VerbOption<long?> Size(string name, long min, long max, long plainUnit = 1) => Parsed(
        name,
        $"a size from {ByteSize.Format(min)} to {ByteSize.Format(max)}",
        text => InRange(ByteSize.Parse(text, plainUnit), min, max));

    /// <summary>Declares a duration that is not negative and that a timer can measure.</summary>
    internal static VerbOption<TimeSpan?> Duration(string name) => Value<TimeSpan?>(name, (text, verb) =>
    {
        TimeSpan duration = ParseDuration(name, text, verb);
        return duration >= TimeSpan.Zero ? duration : throw Invalid(name, text, "a duration of at least 0", verb);
    });

    /// <summary>Declares an option with a parser that returns null unless the text is <paramref name="expected"/>.</summary>
    internal static VerbOption<T?> Parsed<T>(string name, string expected, Func<string, T?> parse)
        where T : struct =>
        Value<T?>(name, (text, verb) => parse(text) ?? throw Invalid(name, text, expected, verb));

    /// <summary>Parses a duration that a timer can measure. It may be negative, like a script's remaining time.</summary>
    internal static TimeSpan ParseDuration(string name, string text, string verb) =>
        GoDuration.TryParse(text, out TimeSpan duration) && duration.Duration() <= TimeSpan.FromDays(TimerDaysMax)
            ? duration
            : throw Invalid(name, text, $"a duration; write it like 250ms or 1m30s, at most {TimerDaysMax}d", verb);

    internal abstract Option CreateSymbol();

    /// <summary>Reads the value. An option that was not given is null, false or empty.</summary>
    /// <exception cref="UsageException">The value is invalid.</exception>
    internal abstract object? Read(ParseResult parsed, string verb);

    private static VerbOption<T?> Value<T>(string name, Func<string, string, T> parse) => new(
        name,
        () => Options.Value(name),
        (parsed, verb) => parsed.GetValue<string?>(name) is { } text ? parse(text, verb) : default);

    private static long? InRange(long? number, long min, long max) => number >= min && number <= max ? number : null;

    private static UsageException Invalid(string name, string text, string expected, string verb) =>
        new($"{name}: \"{text}\" is not {expected}", verb);
}

/// <summary>An option whose value has the type <typeparamref name="T"/>.</summary>
internal sealed record VerbOption<T>(string Name, Func<Option> SymbolFactory, Func<ParseResult, string, T> Reader)
    : VerbOption(Name)
{
    internal override Option CreateSymbol() => SymbolFactory();

    internal override object? Read(ParseResult parsed, string verb) => Reader(parsed, verb);
}
