using Doozer.Setup;

const string Usage = """
    Usage: dotnet run --project client/Setup -- DIRECTORY

    Builds the packages into DIRECTORY/packages, installs doozerd and doozer in DIRECTORY/tools,
    and writes a nuget.config for the projects below DIRECTORY. Run it again to update them.
    """;

if (args is ["-h" or "--help"])
{
    Console.WriteLine(Usage);
    return 0;
}

if (args is not [{ Length: > 0 } directory] || directory.StartsWith('-'))
{
    await Console.Error.WriteLineAsync(Usage);
    return 2;
}

try
{
    await new Workspace(Path.GetFullPath(directory)).PrepareAsync();
    return 0;
}
catch (Exception failure) when (failure is SetupException or IOException or UnauthorizedAccessException)
{
    await Console.Error.WriteLineAsync($"Setup failed: {failure.Message}");
    return 1;
}
