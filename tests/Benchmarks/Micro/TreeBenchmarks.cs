using BenchmarkDotNet.Attributes;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Benchmarks.Micro;

/// <summary>Measures reads and the application of decided batches at several store sizes.</summary>
public class TreeBenchmarks
{
    private const int PerBatch = 100;
    private const int Batches = 256;
    private readonly List<byte[]> _batches = [];
    private readonly List<byte[]> _singles = [];
    private StateMachine _machine = null!;
    private string[] _paths = [];
    private int _turn;

    /// <summary>Gets or sets the number of files.</summary>
    [Params(1_000, 10_000, 100_000, 1_000_000)]
    public int FileCount { get; set; }

    /// <summary>Creates the store and batches that overwrite random files.</summary>
    [GlobalSetup]
    public void Fill()
    {
        var random = new Random(1);
        _machine = Files.Create(FileCount);
        _paths = [.. Enumerable.Range(0, 1024).Select(_ => Files.Path(random.Next(FileCount)))];
        for (var i = 0; i < Batches; i++)
        {
            _batches.Add(Files.Batch(Enumerable.Range(0, PerBatch).Select(_ => random.Next(FileCount))));
            _singles.Add(Files.Batch([random.Next(FileCount)]));
        }
    }

    /// <summary>Reads one file.</summary>
    [Benchmark]
    public FileContent Read() => _machine.Current.Get(_paths[_turn++ & 1023]);

    /// <summary>
    /// Applies a batch of 100 commands, including decoding, rules, tree and history. The result is per command.
    /// </summary>
    [Benchmark(OperationsPerInvoke = PerBatch)]
    public Slot ApplyInBatch() => Apply(_batches);

    /// <summary>Applies a batch of one command.</summary>
    [Benchmark]
    public Slot ApplySingle() => Apply(_singles);

    private Slot Apply(List<byte[]> batches)
    {
        _machine.Apply(_machine.Applied.Next, batches[_turn++ % Batches]);

        // The replica does this once a snapshot is durable. Otherwise the log would grow without bound.
        _machine.ForgetBelow(_machine.SnapshotCandidate);
        return _machine.Applied;
    }
}
