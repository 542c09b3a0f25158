using BenchmarkDotNet.Attributes;

namespace Orleans.Doozer.Benchmarks.Micro;

/// <summary>Measures matching a path against a glob pattern.</summary>
public class GlobBenchmarks
{
    private const string Path = "/service/region-7/instance-0042/address";
    private Glob _glob = Glob.Everything;

    [Params("/service/region-7/instance-0042/address", "/service/*/instance-*/address", "/**/address", "/other/**")]
    public string Pattern { get; set; } = "/**";

    /// <summary>Compiles the pattern.</summary>
    [GlobalSetup]
    public void Compile() => _glob = Glob.Parse(Pattern);

    [Benchmark]
    public bool Match() => _glob.IsMatch(Path);
}
