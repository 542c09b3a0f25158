using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Orleans.Doozer.SystemTests.Partitions;

namespace Orleans.Doozer.SystemTests.Outages;

/// <summary>Runs a <see cref="DrillApplication"/> in a network namespace, and collects its events across restarts.</summary>
internal sealed class DrillProcess(DrillApplication application, IReadOnlyList<string> wrapper, string root)
{
    private readonly ConcurrentQueue<DrillEvent> _events = new();

    public DoozerdProcess Node { get; } =
        new(application.Address, application.Port, [DrillApplication.Command, JsonSerializer.Serialize(application)])
        {
            Program = Path.ChangeExtension(typeof(DrillApplication).Assembly.Location, null),
            Wrapper = wrapper,
            WorkingDirectory = root,
            LogFile = Path.Combine(root, $"{application.Name}.log"),

            // Without these settings, six processes would keep two cores busy with recompilation.
            Environment = { ["DOTNET_TieredPGO"] = "0", ["DOTNET_TC_CallCountThreshold"] = "FFFF" },
        };

    public DrillRole Role => application.Role;

    /// <summary>Gets the time of the latest launch.</summary>
    public long Launched { get; private set; }

    /// <summary>Gets the start of the current process, whose value is its silo address. It is null during the startup.</summary>
    public DrillEvent? Started => Events(DrillEventKind.Started, Launched).FirstOrDefault();

    public override string ToString() => application.Name;

    public void Start()
    {
        Launched = Stopwatch.GetTimestamp();
        Node.Start();
        Node.Process.OutputDataReceived += (_, line) =>
        {
            // A kill can truncate the last line.
            if (line.Data is ['{', .., '}'] json)
            {
                _events.Enqueue(JsonSerializer.Deserialize<DrillEvent>(json)!);
                File.AppendAllLines(Path.Combine(root, $"{this}.events"), [json]);
            }
        };
    }

    /// <summary>Replaces the order that the process and its successors follow.</summary>
    public void Order(GrainOrder order) => order.Write(root, application.Name);

    public IEnumerable<DrillEvent> Events(DrillEventKind kind, long since = 0) =>
        _events.Where(happened => happened.Kind == kind && happened.Time >= since);

    /// <summary>Determines whether the process holds its lock, and has written, read and watched since the given time.</summary>
    public bool Serves(long since)
    {
        DrillEventKind[] kinds = [DrillEventKind.Write, DrillEventKind.Read, DrillEventKind.Change];
        return Node.IsRunning && kinds.All(kind => Events(kind, Math.Max(since, Launched)).Any())
            && Events(DrillEventKind.LockAcquired, Launched).Count() > Events(DrillEventKind.LockLost, Launched).Count();
    }

    /// <summary>Returns the longest wait for a success in a period, including failed calls and one that is still pending.</summary>
    public TimeSpan LongestWait(DrillEventKind kind, long from, long until)
    {
        var longest = TimeSpan.Zero;
        var waitingSince = TimeSpan.Zero;
        foreach (var time in Events(kind, from).Select(happened => happened.Time).Where(time => time < until).Append(until))
        {
            var elapsed = Stopwatch.GetElapsedTime(from, time);
            if (elapsed - waitingSince > longest)
            {
                longest = elapsed - waitingSince;
            }

            waitingSince = elapsed + DrillApplication.Pause;
        }

        return longest;
    }
}
