using System.Diagnostics;

// Prints the longest pause of an allocating thread, as a percentage of the background collection that runs meanwhile. Unlike a
// duration, that share does not depend on the machine's speed.
const int Objects = 4_000_000;
const int Rounds = 5;

var heap = CreateHeap();
GC.Collect();
GC.Collect();
var shares = Enumerable.Range(0, Rounds).Select(_ => MeasurePauseShare()).Order().ToList();
Console.WriteLine($"{100 * shares[Rounds / 2]:0}");
GC.KeepAlive(heap);

// Objects in random order are slow to mark, like the tree of a large store.
static object[][] CreateHeap()
{
    var leaves = Enumerable.Range(0, Objects).Select(_ => (object)new object[1]).ToArray();
    new Random(1).Shuffle(leaves);
    return [.. leaves.Chunk(32)];
}

static double MeasurePauseShare()
{
    var previous = GC.GetGCMemoryInfo(GCKind.Background).Index;
    var total = Stopwatch.StartNew();
    var longest = 0L;
    var last = 0L;
    GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    var isRunning = true;
    while (isRunning)
    {
        GC.KeepAlive(new byte[4096]);
        isRunning = GC.GetGCMemoryInfo(GCKind.Background).Index == previous;
        var now = total.ElapsedTicks;
        longest = Math.Max(longest, now - last);
        last = now;
    }

    return (double)longest / total.ElapsedTicks;
}
