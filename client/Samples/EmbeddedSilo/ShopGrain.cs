using Orleans.Doozer;

namespace Orders;

[GenerateSerializer]
public sealed class ShopState
{
    [Id(0)]
    public long Orders { get; set; }
}

/// <summary>Counts a shop's orders, and reports the total to <c>/orders/SHOP</c> shortly afterward.</summary>
public sealed class ShopGrain(GrainDoozer doozer) : Grain<ShopState>, IShopGrain, IRemindable
{
    private bool _isReportScheduled;

    public async Task<long> OrderAsync()
    {
        // The reminder is stored first, so that a crash leaves no order unreported.
        if (!_isReportScheduled)
        {
            await this.RegisterOrUpdateReminder("report", dueTime: TimeSpan.FromSeconds(1), period: TimeSpan.FromMinutes(1));
            _isReportScheduled = true;
        }

        try
        {
            State.Orders++;
            await WriteStateAsync();
            return State.Orders;
        }
        catch
        {
            // A failed write may have been applied. The next activation reads the stored state.
            DeactivateOnIdle();
            throw;
        }
    }

    public Task<long> CountAsync() => Task.FromResult(State.Orders);

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        // An auditor holds this lock to keep all reports unchanged. The reminder then tries again at its next tick.
        await using var held = await doozer.TryAcquireLockAsync("reports", TimeSpan.FromSeconds(2));
        if (held is null)
        {
            return;
        }

        // The transaction fails if the lock was lost.
        var path = $"/orders/{DoozerPath.Escape(this.GetPrimaryKeyString())}";
        var report = await held.Transaction().Set(path, $"{State.Orders}").CommitAsync();
        if (report.Succeeded && await this.GetReminder(reminderName) is { } reminder)
        {
            _isReportScheduled = false;
            await this.UnregisterReminder(reminder);
        }
    }
}
