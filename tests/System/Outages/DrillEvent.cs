using System.Diagnostics;
using System.Text.Json.Serialization;

namespace Orleans.Doozer.SystemTests.Outages;

[JsonConverter(typeof(JsonStringEnumConverter))]
internal enum DrillEventKind
{
    Started,
    WriteBegan,
    Write,
    Read,
    CallFailed,
    Change,
    WatchFailed,
    LockAcquired,
    LockLost,

    // These are the results of grain calls and reminders.
    Transfer,
    Balances,
    Increment,
    Holding,
    ReminderSet,
    ReminderFired,

    /// <summary>A step without a call. A gap between two ticks shows that the machine was too busy to run the process.</summary>
    Tick,
}

/// <summary>An observation of a <see cref="DrillApplication"/>. Its timestamps are from the machine-wide clock.</summary>
internal sealed record DrillEvent(DrillEventKind Kind, string Path = "", string? Value = null, long Began = 0)
{
    public long Time { get; init; } = Stopwatch.GetTimestamp();

    /// <summary>Gets the numbers that a grain call returned.</summary>
    public long[] Numbers { get; init; } = [];
}
