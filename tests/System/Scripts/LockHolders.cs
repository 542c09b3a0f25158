using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Records the output of the lock-holder processes and the faults injected into them.</summary>
internal sealed class LockHolders : IDisposable
{
    private readonly ConcurrentDictionary<long, Held> _held = [];

    public LockHolders(string uri, TimeSpan lease) =>
        Victims = new(["holder", "--uri", uri, "--lease", lease.TotalSeconds.ToString(CultureInfo.InvariantCulture)], Read);

    public FaultTargets Victims { get; }

    /// <summary>Gets the number of acquisitions.</summary>
    public int Count => _held.Count;

    /// <summary>Checks that two holders overlap only if the first was stopped and could not notice its loss.</summary>
    /// <returns>The number of handovers checked.</returns>
    /// <exception cref="ScriptFailure">Two undisturbed processes held the lock at the same time.</exception>
    public int RequireOneAtATime()
    {
        var held = _held.OrderBy(each => each.Key).ToList();
        var looked = 0;
        for (var i = 1; i < held.Count; i++)
        {
            var (first, next) = (held[i - 1].Value, held[i].Value);
            if (first.Until is not { } until || next.Since is not { } since || Victims.HadFault(first.By, first.Since, until))
            {
                continue;
            }

            looked++;
            if (since < until)
            {
                throw new ScriptFailure(
                    $"token {held[i].Key} was held {Stopwatch.GetElapsedTime(since, until).TotalMilliseconds:0.0} ms before token {held[i - 1].Key} was released");
            }
        }

        return looked;
    }

    public void Dispose() => Victims.Dispose();

    private void Read(Process process, string line)
    {
        if (line.Split(' ') is not [var what, var token, var time] || what == "ready")
        {
            return;
        }

        var at = long.Parse(time, CultureInfo.InvariantCulture);
        var held = _held.GetOrAdd(long.Parse(token, CultureInfo.InvariantCulture), _ => new Held(process));
        if (what == "held")
        {
            held.Since = at;
        }
        else
        {
            // The interval ends at the release or the loss, whichever came first.
            held.Until ??= at;
        }
    }

    private sealed class Held(Process by)
    {
        public Process By => by;

        public long? Since { get; set; }

        public long? Until { get; set; }
    }
}
