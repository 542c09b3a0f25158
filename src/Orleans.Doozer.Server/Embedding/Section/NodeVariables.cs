using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>The credentials and keys that a silo reads from the variables of its process, not from its configuration.</summary>
internal static class NodeVariables
{
    private const string Prefix = "DOOZER_";

    private static readonly string[] Names =
    [
        "SECRET", "SECRET_FILE", "RWSECRET", "ROSECRET", "TLSCA", "TLSCERT", "TLSKEY", "TLSNAME", "ENCRYPTION_KEY",
        "ENCRYPTION_KEY_FILE",
    ];

    /// <summary>Finds the variable that a key with Doozer's prefix resembles, or returns null.</summary>
    public static string? FindSimilar(string path) => SimilarNames.FindAfterOwnPrefix(path, [.. Names, "PASSWORD"]) switch
    {
        null => null,
        "PASSWORD" => $"{Prefix}SECRET",
        var name => Prefix + name,
    };

    /// <summary>Returns a variable's value. A configuration ignores the case of names, but only Windows does so.</summary>
    public static string? Find(IConfiguration variables, string name) => OperatingSystem.IsWindows()
        ? variables[name]
        : variables.GetChildren().FirstOrDefault(variable => variable.Key == name)?.Value;

    /// <summary>Reads the variables of this process, with the names that .NET's hosts give them.</summary>
    public static IConfiguration Read() => new ConfigurationBuilder().AddEnvironmentVariables().Build();
}
