using System.Text.RegularExpressions;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.CommandLine;

/// <summary>Formats commands that the user can paste into a shell.</summary>
internal static partial class CommandHint
{
    /// <summary>Returns the program's name with the options that select the same cluster and store, but no password.</summary>
    internal static string ProgramOf(OptionValues options) => ProgramOf(options, Quote);

    /// <summary>
    /// Adds the options that select the same cluster and store to each command that a message suggests as <c>'doozer VERB'</c>.
    /// Nodes and the client library write such messages too, and cannot know those options.
    /// </summary>
    internal static string Address(string message, OptionValues options)
    {
        try
        {
            // The suggestion is already in single quotes. Double quotes are as safe here, because the URI is percent-encoded.
            return Suggestion().Replace(message, _ => ProgramOf(options, uri => $"\"{uri}\""));
        }
        catch (FormatException)
        {
            // The command has failed for another reason before it has read its invalid URI.
            return message;
        }
    }

    /// <summary>Quotes text as one word of a POSIX shell.</summary>
    internal static string Quote(string text) => ShellWord.Quote(text);

    // The excluded commands use no cluster.
    [GeneratedRegex("(?<=')doozer(?= (?!help|secret|completion)[a-z])")]
    private static partial Regex Suggestion();

    private static string ProgramOf(OptionValues options, Func<string, string> quoteUri)
    {
        List<string> words = ["doozer"];
        DoozerUri cluster = DoozerUri.Parse(options.Uri);
        if (options.HasUri || (options.Uri != DoozerUri.Default && CanReplaceVariable(cluster)))
        {
            words.AddRange("-a", quoteUri(WithoutPassword(cluster)));
        }

        DoozerUri? boot = cluster.ClusterName is not null && options.BootUri is { } text ? DoozerUri.Parse(text) : null;
        if (boot is not null && (options.HasBootUri || CanReplaceVariable(boot)))
        {
            words.AddRange("-b", quoteUri(WithoutPassword(boot)));
        }

        if (options.Store is { } store)
        {
            words.AddRange("--store", ShellWord.Of(store));
        }

        return string.Join(' ', words);
    }

    /// <summary>
    /// A variable may have been set for one command only, so its URI is repeated too. If it has a password, an option without
    /// that password would override the variable and fail.
    /// </summary>
    private static bool CanReplaceVariable(DoozerUri uri) => uri.SecretKey is null;

    private static string WithoutPassword(DoozerUri uri)
    {
        IEnumerable<string> parameters = uri.Addresses.Select(address => $"ca={Encode(address)}");
        if (uri.ClusterName is { } name)
        {
            parameters = parameters.Prepend($"cn={Uri.EscapeDataString(name)}");
        }

        return DoozerUri.Prefix + string.Join('&', parameters);
    }

    private static string Encode(ServerAddress address) => Uri.EscapeDataString(address.ToString())
        .Replace("%3A", ":", StringComparison.Ordinal)
        .Replace("%5B", "[", StringComparison.Ordinal)
        .Replace("%5D", "]", StringComparison.Ordinal);
}
