using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>One in-memory node shared by the tests of the providers. Each application uses unique names.</summary>
public sealed class SingleNode : IAsyncLifetime
{
    private static int _fixtures;
    private readonly int _fixture = Interlocked.Increment(ref _fixtures);
    private int _names;

    public DoozerTestCluster Cluster { get; private set; } = null!;

    public IDoozer Client => Cluster.Client;

    /// <summary>A name that no other test uses.</summary>
    public string NewName() => $"test-{_fixture}-{Interlocked.Increment(ref _names)}";

    public async Task InitializeAsync() => Cluster = await TestCluster.OneNode.Value;

    public Task DisposeAsync() => Task.CompletedTask;

    internal DoozerReminderTable Reminders(string service) => Reminders(Client, service);

    internal static DoozerReminderTable Reminders(IDoozer client, string service, ILogger<DoozerReminderTable>? logger = null) =>
        new(client, new(service), TimeProvider.System, logger ?? NullLogger<DoozerReminderTable>.Instance);
}
