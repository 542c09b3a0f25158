using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Checks;

/// <summary>Collects the reasons why a command would lose or expose data. It then writes only with <c>--force</c>.</summary>
internal sealed class Mistakes
{
    internal static readonly VerbOption<bool> Force = VerbOption.Flag("--force");

    private const int ShownMax = 100;

    private readonly List<string> _shown = [];
    private int _omitted;

    internal bool IsEmpty => _shown.Count == 0;

    /// <summary>Adds a cause with its remedy. Null and repetitions are ignored.</summary>
    internal void Add(string? mistake)
    {
        if (mistake is null || _shown.Contains(mistake))
        {
            return;
        }

        if (_shown.Count == ShownMax)
        {
            _omitted++;
            return;
        }

        _shown.Add(mistake);
    }

    /// <summary>Fails if there is a mistake. With <c>--force</c> or in a dry run, it only prints them.</summary>
    /// <exception cref="CommandException">The command must not write.</exception>
    internal void Enforce(VerbContext context, bool isDryRun = false)
    {
        if (IsEmpty)
        {
            return;
        }

        if (context.Get(Force) || isDryRun)
        {
            Print(context.Console.WriteWarning);
            if (!context.Get(Force))
            {
                context.Console.WriteError("doozer: without --dry-run, this command would fail unless you add --force");
            }

            return;
        }

        if (_shown is [var only])
        {
            throw new CommandException($"nothing was written: {only}; to write nevertheless, add --force");
        }

        Print(mistake => context.Console.WriteError($"doozer: {mistake}"));
        throw new CommandException(
            $"nothing was written, because of these {_shown.Count + _omitted} problems; correct them, or add --force");
    }

    private void Print(Action<string> print)
    {
        _shown.ForEach(print);
        if (_omitted > 0)
        {
            print($"{_omitted} more problems are not shown");
        }
    }
}
