extern alias doozerd;

using System.Globalization;

namespace Orleans.Doozer.SystemTests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class OutOfMemoryTests
{
    /// <summary>The argument with which this assembly runs <see cref="ExhaustHeap"/>.</summary>
    internal const string Command = "exhaust-heap";

    private const string BufferBytesVariable = "BUFFER_BYTES";

    // Small buffers can leave no memory even for the message. The runtime then aborts the process with its own.
    [Theory]
    [InlineData(24 << 20, "may use 64 MiB of memory, and that was too little")]
    [InlineData(4096, "of memory")]
    public async Task Process_ExceptionIsSwallowedAndTheHeapStaysFull_ExitsWithTheCause(int bufferBytes, string message)
    {
        var result = await Programs.RunAsync(
            "dotnet", [typeof(OutOfMemoryTests).Assembly.Location, Command],
            environment: new Dictionary<string, string>
            {
                ["DOTNET_GCHeapHardLimit"] = "4000000",
                [BufferBytesVariable] = $"{bufferBytes}",
            });

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    /// <summary>Behaves like a server whose loops have died while a pool keeps their buffers.</summary>
    internal static int ExhaustHeap()
    {
        doozerd::Doozer.Silo.OutOfMemoryExit.Start(exitCode: 2);
        var bufferBytes = int.Parse(Environment.GetEnvironmentVariable(BufferBytesVariable)!, CultureInfo.InvariantCulture);
        var pool = new List<byte[]>(100_000);
        try
        {
            while (true)
            {
                pool.Add(new byte[bufferBytes]);
            }
        }
        catch (OutOfMemoryException)
        {
            Thread.Sleep(Timeout.Infinite);
            return pool.Count;
        }
    }
}
