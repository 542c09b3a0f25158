using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Server;

/// <summary>The contribution of doozerd or an application to a <see cref="NodeAssembly"/>.</summary>
/// <param name="Logging">Configures the logging of a listener.</param>
/// <param name="Warn">Reports a problem during startup.</param>
internal sealed record NodeHost(Action<ILoggingBuilder> Logging, Action<string> Warn)
{
    /// <summary>Gets whether this process has restored the node's data, which makes its cluster a new one.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Gets the settings with which a damaged node replaces itself, or null if it must not.</summary>
    public ReplacementSettings? Replacement { get; init; }

    /// <summary>Gets the function that returns the host's own notices for the operator.</summary>
    public Func<IEnumerable<string>> Notices { get; init; } = () => [];

    /// <summary>Gets the function that adds the host's remedy to a failure to bind the client port.</summary>
    public required Func<string, Exception> CreateListenError { get; init; }
}
