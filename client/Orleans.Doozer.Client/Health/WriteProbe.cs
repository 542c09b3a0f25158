namespace Orleans.Doozer;

/// <summary>
/// Tests whether the cluster would accept some writes, without changing anything. Work that writes rarely, such as a nightly job,
/// would otherwise look healthy until it is due.
/// </summary>
/// <remarks>
/// A node checks permissions and quotas before it evaluates conditions, so the probe is a transaction whose conditions contradict
/// each other.
/// </remarks>
internal sealed class WriteProbe(IDoozer doozer, IReadOnlyList<DoozerWrite> writes, TimeProvider time)
{
    private const int Conditions = 2;

    // Each probe takes a slot of the log, so frequent health checks share one.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    // This stands for the values that the work writes, and for its lease.
    private static readonly byte[] Padding = new byte[1024];

    private readonly CachedQuery<string?> _last = new(MaxAge, time);

    /// <summary>Returns the cluster's reason for rejecting the writes, or null if it would accept them.</summary>
    public Task<string?> FindProblemAsync(CancellationToken cancellationToken) =>
        _last.GetAsync(this, ProbeAsync).WaitAsync(cancellationToken);

    private async Task<string?> ProbeAsync()
    {
        try
        {
            foreach (var chunk in writes.Chunk(DoozerTransaction.MaxParts - Conditions))
            {
                var path = chunk[0].Path;
                chunk[0] = chunk[0] with { Value = Padding };
                DoozerCompare[] never = [new(path, CompareKind.Exists), new(path, CompareKind.At, Revision.Missing)];
                await doozer.CommitAsync(new(never, chunk, [])).ConfigureAwait(false);
            }

            return null;
        }
        catch (DoozerException exception)
        {
            return exception.Message;
        }
    }
}
