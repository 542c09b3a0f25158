extern alias doozerd;

using System.Collections;
using doozerd::Doozer.Silo;

namespace Orleans.Doozer.SystemTests;

/// <summary>Builds the settings that doozerd reads from sources other than its command line.</summary>
internal static class TestSettings
{
    /// <summary>Creates settings from environment variables only.</summary>
    public static ExternalSettings Of(params (string Name, string Value)[] variables) => In("/nowhere", variables);

    /// <summary>Creates settings from environment variables and a directory's settings file.</summary>
    public static ExternalSettings In(string directory, params (string Name, string Value)[] variables) =>
        ExternalSettings.Read(directory, new Hashtable(variables.ToDictionary(variable => variable.Name, variable => variable.Value)));
}
