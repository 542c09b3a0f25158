namespace Orleans.Doozer.Security;

/// <summary>
/// Tracks authenticated connections, and closes them when their secret or CA is no longer trusted. While there are any, the
/// credential files are polled, because a change would otherwise go unnoticed until the next handshake.
/// </summary>
internal sealed class Guests(TimeProvider time, TimeSpan interval, Action look, Func<Credentials> current)
{
    private readonly Lock _gate = new();
    private readonly HashSet<Guest> _present = [];
    private ITimer? _timer;

    /// <summary>Registers an authenticated connection.</summary>
    /// <param name="belongs">Returns whether the given credentials still accept the peer.</param>
    /// <param name="end">Closes the connection. It is called at most once, and not after the registration is disposed.</param>
    public Guest Add(Func<Credentials, bool> belongs, Action end)
    {
        var guest = new Guest(this, belongs, end);
        lock (_gate)
        {
            _timer ??= time.CreateTimer(_ => look(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            if (_present.Count == 0)
            {
                _timer.Change(interval, interval);
            }

            _present.Add(guest);
        }

        // The credentials may have changed during the handshake.
        if (!belongs(current()) && Remove(guest))
        {
            end();
        }

        return guest;
    }

    /// <summary>Closes the connections that the changed credentials no longer accept.</summary>
    public void Judge(Credentials changed)
    {
        Guest[] present;
        lock (_gate)
        {
            present = [.. _present];
        }

        foreach (var guest in present.Where(guest => !guest.Belongs(changed) && Remove(guest)))
        {
            guest.End();
        }
    }

    private bool Remove(Guest guest)
    {
        lock (_gate)
        {
            var was = _present.Remove(guest);
            if (was && _present.Count == 0)
            {
                _timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }

            return was;
        }
    }

    public sealed class Guest(Guests guests, Func<Credentials, bool> belongs, Action end) : IDisposable
    {
        public bool Belongs(Credentials changed) => belongs(changed);

        public void End() => end();

        public void Dispose() => guests.Remove(this);
    }
}
