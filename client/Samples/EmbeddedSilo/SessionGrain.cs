using Orleans.Streams;

namespace Orders;

[GenerateSerializer, Alias("session")]
public sealed record Session([property: Id(0)] string Customer, [property: Id(1)] int Uses);

[GenerateSerializer, Alias("session-expired")]
public sealed record SessionExpired([property: Id(0)] int Uses);

public interface ISessionGrain : IGrainWithGuidKey
{
    Task StartAsync(string customer);

    /// <summary>Extends the session and returns its customer, or returns null if it has ended.</summary>
    Task<string?> UseAsync();

    Task EndAsync();
}

/// <summary>A session that expires 20 minutes after its last use.</summary>
[ImplicitStreamSubscription("sessions")]
public sealed class SessionGrain([PersistentState("session")] IPersistentState<Session> session) : Grain, ISessionGrain
{
    private IAsyncStream<SessionExpired> Timeouts =>
        this.GetStreamProvider("events").GetStream<SessionExpired>("sessions", this.GetPrimaryKey());

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        Timeouts.SubscribeAsync((expired, _) => ExpireAsync(expired));

    public Task StartAsync(string customer) => session.WriteStateAsync(commit =>
    {
        session.State = new(customer, session.State.Uses + 1);
        commit.Schedule("expiry", Timeouts, new SessionExpired(session.State.Uses), TimeSpan.FromMinutes(20));
    });

    public async Task<string?> UseAsync()
    {
        if (!session.RecordExists)
        {
            return null;
        }

        await StartAsync(session.State.Customer);
        return session.State.Customer;
    }

    // Clearing the state cancels its timeouts.
    public Task EndAsync() => session.ClearStateAsync();

    // A timeout that was already due can arrive after its replacement.
    private Task ExpireAsync(SessionExpired expired) => expired.Uses == session.State.Uses ? EndAsync() : Task.CompletedTask;
}
