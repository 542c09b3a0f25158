namespace Doozer.Silo;

/// <summary>Runs a restore or a recovery, which prepares a data directory for the next start of its node.</summary>
internal static class DirectoryPreparation
{
    /// <summary>Runs <c>doozerd restore</c> or <c>doozerd recover</c>, and reports the result.</summary>
    /// <exception cref="SettingsException">The operation does not apply or was not confirmed. Nothing has changed.</exception>
    public static async Task RunAsync(SiloSettings settings, CancellationToken cancellationToken)
    {
        NodeRun.CheckDirectory(settings.Plan);
        using var loggers = LoggerFactory.Create(logging =>
        {
            NodeLogging.Add(logging);
            logging.AddFilter("Orleans.Doozer", LogLevel.Warning);
        });
        await Console.Error.WriteLineAsync($"Using the data directory {Path.GetFullPath(settings.DataDirectory!)} and the "
            + $"cluster name {settings.ClusterName}. The settings come from {settings.Source}.", CancellationToken.None);
        var input = Console.IsInputRedirected ? null : Console.In;
        var result = settings.Restore is { } backup
            ? await Restoration.RunAsync(backup, settings, input, loggers, cancellationToken)
            : await Recovery.RunAsync(settings, input, loggers, cancellationToken);
        await Console.Error.WriteLineAsync($"doozerd: {result}", CancellationToken.None);
    }

    /// <summary>Asks the operator a question, and determines whether the answer is yes.</summary>
    public static async Task<bool> ConfirmAsync(string question, TextReader input, CancellationToken cancellationToken)
    {
        await Console.Error.WriteAsync($"{question} Type yes or no: ", CancellationToken.None);
        var answer = await Task.Run(input.ReadLine, cancellationToken).WaitAsync(cancellationToken);
        return answer?.Trim() == "yes";
    }
}
