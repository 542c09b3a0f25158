namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Bounds what each step of a grain's state write allocates, which an embedded silo's application pays for.</summary>
public sealed class AllocationTests
{
    private const int ValueBytes = 1100;
    private const int Writes = 1000;
    private const int WritesPerBatch = 20;

    private readonly Command[] _writes = [.. Enumerable.Range(0, Writes).Select(CreateWrite)];

    [Fact]
    public void Encode_StateWrite_CopiesTheValueOnce() =>
        Assert.InRange(Measure(_writes, write => CommandCodec.Encode(write)), ValueBytes, ValueBytes + 800);

    [Fact]
    public void Decode_StateWrite_DoesNotCopyTheValue() =>
        Assert.InRange(Measure(Array.ConvertAll(_writes, CommandCodec.Encode), bytes => CommandCodec.Decode(bytes)), 1, 500);

    [Fact]
    public void Apply_EncodedStateWrites_CopiesEachValueOnce()
    {
        var machine = Commands.NewMachine(history: 100_000, requests: 100_000);
        var batches = _writes.Select(CommandCodec.Encode).Chunk(WritesPerBatch).Select(batch => BatchCodec.Encode(batch));

        var bytes = Measure([.. batches], batch => machine.Apply(machine.Applied.Next, batch)) / WritesPerBatch;

        Assert.Equal(Writes, machine.Current.Revision.Value);
        Assert.InRange(bytes, ValueBytes, ValueBytes + 1600);
    }

    private static Command CreateWrite(int number) => new(
        new(Commands.Client, number + 1, 0), WriteKind.Set, $"/grain/shop/Default/cart%2F{number % WritesPerBatch}/state",
        new byte[ValueBytes], new(Writes));

    /// <summary>Returns the bytes allocated for an item. The first one does not count, because it initializes static fields.</summary>
    private static long Measure<T>(T[] items, Action<T> step)
    {
        step(items[0]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var item in items.AsSpan(1))
        {
            step(item);
        }

        return (GC.GetAllocatedBytesForCurrentThread() - before) / (items.Length - 1);
    }
}
