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

    /// <summary>Deletes the expiring files below a directory, without advancing the clock that other tests share.</summary>
    public async Task ExpireFilesAsync(string directory)
    {
        var view = await Cluster.Nodes[0].Store.ReadAsync(DoozerRead.Linearizable, CancellationToken.None);
        foreach (var file in view.Walk(Glob.Parse($"{directory}/**")).Where(file => Expiry.Contains(view.LeaseOf(file.Path))))
        {
            await Client.DeleteAsync(file.Path, file.Revision);
        }
    }

    public async Task InitializeAsync() => Cluster = await TestCluster.OneNode.Value;

    public Task DisposeAsync() => Task.CompletedTask;

    internal DoozerReminderTable Reminders(string service) => Reminders(Client, service);

    internal static DoozerReminderTable Reminders(IDoozer client, string service, ILogger<DoozerReminderTable>? logger = null) =>
        new(client, new(service), TimeProvider.System, logger ?? NullLogger<DoozerReminderTable>.Instance);
}
