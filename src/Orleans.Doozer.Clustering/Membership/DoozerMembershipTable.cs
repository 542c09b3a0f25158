using System.ComponentModel;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Stores Orleans' membership table in the register. Reads are linearizable. A failed read throws an exception and never returns
/// an empty table.
/// </summary>
/// <param name="register">The started register node.</param>
/// <param name="self">The silo that this table serves, or null for a reader.</param>
/// <param name="options">The timeouts for detecting killed silos, or null for the defaults.</param>
/// <param name="logger">The logger, or null for none.</param>
/// <param name="time">The clock, or null for the system clock.</param>
/// <param name="leaving">Canceled when the silo begins to stop.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DoozerMembershipTable(
    RegisterNode register, SiloIdentity? self = null, DoozerTableOptions? options = null,
    ILogger<DoozerMembershipTable>? logger = null, TimeProvider? time = null, CancellationToken leaving = default)
    : IMembershipTable, IDisposable
{
    // Orleans would retry the shutdown status for minutes, but the last nodes of a stopping cluster have no majority to record
    // it.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);
    private readonly DoozerTableOptions _options = options ?? new DoozerTableOptions();
    private readonly ILogger _logger = logger ?? NullLogger<DoozerMembershipTable>.Instance;
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly CancellationTokenSource _stopping = new();
    private readonly JoinGate _joinGate = new(register, self);
    private readonly VoteGate _voteGate = new(register, options ?? new DoozerTableOptions(), time ?? TimeProvider.System);
    private bool _isInOutage;
    private volatile RegisterState? _lastRead;
    private TimeSpan _joinWaitLeft = TimeSpan.FromSeconds(1);

    // A stopping silo writes three statuses, each after a read. Once one call finds no majority, the rest fail without waiting.
    private volatile bool _hasLostQuorum;

    /// <summary>Gets the function that makes Orleans read this table immediately.</summary>
    internal Func<CancellationToken, Task> RefreshMembership { get; init; } = _ => Task.CompletedTask;

    /// <summary>
    /// Waits until the register has a majority, because an exception here would stop the silo. Then marks this silo's
    /// predecessors as dead.
    /// </summary>
    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken)
    {
        // Host shutdown also cancels the wait, so that an operator can stop a silo that waits for its peers.
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, leaving, _stopping.Token);
        while (true)
        {
            try
            {
                if (tryInitTableVersion && self is not null)
                {
                    var deadSilos = new DeadSiloDetector(register, self, _options, _time, _logger);
                    await deadSilos.MarkStaleRowsDeadAsync(linked.Token);
                    _ = deadSilos.WatchWhileJoiningAsync(_stopping.Token);
                }
                else
                {
                    await register.ReadAsync(linked.Token);
                }

                return;
            }
            catch (RegisterUnavailableException exception)
            {
                // Each attempt takes the operation timeout, so this logs a line every few seconds.
                _logger.WaitingForTable(exception.Message);
            }
        }
    }

    /// <summary>Removes the rows of this cluster. The register holds no rows of other clusters.</summary>
    public async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken)
    {
        if (clusterId == register.ClusterName)
        {
            await register.UpdateAsync(MembershipRows.Clear, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken)
    {
        var alive = await register.ReadAliveAsync(cancellationToken);
        await register.UpdateAsync(state => MembershipRows.Cleanup(state, alive, beforeDate), cancellationToken);
    }

    /// <inheritdoc/>
    public Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken) =>
        ReadAsync(key, cancellationToken);

    /// <inheritdoc/>
    public Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken) => ReadAsync(null, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken)
    {
        if (entry.Status == SiloStatus.Joining && entry.SiloAddress.Equals(self?.Address))
        {
            return await _joinGate.InsertAsync(entry, tableVersion, cancellationToken);
        }

        var (_, inserted) = await register.UpdateAsync(
            state => MembershipRows.Insert(state, entry, tableVersion, self?.Name), cancellationToken);
        return inserted;
    }

    /// <inheritdoc/>
    public async Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken)
    {
        var isVote = self is not null && !entry.SiloAddress.Equals(self.Address) && VoteGate.IsVote(entry);
        if (isVote && !await _voteGate.AdmitsAsync(entry.SiloAddress, cancellationToken))
        {
            _logger.VoteDiscarded(entry.SiloAddress);
            return false;
        }

        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var isShutdown = IsOwnShutdown(entry);
        try
        {
            // Silos that stop together change the table concurrently. After a conflict Orleans waits for seconds, and by then the
            // majority is gone, so a silo's own shutdown status skips the version check.
            var updating = register.UpdateAsync(
                state => isShutdown
                    ? MembershipRows.Leave(state, entry)
                    : MembershipRows.Update(state, entry, etag, tableVersion),
                call.Token);
            await CancelOnShutdownAsync(updating, call);
            var (_, updated) = await updating;
            return updated || isShutdown;
        }
        catch (Exception exception) when (isShutdown && IsUnavailable(exception, cancellationToken))
        {
            // Reporting success is safe: this silo exits either way, and its peers treat an unrecorded shutdown as a crash.
            _hasLostQuorum = true;
            _logger.StatusNotWritten(entry.Status.ToString(), exception.Message);
            return true;
        }
        catch (RegisterUnavailableException exception)
        {
            OnOutage(exception);
            throw;
        }
    }

    /// <summary>Records a heartbeat. For the table's own silo, a missing majority is logged instead of thrown.</summary>
    public async Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken)
    {
        try
        {
            await register.NoteAliveAsync(entry.SiloAddress.ToParsableString(), entry.IAmAliveTime.Ticks, cancellationToken);
        }
        catch (RegisterUnavailableException exception) when (entry.SiloAddress.Equals(self?.Address))
        {
            // Orleans would back off for up to a minute, so this silo would look silent long after the majority has returned.
            OnOutage(exception);
            return;
        }

        if (Interlocked.Exchange(ref _isInOutage, false))
        {
            _logger.MajorityRegained();
            _ = RefreshAfterOutageAsync();
        }

        await _voteGate.ObserveAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    // The overloads without a cancellation token are obsolete but abstract in Orleans 10.4.2, and its membership manager still
    // calls some of them.
#pragma warning disable CS0618
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);
    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) =>
        DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);
    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);
    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key, CancellationToken.None);
    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync(CancellationToken.None);
    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, CancellationToken.None);
    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);
    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, CancellationToken.None);
#pragma warning restore CS0618

    private async Task<MembershipTableData> ReadAsync(SiloAddress? only, CancellationToken cancellationToken)
    {
        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var alive = register.ReadAliveAsync(call.Token);
            var reading = ReadInTurnAsync(call.Token);
            await CancelOnShutdownAsync(Task.WhenAll(reading, alive), call);
            var state = await reading;
            _lastRead = state;
            return MembershipRows.ToTable(state, await alive, only);
        }
        catch (Exception exception) when (
            _lastRead is not null && leaving.IsCancellationRequested && IsUnavailable(exception, cancellationToken))
        {
            // Only a stopping silo gets a stale table, because it must read before it writes its shutdown status. An update that
            // is based on this table is still checked by version.
            _hasLostQuorum = true;
            return MembershipRows.ToTable(_lastRead, new Dictionary<string, long>(), only);
        }
        catch (RegisterUnavailableException exception)
        {
            OnOutage(exception);
            throw;
        }
    }

    private void OnOutage(RegisterUnavailableException exception)
    {
        _voteGate.OnOutage();
        var wasInOutage = Interlocked.Exchange(ref _isInOutage, true);
        if (!wasInOutage && !leaving.IsCancellationRequested)
        {
            _logger.MajorityLost(exception.Message);
        }
    }

    // Orleans also backs off its reads, and sends no gossip to a silo with an old heartbeat. For up to a minute, this silo would
    // not learn that its peers have restarted, or that it was declared dead. A failed read is another outage, and is thus repeated.
    private async Task RefreshAfterOutageAsync()
    {
        try
        {
            await RefreshMembership(_stopping.Token);
        }
        catch (Exception exception)
        {
            _logger.RefreshFailed(exception);
        }
    }

    // Orleans reads the table before each change, and waits for seconds after a conflict. Delaying the read lets silos that start
    // together join one at a time. A silo that died while joining delays them by one second. The wait must not be in the insert,
    // whose version would become outdated; see JoinGate.
    private async Task<RegisterState> ReadInTurnAsync(CancellationToken cancellationToken)
    {
        var state = await _joinGate.ReadAsync(cancellationToken);
        while (self is not null && _joinWaitLeft > TimeSpan.Zero && MembershipRows.MustYieldToJoiningSilo(state, self.Address))
        {
            _joinWaitLeft -= PollInterval;
            await Task.Delay(PollInterval, _time, cancellationToken);
            state = await _joinGate.ReadAsync(cancellationToken);
        }

        return state;
    }

    // This also shortens a call that is in flight when the silo begins to stop. Without a majority it would otherwise delay the
    // shutdown for its whole timeout. A call that is only slow continues, because an unrecorded shutdown looks like a crash.
    private async Task CancelOnShutdownAsync(Task pending, CancellationTokenSource call)
    {
        await pending.WaitAsync(leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (var mayWait = !_hasLostQuorum; mayWait && !pending.IsCompleted; mayWait = register.ReachesMajority)
        {
            await pending.WaitAsync(ShutdownTimeout, _time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await call.CancelAsync();
    }

    private bool IsOwnShutdown(MembershipEntry entry) => self is not null && leaving.IsCancellationRequested
        && entry.SiloAddress.Equals(self.Address)
        && entry.Status is SiloStatus.ShuttingDown or SiloStatus.Stopping or SiloStatus.Dead;

    private static bool IsUnavailable(Exception exception, CancellationToken cancellationToken) =>
        exception is RegisterUnavailableException
        || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested);
}

/// <summary>The silo that a table serves.</summary>
/// <param name="Name">The silo name, which is the node id.</param>
/// <param name="Address">The silo address, including the current generation.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SiloIdentity(string Name, SiloAddress Address);

/// <summary>Configures how the membership table detects silos that were killed.</summary>
public sealed class DoozerTableOptions
{
    /// <summary>
    /// Gets or sets how long a silo must have sent no heartbeat before a starting silo that cannot connect to it marks it as
    /// dead. After an outage of the register, a vote against a silo needs the same silence or a refused connection.
    /// </summary>
    public TimeSpan SilentAfter { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets or sets the timeout for connecting to a silo that sends no heartbeats.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets or sets the maximum time that a starting silo spends checking such silos.</summary>
    public TimeSpan WatchFor { get; set; } = TimeSpan.FromMinutes(1);
}
