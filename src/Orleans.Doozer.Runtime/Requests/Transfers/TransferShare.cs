namespace Orleans.Doozer.Runtime.Transfers;

/// <summary>
/// Limits the memory of large messages. When it is full, clients wait, and the access token that holds the least goes first. A
/// client that holds memory without progress while others wait is disconnected. It is thread-safe.
/// </summary>
internal sealed class TransferShare(long limit, TimeProvider time)
{
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Owner> _owners = new(StringComparer.Ordinal);
    private readonly Dictionary<ReadOnlyMemory<byte>, (Owner Payer, int Users)> _values = [];
    private readonly HashSet<Reservation> _reservations = [];
    private readonly HashSet<Owner> _waiting = [];
    private long _used;
    private long _turn;
    private bool _isCheckingStalls;

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    public TimeProvider Time => time;

    public IDisposable? TryReserve(TransferClient client, TransferSize size, bool force)
    {
        lock (_lock)
        {
            var owner = OwnerOf(client);
            var bytes = size.OwnBytes + size.Values.Where(value => !_values.ContainsKey(value)).Sum(value => (long)value.Length);
            var isAdmitted = force
                || bytes <= TransferBudget.SmallBytes
                || FairShare.IsGuaranteed(owner.Used + bytes, _used + bytes, limit)
                || (owner.Waiters.Count == 0 && MayHold(owner, bytes) && Fits(bytes) && FindNext() is null);
            return isAdmitted ? Grant(client, owner, size) : null;
        }
    }

    public async Task<IDisposable> ReserveAsync(TransferClient client, long bytes, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> entry;
        lock (_lock)
        {
            if (TryReserve(client, new(bytes), force: false) is { } reservation)
            {
                return reservation;
            }

            var owner = OwnerOf(client);
            entry = owner.Waiters.AddLast(new Waiter(client, owner, bytes));
            _waiting.Add(owner);
            AdmitWaiters();
            if (!_isCheckingStalls)
            {
                _isCheckingStalls = true;
                _ = EmptyContext.Run(DisconnectStalledAsync);
            }
        }

        using var canceled = cancellationToken.Register(() => Cancel(entry, cancellationToken));
        return await entry.Value.Granted.Task.ConfigureAwait(false);
    }

    private Owner OwnerOf(TransferClient client)
    {
        var name = client.Token ?? "";
        if (!_owners.TryGetValue(name, out var owner))
        {
            owner = new() { IsToken = client.Token is not null };
            _owners.Add(name, owner);
        }

        return owner;
    }

    // A nearly empty share admits any size. Small reservations do not queue, so it may never be entirely empty.
    private bool Fits(long bytes) => _used + bytes <= limit || _used <= limit / 4;

    // Slow readers of one token must leave room for the others.
    private bool MayHold(Owner owner, long bytes) => !owner.IsToken || owner.Used + bytes <= limit / 2 || owner.Used <= limit / 8;

    private Owner? FindNext() => _waiting
        .Where(owner => MayHold(owner, owner.Waiters.First!.Value.Bytes))
        .MinBy(static owner => (owner.Used, owner.LastTurn));

    private void AdmitWaiters()
    {
        while (_waiting.Count > 0 && FindNext()?.Waiters.First is { } entry && Fits(entry.Value.Bytes))
        {
            var waiter = entry.Value;
            Dequeue(entry);
            waiter.Owner.LastTurn = ++_turn;
            waiter.Granted.SetResult(Grant(waiter.Client, waiter.Owner, new(waiter.Bytes)));
        }
    }

    private void Dequeue(LinkedListNode<Waiter> entry)
    {
        var owner = entry.Value.Owner;
        owner.Waiters.Remove(entry);
        if (owner.Waiters.Count == 0)
        {
            _waiting.Remove(owner);
        }
    }

    private void Cancel(LinkedListNode<Waiter> entry, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (entry.Value.Granted.TrySetCanceled(cancellationToken))
            {
                Dequeue(entry);
                AdmitWaiters();
            }
        }
    }

    private Reservation Grant(TransferClient client, Owner owner, TransferSize size)
    {
        Charge(owner, size.OwnBytes);
        foreach (var value in size.Values)
        {
            var (payer, users) = _values.GetValueOrDefault(value, (owner, 0));
            _values[value] = (payer, users + 1);
            if (users == 0)
            {
                Charge(payer, value.Length);
            }
        }

        var reservation = new Reservation(this, client, owner, size);
        _reservations.Add(reservation);
        return reservation;
    }

    private void Release(Reservation reservation, Owner owner, TransferSize size)
    {
        lock (_lock)
        {
            if (!_reservations.Remove(reservation))
            {
                return;
            }

            Charge(owner, -size.OwnBytes);
            foreach (var value in size.Values)
            {
                var (payer, users) = _values[value];
                _values[value] = (payer, users - 1);
                if (users == 1)
                {
                    _values.Remove(value);
                    Charge(payer, -value.Length);
                }
            }

            AdmitWaiters();
        }
    }

    private void Charge(Owner owner, long bytes)
    {
        owner.Used += bytes;
        _used += bytes;
    }

    private async Task DisconnectStalledAsync()
    {
        while (true)
        {
            await Task.Delay(StallCheckInterval, time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            HashSet<TransferClient> stalled;
            lock (_lock)
            {
                if (_waiting.Count == 0)
                {
                    _isCheckingStalls = false;
                    return;
                }

                stalled = [.. _reservations.Where(static held => held.IsStalled).Select(static held => held.Client)];
            }

            foreach (var client in stalled)
            {
                client.Disconnect($"its transfer stalled for {StallTimeout.TotalSeconds} s while others waited for memory");
            }
        }
    }

    private sealed class Owner
    {
        public bool IsToken { get; init; }

        public long Used { get; set; }

        public long LastTurn { get; set; }

        public LinkedList<Waiter> Waiters { get; } = [];
    }

    private sealed record Waiter(TransferClient Client, Owner Owner, long Bytes)
    {
        public TaskCompletionSource<IDisposable> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Reservation(TransferShare share, TransferClient client, Owner owner, TransferSize size) : IDisposable
    {
        private readonly long _grantedAt = share.Time.GetTimestamp();

        public TransferClient Client => client;

        public bool IsStalled =>
            !client.HasPendingWrites && share.Time.GetElapsedTime(Math.Max(_grantedAt, client.ProgressAt)) >= StallTimeout;

        public void Dispose() => share.Release(this, owner, size);
    }
}
