using System.CommandLine;
using System.CommandLine.Parsing;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.CommandLine;

/// <summary>Builds the command-line parser from the verbs, and reports each usage error as one line.</summary>
internal sealed class CommandTree
{
    internal const string TimeoutMessage = "no response within the timeout (-t)";

    private readonly Options options = new();
    private readonly Argument<string[]> arguments = new("arguments") { Arity = ArgumentArity.ZeroOrMore };
    private readonly Command root = new("doozer");
    private readonly IReadOnlyList<Verb> verbs;
    private int commandLength;

    internal CommandTree(CliConsole console, IReadOnlyList<Verb> verbs)
    {
        Console = console;
        this.verbs = verbs;
        foreach (Option option in options.All)
        {
            root.Options.Add(option);
        }

        foreach (Verb verb in verbs)
        {
            var command = new Command(verb.Name);
            command.Arguments.Add(arguments);
            foreach (Option option in verb.CreateOptions())
            {
                command.Options.Add(option);
            }

            command.SetAction((parsed, cancellationToken) => RunAsync(verb, parsed, cancellationToken));
            root.Subcommands.Add(command);
        }
    }

    /// <summary>Gets the console. Once a verb runs, it has the command's options.</summary>
    internal CliConsole Console { get; private set; }

    /// <summary>Gets the global options.</summary>
    internal Options GlobalOptions => options;

    /// <summary>Parses arguments literally: "@name" is not a response file, and "-12" is a number, not two flags.</summary>
    internal ParseResult Parse(string[] args) =>
        CommandLineParser.Parse(root, args, new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false });

    internal Verb? FindVerb(ParseResult parsed) => verbs.FirstOrDefault(verb => verb.Name == parsed.CommandResult.Command.Name);

    internal async Task<int> RunAsync(string[] args, CancellationToken cancellationToken)
    {
        args = new FreeText(options.All, verbs).Protect(args);
        ParseResult parsed = Parse(args);
        RejectUnmatched(parsed);
        Verb? verb = FindVerb(parsed);
        if (parsed.GetResult(options.Help) is { Implicit: false })
        {
            return await PrintAsync(HelpText.For(verb, verbs), cancellationToken);
        }

        if (parsed.GetResult(options.Version) is { Implicit: false })
        {
            return await PrintAsync($"doozer {BuildName.Text}\n", cancellationToken);
        }

        // Arguments after "--" are not options, and may belong to another program.
        int dashes = Array.IndexOf(args, "--");
        int trailingCount = dashes < 0 ? 0 : args.Length - dashes - 1;
        commandLength = verb is { TakesCommand: true } ? trailingCount : 0;
        Validate(parsed, verb, trailingCount);

        // Program handles signals. The library's handler would abort a write without reporting that its outcome is unknown.
        var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
        return await parsed.InvokeAsync(invocation, cancellationToken);
    }

    // A verb consumes every token after it, so unmatched tokens either precede the verb or replace it.
    private void RejectUnmatched(ParseResult parsed)
    {
        if (parsed.UnmatchedTokens.Count > 0)
        {
            string first = parsed.UnmatchedTokens[0];
            throw FreeText.IsOption(first)
                ? new UsageException($"unknown option: {first}{Suggest(first, options.All)}")
                : UnknownCommand(first, verbs);
        }
    }

    /// <summary>Creates the error for an unknown command, with a suggestion.</summary>
    /// <remarks>The library also makes suggestions, but only when it prints the errors itself.</remarks>
    internal static UsageException UnknownCommand(string name, IReadOnlyList<Verb> verbs)
    {
        string? suggestion = name switch
        {
            "version" => "--version",
            "restore" or "recover" or "verify" => $"doozerd {name}",
            _ => verbs.FirstOrDefault(verb => verb.Synonyms.Contains(name, StringComparer.OrdinalIgnoreCase))?.Name
                ?? Spelling.FindNearest(name, verbs.Select(verb => verb.Name)),
        };
        return new($"unknown command: {name}{Suggest(suggestion)}");
    }

    private static string Suggest(string option, IEnumerable<Option> known)
    {
        string name = option.Split(FreeText.Separators)[0];
        var longNames = known
            .SelectMany(one => one.Aliases.Append(one.Name))
            .Where(one => one.Length > 2)
            .OrderByDescending(one => one.Length);
        return Suggest(name.Length > 2 ? Spelling.FindNearest(name, longNames) : null);
    }

    private static string Suggest(string? suggestion) => suggestion is null ? "" : $" (did you mean {suggestion}?)";

    private void Validate(ParseResult parsed, Verb? verb, int trailingCount)
    {
        if (verb is null && !parsed.Errors.Any(IsOptionError))
        {
            throw new UsageException("missing command");
        }

        if (verb is null || parsed.Errors.Count > 0)
        {
            throw UsageErrorOf(parsed, verb);
        }

        string[] given = parsed.GetValue(arguments) ?? [];
        if (given[..^trailingCount].FirstOrDefault(FreeText.IsOption) is { } option)
        {
            // If the verb takes free text, the argument may be a misplaced password, so the message does not echo it.
            string suggestion = Suggest(option, verb.CreateOptions().Concat(options.All));
            string detail = verb.FreeTextIndex is null
                ? $": {option}{suggestion}"
                : $"{suggestion}; write -- before a value that begins with a dash";
            throw new UsageException($"{verb.Name}: unknown option{detail}", verb.Name);
        }

        given = given[..^commandLength];

        if (given.Length < verb.ArgumentsMin || given.Length > verb.ArgumentsMax || (verb.TakesCommand && commandLength == 0))
        {
            string input = verb.TakesInputFile ? " < FILE" : "";
            throw new UsageException($"{verb.Name}: wrong number of arguments, usage: doozer {verb.Usage}{input}", verb.Name);
        }
    }

    private async Task<int> RunAsync(Verb verb, ParseResult parsed, CancellationToken cancellationToken)
    {
        OptionValues values = options.Read(parsed, Console, verb.Name);
        Console = Console with { Options = values };
        var output = new OutputWriter(Console.Output);
        string[] given = parsed.GetValue(arguments) ?? [];
        using var deadline = new CancellationTokenSource(Timeout.InfiniteTimeSpan, Console.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var context = new VerbContext(given[..^commandLength], values, Console, output)
        {
            OwnValues = verb.OwnOptions.ToDictionary(option => option.Name, option => option.Read(parsed, verb.Name)),
            Command = given[^commandLength..],
            HasTimedOut = () => deadline.IsCancellationRequested,
            StopTimeout = () => deadline.CancelAfter(Timeout.InfiniteTimeSpan),
            StartTimeout = () => deadline.CancelAfter(
                values.Timeout > TimeSpan.Zero && !verb.HandlesTimeout ? values.Timeout : Timeout.InfiniteTimeSpan),
        };
        try
        {
            return await verb.RunAsync(context, linked.Token);
        }
        catch (OutcomeUnknownException) when (deadline.IsCancellationRequested)
        {
            throw new OutcomeUnknownException(TimeoutMessage);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new CommandException(TimeoutMessage);
        }
        finally
        {
            // Output that was produced before a failure is still printed.
            await output.FlushAsync(CancellationToken.None);
        }
    }

    private async Task<int> PrintAsync(string text, CancellationToken cancellationToken)
    {
        var output = new OutputWriter(Console.Output);
        output.Write(text);
        await output.FlushAsync(cancellationToken);
        return ExitCode.Success;
    }

    private static bool IsOptionError(ParseError error) => error.SymbolResult is OptionResult;

    private static UsageException UsageErrorOf(ParseResult parsed, Verb? verb)
    {
        ParseError error = parsed.Errors.FirstOrDefault(IsOptionError) ?? parsed.Errors[0];
        string message = error.SymbolResult is OptionResult option
            ? $"the option {option.Option.Name} needs a value"
            : error.Message;
        return new UsageException(message, verb?.Name);
    }
}
