using System.Collections.Concurrent;
using System.Diagnostics;

namespace Orleans.Doozer.SystemTests;

/// <summary>One instance of the sample application.</summary>
internal sealed class ShopProcess : IDisposable
{
    private readonly HttpClient _client;
    private readonly Process _process;
    private readonly ConcurrentQueue<string?> _errors = new();
    private volatile bool _writes;

    public ShopProcess(string cluster, string? program = null)
    {
        _client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{TestPorts.Take()}") };
        _process = Programs.Start(program ?? Programs.Shop, [$"--urls={_client.BaseAddress}", $"--cluster={cluster}"], Path.GetTempPath());
        _process.OutputDataReceived += (_, line) => _writes |= line.Data?.Contains("writes the nightly report", StringComparison.Ordinal) == true;
        _process.ErrorDataReceived += (_, line) => _errors.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Gets whether the process has started writing the nightly report.</summary>
    public bool Writes => _writes;

    public bool IsRunning => !_process.HasExited;

    public Task WaitAsync(CancellationToken stop) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return (await _client.GetAsync(new Uri("health", UriKind.Relative), stop)).IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return _process.HasExited ? throw new InvalidOperationException($"the shop exited with {_process.ExitCode}: {string.Join('\n', _errors)}") : false;
            }
        },
        "the shop is healthy",
        stop: stop);

    public Task<string> GetAsync(string path, CancellationToken stop) => _client.GetStringAsync(new Uri(path, UriKind.Relative), stop);

    public async Task<string> PostAsync(string path, CancellationToken stop)
    {
        using var answer = await _client.PostAsync(new Uri(path, UriKind.Relative), null, stop);
        return (await answer.Content.ReadAsStringAsync(stop)).Trim('"');
    }

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        if (IsRunning)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        _process.Dispose();
        _client.Dispose();
    }
}
