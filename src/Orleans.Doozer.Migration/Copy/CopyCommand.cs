namespace Orleans.Doozer.Migration;

/// <summary>Parses the command line of a pass, runs it, and prints its result.</summary>
internal static class CopyCommand
{
    public const string Name = "copy";

    private const int Succeeded = 0;
    private const int Failed = 1;
    private const int InvalidUsage = 2;

    public static async Task<int> RunAsync(Application application, string[] args, CancellationToken cancellationToken)
    {
        // The host reads any further arguments as settings.
        var words = args[1..].TakeWhile(word => !word.StartsWith('-') && !word.Contains('=', StringComparison.Ordinal)).ToArray();
        var options = application.Options;
        if (words is not ["in" or "out", "rehearse" or "finish", .. ([] or ["overwrite"])]
            || string.IsNullOrEmpty(application.Configuration["DOOZER_URI"]))
        {
            await PrintAsync(options.Progress, "Usage: copy in|out rehearse|finish [overwrite], with DOOZER_URI set");
            return InvalidUsage;
        }

        var isLast = words[1] == "finish";
        try
        {
            application.Validate();
            await using var plan = new CopyPlan(application);
            var copy = await plan.CreateAsync(
                movesIn: words[0] == "in", overwrite: words is [.., "overwrite"], cancellationToken);
            var report = await (isLast ? copy.FinishAsync(cancellationToken) : copy.RehearseAsync(cancellationToken));
            await PrintAsync(options.Output, string.Join(Environment.NewLine, [.. plan.DescribeSkipped(), report.ToString()]));
            return report.Succeeded ? Succeeded : Failed;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException && !cancellationToken.IsCancellationRequested)
        {
            // The application's own callbacks run here, and can throw anything.
            var pass = isLast ? "last pass" : "rehearsal";
            await PrintAsync(options.Output, Describe(exception));
            await PrintAsync(options.Output, $"The {pass} FAILED. The source is unchanged.");
            return Failed;
        }
    }

    // Reports quote the keys of stored records. The overload with a token would bypass a writer's own WriteLine(string).
    private static Task PrintAsync(TextWriter writer, string text) => writer.WriteLineAsync(TerminalText.EscapeFor(writer, text));

    private static string Describe(Exception exception) => exception is OrleansConfigurationException
        ? $"Problem ({CopyProblemKind.Configuration}): {exception.Message}"
        : $"Problem ({CopyProblemKind.ProviderFailed}): Cannot use the application's providers: {exception.Message.TrimEnd('.')} "
            + $"({exception.GetType().Name}). Remove the cause, and repeat the pass.";
}
