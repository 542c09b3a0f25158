using System.Diagnostics;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Sends mutated traffic to a listener. Inputs that reach new code paths are mutated further.</summary>
/// <param name="target">The listener.</param>
/// <param name="seed">The random seed. The same seed produces the same inputs.</param>
internal sealed class Search(ITarget target, int seed = 1)
{
    private const int MostFrames = 32;
    private const int Recent = 64;

    // An input is a few kilobytes. One that allocates this much could be used for denial of service.
    private const long MaxBytes = 64 << 20;
    private readonly Random _random = new(seed);
    private readonly SingleThread _thread = new(target.Time);
    private readonly Coverage _coverage = new();
    private readonly List<Input> _corpus = [];
    private volatile Input? _current;
    private long _began;

    public long Frames { get; private set; }

    public long Connections { get; private set; }

    /// <summary>Gets the number of distinct edges seen.</summary>
    public int Edges => _coverage.Edges;

    /// <summary>Gets the latest input in readable form.</summary>
    public string Current => _current is null ? "" : $"caller {target.Callers[_current.Caller]}, noise {_current.Noise}\n{string.Join('\n', _current.Frames)}";

    /// <summary>Gets the time since the latest input was sent.</summary>
    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(Volatile.Read(ref _began));

    /// <summary>Sends the unmodified seed traffic.</summary>
    /// <returns>The failure, or null.</returns>
    public string? SendSeeds()
    {
        foreach (var input in target.Seeds)
        {
            _corpus.Add(input);
            if (Send(input) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    /// <summary>Sends mutated traffic until the given number of frames is reached.</summary>
    /// <returns>The failure, or null.</returns>
    public string? SendChanged(long frames)
    {
        while (Frames < frames)
        {
            var input = Change(_corpus[_random.Next(3) == 0 ? ^_random.Next(1, Math.Min(Recent, _corpus.Count) + 1) : _random.Next(_corpus.Count)]);
            if (Send(input) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    /// <summary>Releases the corpus, so that the remaining memory is the listener's.</summary>
    public void Forget() => _corpus.Clear();

    private string? Send(Input input)
    {
        Connections++;
        Frames += input.Frames.Length;
        var problem = Serve(input);
        if (_coverage.FindsNew())
        {
            _corpus.Add(input);
        }

        return problem is null ? null : Explain(problem, input);
    }

    private string? Serve(Input input)
    {
        _current = input;
        Volatile.Write(ref _began, Stopwatch.GetTimestamp());
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            return _thread.Run(() => target.ServeAsync(input)) ?? (GC.GetAllocatedBytesForCurrentThread() - before is > MaxBytes and var bytes
                ? $"the listener allocated {bytes >> 20} MiB for one input" : null);
        }
        catch (Exception exception)
        {
            return exception.ToString();
        }
    }

    /// <summary>Describes the problem with a minimized input.</summary>
    private string Explain(string problem, Input input)
    {
        if (Serve(input) is null)
        {
            return $"{problem}\nThe failure did not reproduce.\n\n{Current}";
        }

        for (var at = input.Frames.Length - 1; at >= 0 && input.Frames.Length > 1; at--)
        {
            var shorter = input with { Frames = [.. input.Frames[..at], .. input.Frames[(at + 1)..]] };
            input = Serve(shorter) is null ? input : shorter;
        }

        return $"{Serve(input) ?? problem}\n\n{Current}";
    }

    private Input Change(Input input)
    {
        var frames = input.Frames.ToList();
        for (var changes = _random.Next(1, 3 + (frames.Count / 3)); changes > 0; changes--)
        {
            var at = _random.Next(frames.Count);
            switch (_random.Next(10))
            {
                case 0 or 1 when frames.Count < MostFrames:
                    frames.Insert(at, OfAnother());
                    break;
                case 2 when frames.Count < MostFrames:
                    frames.Insert(at, frames[_random.Next(frames.Count)]);
                    break;
                case 3 when frames.Count > 1:
                    frames.RemoveAt(at);
                    break;
                default:
                    frames[at] = Mutator.Change(frames[at], OfAnother(), _random);
                    break;
            }
        }

        var caller = _random.Next(4) == 0 ? _random.Next(target.Callers.Count) : input.Caller;
        return new(caller, [.. frames], _random.Next(8) == 0 ? _random.Next(1, int.MaxValue) : 0);
    }

    private string OfAnother()
    {
        var frames = _corpus[_random.Next(_corpus.Count)].Frames;
        return frames[_random.Next(frames.Length)];
    }
}
