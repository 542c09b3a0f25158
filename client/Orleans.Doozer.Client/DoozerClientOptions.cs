using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>Configures a <see cref="DoozerClient"/>. All options have defaults.</summary>
public sealed class DoozerClientOptions
{
    /// <summary>Gets or sets the store's name. The default is <c>default</c>.</summary>
    public string Store { get; set; } = "default";

    /// <summary>
    /// Gets or sets the timeout of a request, including waits and retries. After it, the request fails as unavailable or, for a
    /// write, possibly with an unknown outcome. Before the first connection, it restarts with each step of connecting, to allow
    /// for busy machines. The default is 15 s.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets or sets the timeout of one attempt, after which the client retries on another route. Orleans does not notify a client
    /// when the gateway that handles its call fails. The default is 3 s.
    /// </summary>
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Gets or sets the initial timeout of an attempt whose node serves no other request either. The node is then
    /// considered paused or partitioned. The timeout doubles with each attempt, up to <see cref="AttemptTimeout"/>. A watch
    /// probes its node after the same period of silence. The default is 0.6 s.
    /// </summary>
    public TimeSpan SilenceTimeout { get; set; } = TimeSpan.FromSeconds(0.6);

    /// <summary>
    /// Gets or sets the number of store grains over which the client spreads its calls. Orleans sends all calls to one grain
    /// through one gateway. Over TCP, it is the maximum number of connections that calls use at a time. The default is 8.
    /// </summary>
    public int FrontDoors { get; set; } = 8;

    /// <summary>Gets or sets the duration of a watch's long poll, at most 5 s. The default is 4 s.</summary>
    public TimeSpan WatchWait { get; set; } = TimeSpan.FromSeconds(4);

    /// <summary>Gets or sets the maximum number of names, files or events that one call returns. The default is 1000.</summary>
    public int PageSize { get; set; } = 1000;

    /// <summary>
    /// Gets or sets the TTL of the lease for this client's locks, from 1 s to 24 h: how long they outlive a crashed process. The
    /// client also loses its locks if it cannot reach the cluster for 80% of this time. The default is 10 s.
    /// </summary>
    public TimeSpan LeaseTime { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets the human-readable owner of this client's locks. The default names the machine and the process.
    /// </summary>
    public string Owner { get; set; } =
        $"{Environment.MachineName} {AppDomain.CurrentDomain.FriendlyName} (process {Environment.ProcessId})";

    /// <summary>
    /// Gets or sets whether the client uses only the TCP port in the address (8046 by default) instead of Orleans. Clients with
    /// an access token and NativeAOT applications always do. The default is false.
    /// </summary>
    public bool SinglePort { get; set; }

    /// <summary>
    /// Gets or sets the name that the store records with each change (<see cref="DoozerEntry.Author"/>): at most 100 characters,
    /// or null for none. The default names the program and the machine, such as <c>shop@web-3</c>.
    /// </summary>
    public string? Author { get; set; } = AuthorName.SanitizeClaimed($"{AppDomain.CurrentDomain.FriendlyName}@{Environment.MachineName}");

    /// <summary>
    /// Gets or sets the credentials: the cluster's secret, certificates, or an access token. By default, they come from
    /// <c>DOOZER_SECRET</c>, <c>DOOZER_SECRET_FILE</c>, <c>DOOZER_TOKEN</c>, <c>DOOZER_TOKEN_FILE</c>, or <c>DOOZER_TLSCA</c> and
    /// its related variables.
    /// </summary>
    public IdentitySettings Identity { get; set; } = IdentitySettings.FromEnvironment();

    /// <summary>Gets or sets whether watches share a stream. Old nodes, which the CLI supports, have only long polls.</summary>
    internal bool UsesWatchStream { get; set; } = true;

    /// <summary>Gets or sets whether locks wait out an outage only once there is a lease, so that a script cannot hang.</summary>
    internal bool WaitsOnlyWithLease { get; set; }

    /// <summary>Gets or sets the timeout for learning whether a lock is free.</summary>
    internal TimeSpan LockResponseTimeout { get; set; } = TimeSpan.FromSeconds(3);

    internal string? Describe() => this switch
    {
        _ when string.IsNullOrEmpty(Store) || Store.AsSpan().ContainsAny('#', '/') =>
            $"the store's name '{Store}' is not valid: it must not be empty or contain '/' or '#'",
        _ when !IsValidTimeout(RequestTimeout) =>
            $"RequestTimeout must be more than zero and at most {CallDeadline.MaxTimeout.Days} days",
        _ when !IsValidTimeout(AttemptTimeout) =>
            $"AttemptTimeout must be more than zero and at most {CallDeadline.MaxTimeout.Days} days",
        _ when !IsValidTimeout(SilenceTimeout) =>
            $"SilenceTimeout must be more than zero and at most {CallDeadline.MaxTimeout.Days} days",
        { FrontDoors: < 1 or > 1024 } => "FrontDoors must be between 1 and 1024",
        { WatchWait.Ticks: <= 0 or > 5 * TimeSpan.TicksPerSecond } => "WatchWait must be more than zero and at most 5 s",
        _ when LeaseTime.TotalMilliseconds is < LeaseFile.ShortestMs or > LeaseFile.LongestMs =>
            "LeaseTime must be between 1 s and 24 h",
        { Owner: null } => "Owner must not be null",
        { Author: { } author } when AuthorName.Describe(author) is { } problem => $"Author is not valid: {problem}",
        { Identity: null } =>
            "Identity must not be null: leave it out, or set new IdentitySettings() for a cluster without a secret",
        { PageSize: < 1 } => "PageSize must be at least 1",
        _ => null,
    };

    private static bool IsValidTimeout(TimeSpan time) => time > TimeSpan.Zero && time <= CallDeadline.MaxTimeout;
}
