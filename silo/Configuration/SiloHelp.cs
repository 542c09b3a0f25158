using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Doozer.Silo;

/// <summary>Prints the help of <c>doozerd</c>. The parser's own help cannot group options or omit an old spelling.</summary>
internal sealed class SiloHelp : SynchronousCommandLineAction
{
    private const int MinWidth = 80;
    private const int MaxWidth = 120;

    private static readonly Group[] Groups =
    [
        new("Run a node", ["--listen", "--attach", "--data", "--memory", "--temporary", "--cluster", "--help", "--version"]),
        new("Secure the cluster", ["--secret-file", "--insecure", "--tlsca", "--tlscert", "--tlskey", "--tlsname"]),
        new("Serve the web UI", ["--web", "--web-remote", "--web-host"]),
        new("Configure the network", ["--advertise", "--silo-port", "--gateway-port", "--boot", "--dynamic-ports"]),
        new("Configure stores and voters",
            ["--stores", "--history", "--voters", "--zone", "--timeout", "--election-timeout", "--pulse", "--fill"]),
        new("Act on an embedded silo", ["--settings", "--section"]),
        new("Recover from a failure", ["--replace-damaged", "--dump", "--store", "--intact-prefix"]),
    ];

    // A command's help must not require the command's arguments.
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var output = parseResult.InvocationConfiguration.Output;
        var command = parseResult.CommandResult.Command;
        if (command is RootCommand)
        {
            WriteOverview(output, command);
        }
        else
        {
            WriteCommand(output, command);
        }

        return 0;
    }

    private static void WriteOverview(TextWriter output, Command root)
    {
        WriteIntroduction(output, "[command]", root);
        var options = root.Options.ToDictionary(LongNameOf);
        foreach (var group in Groups)
        {
            WriteSection(output, group.Title, [.. group.Options.Select(name => RowOf(options[name]))]);
        }

        WriteSection(output, "Commands for backups and recovery", [.. root.Subcommands.Select(SummaryOf)]);
        output.WriteLine("Run 'doozerd <command> --help' for a command's details and options.");
    }

    private static void WriteCommand(TextWriter output, Command command)
    {
        WriteIntroduction(output, UsageOf(command), command);
        var arguments = command.Arguments.Select(argument => new Row(LabelOf(argument), argument.Description!));
        WriteSection(output, "Arguments", [.. arguments]);
        WriteSection(output, "Options", [.. command.Options.Select(RowOf)]);
        output.WriteLine("Run 'doozerd --help' for the options of a node.");
    }

    private static void WriteIntroduction(TextWriter output, string usage, Command command)
    {
        output.WriteLine($"Usage: doozerd {usage} [options]");
        output.WriteLine();
        foreach (var paragraph in command.Description!.Split('\n'))
        {
            WriteWrapped(output, "", paragraph);
        }

        output.WriteLine();
    }

    private static void WriteSection(TextWriter output, string title, Row[] rows)
    {
        if (rows.Length == 0)
        {
            return;
        }

        output.WriteLine($"{title}:");
        var width = rows.Max(row => row.Label.Length);
        foreach (var row in rows)
        {
            WriteWrapped(output, $"  {row.Label.PadRight(width)}  ", row.Text);
        }

        output.WriteLine();
    }

    private static void WriteWrapped(TextWriter output, string prefix, string text)
    {
        // The parser's help knows the terminal's width.
        var width = Math.Clamp(new HelpAction().MaxWidth, MinWidth, MaxWidth);
        var line = prefix;
        foreach (var word in text.Split(' '))
        {
            if (line.Length + word.Length > width)
            {
                output.WriteLine(line.TrimEnd());
                line = new string(' ', prefix.Length);
            }

            line += $"{word} ";
        }

        output.WriteLine(line.TrimEnd());
    }

    private static Row RowOf(Option option)
    {
        var label = LongNameOf(option);
        if (NamesOf(option).FirstOrDefault(name => name is ['-', >= 'a' and <= 'z']) is { } letter)
        {
            label = $"{letter}, {label}";
        }

        if (option.HelpName is { } value)
        {
            label += $" <{value}>";
        }

        return new(label, option.Description!);
    }

    private static Row SummaryOf(Command command)
    {
        var firstSentence = command.Description!.Split(". ")[0].TrimEnd('.');
        return new(UsageOf(command), $"{firstSentence}.");
    }

    private static string UsageOf(Command command) => string.Join(' ', command.Arguments.Select(LabelOf).Prepend(command.Name));

    private static string LabelOf(Argument argument) =>
        argument.Arity.MinimumNumberOfValues == 0 ? $"[{argument.Name}]" : $"<{argument.Name}>";

    private static string LongNameOf(Option option) => NamesOf(option).First(name => name is ['-', '-', ..]);

    private static IEnumerable<string> NamesOf(Option option) => option.Aliases.Prepend(option.Name);

    private sealed record Group(string Title, string[] Options);

    private sealed record Row(string Label, string Text);
}
