using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.CommandLine;

/// <summary>The permissions that a service needs for the locks, elections, jobs, settings, endpoints and Data Protection keys
/// that carry its name.</summary>
internal static class TeamRights
{
    /// <summary>The client writes a slash within a name so.</summary>
    private const string Slash = "%2F";
    private const string Elections = $"{LockFile.Locks}/{LockQueueFiles.EscapedElectionPrefix}";

    /// <summary>Adds the rights of services to others.</summary>
    /// <exception cref="UsageException">One is no name.</exception>
    internal static AccessEntry Add(AccessEntry rights, IReadOnlyList<string> services, string verb) => services.Count == 0 ? rights : rights with
    {
        Reads = [.. rights.Reads, .. services.Select(service => $"/config/{Check(service, verb)}/**"), $"{ServiceFiles.Root}/**"],
        Writes = [.. rights.Writes, .. services.SelectMany(WritesOf)],
    };

    private static string[] WritesOf(string name) =>
    [
        $"{LockFile.Locks}/{name}/**", $"{LockFile.Locks}/{name}{Slash}*/**",
        $"{Elections}{name}/**", $"{Elections}{name}{Slash}*/**",
        $"{LockFile.Leaders}/{name}", $"{LockFile.Leaders}/{name}{Slash}*",
        $"{LockFile.Semaphores}/{name}/**", $"{LockFile.Semaphores}/{name}{Slash}*/**",
        JobFiles.AllOf(name), JobFiles.AllOf($"{name}{Slash}*"),
        $"{ServiceFiles.Root}/{name}/**",
        $"/keys/{name}/*",
    ];

    private static string Check(string name, string verb) => name.Length > 0 && name.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '.' or '_')
        ? name
        : throw new UsageException($"bad name \"{name}\": --for takes letters, digits, '-', '.' and '_'", verb);
}
