namespace Doozer.Cli.Locks;

/// <summary>
/// Runs a command through <c>env</c>, which understands leading variables and its own options. It searches for the program as a
/// shell does, and returns the same exit codes.
/// </summary>
internal static class EnvCommand
{
    private const string Env = "/usr/bin/env";
    private const string Nice = "/usr/bin/nice";

    /// <summary>Determines whether a command begins with a variable or an option.</summary>
    internal static bool IsNeeded(IReadOnlyList<string> command) => command[0].StartsWith('-') || IsAssignment(command[0]);

    /// <summary>Returns the command line, beginning with the path of <c>env</c>.</summary>
    internal static string[] Wrap(IReadOnlyList<string> command)
    {
        if (FindProgram(command) is not { } program || !command[program].Contains('='))
        {
            return [Env, .. command];
        }

        // To env, every word with '=' is an assignment, so another program must execute this one. A shell would drop variables
        // such as a.b, whereas 'nice -n 0' changes nothing. Its path is preferred, because the command may assign PATH.
        string nice = File.Exists(Nice) ? Nice : "nice";
        return [Env, .. command.Take(program), nice, "-n", "0", .. command.Skip(program)];
    }

    /// <summary>Returns the index of the program, or null if there is none or it may be inside the value of <c>-S</c>.</summary>
    private static int? FindProgram(IReadOnlyList<string> command)
    {
        int index = 0;
        while (index < command.Count && command[index].StartsWith('-'))
        {
            // Flags may precede a short option in the same word, and a long option may be abbreviated.
            string option = command[index][1..].TrimStart('0', 'i', 'v');
            if (option is ['S', ..] or ['-', 's', ..])
            {
                return null;
            }

            index++;
            if (IsFollowedByItsValue(option))
            {
                index++;
            }
        }

        while (index < command.Count && IsAssignment(command[index]))
        {
            index++;
        }

        return index < command.Count ? index : null;
    }

    // These are --argv0, --chdir and --unset, their short forms, and the -P of macOS. The first dash has been removed.
    private static bool IsFollowedByItsValue(string option) =>
        option is "a" or "C" or "u" or "P" or ['-', 'a' or 'c' or 'u', ..] && !option.Contains('=');

    private static bool IsAssignment(string word) => word.Split('=', 2) is [string name, _] && !name.Contains('/');
}
