extern alias doozerd;

namespace Orleans.Doozer.SystemTests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class OutOfMemoryTests
{
    /// <summary>The argument with which this assembly runs <see cref="ExhaustHeap"/>.</summary>
    internal const string Command = "exhaust-heap";

    [Fact]
    public async Task Process_ExceptionIsSwallowedAndTheHeapStaysFull_ExitsWithTheRemedy()
    {
        var result = await Programs.RunAsync(
            "dotnet", [typeof(OutOfMemoryTests).Assembly.Location, Command],
            environment: new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "4000000" });

        Assert.NotEqual(0, result.ExitCode);
        Assert.Matches(" 64 MiB .*too little", result.Error);
    }

    /// <summary>Behaves like a server whose loops have died while a pool keeps their buffers.</summary>
    internal static int ExhaustHeap()
    {
        doozerd::Doozer.Silo.OutOfMemoryExit.Start(exitCode: 2);
        var pool = new List<byte[]>(100_000);
        try
        {
            while (true)
            {
                pool.Add(new byte[4096]);
            }
        }
        catch (OutOfMemoryException)
        {
            Thread.Sleep(Timeout.Infinite);
            return pool.Count;
        }
    }
}
