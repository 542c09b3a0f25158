using System.Collections.Concurrent;
using System.Net;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>A membership table that a pass may only read.</summary>
internal sealed class MemoryMembership : IMembershipTable
{
    private bool _isInitialized;

    public List<MembershipEntry> Rows { get; } = [];

    public Action? BeforeRead { get; set; }

    public MembershipEntry Add(SiloStatus status, TimeSpan age = default, int port = 11_111)
    {
        var row = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, port, Rows.Count + 1),
            HostName = "db1",
            Status = status,
            StartTime = DateTime.UtcNow.AddDays(-30),
            IAmAliveTime = DateTime.UtcNow - age,
        };
        Rows.Add(row);
        return row;
    }

    public Task InitializeMembershipTable(bool tryInitTableVersion)
    {
        _isInitialized = !tryInitTableVersion;
        return Task.CompletedTask;
    }

    public Task<MembershipTableData> ReadAll()
    {
        Assert.True(_isInitialized, "the table must be opened, and must not be created");
        BeforeRead?.Invoke();
        return Task.FromResult(new MembershipTableData(Rows.ConvertAll(row => Tuple.Create(row, "")), new(1, "")));
    }

    public Task<MembershipTableData> ReadRow(SiloAddress key) => throw new NotSupportedException();

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => throw new NotSupportedException();

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        throw new NotSupportedException();

    public Task UpdateIAmAlive(MembershipEntry entry) => throw new NotSupportedException();

    public Task DeleteMembershipTableEntries(string clusterId) => throw new NotSupportedException();

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => throw new NotSupportedException();
}

/// <summary>A reminder table for the reminders of one grain.</summary>
internal sealed class MemoryReminders : IReminderTable
{
    public static readonly DateTime Start = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    public static readonly TimeSpan Period = TimeSpan.FromHours(1);

    private bool _isStarted;

    public ConcurrentDictionary<string, ReminderEntry> Rows { get; } = [];

    /// <summary>Gets or sets the reminder that the list of all omits.</summary>
    public string? Unlisted { get; set; }

    public string? Undeletable { get; set; }

    public Action<CancellationToken>? BeforeStart { get; set; }

    /// <summary>Gets or sets an action that may change or reject a reminder before it is stored.</summary>
    public Action<ReminderEntry>? BeforeWrite { get; set; }

    public void Put(string name, DateTime? start = null, TimeSpan? period = null) => Rows[name] = new()
    {
        GrainId = GrainId.Parse("listener/1"),
        ReminderName = name,
        StartAt = start ?? Start,
        Period = period ?? Period,
    };

    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        BeforeStart?.Invoke(cancellationToken);
        _isStarted = true;
        return Task.CompletedTask;
    }

    public Task<ReminderTableData> ReadRows(uint begin, uint end)
    {
        Assert.True(_isStarted, "the table must be started");
        return Task.FromResult(new ReminderTableData(Rows.Values.Where(row => row.ReminderName != Unlisted)));
    }

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        Task.FromResult(Rows.GetValueOrDefault(reminderName));

    public Task<string?> UpsertRow(ReminderEntry entry)
    {
        BeforeWrite?.Invoke(entry);
        Rows[entry.ReminderName] = entry;
        return Task.FromResult<string?>("");
    }

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        Task.FromResult(reminderName != Undeletable && Rows.TryRemove(reminderName, out _));

    public Task<ReminderTableData> ReadRows(GrainId grainId) => throw new NotSupportedException();

    public Task TestOnlyClearTable() => throw new NotSupportedException();
}
