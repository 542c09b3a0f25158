using System.CommandLine;

namespace Doozer.Cli.CommandLine;

/// <summary>Rewrites a command line so that the parser does not mistake a free-text value for an option.</summary>
internal sealed class FreeText(IEnumerable<Option> common, IReadOnlyList<Verb> verbs)
{
    private const string Dashes = "--";

    /// <summary>The characters that may separate an option from its value.</summary>
    internal static readonly char[] Separators = ['=', ':'];

    private readonly HashSet<string> withValue = NamesOf(common.Where(option => option.Arity.MaximumNumberOfValues > 0));

    /// <summary>Returns the command line with the verb's free-text argument moved after "--".</summary>
    /// <exception cref="UsageException">The argument in that position could be either the text or an option.</exception>
    internal string[] Protect(string[] args)
    {
        Verb? verb = null;
        int position = 0;
        for (int index = 0; index < args.Length; index++)
        {
            string arg = args[index];
            string[] rest = args[(index + 1)..];
            if (verb is not null && verb.FreeTextIndex == position)
            {
                if (!IsOptionInTextPosition(verb, arg, rest))
                {
                    return arg == Dashes ? args : [.. args[..index], .. rest, Dashes, arg];
                }

                index += TakesNextArgument(verb, arg) ? 1 : 0;
            }
            else if (arg == Dashes)
            {
                return args;
            }
            else if (verb?.FindOption(arg) is { IsFreeText: true } && rest is [['-', _, ..] text, ..] && text != Dashes)
            {
                return Protect([.. args[..index], $"{arg}={text}", .. rest[1..]]);
            }
            else if (IsOption(arg))
            {
                index += TakesNextArgument(verb, arg) ? 1 : 0;
            }
            else if (verb is not null)
            {
                position++;
            }
            else
            {
                verb = verbs.FirstOrDefault(verb => verb.Name == arg);
            }
        }

        return args;
    }

    /// <summary>Determines whether an argument is an option. No path starts with a dash, and "-1" is a revision.</summary>
    internal static bool IsOption(string argument) =>
        argument.Length > 1 && argument[0] == '-' && !char.IsAsciiDigit(argument[1]);

    /// <summary>
    /// Determines whether the argument in the position of the free text is an option. It is only if the text follows later, or
    /// certainly comes from standard input.
    /// </summary>
    private bool IsOptionInTextPosition(Verb verb, string arg, string[] rest)
    {
        string name = arg.Split(Separators)[0];
        bool isKnown = verb.FindOption(name) is not null || withValue.Contains(name);
        if (arg == Dashes ? rest.Length > 0 : !isKnown)
        {
            return false;
        }

        if (TakesNextArgument(verb, arg))
        {
            return rest.Length > 0 && !IsOption(rest[0]);
        }

        if (HasText(verb, rest))
        {
            return true;
        }

        throw new UsageException(
            $"{verb.Name}: the value is ambiguous, because it looks like an option: "
            + "write -- before a value, and options before the path",
            verb.Name);
    }

    private bool HasText(Verb verb, string[] rest)
    {
        for (int index = 0; index < rest.Length; index += TakesNextArgument(verb, rest[index]) ? 2 : 1)
        {
            if (rest[index] == Dashes || !IsOption(rest[index]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Determines whether an argument names an option whose value is the next argument.</summary>
    private bool TakesNextArgument(Verb? verb, string arg) =>
        withValue.Contains(arg) || verb?.FindOption(arg)?.CreateSymbol().Arity.MaximumNumberOfValues > 0;

    private static HashSet<string> NamesOf(IEnumerable<Option> options) =>
        [.. options.SelectMany(option => option.Aliases.Append(option.Name))];
}
