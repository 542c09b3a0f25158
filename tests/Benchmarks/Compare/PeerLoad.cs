namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Builds the load generator in the folder Peers, with Debian's Go libraries.</summary>
internal static class PeerLoad
{
    private const string Remedy = "install Debian's golang-go, golang-etcd-server-dev and golang-github-samuel-go-zookeeper-dev";

    /// <summary>Builds the program unless it is up to date, and returns its path.</summary>
    /// <exception cref="UsageException">Go or a library is missing.</exception>
    public static async Task<string> BuildAsync(CancellationToken cancellationToken)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "peer-load");
        var sources = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Peers"), "*.go");
        if (File.Exists(program) && File.GetLastWriteTimeUtc(program) > sources.Max(File.GetLastWriteTimeUtc))
        {
            return program;
        }

        Console.Error.WriteLine("building the Go load generator");
        var build = new LoadProgram("go", ["build", "-o", program, .. sources])
        {
            Variables = new Dictionary<string, string>
            {
                ["GO111MODULE"] = "off",
                ["GOPATH"] = "/usr/share/gocode",
                ["GOFLAGS"] = "",
            },
        };
        try
        {
            await build.RunAsync(cancellationToken);
            return program;
        }
        catch (UsageException exception)
        {
            throw new UsageException($"cannot build the Go load generator: {exception.Message}; {Remedy}");
        }
    }
}
