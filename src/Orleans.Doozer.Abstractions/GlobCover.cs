using System.Runtime.InteropServices;

namespace Orleans.Doozer;

/// <summary>
/// Determines whether a set of patterns matches everything that another pattern matches. It runs all automata in lockstep over
/// every input that the covered pattern can still match, and searches for an input that only the covered pattern accepts.
/// </summary>
internal sealed class GlobCover
{
    /// <summary>Bounds the search to about 1 ms, because crafted patterns could make it impractically long.</summary>
    private const int MaxSteps = 20_000;

    private readonly Glob[] _globs;     // The covered pattern is first.
    private readonly char[] _alphabet;
    private readonly int _words;

    public GlobCover(Glob covered, IReadOnlyList<Glob> others)
    {
        // A literal path cannot cover a pattern with wildcards.
        _globs = [covered, .. others.Where(static other => !other.IsLiteral)];
        _words = _globs.Sum(static glob => glob.StateWords);
        _alphabet = Alphabet(_globs);
    }

    public bool IsCovered()
    {
        var first = new ulong[_words];
        var offset = 0;
        foreach (var glob in _globs)
        {
            glob.Begin(first.AsSpan(offset, glob.StateWords));
            offset += glob.StateWords;
        }

        var seen = new HashSet<string> { ToKey(first) };
        var open = new Stack<ulong[]>([first]);
        while (open.TryPop(out var states))
        {
            if (IsUncoveredMatch(states))
            {
                return false;
            }

            foreach (var character in _alphabet)
            {
                if (Step(character, states) is { } next && seen.Add(ToKey(next)))
                {
                    open.Push(next);
                }
            }

            if (seen.Count * _alphabet.Length > MaxSteps)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Returns the characters that occur in the patterns, plus one that cannot occur. That one represents all remaining
    /// characters, which the patterns do not distinguish.
    /// </summary>
    private static char[] Alphabet(Glob[] globs) =>
    [
        .. globs.SelectMany(static glob => glob.Pattern)
            .Where(static character => character is not ('*' or '?'))
            .Append('/')
            .Append('\u0001')
            .Distinct(),
    ];

    private static string ToKey(ulong[] states) => new(MemoryMarshal.Cast<ulong, char>(states));

    /// <summary>Returns the states after one more character, or null if the covered pattern can no longer match.</summary>
    private ulong[]? Step(char character, ulong[] states)
    {
        var next = new ulong[_words];
        var offset = 0;
        foreach (var glob in _globs)
        {
            var isAlive = glob.Step(character, states.AsSpan(offset, glob.StateWords), next.AsSpan(offset, glob.StateWords));
            if (!isAlive && offset == 0)
            {
                return null;
            }

            offset += glob.StateWords;
        }

        return next;
    }

    private bool IsUncoveredMatch(ulong[] states)
    {
        var offset = 0;
        var isMatch = false;
        foreach (var glob in _globs)
        {
            var isFinal = glob.IsFinal(states.AsSpan(offset, glob.StateWords));
            if (offset == 0 && !isFinal)
            {
                return false;
            }

            isMatch |= offset > 0 && isFinal;
            offset += glob.StateWords;
        }

        return !isMatch;
    }
}
