using System.Reflection;

namespace Orleans.Doozer;

/// <summary>
/// Detects that a build tool has started the application to generate its OpenAPI document. Such a process needs no settings, and
/// must not become a leader, run a job or announce an endpoint. Any warning that it printed would be a build error.
/// </summary>
internal static class OpenApiBuildDetector
{
    /// <summary>Gets the name of the process's entry assembly.</summary>
    public static string? EntryAssemblyName { get; } = Assembly.GetEntryAssembly()?.GetName().Name;

    /// <summary>Returns whether a program is Microsoft.Extensions.ApiDescription.Server, Swashbuckle or NSwag.</summary>
    public static bool IsGenerator(string? program) =>
        program is "GetDocument.Insider" or "dotnet-swagger" or "NSwag.AspNetCore.Launcher";
}
