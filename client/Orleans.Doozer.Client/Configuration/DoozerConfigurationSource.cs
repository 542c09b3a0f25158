using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Specifies the directory that contains an application's configuration, and the behavior while the cluster is unreachable.
/// </summary>
public sealed class DoozerConfigurationSource : IConfigurationSource
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DefaultTimeoutWithCopy = TimeSpan.FromSeconds(5);
    private readonly Func<IDoozer> _connect;
    private readonly StrongBox<bool> _hasDecrypted = new();
    private TimeSpan? _timeout;

    internal DoozerConfigurationSource(string cluster, string directory, Func<IDoozer> connect) =>
        (Cluster, Directory, _connect) = (cluster, directory, connect);

    /// <summary>Gets whether the client was created for this source and is disposed with its provider.</summary>
    internal bool OwnsClient { get; init; }

    /// <summary>Gets the cluster's name for use in messages.</summary>
    internal string Cluster { get; }

    /// <summary>Gets the addresses in the cluster's URI. The list is empty if the application supplied the client.</summary>
    internal IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>Gets the directory that contains the settings.</summary>
    public string Directory { get; }

    /// <summary>
    /// Gets or sets how long startup waits for the cluster. The default is 30 s, or 5 s if a <see cref="LastCopy"/> exists.
    /// </summary>
    public TimeSpan Timeout
    {
        get => GetStartupTimeout(hasCopy: false);
        set => _timeout = value;
    }

    /// <summary>
    /// Gets or sets the path of a local file that caches the latest settings. If the cluster does not respond, the application
    /// starts from this file and reloads when it does. Only the current user can read the file. A file that was saved from
    /// another directory or cluster is ignored. The default is none.
    /// </summary>
    public string? LastCopy { get; set; }

    /// <summary>
    /// Gets or sets the keys that decrypt settings. The default, null, uses <c>DOOZER_ENCRYPTION_KEY</c> or
    /// <c>DOOZER_ENCRYPTION_KEY_FILE</c>. Encrypted settings stay encrypted in the <see cref="LastCopy"/>.
    /// </summary>
    public EncryptionKeys? EncryptionKeys { get; set; }

    /// <summary>
    /// Gets or sets the callback for warnings, such as waiting for the cluster, failing to write the local copy, or a failed
    /// change listener. By default, they go to the application's log while its host runs, if it called <c>AddDoozerClient</c>.
    /// Otherwise they go to standard error, because logging is not available while configuration is loaded.
    /// </summary>
    public Action<string> Report { get; set; } = WriteToStandardError;

    /// <summary>
    /// Gets how long startup waits before it reports a delay. A healthy, reachable cluster returns the settings within this time,
    /// and by then the client has tried each address and knows why it failed.
    /// </summary>
    internal TimeSpan SlowStartThreshold { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the clock for overdue listeners and retries.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the name of the process's entry assembly.</summary>
    internal string? EntryAssemblyName { get; init; } = OpenApiBuildDetector.EntryAssemblyName;

    /// <summary>Gets or sets the application's logger, which is null while the host is not running.</summary>
    internal ILogger? Logger { get; set; }

    /// <summary>
    /// Gets or sets whether the application starts without these settings if the cluster does not respond. The default is false.
    /// </summary>
    public bool Optional { get; set; }

    /// <summary>Sends a warning to a custom callback, or else to the application's log or standard error.</summary>
    internal void Warn(string message)
    {
        if (Logger is { } logger && Report == WriteToStandardError)
        {
            logger.Reported(message);
        }
        else
        {
            BackgroundWork.RunUnmarked(() => Report(message));
        }
    }

    /// <summary>Returns the startup timeout, whose default depends on whether a local copy exists.</summary>
    internal TimeSpan GetStartupTimeout(bool hasCopy) => _timeout ?? (hasCopy ? DefaultTimeoutWithCopy : DefaultTimeout);

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        var first = builder?.Sources.OfType<DoozerConfigurationSource>().FirstOrDefault() ?? this;
        return new DoozerConfigurationProvider(this, _connect, first._hasDecrypted);
    }

    private static void WriteToStandardError(string message) => Console.Error.WriteLine(message);
}
