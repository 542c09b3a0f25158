using System.Numerics;
using SharpFuzz.Common;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Tracks edge coverage of the product's code, as counted by SharpFuzz (see <see cref="InstrumentedCode"/>).</summary>
internal sealed unsafe class Coverage
{
    private const int Size = 1 << 16;
    private static readonly byte[] Steps = GC.AllocateArray<byte>(Size, pinned: true);
    private readonly byte[] _seen = new byte[Size];

    /// <summary>Gets the number of distinct edges seen.</summary>
    public int Edges => Size - _seen.AsSpan().Count((byte)0);

    /// <summary>Attaches the counters. Instrumented code cannot run before this call.</summary>
    public static void Attach()
    {
        fixed (byte* steps = Steps)
        {
            Trace.SharedMem = steps;
        }
    }

    /// <summary>Returns whether, since the last call, a new edge was hit or a known edge was hit much more often.</summary>
    public bool FindsNew()
    {
        var isNew = false;
        for (var at = 0; Steps.AsSpan(at).IndexOfAnyExcept((byte)0) is >= 0 and var gap; at++)
        {
            at += gap;
            var often = (byte)(1 << BitOperations.Log2(Steps[at]));
            isNew |= (_seen[at] & often) == 0;
            _seen[at] |= often;
        }

        Array.Clear(Steps);
        Trace.PrevLocation = 0;
        return isNew;
    }
}
