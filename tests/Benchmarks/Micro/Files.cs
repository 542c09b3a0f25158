using System.Globalization;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Benchmarks.Micro;

/// <summary>Creates populated stores and the commands that write their files.</summary>
internal static class Files
{
    private const int PerBatch = 1000;
    private static readonly byte[] Value = new byte[128];

    /// <summary>Returns the path of the n-th file, with 1,000 files per directory.</summary>
    public static string Path(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"/bench/{number / 1000:0000}/{number % 1000:000}");

    /// <summary>Encodes a batch that writes the given files.</summary>
    public static byte[] Batch(IEnumerable<int> numbers) => BatchCodec.Encode(
        [.. numbers.Select(number => CommandCodec.Encode(new Command(null, WriteKind.Set, Path(number), Value, Revision.Clobber)))]);

    /// <summary>
    /// Creates a store with the given number of files. The history is short, so that its memory does not dominate.
    /// </summary>
    public static StateMachine Create(int count, int history = 1000)
    {
        var machine = new StateMachine(new StateMachineOptions { History = history, Requests = 1000 });
        for (var first = 0; first < count; first += PerBatch)
        {
            machine.Apply(machine.Applied.Next, Batch(Enumerable.Range(first, Math.Min(PerBatch, count - first))));
            machine.ForgetBelow(machine.SnapshotCandidate);
        }

        return machine;
    }
}
