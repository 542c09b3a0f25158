namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Makes the disks of nodes hang, through the preloaded library <c>hung-disk.c</c>.</summary>
internal sealed class HungDisks : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-disks-").FullName;

    private string Library => Path.Combine(_root, "hung-disk.so");

    /// <summary>Compiles the library.</summary>
    /// <exception cref="ScriptFailure">The compiler failed.</exception>
    public async Task CompileAsync()
    {
        var source = Path.Combine(Programs.Root, "tests", "System", "hung-disk.c");
        var result = await Programs.RunAsync("cc", ["-shared", "-fPIC", "-O1", "-o", Library, source]);
        if (result.ExitCode != 0)
        {
            throw new ScriptFailure($"hung-disk.c does not compile: {result.Error}");
        }
    }

    /// <summary>Returns the environment variables of a node, in the syntax of <c>env</c>.</summary>
    public string[] VariablesOf(int node) => [$"LD_PRELOAD={Library}", $"HUNG_DISK_FILE={MarkerOf(node)}"];

    public void Hang(int node) => File.WriteAllText(MarkerOf(node), "");

    public void Resume(int node) => File.Delete(MarkerOf(node));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private string MarkerOf(int node) => Path.Combine(_root, $"hung-{node}");
}
