using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests;

/// <summary>One instance of the sample application.</summary>
internal sealed class ShopProcess : IDisposable
{
    private readonly string _cluster;
    private readonly HttpClient _client;
    private readonly ChildProcess _process;
    private readonly ConcurrentQueue<string> _errors = new();
    private volatile bool _writes;

    public ShopProcess(string cluster, string? program = null)
    {
        _cluster = cluster;
        _client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{TestPorts.Take()}") };
        string[] arguments = [$"--urls={_client.BaseAddress}", $"--cluster={cluster}"];
        _process = ChildProcess.Start(
            Programs.StartInfo(program ?? Programs.Shop, arguments, Path.GetTempPath()),
            (_, line) => _writes |= line.Contains("writes the nightly report", StringComparison.Ordinal),
            _errors.Enqueue);
    }

    /// <summary>Gets whether the process has started writing the nightly report.</summary>
    public bool Writes => _writes;

    public bool IsRunning => !_process.HasExited;

    /// <summary>Waits until the shop is healthy and can call itself by its service name.</summary>
    public async Task WaitAsync(CancellationToken stop)
    {
        await Wait.UntilAsync(() => SucceedsAsync("health", stop), "the shop is healthy", stop: stop);

        // Until the announcement, a call would look up the service name in DNS.
        await using var doozer = DoozerClient.Connect(_cluster);
        await Wait.UntilAsync(
            () => doozer.WalkAsync("/service/shop/**").AnyAsync(stop).AsTask(), "the shop is announced", stop: stop);

        // The shop's own resolver learns of the announcement through a watch, and so later than a read does.
        await Wait.UntilAsync(() => SucceedsAsync("price/elsewhere", stop), "the shop discovers itself", stop: stop);
    }

    public Task<string> GetAsync(string path, CancellationToken stop) => _client.GetStringAsync(new Uri(path, UriKind.Relative), stop);

    public async Task<string> PostAsync(string path, CancellationToken stop)
    {
        using var answer = await _client.PostAsync(new Uri(path, UriKind.Relative), null, stop);
        return (await answer.Content.ReadAsStringAsync(stop)).Trim('"');
    }

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Dispose();
        _client.Dispose();
    }

    private async Task<bool> SucceedsAsync(string path, CancellationToken stop)
    {
        if (_process.HasExited)
        {
            throw new InvalidOperationException($"the shop exited with {_process.Process.ExitCode}: {string.Join('\n', _errors)}");
        }

        try
        {
            using var response = await _client.GetAsync(new Uri(path, UriKind.Relative), stop);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            // The shop does not listen yet.
            return false;
        }
    }
}
