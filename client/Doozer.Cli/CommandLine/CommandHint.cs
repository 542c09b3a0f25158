using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.CommandLine;

/// <summary>Formats commands that the user can paste into a shell.</summary>
internal static class CommandHint
{
    /// <summary>Returns the program's name with the options that select the same cluster and store, but no password.</summary>
    internal static string ProgramOf(OptionValues options)
    {
        List<string> words = ["doozer"];
        DoozerUri cluster = DoozerUri.Parse(options.Uri);
        if (options.HasUri || (options.Uri != DoozerUri.Default && CanReplaceVariable(cluster)))
        {
            words.AddRange("-a", Quote(WithoutPassword(cluster)));
        }

        DoozerUri? boot = cluster.ClusterName is not null && options.BootUri is { } text ? DoozerUri.Parse(text) : null;
        if (boot is not null && (options.HasBootUri || CanReplaceVariable(boot)))
        {
            words.AddRange("-b", Quote(WithoutPassword(boot)));
        }

        if (options.Store is { } store)
        {
            words.AddRange("--store", store.All(char.IsAsciiLetterOrDigit) ? store : Quote(store));
        }

        return string.Join(' ', words);
    }

    /// <summary>Quotes text as one word of a POSIX shell.</summary>
    internal static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>
    /// A variable may have been set for one command only, so its URI is repeated too. If it has a password, an option without
    /// that password would override the variable and fail.
    /// </summary>
    private static bool CanReplaceVariable(DoozerUri uri) => uri.SecretKey is null;

    private static string WithoutPassword(DoozerUri uri)
    {
        IEnumerable<string> parameters = uri.Addresses
            .Select(address => $"ca={address.ToString().Replace("%", "%25", StringComparison.Ordinal)}");
        if (uri.ClusterName is { } name)
        {
            parameters = parameters.Prepend($"cn={Uri.EscapeDataString(name)}");
        }

        return DoozerUri.Prefix + string.Join('&', parameters);
    }
}
