namespace Orleans.Doozer.Migration;

/// <summary>Doozer's reminders in place of the application's. Grains can read and change only those of a finished copy.</summary>
/// <remarks>The reads of a range are not gated, because the silo's start waits for them.</remarks>
internal sealed class MovedReminders(IReminderTable doozer, CopyGate gate) : IReminderTable, IAsyncDisposable
{
    public Task StartAsync(CancellationToken cancellationToken) => doozer.StartAsync(cancellationToken);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => doozer.ReadRows(begin, end);

    public Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) =>
        doozer.ReadRows(begin, end, cancellationToken);

    public async Task<ReminderTableData> ReadRows(GrainId grainId)
    {
        await gate.PassAsync();
        return await doozer.ReadRows(grainId);
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName)
    {
        await gate.PassAsync();
        return await doozer.ReadRow(grainId, reminderName);
    }

    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        await gate.PassAsync();
        return await doozer.UpsertRow(entry);
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag)
    {
        await gate.PassAsync();
        return await doozer.RemoveRow(grainId, reminderName, eTag);
    }

    public Task TestOnlyClearTable() => doozer.TestOnlyClearTable();

    public Task StopAsync(CancellationToken cancellationToken) => doozer.StopAsync(cancellationToken);

    public ValueTask DisposeAsync() => ((IAsyncDisposable)doozer).DisposeAsync();
}
