using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>One in-memory node shared by the tests of a class. Each application uses unique names.</summary>
public sealed class SingleNode : IAsyncLifetime
{
    private int _names;

    public DoozerTestCluster Cluster { get; private set; } = null!;

    public IDoozer Client => Cluster.Client;

    /// <summary>A name that no other test uses.</summary>
    public string NewName() => $"test-{Interlocked.Increment(ref _names)}";

    public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(nodes: 1);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    internal DoozerReminderTable Reminders(string service) => Reminders(Client, service);

    internal static DoozerReminderTable Reminders(IDoozer client, string service, ILogger<DoozerReminderTable>? logger = null) =>
        new(client, new(service), TimeProvider.System, logger ?? NullLogger<DoozerReminderTable>.Instance);
}
