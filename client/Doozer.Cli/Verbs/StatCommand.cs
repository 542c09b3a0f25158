using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer stat</c></summary>
internal sealed class StatCommand : Verb
{
    private static readonly VerbOption<bool> Long = VerbOption.Flag("--long");

    internal override string Name => "stat";

    internal override string Arguments => "<path>";

    internal override string Summary => "print a file's revision and length";

    internal override string Details => """
        Prints the revision of the file at <path> and its length in bytes. For a directory,
        it prints the letter d and the number of entries. The exit code is 2 if <path> does
        not exist.

        With -r, it describes <path> at that revision.

          --long  also print the time and author of the last change:
                  <rev> <len> <time> <author>
                  and, on standard error, when an expiring file will be deleted

        """ + StampText.Help;

    internal override IEnumerable<VerbOption> OwnOptions => [Long];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        DoozerStat stat = await session.Client.StatAsync(context.Path, context.Read, cancellationToken);
        if (!stat.Exists)
        {
            context.Console.WriteError($"No such file or directory: {context.Path}{PathErrors.GetHint(context.Path)}");
            return ExitCode.Failure;
        }

        string first = stat.IsDirectory ? "d" : stat.Revision.Value.ToString(CultureInfo.InvariantCulture);
        string stamp = context.Get(Long) ? $" {StampText.Time(stat.TimeMs)} {StampText.Author(stat.Author)}" : "";
        context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"{first} {stat.Length}{stamp}\n"));
        if (context.Get(Long) && stat.ExpiresAt is { } deadline)
        {
            // Scripts parse the line on standard output, which ends with the author.
            await context.Output.FlushAsync(cancellationToken);
            context.Console.WriteError($"expires at {StampText.Time(deadline.ToUnixTimeMilliseconds())}");
        }

        return ExitCode.Success;
    }
}
