using System.Collections;

namespace Doozer.Silo.Tests;

/// <summary>What is set outside of doozerd's command line.</summary>
internal static class Outside
{
    /// <summary>Variables alone.</summary>
    public static ExternalSettings Of(params (string Name, string Value)[] variables) => In("/nowhere", variables);

    /// <summary>A file as well.</summary>
    public static ExternalSettings In(string directory, params (string Name, string Value)[] variables) =>
        ExternalSettings.Read(directory, new Hashtable(variables.ToDictionary(variable => variable.Name, variable => variable.Value)));
}
