using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer help</c></summary>
internal sealed class HelpCommand : Verb
{
    internal override string Name => "help";

    internal override string Arguments => "<command>";

    internal override string Summary => "print the help for a command";

    internal override IEnumerable<string> Choices => VerbList.All.Select(verb => verb.Name);

    internal override string Details => """
        Prints the help for <command>, or the list of all commands.

        """;

    internal override int ArgumentsMin => 0;

    internal override Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string? name = context.Arguments.Count > 0 ? context.Arguments[0] : null;
        Verb? verb = VerbList.All.FirstOrDefault(verb => verb.Name == name);
        if (name is not null && verb is null)
        {
            throw CommandTree.UnknownCommand(name, VerbList.All);
        }

        context.Output.Write(HelpText.For(verb, VerbList.All));
        return Task.FromResult(ExitCode.Success);
    }
}
