using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer.SystemTests.Drills;

[JsonConverter(typeof(JsonStringEnumConverter))]
internal enum DrillEventKind
{
    WriteBegan,
    Write,

    /// <summary>The store rejected a write through a lock, because the lock was lost.</summary>
    WriteFenced,
    Read,
    CallFailed,
    Change,
    WatchFailed,
    LockAcquired,

    /// <summary>A lock's holder waits before its write, until the drill lets it continue.</summary>
    WriteDeferred,

    /// <summary>The process no longer relies on its lock, because it has lost it or is about to release it.</summary>
    LockLost,
    JobBegan,

    /// <summary>A neighbor has completed a load, of which the nodes served some requests.</summary>
    Flooded,

    // These are the events of a WatchLoad.
    WatchBegan,
    Watched,
    WatchEnded,

    // These are the results of grain calls and reminders.
    Transfer,
    Balances,
    Increment,
    Holding,
    ReminderSet,
    ReminderFired,

    // These are the events of a StreamLoad.
    Published,
    Delivered,

    /// <summary>A subscriber has recognized an event that it had applied before.</summary>
    Repeated,

    /// <summary>A silo has read the count and the sum of each shop's orders, bills and bookings.</summary>
    Audited,

    /// <summary>A step without a call. A gap between two ticks shows that the machine was too busy to run the process.</summary>
    Tick,
}

/// <summary>An observation of a <see cref="DrillApplication"/>. Its timestamps are from the machine-wide clock.</summary>
internal sealed record DrillEvent(DrillEventKind Kind, string Path = "", string? Value = null, long Began = 0)
{
    public long Time { get; init; } = Stopwatch.GetTimestamp();

    /// <summary>Gets the numbers that a grain call returned, a fencing token, a revision, or those of a job's run.</summary>
    public long[] Numbers { get; init; } = [];

    /// <summary>Gets the code of a failure that the store reported.</summary>
    public DoozerErrorCode? Error { get; init; }

    public static void Print(DrillEvent happened) => Console.WriteLine(JsonSerializer.Serialize(happened));
}
