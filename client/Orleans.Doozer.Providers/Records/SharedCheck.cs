namespace Orleans.Doozer;

/// <summary>Runs a check once for all concurrent callers, and again for later ones until it has passed.</summary>
internal sealed class SharedCheck
{
    private readonly Lock _lock = new();
    private volatile Task? _run;

    public bool HasPassed => _run is { IsCompletedSuccessfully: true };

    public Task RunAsync(Func<Task> check)
    {
        lock (_lock)
        {
            if (_run is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            {
                // The check serves several grains, so it has neither the scheduler nor the request context of the first.
                _run = BackgroundWork.StartAsync(check);
                _run.Abandon();
            }

            return _run;
        }
    }
}
