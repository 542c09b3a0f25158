using Orleans.Doozer;
using Orleans.Doozer.Security;

namespace Doozer.Cli.CommandLine;

/// <summary>The permissions that a service needs for the locks, elections, jobs, settings, endpoints and Data Protection keys
/// that carry its name.</summary>
internal static class ServicePermissions
{
    /// <summary>The client's escape for a slash within a name.</summary>
    private const string Slash = "%2F";
    private const string Elections = $"{LockFile.Locks}/{LockQueueFiles.EscapedElectionPrefix}";

    /// <summary>Adds the permissions of the given services to an entry.</summary>
    /// <exception cref="UsageException">A service name is invalid.</exception>
    internal static AccessEntry Add(AccessEntry rights, IReadOnlyList<string> services, string verb)
    {
        if (services.Count == 0)
        {
            return rights;
        }

        IEnumerable<string> settings = services.Select(service => $"/config/{Check(service, verb)}/**");
        return rights with
        {
            Reads = [.. rights.Reads, .. settings, $"{ServiceFiles.Root}/**"],
            Writes = [.. rights.Writes, .. services.SelectMany(WritesOf)],
        };
    }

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

    private static string Check(string name, string verb) =>
        name.Length > 0 && name.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '.' or '_')
            ? name
            : throw new UsageException($"bad name \"{name}\": --for takes letters, digits, '-', '.' and '_'", verb);
}
