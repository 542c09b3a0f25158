using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The reads that a view needs. A simulation answers them from a state machine.</summary>
internal interface IViewStore
{
    /// <summary>Reads the revision and the cluster's ID linearizably.</summary>
    Task<ReadStatus> ReadStatusAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="HistoryReader.ReadAsync"/>
    Task<ChangePage> ReadChangesAsync(string glob, Revision from, string? cluster, CancellationToken cancellationToken);

    Task<DoozerPage> ReadPageAsync(string glob, string? after, Revision revision, CancellationToken cancellationToken);

    Task<DoozerEntry?> GetAsync(string path, Revision revision, CancellationToken cancellationToken);
}

/// <summary>Reads for a view through the client of its storage.</summary>
internal sealed class ClientViewStore(DoozerClient client, IGatedStorage? gate) : IViewStore
{
    private const int PageFiles = 1000;

    public async Task<ReadStatus> ReadStatusAsync(CancellationToken cancellationToken)
    {
        // A view of an unfinished copy would answer without some of the states.
        if (gate is not null)
        {
            await gate.PassGateAsync(cancellationToken).ConfigureAwait(false);
        }

        return await client.ReadStatusAsync(DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false);
    }

    public Task<ChangePage> ReadChangesAsync(string glob, Revision from, string? cluster, CancellationToken cancellationToken) =>
        client.History.ReadAsync(glob, from, cluster, cancellationToken);

    public Task<DoozerPage> ReadPageAsync(string glob, string? after, Revision revision, CancellationToken cancellationToken) =>
        client.ReadPageAsync(glob, after, PageFiles, DoozerRead.At(revision), cancellationToken);

    public Task<DoozerEntry?> GetAsync(string path, Revision revision, CancellationToken cancellationToken) =>
        client.GetAsync(path, DoozerRead.At(revision), cancellationToken);
}
