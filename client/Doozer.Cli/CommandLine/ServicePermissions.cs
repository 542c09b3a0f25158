using Orleans.Doozer;
using Orleans.Doozer.Security;

namespace Doozer.Cli.CommandLine;

/// <summary>The permissions that a service needs for the locks, elections, jobs, settings, endpoints and Data Protection keys
/// that carry its name.</summary>
internal static class ServicePermissions
{
    /// <summary>Adds the permissions of the given services to an entry.</summary>
    /// <exception cref="UsageException">A service name is invalid.</exception>
    internal static AccessEntry Add(AccessEntry rights, IReadOnlyList<string> services, string verb)
    {
        string[] names = [.. services.Select(service => Check(service, verb))];
        return rights with
        {
            Reads = [.. rights.Reads, .. ServiceGlobs.Reads(names)],
            Writes = [.. rights.Writes, .. ServiceGlobs.Writes(names)],
        };
    }

    private static string Check(string name, string verb)
    {
        const string Rule = "--for takes letters, digits, '-', '.' and '_'";
        if (DoozerPath.FindBadCharacter(name, each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.' or '_') is { } bad)
        {
            throw new UsageException($"bad name \"{name}\": it contains {bad}, but {Rule}", verb);
        }

        return name.Length > 0 ? name : throw new UsageException($"bad name \"\": {Rule}", verb);
    }
}
