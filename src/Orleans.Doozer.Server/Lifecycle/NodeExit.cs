using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Server;

/// <summary>The ways in which a <see cref="NodeRun"/> ends.</summary>
internal enum ExitKind
{
    /// <summary>The node was asked to stop.</summary>
    Stopped,

    /// <summary>The node needs another run, for example because it was declared dead or its address has changed.</summary>
    Restart,

    /// <summary>Another cluster has replaced the node's own.</summary>
    Fenced,

    /// <summary>The node must not start until the operator removes the cause.</summary>
    Refused,

    /// <summary>A fatal error has stopped the running node.</summary>
    Failed,
}

/// <summary>How a run has ended, and the error that caused it, if any.</summary>
internal sealed record NodeExit(ExitKind Kind, Exception? Cause = null)
{
    /// <summary>Classifies a run by its fault, and by whether its silo asks for a restart.</summary>
    public static NodeExit After(Exception? fault, bool restarts = false) => fault switch
    {
        RegisterConfigurationException { IsReplaced: true } => new(ExitKind.Fenced, fault),
        _ when restarts => new(ExitKind.Restart, fault),
        null => new(ExitKind.Stopped),
        _ => new(ExitKind.Failed, fault),
    };
}
