using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer.Clustering;

/// <summary>Lets a silo insert its own Joining row without a version check, whenever Orleans cannot notice.</summary>
/// <remarks>
/// Silos that start together change the table concurrently, and Orleans retries a conflict only after seconds. The row affects no
/// other row, and the silo reads the table again before it becomes active. However, Orleans assumes that the row exists from the
/// version that it asked for, and takes a later table without the row as proof of its own death. Its periodic refresh can read
/// such a table, so reads and the insert take turns until the row exists.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A read may outlive the table; the semaphore holds only memory.")]
internal sealed class JoinGate(RegisterNode register, SiloIdentity? self)
{
    private readonly SemaphoreSlim _turn = new(1);
    private volatile bool _isOpen = self is null;
    private int _lastReadVersion;

    /// <summary>Reads the register on behalf of Orleans.</summary>
    public async Task<RegisterState> ReadAsync(CancellationToken cancellationToken)
    {
        if (_isOpen)
        {
            return await register.ReadAsync(cancellationToken);
        }

        await _turn.WaitAsync(cancellationToken);
        try
        {
            var state = await register.ReadAsync(cancellationToken);
            _lastReadVersion = state.TableVersion;
            _isOpen |= state.Rows.ContainsKey(self!.Address.ToParsableString());
            return state;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Inserts the silo's own Joining row.</summary>
    /// <returns>False on a conflict.</returns>
    public async Task<bool> InsertAsync(MembershipEntry entry, TableVersion next, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var required = _lastReadVersion >= next.Version ? next : null;
            var (_, inserted) = await register.UpdateAsync(
                state => MembershipRows.Insert(state, entry, required, self?.Name), cancellationToken);
            _isOpen |= inserted;
            return inserted;
        }
        finally
        {
            _turn.Release();
        }
    }
}
