namespace Orleans.Doozer.Security;

/// <summary>
/// Tracks authenticated connections, and closes them when their secret or CA is no longer trusted. While there are any, the
/// credential files are polled, because a change would otherwise go unnoticed until the next handshake.
/// </summary>
internal sealed class AcceptedConnections(TimeProvider time, TimeSpan interval, Action reload, Func<Credentials> current)
{
    private readonly Lock _gate = new();
    private readonly HashSet<Registration> _registrations = [];
    private ITimer? _timer;

    /// <summary>Registers an authenticated connection.</summary>
    /// <param name="isTrusted">Returns whether the given credentials still accept the peer.</param>
    /// <param name="close">Closes the connection. It is called at most once, and not after the registration is disposed.</param>
    public Registration Add(Func<Credentials, bool> isTrusted, Action close)
    {
        var registration = new Registration(this, isTrusted, close);
        lock (_gate)
        {
            _timer ??= time.CreateTimer(_ => reload(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            if (_registrations.Count == 0)
            {
                _timer.Change(interval, interval);
            }

            _registrations.Add(registration);
        }

        // The credentials may have changed during the handshake.
        if (!isTrusted(current()) && Remove(registration))
        {
            close();
        }

        return registration;
    }

    /// <summary>Closes the connections that the changed credentials no longer accept.</summary>
    public void CloseUntrusted(Credentials changed)
    {
        Registration[] registrations;
        lock (_gate)
        {
            registrations = [.. _registrations];
        }

        foreach (var registration in registrations.Where(registration => !registration.IsTrusted(changed) && Remove(registration)))
        {
            registration.Close();
        }
    }

    private bool Remove(Registration registration)
    {
        lock (_gate)
        {
            var removed = _registrations.Remove(registration);
            if (removed && _registrations.Count == 0)
            {
                _timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }

            return removed;
        }
    }

    public sealed class Registration(AcceptedConnections owner, Func<Credentials, bool> isTrusted, Action close) : IDisposable
    {
        public bool IsTrusted(Credentials changed) => isTrusted(changed);

        public void Close() => close();

        public void Dispose() => owner.Remove(this);
    }
}
